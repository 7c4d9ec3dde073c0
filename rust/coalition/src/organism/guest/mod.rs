//! The crate as a WebAssembly module: the exports of lib/wasm/abi.h.
//!
//! `coalition build` calls `initialize`, which runs the author's `main`, and stores the memory that
//! it leaves in the module. So a rule finds the definition and all layouts ready.

mod describe;
mod imports;
mod output;
pub mod state;
pub mod values;

use std::ffi::{c_char, c_int};
use std::hint::black_box;
use std::sync::{Arc, OnceLock};
use std::{panic, ptr};

use super::definition::Declarations;
use super::{Context, Organism, Refusal, Value, panics, sys};
use crate::growth::prepare;

/// The free heap that a rule starts with. Most then never grow the memory, which is slow.
const SPARE_HEAP: usize = 128 << 10;

/// Gives the encoded answer, which is empty if there is none.
type Dispatch = dyn Fn(&mut state::Run) -> Result<Vec<u8>, Refusal> + Send + Sync;

struct Guest {
    declared: Arc<Declarations>,
    dispatch: Box<Dispatch>,
}

static GUEST: OnceLock<Guest> = OnceLock::new();

unsafe extern "C" {
    /// The entry point that rustc generates around the author's `main`.
    fn main(argc: c_int, argv: *const *const c_char) -> c_int;
}

pub fn keep<C: Value>(Organism { declared, code }: Organism<C>) {
    let declared = Arc::new(declared);
    let shared = declared.clone();
    let dispatch = Box::new(move |run: &mut state::Run| {
        let raw = run.raw();
        // SAFETY: the run and its input outlive the context, which the rule only borrows.
        let (call, input, mut cx) =
            unsafe { (*raw, (*raw).input.as_slice(), Context::new(raw, shared.clone())) };
        code.rule(call.kind, call.index).map_or(Ok(Vec::new()), |rule| rule(&mut cx, input))
    });
    assert!(GUEST.set(Guest { declared, dispatch }).is_ok(), "Organism::main was called twice");
}

fn fail(why: &str) {
    let why = sys::lossy(why);
    imports::fail(why.as_ptr().cast(), why.count_bytes());
}

/// A module cannot unwind. The trap that follows the hook ends the rule.
fn report_panics() {
    panic::set_hook(Box::new(|info| {
        output::flush();
        let payload = info.payload();
        let owned = payload.downcast_ref::<String>().map(String::as_str);
        let message = owned.or_else(|| payload.downcast_ref::<&str>().copied());
        fail(&panics::line(message, &info.location().map(panics::place).unwrap_or_default()));
    }));
}

#[unsafe(no_mangle)]
extern "C" fn initialize() {
    output::capture();
    report_panics();
    // SAFETY: this target's runtime ignores the arguments.
    unsafe { main(0, ptr::null()) };
    report_panics(); // main may have set a hook of its own
    output::flush();
    prepare::<()>();
    drop(black_box(Vec::<u8>::with_capacity(SPARE_HEAP)));
}

#[unsafe(no_mangle)]
extern "C" fn describe() {
    match GUEST.get().map(|guest| &guest.declared) {
        None => {
            fail("main returned without calling Organism::main; in a module it has no arguments")
        }
        Some(declared) => match declared.mistakes.first() {
            Some(mistake) => fail(mistake),
            None => describe::declare(declared),
        },
    }
}

#[unsafe(no_mangle)]
extern "C" fn rule(kind: u32, index: u32) {
    let guest = GUEST.get().expect("`coalition build` has initialized the module");
    match (guest.dispatch)(&mut state::Run::new(kind, index)) {
        Ok(answer) if answer.is_empty() => {}
        Ok(answer) => imports::answer(answer.as_ptr(), answer.len()),
        Err(refusal) => {
            let text = sys::lossy(&refusal.0);
            imports::refuse(text.as_ptr().cast(), text.count_bytes());
        }
    }
    output::flush();
}
