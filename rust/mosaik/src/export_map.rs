//! A committee's map goes out as a stream of proven entries, under its surface id.
//!
//! It does not become a mosaik `Map`: anybody may write one of those, and its readers would refuse to elect a gateway
//! that restarted, since their log is longer. Instead each change is sent, and all entries whenever somebody
//! subscribes. The function of the same id proves one key.

use std::collections::{BTreeSet, HashSet, VecDeque};
use std::sync::Mutex;

use anyhow::Result;
use coalition::{Bond, Change, File, Map, Raw};
use futures::future::try_join_all;
use mosaik::Network;
use serde::{Deserialize, Serialize};
use tokio::sync::Notify;

use crate::config::Surface;
use crate::outlet::{NOTICE, Outlet};
use crate::retry;

const BATCH: usize = 32;
const QUEUE: usize = 4096;
const CALLS_MAX: usize = 16;

/// What a key held at a version of the map.
#[derive(Serialize, Deserialize)]
struct Entry {
    version: u64,
    key: Vec<u8>,
    value: Option<Vec<u8>>,
    proof: Vec<u8>,
}

/// The keys of the map, and those that are to be sent, each once and in the order of their changes.
#[derive(Default)]
struct Keys {
    present: BTreeSet<Vec<u8>>,
    due: VecDeque<Vec<u8>>,
    is_due: HashSet<Vec<u8>>,
}

impl Keys {
    fn mark(&mut self, key: Vec<u8>) {
        if self.is_due.insert(key.clone()) {
            self.due.push_back(key);
        }
    }

    fn mark_all(&mut self) {
        self.present.clone().into_iter().for_each(|key| self.mark(key));
    }

    fn apply(&mut self, change: Change<Raw, Raw>) {
        match change {
            Change::Snapshot { entries, .. } => {
                self.mark_all(); // some may be gone
                self.present = entries.into_iter().map(|(key, _)| key.0).collect();
                self.mark_all();
            }
            Change::Insert { key, .. } => {
                self.present.insert(key.0.clone());
                self.mark(key.0);
            }
            Change::Remove { key, .. } => {
                self.present.remove(&key.0);
                self.mark(key.0);
            }
        }
    }

    fn take(&mut self, most: usize) -> Vec<Vec<u8>> {
        let keys: Vec<_> = self.due.drain(..most.min(self.due.len())).collect();
        for key in &keys {
            self.is_due.remove(key);
        }
        keys
    }
}

#[derive(Clone)]
struct Prover {
    map: Map<Raw, Raw>,
    file: File,
}

impl Prover {
    /// The key may have changed again, so value and version are those of the proof.
    async fn entry(&self, key: Vec<u8>) -> coalition::Result<Entry> {
        let proof = self.map.prove(&Raw(key)).await?;
        let proven = self.file.check_entry::<Raw, Raw>(&proof)?;
        Ok(Entry {
            version: proven.version,
            key: proven.key.0,
            value: proven.value.map(|v| v.0),
            proof,
        })
    }
}

async fn follow(
    name: &str,
    map: &Map<Raw, Raw>,
    keys: &Mutex<Keys>,
    changed: &Notify,
) -> Result<()> {
    let watch = retry(name, || map.watch()).await?;
    loop {
        let change = watch.recv().await?;
        keys.lock().unwrap().apply(change);
        changed.notify_one();
    }
}

async fn publish(
    name: &str,
    prover: &Prover,
    outlet: Outlet<Entry>,
    keys: &Mutex<Keys>,
    changed: &Notify,
) -> Result<()> {
    let mut known = Vec::new();
    loop {
        let before = std::mem::replace(&mut known, outlet.subscriptions());
        // A peer that comes back has a new subscription, with counters of its own.
        if known.iter().any(|s| !before.iter().any(|old| std::ptr::eq(old.stats(), s.stats()))) {
            keys.lock().unwrap().mark_all();
        }
        let due = keys.lock().unwrap().take(if known.is_empty() { usize::MAX } else { BATCH });
        if due.is_empty() || known.is_empty() {
            tokio::time::timeout(NOTICE, changed.notified()).await.ok();
        } else {
            let entries =
                retry(name, || try_join_all(due.iter().map(|key| prover.entry(key.clone()))))
                    .await?;
            outlet.send(entries).await;
        }
    }
}

pub async fn run(network: &Network, bond: Bond, surface: &Surface, file: &File) -> Result<()> {
    let prover = Prover { map: bond.map(&surface.name)?, file: file.clone() };
    let outlet = Outlet::open(network, surface.id, QUEUE)?;
    let asked = prover.clone();
    let function =
        network.functions().handler().with_function_id(surface.id).with_max_concurrent(CALLS_MAX);
    let _function = function.serve(move |key, _| {
        let prover = asked.clone();
        async move { prover.entry(key).await.map_err(|e| e.to_string()) }
    })?;
    say!("{}: goes out as {}", surface.name, surface.id);
    let (name, keys, changed) = (&surface.name, Mutex::default(), Notify::new());
    tokio::try_join!(
        follow(name, &prover.map, &keys, &changed),
        publish(name, &prover, outlet, &keys, &changed)
    )?;
    Ok(())
}
