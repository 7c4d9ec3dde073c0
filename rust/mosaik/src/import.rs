//! A mosaik stream is appended to a committee's stream. Both encode with postcard, so the bytes stay as they are.
//!
//! A plain import appends what the gateway hears. In a numbered one each item begins with the index that it is to
//! get, and is appended only there. The committee's stream is then the only record of progress, so no crash can
//! lose or repeat an item; the producer learns its length from the function of the stream's id, and sends the rest.

use std::convert::Infallible;
use std::sync::Arc;

use anyhow::{Result, bail};
use coalition::{Bond, ErrorKind, Raw, Stream};
use mosaik::streams::Consumer;
use mosaik::{Bytes, Datum, Network};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};

use crate::config::Import;
use crate::{Stop, retry};

/// mosaik buffers without bound, so items wait here instead while the committee is slow or away.
const WAITING_BYTES_MAX: usize = 64 << 20;
const ITEM_OVERHEAD: usize = 64;
/// What fits into one command.
const BATCH_ITEMS: usize = 128;
const BATCH_BYTES: usize = 64 << 10;
const ITEM_BYTES_MAX: usize = 128 << 10;
const CALLS_MAX: usize = 16;

/// A datum of any type.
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

type Waiting = (Raw, OwnedSemaphorePermit);

async fn receive(
    name: &str,
    mut consumer: Consumer<Opaque>,
    queue: mpsc::UnboundedSender<Waiting>,
) {
    let (room, mut dropped) = (Arc::new(Semaphore::new(WAITING_BYTES_MAX)), 0u64);
    while let Some(Opaque(item)) = consumer.recv().await {
        let size = u32::try_from(item.len() + ITEM_OVERHEAD).unwrap_or(u32::MAX);
        let fits = item.len() <= ITEM_BYTES_MAX;
        if fits && let Ok(permit) = room.clone().try_acquire_many_owned(size) {
            queue.send((Raw(item), permit)).ok();
        } else {
            dropped += 1;
            if dropped.is_power_of_two() {
                let why = if fits { "the committee does not keep up" } else { "it is too large" };
                say!("{name}: passed an item over ({dropped} so far): {why}");
            }
        }
    }
}

struct Writer<'a> {
    name: &'a str,
    stream: Stream<Raw>,
    /// Of a numbered import: the length of the stream, as last heard.
    length: Option<u64>,
    unfit: u64,
}

/// The items that continue a stream of that length. Others are repeats, or follow a gap and will be sent again.
fn continuation(items: &[Raw], length: u64) -> Vec<Raw> {
    let mut next = Vec::new();
    for item in items {
        if postcard::from_bytes::<u64>(&item.0) == Ok(length + 1 + next.len() as u64) {
            next.push(item.clone());
        }
    }
    next
}

impl Writer<'_> {
    async fn append(&mut self, items: &[Raw]) -> coalition::Result<()> {
        let Some(length) = &mut self.length else {
            return retry(self.name, || self.stream.append_all(items)).await.map(drop);
        };
        loop {
            // Also with nothing to append, since a new deployment or an earlier gateway may have changed the length.
            let (before, next) = (*length, continuation(items, *length));
            let appended = retry(self.name, || self.stream.append_after(before, &next)).await?;
            *length = appended.version;
            if appended.succeeded {
                return Ok(());
            }
        }
    }

    /// An item that the stream cannot hold costs only itself.
    async fn write(&mut self, items: &[Raw]) -> coalition::Result<()> {
        let is_unfit =
            |e: &coalition::Error| matches!(e.kind(), ErrorKind::Malformed | ErrorKind::Limit);
        match self.append(items).await {
            Err(e) if is_unfit(&e) => {}
            done => return done,
        }
        for item in items.chunks(1) {
            match self.append(item).await {
                Err(e) if is_unfit(&e) => {
                    self.unfit += 1;
                    if self.unfit.is_power_of_two() {
                        say!("{}: dropped an item ({} so far): {e}", self.name, self.unfit);
                    }
                }
                done => done?,
            }
        }
        Ok(())
    }

    async fn drain(mut self, mut queue: mpsc::UnboundedReceiver<Waiting>) -> Result<()> {
        while let Some((first, _)) = queue.recv().await {
            let (mut bytes, mut items) = (first.0.len(), vec![first]);
            while items.len() < BATCH_ITEMS
                && bytes < BATCH_BYTES
                && let Ok((item, _)) = queue.try_recv()
            {
                bytes += item.0.len();
                items.push(item);
            }
            self.write(&items).await?;
        }
        Ok(())
    }
}

/// After `stop` it still appends what it has heard.
pub async fn run(network: &Network, bond: Bond, import: &Import, stop: Stop) -> Result<()> {
    let name = &import.into.name;
    let stream = bond.stream::<Raw>(name)?;
    let asked = stream.clone();
    let function = network
        .functions()
        .handler()
        .with_function_id(import.stream)
        .with_max_concurrent(CALLS_MAX);
    let length = move |(): (), _| {
        let stream = asked.clone();
        async move { stream.version().await.map_err(|e| e.to_string()) }
    };
    let _function = import.numbered.then(|| function.serve(length)).transpose()?;
    let producers = import.producers.clone();
    let consumer = network.streams().consumer().with_stream_id(import.stream);
    let consumer = consumer
        .require(move |peer| producers.as_ref().is_none_or(|ids| ids.contains(peer.id())))
        .build();
    say!("{name}: comes in from {}", import.stream);

    let (sender, queue) = mpsc::unbounded_channel();
    let writer = Writer { name, stream, length: import.numbered.then_some(0), unfit: 0 };
    let receiving = stop.or(async {
        receive(name, consumer, sender).await;
        bail!("mosaik has stopped; RUST_LOG=error shows why")
    });
    tokio::try_join!(receiving, writer.drain(queue))?;
    Ok(())
}
