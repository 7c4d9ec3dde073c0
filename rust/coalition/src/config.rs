//! Organisms, modules and coalitions as constants, and the ids that follow from them
//! (docs/spec/identity.md).

use crate::hasher::each;
use crate::{AclComposition, Hasher, UniqueId};

/// The version of the identity rules.
pub const SCHEMA_VERSION_U8: u8 = 1;

/// The seed of every coalition's fingerprint.
pub const COALITION_ROOT_SEED: UniqueId = UniqueId::from_text("coalition.root.v1");

/// How a config names a lattice.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LatticeConfig<'a> {
    /// For people; it enters no id.
    pub instance_name: &'a str,
    /// It survives every change of the lattice's content.
    pub stable_id: UniqueId,
    /// A pin: the id of one exact lattice.
    pub content_hash: Option<UniqueId>,
}

impl<'a> LatticeConfig<'a> {
    /// The lattice of that name, without a pin.
    pub const fn named(instance_name: &'a str) -> Self {
        Self { instance_name, stable_id: UniqueId::of_instance(instance_name), content_hash: None }
    }

    /// The field of that name.
    pub const fn stable_id(&self) -> UniqueId {
        self.stable_id
    }

    const fn fingerprint(&self) -> UniqueId {
        let mut h = Hasher::new();
        h.part(b"lattice-ref").part_id(self.stable_id).part_id_or_zero(self.content_hash).finalize()
    }
}

/// How a config names an organism or a module.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OrganismRef<'a> {
    /// What it is to this coalition; roles may repeat.
    pub role: &'a str,
    /// An organism's stable id. In a module's slot it is the `module_fp`, because the module's own
    /// stable id is derived from the coalition's.
    pub stable_id: UniqueId,
    /// A pin: binding refuses any other content. A module's pin is not in the fingerprint.
    pub content_hash: Option<UniqueId>,
}

impl<'a> OrganismRef<'a> {
    /// A reference without a pin.
    pub const fn by_stable_id(role: &'a str, stable_id: UniqueId) -> Self {
        Self { role, stable_id, content_hash: None }
    }

    /// The same with a pin.
    pub const fn pinned(self, content_hash: UniqueId) -> Self {
        Self { content_hash: Some(content_hash), ..self }
    }

    /// The field of that name.
    pub const fn stable_id(&self) -> UniqueId {
        self.stable_id
    }

    /// What a typed handle takes: the reference itself, since the network's files know the rest.
    pub const fn config(&self) -> &Self {
        self
    }

    const fn fingerprint(&self) -> UniqueId {
        let mut h = Hasher::new();
        h.part(b"organism-ref").part(self.role.as_bytes());
        h.part_id(self.stable_id).part_id_or_zero(self.content_hash).finalize()
    }
}

/// A component's parameters, encoded with postcard.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ContentParams<'a>(&'a [u8]);

impl<'a> ContentParams<'a> {
    /// From the encoded parameters; they are empty if the component has none.
    pub const fn new(encoded: &'a [u8]) -> Self {
        Self(encoded)
    }

    /// Their hash, `content_fp`.
    pub const fn fingerprint(&self) -> UniqueId {
        UniqueId::hash(self.0)
    }

    pub(crate) const fn content_hash(&self, acl: &AclComposition) -> UniqueId {
        Hasher::new().part_id(self.fingerprint()).part_id(acl.fingerprint()).finalize()
    }
}

/// An organism on [`UNIVERSE`](crate::UNIVERSE). It is a composite if it spans any members.
#[derive(Clone, Copy, Debug)]
pub struct OrganismConfig<'a> {
    /// Its instance name.
    pub name: &'a str,
    /// The lattices that it spans.
    pub lattices: &'a [LatticeConfig<'a>],
    /// The organisms that it spans.
    pub organisms: &'a [OrganismRef<'a>],
    /// Its parameters.
    pub content: ContentParams<'a>,
    /// Whom it admits.
    pub acl: AclComposition<'a>,
}

impl OrganismConfig<'_> {
    /// It follows from the name and the span, and survives changes of content and ACL.
    pub const fn stable_id(&self) -> UniqueId {
        let named = UniqueId::of_instance(self.name);
        if self.lattices.is_empty() && self.organisms.is_empty() {
            return named;
        }
        let mut h = Hasher::new();
        h.part_id(named).begin_list(self.lattices.len());
        each!(lattice in self.lattices => h.id(lattice.stable_id));
        h.begin_list(self.organisms.len());
        each!(organism in self.organisms => h.id(organism.stable_id));
        h.finalize()
    }

    /// It follows from the content and the ACL; a reference pins it.
    pub const fn content_hash(&self) -> UniqueId {
        self.content.content_hash(&self.acl)
    }

    /// The id of this deployment, which follows from all fields.
    pub const fn organism_id(&self) -> UniqueId {
        let mut h = Hasher::new();
        h.part_tagged("organism", self.name).begin_list(self.lattices.len());
        each!(lattice in self.lattices => h.id(lattice.fingerprint()));
        h.begin_list(self.organisms.len());
        each!(organism in self.organisms => h.id(organism.fingerprint()));
        h.part_id(self.content.fingerprint()).part_id(self.acl.fingerprint()).finalize()
    }
}

/// What the five modules have in common.
#[derive(Clone, Copy, Debug)]
pub struct ModuleConfig<'a> {
    /// Its instance name, `instance` in a coalition file.
    pub name: &'a str,
    /// Its parameters.
    pub content: ContentParams<'a>,
    /// Whom it admits.
    pub acl: AclComposition<'a>,
}

impl<'a> ModuleConfig<'a> {
    /// From its fields.
    pub const fn new(name: &'a str, content: ContentParams<'a>, acl: AclComposition<'a>) -> Self {
        Self { name, content, acl }
    }

    /// It follows from the content and the ACL.
    pub const fn content_hash(&self) -> UniqueId {
        self.content.content_hash(&self.acl)
    }
}

macro_rules! module_config {
    ($name:ident, $kind:literal) => {
        #[doc = concat!("The config of a coalition's `", $kind, "` module.")]
        #[derive(Clone, Copy, Debug)]
        pub struct $name<'a> {
            /// Its name, content and ACL.
            pub body: ModuleConfig<'a>,
        }

        impl<'a> $name<'a> {
            /// From its body.
            pub const fn new(body: ModuleConfig<'a>) -> Self {
                Self { body }
            }

            /// What the module's slot in a [`CoalitionConfig`] holds.
            pub const fn reference(&self) -> OrganismRef<'static> {
                let mut h = Hasher::new();
                h.part_tagged("module", $kind).part(self.body.name.as_bytes());
                h.part_id(self.body.content.fingerprint()).part_id(self.body.acl.fingerprint());
                OrganismRef::by_stable_id($kind, h.finalize())
            }

            /// The module's stable id in that coalition.
            pub const fn module_root(coalition_root: UniqueId) -> UniqueId {
                coalition_root.derive("module").derive($kind)
            }

            /// The id of its deployment in that coalition.
            pub const fn module_id(&self, coalition_root: UniqueId) -> UniqueId {
                let mut h = Hasher::new();
                h.part_id(Self::module_root(coalition_root)).part(self.body.name.as_bytes());
                h.part_id(self.body.content_hash()).finalize()
            }
        }
    };
}

module_config!(AtlasConfig, "atlas");
module_config!(AlmanacConfig, "almanac");
module_config!(ChronicleConfig, "chronicle");
module_config!(ComputeConfig, "compute");
module_config!(RandomnessConfig, "randomness");

/// A coalition's ticket issuer. No component has to recognise it.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct TicketIssuerConfig<'a> {
    /// Its name.
    pub name: &'a str,
    /// Whom it admits.
    pub acl: AclComposition<'a>,
}

impl<'a> TicketIssuerConfig<'a> {
    /// From its fields.
    pub const fn new(name: &'a str, acl: AclComposition<'a>) -> Self {
        Self { name, acl }
    }

    /// What the coalition's fingerprint folds of it, `ticket_issuer_fp`.
    pub const fn fingerprint(&self) -> UniqueId {
        let mut h = Hasher::new();
        h.part_tagged("ticket-issuer", self.name).part_id(self.acl.fingerprint()).finalize()
    }
}

/// The root by which ACLs name the ticket issuer of that coalition.
pub const fn coalition_ticket_issuer_root(coalition_root: UniqueId) -> UniqueId {
    coalition_root.derive("tickets")
}

/// Which changes of members make the operator publish the coalition again. It enters no id.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum RetirementPolicy {
    /// Every change of a member's content.
    #[default]
    Conservative,
    /// Only changes of the fingerprint.
    Lenient,
}

impl RetirementPolicy {
    /// [`Self::Conservative`].
    pub const CONSERVATIVE: Self = Self::Conservative;
    /// [`Self::Lenient`].
    pub const LENIENT: Self = Self::Lenient;

    /// `Default::default()` for constants.
    pub const fn default() -> Self {
        Self::Conservative
    }
}

/// A coalition: all that its fingerprint covers. Keys and addresses are in its [`File`](crate::File).
///
/// ```
/// use coalition::{CoalitionConfig, OrganismRef, UniqueId};
///
/// const SEARCHER: CoalitionConfig = CoalitionConfig {
///     lattices: &[UniqueId::of_instance("testnet-1a")],
///     organisms: &[OrganismRef::by_stable_id(
///         "searcher",
///         UniqueId::of_instance("searcher-α.searcher"),
///     )],
///     ..CoalitionConfig::new("searcher-α")
/// };
///
/// // The compiler checks it against the fingerprint that the operator published.
/// const _: () = assert!(SEARCHER.stable_id().const_eq(&UniqueId::from_hex(
///     "83424f960cb9b0f716a78809623a179b51719568d668c5683f64d57f40e36dc1"
/// )));
/// ```
#[derive(Clone, Copy, Debug)]
pub struct CoalitionConfig<'a> {
    /// [`SCHEMA_VERSION_U8`].
    pub schema_version: u8,
    /// [`COALITION_ROOT_SEED`].
    pub coalition_seed: UniqueId,
    /// Its name.
    pub instance_name: &'a str,
    /// The stable ids of its lattices, in order.
    pub lattices: &'a [UniqueId],
    /// Its organisms, in order.
    pub organisms: &'a [OrganismRef<'a>],
    /// [`AtlasConfig::reference`], or a reference to the `module_fp` that `coalition freeze` prints.
    pub atlas: Option<OrganismRef<'a>>,
    /// Likewise.
    pub almanac: Option<OrganismRef<'a>>,
    /// Likewise.
    pub chronicle: Option<OrganismRef<'a>>,
    /// Likewise.
    pub compute: Option<OrganismRef<'a>>,
    /// Likewise.
    pub randomness: Option<OrganismRef<'a>>,
    /// Its ticket issuer.
    pub ticket_issuer: Option<TicketIssuerConfig<'a>>,
    /// It is not in the fingerprint.
    pub retirement_policy: RetirementPolicy,
}

impl<'a> CoalitionConfig<'a> {
    /// A coalition of nothing, to be filled in with `..CoalitionConfig::new(name)`.
    pub const fn new(instance_name: &'a str) -> Self {
        Self {
            schema_version: SCHEMA_VERSION_U8,
            coalition_seed: COALITION_ROOT_SEED,
            instance_name,
            lattices: &[],
            organisms: &[],
            atlas: None,
            almanac: None,
            chronicle: None,
            compute: None,
            randomness: None,
            ticket_issuer: None,
            retirement_policy: RetirementPolicy::Conservative,
        }
    }

    /// The fingerprint that `coalition freeze` prints, which is also the coalition's root.
    ///
    /// # Panics
    ///
    /// If `schema_version` is not [`SCHEMA_VERSION_U8`].
    pub const fn stable_id(&self) -> UniqueId {
        assert!(self.schema_version == SCHEMA_VERSION_U8, "unknown schema_version");
        let mut named = Hasher::new();
        named.tag("coalition").update(b"|").id(self.coalition_seed).update(b"|");
        named.update(self.instance_name.as_bytes());

        let mut h = Hasher::new();
        h.part_id(named.finalize()).begin_list(self.lattices.len());
        each!(lattice in self.lattices => h.id(*lattice));
        h.begin_list(self.organisms.len());
        each!(organism in self.organisms => h.id(organism.fingerprint()));
        let slots = [self.atlas, self.almanac, self.chronicle, self.compute, self.randomness];
        h.begin_part(32 * slots.len());
        each!(slot in &slots => match slot {
            Some(module) => h.id(module.stable_id),
            None => h.id(UniqueId::ZERO),
        });
        match &self.ticket_issuer {
            Some(issuer) => h.part_id(issuer.fingerprint()).finalize(),
            None => h.part_id(UniqueId::ZERO).finalize(),
        }
    }

    /// The Atlas, if it is shipped.
    pub const fn atlas(&self) -> Option<&OrganismRef<'a>> {
        self.atlas.as_ref()
    }

    /// The Almanac, if it is shipped.
    pub const fn almanac(&self) -> Option<&OrganismRef<'a>> {
        self.almanac.as_ref()
    }

    /// The Chronicle, if it is shipped.
    pub const fn chronicle(&self) -> Option<&OrganismRef<'a>> {
        self.chronicle.as_ref()
    }

    /// The Compute module, if it is shipped.
    pub const fn compute(&self) -> Option<&OrganismRef<'a>> {
        self.compute.as_ref()
    }

    /// The Randomness module, if it is shipped.
    pub const fn randomness(&self) -> Option<&OrganismRef<'a>> {
        self.randomness.as_ref()
    }

    /// The root of its ticket issuer, if it has one.
    pub const fn ticket_issuer_root(&self) -> Option<UniqueId> {
        match self.ticket_issuer {
            Some(_) => Some(coalition_ticket_issuer_root(self.stable_id())),
            None => None,
        }
    }

    /// The first organism of that role.
    pub fn organisms_by_name(&self, role: &str) -> Option<&'a OrganismRef<'a>> {
        self.organisms.iter().find(|organism| organism.role == role)
    }
}
