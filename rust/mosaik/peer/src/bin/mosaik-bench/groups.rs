//! mosaik's replicated map, and a state machine like that of bench/kv.c.

use std::collections::HashMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use mosaik::collections::{MapReader, MapWriter};
use mosaik::futures::FutureExt;
use mosaik::groups::{ApplyContext, ConsensusConfig, LogReplaySync, StateMachine};
use mosaik::{Bytes, Group, GroupKey, Network, StoreId, Strong, UniqueId};

use crate::measure::now;
use crate::workload::{Operation, key, value};

const BATCH: u64 = 1000;
const JOIN_PAUSE: Duration = Duration::from_millis(50);

#[derive(Debug, Default)]
struct Machine(HashMap<String, Bytes>);

impl StateMachine for Machine {
    type Command = (String, Bytes);
    type Query = String;
    type QueryResult = Option<Bytes>;
    type StateSync = LogReplaySync<Self>;

    fn signature(&self) -> UniqueId {
        "bench-kv".into()
    }

    fn apply(&mut self, (key, value): Self::Command, _: &dyn ApplyContext) {
        self.0.insert(key, value);
    }

    fn query(&self, key: String) -> Option<Bytes> {
        self.0.get(&key).cloned()
    }

    fn state_sync(&self) -> Self::StateSync {
        LogReplaySync::default()
    }
}

#[derive(Default)]
pub struct Groups {
    maps: Vec<Arc<MapWriter<String, Bytes>>>,
    machine: Option<Arc<Group<Machine>>>,
}

/// Our election timer is random between one and two timeouts, and a founder waits no longer than anybody else.
fn timings(heartbeat: Duration, election: Duration) -> Result<ConsensusConfig> {
    Ok(ConsensusConfig::builder()
        .with_heartbeat_interval(heartbeat)
        .with_heartbeat_jitter(heartbeat * 3 / 10)
        .with_election_timeout(election)
        .with_election_timeout_jitter(election)
        .with_bootstrap_delay(Duration::ZERO)
        .build()?)
}

impl Groups {
    /// All but the founder pause between maps. Otherwise each join makes every peer dial again
    /// for all maps that have no connection yet, and a hundred maps take gigabytes.
    pub async fn join_maps(
        &mut self,
        network: &Network,
        count: u64,
        founder: bool,
    ) -> Result<String> {
        for n in 0..count {
            self.maps.push(Arc::new(MapWriter::writer(network, StoreId::from_u64(n))));
            if !founder {
                tokio::time::sleep(JOIN_PAUSE).await;
            }
        }
        for map in &self.maps {
            map.when().online().await;
        }
        Ok(String::new())
    }

    pub async fn join_machine(
        &mut self,
        network: &Network,
        heartbeat_ms: u64,
        election_ms: u64,
    ) -> Result<String> {
        let config = match heartbeat_ms {
            0 => ConsensusConfig::default(),
            _ => timings(Duration::from_millis(heartbeat_ms), Duration::from_millis(election_ms))?,
        };
        let builder = network.groups().with_key(GroupKey::from_secret("bench"));
        let group =
            builder.with_state_machine(Machine::default()).with_consensus_config(config).join();
        group.when().online().await;
        self.machine = Some(Arc::new(group));
        Ok(String::new())
    }

    fn map(&self) -> Result<Arc<MapWriter<String, Bytes>>> {
        self.maps.first().cloned().context("`maps` comes first")
    }

    fn machine(&self) -> Result<Arc<Group<Machine>>> {
        self.machine.clone().context("`machine` comes first")
    }

    pub fn leads(&self) -> Result<String> {
        let group = self.machine()?;
        Ok(format!("leads={} bonds={}", u8::from(group.is_leader()), group.bonds().len()))
    }

    pub fn size(&self) -> Result<String> {
        Ok(format!("size={}", self.map()?.len()))
    }

    pub fn writes(&self) -> Result<Operation> {
        if let Some(group) = self.machine.clone() {
            return Ok(Arc::new(move |n| {
                group
                    .execute((key(n), value()))
                    .map(|r| r.map(drop).map_err(|e| anyhow!("execute: {e}")))
                    .boxed()
            }));
        }
        let map = self.map()?;
        Ok(Arc::new(move |n| {
            map.insert(key(n), value())
                .map(|r| r.map(drop).map_err(|e| anyhow!("insert: {e}")))
                .boxed()
        }))
    }

    pub fn reads(&self) -> Result<Operation> {
        let group = self.machine()?;
        Ok(Arc::new(move |n| {
            let answer = group.query(key(n), Strong);
            async {
                answer
                    .await
                    .map_err(|e| anyhow!("query: {e}"))?
                    .result
                    .map(drop)
                    .context("no such key")
            }
            .boxed()
        }))
    }

    pub async fn lost(&self, keys: u64) -> Result<String> {
        let (group, mut lost) = (self.machine()?, 0);
        for n in 0..keys {
            let answer = group.query(key(n), Strong).await.map_err(|e| anyhow!("query: {e}"))?;
            lost += u64::from(answer.result.is_none());
        }
        Ok(format!("lost={lost}"))
    }

    pub async fn extend(&self, keys: u64) -> Result<String> {
        let map = self.map()?;
        for first in (0..keys).step_by(BATCH as usize) {
            let entries = (first..keys.min(first + BATCH)).map(|n| (key(n), value()));
            map.extend(entries).await.map_err(|e| anyhow!("extend: {e}"))?;
        }
        self.size()
    }
}

pub async fn follow(network: &Network, keys: usize) -> Result<String> {
    let began = now();
    let map = MapReader::<String, Bytes>::reader(network, StoreId::from_u64(0));
    mosaik_peer::until(|| map.len() >= keys).await;
    Ok(format!("seconds={:.3}", (now() - began).as_secs_f64()))
}
