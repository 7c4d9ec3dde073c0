//! The Chronicle, a coalition's transparency log.

use std::ptr;

use serde::{Serialize, Serializer};

use crate::agent::Local;
use crate::datum::{decode, encode};
use crate::{AlmanacRange, Bond, EvidencePointer, Network, Raw, Result};
use crate::{Target, UniqueId, sys};

/// The kind of an entry. organisms/chronicle/README.md gives each one's payload.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[allow(missing_docs)]
pub enum ChronicleKind<'a> {
    Published,
    MemberAdded,
    MemberRemoved,
    MemberRotated,
    OrganismRetired,
    ModuleShipped,
    ModuleUpgraded,
    ModuleRetired,
    TicketIssuerRotated,
    CoalitionRetired,
    Advisory,
    BeaconChallenge,
    Other(&'a str),
}

/// The payload of `Other("agent-heartbeat")`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct AgentHeartbeatBody {
    /// The agent's stable id; the entry holds its member id.
    #[serde(serialize_with = "member_id")]
    pub agent_id: UniqueId,
    /// The hash of what it claims to do.
    pub scope_digest: UniqueId,
    /// The ticks that this heartbeat covers.
    pub window: AlmanacRange,
    /// Its newest commit.
    pub latest_commit: EvidencePointer,
}

fn member_id<S: Serializer>(id: &UniqueId, serializer: S) -> Result<S::Ok, S::Error> {
    id.member_id().serialize(serializer)
}

/// A bound Chronicle. `coalition chronicle` proves its entries and audits it.
#[derive(Clone, Debug)]
pub struct ChronicleHandle(Bond);

impl ChronicleHandle {
    /// Binds it.
    pub async fn open(network: &Network, module: impl Into<Target<'_>>) -> Result<Self> {
        network.bind(module).await.map(Self)
    }

    /// Signs an entry with the network's key, and gives its `seq` once it is certified.
    pub async fn commit(&self, kind: ChronicleKind<'_>, body: impl Serialize) -> Result<u64> {
        let (no_tick, unsigned) = (None::<()>, ([0u8; 32], super::nonce(), [[0u8; 32]; 2]));
        let draft = encode(&(kind, self.0.file.fingerprint(), no_tick, encode(&body)?, unsigned))?;
        match self.append(draft.clone(), None).await {
            // The log has forgotten this author's oldest nonces, and wants its own size signed too.
            Err(why) if super::broke(&why, "replay") => {
                let Raw(size) = self.0.query(&(String::from("size"), 0u32)).await?;
                self.append(draft, Some(size)).await
            }
            result => result,
        }
    }

    async fn append(&self, draft: Vec<u8>, size: Option<Vec<u8>>) -> Result<u64> {
        let sign = move |on: &Local, b: *mut sys::Bond| {
            let size = size.as_deref().map(sys::Bytes::of);
            let (p, n, size) =
                (draft.as_ptr(), draft.len(), size.as_ref().map_or(ptr::null(), ptr::from_ref));
            // SAFETY: call() gives an open bond, on its thread; the arguments outlive the call.
            unsafe {
                sys::lent(|ret, err| sys::mkf_chronicle_sign(on.agent, b, p, n, size, ret, err))
            }
        };
        decode(&self.0.execute_bytes(self.0.call(sign).await?).await?)
    }
}
