//! Keeps an author's panic from unwinding into the C library.

use std::cell::Cell;
use std::hint::black_box;
use std::panic::{self, AssertUnwindSafe, Location};
use std::sync::Once;

thread_local! {
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static LOCATION: Cell<String> = const { Cell::new(String::new()) };
}

/// The end of a [`line()`].
pub fn place(at: &Location) -> String {
    format!(" ({}:{})", at.file(), at.line())
}

/// A panic as the log shows it.
pub fn line(message: Option<&str>, place: &str) -> String {
    format!("panic: {}{place}", message.unwrap_or("no message").replace('\n', " "))
}

/// The library logs failed rules itself. The default hook would let any sender fill the log.
fn install_hook() {
    let previous = panic::take_hook();
    panic::set_hook(Box::new(move |info| match info.location() {
        Some(at) if CATCHING.get() => LOCATION.set(place(at)),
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
            Ok(text) => Some(*text),
            Err(Ok(text)) => Some(text.to_string()),
            Err(Err(other)) => {
                std::mem::forget(other); // its destructor could panic too
                None
            }
        };
        line(message.as_deref(), &LOCATION.take())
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
