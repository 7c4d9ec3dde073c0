//! Keeps an author's panic from unwinding into the C library.

use std::cell::Cell;
use std::hint::black_box;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static LOCATION: Cell<String> = const { Cell::new(String::new()) };
}

/// The library logs failed rules itself. The default hook would let any sender fill the log.
fn install_hook() {
    let previous = panic::take_hook();
    panic::set_hook(Box::new(move |info| match info.location() {
        Some(at) if CATCHING.get() => LOCATION.set(format!(" ({}:{})", at.file(), at.line())),
        _ => previous(info),
    }));
}

/// Runs `body`, and turns a panic into one line of text.
pub fn catch<R>(body: impl FnOnce() -> R) -> Result<R, String> {
    static HOOK: Once = Once::new();
    if !std::thread::panicking() {
        HOOK.call_once(install_hook);
    }
    let outer = CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(body));
    CATCHING.set(outer);
    result.map_err(|payload| {
        let message = match payload.downcast::<String>().map_err(|other| other.downcast::<&str>()) {
            Ok(text) => *text,
            Err(Ok(text)) => text.to_string(),
            Err(Err(other)) => {
                std::mem::forget(other); // its destructor could panic too
                "no message".into()
            }
        };
        format!("panic: {}{}", message.replace('\n', " "), LOCATION.take())
    })
}

/// Refuses the build settings under which one input could stop or split a committee.
pub fn check_profile() -> Result<(), &'static str> {
    if cfg!(panic = "abort") {
        return Err(
            "remove `panic = \"abort\"` from Cargo.toml: one bad command would stop every member",
        );
    }
    if catch(|| black_box(u8::MAX) + 1).is_ok() {
        return Err("set `overflow-checks = true` under [profile.release] in Cargo.toml: \
                    debug and release builds would disagree after an integer overflow");
    }
    Ok(())
}
