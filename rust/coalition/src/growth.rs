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

/// Whether a field's serde name ends with `@` and a revision.
pub(crate) fn is_added(field: &str) -> bool {
    field.rsplit_once('@').is_some_and(|(_, revision)| revision.parse::<u16>().is_ok())
}

/// `None` unless `T` has added fields.
fn layout<T: DeserializeOwned + 'static>() -> Result<Option<Rc<CString>>> {
    thread_local! {
        static LAYOUTS: RefCell<BTreeMap<TypeId, Option<Rc<CString>>>> = RefCell::default();
    }
    // The cache is gone if another thread-local's destructor encodes a value.
    let id = TypeId::of::<T>();
    if let Ok(Some(known)) = LAYOUTS.try_with(|all| all.borrow().get(&id).cloned()) {
        return Ok(known);
    }
    let text = Schema::grown_layout::<T>().map_err(|why| Error::new(ErrorKind::Invalid, why))?;
    let found = text.map(sys::text).transpose()?.map(Rc::new);
    _ = LAYOUTS.try_with(|all| all.borrow_mut().insert(id, found.clone()));
    Ok(found)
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
    !matches!(layout::<T>(), Ok(None))
}

/// Fills the cache for `T` in a WebAssembly module, where what a rule adds to it would be lost.
pub(crate) fn prepare<T: DeserializeOwned + 'static>() {
    if cfg!(target_family = "wasm") {
        _ = layout::<T>();
    }
}

pub(crate) fn encode<T: Serialize + DeserializeOwned + 'static>(value: &T) -> Result<Vec<u8>> {
    let flat = datum::encode(value)?;
    match layout::<T>()? {
        Some(layout) => convert::<T>(&layout, Conversion::Pack, &flat),
        None => Ok(flat),
    }
}

pub(crate) fn decode<T: DeserializeOwned + 'static>(bytes: &[u8]) -> Result<T> {
    match layout::<T>()? {
        Some(layout) => datum::decode(&convert::<T>(&layout, Conversion::Flatten, bytes)?),
        None => datum::decode(bytes),
    }
}

/// Skips fields that are newer than `T`.
pub(crate) fn decode_known<T: DeserializeOwned + 'static>(bytes: &[u8]) -> Result<T> {
    if let Some(layout) = layout::<T>()? {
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

/// The reverse, for a past command. Any other is returned as it is.
pub(crate) fn plain_call(call: &[u8]) -> Vec<u8> {
    let plain = postcard::take_from_bytes::<u32>(call).ok().and_then(|(tag, arguments)| {
        Some([&datum::encode(&tag.checked_sub(FULL_ANSWER_TAG)?).ok()?, arguments].concat())
    });
    plain.unwrap_or_else(|| call.to_vec())
}

/// Whether that was refused because the revision which adds those fields is not in force.
pub(crate) fn lacks_full_answer(why: &Error) -> bool {
    why.kind() == ErrorKind::Refused && why.cause() == "unknown_command"
}
