//! A lattice's tally, which says who gets what of each block.

use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::{Address, Datum, EvidencePointer, Lattice, Network, Result};
use crate::{Start, Subscription, Target, UniqueId};

/// Why somebody is paid.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum Reason {
    Order { tx: [u8; 32] },
    Searcher { bid: UniqueId },
    Builder,
    Proposer,
}

/// An amount in wei, and to whom it goes.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Payment {
    pub to: Address,
    pub amount: u128,
    pub why: Reason,
}

/// An item of the stream `refunds`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Attribution {
    /// The lattice's slot.
    pub slot: u64,
    /// The block's number.
    pub number: u64,
    /// The block's hash.
    pub block: [u8; 32],
    /// How its value is divided.
    pub payments: Vec<Payment>,
    /// The block as it was built.
    pub candidate: EvidencePointer,
    /// The proposer's acceptance.
    pub accepted: EvidencePointer,
}

/// Opens handles on a tally.
pub struct Tally<T = Attribution>(PhantomData<T>);

impl<T: Datum> Tally<T> {
    /// Its attributions, from the oldest that is retained.
    pub async fn read(network: &Network, lattice: impl Into<Lattice>) -> Result<Subscription<T>> {
        let bond = network.bind(Target::InLattice(lattice.into().0, "tally")).await?;
        bond.stream("refunds")?.subscribe(Start::Oldest).await
    }
}
