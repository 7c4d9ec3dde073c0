//! Commands with a proof of their outcome.

use serde::Deserialize;

use crate::datum::{decode, read};
use crate::query::Reply;
use crate::{Bond, Datum, Error, ErrorKind, File, PeerId, Result, UniqueId, growth, sys};

/// A command's answer, with its proof.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Receipt<A> {
    /// The answer.
    pub value: A,
    /// For [`File::check_receipt`]. It is empty only if it would exceed the limits of a proof.
    pub proof: Vec<u8>,
}

/// What a valid proof says of a command. Compare `stable_id` and `sender` with those that you mean.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProvenReceipt<A> {
    /// The component.
    pub stable_id: UniqueId,
    /// The deployment that signed.
    pub deployment: UniqueId,
    /// Who sent it.
    pub sender: PeerId,
    /// Receipts with the same sender, session and number are of one command, which was retried.
    pub session: u64,
    /// See `session`.
    pub number: u64,
    /// The committee's time, in unix milliseconds: it was applied no later.
    pub time_ms: u64,
    /// The answer, or the committee's refusal.
    pub answer: Result<A>,
}

/// A result of mkf_file_check_receipt().
#[derive(Deserialize)]
struct Verified {
    stable_id: UniqueId,
    deployment: UniqueId,
    sender: PeerId,
    session: u64,
    number: u64,
    time_ms: u64,
    _epoch: u64,
    command: Vec<u8>,
    reply: Reply,
    _calls: String,
}

impl Bond {
    /// [`execute`](Self::execute) with a proof. A rule's refusal has one too; see [`Error::proof`].
    /// Without majority trust nothing is sent, and the cause is `"not_certified"`.
    pub async fn execute_with_receipt<C: Datum, A: Datum>(
        &self,
        command: &C,
    ) -> Result<Receipt<A>> {
        let (value, proof) = self.ask(command.to_bytes()?, |c| self.execute_proven(c)).await?;
        Ok(Receipt { value, proof })
    }

    async fn execute_proven(&self, command: Vec<u8>) -> Result<(Vec<u8>, Vec<u8>)> {
        // SAFETY: request() gives an open bond, on its thread; the command is copied.
        let said = self.request(move |b, c| unsafe {
            let (p, n) = (command.as_ptr(), command.len());
            sys::mkf_execute_proven_begin(b, p, n, c.timeout_ms, c.done, c.arg, c.err)
        });
        let (reply, proof): (Reply, Vec<u8>) = decode(&said.await?)?;
        match reply.into_result() {
            Ok(answer) => Ok((answer, proof)),
            Err(why) => Err(why.with_vouching(None, Some(proof))),
        }
    }
}

impl File {
    /// Verifies that a proof shows that the committee accepted or refused this command. It needs no
    /// network.
    pub fn check_receipt<C: Datum, A: Datum>(
        &self,
        proof: &[u8],
        command: &C,
    ) -> Result<ProvenReceipt<A>> {
        let mut said = sys::Bytes::NONE;
        // SAFETY: the file is open, and the proof outlives the call.
        sys::check(|err| unsafe {
            let (p, n, any) = (proof.as_ptr(), proof.len(), std::ptr::null());
            sys::mkf_file_check_receipt(self.raw(), p, n, any, 0, 0, &mut said, err)
        })?;
        // SAFETY: on success the result is given to us.
        let v: Verified = decode(&unsafe { said.take() })?;
        let Verified { stable_id, deployment, sender, session, number, time_ms, .. } = v;
        let plain = command.to_bytes()?;
        let is_full =
            A::has_added_fields() && growth::ask_full_answer(&plain).as_ref() == Some(&v.command);
        if !is_full && v.command != plain {
            let text = "it is for another command, or for other arguments";
            return Err(Error::new(ErrorKind::Refused, text));
        }
        let answer = match v.reply.into_result() {
            Ok(bytes) => Ok(read(&bytes, is_full || self.can_grow(stable_id))?),
            Err(why) => Err(why),
        };
        Ok(ProvenReceipt { stable_id, deployment, sender, session, number, time_ms, answer })
    }
}
