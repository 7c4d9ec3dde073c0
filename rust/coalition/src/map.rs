//! A committee's maps.

use std::collections::VecDeque;
use std::future::poll_fn;
use std::marker::PhantomData;
use std::pin::pin;
use std::sync::{Mutex, PoisonError};
use std::task::Poll;
use std::time::{Duration, Instant};

use crate::agent::{Completion, POLL};
use crate::bond::BoundSurface;
use crate::datum::{decode, encode, read};
use crate::follow::{Event, Follower};
use crate::{Datum, Error, ErrorKind, Result, UniqueId, sys};

const OP_EXTEND: u8 = 1;
const OP_REMOVE: u8 = 2;

/// A map of a bound component. All that it gives is verified against a majority's signatures.
/// Only those of a `[[surface]]` in an organism file take writes.
#[derive(Debug)]
pub struct Map<K, V>(pub(crate) BoundSurface, PhantomData<fn() -> (K, V)>);

impl<K, V> Clone for Map<K, V> {
    fn clone(&self) -> Self {
        Self(self.0.clone(), PhantomData)
    }
}

impl<K: Datum, V: Datum> Map<K, V> {
    pub(crate) fn new(surface: BoundSurface) -> Self {
        Self(surface, PhantomData)
    }

    /// Its surface id.
    pub fn id(&self) -> UniqueId {
        self.0.id
    }

    /// The proof, and the value in it.
    async fn look_up(&self, key: Vec<u8>) -> Result<(Vec<u8>, Option<Vec<u8>>)> {
        let spec = self.0.spec.clone();
        // SAFETY: request() gives an open bond, on its thread, and keeps the spec until the end.
        let begin = move |b, c: Completion| unsafe {
            let (p, n) = (key.as_ptr(), key.len());
            sys::mkf_prove_begin(b, spec.raw(), p, n, c.timeout_ms, c.done, c.arg, c.err)
        };
        decode(&self.0.bond.request(begin).await?)
    }

    /// Looks up one key; absence is proven too. It sees this bond's writes, but comes from one
    /// member, who may lag behind those of others; see [`sync`](Self::sync).
    pub async fn get(&self, key: &K) -> Result<Option<V>> {
        let (_, value) = self.look_up(key.to_bytes()?).await?;
        value.map(|value| read(&value, self.0.bond.can_grow)).transpose()
    }

    /// Makes the reads that follow linearizable: [`get`](Self::get), [`prove`](Self::prove),
    /// [`entries`](Self::entries) and a new [`watch`](Self::watch) include every write that anybody
    /// completed before this call. It fails without a quorum. With `trust = "majority"` the newest
    /// version is certified; otherwise it is one member's claim.
    pub async fn sync(&self) -> Result<()> {
        let BoundSurface { bond, spec, .. } = &self.0;
        let deadline = Instant::now() + bond.timeout;
        loop {
            let spec = spec.clone();
            // SAFETY: request() gives an open bond, on its thread, and keeps the spec until the end.
            let begin = move |b, c: Completion| unsafe {
                sys::mkf_newest_begin(b, spec.raw(), c.timeout_ms, c.done, c.arg, c.err)
            };
            match bond.request(begin).await {
                // Members limit the rate for readers who may not write.
                Err(why) if why.kind() == ErrorKind::Full && Instant::now() < deadline => {
                    bond.agent().sleep(10 * POLL).await;
                }
                result => return result.map(drop),
            }
        }
    }

    /// A proof of the key's value or absence, for [`File::check_entry`](crate::File::check_entry).
    pub async fn prove(&self, key: &K) -> Result<Vec<u8>> {
        Ok(self.look_up(key.to_bytes()?).await?.0)
    }

    async fn write(&self, op: Vec<u8>) -> Result<u64> {
        let (version, _changed): (u64, bool) = decode(&self.0.write(op, None).await?)?;
        Ok(version)
    }

    /// Sets a key, and gives the map's version once that is certified.
    pub async fn insert(&self, key: &K, value: &V) -> Result<u64> {
        self.write(encode(&(OP_EXTEND, vec![(key.to_bytes()?, value.to_bytes()?)]))?).await
    }

    /// Removes a key if it is there, and gives the map's version.
    pub async fn remove(&self, key: &K) -> Result<u64> {
        self.write(encode(&(OP_REMOVE, vec![key.to_bytes()?]))?).await
    }

    /// Downloads all entries of one version, in the order of their keys' hashes.
    pub async fn entries(&self) -> Result<Vec<(K, V)>> {
        let watch = self.watch().await?;
        let mut first = pin!(watch.recv());
        let mut timeout = pin!(self.0.bond.agent().sleep(self.0.bond.timeout));
        let first = poll_fn(|cx| match first.as_mut().poll(cx) {
            Poll::Ready(change) => Poll::Ready(Some(change)),
            Poll::Pending => timeout.as_mut().poll(cx).map(|()| None),
        });
        match first.await.transpose()? {
            Some(Change::Snapshot { entries, .. }) => Ok(entries),
            _ => Err(Error::new(ErrorKind::TimedOut, "no member served the map")),
        }
    }

    /// Follows it: a snapshot, then the changes.
    pub async fn watch(&self) -> Result<Watch<K, V>> {
        let follower = Follower::open(&self.0, false, None).await?;
        Ok(Watch { follower, can_grow: self.0.bond.can_grow, entry: PhantomData })
    }
}

/// What a [`Watch`] reports. One commit may make several changes, which then share a version.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(missing_docs)]
pub enum Change<K, V> {
    /// The whole map, in place of all that came before. It comes first; and again after a gap, a
    /// new deployment, or when the reader was more than 1,024 changes behind.
    Snapshot { version: u64, entries: Vec<(K, V)> },
    /// A key was set.
    Insert { version: u64, key: K, value: V },
    /// A key was removed.
    Remove { version: u64, key: K },
}

/// The changes of a map, in order and verified.
pub struct Watch<K, V> {
    follower: Follower,
    can_grow: bool,
    entry: PhantomData<fn() -> (K, V)>,
}

impl<K: Datum, V: Datum> Watch<K, V> {
    /// Tells a quiet map from an outage, in which [`recv`](Self::recv) just waits. It succeeds once a
    /// member serves the watch, and all that the member had is ready for `recv()`. After the timeout
    /// it fails with [`ErrorKind::Stale`].
    pub async fn current(&self, timeout: Duration) -> Result<()> {
        self.follower.current(Instant::now() + timeout).await
    }

    /// The next change. It is safe to cancel. Errors other than [`ErrorKind::Malformed`] are final.
    pub async fn recv(&self) -> Result<Change<K, V>> {
        let grows = self.can_grow;
        Ok(match self.follower.recv().await? {
            Event::Snapshot { version, entries } => {
                let entries = entries.iter().map(|(k, v)| Ok((read(k, grows)?, read(v, grows)?)));
                Change::Snapshot { version, entries: entries.collect::<Result<_>>()? }
            }
            Event::Change { version, key, value: Some(value) } => {
                Change::Insert { version, key: read(&key, grows)?, value: read(&value, grows)? }
            }
            Event::Change { version, key, value: None } => {
                Change::Remove { version, key: read(&key, grows)? }
            }
            Event::Item { .. } => unreachable!("a map has no items"),
        })
    }
}

/// Makes records of one entry.
pub(crate) type Records<T> = fn(&[u8], &[u8]) -> Result<Vec<T>>;

/// The records in a service's map: those that are there, then each new or changed one. After a
/// new snapshot (see [`Change::Snapshot`]) all come again. Removals are not reported.
pub struct Updates<T> {
    follower: Follower,
    records: Records<T>,
    unread: Mutex<VecDeque<T>>,
}

impl<T> Updates<T> {
    pub(crate) async fn open<K, V>(map: Map<K, V>, records: Records<T>) -> Result<Self> {
        let follower = Follower::open(&map.0, false, None).await?;
        Ok(Self { follower, records, unread: Mutex::default() })
    }

    /// The next record. It is safe to cancel.
    pub async fn recv(&self) -> Result<T> {
        let unread = || self.unread.lock().unwrap_or_else(PoisonError::into_inner);
        loop {
            if let Some(record) = unread().pop_front() {
                return Ok(record);
            }
            let entries = match self.follower.recv().await? {
                Event::Snapshot { entries, .. } => entries,
                Event::Change { key, value: Some(value), .. } => vec![(key, value)],
                _ => continue,
            };
            for (key, value) in entries {
                unread().extend((self.records)(&key, &value)?);
            }
        }
    }

    /// As [`Watch::current`].
    pub async fn current(&self, timeout: Duration) -> Result<()> {
        self.follower.current(Instant::now() + timeout).await
    }

    /// The same as [`recv`](Self::recv), but any error ends it with `None`, and is kept for
    /// [`error`](Self::error).
    pub async fn next(&self) -> Option<T> {
        self.follower.or_end(self.recv().await)
    }

    /// Why it has ended.
    pub fn error(&self) -> Option<Error> {
        self.follower.error()
    }
}
