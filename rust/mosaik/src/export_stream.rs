//! A committee's stream goes out as excerpts, under its surface id.
//!
//! A mosaik stream has no history and no acknowledgements, so a subscriber misses what is sent while it is away.
//! It sees that from the indices, and asks the function of the same id for the rest.

use std::time::Duration;

use anyhow::Result;
use coalition::{Bond, Excerpt, Raw, Stream, UniqueId};
use mosaik::Network;

use crate::config::Surface;
use crate::outlet::Outlet;
use crate::retry;
use crate::state::{Cursor, State};

const QUEUE: usize = 256;
const CALLS_MAX: usize = 16;
/// A member is taken for silent if a request beyond the stream's end stays open for much longer.
const CALL_WAIT: Duration = Duration::from_secs(2);
const LIVE_WAIT: Duration = Duration::from_secs(600);

async fn answer(
    stream: Stream<Raw>,
    deployment: Option<UniqueId>,
    first: u64,
) -> Result<Option<Excerpt>, String> {
    stream.excerpt(deployment, first, CALL_WAIT).await.map_err(|e| e.to_string())
}

fn report_jump(name: &str, at: Cursor, excerpt: &Excerpt) {
    if at.deployment.is_some_and(|deployment| deployment != excerpt.deployment) {
        say!("{name}: a new deployment begins, at item {}", excerpt.first);
    } else if excerpt.first > at.next {
        say!("{name}: items {} to {} are no longer retained", at.next, excerpt.first - 1);
    }
}

pub async fn run(network: &Network, bond: Bond, surface: &Surface, state: &State) -> Result<()> {
    let stream = bond.stream::<Raw>(&surface.name)?;
    let outlet = Outlet::open(network, surface.id, QUEUE)?;
    let asked = stream.clone();
    let function =
        network.functions().handler().with_function_id(surface.id).with_max_concurrent(CALLS_MAX);
    let _function =
        function.serve(move |(deployment, first), _| answer(asked.clone(), deployment, first))?;
    let mut at = state.cursor(surface);
    say!("{}: goes out as {}, from item {}", surface.name, surface.id, at.next);
    loop {
        outlet.subscribed().await;
        let Some(excerpt) =
            retry(&surface.name, || stream.excerpt(at.deployment, at.next, LIVE_WAIT)).await?
        else {
            continue;
        };
        report_jump(&surface.name, at, &excerpt);
        let (deployment, next) = (excerpt.deployment, excerpt.first + excerpt.items.len() as u64);
        if outlet.send(vec![excerpt]).await {
            state.save(surface, deployment, next)?;
            at = Cursor { deployment: Some(deployment), next };
        }
    }
}
