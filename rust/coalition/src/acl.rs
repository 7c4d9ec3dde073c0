//! Access control lists as constants (docs/spec/identity.md, "ACL composition").

use serde::{Deserialize, Serialize};

use crate::hasher::each;
use crate::{Hasher, Mrtd, PeerId, UniqueId};

/// What a TDX quote must show. A register that is `None` is not compared.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[allow(missing_docs)] // the registers have Intel's names
pub struct Measurements {
    pub mr_td: Mrtd,
    pub mr_config_id: Option<Mrtd>,
    pub mr_owner: Option<Mrtd>,
    pub mr_owner_config: Option<Mrtd>,
    pub rtmr: [Option<Mrtd>; 4],
}

impl Measurements {
    /// Requires the image and nothing else.
    pub const fn new(mr_td: Mrtd) -> Self {
        Self { mr_td, mr_config_id: None, mr_owner: None, mr_owner_config: None, rtmr: [None; 4] }
    }

    const fn encode<'h>(&self, h: &'h mut Hasher) -> &'h mut Hasher {
        let [r0, r1, r2, r3] = self.rtmr;
        h.update(self.mr_td.bytes());
        each!(r in &[self.mr_config_id, self.mr_owner, self.mr_owner_config, r0, r1, r2, r3] => {
            match r {
                Some(register) => h.update(&[1]).update(register.bytes()),
                None => h.update(&[0]),
            }
        });
        h
    }
}

impl From<Mrtd> for Measurements {
    fn from(mr_td: Mrtd) -> Self {
        Self::new(mr_td)
    }
}

/// How strongly a peer is attested, from weakest to strongest (docs/attestation.md).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum AttestationLevel {
    Software,
    TdxLocal,
    TdxRemote,
    TdxRaTlsBidirectional,
    TdxPlusReproducibleBuild,
}

/// One condition of an ACL. Its slices must be sorted, distinct and not empty, as a file's are
/// once it is read; otherwise the fingerprint is no file's.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
#[allow(clippy::large_enum_variant)] // a constant cannot hold a Box
pub enum AclClause<'a> {
    /// A ticket of the issuer with this root.
    RecogniseIssuer(UniqueId),
    /// Whoever comes must show these measurements.
    RequireTdx(Measurements),
    /// Whoever serves must show these measurements.
    VerifyPeerTdx(Measurements),
    /// Whoever comes must show any of these.
    TdxInSet(&'a [Measurements]),
    /// A JSON Web Token.
    RequireJwt {
        /// The token's `iss`.
        issuer: &'a str,
        /// `ES256`, `ES256K`, `ES384`, `ES512` or `EdDSA`.
        algorithm: &'a str,
        /// 32 raw bytes, or a compressed SEC1 point.
        key: &'a [u8],
    },
    /// A score in an organism's map `scores`.
    ReputationFloor {
        /// Its stable id.
        organism: UniqueId,
        /// The least score, in basis points.
        floor_bps: u16,
    },
    /// An entry in the map `settlements` of the organism with this stable id.
    MarketSettlement(UniqueId),
    /// A party to a valid grant of the Compute module with this `module_id`.
    ComputeModulePin(UniqueId),
    /// Whom the Compute module with this `module_id` admits.
    RequesterAcl(UniqueId),
    /// Attestation of this level or above.
    AttestationFloor(AttestationLevel),
    /// Only these peers.
    PeerList(&'a [PeerId]),
    /// For a module: a ticket of its own coalition's issuer.
    RecogniseOwnIssuer,
    /// For a module: `ComputeModulePin` of its own coalition.
    OwnComputeModule,
    /// For a module: `RequesterAcl` of its own coalition.
    OwnRequesterAcl,
    /// The other clauses also apply to readers.
    GateReaders,
    /// A ticket of any of these issuers.
    RecogniseAnyIssuer(&'a [UniqueId]),
    /// Whoever serves must show any of these.
    PeerTdxInSet(&'a [Measurements]),
    /// These first writers, and those that a quorum of the hosts admits later.
    Listed(&'a [PeerId]),
    /// The keys in the organism's map of this name, and its operator.
    InMap(&'a str),
}

impl AclClause<'_> {
    const fn encode(&self, h: &mut Hasher) {
        const fn set<'h>(h: &'h mut Hasher, set: &[Measurements]) -> &'h mut Hasher {
            h.varint(set.len() as u64);
            each!(measurements in set => measurements.encode(h));
            h
        }
        match *self {
            Self::RecogniseIssuer(root) => h.varint(0).id(root),
            Self::RequireTdx(m) => m.encode(h.varint(1)),
            Self::VerifyPeerTdx(m) => m.encode(h.varint(2)),
            Self::TdxInSet(any) => set(h.varint(3), any),
            Self::RequireJwt { issuer, algorithm, key } => {
                h.varint(4).sized(issuer.as_bytes()).sized(algorithm.as_bytes()).sized(key)
            }
            Self::ReputationFloor { organism, floor_bps } => {
                h.varint(5).id(organism).varint(floor_bps as u64)
            }
            Self::MarketSettlement(organism) => h.varint(6).id(organism),
            Self::ComputeModulePin(module) => h.varint(7).id(module),
            Self::RequesterAcl(module) => h.varint(8).id(module),
            Self::AttestationFloor(level) => h.varint(9).varint(level as u64),
            Self::PeerList(peers) => encode_peers(h.varint(10), peers),
            Self::RecogniseOwnIssuer => h.varint(11),
            Self::OwnComputeModule => h.varint(12),
            Self::OwnRequesterAcl => h.varint(13),
            Self::GateReaders => h.varint(14),
            Self::RecogniseAnyIssuer(roots) => {
                h.varint(15).varint(roots.len() as u64);
                each!(root in roots => h.id(*root));
                h
            }
            Self::PeerTdxInSet(any) => set(h.varint(16), any),
            Self::Listed(peers) => encode_peers(h.varint(17), peers),
            Self::InMap(name) => h.varint(18).sized(name.as_bytes()),
        };
    }
}

pub(crate) const fn encode_peers<'h>(h: &'h mut Hasher, peers: &[PeerId]) -> &'h mut Hasher {
    h.varint(peers.len() as u64);
    each!(peer in peers => h.update(peer.bytes()));
    h
}

/// An ACL: a peer is admitted if every clause admits it. Their order is in the fingerprint.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct AclComposition<'a>(pub &'a [AclClause<'a>]);

impl AclComposition<'_> {
    /// It admits everybody.
    pub const OPEN: Self = Self(&[]);

    /// `acl_fp`, which a content hash folds.
    pub const fn fingerprint(&self) -> UniqueId {
        let mut h = Hasher::new();
        h.tag("acl").update(b"|").varint(self.0.len() as u64);
        each!(clause in self.0 => clause.encode(&mut h));
        h.finalize()
    }
}
