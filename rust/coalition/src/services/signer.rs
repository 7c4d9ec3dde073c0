//! A committee that signs with one key which no member holds (organisms/signer/README.md).

use std::marker::PhantomData;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

pub use crate::AttestationLevel;
use crate::agent::{Completion, Handle, Local};
use crate::datum::decode;
use crate::tickets::TicketValidator;
use crate::{Bond, Component, Datum, Error, ErrorKind, File, Hasher, Network, PeerId, Result};
use crate::{Signature, Start, Subscription, Target, UniqueId, sys};

/// The type of a signer's messages.
pub trait SignableMessage: 'static {
    /// `type_tag` in the signer's file.
    const TYPE_TAG: &'static [u8];
    /// The largest body.
    const MAX_BODY_BYTES: usize;
}

/// Any bytes.
#[derive(Clone, Copy, Debug)]
pub struct OpaqueMessage;

impl SignableMessage for OpaqueMessage {
    const TYPE_TAG: &'static [u8] = b"opaque-bytes.v1";
    const MAX_BODY_BYTES: usize = 64 << 10;
}

/// How a signer signs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)]
pub enum SignatureScheme {
    BlsAggregateG1,
    BlsAggregateG2,
    FrostSchnorrSecp256k1,
    FrostSchnorrEd25519,
    FrostEcdsaSecp256k1,
    LagrangeBls,
}

/// All that a signer's id covers.
#[derive(Clone, Copy, Debug)]
pub struct Config<'a, M> {
    name: &'a str,
    numbers: [u8; 6],
    committee_pk_digest: UniqueId,
    message: PhantomData<fn(M)>,
}

impl<'a, M: SignableMessage> Config<'a, M> {
    /// The last argument is [`Signer::key_digest`]; the others are in the signer's file.
    pub const fn new(
        instance_name: &'a str,
        scheme: SignatureScheme,
        threshold: u16,
        committee_size: u16,
        min_attestation_level: AttestationLevel,
        committee_pk_digest: UniqueId,
    ) -> Self {
        let ([t0, t1], [n0, n1]) = (threshold.to_le_bytes(), committee_size.to_le_bytes());
        let numbers = [scheme as u8, t0, t1, n0, n1, min_attestation_level as u8];
        Self { name: instance_name, numbers, committee_pk_digest, message: PhantomData }
    }

    /// The signer's `organism_id`.
    pub const fn id(&self) -> UniqueId {
        let mut h = Hasher::new();
        h.part_tag("signer").part(self.name.as_bytes()).part(M::TYPE_TAG).part(&self.numbers);
        h.part_id(self.committee_pk_digest).finalize()
    }
}

impl<M: SignableMessage> From<&Config<'_, M>> for Target<'_> {
    fn from(config: &Config<M>) -> Self {
        config.id().into()
    }
}

/// Asks for a signature. The network's key is the requester.
#[derive(Clone, Copy, Debug)]
pub struct SignatureRequest<'a, M> {
    /// The message itself, since a signer signs no bare digests.
    pub body: &'a [u8],
    /// At most ten minutes ahead.
    pub deadline_unix_secs: u64,
    /// The message's type.
    pub _phantom: PhantomData<M>,
}

/// A signature that was verified under the signer's key.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Signed {
    /// In the scheme's usual encoding.
    pub signature: Vec<u8>,
    /// As in its [`SignatureOutcome`].
    pub request_id: UniqueId,
    /// Of the least attested member that signed.
    pub level: AttestationLevel,
}

/// An item of the stream `outcomes`.
#[derive(Clone, Debug)]
pub struct SignatureOutcome<M> {
    /// The request.
    pub request_id: UniqueId,
    /// The hash of the signature; `None` if the request timed out or failed.
    pub signature_digest: Option<UniqueId>,
    /// Of the least attested member that signed.
    pub aggregate_attestation_level: Option<AttestationLevel>,
    message: PhantomData<fn(M)>,
}

impl<M> SignatureOutcome<M> {
    fn new(request_id: UniqueId, signed: Option<(UniqueId, AttestationLevel)>) -> Self {
        let (signature_digest, aggregate_attestation_level) = signed.unzip();
        Self { request_id, signature_digest, aggregate_attestation_level, message: PhantomData }
    }

    /// Whether it was signed, by members that are attested at this level or above.
    pub fn admissible(&self, floor: AttestationLevel) -> bool {
        self.aggregate_attestation_level >= Some(floor)
    }
}

impl<M: 'static> Datum for SignatureOutcome<M> {
    fn to_bytes(&self) -> Result<Vec<u8>> {
        Err(Error::new(ErrorKind::Invalid, "only a signer's committee writes outcomes"))
    }

    fn from_bytes(bytes: &[u8]) -> Result<Self> {
        #[derive(Deserialize)]
        #[allow(dead_code)] // the layout, of which only some fields are shown
        enum Ended {
            Signed(UniqueId, Vec<UniqueId>, AttestationLevel, u64),
            TimedOut(u16),
            Failed(String, Vec<UniqueId>),
        }
        let (_seq, request, ended, _at_ms): (u64, _, _, u64) = decode(bytes)?;
        Ok(match ended {
            Ended::Signed(digest, _, level, _) => Self::new(request, Some((digest, level))),
            _ => Self::new(request, None),
        })
    }
}

/// What a provider offers a signer's committee.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs)] // docs/spec/signer.md has them
pub struct ProviderCard {
    pub peer: PeerId,
    pub operator: PeerId,
    pub address: String,
    pub schemes_supported: Vec<SignatureScheme>,
    /// A claim.
    pub attestation_level: AttestationLevel,
    pub quote: Option<Vec<u8>>,
    pub capacity_per_second: u32,
    pub fee_per_partial_wei: u128,
    pub refreshed_ms: u64,
    pub until_ms: u64,
    pub successor: Option<UniqueId>,
    pub signature: Signature,
}

/// A value of the map `providers`, whose key is the provider's id.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Provider {
    /// Its card.
    pub card: ProviderCard,
    /// The level that a majority vouches for.
    pub attested: AttestationLevel,
    /// Until when, in unix milliseconds.
    pub until_ms: u64,
}

fn find<'a>(network: &'a Network, target: Target) -> Result<(&'a File, &'a Component)> {
    let (file, component) = network.find(target)?;
    if target.pin().is_some_and(|pin| Some(pin) != component.content_hash) {
        let text = format!("{}: its file has another content than the pin", component.label);
        return Err(Error::new(ErrorKind::Refused, text));
    }
    Ok((file, component))
}

/// A client of a signer, whose file must state its key and its committee.
pub struct Signer<M = OpaqueMessage> {
    client: Handle<sys::Signer>,
    component: Component,
    key: Vec<u8>,
    key_digest: UniqueId,
    message: PhantomData<fn(M)>,
}

impl<M: SignableMessage> Signer<M> {
    /// Opens it for requests.
    pub async fn request(network: &Network, signer: impl Into<Target<'_>>) -> Result<Self> {
        let (file, component) = find(network, signer.into())?;
        let (agent, file, component) = (network.agent.clone(), file.clone(), component.clone());
        let open = move |on: &Local| {
            let name = sys::hex(component.stable_id);
            let (path, name, expect) = (file.path.as_ptr(), name.as_ptr(), file.expect()?);
            let (mut key, mut key_digest) = (sys::Bytes::NONE, UniqueId::ZERO);
            // SAFETY: this is the agent's thread. The client keeps none of the texts, and lends
            // the key until it is closed.
            unsafe {
                let client = sys::make(|ret, err| {
                    sys::mkf_signer_open(on.agent, ret, path, name, expect, &mut key, err)
                })?;
                sys::mkf_signer_key_digest(client, &mut key_digest);
                let client = Handle::new(agent, client, sys::mkf_signer_close, ());
                Ok(Self { client, component, key: key.to_vec(), key_digest, message: PhantomData })
            }
        };
        network.agent.call(open).await
    }

    /// Finds it for reading outcomes.
    pub async fn outcomes(network: &Network, signer: impl Into<Target<'_>>) -> Result<Outcomes<M>> {
        let (file, component) = find(network, signer.into())?;
        let (network, file, component) = (network.clone(), file.clone(), component.clone());
        Ok(Outcomes { network, file, component, message: PhantomData })
    }

    /// Its public key.
    pub fn key(&self) -> &[u8] {
        &self.key
    }

    /// What its id folds of the key and the content.
    pub fn key_digest(&self) -> UniqueId {
        self.key_digest
    }

    /// Has the body signed. [`ErrorKind::Refused`] also says that the validator does not admit the
    /// signer or the outcome; in the second case, and after a timeout, a signature exists or may.
    pub async fn submit(
        &self,
        request: SignatureRequest<'_, M>,
        validator: TicketValidator<'_>,
    ) -> Result<Signed> {
        validator.check(&self.component)?;
        if request.body.len() > M::MAX_BODY_BYTES {
            let text = format!("the body has more than {} bytes", M::MAX_BODY_BYTES);
            return Err(Error::new(ErrorKind::Limit, text));
        }
        let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
        let left = Duration::from_secs(request.deadline_unix_secs).checked_sub(now);
        let left = left.filter(|left| left.as_secs() < 600).ok_or_else(|| {
            Error::new(ErrorKind::Invalid, "the deadline must be within the next ten minutes")
        })?;
        let (client, body) = (self.client.clone(), request.body.to_vec());
        // SAFETY: the handle gives an open client, on its thread, and request() keeps it until the
        // end. The body is copied.
        let begin = move |on: &Local, c: Completion| unsafe {
            let (p, n) = (body.as_ptr(), body.len());
            sys::mkf_signer_begin(client.get(on), p, n, 0, c.timeout_ms, c.done, c.arg)
        };
        let (signature, request_id, level, _epoch): (Vec<u8>, _, _, u64) =
            decode(&self.client.agent().request(left, begin).await?)?;
        let outcome =
            SignatureOutcome::<M>::new(request_id, Some((UniqueId::hash(&signature), level)));
        if !validator.filter().admits(&outcome)? {
            let text = format!("the validator does not admit the signature, of level {level:?}");
            return Err(Error::new(ErrorKind::Refused, text));
        }
        Ok(Signed { signature, request_id, level })
    }

    /// Whether this is its signature of the body. It sends nothing.
    pub async fn verify(&self, body: &[u8], signature: &[u8]) -> Result<bool> {
        let (client, body, s) = (self.client.clone(), body.to_vec(), signature.to_vec());
        // SAFETY: the handle gives an open client, on its thread; the bytes outlive the call.
        let verify = move |on: &Local| unsafe {
            Ok(sys::mkf_signer_verify(
                client.get(on),
                body.as_ptr(),
                body.len(),
                s.as_ptr(),
                s.len(),
            ))
        };
        self.client.agent().call(verify).await
    }
}

/// The outcomes of a signer.
#[derive(Debug)]
pub struct Outcomes<M> {
    network: Network,
    file: File,
    component: Component,
    message: PhantomData<fn(M)>,
}

impl<M: SignableMessage> Outcomes<M> {
    /// Those that the validator admits, from the oldest that is retained.
    pub async fn subscribe(
        &self,
        validator: TicketValidator<'_>,
    ) -> Result<Subscription<SignatureOutcome<M>>> {
        let pin = validator.check(&self.component)?;
        let bond = Bond::open(&self.network, &self.file, &self.component, pin).await?;
        Ok(bond.stream("outcomes")?.subscribe(Start::Oldest).await?.filtered(validator.filter()))
    }
}
