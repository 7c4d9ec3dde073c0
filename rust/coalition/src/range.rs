//! Ranges of an ordered map, read without a copy.

use serde::Deserialize;

use crate::agent::Completion;
use crate::datum::{decode, encode, read};
use crate::{Datum, File, Map, Result, UniqueId, sys};

// enum mk_range_cut
const PREFIX: u8 = 0;
const FROM: u8 = 1;
const AFTER: u8 = 2;
const BEFORE: u8 = 4;

/// Which entries of an ordered map to read. Each bound narrows it further.
///
/// A bound is a key, or for a struct a tuple of its leading fields.
///
/// ```
/// let newest = coalition::Range::all().prefix(&("alice".to_string(),)).reverse().limit(10);
/// ```
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct Range {
    cuts: Vec<Result<Vec<u8>>>,
    /// The encoded key at which the previous page ended.
    last: Option<Vec<u8>>,
    reverse: bool,
    limit: u32,
}

impl Range {
    /// The whole map, in ascending order.
    pub fn all() -> Self {
        Self::default()
    }

    fn cut(mut self, cut: u8, bound: &impl Datum) -> Self {
        self.cuts.push(bound.to_bytes().map(|bound| [&[cut], &*bound].concat()));
        self
    }

    /// Only keys that start with this text or these bytes, or have these leading fields.
    pub fn prefix(self, prefix: &impl Datum) -> Self {
        self.cut(PREFIX, prefix)
    }

    /// Only this key and higher ones.
    pub fn from(self, key: &impl Datum) -> Self {
        self.cut(FROM, key)
    }

    /// Only keys higher than this one.
    pub fn above(self, key: &impl Datum) -> Self {
        self.cut(AFTER, key)
    }

    /// Only keys lower than this one.
    pub fn below(self, key: &impl Datum) -> Self {
        self.cut(BEFORE, key)
    }

    /// The highest key first.
    pub fn reverse(self) -> Self {
        Self { reverse: true, ..self }
    }

    /// At most this many entries in a page; 0 is no limit. A page never has more than 4,096
    /// entries, or much more than 256 KiB.
    pub fn limit(self, limit: u32) -> Self {
        Self { limit, ..self }
    }

    pub(crate) fn query(&self) -> Result<Vec<u8>> {
        let onwards = if self.reverse { BEFORE } else { AFTER };
        let rest = self.last.iter().map(|key| Ok([&[onwards], &**key].concat()));
        let cuts: Vec<Vec<u8>> = self.cuts.iter().cloned().chain(rest).collect::<Result<_>>()?;
        encode(&(self.reverse, self.limit, cuts))
    }
}

/// The first entries of a [`Range`], at one version. None between them is left out.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Page<K, V> {
    /// In the range's direction.
    pub entries: Vec<(K, V)>,
    /// The rest of the range, if it has more entries. Its page may be of a later version, unless
    /// both are read in a [`ReadTransaction`](crate::ReadTransaction). [`Map::scan`] does that.
    pub next: Option<Range>,
    /// The map's version.
    pub version: u64,
    /// The committee's time at that version, in unix milliseconds.
    pub time_ms: u64,
}

/// What a valid proof says of a range. Compare `surface` with what you asked for.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct ProvenPage<K, V> {
    /// The component.
    pub stable_id: UniqueId,
    /// The id of the map.
    pub surface: UniqueId,
    /// The deployment that signed.
    pub deployment: UniqueId,
    /// Later writes are invisible to a proof.
    pub page: Page<K, V>,
}

#[derive(Deserialize)]
pub(crate) struct EncodedPage {
    entries: Vec<(Vec<u8>, Vec<u8>)>,
    more: bool,
    version: u64,
    time_ms: u64,
    pub(crate) proof: Vec<u8>,
}

impl EncodedPage {
    pub(crate) fn decode<K: Datum, V: Datum>(
        &self,
        of: &Range,
        can_grow: bool,
    ) -> Result<Page<K, V>> {
        let entries = self.entries.iter().map(|(k, v)| Ok((K::from_bytes(k)?, read(v, can_grow)?)));
        let last = self.entries.last().map(|(key, _)| key.clone());
        Ok(Page {
            entries: entries.collect::<Result<_>>()?,
            next: self.more.then(|| Range { last, ..of.clone() }),
            version: self.version,
            time_ms: self.time_ms,
        })
    }
}

impl<K: Datum, V: Datum> Map<K, V> {
    async fn read_page(&self, range: &Range, with_proof: bool) -> Result<EncodedPage> {
        let (spec, query) = (self.0.spec.clone(), range.query()?);
        // SAFETY: request() gives an open bond, on its thread, and keeps the spec until the end.
        let begin = move |b, c: Completion| unsafe {
            let (s, p, n) = (spec.raw(), query.as_ptr(), query.len());
            sys::mkf_range_begin(b, s, p, n, with_proof, c.timeout_ms, c.done, c.arg, c.err)
        };
        decode(&self.0.bond.request(begin).await?)
    }

    /// Reads one page of an ordered map, as fresh as [`get`](Self::get). It fails for a plain map.
    pub async fn range(&self, range: &Range) -> Result<Page<K, V>> {
        self.read_page(range, false).await?.decode(range, self.0.bond.can_grow)
    }

    /// A proof of that page, for [`File::check_range`]. It reveals the keys next to the page.
    pub async fn prove_range(&self, range: &Range) -> Result<Vec<u8>> {
        Ok(self.read_page(range, true).await?.proof)
    }
}

impl File {
    /// Verifies that a proof of [`Map::prove_range`] is the first page of this range. It needs no
    /// network.
    pub fn check_range<K: Datum, V: Datum>(
        &self,
        proof: &[u8],
        range: &Range,
    ) -> Result<ProvenPage<K, V>> {
        type Unused = (String, String, u64, Option<Vec<u8>>, Option<Vec<u8>>);
        let (query, mut proven) = (range.query()?, sys::Bytes::NONE);
        // SAFETY: the file is open, and the proof and the query outlive the call.
        sys::check(|err| unsafe {
            let (p, n, q, any) = (proof.as_ptr(), proof.len(), query.as_ptr(), std::ptr::null());
            sys::mkf_file_check_range(self.raw(), p, n, any, q, query.len(), 0, 0, &mut proven, err)
        })?;
        // SAFETY: on success the result is given to us.
        let proven = unsafe { proven.take() };
        let (stable_id, surface, deployment, _, page): (_, _, _, Unused, EncodedPage) =
            decode(&proven)?;
        self.check_types::<K, V>(stable_id, surface)?;
        let page = page.decode(range, self.can_grow(stable_id))?;
        Ok(ProvenPage { stable_id, surface, deployment, page })
    }
}
