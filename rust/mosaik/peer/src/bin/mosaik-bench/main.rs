//! mosaik's side of the benchmark (bench/rows/mosaik.py): `mosaik-bench PORT [PORT-OF-A-PEER]`.
//!
//! It answers each line of input with one of `name=value` pairs, and ends with its input. `PIDS` stands for
//! the processes whose CPU time counts.
//!
//! ```text
//! maps COUNT                             joins so many maps as a writer, and waits until all are online
//! machine HEARTBEAT_MS ELECTION_MS       joins the group of a state machine; 0 0: mosaik's own timings
//! leads                                  whether it leads that group
//! load OUTSTANDING WARM_S SECONDS PIDS   a closed loop of writes to the state machine, or else to the first map
//! read OUTSTANDING WARM_S SECONDS PIDS   the same with strong reads
//! fill OUTSTANDING KEYS                  writes each key once
//! kill SIGNAL PID                        the time from the signal until a later write is answered
//! lost KEYS                              how many of the filled keys the state machine lacks
//! size                                   the keys of the first map
//! extend KEYS, follow KEYS               fills that map in batches; reads it as a latecomer
//! produce DISCONNECT                     opens the stream; true: with mosaik's default for slow subscribers
//! subscribe COUNT                        opens so many subscribers
//! send SUBSCRIBERS READERS SECONDS RATE  sends; RATE 0: as fast as the slowest of the READERS fastest takes it
//! count WARM_S SECONDS PIDS              what the subscribers get
//! ```

mod groups;
mod measure;
mod streams;
mod workload;

use std::time::Duration;

use anyhow::{Context, Result, bail};
use mosaik::Network;
use mosaik_peer::Words;
use tokio::io::{AsyncBufReadExt, BufReader};

const NETWORK: &str = "bench";

struct Peer {
    port: u16,
    other: Option<u16>,
    network: Network,
    groups: groups::Groups,
    producer: Option<streams::Producer>,
    subscribers: Option<streams::Subscribers>,
}

fn seconds(words: &mut Words) -> Result<Duration> {
    Ok(Duration::try_from_secs_f64(words.parse()?)?)
}

fn window(words: &mut Words) -> Result<measure::Window> {
    let (warm, length) = (seconds(words)?, seconds(words)?);
    let pids = words.0.by_ref().map(str::parse).collect::<Result<_, _>>()?;
    Ok(measure::Window { warm, length, pids })
}

impl Peer {
    async fn obey(&mut self, w: &mut Words<'_>) -> Result<String> {
        let (network, groups) = (&self.network, &mut self.groups);
        match w.0.next().unwrap_or_default() {
            "maps" => groups.join_maps(network, w.parse()?, self.other.is_none()).await,
            "machine" => groups.join_machine(network, w.parse()?, w.parse()?).await,
            "leads" => groups.leads(),
            "load" => workload::load(groups.writes()?, w.parse()?, window(w)?).await,
            "read" => workload::load(groups.reads()?, w.parse()?, window(w)?).await,
            "fill" => workload::fill(groups.writes()?, w.parse()?, w.parse()?).await,
            "kill" => workload::kill(groups.writes()?, w.parse()?, w.parse()?).await,
            "lost" => groups.lost(w.parse()?).await,
            "size" => groups.size(),
            "extend" => groups.extend(w.parse()?).await,
            "follow" => groups::follow(network, w.parse()?).await,
            "produce" => {
                self.producer = Some(streams::Producer::open(network, w.parse()?)?);
                Ok(String::new())
            }
            "subscribe" => {
                let producer = self.other.context("no peer was named")?;
                self.subscribers = Some(
                    streams::Subscribers::open(network, self.port, w.parse()?, producer).await?,
                );
                Ok(String::new())
            }
            "send" => {
                let producer = self.producer.as_ref().context("`produce` comes first")?;
                producer.send(w.parse()?, w.parse()?, seconds(w)?, w.parse()?).await
            }
            "count" => {
                self.subscribers
                    .as_ref()
                    .context("`subscribe` comes first")?
                    .count(window(w)?)
                    .await
            }
            other => bail!("{other}: no such command"),
        }
    }
}

/// Opens a peer that has exchanged catalogs with the one on the port `other`.
async fn meet(port: u16, other: Option<u16>) -> Result<Network> {
    let other = other.map(mosaik_peer::address).transpose()?;
    let network = mosaik_peer::open(NETWORK, port, other.iter().cloned().collect()).await?;
    if let Some(other) = other {
        network.discovery().sync_with(other).await?;
    }
    Ok(network)
}

async fn serve(port: u16, other: Option<u16>) -> Result<()> {
    let network = meet(port, other).await?;
    let mut peer = Peer {
        port,
        other,
        network,
        groups: Default::default(),
        producer: None,
        subscribers: None,
    };
    let mut lines = BufReader::new(tokio::io::stdin()).lines();
    println!("ready=1");
    while let Some(line) = lines.next_line().await? {
        println!("{}", peer.obey(&mut Words(line.split_whitespace())).await?);
    }
    Ok(())
}

#[tokio::main]
async fn main() -> Result<()> {
    let ports =
        std::env::args().skip(1).map(|word| word.parse()).collect::<Result<Vec<u16>, _>>()?;
    let port = *ports.first().context("usage: mosaik-bench PORT [PORT-OF-A-PEER]")?;
    mosaik_peer::log();
    // On a worker, so that an answer need not wake the main thread.
    tokio::spawn(serve(port, ports.get(1).copied())).await?
}
