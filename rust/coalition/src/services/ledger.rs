//! The ledger, which records the refunds of several lattices.

use std::marker::PhantomData;

use crate::datum::decode;
use crate::{Address, EvidencePointer, MemberId, Network, Result, Target, Updates};

/// What one account has got in one slot of one lattice. If more is booked there, all the slot's
/// refunds come again with their new totals.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refund {
    /// The lattice.
    pub origin_member: MemberId,
    /// Its slot.
    pub slot: u64,
    /// Who is paid.
    pub account: Address,
    /// In wei.
    pub share: u128,
    /// The tally's last commit that was booked for this slot.
    pub evidence: EvidencePointer,
}

impl Refund {
    /// The refunds in one encoded entry of the map `shared`.
    pub fn from_entry(key: &[u8], value: &[u8]) -> Result<Vec<Self>> {
        let (origin_member, slot) = decode(key)?;
        let (_seq, shares, evidence): (u64, Vec<(Address, u128)>, _) = decode(value)?;
        let refund = |(account, share)| Self { origin_member, slot, account, share, evidence };
        Ok(shares.into_iter().map(refund).collect())
    }
}

/// Opens handles on a ledger.
pub struct Shared<T = Refund>(PhantomData<T>);

impl Shared<Refund> {
    /// The refunds that are booked, then new ones.
    pub async fn read(
        network: &Network,
        organism: impl Into<Target<'_>>,
    ) -> Result<Updates<Refund>> {
        Updates::open(network.bind(organism).await?.map::<(), ()>("shared")?, Refund::from_entry)
            .await
    }
}
