//! The gateway's counterpart, on mosaik alone: `mosaik-peer PORT` prints its peer id and takes commands.
//!
//! ```text
//! read ID           reads an exported stream from its beginning: `item INDEX HEX` for each item, once and in order,
//!                   `excerpt HEX` for what brought them, and `heard FIRST` for each excerpt that was not asked for
//! watch ID          follows an exported map: `entry VERSION KEY VALUE PROOF`, in hex; `-` for no value
//! look-up ID KEY    the same for one key, as `found ...`
//! write NAME COUNT  produces the items 1 to COUNT for a numbered import: `stored LENGTH`
//! tell NAME HEX...  produces these datums once, for a plain import
//! ```
//!
//! `read` and `write` show what a program must do so that nothing is lost or repeated.

use std::collections::HashMap;
use std::convert::Infallible;
use std::time::Duration;

use anyhow::{Context, Result, anyhow, bail};
use mosaik::futures::SinkExt;
use mosaik::streams::Producer;
use mosaik::{Bytes, Datum, Network, StreamId};
use mosaik_peer::Words;
use serde::{Deserialize, Serialize};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

const SILENCE: Duration = Duration::from_secs(1);
const CALL: Duration = Duration::from_secs(10);
const POLL: Duration = Duration::from_millis(50);
/// Below the 1,024 items by which mosaik lets a subscriber lag.
const WINDOW: u64 = 512;

#[derive(Serialize, Deserialize)]
struct Excerpt {
    deployment: [u8; 32],
    first: u64,
    items: Vec<Vec<u8>>,
    proof: Vec<u8>,
}

#[derive(Serialize, Deserialize)]
struct Entry {
    version: u64,
    key: Vec<u8>,
    value: Option<Vec<u8>>,
    proof: Vec<u8>,
}

/// The layout `{number:u64,text:str}`.
#[derive(Serialize, Deserialize)]
struct Reading {
    number: u64,
    text: String,
}

/// Bytes as they are, of any type or none.
struct Opaque(Vec<u8>);

impl Datum for Opaque {
    type EncodeError = Infallible;
    type DecodeError = Infallible;

    fn encode(&self) -> Result<Bytes, Infallible> {
        Ok(self.0.clone().into())
    }

    fn decode(bytes: &[u8]) -> Result<Self, Infallible> {
        Ok(Self(bytes.into()))
    }
}

/// Takes what the stream brings, and asks the function after a gap or a silence.
async fn read(network: &Network, id: StreamId) -> Result<()> {
    let mut stream = network.streams().consumer::<Excerpt>().with_stream_id(id).build();
    let function = network.functions().caller::<(Option<[u8; 32]>, u64), Option<Excerpt>, String>();
    let function = function.with_function_id(id).build();
    let (mut deployment, mut next, mut behind) = (None, 1, true);
    loop {
        let heard =
            if behind { None } else { timeout(SILENCE, stream.recv()).await.ok().flatten() };
        if let Some(excerpt) = &heard {
            println!("heard {}", excerpt.first);
        }
        let excerpt = match heard {
            Some(excerpt) if Some(excerpt.deployment) == deployment && excerpt.first <= next => {
                Some(excerpt)
            }
            _ => {
                let answer =
                    function.call_with_timeout((deployment, next), CALL).await.ok().flatten();
                behind = answer.as_ref().is_some_and(|excerpt| excerpt.items.len() > 1);
                answer
            }
        };
        let Some(excerpt) = excerpt else { continue };
        if deployment.replace(excerpt.deployment) != Some(excerpt.deployment) {
            next = 1;
        }
        println!("excerpt {}", hex::encode(excerpt.encode()?));
        for (index, item) in (excerpt.first..).zip(&excerpt.items) {
            if index >= next {
                println!("item {index} {}", hex::encode(item));
                next = index + 1;
            }
        }
    }
}

fn print(word: &str, entry: Entry) {
    let value = entry.value.map_or("-".into(), hex::encode);
    println!(
        "{word} {} {} {value} {}",
        entry.version,
        hex::encode(entry.key),
        hex::encode(entry.proof)
    );
}

async fn follow(network: &Network, id: StreamId) -> Result<()> {
    let mut stream = network.streams().consumer().with_stream_id(id).build();
    while let Some(entry) = stream.recv().await {
        print("entry", entry);
    }
    Ok(())
}

async fn look_up(network: &Network, id: StreamId, key: Vec<u8>) -> Result<()> {
    let function =
        network.functions().caller::<Vec<u8>, Entry, String>().with_function_id(id).build();
    loop {
        if let Ok(entry) = function.call_with_timeout(key.clone(), CALL).await {
            print("found", entry);
            return Ok(());
        }
        sleep(POLL).await;
    }
}

fn produce<D: Datum>(network: &Network, id: StreamId) -> Result<Producer<D>> {
    let always_online =
        network.streams().producer().online_when(|subscribed| subscribed.minimum_of(0));
    always_online.with_stream_id(id).build().map_err(|e| anyhow!("{e}"))
}

/// Keeps every item until the gateway says that it is stored, and sends the rest again if that takes long.
async fn write(network: &Network, id: StreamId, mut count: watch::Receiver<u64>) -> Result<()> {
    let producer = produce(network, id)?;
    let length = network.functions().caller::<(), u64, String>().with_function_id(id).build();
    let (mut stored, mut sent, mut moved) = (0, 0, tokio::time::Instant::now());
    loop {
        let wanted = *count.wait_for(|count| *count > stored).await?;
        if let Ok(now) = length.call_with_timeout((), CALL).await
            && now != stored
        {
            (stored, moved) = (now, tokio::time::Instant::now());
            println!("stored {stored}");
        }
        if sent < stored || moved.elapsed() > SILENCE {
            (sent, moved) = (stored, tokio::time::Instant::now());
        }
        while sent < wanted.min(stored + WINDOW) {
            let number = sent + 1;
            if producer.try_send(Reading { number, text: format!("reading {number}") }).is_err() {
                break;
            }
            sent = number;
        }
        sleep(POLL).await;
    }
}

async fn tell(network: &Network, id: StreamId, datums: Vec<Vec<u8>>) -> Result<()> {
    let mut producer = produce(network, id)?;
    mosaik_peer::until(|| producer.consumers().next().is_some()).await;
    for datum in datums {
        producer.send(Opaque(datum)).await.map_err(|e| anyhow!("{e}"))?;
    }
    Ok(())
}

fn start(job: impl Future<Output = Result<()>> + Send + 'static) {
    tokio::spawn(async {
        if let Err(e) = job.await {
            println!("error {e:#}");
        }
    });
}

#[tokio::main]
async fn main() -> Result<()> {
    let port = std::env::args().nth(1).context("usage: mosaik-peer PORT")?.parse()?;
    mosaik_peer::log();
    let network: &Network =
        Box::leak(Box::new(mosaik_peer::open("mosaik.universe", port, Vec::new()).await?));
    println!("{}", network.local().id());
    let (mut lines, mut counts) = (BufReader::new(tokio::io::stdin()).lines(), HashMap::new());
    while let Some(line) = lines.next_line().await? {
        let mut words = Words(line.split_whitespace());
        let (command, id): (String, StreamId) = (words.parse()?, words.parse()?);
        match command.as_str() {
            "read" => start(read(network, id)),
            "watch" => start(follow(network, id)),
            "look-up" => start(look_up(network, id, hex::decode(words.parse::<String>()?)?)),
            "tell" => start(tell(network, id, words.0.map(hex::decode).collect::<Result<_, _>>()?)),
            "write" => {
                let count = counts.entry(id).or_insert_with(|| {
                    let (sender, receiver) = watch::channel(0);
                    start(write(network, id, receiver));
                    sender
                });
                count.send_replace(words.parse()?);
            }
            other => bail!("{other}: no such command"),
        }
    }
    Ok(())
}
