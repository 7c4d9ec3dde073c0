//! One producer and many subscribers, as bench/fan.c has them.
//!
//! mosaik's producer never waits: it drops what does not fit a subscriber's queue, or the subscriber. So the
//! sender here stays within that queue, by the counters of the subscriptions.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use anyhow::{Result, anyhow, ensure};
use mosaik::streams::status::ChannelInfo;
use mosaik::{Bytes, Network};
use mosaik_peer::until;

use crate::measure::{Window, now, percentiles};
use crate::workload::value;

const STREAM: &str = "bench.fan";
/// 4 MiB of items, as in bench/fan.c.
const QUEUE: usize = 32_768;
const BURST: usize = 256;
/// Every peer exchanges catalogs with every other, which among 64 takes minutes.
const PEERS_MAX: u16 = 8;
const PAUSE: Duration = Duration::from_millis(1);

pub struct Producer(mosaik::streams::Producer<Bytes>);

/// How many items the slowest of the `readers` fastest subscriptions has taken since its count was noted.
fn taken(subscriptions: &[(ChannelInfo, usize)], readers: usize) -> usize {
    let mut counts: Vec<_> =
        subscriptions.iter().map(|(s, before)| s.stats().datums() - before).collect();
    counts.sort_unstable();
    counts[counts.len() - readers]
}

impl Producer {
    pub fn open(network: &Network, disconnect: bool) -> Result<Self> {
        let builder =
            network.streams().producer().with_stream_id(STREAM).with_buffer_size(QUEUE + BURST);
        let builder = builder.online_when(|subscribed| subscribed.minimum_of(0));
        Ok(Self(builder.disconnect_lagging(disconnect).build().map_err(|e| anyhow!("{e}"))?))
    }

    pub async fn send(
        &self,
        subscribers: usize,
        readers: usize,
        length: Duration,
        rate: u32,
    ) -> Result<String> {
        ensure!((1..=subscribers).contains(&readers), "READERS must be from 1 to SUBSCRIBERS");
        until(|| self.0.consumers().count() >= subscribers).await;
        let subscriptions: Vec<_> =
            self.0.consumers().map(|s| (s.clone(), s.stats().datums())).collect();
        let producer = self.0.clone();
        // On a thread, since tokio's timers are too coarse for the pace.
        let run = move || {
            let (began, mut sent) = (now(), 0);
            // A full queue for each of many subscribers would take longer to drain than the measurement lasts.
            let window = (QUEUE / readers).max(4 * BURST);
            while now() < began + length {
                let burst = if rate > 0 {
                    std::thread::sleep(
                        (began + Duration::from_secs(sent as u64) / rate).saturating_sub(now()),
                    );
                    1
                } else if sent >= taken(&subscriptions, readers) + window {
                    std::thread::sleep(PAUSE);
                    0
                } else {
                    BURST
                };
                for _ in 0..burst {
                    producer.try_send(value()).map_err(|e| anyhow!("send: {e}"))?;
                }
                sent += burst;
            }
            while taken(&subscriptions, readers) < sent {
                std::thread::sleep(PAUSE);
            }
            Ok(format!("sent={sent}"))
        };
        tokio::task::spawn_blocking(run).await?
    }
}

/// The latencies of one subscriber's items, while they are wanted.
type Samples = Arc<Mutex<Option<Vec<Duration>>>>;

pub struct Subscribers {
    samples: Vec<Samples>,
    _networks: Vec<Network>,
}

async fn subscribe(network: &Network) -> Samples {
    let mut consumer = network.streams().consumer::<Bytes>().with_stream_id(STREAM).build();
    until(|| consumer.producers().any(|producer| producer.is_connected())).await;
    let samples = Samples::default();
    let shared = samples.clone();
    tokio::spawn(async move {
        while let Some(item) = consumer.recv().await {
            if let (Some(samples), Some(stamp)) =
                (shared.lock().unwrap().as_mut(), item.first_chunk())
            {
                samples.push(now() - Duration::from_nanos(u64::from_le_bytes(*stamp)));
            }
        }
    });
    samples
}

impl Subscribers {
    /// Each has a connection of its own. They are spread over `network` and peers on the ports after `port`.
    pub async fn open(network: &Network, port: u16, count: u16, producer: u16) -> Result<Self> {
        let (mut samples, mut networks) = (Vec::new(), Vec::new());
        for port in port + 1..port + count.min(PEERS_MAX) {
            networks.push(crate::meet(port, Some(producer)).await?);
        }
        for network in std::iter::once(network).chain(&networks).cycle().take(count.into()) {
            samples.push(subscribe(network).await);
        }
        Ok(Self { samples, _networks: networks })
    }

    pub async fn count(&self, window: Window) -> Result<String> {
        tokio::time::sleep(window.warm).await;
        let (began, cpu) = (now(), window.cpu_us());
        for samples in &self.samples {
            *samples.lock().unwrap() = Some(Vec::new());
        }
        tokio::time::sleep(window.length).await;
        let taken: Vec<_> = self.samples.iter().filter_map(|s| s.lock().unwrap().take()).collect();
        let (seconds, cpu) = ((now() - began).as_secs_f64(), window.cpu_us() - cpu);
        let latencies = taken.concat();
        let items = latencies.len() as f64;
        ensure!(items > 0.0, "no item arrived");
        let rates = format!(
            "delivered_per_s={:.0} cpu_us_per_delivery={:.3}",
            items / seconds,
            cpu / items
        );
        Ok(format!("{rates} {}", percentiles(latencies)))
    }
}
