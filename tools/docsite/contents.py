"""The manual's table of contents, which is read from the first columns of the tables on its index pages."""
from __future__ import annotations

from collections.abc import Iterator
from fnmatch import fnmatch

from .pages import Tree, is_external, target_of

HOME = 'docs/README.md'
PATHS = 'docs/paths/*'
INDEXES = ('docs/README.md', 'docs/*/README.md', PATHS, 'docs/subjects/*')
NOT_IN_MANUAL = 'test/conformance/*'


class Contents:
    def __init__(self, tree: Tree) -> None:
        self.tree = tree
        self.pages = [name for name in tree.pages if not fnmatch(name, NOT_IN_MANUAL)]
        self.indexes = {name: self.listed_by(name) for name in self.pages if any(fnmatch(name, p) for p in INDEXES)}

    def listed_by(self, index: str) -> dict[str, int]:
        """The pages of an index, in order, each with the line that first names it."""
        listed: dict[str, int] = {}
        for link in self.tree.pages[index].links:
            if link.in_first_column and not is_external(link.address):
                name, _ = target_of(index, link.address)
                if name in self.pages and name != index:
                    listed.setdefault(name, link.line)
        return listed

    def parts(self) -> dict[str, list[str]]:
        """The pages that the home page lists, by the heading above them."""
        sections = self.tree.pages[HOME].sections
        parts: dict[str, list[str]] = {}
        for name, line in self.indexes[HOME].items():
            above = [title for start, title in sections.items() if start < line]
            parts.setdefault(above[-1] if above else 'Contents', []).append(name)
        return parts

    def reachable(self) -> list[str]:
        """The home page, its pages, their pages, and so on."""
        found = [HOME]
        for name in found:
            found += [page for page in self.indexes.get(name, {}) if page not in found]
        return found

    def faults(self) -> list[str]:
        if HOME not in self.pages:
            return [f'{HOME}: the home page is missing']
        return [*self.tree.broken_links(), *self.faults_of_indexes()]

    def faults_of_indexes(self) -> Iterator[str]:
        reachable = self.reachable()
        for name in self.pages:
            places = [f'{index}:{listed[name]}' for index, listed in self.indexes.items() if name in listed]
            if not self.tree.pages[name].title:
                yield f'{name}: has no title; begin it with a line "# Title"'
            if name == HOME:
                yield from (f'{place}: lists the home page; move that link out of the first column' for place in places)
            elif not places:
                yield f'{name}: is in no index; link it in the first column of a table in docs/subjects or docs/paths'
            elif len(places) > 1:
                yield f'{name}: is in more than one index: {" and ".join(places)}; keep it in one first column'
            elif name in self.indexes and name not in reachable:
                yield f'{name}: is an index that cannot be reached from {HOME}'
