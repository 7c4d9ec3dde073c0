//! An organism whose rules loop, block, crash, exit or exhaust memory on request. It shows how a
//! committee survives such rules, and lib/organism/test/live_runaway.py runs it.
//!
//! With RUNAWAY_UPGRADE in the environment it has a second revision, whose upgrade does what that
//! says.

use std::cell::RefCell;
use std::hint::black_box;
use std::process::{self, ExitCode};
use std::time::Duration;
use std::{env, thread};

use coalition::organism::{Context, Map, Organism, Refusal};
use serde::{Deserialize, Serialize};

const COUNTS: Map<String, u64> = Map::new("counts");
/// Even if nothing ends the rule.
const GROW_MAX_MIB: usize = 1400;

thread_local! {
    /// Stands for a lock or a buffer of a library. If an ended rule kept it, later ones would panic.
    static SCRATCH: RefCell<()> = const { RefCell::new(()) };
}

macro_rules! inputs {
    ($($name:ident),*) => {$(
        #[derive(Serialize, Deserialize)]
        struct $name {
            how: String,
        }
    )*};
}
inputs!(Act, Later, Get, Ask1, Ask2, Ask3, Ask4);

fn recurse(above: &[u8; 256]) -> u8 {
    if black_box(true) { recurse(black_box(&[above[0]; 256])) ^ above[1] } else { 0 }
}

fn misbehave(cx: &Context, how: &str) {
    SCRATCH.with_borrow_mut(|()| match how {
        "crash" => process::abort(),
        "exit" => process::exit(0),
        "stack" => _ = black_box(recurse(&[0; 256])),
        "grow" => _ = black_box((0..GROW_MAX_MIB).map(|_| vec![1u8; 1 << 20]).collect::<Vec<_>>()),
        "block" => thread::sleep(Duration::from_secs(1_000_000)),
        "read" => while black_box(cx.iter(COUNTS).count()) < usize::MAX {},
        "loop" => while black_box(true) {},
        _ => {}
    })
}

fn act(cx: &mut Context, how: &str) -> Result<u64, Refusal> {
    let count = cx.get(COUNTS, how).unwrap_or(0) + 1;
    cx.insert(COUNTS, how, &count);
    misbehave(cx, how);
    Ok(count)
}

fn later(cx: &mut Context, Later { how }: Later) -> Result<(), Refusal> {
    cx.set_timer(&how, cx.time_ms() + 1);
    Ok(())
}

fn get(cx: &Context, how: &str) -> Result<u64, Refusal> {
    Ok(cx.get(COUNTS, how).unwrap_or(0))
}

fn ask(cx: &Context, how: &str) -> Result<u64, Refusal> {
    misbehave(cx, how);
    get(cx, how)
}

fn upgrade(cx: &mut Context) -> Result<(), Refusal> {
    act(cx, &env::var("RUNAWAY_UPGRADE").unwrap_or_default()).map(drop)
}

fn main() -> ExitCode {
    let organism = Organism::new("runaway", "Misbehaves on request.")
        .map(COUNTS)
        .command(|cx: &mut Context, Act { how }| act(cx, &how))
        .command(later)
        .query(|cx: &Context, Get { how }| get(cx, &how))
        .query(|cx: &Context, Ask1 { how }| ask(cx, &how))
        .query(|cx: &Context, Ask2 { how }| ask(cx, &how))
        .query(|cx: &Context, Ask3 { how }| ask(cx, &how))
        .query(|cx: &Context, Ask4 { how }| ask(cx, &how))
        .on_timer(|cx: &mut Context, name: &str| act(cx, name).map(drop));
    match env::var("RUNAWAY_UPGRADE") {
        Ok(_) => organism.revision(1).on_upgrade(upgrade).main(),
        Err(_) => organism.main(),
    }
}
