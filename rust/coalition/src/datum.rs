//! Items, keys and values as bytes.

use std::any::type_name;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::{Error, ErrorKind, Result, growth};

/// What streams and maps hold: any serde type whose fields are the layout's, in order; or [`Raw`].
///
/// The encoding is postcard, which carries no names. So a type with the same shape and another
/// meaning goes unnoticed, and `#[serde(skip, flatten, untagged)]` do not work. A field or
/// variant that revision 1 of an organism added is marked as `#[serde(rename = "memo@1")]`.
pub trait Datum: Sized + Send + 'static {
    /// Its encoding.
    fn to_bytes(&self) -> Result<Vec<u8>>;
    /// It fails if any bytes are left over.
    fn from_bytes(bytes: &[u8]) -> Result<Self>;
    /// The same for a value of an organism whose revision may be newer than this type: it skips
    /// the fields that were added since.
    fn from_newer_bytes(bytes: &[u8]) -> Result<Self> {
        Self::from_bytes(bytes)
    }
    /// Whether it has fields that a revision added.
    fn has_added_fields() -> bool {
        false
    }
    /// It fails if the type visibly differs from a layout such as `Sale{what:str,cents:u64}`.
    /// Serde types are compared up to their first enum or map; by default every layout fits.
    fn check_layout(_layout: &str) -> Result<()> {
        Ok(())
    }
}

impl<T: Serialize + DeserializeOwned + Send + 'static> Datum for T {
    fn to_bytes(&self) -> Result<Vec<u8>> {
        growth::encode(self)
    }

    fn from_bytes(bytes: &[u8]) -> Result<Self> {
        growth::decode(bytes)
    }

    fn from_newer_bytes(bytes: &[u8]) -> Result<Self> {
        growth::decode_known(bytes)
    }

    fn has_added_fields() -> bool {
        growth::has_added_fields::<T>()
    }

    fn check_layout(layout: &str) -> Result<()> {
        crate::layout::check::<T>(layout)
    }
}

/// A datum that stays encoded, for programs that learn layouts at run time.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Raw(pub Vec<u8>);

impl Datum for Raw {
    fn to_bytes(&self) -> Result<Vec<u8>> {
        Ok(self.0.clone())
    }

    fn from_bytes(bytes: &[u8]) -> Result<Self> {
        Ok(Self(bytes.to_vec()))
    }
}

/// Only the values of an organism that is not built in can gain fields.
pub(crate) fn read<T: Datum>(bytes: &[u8], can_grow: bool) -> Result<T> {
    if can_grow { T::from_newer_bytes(bytes) } else { T::from_bytes(bytes) }
}

pub(crate) fn encode<T: Serialize + ?Sized>(value: &T) -> Result<Vec<u8>> {
    postcard::to_allocvec(value).map_err(|why| {
        Error::new(ErrorKind::Invalid, format!("{} cannot be encoded: {why}", type_name::<T>()))
    })
}

pub(crate) fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T> {
    let why = match postcard::take_from_bytes(bytes) {
        Ok((value, [])) => return Ok(value),
        Ok((_, rest)) => format!("{} bytes are left over", rest.len()),
        Err(why) => why.to_string(),
    };
    let text = format!("not a {}; compare it with the surface's layout: {why}", type_name::<T>());
    Err(Error::new(ErrorKind::Malformed, text))
}
