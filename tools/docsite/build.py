"""Runs MkDocs on the pages. MkDocs also loads this file for its hooks, the functions named on_*."""
from __future__ import annotations

import json
import logging
import shutil
import tempfile
from pathlib import Path
from typing import Any

from mkdocs.commands.build import build as run_mkdocs
from mkdocs.config import load_config
from mkdocs.structure.toc import get_toc

from docsite import layout, render, search
from docsite.contents import HOME, Contents
from packages import notices

THEME = Path(__file__).with_name('theme')
# Of the theme and the search plugin we ship only these. Debian 12 and 13 each misplace some of the scripts and fonts.
BORROWED = {'css/theme.css': 'sphinx-rtd-theme-common', 'search/lunr.js': 'libjs-lunr'}
LICENCES = 'licenses.txt'


def on_files(files: Any, config: Any) -> Any:
    for file in list(files):
        if file.src_uri not in BORROWED and not {THEME, Path(config.docs_dir)} & set(Path(file.abs_src_path).parents):
            files.remove(file)
    return files


def on_page_markdown(markdown: str, **_: Any) -> str:
    return ''  # render.py has done the work of MkDocs' own parser


def on_page_content(html: str, page: Any, config: Any, **_: Any) -> str:
    rendered: render.Rendered = config.extra['rendered'][page.file.src_uri]
    page.toc = get_toc(rendered.headings)  # type: ignore[arg-type]  # MkDocs keeps that type private
    return rendered.html


def navigation(contents: Contents, name: str) -> dict[str, Any]:
    """An index is a section that begins with the index page itself."""
    title = 'Overview' if name == 'README.md' else contents.tree.pages[name].title
    entry = {title: layout.staged(name)}
    listed = contents.indexes.get(name)
    return {title: [entry, *(navigation(contents, page) for page in listed)]} if listed else entry


def configuration(contents: Contents, pages: Path, out: Path) -> dict[str, Any]:
    return {
        'site_name': 'coalition', 'docs_dir': str(pages), 'site_dir': str(out), 'strict': True, 'hooks': [__file__],
        'use_directory_urls': False,  # a browser does not open a folder's index.html through file://
        'theme': {'name': 'readthedocs', 'custom_dir': str(THEME), 'highlightjs': False},
        'nav': [{'Home': layout.staged(HOME)},
                *({title: [navigation(contents, name) for name in names]} for title, names in contents.parts().items())],
    }


def licences() -> str:
    text = 'This site includes the files of other projects that are named below, each under its own licence.\n'
    for files, package in {**BORROWED, 'the template of the pages': 'mkdocs', 'css/code.css': 'python3-pygments'}.items():
        notice = ''.join(path.read_text('utf-8') for paths in notices.of_debian(package).values() for path in paths[:1])
        text += f'\n==== {files}, from {package} ====\n\n{notice or "The notice is in the source of that project."}\n'
    return text


def build(contents: Contents, out: Path) -> list[str]:
    """Returns the faults of the pages. If there are any, nothing is written."""
    rendered = {layout.staged(name): render.Rendered(contents, name) for name in contents.pages}
    if faults := [fault for page in rendered.values() for fault in page.faults]:
        return faults
    logging.basicConfig(format='mkdocs: %(message)s')
    with tempfile.TemporaryDirectory() as work:
        pages, settings = Path(work, 'pages'), Path(work, 'mkdocs.yml')
        for name, page in rendered.items():
            for source, copy in (page.page, name), *((image, image) for image in page.images):
                (pages / copy).parent.mkdir(parents=True, exist_ok=True)
                shutil.copyfile(contents.tree.root / source, pages / copy)
        settings.write_text(json.dumps(configuration(contents, pages, out), ensure_ascii=False), 'utf-8')  # JSON is YAML
        config = load_config(str(settings))
        config.extra['rendered'] = rendered
        run_mkdocs(config)
    search.publish(contents, out)
    (out / 'css/code.css').write_text(render.styles(), 'utf-8')
    (out / LICENCES).write_text(licences(), 'utf-8')
    for unused in '404.html', 'sitemap.xml', 'sitemap.xml.gz':  # these are for a server with a known address
        (out / unused).unlink(missing_ok=True)
    return []
