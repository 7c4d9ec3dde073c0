//! The rules of store.py.

use std::process::ExitCode;

use coalition::organism::{Context, Map, Organism, Refusal, Stream};
use serde::{Deserialize, Serialize};

const KEYS_PER_BATCH: u64 = 1 << 20;
const VALUES: Map<u64, String> = Map::new("values");
const RUNS: Map<u64, u64> = Map::new("runs");
const BATCHES: Stream<String> = Stream::new("batches");

fn parse(batch: &str) -> [u64; 3] {
    let mut words = batch.split(' ');
    std::array::from_fn(|_| words.next().and_then(|word| word.parse().ok()).unwrap_or(0))
}

fn store(state: &mut Context, batch: &str) -> Result<(), Refusal> {
    let [number, count, size] = parse(batch);
    let value = "x".repeat(size as usize);
    for i in 0..count {
        let i = if number > 0 { i } else { 0 };
        state.insert(VALUES, &(number * KEYS_PER_BATCH + i), &value);
    }
    let runs = state.get(RUNS, &number).unwrap_or(0);
    state.insert(RUNS, &number, &(runs + 1));
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Put {
    batch: String,
}

fn put(state: &mut Context, Put { batch }: Put) -> Result<(), Refusal> {
    store(state, &batch)
}

#[derive(Serialize, Deserialize)]
struct Later {
    batch: String,
}

fn later(state: &mut Context, Later { batch }: Later) -> Result<(), Refusal> {
    state.set_timer(&batch, state.time_ms() + 2000);
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Delete {
    batch: String,
}

fn delete(state: &mut Context, Delete { batch }: Delete) -> Result<(), Refusal> {
    let [number, count, _] = parse(&batch);
    for i in 0..count {
        state.remove(VALUES, &(number * KEYS_PER_BATCH + i));
    }
    Ok(())
}

fn main() -> ExitCode {
    Organism::new("store", "Stores batches of values.")
        .map(VALUES)
        .map(RUNS)
        .command(put)
        .command(later)
        .command(delete)
        .on_timer(store)
        .observe("orders", BATCHES, |state, _, batch| store(state, &batch))
        .main()
}
