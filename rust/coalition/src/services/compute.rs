//! The Compute module, a market for machines (organisms/compute/README.md).
//!
//! Times are in units of the module's clock: unix milliseconds, or an Almanac's ticks.

use std::ptr;
use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::agent::Local;
use crate::datum::{decode, encode};
use crate::{AclComposition, Bond, ContentParams, Error, ErrorKind, EvidencePointer, Measurements};
use crate::{MemberId, Mrtd, Network, PeerId, Result, Signature, Target, UniqueId, Updates, sys};

/// The hash of a provider's key.
pub type ProviderId = UniqueId;

/// The content of a workload organism.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Workload {
    /// BLAKE3 of a tar of its root file system.
    pub image: UniqueId,
    /// The least it needs.
    pub min_cpu_millicores: u64,
    /// Likewise.
    pub min_ram_mib: u64,
    /// Whether it needs TDX.
    pub tdx: bool,
    /// The measurement that it must then have.
    pub mrtd: Option<Mrtd>,
    /// Where it must run.
    pub region: Option<String>,
}

/// Asks for a machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ComputeRequest {
    /// It must be [`ComputeHandle::requester`].
    pub requester: MemberId,
    /// The stable id of a workload that the handle [knows](ComputeHandle::add_workload).
    pub workload: UniqueId,
    /// The workload's content hash; `None` stands for the one that the handle knows.
    pub pin: Option<UniqueId>,
    /// For how long.
    pub duration_sec: u32,
    /// Names a payment that is made elsewhere.
    pub settlement: UniqueId,
    /// The last time at which it may be granted; see [`ComputeHandle::now`].
    pub deadline: u64,
}

/// A value of the map `grants`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComputeGrant {
    /// Its key in the map.
    pub request_id: UniqueId,
    /// The first bytes of the provider's id.
    pub provider: MemberId,
    /// It is empty: the provider tells only the requester where the machine is.
    pub endpoint_hint: String,
    /// The key to which access requests for the provider are encrypted.
    pub bearer_pointer: UniqueId,
    /// Of the workload.
    pub content_hash: UniqueId,
    /// When it begins.
    pub valid_from: u64,
    /// When it ends.
    pub valid_to: u64,
    /// The workload's `mrtd`.
    pub expected_mrtd: Option<Mrtd>,
}

/// What a grant has used, as its provider reports.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct UsageMetrics {
    pub cpu_core_seconds: u64,
    pub ram_mib_seconds: u64,
    pub net_bytes: u64,
}

/// An item of the stream `logs`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ComputeLog {
    /// The grant's `request_id`.
    pub grant_id: UniqueId,
    /// As in the grant.
    pub provider: MemberId,
    /// The times that it covers.
    pub window: std::ops::Range<u64>,
    /// Whether the grant has ended.
    pub is_final: bool,
    /// In that window.
    pub usage: UsageMetrics,
    /// For readers to resolve.
    pub evidence: Option<EvidencePointer>,
    /// The provider's.
    pub signature: Signature,
}

/// What a provider offers, over all its grants.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Capabilities {
    pub regions: Vec<String>,
    pub tdx_capable: bool,
    pub max_cpu_millicores: u64,
    pub max_ram_mib: u64,
}

/// The prices of one backend.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub struct Rate {
    pub backend: String,
    pub core_hour_microusd: u64,
    pub gib_hour_microusd: u64,
}

/// The TDX quote on a card, if it has one. The module does not verify it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CardQuote(pub Option<Vec<u8>>);

impl CardQuote {
    /// What it claims. **Nothing is verified**; `coalition check tdx` does that.
    pub fn measurements(&self) -> Option<Measurements> {
        let (quote, mut claimed) = (self.0.as_ref()?, sys::Bytes::NONE);
        // SAFETY: the quote outlives the call, and on success the result is given to us.
        let claimed = unsafe {
            sys::mkf_quote_measurements(quote.as_ptr(), quote.len(), &mut claimed)
                .then(|| claimed.take())
        };
        decode(&claimed?).ok()
    }
}

/// A value of the map `providers`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProviderCard {
    /// Its key in the map.
    pub provider_id: ProviderId,
    /// The provider's key.
    pub operator: PeerId,
    /// What it offers.
    pub capabilities: Capabilities,
    /// Without any, nothing is for sale.
    pub declared_rates: Vec<Rate>,
    /// For readers to verify.
    pub tdx_quote: CardQuote,
    /// The key to which access requests for it are encrypted.
    pub reply: UniqueId,
    /// When it was posted.
    pub refreshed_at: u64,
    /// Its ways in.
    pub schemes: Vec<String>,
    /// The operator's.
    pub signature: Signature,
}

/// Opens handles on a module's providers.
pub enum ProviderCardCollection {}

impl ProviderCardCollection {
    /// The cards that are posted, then new and refreshed ones.
    pub async fn read(
        network: &Network,
        module: impl Into<Target<'_>>,
    ) -> Result<Updates<ProviderCard>> {
        let cards = network.bind(module).await?.map::<(), ()>("providers")?;
        Updates::open(cards, |_, card| Ok(vec![decode(card)?])).await
    }
}

/// The parts of `ComputeReport` that matter here, and the rest by its shape.
#[derive(Serialize, Deserialize)]
struct Report {
    now: u64,
    unit_ms: u32,
    _market: (u64, u64, u32, bool, u64),
    jobs: Vec<Job>,
}

#[derive(Serialize, Deserialize)]
struct Job {
    _id: UniqueId,
    phase: u8,
    _rest: ([u64; 3], PeerId, [u64; 4], UsageMetrics),
}

const PHASE_OPEN: u8 = 0;
const PHASE_EXPIRED: u8 = 1;

/// A bound Compute module, for renting with the network's key.
#[derive(Clone, Debug)]
pub struct ComputeHandle {
    bond: Bond,
    requester: MemberId,
    /// By stable id, encoded.
    workloads: Vec<(UniqueId, Vec<u8>)>,
}

impl ComputeHandle {
    /// Binds it.
    pub async fn open(network: &Network, module: impl Into<Target<'_>>) -> Result<Self> {
        let requester = UniqueId::hash(network.peer_id().bytes()).member_id();
        Ok(Self { bond: network.bind(module).await?, requester, workloads: Vec::new() })
    }

    /// What the module calls the network's key.
    pub fn requester(&self) -> MemberId {
        self.requester
    }

    /// Makes a workload with an open ACL known, and gives its stable id. A request names only that
    /// id, but the module needs the content to find a provider.
    pub fn add_workload(&mut self, name: &str, workload: &Workload) -> Result<UniqueId> {
        let id = UniqueId::of_instance(name);
        self.workloads.retain(|(known, _)| *known != id);
        self.workloads.push((id, encode(workload)?));
        Ok(id)
    }

    async fn report(&self, request: Option<UniqueId>) -> Result<Report> {
        self.bond.query(&(request, None::<PeerId>)).await
    }

    /// The time on the module's clock.
    pub async fn now(&self) -> Result<u64> {
        let report = self.report(None).await?;
        if report.unit_ms != 1 {
            return Ok(report.now);
        }
        // The clock of an idle module stands still, and jumps with the next command.
        let estimate = self.bond.call(|_, b| {
            let mut ms = 0;
            // SAFETY: call() gives an open bond, on its thread. Without a surface it does not block.
            sys::check(|err| unsafe { sys::mkf_bond_time(b, ptr::null(), 0, &mut ms, err) })?;
            Ok(ms)
        });
        Ok(estimate.await?.max(report.now))
    }

    /// Signs and sends a request, and gives its id. It stays open until its deadline.
    pub async fn submit(&self, request: ComputeRequest) -> Result<UniqueId> {
        const SUBMIT: u8 = 0;
        let invalid = |text| Error::new(ErrorKind::Invalid, text);
        if request.requester != self.requester {
            return Err(invalid("requester: only ComputeHandle::requester() can be signed for"));
        }
        let known = self.workloads.iter().find(|(id, _)| *id == request.workload);
        let (_, content) = known.ok_or_else(|| invalid("workload: call add_workload() first"))?;
        let acl = AclComposition::OPEN;
        let pin = request.pin.or(Some(ContentParams::new(content).content_hash(&acl)));
        let who = (self.requester, PeerId::ZERO, super::nonce());
        let what =
            (request.workload, pin, request.duration_sec, request.settlement, request.deadline);
        let evidence = (content, acl.fingerprint(), None::<()>);
        let command = encode(&(SUBMIT, who, what, Signature::ZERO, evidence))?;
        // SAFETY: call() gives an open bond, on its thread; the command outlives the call.
        let sign = move |on: &Local, b: *mut sys::Bond| unsafe {
            let (p, n) = (command.as_ptr(), command.len());
            sys::lent(|ret, err| sys::mkf_compute_sign(on.agent, b, p, n, ret, err))
        };
        decode(&self.bond.execute_bytes(self.bond.call(sign).await?).await?)
    }

    /// Waits for a request's grant, and verifies it. [`ErrorKind::NotFound`]: its deadline has
    /// passed. After any other error it can be called again.
    pub async fn granted(&self, request_id: UniqueId) -> Result<ComputeGrant> {
        let grants = self.bond.map("grants")?;
        loop {
            match self.report(Some(request_id)).await?.jobs.first().map(|job| job.phase) {
                None | Some(PHASE_EXPIRED) => {
                    let text = format!("request {request_id} has ended without a grant");
                    return Err(Error::new(ErrorKind::NotFound, text));
                }
                Some(PHASE_OPEN) => {}
                Some(_) => {
                    if let Some(grant) = grants.get(&request_id).await? {
                        return Ok(grant);
                    }
                }
            }
            self.bond.agent().sleep(Duration::from_millis(250)).await;
        }
    }

    /// [`submit`](Self::submit), then [`granted`](Self::granted).
    pub async fn submit_and_await(&self, request: ComputeRequest) -> Result<ComputeGrant> {
        self.granted(self.submit(request).await?).await
    }
}
