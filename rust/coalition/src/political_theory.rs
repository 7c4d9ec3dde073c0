//! Stances that a component can publish and fold into its content. A stance describes, and
//! enforces nothing. docs/spec/identity.md, "Stances", has the values.
//!
//! ```
//! use coalition::political_theory::{ConsentModel, PoliticalStance};
//!
//! let forced = PoliticalStance { consent: ConsentModel::Compulsory, ..PoliticalStance::DEFAULT };
//! assert!(!forced.is_substrate_consistent());
//! assert_ne!(forced.fingerprint(), PoliticalStance::DEFAULT.fingerprint());
//! ```
#![allow(missing_docs)] // variants and fields are the specification's terms

use crate::acl::encode_peers;
use crate::hasher::each;
use crate::{Hasher, PeerId, UniqueId};

/// How a member comes to be bound.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConsentModel {
    Voluntary,
    Tacit,
    Delegated,
    Compulsory,
}

/// A module's quorum, or a composite organism's threshold.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DecisionRule {
    Unanimity,
    Majority,
    Supermajority { threshold_bps: u16 },
    Plurality,
    Operator,
}

/// What a consumer's validators check: a set of bits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Legitimacy(u8);

impl Legitimacy {
    pub const CONSENT_BIT: u8 = 1;
    pub const ATTESTATION_BIT: u8 = 2;
    pub const REPUTATION_BIT: u8 = 4;
    pub const PERFORMANCE_BIT: u8 = 8;
    pub const TRADITION_BIT: u8 = 16;

    /// From the bits above; it panics for any other.
    pub const fn composed(bits: u8) -> Self {
        assert!(bits < 32, "the bits of legitimacy are 1, 2, 4, 8 and 16");
        Self(bits)
    }
}

/// Who may act. Listed peers must be sorted and distinct.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FranchiseScope<'a> {
    Open,
    Ticketed { root: UniqueId },
    Attested { measurements: UniqueId },
    Listed { peers: &'a [PeerId] },
}

/// How a component is made of its operators.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CompositionForm {
    Direct,
    MultiOperator,
    Nested,
}

/// A published claim; the substrate upholds only `None`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SovereigntyClaim {
    None,
    Shared,
    Delegated,
    Absolute,
}

/// When a delegation can be taken back. Ticks are an Almanac's.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Revocability {
    AtWill,
    OnNotice { ticks: u64 },
    OnRotation,
    Irrevocable,
}

/// What is delegated, in words, and to which stable id.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Delegation<'a> {
    pub to: UniqueId,
    pub scope: &'a str,
    pub revocability: Revocability,
}

/// A whole stance, apart from its delegations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct PoliticalStance<'a> {
    pub consent: ConsentModel,
    pub decision_rule: DecisionRule,
    pub legitimacy: Legitimacy,
    pub franchise: FranchiseScope<'a>,
    pub composition: CompositionForm,
    pub sovereignty: SovereigntyClaim,
}

impl PoliticalStance<'_> {
    /// What the substrate itself does.
    pub const DEFAULT: Self = Self {
        consent: ConsentModel::Voluntary,
        decision_rule: DecisionRule::Majority,
        legitimacy: Legitimacy(Legitimacy::CONSENT_BIT),
        franchise: FranchiseScope::Open,
        composition: CompositionForm::Direct,
        sovereignty: SovereigntyClaim::None,
    };

    /// It is neither compulsory nor absolute.
    pub const fn is_substrate_consistent(&self) -> bool {
        !matches!(self.consent, ConsentModel::Compulsory)
            && !matches!(self.sovereignty, SovereigntyClaim::Absolute)
    }

    /// What a file gives as `stance`, for one without delegations.
    pub const fn fingerprint(&self) -> UniqueId {
        self.fingerprint_with(&[])
    }

    /// The same with delegations.
    pub const fn fingerprint_with(&self, delegations: &[Delegation]) -> UniqueId {
        let (mut measured, mut h) = (Hasher::new(), Hasher::new());
        self.encode(&mut measured, delegations);
        self.encode(h.part_tagged("stance", "").begin_part(measured.len()), delegations);
        h.finalize()
    }

    const fn encode(&self, h: &mut Hasher, delegations: &[Delegation]) {
        h.varint(self.consent as u64);
        match self.decision_rule {
            DecisionRule::Unanimity => h.varint(0),
            DecisionRule::Majority => h.varint(1),
            DecisionRule::Supermajority { threshold_bps } => {
                h.varint(2).varint(threshold_bps as u64)
            }
            DecisionRule::Plurality => h.varint(3),
            DecisionRule::Operator => h.varint(4),
        };
        h.update(&[self.legitimacy.0]);
        match self.franchise {
            FranchiseScope::Open => h.varint(0),
            FranchiseScope::Ticketed { root } => h.varint(1).id(root),
            FranchiseScope::Attested { measurements } => h.varint(2).id(measurements),
            FranchiseScope::Listed { peers } => encode_peers(h.varint(3), peers),
        };
        h.varint(self.composition as u64).varint(self.sovereignty as u64);
        h.varint(delegations.len() as u64);
        each!(delegation in delegations => {
            h.id(delegation.to).sized(delegation.scope.as_bytes());
            match delegation.revocability {
                Revocability::AtWill => h.varint(0),
                Revocability::OnNotice { ticks } => h.varint(1).varint(ticks),
                Revocability::OnRotation => h.varint(2),
                Revocability::Irrevocable => h.varint(3),
            }
        });
    }
}
