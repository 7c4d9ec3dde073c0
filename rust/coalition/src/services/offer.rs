//! A lattice's sealed-bid auction for the place behind each slot's orders.

use std::marker::PhantomData;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::agent::{Local, POLL};
use crate::datum::{decode, encode};
use crate::{Address, Bond, Error, ErrorKind, Lattice, Network, PeerId, Result};
use crate::{Start, Subscription, Target, UniqueId, sys};

/// What a searcher wants in the block.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Bundle {
    /// It gets back what was offered above the price.
    pub payee: Address,
    /// Signed transactions.
    pub txs: Vec<Vec<u8>>,
    /// The hashes of orders that must be in the block.
    pub depends_on: Vec<[u8; 32]>,
}

/// How a slot ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum Cause {
    Done,
    TooFew,
    NoInput,
    Late,
    Overtaken,
}

/// The winning bid. Amounts are in wei.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Winner {
    pub bid: UniqueId,
    pub searcher: PeerId,
    pub offered: u128,
    pub price: u128,
    pub bundle: Bundle,
}

/// An item of the stream `outcomes`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct AuctionOutcome {
    pub slot: u64,
    pub cause: Cause,
    pub bids: u16,
    pub winner: Option<Winner>,
}

/// A bid that the auction has taken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bid {
    /// Its slot.
    pub slot: u64,
    /// What [`Winner::bid`] is if it wins.
    pub id: UniqueId,
}

/// A bound auction.
#[derive(Debug)]
pub struct Offer<T = Bundle>(Bond, PhantomData<fn(T)>);

impl Offer<Bundle> {
    /// Binds it for bidding with the network's key.
    pub async fn bid(network: &Network, lattice: impl Into<Lattice>) -> Result<Self> {
        Ok(Self(network.bind(Target::InLattice(lattice.into().0, "offer")).await?, PhantomData))
    }

    /// Its outcomes from now on.
    pub async fn outcomes(
        network: &Network,
        lattice: impl Into<Lattice>,
    ) -> Result<Subscription<AuctionOutcome>> {
        Self::bid(network, lattice).await?.0.stream("outcomes")?.subscribe(Start::Newest).await
    }

    /// Seals a bid for the first slot that has not closed, waits until that opens, and sends it.
    /// It replaces this key's earlier bid there. [`ErrorKind::Stale`]: the slot closed first.
    pub async fn send(&self, offered_wei: u128, bundle: &Bundle) -> Result<Bid> {
        let (bid, file) = (encode(&(offered_wei, bundle))?, self.0.file.clone());
        // SAFETY: call() gives an open bond, on its thread, and the closure keeps the file.
        let seal = move |on: &Local, b: *mut sys::Bond| unsafe {
            sys::lent(|ret, err| {
                sys::mkf_offer_sign(on.agent, b, file.raw(), bid.as_ptr(), bid.len(), ret, err)
            })
        };
        let (slot, id, opens_in, closes_in, command): (_, _, _, _, Vec<u8>) =
            decode(&self.0.call(seal).await?)?;
        let closes = Instant::now() + Duration::from_millis(closes_in);
        self.0.agent().sleep(Duration::from_millis(opens_in)).await;
        loop {
            match self.0.execute_bytes(command.clone()).await {
                // The committee opens the slot a little after it is due, or never if it lags.
                Err(why) if why.kind() == ErrorKind::Refused && super::broke(&why, "slot") => {
                    if Instant::now() >= closes {
                        return Err(
                            Error::new(ErrorKind::Stale, why.to_string()).with_cause_of(&why)
                        );
                    }
                    self.0.agent().sleep(5 * POLL).await;
                }
                result => return result.map(|_| Bid { slot, id }),
            }
        }
    }
}
