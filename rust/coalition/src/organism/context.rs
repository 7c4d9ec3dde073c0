//! What a rule reads and changes.

use std::borrow::Borrow;
use std::cell::OnceCell;
use std::marker::PhantomData;
use std::sync::Arc;
use std::{panic, thread};

use serde::Serialize;

use super::definition::Declarations;
use super::{Value, must, sys};
use crate::datum::encode as encode_key;
use crate::growth::{decode, encode};
use crate::{PeerId, Range, UniqueId};

macro_rules! surface {
    ($(#[$doc:meta])* $name:ident<$($T:ident),*>) => {
        $(#[$doc])*
        #[derive(Debug)]
        pub struct $name<$($T),*>(pub(crate) &'static str, PhantomData<fn($($T),*)>);

        impl<$($T),*> $name<$($T),*> {
            /// Readers open it by this name.
            pub const fn new(name: &'static str) -> Self {
                Self(name, PhantomData)
            }
        }

        impl<$($T),*> Clone for $name<$($T),*> {
            fn clone(&self) -> Self {
                *self
            }
        }

        impl<$($T),*> Copy for $name<$($T),*> {}
    };
}

surface! {
    /// The name and types of a map, usually a `const`. Its entries are in the [`Context`].
    Map<K, V>
}
surface! {
    /// A map that keeps its entries in the order of their keys, for [`Context::range`].
    ///
    /// Numbers, texts and bytes have their usual order, and a struct is compared field by field.
    OrderedMap<K, V>
}
surface! {
    /// The name and item type of a stream, usually a `const`.
    Stream<T>
}

mod sealed {
    pub trait Sealed: Copy + 'static {
        fn is_ordered(self) -> bool;
        fn name(self) -> &'static str;
    }
}

/// A [`Map`] or an [`OrderedMap`].
pub trait AnyMap<K, V>: sealed::Sealed {}

macro_rules! any_map {
    ($name:ident, $ordered:literal) => {
        impl<K: 'static, V: 'static> sealed::Sealed for $name<K, V> {
            fn is_ordered(self) -> bool {
                $ordered
            }

            fn name(self) -> &'static str {
                self.0
            }
        }

        impl<K: 'static, V: 'static> AnyMap<K, V> for $name<K, V> {}
    };
}

any_map!(Map, false);
any_map!(OrderedMap, true);

/// The replicated state during one run of a rule. `C` is the type of the file's `[content]`.
///
/// Reads see the rule's own changes. The methods panic, which fails the rule, if the organism does
/// not declare the map or stream.
pub struct Context<C = ()> {
    /// Valid whenever the context can be reached; all `unsafe` blocks here rely on that.
    raw: *mut sys::Rule,
    declared: Arc<Declarations>,
    content: OnceCell<C>,
}

impl<C: Value> Context<C> {
    /// # Safety
    ///
    /// The context is used only while the library lends `raw`.
    pub(super) unsafe fn new(raw: *mut sys::Rule, declared: Arc<Declarations>) -> Self {
        Self { raw, declared, content: OnceCell::new() }
    }

    pub(super) fn rule(&self) -> sys::Rule {
        // SAFETY: raw is valid.
        unsafe { *self.raw }
    }

    /// `raw`, unless the rule has exceeded a limit of its node: then it unwinds. A jump would skip
    /// destructors, so the node can end a rule that never gets here only by restarting.
    fn raw_or_unwind(&self) -> *mut sys::Rule {
        if sys::mkf_rule_expired() && !thread::panicking() {
            panic::resume_unwind(Box::new("the node ended the rule"));
        }
        self.raw
    }

    /// The role and the surface of the source that this rule runs for.
    pub(super) fn source_names(&self) -> (&'static str, &'static str) {
        let source = &self.declared.sources[self.rule().index as usize];
        (source.role, source.name)
    }

    /// The parameters in the organism's file.
    pub fn content(&self) -> &C {
        // SAFETY: the content is lent for as long as raw.
        self.content.get_or_init(|| must(decode(unsafe { self.rule().content.as_slice() })))
    }

    /// Who sent the command; [`PeerId::ZERO`] in any other rule.
    pub fn sender(&self) -> PeerId {
        let rule = self.rule();
        if rule.kind == sys::COMMAND { rule.sender.into() } else { PeerId::ZERO }
    }

    /// Who sent the command or the query. Any other rule fails if it calls this.
    ///
    /// A query that another member passed on has no known sender. It is then
    /// refused, whatever the rule returns.
    pub fn caller(&self) -> PeerId {
        let mut key = [0; 32];
        // SAFETY: raw is the running rule, and there is room for a key.
        unsafe { sys::mkf_rule_caller(self.raw, key.as_mut_ptr()) };
        key.into()
    }

    /// Whether the sender is on the committee, as a driver is.
    pub fn is_from_member(&self) -> bool {
        self.rule().from_member
    }

    /// Whether the sender is the operator.
    pub fn is_from_operator(&self) -> bool {
        self.rule().from_operator
    }

    /// The committee's agreed time in Unix milliseconds. It moves about once a second.
    pub fn time_ms(&self) -> u64 {
        self.rule().time_ms
    }

    /// This organism's deployment id, the usual domain of signatures. A rotation changes it.
    pub fn deployment(&self) -> UniqueId {
        let mut id = [0; 32];
        // SAFETY: raw is valid, and there is room for an id.
        unsafe { sys::mkf_rule_deployment(self.raw, id.as_mut_ptr()) };
        id.into()
    }

    /// The revision in force. The first one is 0.
    pub fn revision(&self) -> u16 {
        self.rule().revision
    }

    /// A copy of the key's value. To change it, [`insert`](Self::insert) it again.
    pub fn get<K, V: Value, Q>(&self, map: impl AnyMap<K, V>, key: &Q) -> Option<V>
    where
        K: Value + Borrow<Q>,
        Q: Serialize + ?Sized,
    {
        let (map, key) = (self.declared.map_number(map), must(encode_key(key)));
        // SAFETY: raw is valid, and the value is decoded before the next call.
        unsafe {
            let found = sys::mkf_rule_get(self.raw_or_unwind(), map, key.as_ptr(), key.len());
            found.then(|| must(decode(self.rule().value.as_slice())))
        }
    }

    /// A map's entries, in the order of their keys' hashes. Those of an ordered map come in the
    /// order of their keys.
    pub fn iter<K: Value, V: Value>(&self, map: impl AnyMap<K, V>) -> impl Iterator<Item = (K, V)> {
        let query = map.is_ordered().then(|| must(Range::all().query()));
        self.entries(self.declared.map_number(map), query)
    }

    /// The entries of an ordered map in a range, without visiting the rest. Only the range's own
    /// limit applies.
    pub fn range<'a, K: Value, V: Value>(
        &'a self,
        map: OrderedMap<K, V>,
        range: &Range,
    ) -> impl Iterator<Item = (K, V)> + use<'a, C, K, V> {
        self.entries(self.declared.map_number(map), Some(must(range.query())))
    }

    fn entries<K: Value, V: Value>(
        &self,
        map: u32,
        query: Option<Vec<u8>>,
    ) -> impl Iterator<Item = (K, V)> {
        let mut cursor: sys::RangeCursor = [0; 66];
        // SAFETY: raw is valid, the cursor has room for either kind, and the entry is decoded before
        // the next call.
        std::iter::from_fn(move || unsafe {
            let raw = self.raw_or_unwind();
            let found = match &query {
                Some(q) => sys::mkf_rule_range_next(raw, map, q.as_ptr(), q.len(), &mut cursor),
                None => sys::mkf_rule_next(raw, map, cursor.as_mut_ptr().cast()),
            };
            let entry = found.then(|| self.rule())?;
            Some((must(decode(entry.key.as_slice())), must(decode(entry.value.as_slice()))))
        })
    }

    /// The number of a map's entries.
    pub fn len<K: Value, V: Value>(&self, map: impl AnyMap<K, V>) -> u64 {
        // SAFETY: raw is valid.
        unsafe { sys::mkf_rule_count(self.raw_or_unwind(), self.declared.map_number(map)) }
    }

    /// The number of items that were ever appended to a stream.
    pub fn appended<T: Value>(&self, stream: Stream<T>) -> u64 {
        // SAFETY: raw is valid.
        unsafe {
            sys::mkf_rule_count(self.raw_or_unwind(), self.declared.surface::<Stream<T>>(stream.0))
        }
    }

    /// Sets a key.
    pub fn insert<K, V: Value, Q>(&mut self, map: impl AnyMap<K, V>, key: &Q, value: &V)
    where
        K: Value + Borrow<Q>,
        Q: Serialize + ?Sized,
    {
        let map = self.declared.map_number(map);
        let (k, v) = (must(encode_key(key)), must(encode(value)));
        // SAFETY: raw is valid, and the bytes are copied.
        unsafe {
            sys::mkf_rule_set(self.raw_or_unwind(), map, k.as_ptr(), k.len(), v.as_ptr(), v.len())
        };
    }

    /// Removes a key if it is there.
    pub fn remove<K, V: Value, Q>(&mut self, map: impl AnyMap<K, V>, key: &Q)
    where
        K: Value + Borrow<Q>,
        Q: Serialize + ?Sized,
    {
        let (map, key) = (self.declared.map_number(map), must(encode_key(key)));
        // SAFETY: raw is valid, and the bytes are copied.
        unsafe { sys::mkf_rule_delete(self.raw_or_unwind(), map, key.as_ptr(), key.len()) };
    }

    /// Appends an item to a stream.
    pub fn append<T: Value>(&mut self, stream: Stream<T>, item: &T) {
        let (stream, item) = (self.declared.surface::<Stream<T>>(stream.0), must(encode(item)));
        // SAFETY: raw is valid, and the bytes are copied.
        unsafe { sys::mkf_rule_append(self.raw_or_unwind(), stream, item.as_ptr(), item.len()) };
    }

    /// Sets or moves a timer. The rule of [`on_timer`](super::Organism::on_timer) runs once when
    /// [`time_ms`](Self::time_ms) reaches `at_ms`.
    pub fn set_timer(&mut self, name: &str, at_ms: u64) {
        // SAFETY: raw is valid, and the name is copied.
        unsafe {
            sys::mkf_rule_set_timer(self.raw_or_unwind(), name.as_ptr().cast(), name.len(), at_ms)
        };
    }

    /// Cancels a timer if it is set.
    pub fn cancel_timer(&mut self, name: &str) {
        self.set_timer(name, u64::MAX);
    }
}
