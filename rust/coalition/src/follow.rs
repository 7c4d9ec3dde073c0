//! Carries a follower's callbacks to whoever reads them, and pauses it when the reader lags.

use std::ffi::{CString, c_int};
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};
use std::sync::{Arc, Mutex, OnceLock, PoisonError};
use std::time::Instant;

use async_channel::{Receiver, Sender};

use crate::agent::{Agent, Handle, Local, stopped};
use crate::bond::BoundSurface;
use crate::{Error, ErrorKind, Result, sys};

/// With so many events unread the follower pauses; at a quarter of it, it resumes.
const UNREAD_MAX: usize = 1024;

pub type Entries = Vec<(Vec<u8>, Vec<u8>)>;

pub enum Event {
    Item { index: u64, lost: u64, at: Instant, cursor: Vec<u8>, value: Vec<u8> },
    Snapshot { version: u64, entries: Entries },
    Change { version: u64, key: Vec<u8>, value: Option<Vec<u8>> },
}

struct Shared {
    events: Sender<Event>,
    paused: AtomicBool,
    error: OnceLock<Error>,
    /// What belongs to the next event: items lost before it, and the entries of a snapshot.
    gathered: Mutex<(u64, Entries)>,
}

impl Shared {
    fn new() -> (Arc<Self>, Receiver<Event>) {
        let (sender, events) = async_channel::unbounded();
        let shared = Arc::new(Self {
            events: sender,
            paused: AtomicBool::new(false),
            error: OnceLock::new(),
            gathered: Mutex::default(),
        });
        (shared, events)
    }

    /// The kinds are those of `enum mkf_event_kind`. False pauses.
    fn take(&self, kind: c_int, number: u64, key: Vec<u8>, value: Vec<u8>) -> bool {
        let (lost, entries) = &mut *self.gathered.lock().unwrap_or_else(PoisonError::into_inner);
        let event = match kind {
            0 => {
                let (lost, at) = (std::mem::take(lost), Instant::now());
                Event::Item { index: number, lost, at, cursor: key, value }
            }
            1 => {
                *lost += number;
                return true;
            }
            2 => {
                entries.push((key, value));
                return true;
            }
            3 => Event::Snapshot { version: number, entries: std::mem::take(entries) },
            4 => Event::Change { version: number, key, value: Some(value) },
            5 => Event::Change { version: number, key, value: None },
            _ => return true,
        };
        // The flag goes before the event, so that the reader sees it at this event at the latest.
        let pause = self.events.len() >= UNREAD_MAX || self.events.is_closed();
        self.paused.fetch_or(pause, SeqCst);
        let _ = self.events.try_send(event);
        !pause
    }

    fn end(&self, why: Error) {
        let _ = self.error.set(why);
        self.events.close();
    }
}

unsafe extern "C" fn on_event(
    arg: sys::Arg,
    kind: c_int,
    number: u64,
    key: sys::Bytes,
    value: sys::Bytes,
) -> bool {
    // SAFETY: the follower's handle keeps `Shared` until it is closed. The bytes are lent.
    let (shared, key, bytes) = unsafe { (&*arg.cast::<Shared>(), key.to_vec(), value.to_vec()) };
    if kind < 0 {
        // SAFETY: with an error, the value is its line.
        shared.end(unsafe { Error::from_line(kind, &bytes, value.p) });
        return true;
    }
    shared.take(kind, number, key, bytes)
}

#[derive(Clone)]
enum Source {
    Committee(Handle<sys::Follower>),
    Producer(Handle<sys::Consumer>),
}

impl Source {
    fn agent(&self) -> &Arc<Agent> {
        match self {
            Self::Committee(handle) => handle.agent(),
            Self::Producer(handle) => handle.agent(),
        }
    }

    fn is_placed(&self, on: &Local) -> bool {
        // SAFETY: a handle gives an open object, on its thread. The cursor is still lent.
        unsafe {
            match self {
                Self::Committee(handle) => sys::mkf_follower_placed(handle.get(on)),
                Self::Producer(handle) => {
                    let mut cursor = sys::Bytes::NONE;
                    sys::mkf_consumer_cursor(handle.get(on), &mut cursor);
                    !cursor.to_vec().is_empty()
                }
            }
        }
    }

    fn is_current(&self, on: &Local) -> bool {
        // SAFETY: a handle gives an open object, on its thread.
        matches!(self, Self::Committee(map) if unsafe { sys::mkf_follower_current(map.get(on)) })
    }

    fn resume(&self, on: &Local) {
        // SAFETY: a handle gives an open object, on its thread.
        unsafe {
            match self {
                Self::Committee(handle) => sys::mkf_follower_resume(handle.get(on)),
                Self::Producer(handle) => sys::mkf_consumer_resume(handle.get(on)),
            }
        }
    }
}

pub struct Follower {
    source: Source,
    shared: Arc<Shared>,
    events: Receiver<Event>,
}

impl Follower {
    pub async fn open(
        surface: &BoundSurface,
        newest: bool,
        after: Option<CString>,
    ) -> Result<Self> {
        let (shared, events) = Shared::new();
        let borrowed = (surface.clone(), shared.clone());
        let open = move |_: &Local, bond| {
            let (spec, arg) = (borrowed.0.spec.raw(), Arc::as_ptr(&borrowed.1).cast_mut().cast());
            let (agent, after) = (borrowed.0.bond.agent().clone(), sys::or_null(&after));
            // SAFETY: this is the bond's thread. The handle keeps the bond, the spec and `Shared`.
            unsafe {
                let follower = sys::make(|ret, err| {
                    sys::mkf_follower_open(
                        bond,
                        ret,
                        spec,
                        newest.into(),
                        after,
                        on_event,
                        arg,
                        err,
                    )
                })?;
                Ok(Handle::new(agent, follower, sys::mkf_follower_close, borrowed))
            }
        };
        Ok(Self { source: Source::Committee(surface.bond.call(open).await?), shared, events })
    }

    /// Follows a producer.
    ///
    /// # Safety
    ///
    /// `consumer` was opened on this agent in this job, and nothing else closes it.
    pub unsafe fn of_consumer(agent: Arc<Agent>, consumer: *mut sys::Consumer) -> Self {
        let (shared, events) = Shared::new();
        // SAFETY: the caller's promise. The handle keeps `Shared`.
        let handle = unsafe {
            sys::mkf_consumer_follow(consumer, on_event, Arc::as_ptr(&shared).cast_mut().cast());
            Handle::new(agent, consumer, sys::mkf_consumer_close, shared.clone())
        };
        Self { source: Source::Producer(handle), shared, events }
    }

    /// Waits until the other side has said where a stream begins for us.
    pub async fn placed(&self, deadline: Instant) -> Result<()> {
        let (source, shared) = (self.source.clone(), self.shared.clone());
        let placed =
            move |on: &Local| (shared.events.is_closed() || source.is_placed(on)).then_some(());
        let placed = self.source.agent().poll(deadline, placed).await?;
        match self.error() {
            Some(why) => Err(why),
            None => {
                placed.ok_or_else(|| Error::new(ErrorKind::TimedOut, "no member served the stream"))
            }
        }
    }

    /// Waits until a member serves the map. A follower that has paused is resumed by `recv()`.
    pub async fn current(&self, deadline: Instant) -> Result<()> {
        let (source, shared) = (self.source.clone(), self.shared.clone());
        let settled = move |on: &Local| {
            let waits = !shared.events.is_closed() && !shared.paused.load(SeqCst);
            let is_current = source.is_current(on);
            (is_current || !waits).then_some(is_current)
        };
        let why = match (self.source.agent().poll(deadline, settled).await?, self.error()) {
            (_, Some(why)) => return Err(why),
            (Some(true), None) => return Ok(()),
            (Some(false), None) => "too many changes are unread; call recv() to catch up",
            (None, None) => "no member has confirmed the map; see `coalition status`",
        };
        Err(Error::new(ErrorKind::Stale, why))
    }

    /// Cancel-safe. After the last event it gives the error that ended the follower.
    pub async fn recv(&self) -> Result<Event> {
        let event = self.events.recv().await.map_err(|_| self.error().unwrap_or_else(stopped))?;
        if self.events.len() <= UNREAD_MAX / 4 && self.shared.paused.swap(false, SeqCst) {
            let source = self.source.clone();
            self.source.agent().post(move |on| source.resume(on));
        }
        Ok(event)
    }

    /// For `next()`, which has no way to report an error: it ends the follower, and is kept.
    pub fn or_end<T>(&self, result: Result<T>) -> Option<T> {
        let why = match result {
            Ok(value) => return Some(value),
            Err(why) => why,
        };
        self.shared.end(why);
        while self.events.try_recv().is_ok() {}
        None
    }

    pub fn error(&self) -> Option<Error> {
        self.shared.error.get().cloned()
    }
}
