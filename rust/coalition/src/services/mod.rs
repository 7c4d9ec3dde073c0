//! Typed handles and records of the services. A record's fields are those of its layout, in order.

use std::hash::{BuildHasher, RandomState};

pub mod almanac;
pub mod atlas;
pub mod chronicle;
pub mod compute;
pub mod intents;
pub mod ledger;
pub mod offer;
pub mod oracle;
pub mod randomness;
pub mod signer;
pub mod tally;
pub mod zipnet;

/// It only has to differ from this key's earlier ones. With 53 bits, JSON shows it as a number.
fn nonce() -> u64 {
    RandomState::new().hash_one(std::time::SystemTime::now()) >> 11
}

/// A built-in service's refusal begins with the name of its rule, as for `mk_fault_is()` in C.
fn broke(why: &crate::Error, rule: &str) -> bool {
    why.words().and_then(|words| words.split_once(':')).is_some_and(|(name, _)| name == rule)
}
