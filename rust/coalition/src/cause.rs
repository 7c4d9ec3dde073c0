//! Why something failed, as data. The library has the table (docs/reference/errors.md).

use std::ffi::c_int;
use std::fmt;

use crate::sys::{self, mkf_error_applied, mkf_error_cause, mkf_error_words};
use crate::{Error, ErrorKind, Vouched};

/// Whether the command that failed was applied.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Applied {
    /// It was not, and will not be.
    No,
    /// It may have been, or may still be.
    Maybe,
    /// It was.
    Yes,
}

impl Applied {
    fn name(self) -> &'static str {
        match self {
            Self::No => "no",
            Self::Maybe => "maybe",
            Self::Yes => "yes",
        }
    }
}

impl fmt::Display for Applied {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(self.name())
    }
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reason {
    cause: &'static str,
    applied: Applied,
    words: Option<String>,
    /// Of a query's refusal.
    vouched: Option<Vouched>,
    proof: Option<Box<[u8]>>,
}

impl Reason {
    /// # Safety
    ///
    /// `line` is null, or the line that the library gave with that code.
    unsafe fn read(code: c_int, line: sys::Text) -> Self {
        // SAFETY: the library's names are static and terminated.
        let name = |text| unsafe { std::ffi::CStr::from_ptr(text) }.to_str().unwrap_or_default();
        let mut words = sys::Bytes::NONE;
        // SAFETY: the caller's promise. The words are lent from the line.
        let (cause, applied, words) = unsafe {
            let words = mkf_error_words(code, line, &mut words)
                .then(|| String::from_utf8_lossy(words.as_slice()).into_owned());
            (name(mkf_error_cause(code, line)), name(mkf_error_applied(code, line)), words)
        };
        let applied = [Applied::No, Applied::Yes].into_iter().find(|a| a.name() == applied);
        Self {
            cause,
            applied: applied.unwrap_or(Applied::Maybe),
            words,
            vouched: None,
            proof: None,
        }
    }

    /// For an error that this crate makes.
    fn of_kind(kind: ErrorKind) -> Self {
        let code = (-64..0).find(|&code| Error::from_code(code, b"").kind() == kind);
        // SAFETY: the line is null.
        unsafe { Self::read(code.unwrap_or(c_int::MIN), std::ptr::null()) }
    }
}

#[cfg(not(target_family = "wasm"))]
impl Error {
    /// An error of the library.
    ///
    /// # Safety
    ///
    /// `line` is the line that the library gave with that code.
    pub(crate) unsafe fn from_line(code: c_int, text: &[u8], line: *const u8) -> Self {
        // SAFETY: the caller's promise.
        let reason = unsafe { Reason::read(code, line.cast()) };
        let mut error = Self::from_code(code, text);
        if reason.words.is_some() {
            error = Self::new(error.kind(), String::from_utf8_lossy(text)); // without advice
        }
        error.reason = Some(reason);
        error
    }

    /// For an error that passes `inner` on.
    pub(crate) fn with_cause_of(mut self, inner: &Self) -> Self {
        self.reason.clone_from(&inner.reason);
        self
    }

    pub(crate) fn with_vouching(
        mut self,
        vouched: Option<Vouched>,
        proof: Option<Vec<u8>>,
    ) -> Self {
        if let Some(reason) = &mut self.reason {
            (reason.vouched, reason.proof) = (vouched, proof.map(Into::into));
        }
        self
    }

    fn reason(&self) -> Option<&Reason> {
        self.reason.as_ref()
    }

    fn usual_reason(&self) -> Reason {
        Reason::of_kind(self.kind())
    }
}

/// A WebAssembly module gets only a code and a text from its host, and has no client.
#[cfg(target_family = "wasm")]
impl Error {
    pub(crate) unsafe fn from_line(code: c_int, text: &[u8], _: *const u8) -> Self {
        Self::from_code(code, text)
    }

    pub(crate) fn with_cause_of(self, _: &Self) -> Self {
        self
    }

    pub(crate) fn with_vouching(self, _: Option<Vouched>, _: Option<Vec<u8>>) -> Self {
        self
    }

    fn reason(&self) -> Option<&Reason> {
        None
    }

    fn usual_reason(&self) -> Reason {
        Reason { cause: "other", applied: Applied::Maybe, words: None, vouched: None, proof: None }
    }
}

impl Error {
    /// Why it failed, such as `"rule"` or `"timeout"`. docs/reference/errors.md lists the causes.
    pub fn cause(&self) -> &'static str {
        self.reason().map_or_else(|| self.usual_reason().cause, |reason| reason.cause)
    }

    /// Whether the command was applied.
    pub fn applied(&self) -> Applied {
        self.reason().map_or_else(|| self.usual_reason().applied, |reason| reason.applied)
    }

    /// If the cause is `"rule"`, exactly what the rule said.
    pub fn words(&self) -> Option<&str> {
        self.reason()?.words.as_deref()
    }

    /// If it is the refusal of a query, who vouches for that.
    pub fn vouched(&self) -> Option<Vouched> {
        self.reason()?.vouched
    }

    /// Whether it is the refusal of a query by so many members that one of them is honest.
    pub fn certified(&self) -> bool {
        self.vouched() == Some(Vouched::Certified)
    }

    /// The proof of a refusal, if one was requested.
    pub fn proof(&self) -> Option<&[u8]> {
        self.reason()?.proof.as_deref()
    }
}
