"""Layouts with fields that revisions added, such as 'Account{balance:u64,memo@1:?str}'.

The codecs of layout.py put every field in its place. The library converts between that and the
encoding that is stored and sent, where added fields follow the value (docs/spec/identity.md).
"""
from __future__ import annotations

import re
from ctypes import byref, c_char_p, c_int, c_size_t, c_uint32, c_void_p

from ._datum import Type
from ._errors import with_cause_of
from ._library import Bytes, MosaikError, bind_for_rules, check, check_for_rules, library, take_given, text

FROM_FLAT, TO_FLAT, KNOWN_TO_FLAT = range(3)  # enum mkf_conversion
FULL_ANSWER_TAG = 500000  # added to a call's number, it asks for the added fields of the answer
_convert = bind_for_rules('value_convert', c_int, c_char_p, c_uint32, c_char_p, c_size_t, c_void_p, c_char_p)


def has_added_fields(layout: str) -> bool:
    return re.search(r'@\d+:', layout) is not None


def can_grow(layout: str) -> bool:
    return '{' in layout or '(' in layout


def convert(layout: str, conversion: int, data: bytes) -> bytes:
    out = Bytes()
    try:
        check_for_rules(_convert, text(layout), conversion, data, len(data), byref(out))
    except MosaikError as e:
        raise with_cause_of(ValueError(str(e)), e) from None
    return take_given(out)


def skipping_later_fields(kind: Type) -> Type:
    """The type for reading an organism whose revision may be newer than it."""
    if kind.decode is None or not can_grow(kind.name):
        return kind
    strict = kind.decode

    def decode(data: bytes) -> object:
        try:
            return strict(data)
        except ValueError:
            flat = convert(kind.name, KNOWN_TO_FLAT, data)
        return strict(convert(kind.name, FROM_FLAT, flat) if has_added_fields(kind.name) else flat)
    return Type(kind.name, kind.encode, decode)


def layouts_of(lines: bytes) -> dict[str, str]:
    """The result of mkf_bound_grown(), by the surfaces' names."""
    return {name: layout for name, _, layout in (line.partition('|') for line in lines.decode().split('\n')) if layout}


def layouts_in(path: str, component: str) -> dict[str, str]:
    """The same for a component of a file."""
    file, out = c_void_p(), Bytes()
    check(library.file_new, byref(file), text(path))
    library.file_grown(file, text(component), byref(out))
    library.file_free(file)
    return layouts_of(take_given(out))
