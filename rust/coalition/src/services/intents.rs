//! The router of intents, which takes what users want to a lattice.

use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::datum::{decode, encode};
use crate::{Bond, MemberId, Network, Result, Target, UniqueId};

/// An amount of a token on a chain, as in ERC-7683.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Output {
    pub token: UniqueId,
    pub amount: u128,
    pub recipient: UniqueId,
    pub chain_id: u64,
}

/// What a user gives and wants (organisms/intents/README.md).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Intent {
    pub user: UniqueId,
    pub nonce: u64,
    pub open_deadline: u64,
    pub fill_deadline: u64,
    pub max_spent: Vec<Output>,
    pub min_received: Vec<Output>,
    /// The lattices that may fill it.
    pub targets: Vec<MemberId>,
}

/// A bound router.
#[derive(Debug)]
pub struct Router<T = Intent>(Bond, PhantomData<fn(T)>);

impl Router<Intent> {
    /// Binds it for publishing.
    pub async fn publish(network: &Network, organism: impl Into<Target<'_>>) -> Result<Self> {
        Ok(Self(network.bind(organism).await?, PhantomData))
    }

    /// Publishes an intent, and gives its id. Sending it again changes nothing.
    pub async fn send(&self, intent: &Intent) -> Result<UniqueId> {
        const PUBLISH: u8 = 0;
        const OWN_COMMAND: u8 = 4; // of an organism that observes others (lib/span)
        const NO_EVIDENCE: u8 = 0;
        let command = encode(&(OWN_COMMAND, encode(&(PUBLISH, intent))?))?;
        decode(&self.0.execute_bytes(encode(&(command, NO_EVIDENCE))?).await?)
    }
}
