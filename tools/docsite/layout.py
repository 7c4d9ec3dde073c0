"""Where the pages are on the site, which otherwise has the folders of the source."""
import posixpath

from .contents import HOME

# MkDocs makes the README.md at the top the home page, and ours is in docs/.
RENAMED = {HOME: 'index.md', 'README.md': 'overview.md'}


def staged(page: str) -> str:
    """Its name in the folder that MkDocs reads."""
    folder, name = posixpath.split(page)
    return RENAMED.get(page) or posixpath.join(folder, 'index.md' if name == 'README.md' else name)


def published(page: str) -> str:
    return staged(page).removesuffix('.md') + '.html'


def relative(path: str, page: str) -> str:
    """The address of a file of the site, as seen from a page."""
    return posixpath.relpath(path, posixpath.dirname(published(page)) or '.')
