#!/usr/bin/env python3
"""The listings of the design book compile against the crate, after the edits of listings.py.

The book is read from ../shared/seeds; without it they are skipped. Speaks TAP.
"""
import re
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path

import tap
from cargo_bed import ROOT, compile_source
from listings import IMPORTS, LISTINGS, Listing

BOOK = ROOT.parent / 'shared/seeds/004_f3449aa67f20cb54.txt'
BLANK = re.compile(r'/\*[^*]*\*/(?=[,;]| 0x)')


def edited(listing: Listing) -> str:
    lines = BOOK.read_text(encoding='utf-8').split('\n')
    ranges = [map(int, span.split('-')) for span in listing.lines.split()]
    text = '\n'.join(line for first, last in ranges for line in lines[first - 1:last])
    assert len(BLANK.findall(text)) == len(listing.blanks), BLANK.findall(text)
    values = iter(listing.blanks)
    text = BLANK.sub(lambda _: next(values), text)
    for edit in listing.edits:
        text, places = re.subn(edit.old, edit.new, text)
        assert places, f'an edit finds nothing: {edit}'
        tap.note(f'edited in {places} places: {edit.why}')
    return text


def conversions(text: str, module: str) -> str:
    """A struct compiles by itself, so each is also filled from the crate's of that name."""
    structs = re.findall(r'pub struct (\w+)[^{]*\{(.*?)^\}', text, re.S | re.M)
    assert structs
    return ''.join(f'fn from_{name}(ours: {module}::{name}) -> {name} {{ {name} {{ ' +
                   ''.join(f'{field}: ours.{field}, ' for field in re.findall(r'pub (\w+):', body)) + '} }\n'
                   for name, body in structs)


def source(listing: Listing) -> str:
    text = edited(listing)
    if listing.variables is not None:
        end = 'None' if listing.returns.startswith('Option') else 'Ok(())'
        text = f'async fn listing({listing.variables}) -> {listing.returns} {{\n{text}\n{end} }}'
    if listing.module:
        text += '\n' + conversions(text, listing.module)
    if listing.then:
        text += f'\nconst _: () = assert!({listing.then});'
    return f'{IMPORTS}{listing.prelude}\n{text}\n'


def case(listing: Listing) -> Callable[[], None]:
    def compiles() -> None:
        if not BOOK.exists():
            raise tap.Missing('needs ../shared/seeds')
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, 'listing.rs').write_text(source(listing), encoding='utf-8')
            compile_source(Path(folder, 'listing.rs'), 'anyhow', 'blake3', 'serde', 'tokio', 'tracing')

    compiles.__doc__ = f'lines {listing.lines} compile'
    return compiles


if __name__ == '__main__':
    failed = tap.play([case(listing) for listing in LISTINGS])
    tap.note(f'{len(LISTINGS)} listings, {sum(not listing.edits for listing in LISTINGS)} without an edit; '
             f'{len({edit for listing in LISTINGS for edit in listing.edits})} different edits')
    sys.exit(1 if failed else 0)
