//! Queries that say who vouches for their answer, and their proofs.

use std::ffi::c_uint;
use std::fmt;

use serde::Deserialize;

use crate::datum::{decode, read};
use crate::{Bond, Datum, Error, ErrorKind, File, PeerId, Result, UniqueId, growth, sys};

/// Who vouches for an answer. Every variant but the first means that it is one member's claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Vouched {
    /// So many members gave it that one of them is honest.
    Certified,
    /// The committee has trust = "all", and no more was requested.
    Trusted,
    /// Only one member was asked.
    OneMember,
    /// Honest members differ, as they do if the query reads a clock or a file.
    NotDeterministic,
}

impl Vouched {
    /// The name that it has in every language, such as `"one_member"`.
    pub const fn name(self) -> &'static str {
        ["certified", "trusted", "one_member", "not_deterministic"][self as usize]
    }

    fn named(name: &str) -> Option<Self> {
        use Vouched::*;
        let all = [Certified, Trusted, OneMember, NotDeterministic];
        all.into_iter().find(|vouched| vouched.name() == name)
    }
}

impl fmt::Display for Vouched {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(self.name())
    }
}

/// How [`Bond::query_with`] asks. By default it asks as [`Bond::query`] does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[must_use]
pub struct QueryOptions(c_uint); // of enum mkf_query_option

impl QueryOptions {
    /// The default.
    pub const fn new() -> Self {
        Self(0)
    }

    /// Several members answer, under either trust. Where that is not possible, the query fails
    /// with the cause `"not_certified"`.
    pub const fn certified(self) -> Self {
        Self(self.0 | 1)
    }

    /// Only one member is asked, which is faster. It excludes the other options.
    pub const fn one_member(self) -> Self {
        Self(self.0 | 2)
    }

    /// The answer is certified, and has a proof for [`File::check_answer`].
    pub const fn proof(self) -> Self {
        Self(self.0 | 4)
    }
}

/// An answer, and who vouches for it.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct QueryResult<A> {
    /// The answer.
    pub value: A,
    /// Who vouches for it.
    pub vouched: Vouched,
    /// The entry of the log at which it was given; 0 unless it is certified.
    pub entry: u64,
    /// The committee's time at that entry, in unix milliseconds; 0 unless it is certified.
    pub time_ms: u64,
    /// Present if it was requested.
    pub proof: Option<Vec<u8>>,
}

impl<A> QueryResult<A> {
    /// Whether so many members gave it that one of them is honest.
    pub fn certified(&self) -> bool {
        self.vouched == Vouched::Certified
    }
}

/// What a valid proof says of a query. Compare `stable_id` with the component that you mean, and
/// `caller` if the query answers each caller differently.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProvenAnswer<A> {
    /// The component.
    pub stable_id: UniqueId,
    /// The deployment that signed.
    pub deployment: UniqueId,
    /// Who asked.
    pub caller: PeerId,
    /// The entry of the log at which it was answered. Later writes are invisible to a proof.
    pub entry: u64,
    /// The committee's time at that entry, in unix milliseconds.
    pub time_ms: u64,
    /// The answer, or the committee's refusal.
    pub answer: Result<A>,
}

/// A reply of mosaik/ffi.h.
#[derive(Clone, Debug, Deserialize)]
pub(crate) struct Reply {
    error: u32,
    data: Vec<u8>,
}

impl Reply {
    pub(crate) fn into_result(self) -> Result<Vec<u8>> {
        let Self { error, mut data } = self;
        if error == 0 {
            return Ok(data);
        }
        data.resize(sys::FAULT_MAX, 0);
        let text = data.split(|&byte| byte == 0).next().unwrap_or_default();
        // SAFETY: data is the whole line that the library gave with that code.
        Err(unsafe { Error::from_line(-(error as i32), text, data.as_ptr()) })
    }
}

/// A result of mkf_file_check_answer().
#[derive(Deserialize)]
pub(crate) struct Verified {
    pub(crate) stable_id: UniqueId,
    pub(crate) deployment: UniqueId,
    caller: PeerId,
    pub(crate) entry: u64,
    pub(crate) time_ms: u64,
    _epoch: u64,
    query: Vec<u8>,
    reply: Reply,
    pub(crate) is_read: bool,
    pub(crate) versions: Vec<(UniqueId, String, u64)>,
    _calls: String,
}

impl Bond {
    /// A linearizable query. Under majority trust its answer is certified.
    pub async fn query<Q: Datum, A: Datum>(&self, query: &Q) -> Result<A> {
        Ok(self.query_with(query, QueryOptions::new()).await?.value)
    }

    /// The same, with a result that says who vouches for it. So does a refusal; see
    /// [`Error::vouched`].
    pub async fn query_with<Q: Datum, A: Datum>(
        &self,
        query: &Q,
        options: QueryOptions,
    ) -> Result<QueryResult<A>> {
        let (value, QueryResult { vouched, entry, time_ms, proof, .. }) =
            self.ask(query.to_bytes()?, |query| self.query_bytes(query, options)).await?;
        Ok(QueryResult { value, vouched, entry, time_ms, proof })
    }

    async fn query_bytes(
        &self,
        query: Vec<u8>,
        options: QueryOptions,
    ) -> Result<(Vec<u8>, QueryResult<()>)> {
        // SAFETY: request() gives an open bond, on its thread; the query is copied.
        let said = self.request(move |b, c| unsafe {
            let (p, n) = (query.as_ptr(), query.len());
            sys::mkf_query_ask_begin(b, p, n, options.0, c.timeout_ms, c.done, c.arg, c.err)
        });
        let (reply, vouched, entry, time_ms, proof): (Reply, String, _, _, Vec<u8>) =
            decode(&said.await?)?;
        let (vouched, proof) = (Vouched::named(&vouched), (!proof.is_empty()).then_some(proof));
        match reply.into_result() {
            Ok(answer) => {
                let vouched = vouched.unwrap_or(Vouched::OneMember);
                Ok((answer, QueryResult { value: (), vouched, entry, time_ms, proof }))
            }
            Err(why) => Err(why.with_vouching(vouched, proof)),
        }
    }
}

impl File {
    pub(crate) fn verify_answer(&self, proof: &[u8]) -> Result<Verified> {
        let mut said = sys::Bytes::NONE;
        // SAFETY: the file is open, and the proof outlives the call.
        sys::check(|err| unsafe {
            let (p, n, any) = (proof.as_ptr(), proof.len(), std::ptr::null());
            sys::mkf_file_check_answer(self.raw(), p, n, any, 0, 0, &mut said, err)
        })?;
        // SAFETY: on success the result is given to us.
        decode(&unsafe { said.take() })
    }

    /// Verifies that a proof of [`Bond::query_with`] is the answer to this query, or its refusal.
    /// It needs no network.
    pub fn check_answer<Q: Datum, A: Datum>(
        &self,
        proof: &[u8],
        query: &Q,
    ) -> Result<ProvenAnswer<A>> {
        let (
            Verified { stable_id, deployment, caller, entry, time_ms, query: asked, reply, .. },
            plain,
        ) = (self.verify_answer(proof)?, query.to_bytes()?);
        let is_full =
            A::has_added_fields() && growth::ask_full_answer(&plain).as_ref() == Some(&asked);
        if !is_full && asked != plain {
            let text = "it is for another query, or for other arguments";
            return Err(Error::new(ErrorKind::Refused, text));
        }
        let answer = match reply.into_result() {
            Ok(bytes) if is_full => Ok(A::from_newer_bytes(&bytes)?),
            Ok(bytes) => Ok(read(&bytes, self.can_grow(stable_id))?),
            Err(why) => Err(why.with_vouching(Some(Vouched::Certified), None)),
        };
        Ok(ProvenAnswer { stable_id, deployment, caller, entry, time_ms, answer })
    }
}
