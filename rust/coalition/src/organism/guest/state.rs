//! The `mkf_rule_` functions that [`Context`](crate::organism::Context) calls, on the host's imports.
//!
//! Each has the contract of its namesake in bindings/ffi/organism.h. `r` is from [`Run::raw`].

use std::ptr;

use super::imports::{self, read_into};
use crate::organism::sys::{RangeCursor, Rule};
use crate::sys::{Bytes, Text};

/// Enough for most keys and values, which then take one call to read.
const USUAL_SIZE: usize = 128;

/// One run of a rule. It owns the bytes that `shown` lends.
#[repr(C)]
pub struct Run {
    shown: Rule,
    deployment: [u8; 32],
    input: Vec<u8>,
    content: Vec<u8>,
    key: Vec<u8>,
    value: Vec<u8>,
}

impl Run {
    pub fn new(kind: u32, index: u32) -> Self {
        let mut c = imports::Context::default();
        // SAFETY: there is room for a context.
        unsafe { imports::context(&mut c) };
        let copy = |slot, n| if n == 0 { Vec::new() } else { imports::slot(slot, n) };
        let (input, content) =
            (copy(imports::INPUT, c.n_input), copy(imports::CONTENT, c.n_content));
        let shown = Rule {
            kind,
            index,
            input: Bytes::of(&input),
            content: Bytes::of(&content),
            key: Bytes::NONE,
            value: Bytes::NONE,
            time_ms: c.time_ms,
            sender: c.sender,
            revision: c.revision,
            from_member: c.from_member != 0,
            from_operator: c.from_operator != 0,
        };
        Self { shown, deployment: c.deployment, input, content, key: Vec::new(), value: Vec::new() }
    }

    pub fn raw(&mut self) -> *mut Rule {
        ptr::from_mut(self).cast()
    }
}

fn lend(buffer: &mut Vec<u8>, slot: u32) -> Bytes {
    buffer.clear();
    buffer.reserve(USUAL_SIZE);
    read_into(buffer, slot);
    Bytes::of(buffer)
}

/// Copies what an import has found, if anything.
unsafe fn show(r: *mut Rule, found: i32, with_key: bool) -> bool {
    // SAFETY: r is the first field of a Run, and no reference to that is alive during a call.
    let run = unsafe { &mut *r.cast::<Run>() };
    if found != 0 {
        run.shown.value = lend(&mut run.value, imports::VALUE);
        if with_key {
            run.shown.key = lend(&mut run.key, imports::KEY);
        }
    }
    found != 0
}

pub unsafe fn mkf_rule_get(r: *mut Rule, map: u32, key: *const u8, n_key: usize) -> bool {
    // SAFETY: the caller's promise.
    unsafe { show(r, imports::get(map, key, n_key), false) }
}

pub unsafe fn mkf_rule_next(r: *mut Rule, map: u32, cursor: *mut u8) -> bool {
    // SAFETY: the caller's promise.
    unsafe { show(r, imports::next(map, cursor), true) }
}

pub unsafe fn mkf_rule_range_next(
    r: *mut Rule,
    map: u32,
    query: *const u8,
    n: usize,
    cursor: *mut RangeCursor,
) -> bool {
    // SAFETY: the caller's promise.
    unsafe { show(r, imports::range_next(map, query, n, cursor.cast()), true) }
}

pub unsafe fn mkf_rule_deployment(r: *mut Rule, ret: *mut u8) {
    // SAFETY: r is the first field of a Run, and the caller has room for an id.
    unsafe { *ret.cast() = (*r.cast::<Run>()).deployment };
}

pub unsafe fn mkf_rule_caller(_: *mut Rule, ret: *mut u8) {
    // SAFETY: the caller has room for a key.
    unsafe { imports::caller(ret) };
}

/// The host ends a module's rule by itself.
pub fn mkf_rule_expired() -> bool {
    false
}

pub unsafe fn mkf_rule_count(_: *mut Rule, surface: u32) -> u64 {
    imports::count(surface)
}

pub unsafe fn mkf_rule_set(
    _: *mut Rule,
    map: u32,
    key: *const u8,
    n_key: usize,
    value: *const u8,
    n_value: usize,
) {
    imports::set(map, key, n_key, value, n_value);
}

pub unsafe fn mkf_rule_delete(_: *mut Rule, map: u32, key: *const u8, n_key: usize) {
    imports::delete(map, key, n_key);
}

pub unsafe fn mkf_rule_append(_: *mut Rule, stream: u32, item: *const u8, n: usize) {
    imports::append(stream, item, n);
}

pub unsafe fn mkf_rule_set_timer(_: *mut Rule, name: Text, n: usize, at_ms: u64) {
    imports::set_timer(name.cast(), n, at_ms);
}
