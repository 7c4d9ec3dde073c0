//! Types with fields that revisions added, marked as `#[serde(rename = "memo@1")]`.
//!
//! Postcard puts every field in its place. The library converts between that and the encoding that
//! is stored and sent, where added fields follow the value (docs/spec/identity.md).

use std::any::{TypeId, type_name};
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ffi::{CStr, CString};
use std::rc::Rc;

use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::organism::schema::Schema;
use crate::{Error, ErrorKind, Result, datum, sys};

/// Added to the number of a call, it asks for the added fields of the answer.
const FULL_ANSWER_TAG: u32 = 500_000;

/// `enum mkf_conversion`.
#[derive(Clone, Copy)]
enum Conversion {
    Pack,
    Flatten,
    FlattenKnown,
}

/// `None` unless `T` has added fields.
fn layout<T: DeserializeOwned + 'static>() -> Option<Rc<CString>> {
    thread_local! {
        static LAYOUTS: RefCell<BTreeMap<TypeId, Option<Rc<CString>>>> = RefCell::default();
    }
    if let Some(known) = LAYOUTS.with_borrow(|all| all.get(&TypeId::of::<T>()).cloned()) {
        return known;
    }
    let found = Schema::grown_layout::<T>().and_then(|text| CString::new(text).ok()).map(Rc::new);
    LAYOUTS.with_borrow_mut(|all| all.insert(TypeId::of::<T>(), found.clone()));
    found
}

fn convert<T>(layout: &CStr, how: Conversion, bytes: &[u8]) -> Result<Vec<u8>> {
    let mut converted = sys::Bytes::NONE;
    // SAFETY: the arguments outlive the call.
    sys::check(|err| unsafe {
        let (p, n) = (bytes.as_ptr(), bytes.len());
        sys::mkf_value_convert(layout.as_ptr(), how as u32, p, n, &mut converted, err)
    })
    .map_err(|why| {
        Error::new(ErrorKind::Malformed, format!("not a {}: {why}", type_name::<T>()))
    })?;
    // SAFETY: on success the result is given to us.
    Ok(unsafe { converted.take() })
}

pub(crate) fn has_added_fields<T: DeserializeOwned + 'static>() -> bool {
    layout::<T>().is_some()
}

pub(crate) fn encode<T: Serialize + DeserializeOwned + 'static>(value: &T) -> Result<Vec<u8>> {
    let flat = datum::encode(value)?;
    match layout::<T>() {
        Some(layout) => convert::<T>(&layout, Conversion::Pack, &flat),
        None => Ok(flat),
    }
}

pub(crate) fn decode<T: DeserializeOwned + 'static>(bytes: &[u8]) -> Result<T> {
    match layout::<T>() {
        Some(layout) => datum::decode(&convert::<T>(&layout, Conversion::Flatten, bytes)?),
        None => datum::decode(bytes),
    }
}

/// Skips fields that are newer than `T`.
pub(crate) fn decode_known<T: DeserializeOwned + 'static>(bytes: &[u8]) -> Result<T> {
    if let Some(layout) = layout::<T>() {
        return datum::decode(&convert::<T>(&layout, Conversion::FlattenKnown, bytes)?);
    }
    // What follows any value must be a trailer, so the library checks it behind a placeholder.
    let is_trailer =
        |rest: &[u8]| convert::<T>(c"u8", Conversion::FlattenKnown, &[&[0], rest].concat()).is_ok();
    match postcard::take_from_bytes(bytes) {
        Ok((value, rest)) if rest.is_empty() || is_trailer(rest) => Ok(value),
        _ => datum::decode(bytes).map_err(|why| {
            let advice = "if a later revision added a variant, fetch the new handshake and update \
                          your types";
            Error::new(why.kind(), format!("{why}; {advice}"))
        }),
    }
}

/// The same command or query, asking for the added fields of its answer.
pub(crate) fn ask_full_answer(call: &[u8]) -> Option<Vec<u8>> {
    let (tag, arguments): (u32, _) = postcard::take_from_bytes(call).ok()?;
    Some([&datum::encode(&tag.checked_add(FULL_ANSWER_TAG)?).ok()?, arguments].concat())
}

/// Whether that was refused because the revision which adds those fields is not in force.
pub(crate) fn lacks_full_answer(why: &Error) -> bool {
    why.kind() == ErrorKind::Refused
        && why.to_string().contains("command: unknown variant at revision")
}
