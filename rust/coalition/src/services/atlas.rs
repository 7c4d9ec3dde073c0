//! The Atlas, a directory of a coalition's members.

use std::marker::PhantomData;

use serde::{Deserialize, Serialize};

use crate::{ComponentKind, Datum, Map, Measurements, MemberId, Network};
use crate::{PeerId, Result, Signature, Target, UniqueId};

/// What a member's operator says of its life.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum Status {
    Active,
    Retiring,
    Retired,
}

/// A value of the map `cards`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MemberCard {
    /// Its key in the map.
    pub member_id: MemberId,
    /// The member's stable id.
    pub stable_id: UniqueId,
    /// A lattice or an organism.
    pub kind: ComponentKind,
    /// Its role in the coalition.
    pub role: String,
    /// What it runs now.
    pub content_hash: Option<UniqueId>,
    /// Where it may be reached.
    pub endpoint_hints: Vec<String>,
    /// The issuer whose tickets it takes.
    pub ticket_root: Option<UniqueId>,
    /// What its members attest to.
    pub measurements: Option<Measurements>,
    /// The stable id of what follows it.
    pub successor_hint: Option<UniqueId>,
    /// Whether it retires.
    pub status: Status,
    /// It grows with each change.
    pub version: u64,
    /// Who signed the card.
    pub operator: PeerId,
    /// The operator's.
    pub signature: Signature,
}

/// Opens handles on an Atlas.
pub struct Atlas<T = MemberCard>(PhantomData<T>);

impl<T: Datum> Atlas<T> {
    /// Its cards.
    pub async fn read(
        network: &Network,
        module: impl Into<Target<'_>>,
    ) -> Result<Map<MemberId, T>> {
        network.bind(module).await?.map("cards")
    }
}
