"""Turns a page into HTML with markdown-it, which reads lists, tables and fences by the same rules as GitHub."""
from __future__ import annotations

import html
import posixpath
import re
from collections.abc import Iterable, Iterator
from itertools import takewhile
from typing import Any

import pygments
from markdown_it import MarkdownIt
from markdown_it.token import Token
from pygments import formatters, lexers, util

from . import layout
from .contents import Contents
from .pages import Link, anchors_of, is_external, plain, target_of

MARKDOWN = MarkdownIt('commonmark').enable(['table', 'strikethrough'])
LANGUAGES = {'c': 'C', 'python': 'Python', 'rust': 'Rust'}
ALLOWED_HTML = re.compile(r'(?s)\s*(?:<!--.*-->|<br ?/?>)\s*')


def raw(markup: str) -> Token:
    return Token('html_inline', '', 0, content=markup)


def fence(token: Token) -> Token:
    """The words after the language are for the tests that run the page. Some also tell the reader where to type."""
    language, *words = token.info.split() or ['text']
    options = {key: value for key, _, value in (word.partition('=') for word in words)}
    labels = [LANGUAGES.get(options.get('lang', '')), options.get('on') and f'on {options["on"]}', options.get('file')]
    label = ' · '.join(filter(None, labels))
    try:
        lexer = lexers.get_lexer_by_name(language, stripnl=False)
    except util.ClassNotFound:
        lexer = lexers.get_lexer_by_name('text', stripnl=False)
    code = pygments.highlight(token.content, lexer, formatters.HtmlFormatter(nowrap=True))
    caption = f'<div class="label">{html.escape(label)}</div>' if label else ''
    return raw(f'<div class="sample">{caption}<pre><code>{code}</code></pre></div>\n')


def styles() -> str:
    dark = 'screen and (prefers-color-scheme: dark)'
    lines = []
    for media, style in (f'not {dark}', 'default'), (dark, 'github-dark'):
        formatter: Any = formatters.HtmlFormatter(style=style)  # its stub has no types for this method
        lines += [f'@media {media} {{', *formatter.get_token_style_defs('.sample'), '}']
    return '\n'.join(lines) + '\n'


class Rendered:
    """A page's HTML, its headings as MkDocs wants them, the images that it shows, and what is wrong with it."""

    def __init__(self, contents: Contents, page: str) -> None:
        self.contents, self.page = contents, page
        self.headings: list[dict[str, Any]] = []
        self.images: set[str] = set()
        self.faults: list[str] = []
        self.line = 1
        tokens = MARKDOWN.parse((contents.tree.root / page).read_text('utf-8'))
        self.name_headings(tokens)
        self.html: str = MARKDOWN.renderer.render(list(self.blocks(tokens)), MARKDOWN.options, {})

    def refuse(self, fault: str | None) -> None:
        if fault:
            self.faults.append(f'{self.page}:{self.line}: {fault}')

    def name_headings(self, tokens: list[Token]) -> None:
        headings = [(token, text.content) for token, text in zip(tokens, tokens[1:]) if token.type == 'heading_open']
        anchors = anchors_of(text for _, text in headings)
        if anchors != self.contents.tree.pages[self.page].anchors:
            self.refuse('write each heading with # at the start of its line, and leave a blank line before ---')
        for (token, text), anchor in zip(headings, anchors):
            token.attrSet('id', anchor)
            self.headings.append({'level': int(token.tag[1]), 'id': anchor, 'name': plain(text), 'children': []})

    def blocks(self, tokens: list[Token]) -> Iterator[Token]:
        for token in tokens:
            self.line = token.map[0] + 1 if token.map else self.line
            self.refuse_html(token)
            if token.children:
                token.children = list(self.inline(token.children))
            if token.type == 'table_open':
                yield raw('<div class="table">')  # so that a wide table scrolls, and not the page
            yield fence(token) if token.type in ('fence', 'code_block') else token
            if token.type == 'table_close':
                yield raw('</div>\n')

    def refuse_html(self, token: Token) -> None:
        """A browser hides <NAME>, and HTML would escape the checks of links."""
        if token.type in ('html_block', 'html_inline') and not ALLOWED_HTML.fullmatch(token.content):
            self.refuse(f'{token.content.splitlines()[0]} is read as HTML; put it in backquotes, or use Markdown')

    def inline(self, tokens: Iterable[Token]) -> Iterator[Token]:
        remaining = iter(tokens)
        for token in remaining:
            self.refuse_html(token)
            if token.type == 'image':
                yield from self.image(token)
            elif token.type == 'link_open' and (source := self.relink(token)):
                yield from source_file(list(self.inline(takewhile(lambda t: t.type != 'link_close', remaining))), source)
            else:
                yield token

    def image(self, token: Token) -> Iterator[Token]:
        """It links to itself, since a diagram is small on a phone."""
        address = str(token.attrs['src'])
        self.refuse(self.contents.tree.fault_of(self.page, Link(address, self.line, is_image=True)))
        path, _ = target_of(self.page, address)
        self.images.add(path)
        token.attrSet('src', address := layout.relative(path, self.page))
        yield from (raw(f'<a href="{html.escape(address)}">'), token, raw('</a>'))

    def relink(self, token: Token) -> str | None:
        """Points a link to its page on the site. If it names another file of the source, returns that path."""
        address = str(token.attrs['href'])
        self.refuse(self.contents.tree.fault_of(self.page, Link(address, self.line)))
        if is_external(address):
            return None
        path, anchor = target_of(self.page, address)
        for page in path, posixpath.normpath(f'{path}/README.md'):
            if page in self.contents.pages:
                token.attrSet('href', layout.relative(layout.published(page), self.page) + (anchor and f'#{anchor}'))
                return None
        return path


def source_file(label: list[Token], path: str) -> list[Token]:
    """The site has no source files, so their links become text with the path, as in tools/relink."""
    code = f'<code>{html.escape(path)}</code> in the source'
    if ''.join(token.content for token in label).rstrip('/').endswith(posixpath.basename(path)):
        return [raw(code)]
    return [*label, raw(f' ({code})')]
