//! An organism with a map, a stream, a timer and a second revision. It has the same ids and state
//! hashes as examples/counter.c.
//!
//!     cargo run --example counter -- up ../../examples/counter.toml --dir run
//!     coalition call run Add '{"name": "tea", "amount": 3}'

use std::process::ExitCode;

use coalition::PeerId;
use coalition::organism::{Context, Map, Organism, Refusal, Stream};
use serde::{Deserialize, Serialize};

const TOTALS: Map<String, u64> = Map::new("totals");
const CHANGES: Stream<Change> = Stream::new("changes");
const DAY_MS: u64 = 86_400_000;

#[derive(Serialize, Deserialize)]
struct CounterContent {
    limit: u64,
}

type Counter = Context<CounterContent>;

#[derive(Serialize, Deserialize)]
struct Change {
    name: String,
    total: u64,
    by: PeerId,
    at_ms: u64,
}

#[derive(Serialize, Deserialize)]
struct Add {
    name: String,
    amount: u64,
}

#[derive(Serialize, Deserialize)]
struct Reset {
    name: String,
}

#[derive(Serialize, Deserialize)]
struct Total {
    name: String,
}

fn record(cx: &mut Counter, name: &str, total: u64) {
    cx.append(CHANGES, &Change { name: name.into(), total, by: cx.sender(), at_ms: cx.time_ms() });
}

fn add(cx: &mut Counter, Add { name, amount }: Add) -> Result<u64, Refusal> {
    let (before, limit) = (cx.get(TOTALS, &name).unwrap_or(0), cx.content().limit);
    if amount > limit - before {
        return Err(format!("limit: a total is at most {limit}").into());
    }
    let total = before + amount;
    cx.insert(TOTALS, &name, &total);
    record(cx, &name, total);
    cx.set_timer(&name, cx.time_ms() + DAY_MS);
    Ok(total)
}

fn reset(cx: &mut Counter, Reset { name }: Reset) -> Result<(), Refusal> {
    cx.get(TOTALS, &name).ok_or("unknown: no such counter")?;
    cx.remove(TOTALS, &name);
    record(cx, &name, 0);
    cx.cancel_timer(&name);
    Ok(())
}

fn total(cx: &Counter, Total { name }: Total) -> Result<u64, Refusal> {
    Ok(cx.get(TOTALS, &name).unwrap_or(0))
}

fn expire(cx: &mut Counter, name: &str) -> Result<(), Refusal> {
    cx.remove(TOTALS, name);
    Ok(())
}

fn main() -> ExitCode {
    Organism::new("counter", "Counts by name.")
        .defaults(r#"{"limit": 100}"#)
        .map(TOTALS)
        .stream(CHANGES)
        .command(add)
        .query(total)
        .on_timer(expire)
        .revision(1)
        .command(reset)
        .main()
}
