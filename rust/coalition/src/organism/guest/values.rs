//! The library's conversions, hashes, signatures and proofs, on the host's imports.
//!
//! Each function has the contract of its namesake in bindings/ffi.

use std::ffi::{CStr, c_int, c_void};

use super::imports;
pub use super::imports::{blake3 as mkf_blake3, keccak256 as mkf_keccak256, sha256 as mkf_sha256};
use crate::crypto::RawProven;
use crate::sys::{Bytes, Err, FAULT_MAX, Text};

unsafe fn text(terminated: Text) -> Bytes {
    // SAFETY: the caller's promise.
    Bytes::of(unsafe { CStr::from_ptr(terminated) }.to_bytes())
}

/// 0, or a negative result, whose text it copies to `err`.
unsafe fn status(result: i32, err: Err) -> c_int {
    if result >= 0 {
        return 0;
    }
    let mut why = imports::slot(imports::ERROR, FAULT_MAX);
    why.truncate(FAULT_MAX - 1);
    why.push(0);
    // SAFETY: err has room for FAULT_MAX bytes.
    unsafe { err.copy_from(why.as_ptr().cast(), why.len()) };
    result
}

/// The value that the last import found, for [`mkf_free`]. Its length is stored in front of it.
fn give_value() -> Bytes {
    let value = imports::slot(imports::VALUE, 128);
    let block = Box::into_raw([&value.len().to_ne_bytes(), &value[..]].concat().into_boxed_slice());
    Bytes { p: block.cast::<u8>().wrapping_add(size_of::<usize>()), n: value.len() }
}

pub unsafe fn mkf_free(given: *mut c_void) {
    if given.is_null() {
        return;
    }
    // SAFETY: give_value() made it.
    unsafe {
        let block = given.cast::<usize>().sub(1);
        let size = size_of::<usize>() + block.read_unaligned();
        drop(Box::from_raw(std::ptr::slice_from_raw_parts_mut(block.cast::<u8>(), size)));
    }
}

/// The host gives each error a text of its own, so this is a last resort.
pub unsafe fn mkf_error(_: c_int) -> Text {
    c"the host rejected the arguments".as_ptr()
}

pub unsafe fn mkf_value_convert(
    layout: Text,
    conversion: u32,
    p: *const u8,
    n: usize,
    ret: *mut Bytes,
    err: Err,
) -> c_int {
    // SAFETY: the caller's promise.
    unsafe {
        let layout = text(layout);
        let status = status(imports::convert(layout.p, layout.n, conversion, p, n), err);
        if status == 0 {
            *ret = give_value();
        }
        status
    }
}

pub unsafe fn mkf_digest(ret: *mut u8, layout: Text, p: *const u8, n: usize, err: Err) -> c_int {
    // SAFETY: the caller's promise.
    unsafe {
        let layout = text(layout);
        status(imports::digest(ret, layout.p, layout.n, p, n), err)
    }
}

#[expect(clippy::too_many_arguments, reason = "the library's signature")]
pub unsafe fn mkf_verify(
    ret: *mut bool,
    signer: *const u8,
    domain: *const u8,
    layout: Text,
    p: *const u8,
    n: usize,
    signature: *const u8,
    n_signature: usize,
    err: Err,
) -> c_int {
    // SAFETY: the caller's promise.
    unsafe {
        let l = text(layout);
        let result = imports::verify(signer, domain, l.p, l.n, p, n, signature, n_signature);
        *ret = result == 1;
        status(result, err)
    }
}

macro_rules! verifier {
    ($name:ident, $import:ident) => {
        pub unsafe fn $name(
            key: *const u8,
            n_key: usize,
            message: *const u8,
            n_message: usize,
            signature: *const u8,
            n_signature: usize,
        ) -> bool {
            imports::$import(key, n_key, message, n_message, signature, n_signature) == 1
        }
    };
}

verifier!(mkf_verify_ed25519, verify_ed25519);
verifier!(mkf_verify_secp256k1, verify_secp256k1);

macro_rules! proof_verifier {
    ($name:ident, $flags:literal) => {
        #[expect(clippy::too_many_arguments, reason = "the library's signature")]
        pub unsafe fn $name(
            ret: *mut RawProven,
            proof: *const u8,
            n_proof: usize,
            anchor: *const u8,
            n_anchor: usize,
            map: Text,
            layout: Text,
            key: *const u8,
            n_key: usize,
            err: Err,
        ) -> c_int {
            let mut found = imports::Proven::default();
            // SAFETY: the caller's promise, and there is room for the result.
            unsafe {
                let (m, l) = (text(map), text(layout));
                let result = imports::verify_proof(
                    &mut found, proof, n_proof, anchor, n_anchor, m.p, m.n, l.p, l.n, key, n_key,
                    $flags,
                );
                if result == 0 {
                    *ret = proven(&found);
                }
                status(result, err)
            }
        }
    };
}

proof_verifier!(mkf_verify_proof, 0);
proof_verifier!(mkf_verify_ordered_proof, 1);

fn proven(found: &imports::Proven) -> RawProven {
    let &imports::Proven { version, time_ms, epoch, deployment, .. } = found;
    let present = found.present != 0;
    let value = if present { give_value() } else { Bytes::NONE };
    RawProven { value, version, time_ms, epoch, deployment, present }
}
