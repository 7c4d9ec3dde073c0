//! A committee's streams: ordered items that a majority has certified.

use std::ffi::CString;
use std::fmt;
use std::marker::PhantomData;
use std::str::FromStr;
use std::time::Instant;

use serde::{Deserialize, Serialize};

use crate::bond::BoundSurface;
use crate::datum::{decode, encode, read};
use crate::follow::{Event, Follower};
use crate::tickets::Filter;
use crate::{Datum, Error, ErrorKind, Result, SurfaceKind, UniqueId, sys};

const OP_APPEND: u8 = 19;
/// Of one command. The bytes leave room in its 256 KiB for the lengths and the surface's name.
const APPEND_ITEMS_MAX: usize = 128;
const APPEND_BYTES_MAX: usize = 192 << 10;

/// The id of a stream.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub struct StreamId(pub UniqueId);

impl StreamId {
    /// From the component's stable id, the stream's name, and the hash of its layout.
    pub const fn derive(stable_id: UniqueId, name: &str, schema: &UniqueId) -> Self {
        Self(SurfaceKind::Stream.id(stable_id, name, schema))
    }
}

impl fmt::Display for StreamId {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "the stream {}", self.0)
    }
}

/// A position in a stream. Save its text after handling an item, and resume there in any process.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cursor(String);

impl Cursor {
    /// The hash of the commit that it follows, by which an [`EvidencePointer`](crate::EvidencePointer)
    /// cites that item.
    pub fn commit(&self) -> Option<UniqueId> {
        self.0.rsplit(':').next()?.parse().ok()
    }
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl FromStr for Cursor {
    type Err = Error;

    /// White space around it is ignored. Subscribing checks the rest.
    fn from_str(text: &str) -> Result<Self> {
        match text.trim() {
            text if text.starts_with("feed:") || text.starts_with("stream:") => {
                Ok(Self(text.into()))
            }
            _ => Err(Error::new(ErrorKind::Malformed, "this is not the cursor of a stream")),
        }
    }
}

/// Where a subscription begins.
#[derive(Clone, Debug)]
pub enum Start {
    /// At the oldest item that the members retain.
    Oldest,
    /// At the first item that is certified after `subscribe` returns, or a little before.
    Newest,
    /// After an item that was read before.
    After(Cursor),
}

impl Start {
    /// Whether it is the newest item, and the cursor.
    pub(crate) fn arguments(self) -> Result<(bool, Option<CString>)> {
        Ok(match self {
            Self::After(cursor) => (false, Some(sys::text(cursor.0)?)),
            start => (matches!(start, Self::Newest), None),
        })
    }
}

/// An item with its position.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Item<T> {
    /// The item.
    pub value: T,
    /// It counts from 1 within one deployment, or one run of a [`Producer`](crate::Producer).
    pub index: u64,
    /// How many items before it were no longer retained.
    pub lost: u64,
    /// The position after it.
    pub cursor: Cursor,
    /// When it arrived in this process.
    pub received: Instant,
}

/// The result of [`Stream::append_after`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Appended {
    /// False: the stream had another version, and nothing was appended.
    pub succeeded: bool,
    /// The stream's version afterwards, which is the index of its last item.
    pub version: u64,
}

/// A stream of a bound component. Only those of a `[[surface]]` in an organism file take appends.
#[derive(Debug)]
pub struct Stream<T>(pub(crate) BoundSurface, PhantomData<fn() -> T>);

impl<T> Clone for Stream<T> {
    fn clone(&self) -> Self {
        Self(self.0.clone(), PhantomData)
    }
}

impl<T: Datum> Stream<T> {
    pub(crate) fn new(surface: BoundSurface) -> Self {
        Self(surface, PhantomData)
    }

    /// Its id.
    pub fn id(&self) -> StreamId {
        StreamId(self.0.id)
    }

    /// Follows it.
    pub async fn subscribe(&self, start: Start) -> Result<Subscription<T>> {
        let (newest, after) = start.arguments()?;
        let follower = Follower::open(&self.0, newest, after).await?;
        if newest {
            follower.placed(Instant::now() + self.0.bond.timeout).await?;
        }
        Ok(Subscription { can_grow: self.0.bond.can_grow, ..Subscription::new(follower) })
    }

    /// Appends an item, and gives its index once it is certified.
    pub async fn append(&self, item: &T) -> Result<u64> {
        self.append_all(std::slice::from_ref(item)).await
    }

    /// Appends items in order, and gives the index of the last. They go in batches of up to 128, so
    /// others' items may come between, and a failure may leave the first batches appended.
    pub async fn append_all(&self, items: &[T]) -> Result<u64> {
        let items: Vec<_> = items.iter().map(T::to_bytes).collect::<Result<_>>()?;
        let mut rest = &items[..];
        loop {
            let mut bytes = 0;
            let fitting = rest.iter().take(APPEND_ITEMS_MAX).take_while(|item| {
                bytes += item.len();
                bytes <= APPEND_BYTES_MAX
            });
            let (batch, later) = rest.split_at(fitting.count().max(1).min(rest.len()));
            let written = self.0.write(encode(&(OP_APPEND, batch))?, None).await?;
            let (version, _changed): (u64, bool) = decode(&written)?;
            if later.is_empty() {
                return Ok(version);
            }
            rest = later;
        }
    }

    /// Appends up to 128 items at once if the stream has exactly this version. It can be repeated
    /// after a timeout or a crash without appending anything twice.
    pub async fn append_after(&self, version: u64, items: &[T]) -> Result<Appended> {
        type Step = (u64, bool, u64, Option<Vec<u8>>);
        let items: Vec<_> = items.iter().map(T::to_bytes).collect::<Result<_>>()?;
        let result = self.0.write(encode(&(OP_APPEND, items))?, Some(version)).await?;
        match decode::<(bool, Vec<Step>)>(&result)? {
            (succeeded, steps) if steps.len() == 1 => {
                Ok(Appended { succeeded, version: steps[0].0 })
            }
            _ => Err(Error::new(ErrorKind::Malformed, "the answer is of another transaction")),
        }
    }

    /// The index of its last item. This appends nothing, but needs the right to.
    pub async fn version(&self) -> Result<u64> {
        self.append_all(&[]).await
    }
}

/// The items of a stream, in order and verified. A reader that lags holds the member back, and
/// loses only what is no longer retained. While no member can be reached it waits.
pub struct Subscription<T> {
    follower: Follower,
    filter: Filter,
    can_grow: bool,
    item: PhantomData<fn() -> T>,
}

impl<T: Datum> Subscription<T> {
    pub(crate) fn new(follower: Follower) -> Self {
        Self { follower, filter: Filter::default(), can_grow: false, item: PhantomData }
    }

    pub(crate) fn filtered(self, filter: Filter) -> Self {
        Self { filter, ..self }
    }

    /// The next item with its position. It is safe to cancel, as in `select!`.
    ///
    /// An item that is no `T` gives [`ErrorKind::Malformed`], and the next call goes on after it.
    /// Other errors, such as a refusal or a retirement, are final.
    pub async fn recv(&self) -> Result<Item<T>> {
        let mut lost_before = 0;
        loop {
            if let Event::Item { index, lost, at, cursor, value } = self.follower.recv().await? {
                let value: T = read(&value, self.can_grow)?;
                lost_before += lost;
                if self.filter.admits(&value)? {
                    let cursor = Cursor(String::from_utf8_lossy(&cursor).into());
                    return Ok(Item { value, index, lost: lost_before, cursor, received: at });
                }
            }
        }
    }

    /// The next item alone. Any error ends it with `None`, and is kept for [`error`](Self::error).
    pub async fn next(&self) -> Option<T> {
        self.follower.or_end(self.recv().await).map(|item| item.value)
    }

    /// Why it has ended.
    pub fn error(&self) -> Option<Error> {
        self.follower.error()
    }
}

impl<T> fmt::Debug for Subscription<T> {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_struct("Subscription").finish_non_exhaustive()
    }
}
