"""Rewrites MkDocs' search index for theme/js/search.js."""
from __future__ import annotations

import json
from fnmatch import fnmatch
from pathlib import Path

from . import layout
from .contents import PATHS, Contents

# A match counts this much, by the page or its index. Most readers want instructions, and not a list of options.
WEIGHTS = {PATHS: 1.6, 'docs/how-to/*': 1.3, 'docs/reference/commands/*': 0.5, 'docs/spec/*': 0.7, 'CHANGELOG.md': 0.4}


def publish(contents: Contents, out: Path) -> None:
    """As a script, because a page that is opened through file:// cannot fetch JSON."""
    indexes = {name: index for index, listed in contents.indexes.items() for name in listed}
    pages = {}
    for name in contents.pages:
        index = indexes.get(name, name)
        weight = next((w for pattern, w in WEIGHTS.items() if fnmatch(name, pattern) or fnmatch(index, pattern)), 1)
        pages[layout.published(name)] = {'title': contents.tree.pages[name].title, 'weight': weight,
                                         'index': contents.tree.pages[index].title}
    source = out / 'search/search_index.json'
    # MkDocs enters all text twice, with its page and with its section.
    sections = [entry for entry in json.loads(source.read_text('utf-8'))['docs'] if '#' in entry['location']]
    source.with_name('index.js').write_text(f'const manual = {json.dumps({"pages": pages, "sections": sections})};\n', 'utf-8')
    source.unlink()
