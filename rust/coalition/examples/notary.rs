//! An organism that logs hashes, and the verdicts on signatures and proofs.
//!
//! Its content is `anchor`: what `coalition anchor` prints for a running examples/map.toml.

use coalition::organism::{Context, Map, Organism, Refusal, Stream};
use coalition::{PeerId, UniqueId, crypto};
use serde::{Deserialize, Serialize};

const HASHES: Stream<[u8; 32]> = Stream::new("hashes");
const VERDICTS: Stream<bool> = Stream::new("verdicts");
const FACTS: Map<String, Fact> = Map::new("facts");
const REASONS: Stream<String> = Stream::new("reasons");
/// The other committee's map, which this organism does not declare.
const NOTES: Map<String, String> = Map::new("notes");

#[derive(Serialize, Deserialize)]
struct Content {
    anchor: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
struct Hash {
    data: Vec<u8>,
}

fn hash(cx: &mut Context<Content>, Hash { data }: Hash) -> Result<(), Refusal> {
    for function in [crypto::blake3, crypto::sha256, crypto::keccak256] {
        cx.append(HASHES, &function(&data));
    }
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Check {
    signer: Vec<u8>,
    message: Vec<u8>,
    signature: Vec<u8>,
}

fn check(cx: &mut Context<Content>, k: Check) -> Result<(), Refusal> {
    cx.append(VERDICTS, &crypto::verify_ed25519(&k.signer, &k.message, &k.signature));
    cx.append(VERDICTS, &crypto::verify_secp256k1(&k.signer, &k.message, &k.signature));
    Ok(())
}

#[derive(Serialize, Deserialize)]
enum Uses {
    Always,
    Once { nonce: u64 },
}

#[derive(Serialize, Deserialize)]
struct Permit {
    owner: PeerId,
    amounts: Vec<i128>,
    uses: Uses,
    memo: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct Present {
    permit: Permit,
    signature: Vec<u8>,
}

/// While `memo` is `None`, its digest is the one that it had without that field.
#[derive(Serialize, Deserialize)]
struct Receipt {
    owner: PeerId,
    #[serde(rename = "memo@1")]
    memo: Option<String>,
}

fn present(cx: &mut Context<Content>, p: Present) -> Result<(), Refusal> {
    let valid = crypto::verify(p.permit.owner, cx.deployment(), &p.permit, &p.signature);
    cx.append(HASHES, &crypto::digest(&p.permit));
    cx.append(HASHES, &crypto::digest(&Receipt { owner: p.permit.owner, memo: p.permit.memo }));
    cx.append(VERDICTS, &valid);
    Ok(())
}

#[derive(Serialize, Deserialize)]
struct Prove {
    key: String,
    proof: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
struct Fact {
    value: Option<String>,
    version: u64,
    time_ms: u64,
    epoch: u64,
    deployment: UniqueId,
}

fn prove(cx: &mut Context<Content>, Prove { key, proof }: Prove) -> Result<(), Refusal> {
    match crypto::verify_proof(&proof, &cx.content().anchor, NOTES, &key) {
        Ok(crypto::Proven { value, version, time_ms, epoch, deployment, .. }) => {
            cx.insert(FACTS, &key, &Fact { value, version, time_ms, epoch, deployment });
        }
        Err(why) => cx.append(REASONS, &why.to_string()),
    }
    Ok(())
}

fn main() -> std::process::ExitCode {
    Organism::new("notary", "Logs hashes and verdicts.")
        .stream(HASHES)
        .stream(VERDICTS)
        .map(FACTS)
        .stream(REASONS)
        .command(hash)
        .command(check)
        .command(present)
        .command(prove)
        .main()
}
