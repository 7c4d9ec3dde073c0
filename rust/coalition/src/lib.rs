//! Bind the services of a coalition from Rust.
//!
//! - **Identity is `const`.** A [`CoalitionConfig`] and its fingerprint are computed by the compiler.
//! - **Handles are typed, async and `Send`.** One thread runs the C library `libmosaik_ffi.so`, and
//!   handles talk to it through channels, so any runtime will do.
//! - **Items are serde types**, see [`Datum`].
//! - **What you read is verified** against the signatures of the committee that the [`File`] names.
//!
//! With `coalition up examples/map.toml --dir demo` running:
//!
//! ```no_run
//! use coalition::{File, Network};
//!
//! # async fn example() -> coalition::Result<()> {
//! let file = File::open("demo")?;
//! let network = Network::builder().file(&file).open().await?;
//! let notes = network.bind("demo").await?.map::<String, String>("notes")?;
//!
//! let key = String::from("greeting");
//! notes.insert(&key, &"hello".into()).await?;
//!
//! // Anybody who has the file can check this proof, without a network.
//! let proof = notes.prove(&key).await?;
//! assert_eq!(file.check_entry::<String, String>(&proof)?.value.as_deref(), Some("hello"));
//! # Ok(()) }
//! ```
//!
//! Dropping a future does not take back a write that it has sent. Dropping a handle closes it.
//! To write a service of your own, see [`organism`].

// A WebAssembly module has no use for the native library's callbacks.
#![cfg_attr(target_family = "wasm", allow(dead_code))]
#![cfg_attr(coalition_output, feature(internal_output_capture), allow(internal_features))]

mod acl;
mod agent;
mod bond;
mod cause;
mod config;
pub mod crypto;
mod datum;
mod error;
mod excerpt;
mod file;
mod follow;
mod growth;
mod hasher;
mod history;
mod id;
mod key;
mod layout;
mod map;
mod network;
pub mod organism;
pub mod political_theory;
mod producer;
mod query;
mod range;
mod read_transaction;
mod receipt;
mod records;
mod scan;
mod services;
pub mod streams;
mod sys;
pub mod tickets;
mod warning;
mod when;

pub use acl::{AclClause, AclComposition, AttestationLevel, Measurements};
pub use bond::Bond;
pub use cause::Applied;
pub use config::*;
pub use datum::{Datum, Raw};
pub use error::{Error, ErrorKind, Result};
pub use excerpt::Excerpt;
pub use file::{Component, File, ProvenEntry, Surface, SurfaceKind};
pub use hasher::Hasher;
pub use history::{History, HistoryOptions, HistoryRecord, JournalCopy, PastChange, PastCommand};
pub use id::*;
pub use key::Key;
pub use map::{Change, Map, Updates, Watch};
pub use network::{Lattice, Network, NetworkBuilder, Target};
pub use producer::Producer;
pub use query::{ProvenAnswer, QueryOptions, QueryResult, Vouched};
pub use range::{Page, ProvenPage, Range};
pub use read_transaction::{ProvenRead, ReadTransaction};
pub use receipt::{ProvenReceipt, Receipt};
pub use records::*;
pub use scan::Scan;
pub use services::*;
pub use streams::{Appended, Cursor, Item, Start, Stream, Subscription};
pub use when::When;
