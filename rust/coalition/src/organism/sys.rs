//! The functions of bindings/ffi/organism.h. coalition/organism.h is their manual.

use std::ffi::{CString, c_char, c_int, c_uint};

use crate::sys::{Arg, Bytes, Err, Text, opaque};

opaque!(Organism, Service, Io, Test);

// enum mk_closure
pub const CLOSED: u32 = 1;
pub const CLOSED_OWN_KEY: u32 = 2;

// enum mkf_rule_kind
pub const COMMAND: u32 = 0;
pub const QUERY: u32 = 1;
pub const SOURCE: u32 = 2;
pub const START: u32 = 3;
pub const TIMER: u32 = 4;
pub const UPGRADE: u32 = 5;
pub const GAP: u32 = 6;

pub const DONE: c_int = 0x600d;
pub const ANSWER_MAX: usize = 64 << 10;

/// `struct mk_range_cursor`
pub type RangeCursor = [u64; 66];

/// `struct mkf_rule`
#[repr(C)]
#[derive(Clone, Copy)]
pub struct Rule {
    pub kind: u32,
    pub index: u32,
    pub input: Bytes,
    pub content: Bytes,
    pub key: Bytes,
    pub value: Bytes,
    pub time_ms: u64,
    pub sender: [u8; 32],
    pub revision: u16,
    pub from_member: bool,
    pub from_operator: bool,
}

pub type OnRule = unsafe extern "C" fn(Arg, *mut Rule) -> c_int;
pub type OnDriver =
    Option<unsafe extern "C" fn(Arg, *mut Io, *const u8, usize, *const u8, usize, Err) -> c_int>;

/// For texts that may quote a sender's input, and must not fail.
pub fn lossy(text: &str) -> CString {
    CString::new(text.replace('\0', "?")).unwrap_or_default()
}

#[rustfmt::skip]
unsafe extern "C" {
    pub fn mkf_main(argc: c_int, argv: *mut *mut c_char, services: *const *const Service, command: *const Text) -> c_int;
    pub fn mkf_set_code(runtime: Text, program: *const u8, n: usize);

    pub fn mkf_organism_new(name: Text, about: Text, revision: u16, rule: OnRule, driver: OnDriver, arg: Arg) -> *mut Organism;
    pub fn mkf_organism_free(o: *mut Organism);
    pub fn mkf_organism_content(o: *mut Organism, layout: Text, defaults: Text, n_added: c_uint);
    pub fn mkf_organism_settings(o: *mut Organism, layout: Text, defaults: Text);
    pub fn mkf_organism_surface(o: *mut Organism, name: Text, layout: Text, since: u16);
    pub fn mkf_organism_command(o: *mut Organism, name: Text, input: Text, answer: Text, since: u16);
    pub fn mkf_organism_query(o: *mut Organism, name: Text, input: Text, answer: Text, since: u16);
    pub fn mkf_organism_source_since(o: *mut Organism, role: Text, name: Text, layout: Text, since: u16);
    pub fn mkf_organism_adopt(o: *mut Organism, source_revision: u16, since: u16);
    pub fn mkf_organism_closed(o: *mut Organism, closure: u32, since: u16);
    pub fn mkf_organism_ordered(o: *mut Organism, is_source: bool);
    pub fn mkf_organism_report(o: *mut Organism, command: Text, since: u16);
    pub fn mkf_organism_gaps(o: *mut Organism);
    pub fn mkf_organism_service(o: *mut Organism, ret: *mut *mut Service, err: Err) -> c_int;

    pub fn mkf_rule_answer(r: *mut Rule, answer: *const u8, n: usize);
    pub fn mkf_rule_refuse(r: *mut Rule, text: Text);
    pub fn mkf_rule_fail(r: *mut Rule, why: Text);

    pub fn mkf_io_sleep(io: *mut Io, ms: u64) -> bool;
    pub fn mkf_io_leads(io: *mut Io) -> bool;
    pub fn mkf_io_call(io: *mut Io, ret_answer: *mut u8, ret_n: *mut usize, kind: u32, index: c_uint, input: *const u8, n: usize, err: Err) -> c_int;

    pub fn mkf_test_open(o: *mut Organism, ret: *mut *mut Test, content: Text, revision: u16, err: Err) -> c_int;
    pub fn mkf_test_close(t: *mut Test);
    pub fn mkf_test_peer(ret: *mut u8, name: Text);
    pub fn mkf_test_call(t: *mut Test, ret_answer: *mut Bytes, kind: u32, index: c_uint, sender: *const u8, input: *const u8, n: usize, err: Err) -> c_int;
    pub fn mkf_test_advance(t: *mut Test, ms: u64, err: Err) -> c_int;
    pub fn mkf_test_upgrade(t: *mut Test, err: Err) -> c_int;
    pub fn mkf_test_state(t: *mut Test) -> *mut Rule;
    pub fn mkf_test_item(t: *mut Test, ret: *mut Bytes, stream: c_uint, index: u64) -> bool;
}

#[cfg(target_family = "wasm")]
pub use super::guest::state::*;

#[cfg(not(target_family = "wasm"))]
#[rustfmt::skip]
unsafe extern "C" {
    pub fn mkf_rule_get(r: *mut Rule, map: c_uint, key: *const u8, n_key: usize) -> bool;
    pub fn mkf_rule_next(r: *mut Rule, map: c_uint, cursor: *mut u8) -> bool;
    pub fn mkf_rule_range_next(r: *mut Rule, map: c_uint, query: *const u8, n: usize, cursor: *mut RangeCursor) -> bool;
    pub fn mkf_rule_deployment(r: *mut Rule, ret: *mut u8);
    pub fn mkf_rule_caller(r: *mut Rule, ret: *mut u8);
    pub safe fn mkf_rule_expired() -> bool;
    pub fn mkf_rule_count(r: *mut Rule, surface: c_uint) -> u64;
    pub fn mkf_rule_set(r: *mut Rule, map: c_uint, key: *const u8, n_key: usize, value: *const u8, n_value: usize);
    pub fn mkf_rule_delete(r: *mut Rule, map: c_uint, key: *const u8, n_key: usize);
    pub fn mkf_rule_append(r: *mut Rule, stream: c_uint, item: *const u8, n: usize);
    pub fn mkf_rule_set_timer(r: *mut Rule, name: Text, n: usize, at_ms: u64);
}
