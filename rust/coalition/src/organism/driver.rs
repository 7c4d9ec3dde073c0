//! A driver's calls to its member.

use std::sync::Arc;
use std::time::Duration;

use super::definition::Declarations;
use super::{Command, Query, Value, sys};
use crate::Result;
use crate::growth::{decode, encode};
use crate::sys::check;

/// A [driver](super::Organism::driver)'s handle on its member. Calls block; threads may share it.
pub struct Io {
    raw: *mut sys::Io,
    declared: Arc<Declarations>,
}

// SAFETY: any thread may call the mkf_io_ functions.
unsafe impl Sync for Io {}

impl Io {
    /// # Safety
    ///
    /// It is dropped before the driver returns.
    pub(super) unsafe fn new(raw: *mut sys::Io, declared: Arc<Declarations>) -> Self {
        Self { raw, declared }
    }

    /// Sleeps. It gives false, at once, when the node stops; the driver must then return.
    #[must_use]
    pub fn sleep(&self, time: Duration) -> bool {
        // SAFETY: the driver is running.
        unsafe { sys::mkf_io_sleep(self.raw, time.as_millis().try_into().unwrap_or(u64::MAX)) }
    }

    /// Whether this member is the leader. Two members may briefly both believe so.
    pub fn leads(&self) -> bool {
        // SAFETY: the driver is running.
        unsafe { sys::mkf_io_leads(self.raw) }
    }

    /// Commits the command of a declared rule in this member's name. After any error but
    /// [`Refused`](crate::ErrorKind::Refused), it may or may not have been applied.
    pub fn execute<C, I: Value, A: Value>(&self, _rule: Command<C, I, A>, input: I) -> Result<A> {
        self.call(sys::COMMAND, input)
    }

    /// Runs a declared query on this member's state.
    pub fn query<C, I: Value, A: Value>(&self, _rule: Query<C, I, A>, input: I) -> Result<A> {
        self.call(sys::QUERY, input)
    }

    fn call<I: Value, A: Value>(&self, kind: u32, input: I) -> Result<A> {
        let (index, input) = (self.declared.call::<I, A>(kind)?, encode(&input)?);
        let (mut answer, mut length) = (vec![0; sys::ANSWER_MAX], 0);
        // SAFETY: the driver is running, and there is room for the longest answer.
        check(|err| unsafe {
            let (p, n) = (input.as_ptr(), input.len());
            sys::mkf_io_call(self.raw, answer.as_mut_ptr(), &mut length, kind, index, p, n, err)
        })?;
        decode(&answer[..length])
    }
}
