//! Compares a serde type with a layout. Postcard alone would read a `u32` of 500 as an `i32` of 250.
//!
//! Both are flattened into the parts of their encoding. The comparison ends without an objection at
//! whatever it cannot check: an enum, a map, or a `Deserialize` that rejects the sample it is given.

use std::any::type_name;
use std::collections::VecDeque;
use std::fmt;

use serde::de::{self, DeserializeOwned, DeserializeSeed, Visitor};

use crate::{Error, ErrorKind, Result};

#[derive(Clone, Copy, PartialEq)]
enum Part {
    Byte,
    Unsigned,
    Signed,
    Optional,
    Length,
    Unknown,
}

const TEXT: &[Part] = &[Part::Length, Part::Byte];

/// The parts that are still to come, each with the name of its field.
struct Parts<'a>(VecDeque<(Part, &'a str)>);

#[derive(Debug)]
enum Stop {
    Differs(String),
    Unknown,
}

impl fmt::Display for Stop {
    fn fmt(&self, f: &mut fmt::Formatter) -> fmt::Result {
        fmt::Debug::fmt(self, f)
    }
}

impl std::error::Error for Stop {}

impl de::Error for Stop {
    fn custom<T: fmt::Display>(_: T) -> Self {
        Self::Unknown
    }
}

impl<'a> Parts<'a> {
    fn of(layout: &'a str) -> Self {
        let (mut all, mut field, mut repeat) = (VecDeque::new(), "", 1);
        for piece in layout.split_inclusive(|c: char| !c.is_alphanumeric() && c != '_') {
            let word = piece.trim_end_matches(|c: char| !c.is_alphanumeric() && c != '_');
            let parts: &[Part] = match (word, &piece[word.len()..]) {
                (_, ":") => {
                    field = word;
                    continue;
                }
                (_, "]") if word.parse::<u16>().is_ok() => {
                    repeat = word.parse().unwrap_or(1);
                    continue;
                }
                (_, "{") | ("", "}" | "," | "[") => continue,
                ("", "?") => &[Part::Optional],
                ("", "*") => &[Part::Length],
                (_, "(") => &[Part::Unknown],
                ("u8" | "bool", _) => &[Part::Byte],
                ("u16" | "u32" | "u64" | "u128", _) => &[Part::Unsigned],
                ("i16" | "i32" | "i64" | "i128", _) => &[Part::Signed],
                ("str" | "bytes", _) => TEXT,
                ("id" | "peer", _) => &[Part::Byte; 32],
                _ => &[Part::Unknown],
            };
            all.extend(parts.repeat(repeat).into_iter().map(|part| (part, field)));
            repeat = 1;
        }
        Self(all)
    }

    /// `found` names the Rust type whose encoding has these parts.
    fn take(&mut self, parts: &[Part], found: &str) -> Result<(), Stop> {
        parts.iter().try_for_each(|part| match self.0.pop_front() {
            Some((next, _)) if next == *part => Ok(()),
            Some((Part::Unknown, _)) => Err(Stop::Unknown),
            Some((_, "")) => Err(Stop::Differs(format!("it has {found}"))),
            Some((_, field)) => Err(Stop::Differs(format!("it has {found} for `{field}`"))),
            None => Err(Stop::Differs(format!("it has {found} after the layout's end"))),
        })
    }
}

struct Fields<'p, 'a> {
    parts: &'p mut Parts<'a>,
    left: usize,
    /// Those that revisions added come last, and are not in the layout.
    added: usize,
}

impl<'de> de::SeqAccess<'de> for Fields<'_, '_> {
    type Error = Stop;

    fn next_element_seed<S>(&mut self, seed: S) -> Result<Option<S::Value>, Stop>
    where
        S: DeserializeSeed<'de>,
    {
        let Some(left) = self.left.checked_sub(1) else {
            let Some(added) = self.added.checked_sub(1) else { return Ok(None) };
            self.added = added;
            return seed.deserialize(de::value::UnitDeserializer::new()).map(Some);
        };
        self.left = left;
        seed.deserialize(&mut *self.parts).map(Some)
    }
}

macro_rules! samples {
    ($($method:ident: $parts:expr, $name:literal, $visit:ident($sample:expr);)*) => {$(
        fn $method<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Stop> {
            self.take($parts, $name)?;
            visitor.$visit($sample)
        }
    )*};
}

impl<'de> de::Deserializer<'de> for &mut Parts<'_> {
    type Error = Stop;

    samples! {
        deserialize_bool: &[Part::Byte], "a bool", visit_bool(true);
        deserialize_u8: &[Part::Byte], "a u8", visit_u8(1);
        deserialize_u16: &[Part::Unsigned], "a u16", visit_u16(1);
        deserialize_u32: &[Part::Unsigned], "a u32", visit_u32(1);
        deserialize_u64: &[Part::Unsigned], "a u64", visit_u64(1);
        deserialize_u128: &[Part::Unsigned], "a u128", visit_u128(1);
        deserialize_i16: &[Part::Signed], "an i16", visit_i16(1);
        deserialize_i32: &[Part::Signed], "an i32", visit_i32(1);
        deserialize_i64: &[Part::Signed], "an i64", visit_i64(1);
        deserialize_i128: &[Part::Signed], "an i128", visit_i128(1);
        deserialize_f32: &[Part::Byte; 4], "an f32", visit_f32(1.0);
        deserialize_f64: &[Part::Byte; 8], "an f64", visit_f64(1.0);
        deserialize_str: TEXT, "a string", visit_str("");
        deserialize_string: TEXT, "a string", visit_str("");
        deserialize_bytes: TEXT, "bytes", visit_bytes(&[]);
        deserialize_byte_buf: TEXT, "bytes", visit_bytes(&[]);
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Stop> {
        self.take(&[Part::Optional], "an Option")?;
        visitor.visit_some(self)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Stop> {
        self.take(&[Part::Length], "a list")?;
        visitor.visit_seq(Fields { parts: self, left: 1, added: 0 })
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, n: usize, visitor: V) -> Result<V::Value, Stop> {
        visitor.visit_seq(Fields { parts: self, left: n, added: 0 })
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        _: &str,
        fields: &[&str],
        visitor: V,
    ) -> Result<V::Value, Stop> {
        let added = fields.iter().filter(|name| crate::growth::is_added(name)).count();
        visitor.visit_seq(Fields { parts: self, left: fields.len() - added, added })
    }

    fn deserialize_newtype_struct<V>(self, _: &str, visitor: V) -> Result<V::Value, Stop>
    where
        V: Visitor<'de>,
    {
        visitor.visit_newtype_struct(self)
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Stop> {
        Err(Stop::Unknown)
    }

    serde::forward_to_deserialize_any! {
        i8 char unit unit_struct tuple_struct map enum identifier ignored_any
    }

    fn is_human_readable(&self) -> bool {
        false
    }
}

pub(crate) fn check<T: DeserializeOwned>(layout: &str) -> Result<()> {
    let mut parts = Parts::of(layout);
    let why = match (T::deserialize(&mut parts), parts.0.front()) {
        (Err(Stop::Differs(why)), _) => why,
        (Err(Stop::Unknown), _) | (_, None | Some((Part::Unknown, _))) => return Ok(()),
        (Ok(_), Some((_, ""))) => "it ends too early".into(),
        (Ok(_), Some((_, field))) => format!("it ends before `{field}`"),
    };
    let text = format!("{} does not fit the layout `{layout}`: {why}", type_name::<T>());
    Err(Error::new(ErrorKind::Malformed, text))
}
