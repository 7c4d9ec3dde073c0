//! Passes the output of `println!`, `eprintln!` and `dbg!` to the host.
//!
//! This target's standard library discards it, unless it is captured as in `cargo test`. That
//! function is unstable, so `coalition build` sets `coalition_output` only if the compiler has it.

use std::sync::{Arc, LazyLock, Mutex};

use super::imports;

static PRINTED: LazyLock<Arc<Mutex<Vec<u8>>>> = LazyLock::new(Arc::default);

pub fn capture() {
    #[cfg(coalition_output)]
    std::io::set_output_capture(Some(PRINTED.clone()));
}

pub fn flush() {
    // A panic inside `println!` leaves it locked.
    let Ok(mut printed) = PRINTED.try_lock() else { return };
    if !printed.is_empty() {
        imports::print(printed.as_ptr(), printed.len());
        printed.clear();
    }
}
