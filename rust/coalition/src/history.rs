//! Past commands and changes, from the hosts that keep a journal or from a copy of one.

use std::collections::VecDeque;
use std::path::Path;
use std::time::Duration;
use std::{fmt, ptr};

use serde::Deserialize;

use crate::agent::{Completion, Handle, Local, milliseconds};
use crate::datum::decode;
use crate::query::Reply;
use crate::warning::warn_once;
use crate::{Bond, Datum, Error, ErrorKind, File, PeerId, Raw, Result, UniqueId, sys};

const WAIT_MS: u32 = 5000;
const RETRY: Duration = Duration::from_secs(1);

/// What a history lists. By default that is every command from the beginning to the present.
#[derive(Clone, Debug, Default)]
#[must_use]
pub struct HistoryOptions {
    surface: Option<String>,
    key: Option<Result<Vec<u8>>>,
    after: String,
    follow: bool,
    complete: bool,
    runtime: bool,
}

impl HistoryOptions {
    /// The default.
    pub fn new() -> Self {
        Self::default()
    }

    /// Only the changes of this map or stream.
    pub fn surface(self, name: &str) -> Self {
        Self { surface: Some(name.into()), key: None, ..self }
    }

    /// Only the changes of this key. `K` must be the map's key type.
    pub fn key<K: Datum>(self, map: &str, key: &K) -> Self {
        Self { key: Some(key.to_bytes()), ..self.surface(map) }
    }

    /// Begins after the record that has this cursor.
    pub fn after(self, cursor: &str) -> Self {
        Self { after: cursor.into(), ..self }
    }

    /// Waits for new records, also through outages. It excludes [`complete`](Self::complete).
    pub fn follow(self) -> Self {
        Self { follow: true, ..self }
    }

    /// Proves that nothing is missing, or fails with [`ErrorKind::Stale`].
    pub fn complete(self) -> Self {
        Self { complete: true, ..self }
    }

    /// Includes the members' own commands.
    pub fn runtime(self) -> Self {
        Self { runtime: true, ..self }
    }

    /// # Safety
    ///
    /// `h` is open, and this is its thread.
    unsafe fn select(&self, h: *mut sys::History) -> Result<()> {
        let after = sys::text(&*self.after)?;
        let surface = self.surface.as_deref().map(sys::text).transpose()?;
        let key = self.key.clone().transpose()?;
        let (p, n) = key.as_ref().map_or((ptr::null(), 0), |key| (key.as_ptr(), key.len()));
        // SAFETY: the caller's promise; the arguments outlive the call, which copies them.
        sys::check(|err| unsafe {
            sys::mkf_history_select(
                h,
                after.as_ptr(),
                sys::or_null(&surface),
                p,
                n,
                self.complete,
                err,
            )
        })
    }
}

/// One command with its changes, which are always certified.
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct HistoryRecord {
    /// For [`HistoryOptions::after`]. It holds on every host.
    pub cursor: String,
    /// The committee's time, in unix milliseconds: it was applied no later.
    pub time_ms: u64,
    /// The time that the rules saw, as the host says.
    pub applied_ms: u64,
    /// The deployment that applied it.
    pub deployment: UniqueId,
    /// `None` for a timer, a source or an upgrade, as far as the host says.
    pub command: Option<PastCommand>,
    /// One for each key or item.
    pub changes: Vec<PastChange>,
}

/// A command of a [`HistoryRecord`].
#[derive(Clone, Debug, Deserialize)]
#[non_exhaustive]
pub struct PastCommand {
    /// Whether the sender, the command and the outcome have a receipt. Otherwise they are the
    /// host's word.
    pub certified: bool,
    /// It is a retry, whose changes are in a record that this history has not listed.
    pub repeat: bool,
    /// It is one of the members' own.
    pub runtime: bool,
    /// Who sent it.
    pub sender: PeerId,
    /// With `number`, this identifies it among the sender's commands.
    pub session: u64,
    /// See `session`.
    pub number: u64,
    encoded: Vec<u8>,
    _name: String,
    _arguments: Vec<u8>,
    reply: Reply,
}

impl PastCommand {
    /// The command, as the type that [`Bond::execute`] takes. [`Raw`] fits any.
    pub fn decode<C: Datum>(&self) -> Result<C> {
        C::from_newer_bytes(&self.encoded)
            .or_else(|_| C::from_newer_bytes(&crate::growth::plain_call(&self.encoded)))
    }

    /// Its answer, or its refusal. [`Raw`] fits any answer.
    pub fn answer<A: Datum>(&self) -> Result<A> {
        A::from_newer_bytes(&self.reply.clone().into_result()?)
    }

    /// The error, if the organism declined it.
    pub fn refusal(&self) -> Option<Error> {
        self.answer::<Raw>().err()
    }
}

/// One key or item of a [`HistoryRecord`].
#[derive(Clone, Debug, PartialEq, Eq, Deserialize)]
#[non_exhaustive]
pub struct PastChange {
    /// `"put"`, `"del"`, `"clear"`, `"item"` or `"retire"`.
    pub op: String,
    /// The name of the map or stream.
    pub surface: String,
    /// The map's version, or the item's index.
    pub version: u64,
    /// Whether a receipt ties it to the record's command.
    pub attributed: bool,
    key: Vec<u8>,
    value: Vec<u8>,
}

impl PastChange {
    /// The key that was put or deleted.
    pub fn key<K: Datum>(&self) -> Result<Option<K>> {
        matches!(&*self.op, "put" | "del").then(|| K::from_newer_bytes(&self.key)).transpose()
    }

    /// The value that was put, or the item.
    pub fn value<V: Datum>(&self) -> Result<Option<V>> {
        matches!(&*self.op, "put" | "item").then(|| V::from_newer_bytes(&self.value)).transpose()
    }
}

/// A result of mkf_history_wait().
#[derive(Deserialize)]
struct HistoryPage {
    missing: u64,
    _resumes_ms: u64,
    behind: u64,
    more: bool,
    complete: bool,
    cursor: String,
    warning: String,
    records: Vec<HistoryRecord>,
}

/// The records and gaps that have come and are not yet returned. `options.after` lies behind them.
struct Progress {
    options: HistoryOptions,
    ready: VecDeque<Result<HistoryRecord>>,
    has_begun: bool,
    has_ended: bool,
    had_gap: bool,
}

impl Progress {
    fn new(options: HistoryOptions) -> Self {
        Self { options, ready: VecDeque::new(), has_begun: false, has_ended: false, had_gap: false }
    }

    fn needs_page(&self) -> bool {
        self.ready.is_empty() && !self.has_ended
    }

    fn take(&mut self, page: &[u8]) -> Result<()> {
        let HistoryPage { missing, behind, more, complete, cursor, warning, records, .. } =
            decode(page)?;
        let gap = |text| Err(Error::new(ErrorKind::Stale, text));
        let is_wanted = |r: &HistoryRecord| {
            self.options.runtime || !r.command.as_ref().is_some_and(|c| c.runtime)
        };
        if missing > 0 {
            self.had_gap = true;
            self.ready.push_back(gap(format!(
                "about {missing} commands, changes and reads are in no journal; to accept that, read on"
            )));
        }
        self.ready.extend(records.into_iter().filter(is_wanted).map(Ok));
        if !warning.is_empty() {
            warn_once(&warning);
        }
        self.options.after = cursor;
        (self.has_begun, self.has_ended) = (true, !more && !self.options.follow);
        let late = "the newest commands and changes are in no journal yet";
        if self.has_ended && self.options.complete && !complete && (behind > 0 || !self.had_gap) {
            self.ready.push_back(gap(format!("the history is not complete: {late}; try again")));
        } else if self.has_ended && behind > 0 {
            warn_once(late);
        }
        Ok(())
    }
}

/// Verified records, oldest first.
///
/// ```no_run
/// # async fn example(bank: coalition::Bond) -> coalition::Result<()> {
/// let mut history = bank.history(coalition::HistoryOptions::new().key("savings", &7u32));
/// while let Some(record) = history.next().await? {
///     println!("{} {:?}", record.time_ms, record.changes[0].value::<u64>()?);
/// }
/// # Ok(()) }
/// ```
#[must_use]
pub struct History {
    bond: Bond,
    /// It is taken during a read, so a dropped future leads to a new reader at the cursor.
    reader: Option<Handle<sys::History>>,
    progress: Progress,
}

impl Bond {
    /// Its past commands and changes. A host must keep a journal, and let this key read it.
    pub fn history(&self, options: HistoryOptions) -> History {
        History { bond: self.clone(), reader: None, progress: Progress::new(options) }
    }
}

impl History {
    /// The next record, or `None` after the last. A gap is an error of [`ErrorKind::Stale`]. After
    /// an error or a dropped future, the next call goes on.
    pub async fn next(&mut self) -> Result<Option<HistoryRecord>> {
        while self.progress.needs_page() {
            let insists = self.progress.options.follow && self.progress.has_begun;
            match self.fetch().await {
                Err(why)
                    if insists
                        && matches!(why.kind(), ErrorKind::TimedOut | ErrorKind::Unreachable) =>
                {
                    warn_once(&format!("still trying: {why}"));
                    self.bond.agent().sleep(RETRY).await;
                }
                page => self.progress.take(&page?)?,
            }
        }
        self.progress.ready.pop_front().transpose()
    }

    async fn fetch(&mut self) -> Result<Vec<u8>> {
        let reader = match self.reader.take() {
            Some(reader) => reader,
            None => self.open().await?,
        };
        let (held, wait_ms) =
            (reader.clone(), if self.progress.options.follow { WAIT_MS } else { 0 });
        // SAFETY: this is the agent's thread, and request() keeps the handle until the end.
        let begin = move |on: &Local, c: Completion| unsafe {
            sys::mkf_history_begin(held.get(on), c.timeout_ms, wait_ms, c.done, c.arg, c.err)
        };
        let page = self.bond.agent().request(self.bond.timeout, begin).await;
        self.reader = Some(reader);
        page
    }

    async fn open(&self) -> Result<Handle<sys::History>> {
        let (bond, options) = (&self.bond, self.progress.options.clone());
        if options.follow && options.complete {
            let text = "complete() reads to the end, so leave follow() out";
            return Err(Error::new(ErrorKind::Invalid, text));
        }
        let lines: Vec<_> = bond
            .component()
            .declared
            .iter()
            .map(|s| format!("{}|{}|{}", s.kind, s.name, s.layout))
            .collect();
        let (lines, agent, held) =
            (sys::text(lines.join("\n"))?, bond.agent().clone(), bond.handle.clone());
        // SAFETY: call() gives an open bond, on its thread, and the handle keeps it open.
        let new = move |_: &Local, b| unsafe {
            let h = sys::mkf_history_new(b, lines.as_ptr(), ptr::null());
            let handle = Handle::new(agent, h, sys::mkf_history_close, held);
            options.select(h).map(|()| handle)
        };
        bond.call(new).await
    }
}

impl fmt::Debug for History {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_tuple("History").field(&self.bond).finish()
    }
}

/// The verified records of a copied folder. Each step may wait for the disk. A gap is an error of
/// [`ErrorKind::Stale`], after which it goes on. Any other error ends it.
#[must_use]
pub struct JournalCopy {
    reader: *mut sys::History,
    progress: Progress,
}

impl File {
    /// Reads a copy of a host's folder `journal`, without a network. A cut-off end of the copy
    /// cannot be detected.
    pub fn read_journal(
        &self,
        component: &str,
        folder: impl AsRef<Path>,
        options: HistoryOptions,
    ) -> Result<JournalCopy> {
        if options.follow {
            return Err(Error::new(ErrorKind::Invalid, "a copy cannot be followed"));
        }
        let folder = sys::text(folder.as_ref().as_os_str().as_encoded_bytes())?;
        let (name, pin) = (sys::text(component)?, self.expect()?);
        // SAFETY: the texts are terminated and outlive the call.
        let reader = sys::make(|ret, err| unsafe {
            sys::mkf_history_new_folder(
                ret,
                folder.as_ptr(),
                self.path.as_ptr(),
                pin,
                name.as_ptr(),
                err,
            )
        })?;
        let copy = JournalCopy { reader, progress: Progress::new(options) };
        // SAFETY: it was just opened, and the type is not Send.
        unsafe { copy.progress.options.select(reader) }.map(|()| copy)
    }
}

impl Iterator for JournalCopy {
    type Item = Result<HistoryRecord>;

    fn next(&mut self) -> Option<Self::Item> {
        while self.progress.needs_page() {
            let (mut page, ms) = (sys::Bytes::NONE, milliseconds(Duration::MAX));
            // SAFETY: the reader is open, and lends the page until its next call.
            let taken = unsafe {
                sys::check(|err| sys::mkf_history_wait(self.reader, ms, 0, &mut page, err))
                    .and_then(|()| self.progress.take(page.as_slice()))
            };
            if let Err(why) = taken {
                self.progress.has_ended = true;
                return Some(Err(why));
            }
        }
        self.progress.ready.pop_front()
    }
}

impl Drop for JournalCopy {
    fn drop(&mut self) {
        // SAFETY: it is open, and no request is under way.
        unsafe { sys::mkf_history_close(self.reader) };
    }
}

impl fmt::Debug for JournalCopy {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.debug_struct("JournalCopy").finish_non_exhaustive()
    }
}
