//! Records that several services share (include/mosaik/records.h).

use serde::{Deserialize, Serialize};

use crate::{MemberId, PeerId, UniqueId};

/// Cites one commit of another component.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvidencePointer {
    /// The component.
    pub member: MemberId,
    /// The id of its surface.
    pub surface: UniqueId,
    /// The item's own clock, such as a slot.
    pub clock: u64,
    /// The commit's hash.
    pub commit: UniqueId,
}

/// A span of an Almanac's ticks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AlmanacRange {
    /// The `module_id` of the Almanac that counts them.
    pub almanac: UniqueId,
    /// The first `seq`.
    pub start: u64,
    /// Not before `start`.
    pub end: u64,
}

/// What a [`ComponentRef`] names.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum ComponentKind {
    Lattice,
    Organism,
    Module,
    Coalition,
}

/// Names a component of any kind, such as a successor.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComponentRef<'a> {
    /// What it is.
    pub kind: ComponentKind,
    /// Its role, or a module's kind.
    pub role: &'a str,
    /// Its stable id.
    pub stable_id: UniqueId,
    /// A pin.
    pub content_hash: Option<UniqueId>,
    /// One exact deployment.
    pub deployment: Option<UniqueId>,
    /// A module's coalition.
    pub coalition: Option<UniqueId>,
    /// Who signs its deployments.
    pub operator: Option<PeerId>,
}

impl<'a> ComponentRef<'a> {
    /// Names an organism.
    pub const fn organism(reference: crate::OrganismRef<'a>) -> Self {
        Self {
            kind: ComponentKind::Organism,
            role: reference.role,
            stable_id: reference.stable_id,
            content_hash: reference.content_hash,
            deployment: None,
            coalition: None,
            operator: None,
        }
    }
}

/// From when a retired component accepts nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RetirementInstant {
    /// So many log entries after the marker.
    AtSequence(u64),
    /// The committee's time, in unix milliseconds.
    AtTimestamp(u64),
    /// A tick of an Almanac.
    AtTick {
        /// Its `module_id`.
        almanac: UniqueId,
        /// The tick's `seq`.
        tick: u64,
    },
}

/// Why a component retires.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RetirementReason {
    /// Another one follows.
    Rotation,
    /// Nothing follows.
    Retired,
    /// Its operator leaves.
    OperatorExit,
    /// It ends at once.
    Emergency,
}

/// The last commit of a component. `coalition retire` commits one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RetirementMarker<'a> {
    /// When.
    pub effective_at: RetirementInstant,
    /// Why.
    pub reason: RetirementReason,
    /// What follows it.
    #[serde(borrow)]
    pub replacement: Option<ComponentRef<'a>>,
}

impl<'a> RetirementMarker<'a> {
    /// Another component takes over.
    pub const fn rotation(effective_at: RetirementInstant, successor: ComponentRef<'a>) -> Self {
        Self { effective_at, reason: RetirementReason::Rotation, replacement: Some(successor) }
    }

    /// It ends, and nothing replaces it.
    pub const fn retired(effective_at: RetirementInstant) -> Self {
        Self { effective_at, reason: RetirementReason::Retired, replacement: None }
    }

    /// Its operator leaves.
    pub const fn operator_exit(effective_at: RetirementInstant) -> Self {
        Self { effective_at, reason: RetirementReason::OperatorExit, replacement: None }
    }
}
