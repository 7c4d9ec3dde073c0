//! All entries of a range, fetched page by page.

use std::{fmt, vec};

use crate::agent::{Completion, Handle, Local};
use crate::datum::decode;
use crate::range::EncodedPage;
use crate::warning::warn;
use crate::{Datum, Map, Page, Range, ReadTransaction, Result, sys};

enum Source {
    /// Before the first page of [`Map::scan`], and after the last page of any scan.
    Idle,
    Own(Handle<sys::Scan>),
    Transaction(ReadTransaction),
}

/// The entries of a [`Range`], whose `limit` is the size of a page here. It holds its read
/// transaction until it has the last page, or is dropped.
#[must_use]
pub struct Scan<K, V> {
    map: Map<K, V>,
    source: Source,
    rest: Option<Range>,
    ready: vec::IntoIter<(K, V)>,
    first_version: Option<u64>,
    changed: bool,
}

impl<K: Datum, V: Datum> Map<K, V> {
    /// Reads all of a range in a read transaction of its own. If the members cannot hold one, it
    /// goes on without it; see [`Scan::changed`]. [`ReadTransaction::scan`] would fail instead.
    pub fn scan(&self, range: Range) -> Scan<K, V> {
        Scan::new(self, Source::Idle, range)
    }
}

impl ReadTransaction {
    /// All of a range at that entry.
    pub fn scan<K: Datum, V: Datum>(&self, map: &Map<K, V>, range: Range) -> Scan<K, V> {
        Scan::new(map, Source::Transaction(self.clone()), range)
    }
}

impl<K: Datum, V: Datum> Scan<K, V> {
    fn new(map: &Map<K, V>, source: Source, range: Range) -> Self {
        let (map, rest, ready) = (map.clone(), Some(range), Vec::new().into_iter());
        Self { map, source, rest, ready, first_version: None, changed: false }
    }

    /// The next entry, or `None` after the last. After an error or a dropped future, the next call
    /// continues at the same place.
    pub async fn next(&mut self) -> Result<Option<(K, V)>> {
        while let (0, Some(range)) = (self.ready.len(), self.rest.clone()) {
            let page = match &self.source {
                Source::Idle => {
                    self.source = Source::Own(open(&self.map).await?);
                    continue;
                }
                Source::Own(handle) => self.read_own(handle.clone(), &range).await?,
                Source::Transaction(read) => read.range(&self.map, &range).await?,
            };
            (self.ready, self.rest) = (page.entries.into_iter(), page.next);
            if self.rest.is_none() {
                self.source = Source::Idle;
            }
        }
        Ok(self.ready.next())
    }

    /// Whether its pages so far are of different versions, so that a sum over them can be wrong.
    /// A warning then goes to standard error too.
    pub fn changed(&self) -> bool {
        self.changed
    }

    async fn read_own(&mut self, handle: Handle<sys::Scan>, range: &Range) -> Result<Page<K, V>> {
        let (bond, query) = (&self.map.0.bond, range.query()?);
        // SAFETY: this is the agent's thread, and request() keeps the handle until the end.
        let begin = move |on: &Local, c: Completion| unsafe {
            let (p, n) = (query.as_ptr(), query.len());
            sys::mkf_scan_begin(handle.get(on), p, n, c.timeout_ms, c.done, c.arg, c.err)
        };
        let (page, why): (EncodedPage, Vec<u8>) =
            decode(&bond.agent().request(bond.timeout, begin).await?)?;
        let page = page.decode(range, bond.can_grow)?;
        let first = *self.first_version.get_or_insert(page.version);
        if page.version != first && !self.changed {
            self.changed = true;
            warn(&format!(
                "a map of {} changed from version {first} to {} during a scan, so its entries are \
                 not of one moment: {}",
                bond.component().label,
                page.version,
                String::from_utf8_lossy(&why)
            ));
        }
        Ok(page)
    }
}

async fn open<K, V>(map: &Map<K, V>) -> Result<Handle<sys::Scan>> {
    let (bond, spec) = (&map.0.bond, map.0.spec.clone());
    let (agent, held) = (bond.agent().clone(), bond.handle.clone());
    // SAFETY: call() gives an open bond, on its thread. The handle keeps the bond and the spec.
    let new = move |_: &Local, b| unsafe {
        let scan = sys::mkf_scan_new(b, spec.raw());
        Ok(Handle::new(agent, scan, sys::mkf_scan_close, (held, spec)))
    };
    bond.call(new).await
}

impl<K, V> fmt::Debug for Scan<K, V> {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_struct("Scan").field("rest", &self.rest).finish_non_exhaustive()
    }
}
