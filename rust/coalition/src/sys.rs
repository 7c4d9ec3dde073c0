//! The functions of mosaik/ffi.h that the crate calls. That header is their manual.

use std::ffi::{CStr, CString, c_char, c_int, c_uint, c_void};
use std::ptr;

use crate::{Error, ErrorKind, Result, UniqueId};

macro_rules! opaque {
    ($($name:ident),*) => {$(
        #[repr(C)]
        pub struct $name([u8; 0]);
    )*};
}
pub(crate) use opaque;
opaque!(Agent, Env, Bond, Surface, File, Follower, Signer, Zipnet, Producer, Consumer, Read, Scan);
opaque!(History);

/// `struct mkf_limits`
#[repr(C)]
pub struct Limits {
    pub numbers: [u32; 5],
    pub slow: Text,
}

#[repr(C)]
#[derive(Clone, Copy)]
pub struct Bytes {
    pub p: *const u8,
    pub n: usize,
}

impl Bytes {
    pub const NONE: Self = Self { p: ptr::null(), n: 0 };

    pub fn of(bytes: &[u8]) -> Self {
        Self { p: bytes.as_ptr(), n: bytes.len() }
    }

    /// # Safety
    ///
    /// The library still lends them.
    pub unsafe fn to_vec(self) -> Vec<u8> {
        // SAFETY: the caller's promise.
        unsafe { self.as_slice() }.to_vec()
    }

    /// # Safety
    ///
    /// The library lends them for `'a`.
    pub unsafe fn as_slice<'a>(self) -> &'a [u8] {
        if self.n == 0 {
            return &[]; // p may be null
        }
        // SAFETY: the caller promises that n bytes can be read at p.
        unsafe { std::slice::from_raw_parts(self.p, self.n) }
    }

    /// # Safety
    ///
    /// The library gave them away, and they are not used again.
    pub unsafe fn take(self) -> Vec<u8> {
        // SAFETY: they are ours until they are freed here, once.
        unsafe {
            let copy = self.to_vec();
            mkf_free(self.p.cast_mut().cast());
            copy
        }
    }
}

pub type Err = *mut c_char;
pub type Text = *const c_char;
pub type Arg = *mut c_void;
pub type Done = unsafe extern "C" fn(Arg, c_int, Bytes);
pub type Event = unsafe extern "C" fn(Arg, c_int, u64, Bytes, Bytes) -> bool;

pub const FAULT_MAX: usize = 400;

/// Gives a call the room for its line of text, and makes an error of its status.
pub fn check(call: impl FnOnce(Err) -> c_int) -> Result<()> {
    let mut line = [0u8; FAULT_MAX];
    let code = call(line.as_mut_ptr().cast());
    if code == 0 {
        return Ok(());
    }
    let text = match CStr::from_bytes_until_nul(&line) {
        Ok(text) if !text.is_empty() => text,
        // SAFETY: it gives a static, terminated text for every code.
        _ => unsafe { CStr::from_ptr(mkf_error(code)) },
    };
    #[cfg(target_family = "wasm")]
    return Result::Err(Error::from_code(code, text.to_bytes()));
    #[cfg(not(target_family = "wasm"))]
    // SAFETY: the call has written that line.
    Result::Err(unsafe { Error::from_line(code, text.to_bytes(), line.as_ptr()) })
}

/// [`check`] for a call that makes an object.
pub fn make<T>(call: impl FnOnce(*mut *mut T, Err) -> c_int) -> Result<*mut T> {
    let mut made = ptr::null_mut();
    check(|err| call(&mut made, err)).map(|()| made)
}

/// [`check`] for a call that lends bytes.
///
/// # Safety
///
/// On success the call leaves bytes that are still lent when it returns.
pub unsafe fn lent(call: impl FnOnce(*mut Bytes, Err) -> c_int) -> Result<Vec<u8>> {
    let mut bytes = Bytes::NONE;
    check(|err| call(&mut bytes, err))?;
    // SAFETY: the caller's promise.
    Ok(unsafe { bytes.to_vec() })
}

pub fn text(text: impl Into<Vec<u8>>) -> Result<CString> {
    CString::new(text).map_err(|_| Error::new(ErrorKind::Invalid, "a text holds a NUL character"))
}

pub fn hex(id: UniqueId) -> CString {
    CString::new(id.to_string()).expect("hex digits are not NUL")
}

pub fn or_null(text: &Option<CString>) -> Text {
    text.as_ref().map_or(ptr::null(), |text| text.as_ptr())
}

#[rustfmt::skip]
unsafe extern "C" {
    pub safe fn mkf_skip_cleanup_at_exit();
    pub fn mkf_bound_grown(a: *const Agent, ret: *mut Bytes);
    pub fn mkf_file_grown(f: *const File, component: Text, ret: *mut Bytes);
    pub fn mkf_key_parse(file: *const u8, n: usize, seed: *mut u8) -> c_int;
    pub fn mkf_key_peer(seed: *const u8, hex: *mut c_char);
    pub fn mkf_quote_measurements(quote: *const u8, n: usize, ret: *mut Bytes) -> bool;

    pub fn mkf_client_open(ret: *mut *mut Agent, seed: *const u8, listen: Text, tickets: *const Bytes, n_tickets: usize, attest: Text, err: Err) -> c_int;
    pub fn mkf_agent_port(a: *const Agent) -> u16;
    pub fn mkf_agent_close(a: *mut Agent);
    pub fn mkf_agent_peer(a: *const Agent, hex: *mut c_char);
    pub fn mkf_agent_renew(a: *mut Agent, tickets: *const Bytes, n: usize, err: Err) -> c_int;
    pub fn mkf_agent_loop(a: *mut Agent) -> *mut Env;
    pub fn mkf_loop_wait(e: *mut Env, wait_ms_max: u32);
    pub fn mkf_loop_wake(e: *mut Env);

    pub fn mkf_file_id(path: Text, hex: *mut c_char, err: Err) -> c_int;
    pub fn mkf_file_new_pinned(ret: *mut *mut File, path: Text, expect: Text, err: Err) -> c_int;
    pub fn mkf_file_free(f: *mut File);
    pub fn mkf_file_describe(f: *const File, ret: *mut Bytes);
    pub fn mkf_file_find(f: *const File, component: Text, ret: *mut UniqueId, err: Err) -> c_int;
    pub fn mkf_file_check_entry(f: *const File, proof: *const u8, n: usize, ret: *mut Bytes, err: Err) -> c_int;

    pub fn mkf_bind_pinned(a: *mut Agent, ret: *mut *mut Bond, path: Text, component: Text, expect: Text, pin: *const UniqueId, err: Err) -> c_int;
    pub fn mkf_bound_surfaces(a: *const Agent, ret: *mut Bytes);
    pub fn mkf_bond_settled(b: *const Bond) -> bool;
    pub fn mkf_bond_wait(b: *mut Bond, timeout_ms: u32, err: Err) -> c_int;
    pub fn mkf_bond_time(b: *mut Bond, s: *const Surface, timeout_ms: u32, ret_ms: *mut u64, err: Err) -> c_int;
    pub fn mkf_bond_close(b: *mut Bond);
    pub fn mkf_surface_new(ret: *mut *mut Surface, kind: Text, name: Text, key: Text, value: Text, capacity: u64, retain_commits: u32, retain_bytes: u32, err: Err) -> c_int;
    pub fn mkf_surface_free(s: *mut Surface);

    pub fn mkf_execute_begin(b: *mut Bond, command: *const u8, n: usize, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_query_ask_begin(b: *mut Bond, query: *const u8, n: usize, options: c_uint, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_file_check_answer(f: *const File, proof: *const u8, n: usize, component: Text, max_age_ms: u64, now_ms: u64, ret: *mut Bytes, err: Err) -> c_int;
    pub fn mkf_write_begin(b: *mut Bond, s: *const Surface, op: *const u8, n: usize, if_version: *const u64, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_newest_begin(b: *mut Bond, s: *const Surface, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_prove_begin(b: *mut Bond, s: *const Surface, key: *const u8, n: usize, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_range_begin(b: *mut Bond, s: *const Surface, query: *const u8, n: usize, with_proof: bool, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_file_check_range(f: *const File, proof: *const u8, n: usize, component: Text, query: *const u8, n_query: usize, max_age_ms: u64, now_ms: u64, ret: *mut Bytes, err: Err) -> c_int;
    pub fn mkf_excerpt_begin(b: *mut Bond, s: *const Surface, deployment: *const UniqueId, first: u64, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_file_check_excerpt(f: *const File, component: Text, stream: Text, excerpt: *const u8, n: usize, err: Err) -> c_int;

    pub fn mkf_read_new(b: *mut Bond) -> *mut Read;
    pub fn mkf_read_close(r: *mut Read);
    pub fn mkf_read_begin(r: *mut Read, with_proof: bool, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_read_lookup_begin(r: *mut Read, s: *const Surface, key: *const u8, n: usize, with_proof: bool, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_read_range_begin(r: *mut Read, s: *const Surface, query: *const u8, n: usize, with_proof: bool, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_execute_proven_begin(b: *mut Bond, command: *const u8, n: usize, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_file_check_receipt(f: *const File, proof: *const u8, n: usize, component: Text, max_age_ms: u64, now_ms: u64, ret: *mut Bytes, err: Err) -> c_int;
    pub fn mkf_history_new(b: *mut Bond, surfaces: Text, calls: Text) -> *mut History;
    pub fn mkf_history_new_folder(ret: *mut *mut History, folder: Text, trust: Text, expect: Text, component: Text, err: Err) -> c_int;
    pub fn mkf_history_select(h: *mut History, after: Text, surface: Text, key: *const u8, n: usize, complete: bool, err: Err) -> c_int;
    pub fn mkf_history_wait(h: *mut History, timeout_ms: u32, wait_ms: u32, ret: *mut Bytes, err: Err) -> c_int;
    pub fn mkf_history_begin(h: *mut History, timeout_ms: u32, wait_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;
    pub fn mkf_history_close(h: *mut History);
    pub fn mkf_scan_new(b: *mut Bond, s: *const Surface) -> *mut Scan;
    pub fn mkf_scan_close(s: *mut Scan);
    pub fn mkf_scan_begin(s: *mut Scan, query: *const u8, n: usize, timeout_ms: u32, done: Done, arg: Arg, err: Err) -> c_int;

    pub fn mkf_follower_open(b: *mut Bond, ret: *mut *mut Follower, s: *const Surface, from: c_int, after: Text, event: Event, arg: Arg, err: Err) -> c_int;
    pub fn mkf_follower_placed(f: *const Follower) -> bool;
    pub fn mkf_follower_current(f: *mut Follower) -> bool;
    pub fn mkf_follower_resume(f: *mut Follower);
    pub fn mkf_follower_close(f: *mut Follower);

    pub fn mkf_producer_open(a: *mut Agent, ret: *mut *mut Producer, surface: Text, stable_id: Text, limits: *const Limits, acl: *const u8, acl_n: usize, err: Err) -> c_int;
    pub fn mkf_producer_close(p: *mut Producer);
    pub fn mkf_producer_send(p: *mut Producer, item: *const u8, n: usize, ret_number: *mut u64) -> c_int;
    pub fn mkf_producer_subscribers(p: *const Producer) -> c_uint;
    pub fn mkf_producer_wait_within(a: *mut Agent, p: *mut Producer, n: u64, timeout_ms: u32, err: Err) -> c_int;
    pub fn mkf_consumer_open(a: *mut Agent, ret: *mut *mut Consumer, surface: Text, stable_id: Text, peer: Text, address: Text, from_newest: bool, after: Text, acl: *const u8, acl_n: usize, err: Err) -> c_int;
    pub fn mkf_consumer_close(c: *mut Consumer);
    pub fn mkf_consumer_cursor(c: *const Consumer, ret: *mut Bytes);
    pub fn mkf_consumer_follow(c: *mut Consumer, event: Event, arg: Arg);
    pub fn mkf_consumer_resume(c: *mut Consumer);

    pub fn mkf_compute_sign(a: *mut Agent, b: *const Bond, command: *const u8, n: usize, ret: *mut Bytes, err: Err) -> c_int;
    pub fn mkf_chronicle_sign(a: *mut Agent, b: *const Bond, draft: *const u8, n: usize, size: *const Bytes, ret: *mut Bytes, err: Err) -> c_int;
    pub fn mkf_offer_sign(a: *mut Agent, b: *const Bond, f: *const File, bid: *const u8, n: usize, ret: *mut Bytes, err: Err) -> c_int;

    pub fn mkf_signer_open(a: *mut Agent, ret: *mut *mut Signer, path: Text, component: Text, expect: Text, ret_key: *mut Bytes, err: Err) -> c_int;
    pub fn mkf_signer_close(c: *mut Signer);
    pub fn mkf_signer_key_digest(c: *const Signer, ret: *mut UniqueId);
    pub fn mkf_signer_verify(c: *mut Signer, body: *const u8, n: usize, signature: *const u8, signature_len: usize) -> bool;
    pub fn mkf_signer_begin(c: *mut Signer, body: *const u8, n: usize, floor: u8, timeout_ms: u32, done: Done, arg: Arg) -> c_int;

    pub fn mkf_zipnet_open(a: *mut Agent, b: *mut Bond, ret: *mut *mut Zipnet, path: Text, component: Text, expect: Text, err: Err) -> c_int;
    pub fn mkf_zipnet_close(z: *mut Zipnet);
    pub fn mkf_zipnet_post_order(z: *mut Zipnet, unseal: Text, tx: *const u8, n: usize, refund: Text, err: Err) -> c_int;
    pub fn mkf_zipnet_sent(z: *const Zipnet, ret_slot: *mut u64) -> bool;
    pub fn mkf_zipnet_cancel(z: *mut Zipnet);

    pub fn mkf_error_cause(code: c_int, line: Text) -> Text;
    pub fn mkf_error_applied(code: c_int, line: Text) -> Text;
    pub fn mkf_error_words(code: c_int, line: Text, ret: *mut Bytes) -> bool;
}

#[cfg(target_family = "wasm")]
pub use crate::organism::guest::values::{mkf_error, mkf_free, mkf_value_convert};

#[cfg(not(target_family = "wasm"))]
#[rustfmt::skip]
unsafe extern "C" {
    pub fn mkf_error(code: c_int) -> Text;
    pub fn mkf_free(given: *mut c_void);
    pub fn mkf_value_convert(layout: Text, conversion: u32, p: *const u8, n: usize, ret: *mut Bytes, err: Err) -> c_int;
}
