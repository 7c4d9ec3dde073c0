//! Several keys, ranges and maps as they were at one entry of the log.

use std::collections::BTreeMap;
use std::ffi::c_int;
use std::fmt;
use std::sync::Arc;

use serde::Deserialize;

use crate::agent::{Completion, Handle, Local};
use crate::datum::{decode, read};
use crate::range::EncodedPage;
use crate::{Bond, Datum, Error, ErrorKind, File, Map, Page, Range, Result, UniqueId, sys};

#[derive(Deserialize)]
struct Moment {
    entry: u64,
    time_ms: u64,
    proof: Vec<u8>,
    versions: Vec<(UniqueId, u64)>,
}

/// Reads the maps of one component at one entry of its log. Clones share it, and it ends when the
/// last is dropped.
///
/// Members hold it for a minute after its last read, and for ten minutes at most. They can end it
/// earlier. A read then fails with the cause `"transaction_ended"`; it never gives another version.
///
/// ```no_run
/// # async fn example(bank: coalition::Bond) -> coalition::Result<()> {
/// let checking = bank.map::<u32, u64>("checking")?;
/// let savings = bank.map::<u32, u64>("savings")?;
/// let read = bank.read().await?;
/// let mut total = read.get(&savings, &7).await?.unwrap_or(0);
/// let mut accounts = read.scan(&checking, coalition::Range::all());
/// while let Some((_, balance)) = accounts.next().await? {
///     total += balance;
/// }
/// # Ok(()) }
/// ```
#[derive(Clone)]
pub struct ReadTransaction {
    handle: Handle<sys::Read>,
    bond: Bond,
    moment: Arc<Moment>,
}

/// What a valid proof says of a read transaction. The proof of an entry or a page is of this moment
/// if it has the same `deployment`, and the version that `versions` has for its `surface`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProvenRead {
    /// The component.
    pub stable_id: UniqueId,
    /// The deployment that signed.
    pub deployment: UniqueId,
    /// The entry of the log.
    pub entry: u64,
    /// The committee's time at that entry, in unix milliseconds.
    pub time_ms: u64,
    /// The version that each collection had, by its surface id.
    pub versions: BTreeMap<UniqueId, u64>,
}

impl Bond {
    /// Begins a read transaction. It includes every write that was acknowledged before.
    pub async fn read(&self) -> Result<ReadTransaction> {
        self.begin_read(false).await
    }

    /// The same, with a [`proof`](ReadTransaction::proof) of its moment.
    pub async fn read_with_proof(&self) -> Result<ReadTransaction> {
        self.begin_read(true).await
    }

    async fn begin_read(&self, with_proof: bool) -> Result<ReadTransaction> {
        let (agent, bond) = (self.agent().clone(), self.handle.clone());
        // SAFETY: call() gives an open bond, on its thread, and the handle keeps it open.
        let new = move |_: &Local, b| unsafe {
            Ok(Handle::new(agent, sys::mkf_read_new(b), sys::mkf_read_close, bond))
        };
        let handle = self.call(new).await?;
        let held = handle.clone();
        // SAFETY: this is the agent's thread, and request() keeps the handle until the end.
        let begin = move |on: &Local, c: Completion| unsafe {
            sys::mkf_read_begin(held.get(on), with_proof, c.timeout_ms, c.done, c.arg, c.err)
        };
        let moment = Arc::new(decode(&self.agent().request(self.timeout, begin).await?)?);
        Ok(ReadTransaction { handle, bond: self.clone(), moment })
    }
}

impl ReadTransaction {
    /// The entry of the log that it reads.
    pub fn entry(&self) -> u64 {
        self.moment.entry
    }

    /// The committee's time at that entry, in unix milliseconds.
    pub fn time_ms(&self) -> u64 {
        self.moment.time_ms
    }

    /// For [`File::check_read`], if it was begun with [`Bond::read_with_proof`].
    pub fn proof(&self) -> Option<&[u8]> {
        Some(&*self.moment.proof).filter(|proof| !proof.is_empty())
    }

    /// The version that a map had at that entry. Like every read, it fails for a map of another
    /// component.
    pub fn version<K: Datum, V: Datum>(&self, map: &Map<K, V>) -> Result<u64> {
        let found = self.moment.versions.iter().find(|(id, _)| *id == map.id());
        found.map(|&(_, version)| version).ok_or_else(|| {
            let label = &self.bond.component().label;
            Error::new(
                ErrorKind::NotFound,
                format!("this read transaction of {label} has no such map"),
            )
        })
    }

    async fn request<K: Datum, V: Datum>(
        &self,
        map: &Map<K, V>,
        begin: impl Fn(*mut sys::Read, *const sys::Surface, Completion) -> c_int + Send + Sync + 'static,
    ) -> Result<Vec<u8>> {
        self.version(map)?;
        let (handle, spec) = (self.handle.clone(), map.0.spec.clone());
        let begin = move |on: &Local, c| begin(handle.get(on), spec.raw(), c);
        self.bond.agent().request(self.bond.timeout, begin).await
    }

    /// The proof if it is wanted, and the value.
    async fn look_up<K: Datum, V: Datum>(
        &self,
        map: &Map<K, V>,
        key: Vec<u8>,
        with_proof: bool,
    ) -> Result<(Vec<u8>, Option<Vec<u8>>)> {
        // SAFETY: request() gives an open transaction, on its thread, and keeps the spec until the end.
        let begin = move |r, s, c: Completion| unsafe {
            let (p, n) = (key.as_ptr(), key.len());
            sys::mkf_read_lookup_begin(r, s, p, n, with_proof, c.timeout_ms, c.done, c.arg, c.err)
        };
        decode(&self.request(map, begin).await?)
    }

    /// [`Map::get`] at that entry.
    pub async fn get<K: Datum, V: Datum>(&self, map: &Map<K, V>, key: &K) -> Result<Option<V>> {
        let (_, value) = self.look_up(map, key.to_bytes()?, false).await?;
        value.map(|value| read(&value, self.bond.can_grow)).transpose()
    }

    /// [`Map::prove`] at that entry.
    pub async fn prove<K: Datum, V: Datum>(&self, map: &Map<K, V>, key: &K) -> Result<Vec<u8>> {
        Ok(self.look_up(map, key.to_bytes()?, true).await?.0)
    }

    async fn read_page<K: Datum, V: Datum>(
        &self,
        map: &Map<K, V>,
        range: &Range,
        with_proof: bool,
    ) -> Result<EncodedPage> {
        let query = range.query()?;
        // SAFETY: request() gives an open transaction, on its thread, and keeps the spec until the end.
        let begin = move |r, s, c: Completion| unsafe {
            let (p, n) = (query.as_ptr(), query.len());
            sys::mkf_read_range_begin(r, s, p, n, with_proof, c.timeout_ms, c.done, c.arg, c.err)
        };
        decode(&self.request(map, begin).await?)
    }

    /// [`Map::range`] at that entry.
    pub async fn range<K: Datum, V: Datum>(
        &self,
        map: &Map<K, V>,
        range: &Range,
    ) -> Result<Page<K, V>> {
        self.read_page(map, range, false).await?.decode(range, self.bond.can_grow)
    }

    /// [`Map::prove_range`] at that entry.
    pub async fn prove_range<K: Datum, V: Datum>(
        &self,
        map: &Map<K, V>,
        range: &Range,
    ) -> Result<Vec<u8>> {
        Ok(self.read_page(map, range, true).await?.proof)
    }
}

impl fmt::Debug for ReadTransaction {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_tuple("ReadTransaction").field(&self.bond).field(&self.entry()).finish()
    }
}

impl File {
    /// Verifies a [`ReadTransaction::proof`]. It needs no network.
    pub fn check_read(&self, proof: &[u8]) -> Result<ProvenRead> {
        let p = self.verify_answer(proof)?;
        if !p.is_read {
            let text = "it is the proof of a query's answer, which check_answer() verifies";
            return Err(Error::new(ErrorKind::Refused, text));
        }
        Ok(ProvenRead {
            stable_id: p.stable_id,
            deployment: p.deployment,
            entry: p.entry,
            time_ms: p.time_ms,
            versions: p.versions.into_iter().map(|(id, _, version)| (id, version)).collect(),
        })
    }
}
