//! Write your own organism: a replicated state machine whose maps and streams are certified.
//!
//! `coalition new organism NAME --lang rust` makes a project, and docs/reference/rust-organisms.md
//! is the manual. Serde types give the layouts, and rules are plain functions:
//!
//! ```no_run
//! use coalition::organism::{Context, Map, Organism, Refusal};
//! use serde::{Deserialize, Serialize};
//!
//! const VOTES: Map<String, u64> = Map::new("votes");
//!
//! #[derive(Serialize, Deserialize)]
//! struct Vote {
//!     option: String,
//! }
//!
//! fn vote(cx: &mut Context, Vote { option }: Vote) -> Result<u64, Refusal> {
//!     if option.is_empty() {
//!         return Err("option: it is empty".into());
//!     }
//!     let votes = cx.get(VOTES, &option).unwrap_or(0) + 1;
//!     cx.insert(VOTES, &option, &votes);
//!     Ok(votes)
//! }
//!
//! fn main() -> std::process::ExitCode {
//!     Organism::new("poll", "Counts votes.").map(VOTES).command(vote).main()
//! }
//! ```
//!
//! Every member runs every rule, so a rule must depend only on its arguments: no clock, randomness,
//! I/O, mutable `static` or `HashMap` order. A rule that refuses or panics changes nothing, and the
//! committee continues.
//!
//! `coalition build` makes a WebAssembly module of the same source, unless it has a driver. `main`
//! then runs once, at build time, and each rule starts from the memory that it left.

mod context;
mod definition;
mod driver;
#[cfg(target_family = "wasm")]
pub(crate) mod guest;
mod panics;
pub(crate) mod schema;
mod service;
mod sys;
mod test;

use std::fmt;

use serde::Serialize;
use serde::de::DeserializeOwned;

pub use context::{AnyMap, Context, Map, OrderedMap, Stream};
pub use definition::{Gap, Organism};
pub use driver::Io;
pub use test::Test;

/// A serde type. Its layout has the names of the type, its fields and its variants, so renaming
/// any of them changes the id of a map or stream that holds it.
pub trait Value: Serialize + DeserializeOwned + 'static {}

impl<T: Serialize + DeserializeOwned + 'static> Value for T {}

/// The rule of the command `I`, with the answer `A`.
pub type Command<C, I, A> = fn(&mut Context<C>, I) -> Result<A, Refusal>;

/// The rule of the query `I`, with the answer `A`.
pub type Query<C, I, A> = fn(&Context<C>, I) -> Result<A, Refusal>;

/// Why a rule rejects its input; by convention `rule: explanation`. The sender gets the text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal(String);

impl From<String> for Refusal {
    fn from(text: String) -> Self {
        Self(text)
    }
}

impl From<&str> for Refusal {
    fn from(text: &str) -> Self {
        Self(text.into())
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Refusal {}

/// For errors that only a bug in the organism causes. In a rule the panic fails that rule.
#[track_caller]
pub(crate) fn must<T>(result: crate::Result<T>) -> T {
    match result {
        Ok(value) => value,
        Err(why) => panic!("{why}"),
    }
}
