//! Hashes, signatures and proofs for the rules of an organism, and for its clients.
//!
//! Each result depends only on the arguments, and is the same in C and Python
//! (docs/spec/cryptography.md). Malformed keys, signatures and proofs are rejected like wrong ones.
//! A function panics, which fails a rule, only if a type has no layout.
//!
//! ```
//! use coalition::{Key, UniqueId, crypto};
//!
//! #[derive(serde::Serialize, serde::Deserialize)]
//! struct Permit {
//!     amount: u64,
//!     nonce: u64,
//! }
//!
//! let (key, deployment) = (Key::from_seed(&[7; 32]), UniqueId::from_text("example"));
//! let permit = Permit { amount: 5, nonce: 0 };
//! let signature = crypto::sign(&key, deployment, &permit);
//! assert!(crypto::verify(key.peer_id(), deployment, &permit, &signature));
//! ```

use std::borrow::Borrow;
use std::ffi::{CString, c_int};

use serde::Serialize;

use crate::datum::{decode, encode};
#[cfg(target_family = "wasm")]
use crate::organism::guest::values::*;
use crate::organism::schema::Schema;
use crate::organism::{AnyMap, Refusal, Value, must};
use crate::sys::{self, Bytes, Text, check};
use crate::{ErrorKind, Key, PeerId, UniqueId};

/// `struct mkf_proven`
#[repr(C)]
pub(crate) struct RawProven {
    pub value: Bytes,
    pub version: u64,
    pub time_ms: u64,
    pub epoch: u64,
    pub deployment: [u8; 32],
    pub present: bool,
}

#[rustfmt::skip]
unsafe extern "C" {
    fn mkf_sign(ret: *mut u8, seed: *const u8, domain: *const u8, layout: Text, value: *const u8, n: usize, err: sys::Err) -> c_int;
}

#[cfg(not(target_family = "wasm"))]
#[rustfmt::skip]
unsafe extern "C" {
    fn mkf_blake3(ret: *mut u8, data: *const u8, n: usize);
    fn mkf_sha256(ret: *mut u8, data: *const u8, n: usize);
    fn mkf_keccak256(ret: *mut u8, data: *const u8, n: usize);
    fn mkf_digest(ret: *mut u8, layout: Text, value: *const u8, n: usize, err: sys::Err) -> c_int;
    fn mkf_verify(ret: *mut bool, signer: *const u8, domain: *const u8, layout: Text, value: *const u8, n: usize, signature: *const u8, n_signature: usize, err: sys::Err) -> c_int;
    fn mkf_verify_ed25519(key: *const u8, n_key: usize, message: *const u8, n_message: usize, signature: *const u8, n_signature: usize) -> bool;
    fn mkf_verify_secp256k1(signer: *const u8, n_signer: usize, digest: *const u8, n_digest: usize, signature: *const u8, n_signature: usize) -> bool;
    fn mkf_verify_proof(ret: *mut RawProven, proof: *const u8, n_proof: usize, anchor: *const u8, n_anchor: usize, map: Text, layout: Text, key: *const u8, n_key: usize, err: sys::Err) -> c_int;
    fn mkf_verify_ordered_proof(ret: *mut RawProven, proof: *const u8, n_proof: usize, anchor: *const u8, n_anchor: usize, map: Text, layout: Text, key: *const u8, n_key: usize, err: sys::Err) -> c_int;
}

fn hash(function: unsafe extern "C" fn(*mut u8, *const u8, usize), data: &[u8]) -> [u8; 32] {
    let mut hash = [0; 32];
    // SAFETY: there is room for a hash, and the data outlives the call.
    unsafe { function(hash.as_mut_ptr(), data.as_ptr(), data.len()) };
    hash
}

/// The BLAKE3 hash.
pub fn blake3(data: &[u8]) -> [u8; 32] {
    hash(mkf_blake3, data)
}

/// The SHA-256 hash.
pub fn sha256(data: &[u8]) -> [u8; 32] {
    hash(mkf_sha256, data)
}

/// Ethereum's hash, which differs from SHA3-256.
pub fn keccak256(data: &[u8]) -> [u8; 32] {
    hash(mkf_keccak256, data)
}

#[track_caller]
fn layout<T: Value>() -> String {
    match Schema::of::<T>().map(|schema| schema.layout()) {
        Ok(Some(layout)) => layout,
        Ok(None) => panic!("{} has no fields", std::any::type_name::<T>()),
        Err(why) => panic!("{why}"),
    }
}

#[track_caller]
fn typed<T: Value>(value: &T) -> (CString, Vec<u8>) {
    (must(sys::text(layout::<T>())), must(encode(value)))
}

/// The hash of a value, usually a struct, with the names of its type and fields. It stays the same
/// when the type gains a variant, or an optional field that is `None`.
#[track_caller]
pub fn digest<T: Value>(value: &T) -> [u8; 32] {
    let ((layout, value), mut digest) = (typed(value), [0; 32]);
    // SAFETY: there is room for a hash, and the arguments outlive the call.
    must(check(|err| unsafe {
        mkf_digest(digest.as_mut_ptr(), layout.as_ptr(), value.as_ptr(), value.len(), err)
    }));
    digest
}

/// Signs a value for one domain, normally the id that the rule gets from
/// [`Context::deployment`](crate::organism::Context::deployment). The result has 64 bytes. The
/// runtime never accepts such a signature for a message of its own. It is for clients: a WebAssembly
/// module cannot sign.
#[track_caller]
pub fn sign<T: Value>(key: &Key, domain: UniqueId, value: &T) -> Vec<u8> {
    let ((layout, value), mut signature) = (typed(value), vec![0; 64]);
    let (ret, seed, domain) = (signature.as_mut_ptr(), key.0.as_ptr(), domain.bytes().as_ptr());
    // SAFETY: there is room for a signature, and the arguments outlive the call.
    must(check(|err| unsafe {
        mkf_sign(ret, seed, domain, layout.as_ptr(), value.as_ptr(), value.len(), err)
    }));
    signature
}

/// Did that peer make the signature with [`sign`], for this domain and value?
#[must_use]
#[track_caller]
pub fn verify<T: Value>(signer: PeerId, domain: UniqueId, value: &T, signature: &[u8]) -> bool {
    let ((layout, value), mut valid) = (typed(value), false);
    let (signer, domain) = (signer.bytes().as_ptr(), domain.bytes().as_ptr());
    let (v, s) = (Bytes::of(&value), Bytes::of(signature));
    // SAFETY: the arguments outlive the call.
    must(check(|err| unsafe {
        mkf_verify(&mut valid, signer, domain, layout.as_ptr(), v.p, v.n, s.p, s.n, err)
    }));
    valid
}

/// Ed25519 (RFC 8032). Non-canonical encodings and points of small order are rejected.
#[must_use]
pub fn verify_ed25519(key: &[u8], message: &[u8], signature: &[u8]) -> bool {
    let [k, m, s] = [key, message, signature].map(Bytes::of);
    // SAFETY: the slices outlive the call.
    unsafe { mkf_verify_ed25519(k.p, k.n, m.p, m.n, s.p, s.n) }
}

/// ECDSA on secp256k1.
///
/// - `signer` is an Ethereum address (20 bytes), or a compressed (33) or uncompressed (65) key.
/// - `digest` has 32 bytes. The rule must compute it: anybody can sign a digest of their own choice.
/// - `signature` is r, s and v, with a low s, and a v of 0, 1, 27 or 28. With a key, v is optional.
#[must_use]
pub fn verify_secp256k1(signer: &[u8], digest: &[u8], signature: &[u8]) -> bool {
    let [k, d, s] = [signer, digest, signature].map(Bytes::of);
    // SAFETY: the slices outlive the call.
    unsafe { mkf_verify_secp256k1(k.p, k.n, d.p, d.n, s.p, s.n) }
}

/// What a valid proof says. It may be old, so compare `time_ms` with the rule's own.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Proven<V> {
    /// `None` if the key is proven to be absent.
    pub value: Option<V>,
    /// The map's commits so far.
    pub version: u64,
    /// That committee's time when it signed.
    pub time_ms: u64,
    /// The epoch of the roster that signed.
    pub epoch: u64,
    /// Whose committee that is.
    pub deployment: UniqueId,
}

/// Verifies the proof of one key of another committee's map. A refusal's text never changes.
///
/// `anchor` says whom to trust: the bytes that `coalition anchor` prints in hex. Take them from the
/// content or the state, never from the proof's sender.
#[track_caller]
pub fn verify_proof<K, V: Value, Q>(
    proof: &[u8],
    anchor: &[u8],
    map: impl AnyMap<K, V>,
    key: &Q,
) -> Result<Proven<V>, Refusal>
where
    K: Value + Borrow<Q>,
    Q: Serialize + ?Sized,
{
    let layout = must(sys::text(format!("{}>{}", layout::<K>(), layout::<V>())));
    let (name, key) = (must(sys::text(map.name())), must(encode(key)));
    let [p, a, k] = [proof, anchor, &key].map(Bytes::of);
    // SAFETY: all zero is a valid RawProven.
    let mut raw: RawProven = unsafe { std::mem::zeroed() };
    let verify = if map.is_ordered() { mkf_verify_ordered_proof } else { mkf_verify_proof };
    // SAFETY: the arguments outlive the call.
    match check(|err| unsafe {
        verify(&mut raw, p.p, p.n, a.p, a.n, name.as_ptr(), layout.as_ptr(), k.p, k.n, err)
    }) {
        Err(why) if why.kind() == ErrorKind::Refused => return Err(why.to_string().into()),
        result => must(result),
    }
    // SAFETY: the library gave the value away.
    let stored = unsafe { raw.value.take() };
    let value = raw.present.then(|| decode(&stored));
    Ok(Proven {
        value: value.transpose().map_err(|_| "proof: its value does not fit the layout")?,
        version: raw.version,
        time_ms: raw.time_ms,
        epoch: raw.epoch,
        deployment: raw.deployment.into(),
    })
}
