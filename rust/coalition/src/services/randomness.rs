//! Randomness, a coalition's verified beacon.

use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::{Datum, MemberId, Network, Result, Start, Subscription, Target};

/// An item of the stream `beacon`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BeaconTick {
    /// Ascending; a missing one was skipped.
    pub round: u64,
    /// Whose turn it was.
    pub provider: MemberId,
    /// The random bytes.
    pub value: [u8; 32],
    /// In the provider's scheme; the committee has verified it.
    pub proof: Vec<u8>,
    /// The committee's time, in unix milliseconds.
    pub committed_at: u64,
}

/// Opens handles on a Randomness module.
pub struct Randomness<T = BeaconTick>(PhantomData<T>);

impl<T: Datum> Randomness<T> {
    /// Its rounds from now on.
    pub async fn read(network: &Network, module: impl Into<Target<'_>>) -> Result<Subscription<T>> {
        network.bind(module).await?.stream("beacon")?.subscribe(Start::Newest).await
    }
}
