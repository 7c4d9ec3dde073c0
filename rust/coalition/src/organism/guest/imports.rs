//! The imports of lib/wasm/abi.h, which is their manual.

// enum wasm_slot
pub const INPUT: u32 = 0;
pub const CONTENT: u32 = 1;
pub const KEY: u32 = 2;
pub const VALUE: u32 = 3;
pub const ERROR: u32 = 4;

/// `struct wasm_context`
#[repr(C)]
#[derive(Default)]
pub struct Context {
    pub time_ms: u64,
    pub sender: [u8; 32],
    pub deployment: [u8; 32],
    pub n_input: usize,
    pub n_content: usize,
    pub revision: u16,
    pub from_member: u8,
    pub from_operator: u8,
    reserved: u32,
}

/// `struct wasm_proven`
#[repr(C)]
#[derive(Default)]
pub struct Proven {
    pub version: u64,
    pub time_ms: u64,
    pub epoch: u64,
    pub deployment: [u8; 32],
    pub present: u64,
}

const _: () = assert!(size_of::<Context>() == 88 && size_of::<Proven>() == 64);

type In = *const u8;
type Out = *mut u8;

// The host checks every range, so the functions that only read the guest's memory are safe.
#[rustfmt::skip]
#[link(wasm_import_module = "coalition")]
unsafe extern "C" {
    fn read(slot: u32, out: Out, capacity: usize) -> usize;
    pub safe fn refuse(text: In, n: usize);
    pub safe fn fail(why: In, n: usize);
    #[link_name = "log"]
    pub safe fn print(text: In, n: usize);

    pub fn blake3(out: Out, data: In, n: usize);
    pub fn sha256(out: Out, data: In, n: usize);
    pub fn keccak256(out: Out, data: In, n: usize);
    pub fn digest(out: Out, layout: In, n_layout: usize, value: In, n_value: usize) -> i32;
    pub safe fn verify(signer: In, domain: In, layout: In, n_layout: usize, value: In, n_value: usize, signature: In, n_signature: usize) -> i32;
    pub safe fn verify_ed25519(key: In, n_key: usize, message: In, n_message: usize, signature: In, n_signature: usize) -> i32;
    pub safe fn verify_secp256k1(signer: In, n_signer: usize, digest: In, n_digest: usize, signature: In, n_signature: usize) -> i32;
    pub fn verify_proof(out: *mut Proven, proof: In, n_proof: usize, anchor: In, n_anchor: usize, map: In, n_map: usize, layout: In, n_layout: usize, key: In, n_key: usize, flags: u32) -> i32;
    pub safe fn convert(layout: In, n_layout: usize, conversion: u32, value: In, n_value: usize) -> i32;

    pub fn context(out: *mut Context);
    pub fn caller(out: Out);
    pub safe fn get(map: u32, key: In, n_key: usize) -> i32;
    pub fn next(map: u32, cursor: Out) -> i32;
    pub fn range_next(map: u32, query: In, n: usize, cursor: Out) -> i32;
    pub safe fn count(surface: u32) -> u64;
    pub safe fn set(map: u32, key: In, n_key: usize, value: In, n_value: usize);
    pub safe fn delete(map: u32, key: In, n_key: usize);
    pub safe fn append(stream: u32, item: In, n: usize);
    pub safe fn answer(answer: In, n: usize);
    pub safe fn set_timer(name: In, n: usize, at_ms: u64);

    pub safe fn define_organism(name: In, n_name: usize, about: In, n_about: usize, revision: u32);
    pub safe fn define_content(layout: In, n_layout: usize, defaults: In, n_defaults: usize, n_added: u32);
    pub safe fn define_surface(name: In, n_name: usize, layout: In, n_layout: usize, since: u32, flags: u32);
    pub safe fn define_command(name: In, n_name: usize, input: In, n_input: usize, answer: In, n_answer: usize, since: u32);
    pub safe fn define_query(name: In, n_name: usize, input: In, n_input: usize, answer: In, n_answer: usize, since: u32);
    pub safe fn define_source(role: In, n_role: usize, name: In, n_name: usize, layout: In, n_layout: usize, since: u32, flags: u32);
    pub safe fn define_adoption(source_revision: u32, since: u32);
    pub safe fn define_gaps();
    pub safe fn define_driver();
}

/// Replaces the buffer's contents with a slot's.
pub fn read_into(buffer: &mut Vec<u8>, slot: u32) {
    buffer.clear();
    loop {
        // SAFETY: the host writes at most `capacity` bytes.
        let n = unsafe { read(slot, buffer.as_mut_ptr(), buffer.capacity()) };
        if n <= buffer.capacity() {
            // SAFETY: the slot fitted, so the host has written its n bytes.
            return unsafe { buffer.set_len(n) };
        }
        buffer.reserve_exact(n);
    }
}

/// A copy of a slot, which has about `expected` bytes.
pub fn slot(slot: u32, expected: usize) -> Vec<u8> {
    let mut buffer = Vec::with_capacity(expected);
    read_into(&mut buffer, slot);
    buffer
}
