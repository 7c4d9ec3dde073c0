"""The Markdown pages of a tree, with their headings and links. It needs only the standard library."""
from __future__ import annotations

import html
import os
import posixpath
import re
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import NamedTuple
from urllib.parse import unquote

OUTPUTS = ('build', 'coalition-', 'demo-run', 'dist')  # how the ignored folders at the top begin
FENCE = re.compile(r'(?ms)^[ \t>]*(`{3,}|~{3,})[^`\n]*$.*?^[ \t>]*\1[`~]*[ \t]*$')
CODE = re.compile(r'(?s)(?<![`\\])(`+)(?!`)(?:(?!\n\n).)+?(?<!`)\1(?!`)')
LINK = re.compile(r'(?P<image>!?)(?<!\\)\[(?:[^\[\]]|\[[^\[\]]*\])*\]\((?P<address>[^\s)]+)(?: "[^"]*")?\)')
FIRST_CELL = re.compile(r'\|(?:\\\||[^|])*$')


class Link(NamedTuple):
    address: str
    line: int
    is_image: bool = False
    in_first_column: bool = False


class Page(NamedTuple):
    title: str
    anchors: list[str]
    links: list[Link]
    sections: dict[int, str]  # the headings of the second level, by their line


def markdown_files(root: Path) -> Iterator[str]:
    for directory, folders, names in os.walk(root):
        skipped = ('.', *OUTPUTS) if Path(directory) == root else ('.',)
        folders[:] = sorted(f for f in folders if f not in ('node_modules', 'target') and not f.startswith(skipped))
        yield from (Path(directory, name).relative_to(root).as_posix() for name in sorted(names) if name.endswith('.md'))


def plain(heading: str) -> str:
    """The text of a heading without its markup."""
    return html.unescape(re.sub(r'\[([^\]]*)\]\([^)]*\)', r'\1', heading).replace('`', '').replace('**', '').strip())


def anchors_of(headings: Iterable[str]) -> list[str]:
    """The ids that GitHub gives to these headings, so that one link works there and on the site."""
    anchors: list[str] = []
    for heading in headings:
        anchor = stem = re.sub(r'[^\w\- ]', '', plain(heading).lower()).replace(' ', '-')
        repeats = 0
        while anchor in anchors:
            repeats += 1
            anchor = f'{stem}-{repeats}'
        anchors.append(anchor)
    return anchors


def blanked(code: re.Match[str]) -> str:
    return re.sub(r'[^\n]', ' ', code[0])


def parse(text: str) -> Page:
    prose = FENCE.sub(blanked, text)
    headings = [(prose.count('\n', 0, found.start()) + 1, len(found[1]), found[2])
                for found in re.finditer(r'(?m)^(#{1,6}) +(.*)', prose)]
    prose = CODE.sub(blanked, prose)
    links = [Link(found['address'], prose.count('\n', 0, found.start()) + 1, bool(found['image']),
                  bool(FIRST_CELL.match(prose[prose.rfind('\n', 0, found.start()) + 1:found.start()])))
             for found in LINK.finditer(prose)]
    return Page(title=next((plain(title) for _, level, title in headings if level == 1), ''),
                anchors=anchors_of(title for _, _, title in headings), links=links,
                sections={line: plain(title) for line, level, title in headings if level == 2})


def is_external(address: str) -> bool:
    return bool(re.match(r'[a-zA-Z][\w+.-]*:|//', address))


def target_of(page: str, address: str) -> tuple[str, str]:
    """The path from the root that a relative link names, and its anchor."""
    path, _, anchor = map(unquote, address.partition('#'))
    return posixpath.normpath(posixpath.join(posixpath.dirname(page), path)) if path else page, anchor


class Tree:
    def __init__(self, root: Path) -> None:
        self.root = root
        self.pages = {name: parse((root / name).read_text('utf-8')) for name in markdown_files(root)}

    def fault_of(self, page: str, link: Link) -> str | None:
        """Why a link does not work."""
        if is_external(link.address):
            return f'the image {link.address} is on another host; put it into the tree' if link.is_image else None
        path, anchor = target_of(page, link.address)
        if path.startswith(('/', '../')) or path == '..':
            return f'the link {link.address} leaves the tree; make it relative to this page'
        if not (self.root / path).exists():
            return f'{"missing image" if link.is_image else "broken link"} {link.address}: there is no {path}'
        if anchor and path in self.pages and anchor not in self.pages[path].anchors:
            return f'broken anchor {link.address}: {path} has no such heading'
        return None

    def broken_links(self) -> Iterator[str]:
        for name, page in self.pages.items():
            for link in page.links:
                if fault := self.fault_of(name, link):
                    yield f'{name}:{link.line}: {fault}'
