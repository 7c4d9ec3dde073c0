//! A mosaik producer that goes at the pace of its fastest subscriber.
//!
//! mosaik's own never waits: it disconnects a subscriber whose queue is full, which a backlog would do to all.

use std::time::{Duration, Instant};

use anyhow::{Result, anyhow};
use mosaik::streams::Producer;
use mosaik::streams::status::ChannelInfo;
use mosaik::{Datum, Network, StreamId};

/// Subscribers that take nothing for so long hold up a newcomer no longer.
const PATIENCE: Duration = Duration::from_secs(1);
/// How soon a new subscriber is noticed.
pub const NOTICE: Duration = Duration::from_millis(200);
const POLL: Duration = Duration::from_millis(1);

pub struct Outlet<D: Datum>(Producer<D>);

impl<D: Datum> Outlet<D> {
    /// A subscriber that is `queue` datums behind is disconnected.
    pub fn open(network: &Network, id: StreamId, queue: usize) -> Result<Self> {
        let builder = network.streams().producer().with_stream_id(id).with_buffer_size(queue);
        // mosaik's conditions can miss the moment at which a subscription connects, so none is used.
        let builder = builder.online_when(|subscribed| subscribed.minimum_of(0));
        Ok(Self(builder.build().map_err(|e| anyhow!("{e}"))?))
    }

    pub fn subscriptions(&self) -> Vec<ChannelInfo> {
        self.0.consumers().collect()
    }

    pub async fn subscribed(&self) {
        while self.0.consumers().next().is_none() {
            tokio::time::sleep(NOTICE).await;
        }
    }

    /// Sends to those who are subscribed now. False: nobody is.
    pub async fn send(&self, datums: Vec<D>) -> bool {
        let goal = |s: ChannelInfo| (s.stats().datums() + datums.len(), s);
        let goals: Vec<_> = self.0.consumers().map(goal).collect();
        let queued =
            !goals.is_empty() && datums.into_iter().all(|datum| self.0.try_send(datum).is_ok());
        let deadline = Instant::now() + PATIENCE;
        while queued
            && Instant::now() < deadline
            && goals.iter().all(|(goal, s)| s.stats().datums() < *goal)
        {
            tokio::time::sleep(POLL).await;
        }
        queued
    }
}
