//! Derives a layout from a serde type.
//!
//! The type is deserialized from samples, and each request that it makes is recorded. One pass
//! sees one variant of each enum, so passes are repeated until every variant has been seen.

use std::any::type_name;

use serde::de::value::{Error, U32Deserializer};
use serde::de::{self, DeserializeOwned, DeserializeSeed, Error as _, Visitor};

use super::panics;
use crate::growth::is_added;
use crate::{PeerId, UniqueId};

type Name = &'static str;
type Names = &'static [Name];

#[derive(Clone, Copy, Default, PartialEq)]
enum Kind {
    #[default]
    Unseen,
    Plain(Name),
    Array,
    Option,
    List,
    /// `()` is one without fields.
    Struct(Name, Names),
    Enum(Name, Names),
}

/// What is known of a type.
#[derive(Default)]
pub struct Schema {
    kind: Kind,
    parts: Vec<Schema>,
}

impl Schema {
    pub fn of<T: DeserializeOwned>() -> Result<Self, String> {
        let mut schema = Self::default();
        let why = match schema.trace::<T>() {
            Ok(()) if schema.has_tuple() => unnamed_fields().to_string(),
            Ok(()) => return Ok(schema),
            Err(why) => why,
        };
        Err(format!("{} has no layout: {why}", type_name::<T>()))
    }

    /// A layout with the encoding of `T`, if that has added fields. It may hold tuples, as a
    /// command's number with its arguments does, or a key with its value.
    pub fn grown_layout<T: DeserializeOwned>() -> Result<Option<String>, String> {
        let mut schema = Self::default();
        // A client may use any serde type, including one that panics on a sample.
        let traced = panics::catch(|| schema.trace::<T>()).and_then(|traced| traced);
        if !schema.has_added_fields() {
            return Ok(None);
        }
        traced.map_err(|why| {
            format!("{} has added fields, but no layout: {why}", type_name::<T>())
        })?;
        Ok(Some(match schema.kind {
            Kind::Option | Kind::List => format!("Value{{value:{}}}", schema.text(false)),
            _ => format!("Value{}", schema.text(false)),
        }))
    }

    fn trace<T: DeserializeOwned>(&mut self) -> Result<(), String> {
        let mut seen = 0;
        while !self.is_complete() {
            let pass = T::deserialize(Tracer { schema: self, enclosing: Vec::new() });
            let before = std::mem::replace(&mut seen, self.seen());
            let why = match pass {
                Ok(_) if seen > before => continue,
                Ok(_) => "not all of its fields are read; #[serde(alias)] is not supported".into(),
                Err(why) => why.to_string(),
            };
            return Err(why);
        }
        Ok(())
    }

    /// The name of a struct.
    pub fn name(&self) -> Option<Name> {
        match self.kind {
            Kind::Struct(name, _) if !name.is_empty() => Some(name),
            _ => None,
        }
    }

    /// `None` for a type without data, such as `()`.
    pub fn layout(&self) -> Option<String> {
        (!self.is_empty()).then(|| self.text(true))
    }

    fn is_empty(&self) -> bool {
        matches!(self.kind, Kind::Struct(_, []))
    }

    fn is_byte(&self) -> bool {
        self.kind == Kind::Plain("u8")
    }

    fn is_tuple(&self) -> bool {
        self.kind == Kind::Array && !self.parts.iter().all(Self::is_byte)
    }

    fn has_tuple(&self) -> bool {
        self.is_tuple() || self.parts.iter().any(Self::has_tuple)
    }

    fn has_added_fields(&self) -> bool {
        matches!(self.kind, Kind::Struct(_, fields) if fields.iter().any(|f| is_added(f)))
            || self.parts.iter().any(Self::has_added_fields)
    }

    fn is_complete(&self) -> bool {
        self.kind != Kind::Unseen && self.parts.iter().all(Self::is_complete)
    }

    fn seen(&self) -> usize {
        usize::from(self.kind != Kind::Unseen) + self.parts.iter().map(Self::seen).sum::<usize>()
    }

    /// As mk_layout() writes it: only the outermost struct or enum has its name.
    fn text(&self, outermost: bool) -> String {
        let shown = |name| if outermost { name } else { "" };
        match self.kind {
            Kind::Unseen => unreachable!("the schema is complete"),
            Kind::Plain(name) => name.into(),
            Kind::Array if self.is_tuple() => self.tuple_text(),
            Kind::Array => format!("[{}]u8", self.parts.len()),
            Kind::Option => format!("?{}", self.parts[0].text(outermost)),
            Kind::List if self.parts[0].is_byte() => "bytes".into(),
            Kind::List => format!("*{}", self.parts[0].text(outermost)),
            Kind::Struct(name, fields) => {
                let fields = fields.iter().zip(&self.parts);
                let fields = fields.map(|(field, part)| format!("{field}:{}", part.text(false)));
                format!("{}{{{}}}", shown(name), Vec::from_iter(fields).join(","))
            }
            Kind::Enum(name, variants) => {
                let variants = self
                    .parts
                    .iter()
                    .enumerate()
                    .map(|(i, part)| format!("{}={i}{}", variants[i], part.payload()));
                format!("{}({})", shown(name), Vec::from_iter(variants).join(","))
            }
        }
    }

    /// A last struct is written as its fields, because all of them may be additions.
    fn tuple_text(&self) -> String {
        let parts = self.parts.iter().enumerate().filter(|(_, part)| !part.is_empty());
        let fields = parts.map(|(i, part)| match (part.text(false), part.kind) {
            (text, Kind::Struct(..)) if i + 1 == self.parts.len() => text[1..text.len() - 1].into(),
            (text, _) => format!("_{i}:{text}"),
        });
        format!("{{{}}}", Vec::<String>::from_iter(fields).join(","))
    }

    /// A variant holds named fields or nothing.
    fn payload(&self) -> String {
        match self.kind {
            Kind::Struct(_, []) => String::new(),
            Kind::Struct(..) => self.text(false),
            _ => format!("{{value:{}}}", self.text(false)),
        }
    }
}

struct Tracer<'a> {
    schema: &'a mut Schema,
    /// The types around this one, to detect recursion.
    enclosing: Vec<Name>,
}

/// The parts of a type that are still to be traced in this pass.
struct Parts<'a> {
    rest: std::slice::IterMut<'a, Schema>,
    enclosing: Vec<Name>,
}

impl<'a> Tracer<'a> {
    /// Records the kind, and keeps what earlier passes found out about the parts.
    fn record(self, kind: Kind, parts: usize) -> Parts<'a> {
        self.schema.kind = kind;
        self.schema.parts.resize_with(parts, Schema::default);
        Parts { rest: self.schema.parts.iter_mut(), enclosing: self.enclosing }
    }

    fn enter<T>(mut self) -> Result<Self, Error> {
        let name = type_name::<T>();
        let bare = name.split('<').next().unwrap_or(name);
        if bare.ends_with("::HashMap") || bare.ends_with("::HashSet") {
            return Err(Error::custom(
                "the order of a HashMap or HashSet differs between members; use BTreeMap or BTreeSet",
            ));
        }
        if self.enclosing.contains(&name) {
            return Err(Error::custom(format!("{name} contains itself")));
        }
        self.enclosing.push(name);
        Ok(self)
    }
}

impl<'a> Parts<'a> {
    fn next(&mut self) -> Result<Tracer<'a>, Error> {
        let schema = self.rest.next().ok_or_else(|| Error::custom("it reads past its end"))?;
        Ok(Tracer { schema, enclosing: self.enclosing.clone() })
    }
}

impl<'de> de::SeqAccess<'de> for Parts<'_> {
    type Error = Error;

    fn next_element_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        self.next().ok().map(|tracer| seed.deserialize(tracer)).transpose()
    }
}

impl<'de> de::MapAccess<'de> for Parts<'_> {
    type Error = Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(
        &mut self,
        seed: S,
    ) -> Result<Option<S::Value>, Error> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self.next()?)
    }
}

impl<'de, 'a> de::EnumAccess<'de> for Parts<'a> {
    type Error = Error;
    type Variant = Tracer<'a>;

    fn variant_seed<S: DeserializeSeed<'de>>(
        mut self,
        seed: S,
    ) -> Result<(S::Value, Tracer<'a>), Error> {
        let index = self.rest.as_slice().iter().position(|v| !v.is_complete()).unwrap_or(0);
        self.rest.by_ref().take(index).for_each(drop);
        Ok((seed.deserialize(U32Deserializer::new(index as u32))?, self.next()?))
    }
}

fn unnamed_fields() -> Error {
    Error::custom("fields need names, and only bytes form arrays; use a struct or a Vec")
}

impl<'de> de::VariantAccess<'de> for Tracer<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        self.record(Kind::Struct("", &[]), 0);
        Ok(())
    }

    fn newtype_variant_seed<S: DeserializeSeed<'de>>(self, seed: S) -> Result<S::Value, Error> {
        seed.deserialize(self)
    }

    fn tuple_variant<V: Visitor<'de>>(self, _: usize, _: V) -> Result<V::Value, Error> {
        Err(unnamed_fields())
    }

    fn struct_variant<V: Visitor<'de>>(self, fields: Names, v: V) -> Result<V::Value, Error> {
        v.visit_seq(self.record(Kind::Struct("", fields), fields.len()))
    }
}

macro_rules! plain {
    ($($method:ident: $name:literal, $visit:ident($sample:expr);)*) => {$(
        fn $method<V: Visitor<'de>>(self, v: V) -> Result<V::Value, Error> {
            self.record(Kind::Plain($name), 0);
            v.$visit($sample)
        }
    )*};
}

impl<'de> de::Deserializer<'de> for Tracer<'_> {
    type Error = Error;

    plain! {
        deserialize_bool: "bool", visit_bool(true);
        deserialize_u8: "u8", visit_u8(1);
        deserialize_u16: "u16", visit_u16(1);
        deserialize_u32: "u32", visit_u32(1);
        deserialize_u64: "u64", visit_u64(1);
        deserialize_u128: "u128", visit_u128(1);
        deserialize_i8: "i8", visit_i8(1);
        deserialize_i16: "i16", visit_i16(1);
        deserialize_i32: "i32", visit_i32(1);
        deserialize_i64: "i64", visit_i64(1);
        deserialize_i128: "i128", visit_i128(1);
        deserialize_f32: "f32", visit_f32(1.0);
        deserialize_f64: "f64", visit_f64(1.0);
        deserialize_char: "str", visit_char('1');
        deserialize_str: "str", visit_str("1");
        deserialize_string: "str", visit_str("1");
        deserialize_bytes: "bytes", visit_bytes(&[1]);
        deserialize_byte_buf: "bytes", visit_bytes(&[1]);
    }

    fn deserialize_option<V: Visitor<'de>>(self, v: V) -> Result<V::Value, Error> {
        v.visit_some(self.enter::<V::Value>()?.record(Kind::Option, 1).next()?)
    }

    fn deserialize_unit<V: Visitor<'de>>(self, v: V) -> Result<V::Value, Error> {
        self.deserialize_unit_struct("", v)
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(self, name: Name, v: V) -> Result<V::Value, Error> {
        self.record(Kind::Struct(name, &[]), 0);
        v.visit_unit()
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(self, _: Name, v: V) -> Result<V::Value, Error> {
        v.visit_newtype_struct(self.enter::<V::Value>()?)
    }

    fn deserialize_seq<V: Visitor<'de>>(self, v: V) -> Result<V::Value, Error> {
        v.visit_seq(self.enter::<V::Value>()?.record(Kind::List, 1))
    }

    fn deserialize_map<V: Visitor<'de>>(self, v: V) -> Result<V::Value, Error> {
        let entry = self.enter::<V::Value>()?.record(Kind::List, 1).next()?;
        v.visit_map(entry.record(Kind::Struct("Entry", &["key", "value"]), 2))
    }

    fn deserialize_tuple<V: Visitor<'de>>(self, n: usize, v: V) -> Result<V::Value, Error> {
        let kind = match type_name::<V::Value>() {
            name if name == type_name::<UniqueId>() => Kind::Plain("id"),
            name if name == type_name::<PeerId>() => Kind::Plain("peer"),
            _ => Kind::Array,
        };
        v.visit_seq(self.record(kind, n))
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        _: Name,
        _: usize,
        _: V,
    ) -> Result<V::Value, Error> {
        Err(unnamed_fields())
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: Name,
        fields: Names,
        v: V,
    ) -> Result<V::Value, Error> {
        v.visit_seq(self.enter::<V::Value>()?.record(Kind::Struct(name, fields), fields.len()))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: Name,
        variants: Names,
        v: V,
    ) -> Result<V::Value, Error> {
        v.visit_enum(self.enter::<V::Value>()?.record(Kind::Enum(name, variants), variants.len()))
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(Error::custom(
            "it needs a self-describing format, as #[serde(flatten, tag, untagged)] do",
        ))
    }

    serde::forward_to_deserialize_any! { identifier ignored_any }

    fn is_human_readable(&self) -> bool {
        false
    }
}

#[cfg(test)]
#[allow(dead_code)] // only the types' shapes are used
mod tests {
    use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

    use serde::Deserialize;

    use super::*;
    use crate::oracle::{PRICE_TICK_SCHEMA_V1, PriceTick};

    fn layout<T: DeserializeOwned>() -> String {
        Schema::of::<T>().map_or_else(|why| why, |schema| schema.text(true))
    }

    #[test]
    fn layouts_are_canonical() {
        #[derive(Deserialize)]
        struct Cents(std::num::NonZeroU64);
        #[derive(Deserialize)]
        struct Owner {
            #[serde(rename = "type")]
            kind: Option<UniqueId>,
            keys: BTreeSet<PeerId>,
        }
        #[derive(Deserialize)]
        enum Event {
            Closed,
            Sold(Owner),
            Paid { sum: Result<Cents, Result<(), i8>>, memo: Vec<u8>, hash: [u8; 32] },
        }
        assert_eq!(UniqueId::from_text(&layout::<PriceTick>()), PRICE_TICK_SCHEMA_V1);
        assert_eq!(layout::<BTreeMap<String, Cents>>(), "*Entry{key:str,value:u64}");
        assert_eq!(
            layout::<Option<Vec<Event>>>(),
            "?*Event(Closed=0,Sold=1{type:?id,keys:*peer},Paid=2{sum:(Ok=0{value:u64},\
             Err=1{value:(Ok=0,Err=1{value:i8})}),memo:bytes,hash:[32]u8})"
        );
    }

    #[test]
    fn a_type_without_a_layout_gets_the_reason() {
        #[derive(Deserialize)]
        enum Tree {
            Leaf,
            Fork { left: Box<Tree>, right: Box<Tree> },
        }
        #[derive(Deserialize)]
        struct Aliased {
            #[serde(alias = "a")]
            b: u8,
        }
        for (said, words) in [
            (layout::<Tree>(), "Tree contains itself"),
            (layout::<Aliased>(), "#[serde(alias)]"),
            (layout::<Vec<HashSet<u8>>>(), "use BTreeMap"),
            (layout::<HashMap<u8, u8>>(), "use BTreeMap"),
            (layout::<(u8, String)>(), "fields need names"),
            (layout::<serde_json::Value>(), "self-describing"),
        ] {
            assert!(said.contains(words), "{said}");
        }
    }
}
