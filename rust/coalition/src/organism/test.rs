//! One replica in this process, for unit tests.

use std::time::Duration;

use super::service::Service;
use super::{AnyMap, Command, Context, Gap, Organism, Query, Refusal, Stream, Value, must, sys};
use crate::growth::{decode, encode};
use crate::sys::{Bytes, check, lent, make};
use crate::{ErrorKind, Key, PeerId, UniqueId};

/// One replica without network, disk or driver, for unit tests.
///
/// Refusals are returned. A mistake in the definition, or a rule that panics, makes the method
/// panic with the reason. Senders are names: `"member"` is on the committee, and `"operator"` is
/// the operator.
pub struct Test<C = ()> {
    raw: *mut sys::Test,
    state: Option<Context<C>>,
    service: Service<C>,
}

impl<C: Value> Test<C> {
    /// Starts at the newest revision. `content` has the keys of `[content]` as TOML, without `type`.
    #[track_caller]
    pub fn new(organism: Organism<C>, content: &str) -> Self {
        let revision = organism.declared.revision;
        Self::at_revision(organism, content, revision)
    }

    /// Starts at an older revision, to test an [`upgrade`](Self::upgrade).
    #[track_caller]
    pub fn at_revision(organism: Organism<C>, content: &str, revision: u16) -> Self {
        let (service, content) = (must(Service::new(organism)), sys::lossy(content));
        // SAFETY: the service outlives the replica, and the content is copied.
        let raw = make(|ret, err| unsafe {
            sys::mkf_test_open(service.raw, ret, content.as_ptr(), revision, err)
        });
        Self { raw: must(raw), state: None, service }
    }

    /// The key of a sender.
    pub fn peer(&self, sender: &str) -> PeerId {
        let mut key = [0; 32];
        // SAFETY: there is room for a key.
        unsafe { sys::mkf_test_peer(key.as_mut_ptr(), sys::lossy(sender).as_ptr()) };
        key.into()
    }

    /// The secret key of a sender, for [`crypto::sign`](crate::crypto::sign). Anybody can compute it.
    pub fn key(&self, sender: &str) -> Key {
        Key::from_seed(&crate::crypto::blake3(sender.as_bytes()))
    }

    /// Applies the command of a declared rule.
    #[track_caller]
    pub fn execute<I: Value, A: Value>(
        &mut self,
        sender: &str,
        _rule: Command<C, I, A>,
        input: I,
    ) -> Result<A, Refusal> {
        let index = must(self.service.declared().call::<I, A>(sys::COMMAND));
        self.call(sys::COMMAND, index, self.peer(sender).bytes(), input)
    }

    /// Runs a declared query, whose caller is `"client"`.
    #[track_caller]
    pub fn query<I: Value, A: Value>(
        &mut self,
        rule: Query<C, I, A>,
        input: I,
    ) -> Result<A, Refusal> {
        self.query_as("client", rule, input)
    }

    /// Runs a declared query for a sender.
    #[track_caller]
    pub fn query_as<I: Value, A: Value>(
        &mut self,
        sender: &str,
        _rule: Query<C, I, A>,
        input: I,
    ) -> Result<A, Refusal> {
        let index = must(self.service.declared().call::<I, A>(sys::QUERY));
        self.call(sys::QUERY, index, self.peer(sender).bytes(), input)
    }

    /// Delivers an item of an observed stream as if it were certified.
    #[track_caller]
    pub fn observe<T: Value>(
        &mut self,
        role: &str,
        stream: Stream<T>,
        member: UniqueId,
        item: T,
    ) -> Result<(), Refusal> {
        let index = self.service.declared().source::<Stream<T>>(role, stream.0);
        self.call(sys::SOURCE, index, member.bytes(), item)
    }

    /// Delivers an entry of an observed map as if it were certified.
    #[track_caller]
    pub fn observe_map<K: Value, V: Value>(
        &mut self,
        role: &str,
        map: impl AnyMap<K, V>,
        member: UniqueId,
        key: K,
        value: V,
    ) -> Result<(), Refusal> {
        let index = self.service.declared().source_map_number(role, map);
        self.call(sys::SOURCE, index, member.bytes(), (key, value))
    }

    /// Reports a gap in an observed stream or map, as the committee would.
    #[track_caller]
    pub fn gap(&mut self, gap: Gap) -> Result<(), Refusal> {
        let sources = &self.service.declared().sources;
        let index = sources.iter().position(|s| (s.role, s.name) == (gap.role, gap.surface));
        let index = index.expect("the Organism observes that surface in that role") as u32;
        self.call(sys::GAP, index, gap.member.bytes(), (gap.first, gap.last))
    }

    /// Moves the time forward in one step, and runs the timers that are due.
    #[track_caller]
    pub fn advance(&mut self, time: Duration) {
        let ms = time.as_millis().try_into().expect("the time fits 64 bits");
        // SAFETY: the replica is open.
        must(check(|err| unsafe { sys::mkf_test_advance(self.raw, ms, err) }));
    }

    /// Puts the next revision in force.
    #[track_caller]
    pub fn upgrade(&mut self) {
        // SAFETY: the replica is open.
        must(check(|err| unsafe { sys::mkf_test_upgrade(self.raw, err) }));
    }

    /// The state, as a query sees it.
    pub fn state(&mut self) -> &Context<C> {
        let declared = self.service.declared().clone();
        // SAFETY: the state is lent until the next call on the replica, which needs `&mut self`.
        self.state.insert(unsafe { Context::new(sys::mkf_test_state(self.raw), declared) })
    }

    /// A stream's items, oldest first.
    pub fn items<T: Value>(&mut self, stream: Stream<T>) -> Vec<T> {
        let count = self.state().appended(stream);
        let (stream, mut item) =
            (self.service.declared().surface::<Stream<T>>(stream.0), Bytes::NONE);
        // SAFETY: the replica is open, and each item is decoded before the next call.
        let items = (1..=count).filter_map(|index| unsafe {
            let found = sys::mkf_test_item(self.raw, &mut item, stream, index);
            found.then(|| must(decode(item.as_slice())))
        });
        items.collect()
    }

    #[track_caller]
    fn call<A: Value>(
        &mut self,
        kind: u32,
        index: u32,
        sender: &[u8; 32],
        input: impl Value,
    ) -> Result<A, Refusal> {
        let input = must(encode(&input));
        let (sender, p, n) = (sender.as_ptr(), input.as_ptr(), input.len());
        // SAFETY: the replica is open, and lends the answer until the next call.
        let answer = unsafe {
            lent(|ret, err| sys::mkf_test_call(self.raw, ret, kind, index, sender, p, n, err))
        };
        match answer {
            Err(why) if why.kind() == ErrorKind::Refused => Err(why.to_string().into()),
            answer => Ok(must(decode(&must(answer)))),
        }
    }
}

impl<C> Drop for Test<C> {
    fn drop(&mut self) {
        // SAFETY: it was open, and its service is dropped after this.
        unsafe { sys::mkf_test_close(self.raw) };
    }
}
