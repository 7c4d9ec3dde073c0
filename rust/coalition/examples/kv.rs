//! The smallest organism: a map with one command. `make bench` compares it with the built-in map.
//!
//!     cargo run --release --example kv -- services kv

use coalition::organism::{Context, Map, Organism, Refusal};
use serde::{Deserialize, Serialize};

const KV: Map<Vec<u8>, Vec<u8>> = Map::new("kv");

#[derive(Serialize, Deserialize)]
struct Put {
    key: Vec<u8>,
    value: Vec<u8>,
}

fn put(cx: &mut Context, Put { key, value }: Put) -> Result<(), Refusal> {
    cx.insert(KV, &key, &value);
    Ok(())
}

fn main() -> std::process::ExitCode {
    Organism::new("kv", "Stores values by key.").map(KV).command(put).main()
}
