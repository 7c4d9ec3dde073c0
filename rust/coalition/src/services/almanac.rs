//! The Almanac, a coalition's shared clock.

use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::{Datum, Network, PeerId, Result, Signature, Start, Subscription, Target};

/// When one member saw a tick.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Observation {
    /// The member.
    pub peer: PeerId,
    /// By its own clock.
    pub unix_ms: u64,
    /// The member's.
    pub signature: Signature,
}

/// An item of the stream `ticks`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlmanacTick {
    /// Its number, by which other records cite it.
    pub seq: u64,
    /// The members' clocks.
    pub observed_at: Vec<Observation>,
}

/// Opens handles on an Almanac.
pub struct Almanac<T = AlmanacTick>(PhantomData<T>);

impl<T: Datum> Almanac<T> {
    /// Its ticks from now on.
    pub async fn read(network: &Network, module: impl Into<Target<'_>>) -> Result<Subscription<T>> {
        network.bind(module).await?.stream("ticks")?.subscribe(Start::Newest).await
    }
}
