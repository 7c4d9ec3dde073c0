//! Ids and other arrays of bytes that print as hex.

use std::fmt;
use std::str::FromStr;

use serde::de::{self, SeqAccess, Visitor};
use serde::ser::SerializeTuple;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::hasher::each;
use crate::{Error, ErrorKind, Hasher};

const fn unhex<const N: usize>(text: &str) -> Option<[u8; N]> {
    let digits = text.as_bytes();
    let mut bytes = [0; N];
    let mut i = 0;
    if digits.len() != 2 * N {
        return None;
    }
    while i < 2 * N {
        let digit = match digits[i] {
            c @ b'0'..=b'9' => c - b'0',
            c @ b'a'..=b'f' => c - b'a' + 10,
            c @ b'A'..=b'F' => c - b'A' + 10,
            _ => return None,
        };
        bytes[i / 2] = (bytes[i / 2] << 4) | digit;
        i += 1;
    }
    Some(bytes)
}

/// serde knows arrays of up to 32 items only. `T` lets a derived layout tell `id` from `peer`.
struct ArrayVisitor<T, const N: usize>(fn([u8; N]) -> T);

impl<'de, T, const N: usize> Visitor<'de> for ArrayVisitor<T, N> {
    type Value = T;

    fn expecting(&self, f: &mut fmt::Formatter) -> fmt::Result {
        write!(f, "{N} bytes")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut seq: A) -> Result<T, A::Error> {
        let mut bytes = [0; N];
        for (i, byte) in bytes.iter_mut().enumerate() {
            *byte = seq.next_element()?.ok_or_else(|| de::Error::invalid_length(i, &self))?;
        }
        Ok(self.0(bytes))
    }
}

macro_rules! hex_array {
    ($(#[$doc:meta])* $name:ident, $n:literal) => {
        $(#[$doc])*
        ///
        /// It is hex in `Display`, `FromStr` and formats like JSON, and the bare bytes in postcard.
        #[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
        #[repr(transparent)]
        pub struct $name([u8; $n]);

        impl $name {
            /// All bytes zero.
            pub const ZERO: Self = Self([0; $n]);

            /// From its bytes.
            pub const fn from_bytes(bytes: [u8; $n]) -> Self {
                Self(bytes)
            }

            /// For constants. It panics, and so stops the compiler, unless each byte has two digits.
            pub const fn from_hex(digits: &str) -> Self {
                Self(unhex(digits).expect(concat!("expected the hex digits of ", $n, " bytes")))
            }

            /// Its bytes.
            pub const fn bytes(&self) -> &[u8; $n] {
                &self.0
            }

            /// `==` for constants.
            pub const fn const_eq(&self, other: &Self) -> bool {
                let mut i = 0;
                while i < $n && self.0[i] == other.0[i] {
                    i += 1;
                }
                i == $n
            }
        }

        impl From<[u8; $n]> for $name {
            fn from(bytes: [u8; $n]) -> Self {
                Self(bytes)
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
                f.pad(&self.0.iter().map(|byte| format!("{byte:02x}")).collect::<String>())
            }
        }

        impl fmt::Debug for $name {
            fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
                fmt::Display::fmt(self, f)
            }
        }

        impl FromStr for $name {
            type Err = Error;

            fn from_str(text: &str) -> Result<Self, Error> {
                unhex(text).map(Self).ok_or_else(|| {
                    Error::new(ErrorKind::Malformed, format!("expected {} hex digits", 2 * $n))
                })
            }
        }

        impl Serialize for $name {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                if serializer.is_human_readable() {
                    return serializer.collect_str(self);
                }
                let mut tuple = serializer.serialize_tuple($n)?;
                self.0.iter().try_for_each(|byte| tuple.serialize_element(byte))?;
                tuple.end()
            }
        }

        impl<'de> Deserialize<'de> for $name {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                if deserializer.is_human_readable() {
                    return String::deserialize(deserializer)?.parse().map_err(de::Error::custom);
                }
                deserializer.deserialize_tuple($n, ArrayVisitor(Self))
            }
        }
    };
}

hex_array! {
    /// A BLAKE3 hash that names something; `id` in a layout.
    UniqueId, 32
}
hex_array! {
    /// An ed25519 public key; `peer` in a layout.
    PeerId, 32
}
hex_array! {
    /// The first 20 bytes of a stable id.
    MemberId, 20
}
hex_array! {
    /// An account on an EVM chain.
    Address, 20
}
hex_array! {
    /// A measurement register of TDX.
    Mrtd, 48
}
hex_array! {
    /// An ed25519 signature.
    Signature, 64
}

impl UniqueId {
    /// BLAKE3 of the bytes.
    pub const fn hash(bytes: &[u8]) -> Self {
        Hasher::new().update(bytes).finalize()
    }

    /// BLAKE3 of the parts, each after its length, so that their borders count.
    pub const fn hash_many(parts: &[&[u8]]) -> Self {
        let mut h = Hasher::new();
        each!(part in parts => h.part(part));
        h.finalize()
    }

    /// 64 hex digits stand for themselves; any other text is hashed.
    pub const fn from_text(text: &str) -> Self {
        match unhex(text) {
            Some(bytes) => Self(bytes),
            None => Self::hash(text.as_bytes()),
        }
    }

    /// The stable id of a lattice, or of an organism that spans nothing, on [`UNIVERSE`].
    pub const fn of_instance(name: &str) -> Self {
        crate::const_blake3!("instance|", name, "|", UNIVERSE.bytes())
    }

    /// An id below this one.
    pub const fn derive(&self, segment: &str) -> Self {
        crate::const_blake3!(self.bytes(), segment)
    }

    /// Its first 20 bytes.
    pub const fn member_id(&self) -> MemberId {
        MemberId(*self.0.first_chunk().expect("32 bytes begin with 20"))
    }
}

/// The network that all components share.
pub const UNIVERSE: UniqueId = UniqueId::from_text("mosaik.universe");

/// Lets `const_blake3!` take texts and bytes alike; a constant cannot call a trait's method.
#[doc(hidden)]
pub struct Part<T>(pub T);

#[doc(hidden)]
impl Part<&str> {
    pub const fn bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

#[doc(hidden)]
impl Part<&[u8]> {
    pub const fn bytes(&self) -> &[u8] {
        self.0
    }
}

#[doc(hidden)]
impl<const N: usize> Part<&[u8; N]> {
    pub const fn bytes(&self) -> &[u8] {
        self.0
    }
}

/// BLAKE3 of texts and bytes, one after the other.
///
/// ```
/// use coalition::{UNIVERSE, UniqueId, const_blake3};
///
/// const FEED: UniqueId = const_blake3!("instance|price-feed.eur|", UNIVERSE.bytes());
/// assert_eq!(FEED, UniqueId::of_instance("price-feed.eur"));
/// ```
#[macro_export]
macro_rules! const_blake3 {
    ($($part:expr),+ $(,)?) => {
        $crate::Hasher::new()$(.update($crate::Part($part).bytes()))+.finalize()
    };
}

/// [`UniqueId::from_text`], computed by the compiler.
///
/// ```
/// assert_eq!(coalition::unique_id!("mosaik.universe"), coalition::UNIVERSE);
/// ```
#[macro_export]
macro_rules! unique_id {
    ($text:expr) => {
        const { $crate::UniqueId::from_text($text) }
    };
}
