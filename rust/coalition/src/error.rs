use std::fmt;

/// The result of every call that can fail.
pub type Result<T, E = Error> = std::result::Result<T, E>;

/// What went wrong, for programs.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ErrorKind {
    /// An argument makes no sense here.
    Invalid,
    /// Bytes or a file are not what they should be.
    Malformed,
    /// Something is over a limit.
    Limit,
    /// No such file, component or surface; or no grant.
    NotFound,
    /// The time is up. A write may still take effect.
    TimedOut,
    /// It was abandoned. A write may still take effect.
    Canceled,
    /// There is no room now.
    Full,
    /// A rule or a clause refused it; the text names which.
    Refused,
    /// The committee has no majority.
    NoMajority,
    /// A signature or a hash does not hold.
    Signature,
    /// It is out of date.
    Stale,
    /// A committee signed two histories.
    Conflict,
    /// Reading or writing failed.
    Io,
    /// Nobody answered.
    Unreachable,
    /// The component has retired.
    Retired,
    /// It is not the expected peer, or the file of another coalition.
    Identity,
    /// Another code of include/mosaik/error.h.
    Other(i32),
}

/// A kind and a cause for programs, and one line of text for people.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Error {
    kind: ErrorKind,
    text: String,
    /// None: the one that goes with the kind. A module's code stays the same without it.
    #[cfg(not(target_family = "wasm"))]
    pub(crate) reason: Option<crate::cause::Reason>,
}

impl Error {
    pub(crate) fn new(kind: ErrorKind, text: impl Into<String>) -> Self {
        Self {
            kind,
            text: text.into(),
            #[cfg(not(target_family = "wasm"))]
            reason: None,
        }
    }

    pub(crate) fn from_code(code: i32, text: &[u8]) -> Self {
        let kind = match code {
            -2 => ErrorKind::Invalid,
            -3 => ErrorKind::Malformed,
            -4 => ErrorKind::Limit,
            -5 => ErrorKind::NotFound,
            -7 => ErrorKind::TimedOut,
            -8 => ErrorKind::Canceled,
            -9 => ErrorKind::Full,
            -11 => ErrorKind::Refused,
            -13 => ErrorKind::NoMajority,
            -14 => ErrorKind::Signature,
            -15 => ErrorKind::Stale,
            -16 => ErrorKind::Conflict,
            -17 => ErrorKind::Io,
            -20 => ErrorKind::Unreachable,
            -23 => ErrorKind::Retired,
            -25 => ErrorKind::Identity,
            other => ErrorKind::Other(other),
        };
        // The library's advice is for nodes and commands.
        let advice = "its file has no [attest] (a command: no --attest)";
        Self::new(
            kind,
            String::from_utf8_lossy(text)
                .replace(advice, "use NetworkBuilder::attest, or [attest] in a node's file"),
        )
    }

    /// What went wrong.
    pub fn kind(&self) -> ErrorKind {
        self.kind
    }
}

impl fmt::Display for Error {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl std::error::Error for Error {}
