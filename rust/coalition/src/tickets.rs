//! Building an ACL step by step, and requiring it of a component that you read.

use std::any::Any;
use std::fmt;
use std::sync::Arc;

use crate::datum::{decode, encode};
use crate::{AclClause, AclComposition, Component, Error, ErrorKind};
use crate::{Measurements, OrganismRef, Result, UniqueId};

/// The start of a TDX clause.
#[derive(Clone, Copy, Debug, Default)]
pub struct Tdx;

impl Tdx {
    /// [`Tdx::require_mrtd`] must follow.
    pub const fn new() -> Self {
        Self
    }

    /// A quote with this image, or with these measurements.
    pub fn require_mrtd(self, measurements: impl Into<Measurements>) -> AclClause<'static> {
        AclClause::RequireTdx(measurements.into())
    }
}

/// Makes a validator that requires TDX measurements of whoever serves.
pub enum AdmitsMeasurements {}

impl AdmitsMeasurements {
    /// Exactly these: the clause `peer-tdx`.
    pub fn equal(measurements: impl Into<Measurements>) -> TicketValidator<'static> {
        TicketValidator::new().require_ticket(AclClause::VerifyPeerTdx(measurements.into()))
    }

    /// Any of these, as during a rotation. The component's ACL may name fewer.
    pub fn in_set(set: &[Measurements]) -> TicketValidator<'_> {
        TicketValidator::new().require_ticket(AclClause::PeerTdxInSet(set))
    }
}

/// Makes [`AclClause::ReputationFloor`].
pub enum ReputationFloor {}

impl ReputationFloor {
    /// A score of at least `floor`, which is rounded to basis points.
    ///
    /// # Panics
    ///
    /// Unless `floor` is from 0 to 1.
    pub const fn from(organism: UniqueId, floor: f64) -> AclClause<'static> {
        assert!(floor >= 0.0 && floor <= 1.0, "a reputation floor is from 0 to 1");
        AclClause::ReputationFloor { organism, floor_bps: (floor * 10_000.0 + 0.5) as u16 }
    }
}

/// Makes [`AclClause::MarketSettlement`].
pub enum MarketSettlement {}

impl MarketSettlement {
    /// A settlement in the market with this stable id.
    pub const fn from(organism: UniqueId) -> AclClause<'static> {
        AclClause::MarketSettlement(organism)
    }
}

/// Makes the clauses that name a Compute module, by its [`module_id`](crate::ComputeConfig::module_id).
pub enum ComputeModule {}

impl ComputeModule {
    /// [`AclClause::ComputeModulePin`].
    pub const fn pin(module_id: UniqueId) -> AclClause<'static> {
        AclClause::ComputeModulePin(module_id)
    }

    /// [`AclClause::RequesterAcl`].
    pub const fn requester_acl(module_id: UniqueId) -> AclClause<'static> {
        AclClause::RequesterAcl(module_id)
    }
}

/// Makes a validator that checks what is read.
pub enum OutcomePredicate {}

impl OutcomePredicate {
    /// Items for which `admits` is false are withheld.
    #[allow(clippy::new_ret_no_self)] // it names one kind of validator
    pub fn new<T: 'static>(
        admits: impl Fn(&T) -> bool + Send + Sync + 'static,
    ) -> TicketValidator<'static> {
        let predicate: Predicate = Arc::new(move |item| item.downcast_ref().map(&admits));
        TicketValidator { predicates: vec![predicate], ..TicketValidator::new() }
    }
}

/// It gives `None` for an item of another type.
type Predicate = Arc<dyn Fn(&dyn Any) -> Option<bool> + Send + Sync>;

/// Conditions on a component, all of which must hold.
///
/// For a component of your own, [`acl`](Self::acl) is what goes into its config. When you read
/// another's with [`Network::subscribe`](crate::Network::subscribe), its ACL must have each of the
/// validator's clauses. Its members enforce those about clients. This process verifies the members'
/// quotes, for which it needs [`NetworkBuilder::attest`](crate::NetworkBuilder::attest).
///
/// ```
/// use coalition::tickets::{ReputationFloor, Tdx, TicketValidator};
/// use coalition::{AclClause, Mrtd, UniqueId};
///
/// let image = Mrtd::from_bytes([7; 48]);
/// let validator = TicketValidator::new()
///     .require_ticket(ReputationFloor::from(UniqueId::of_instance("accuracy"), 0.55))
///     .verify_peer(Tdx::new().require_mrtd(image));
/// assert_eq!(validator.acl().0[1], AclClause::VerifyPeerTdx(image.into()));
/// ```
#[derive(Clone, Default)]
pub struct TicketValidator<'a> {
    clauses: Vec<AclClause<'a>>,
    servers: Vec<UniqueId>,
    predicates: Vec<Predicate>,
}

impl<'a> TicketValidator<'a> {
    /// It requires nothing.
    pub const fn new() -> Self {
        Self { clauses: Vec::new(), servers: Vec::new(), predicates: Vec::new() }
    }

    /// Adds a clause.
    pub fn require_ticket(mut self, clause: AclClause<'a>) -> Self {
        self.clauses.push(clause);
        self
    }

    /// Adds a clause; one of TDX then speaks of who serves instead of who comes.
    pub fn verify_peer(self, clause: AclClause<'a>) -> Self {
        self.require_ticket(match clause {
            AclClause::RequireTdx(measurements) => AclClause::VerifyPeerTdx(measurements),
            AclClause::TdxInSet(set) => AclClause::PeerTdxInSet(set),
            other => other,
        })
    }

    /// Requires a ticket of the issuer with this root.
    pub fn recognise_issuer(self, root: UniqueId) -> Self {
        self.require_ticket(AclClause::RecogniseIssuer(root))
    }

    /// Requires all of both.
    pub fn compose(mut first: Self, second: Self) -> Self {
        first.clauses.extend(second.clauses);
        first.servers.extend(second.servers);
        first.predicates.extend(second.predicates);
        first
    }

    /// Its clauses. Predicates and [`OrganismRef::any_committee_member`] are no part of an ACL.
    pub fn acl(&self) -> AclComposition<'_> {
        AclComposition(&self.clauses)
    }

    /// Gives the content hash to pin, so that no later deployment can drop a clause.
    pub(crate) fn check(&self, component: &Component) -> Result<Option<UniqueId>> {
        let refuse = |why| Error::new(ErrorKind::Refused, format!("{}: {why}", component.label));
        if let Some(other) = self.servers.iter().find(|&&id| !component.has_id(id)) {
            return Err(refuse(format!("the validator accepts only the committee of {other}")));
        }
        for clause in &self.clauses {
            if !component.enforces(clause)? {
                return Err(refuse(format!("its ACL lacks the validator's {clause:?}")));
            }
        }
        Ok(component.content_hash.filter(|_| !self.clauses.is_empty()))
    }

    pub(crate) fn filter(&self) -> Filter {
        Filter(self.predicates.clone())
    }
}

impl Component {
    /// Whether its ACL has the clause, or one that admits only some of the clause's servers.
    fn enforces(&self, clause: &AclClause) -> Result<bool> {
        // The tags of these variants of `AclClause`.
        const VERIFY_PEER_TDX: u8 = 2;
        const PEER_TDX_IN_SET: u8 = 16;
        let accepted = match clause {
            AclClause::VerifyPeerTdx(one) => std::slice::from_ref(one),
            AclClause::PeerTdxInSet(set) => set,
            _ => return Ok(self.clauses.contains(&encode(clause)?)),
        };
        Ok(self.clauses.iter().any(|theirs| match &theirs[..] {
            [VERIFY_PEER_TDX, one @ ..] => decode(one).is_ok_and(|one| accepted.contains(&one)),
            [PEER_TDX_IN_SET, set @ ..] => {
                decode::<Vec<_>>(set).is_ok_and(|set| set.iter().all(|one| accepted.contains(one)))
            }
            _ => false,
        }))
    }
}

impl fmt::Debug for TicketValidator<'_> {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_struct("TicketValidator").field("clauses", &self.clauses).finish_non_exhaustive()
    }
}

impl OrganismRef<'_> {
    /// A validator that accepts this organism's committee and no other.
    pub fn any_committee_member(&self) -> TicketValidator<'static> {
        TicketValidator { servers: vec![self.stable_id], ..TicketValidator::new() }
    }
}

/// A validator's predicates.
#[derive(Default)]
pub(crate) struct Filter(Vec<Predicate>);

impl Filter {
    pub(crate) fn admits<T: 'static>(&self, item: &T) -> Result<bool> {
        self.0.iter().try_fold(true, |all, predicate| match predicate(item) {
            Some(admits) => Ok(all && admits),
            None => Err(Error::new(
                ErrorKind::Invalid,
                format!("a predicate of the validator is not for {}", std::any::type_name::<T>()),
            )),
        })
    }
}
