//! The loops of bench/workload.c: the same keys, values and timing.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use mosaik::Bytes;
use mosaik::futures::future::BoxFuture;
use mosaik::futures::stream::{self, FuturesUnordered, StreamExt, TryStreamExt};

use crate::measure::{Window, now, percentiles};

const KEYS: u64 = 10_000;
const VALUE_BYTES: usize = 128;
const KILL_STEP: Duration = Duration::from_millis(5);
const KILL_WARM: Duration = Duration::from_secs(1);

/// Starts a write or a read of the key with this number.
pub type Operation = Arc<dyn Fn(u64) -> BoxFuture<'static, Result<()>> + Send + Sync>;

pub fn key(number: u64) -> String {
    format!("k{number:08}")
}

/// A value that begins with the time, so that each write changes its key.
pub fn value() -> Bytes {
    let mut value = vec![b'v'; VALUE_BYTES];
    value[..8].copy_from_slice(&(now().as_nanos() as u64).to_le_bytes());
    value.into()
}

async fn timed(operation: &Operation, number: u64) -> (Duration, Result<()>) {
    (now(), operation(number % KEYS).await)
}

pub async fn load(operation: Operation, outstanding: u64, window: Window) -> Result<String> {
    let mut running: FuturesUnordered<_> = (0..outstanding).map(|n| timed(&operation, n)).collect();
    let (mut next, mut latencies, mut began) = (outstanding, Vec::new(), None);
    let warm = now() + window.warm;
    while let Some((started, result)) = running.next().await {
        result?;
        let time = now();
        match began {
            None if time >= warm => began = Some((time, window.cpu_us())),
            Some((then, _)) if time >= then + window.length && !latencies.is_empty() => break,
            Some(_) => latencies.push(time - started),
            None => {}
        }
        running.push(timed(&operation, next));
        next += 1;
    }
    let (then, cpu) = began.unwrap_or_default();
    let done = latencies.len() as f64;
    let (rate, cpu) = (done / (now() - then).as_secs_f64(), (window.cpu_us() - cpu) / done);
    running.count().await;
    Ok(format!("rate={rate:.0} srv_cpu_us_per_op={cpu:.2} {}", percentiles(latencies)))
}

pub async fn fill(write: Operation, outstanding: usize, keys: u64) -> Result<String> {
    stream::iter((0..keys).map(Ok)).try_for_each_concurrent(outstanding, move |n| write(n)).await?;
    Ok(format!("done={keys}"))
}

pub async fn kill(write: Operation, signal: i32, pid: i32) -> Result<String> {
    ensure!(pid > 1, "{pid} is no member");
    let (mut ticks, mut running) = (tokio::time::interval(KILL_STEP), FuturesUnordered::new());
    let (warm, mut next, mut killed) = (now() + KILL_WARM, 0, None);
    loop {
        tokio::select! {
            _ = ticks.tick() => {
                if killed.is_none() && now() >= warm {
                    // SAFETY: it takes two numbers.
                    ensure!(unsafe { libc::kill(pid, signal) } == 0, "there is no process {pid}");
                    killed = Some(now());
                }
                running.push(timed(&write, next));
                next += 1;
            }
            Some((started, result)) = running.next() => {
                if let Some(killed) = killed.filter(|killed| result.is_ok() && started > *killed) {
                    return Ok(format!("failover_ms={:.1}", (now() - killed).as_secs_f64() * 1e3));
                }
            }
        }
    }
}
