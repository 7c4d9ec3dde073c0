//! Items of a stream with a proof that a third party can check.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::agent::{Completion, Local};
use crate::datum::{decode, encode};
use crate::{Datum, ErrorKind, File, Result, Stream, UniqueId, sys};

/// Consecutive items of a committee's stream. Any part of them is an excerpt with the same proof.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Excerpt {
    /// The deployment that certified them. Each counts from 1.
    pub deployment: UniqueId,
    /// The index of the first item.
    pub first: u64,
    /// The encoded items, at least one; [`Datum::from_bytes`] or [`Datum::from_newer_bytes`] reads them.
    pub items: Vec<Vec<u8>>,
    /// For [`File::check_excerpt`]. It has 33 bytes for each commit up to the newest certificate.
    pub proof: Vec<u8>,
}

impl<T: Datum> Stream<T> {
    /// The items from index `first` on, or `None` if that one does not come within `wait`.
    ///
    /// It begins later if earlier items are not retained. If `first` counts in a `deployment` that
    /// has been replaced, it begins at the oldest item of the new one, unless the bond has followed
    /// a rotation that kept the data.
    pub async fn excerpt(
        &self,
        deployment: Option<UniqueId>,
        first: u64,
        wait: Duration,
    ) -> Result<Option<Excerpt>> {
        let (bond, spec) = (self.0.bond.handle.clone(), self.0.spec.clone());
        let deployment = deployment.unwrap_or(UniqueId::ZERO);
        // SAFETY: this runs on the bond's thread, and request() keeps the spec until the end.
        let begin = move |on: &Local, c: Completion| unsafe {
            let (b, s) = (bond.get(on), spec.raw());
            sys::mkf_excerpt_begin(b, s, &deployment, first, c.timeout_ms, c.done, c.arg, c.err)
        };
        match self.0.bond.agent().request(wait, begin).await {
            Err(why) if why.kind() == ErrorKind::TimedOut => Ok(None),
            fetched => decode(&fetched?).map(Some),
        }
    }
}

impl File {
    /// Verifies that the component with this stable id certified each item at its index of the
    /// named stream. It needs no network.
    pub fn check_excerpt(&self, component: UniqueId, stream: &str, e: &Excerpt) -> Result<()> {
        let (component, stream, e) = (sys::hex(component), sys::text(stream)?, encode(e)?);
        // SAFETY: the file is open, the texts are terminated, and all outlive the call.
        sys::check(|err| unsafe {
            let (component, stream) = (component.as_ptr(), stream.as_ptr());
            sys::mkf_file_check_excerpt(self.raw(), component, stream, e.as_ptr(), e.len(), err)
        })
    }
}
