#!/usr/bin/env python3
"""tools/docs builds the manual strictly, and the site works from a folder without a network. Speaks TAP."""
import contextlib
import functools
import html
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.parse import unquote

from small_manual import BREAKS, ROOT, run
from stock import node_env
from tap import Missing, play
from wire_bed import Tool

SAMPLE = '''# A

Text
- one
  - nested
- two
  ```sh on=alice status=1
  echo '<b>'
  ```

Text
| a | b |
| --- | --- |
| `x \\| y` | [b.c](../lib/b/b.c), [the code](../lib/b/b.c), [its folder](../lib/b) |

```python file=x.py
pass
```
'''
# Only the site's parser sees these.
RENDERED_BREAKS = {
    'docs/a.md:2: <NAME> is read as HTML': {'docs/a.md': '# A\nType <NAME>.\n'},
    'docs/a.md:2: broken link gone.md': {'docs/a.md': '# A\n[x][y]\n\n[y]: gone.md\n'},
    'docs/a.md:1: write each heading with #': {'docs/a.md': '# A\nText\n---\n'},
}


def builds(work):
    """the manual builds, and the last line names the file to open"""
    done = subprocess.run([sys.executable, ROOT / 'tools/docs', work / 'built'], capture_output=True, text=True)
    if done.returncode == 77:
        raise Missing(done.stdout.strip())
    assert done.returncode == 0, done.stderr
    assert done.stdout.endswith(f'open {(work / "built/index.html").as_uri()}\n'), done.stdout
    (work / 'built').rename(work / 'moved site')


def self_contained(work):
    """after a move, each link, anchor, script, style sheet and image is a real file of the site"""
    site = work / 'moved site'
    assert not [path for path in site.rglob('*') if path.is_symlink()]
    pages = {str(path): path.read_text('utf-8') for path in site.rglob('*.html')}
    files, count = set(map(str, site.rglob('*.*'))), 0
    ids = {name: set(re.findall(r' id="([^"]*)"', text)) for name, text in pages.items()}
    for name, text in pages.items():
        for tag, address in set(re.findall(r'<(\w+)[^<>]* (?:href|src|action)="([^"]*)"', text)):
            if address == 'data:,' or (tag == 'a' and re.match('https?:|mailto:', address)):
                continue
            path, _, anchor = map(unquote, html.unescape(address).partition('#'))
            target = os.path.normpath(os.path.join(os.path.dirname(name), path)) if path else name
            assert target in files and (not anchor or anchor in ids[target]), (name, address)
            count += 1
    assert count > 5000 and str(site / 'organisms/board/index.html') in pages and not (site / 'test/conformance').exists()
    assert 'Permission is hereby granted' in (site / 'licenses.txt').read_text('utf-8') or not shutil.which('dpkg')


def renders(work):
    """lists and tables need no blank line, fences get labels, and links to source files become text"""
    status, output = run('docs', {'docs/a.md': SAMPLE}, work / 'small')
    assert status == 0, output
    page = re.sub(r'</?span[^>]*>|\n', '', (work / 'small/docs/a.html').read_text('utf-8'))
    for wanted in ('<p>Text</p><ul><li>one<ul><li>nested</li></ul></li><li>two<div class="sample">',
                   '<div class="label">on alice</div><pre><code>echo &#39;&lt;b&gt;&#39;</code>',
                   '<div class="label">x.py</div>', '<td><code>x | y</code></td>',
                   '<td><code>lib/b/b.c</code> in the source, the code (<code>lib/b/b.c</code> in the source), '
                   '<a href="../lib/b/index.html">its folder</a>'):
        assert wanted in page.replace("'", '&#39;'), wanted


def strict(work):
    """each break fails the build with its file and cause, and writes nothing"""
    for message, changes in {**BREAKS, **RENDERED_BREAKS}.items():
        status, output = run('docs', changes, work / 'broken')
        assert status == 1 and message in output and not (work / 'broken').exists(), (message, output)


def spares_other_folders(work):
    """it replaces an earlier site, but no other folder"""
    (work / 'small/old.html').touch()
    assert run('docs', {}, work / 'small')[0] == 0 and not (work / 'small/old.html').exists()
    status, output = run('docs', {}, work)
    assert status == 1 and 'is not an earlier site' in output and (work / 'small').exists(), output


@functools.cache
def browser():
    """A function that runs a step of test/page/browser.js, which fails on any error in a script."""
    os.environ.update(node_env('operations'))
    if not (program := shutil.which('chromium')):
        raise Missing('no Chromium: run tools/setup page')
    tool = CLEANUP.enter_context(contextlib.closing(Tool('node', ROOT / 'test/page/browser.js', program, '')))
    return lambda *step: json.loads(tool.tell(json.dumps(step)))


def ask(work, question):
    step = browser()
    step('open', (work / 'moved site/organisms/board/index.html').as_uri())
    step('fill', 'Search the manual', question)
    step('submit', 'Search the manual')
    step('sees', '#status', 'matches')
    return step('texts', '#results a')


def searches(work):
    """through file://, search leads to a path's page before the command reference"""
    step = browser()
    for question in 'replace a host', 'backup', 'How do I invite somebody?':
        ask(work, question)
        step('tapFirst', '#results a')
        step('sees', 'nav.trail', '›')
        assert step('count', 'nav.trail a[href*="paths/"]') == 1, (question, step('address'))
    assert ask(work, 'finish_task') and ask(work, 'up')
    assert ask(work, 'qzxjv') == [] and ask(work, '*:^(') == []


def fits_a_phone(work):
    """at 360 pixels a page of wide tables does not scroll sideways, and the menu leads to another page"""
    step = browser()
    step('screen', 360, 'light')
    step('open', (work / 'moved site/docs/development/dependencies.html').as_uri())
    assert step('width') == 360
    step('press', 'Menu')
    step('tapFirst', '.wy-menu a[href$="paths/backlog.html"]')
    step('sees', 'h1', 'backlog')


CASES = [builds, self_contained, renders, strict, spares_other_folders, searches, fits_a_phone]
with contextlib.ExitStack() as CLEANUP:
    sys.exit(1 if play(CASES, Path(CLEANUP.enter_context(tempfile.TemporaryDirectory())).resolve(), go_on=False) else 0)
