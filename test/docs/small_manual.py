"""A manual of a few pages, and the ways to break it, for the tests of tools/check-docs and tools/docs."""
import subprocess
import sys
import tempfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


def index(*links):
    return '# Index\n\n## Part\n\n| page | covers |\n| --- | --- |\n' + ''.join(f'| [A page]({x}) | [home](../README.md) |\n' for x in links)


FILES = {
    'docs/README.md': '# Home\n\n## Paths\n\n| path |\n| --- |\n| [Path](paths/p.md) |\n| [Subject](subjects/s.md) |\n',
    'docs/paths/p.md': index('../a.md'),
    'docs/subjects/s.md': index('../../lib/b/README.md', '../../lib/b/README.md#again'),
    'docs/a.md': '# A\n\n![A dot](dot.svg) [B](../lib/b/README.md#again-1) [C](../lib/b/README.md#mk_b----flag-änd-more)\n\n'
                 '`table[i](x)`\n\n```sh\n# a comment\nf[0](y)\n```\n',
    'docs/dot.svg': '<svg xmlns="http://www.w3.org/2000/svg"/>',
    'lib/b/README.md': '# B\n\n## Again\n\n## Again\n\n## `mk_b()` & `--flag`, änd [more](b.c)\n',
    'lib/b/b.c': '',
    'test/conformance/c.md': '# Not in the manual\n',
}
# What a run must say, and the files that make it so.
BREAKS = {
    'docs/a.md:3: broken link gone.md': {'docs/a.md': '# A\n\n[a\nlabel](gone.md)\n'},
    'lib/b/README.md:2: broken link gone.c': {'lib/b/README.md': '# Again\n[source](gone.c)\n'},
    'test/conformance/c.md:1: broken link gone.md': {'test/conformance/c.md': '[x](gone.md)\n'},
    'docs/a.md:2: broken anchor ../lib/b/README.md#again-2': {'docs/a.md': '# A\n[x](../lib/b/README.md#again-2)\n'},
    'docs/a.md:5: broken anchor #comment': {'docs/a.md': '# A\n```sh\n# comment\n```\n[x](#comment)\n'},
    'docs/a.md:2: missing image gone.png': {'docs/a.md': '# A\n![x](gone.png)\n'},
    'docs/a.md:2: the image https://example.org/a.png is on another host': {'docs/a.md': '# A\n![x](https://example.org/a.png)\n'},
    'docs/a.md:2: the link /etc leaves the tree': {'docs/a.md': '# A\n[x](/etc)\n'},
    'docs/a.md: has no title': {'docs/a.md': 'Text\n'},
    'lib/new/README.md: is in no index': {'lib/new/README.md': '# New\n'},
    'docs/a.md: is in more than one index: docs/paths/p.md:7 and docs/subjects/s.md:8':
        {'docs/subjects/s.md': index('../../lib/b/README.md', '../a.md')},
    'docs/subjects/x.md: is an index that cannot be reached':
        {'docs/subjects/x.md': index('y.md'), 'docs/subjects/y.md': index('x.md')},
}


def run(tool, changes, *args):
    """The tool's exit status and output for the small manual with these files changed."""
    with tempfile.TemporaryDirectory() as root:
        for name, text in {**FILES, **changes}.items():
            Path(root, name).parent.mkdir(parents=True, exist_ok=True)
            Path(root, name).write_text(text, 'utf-8')
        done = subprocess.run([sys.executable, ROOT / 'tools' / tool, '--root', root, *args],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)
    return done.returncode, done.stdout
