//! Tells a coalition's Chronicle that an agent is alive, with the last tick that it saw.
//!
//!     COALITION_FILE=PATH/TO/run cargo run --example heartbeat    # `run` as for `integrator`

use anyhow::Context;
use coalition::almanac::AlmanacTick;
use coalition::chronicle::{AgentHeartbeatBody, ChronicleHandle, ChronicleKind};
use coalition::{AlmanacRange, EvidencePointer, Network, Start, UNIVERSE, UniqueId};

const AGENT: UniqueId = UniqueId::of_instance("example.agent");

#[tokio::main]
async fn main() -> anyhow::Result<()> {
    let network = Network::new(UNIVERSE).await?;
    let almanac = network.bind("almanac").await?;
    let ticks = almanac.stream::<AlmanacTick>("ticks")?;
    let tick = ticks.subscribe(Start::Newest).await?.recv().await?;
    let seq = tick.value.seq;

    let body = AgentHeartbeatBody {
        agent_id: AGENT,
        scope_digest: UniqueId::hash(b"reads the clock"),
        window: AlmanacRange {
            almanac: almanac.component().deployment.context("no id")?,
            start: seq,
            end: seq,
        },
        // An agent with a stream of its own would cite that.
        latest_commit: EvidencePointer {
            member: almanac.component().stable_id.member_id(),
            surface: ticks.id().0,
            clock: seq,
            commit: tick.cursor.commit().context("no commit")?,
        },
    };
    let chronicle = ChronicleHandle::open(&network, "chronicle").await?;
    println!("entry {}", chronicle.commit(ChronicleKind::Other("agent-heartbeat"), body).await?);
    Ok(())
}
