#!/usr/bin/env python3
"""Authors' descriptions reach clients as text, and the examples of a handshake's page work.

  live_descriptions.py PROGRAM ZOO [modules]
"""
import contextlib
import html
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

from build_bed import build, file_for, use_engine, use_python, use_zig
from described_bed import CONTROLS, MARKUP, ZOO, collections_file, does, load, organism_file, publish_hostile
from door_bed import Door
from program import PROGRAM, ROOT, Up, run
from tap import PATIENCE, free_port, play

BIRDS = '''from typing import Annotated
from coalition.organism import Map, Organism, command, query, u64

class Birds(Organism):
    """Counts birds."""
    counts: Annotated[Map[str, u64], 'Sightings by name.']

    @command
    def add_one(self, name: str) -> None:
        """Counts one
        more.

        A note for maintainers."""

    @query
    def total(self) -> None:
        """Odd\\0text."""

Birds.main()
'''
OF_BIRDS = ['Counts birds.', 'Counts one more.', 'Odd text.', 'Sightings by name.']
OF_ZOO = ['Has every kind of type.', 'Stores a value, and returns it.', 'Returns its point.', 'The last value of each type.']


def page_of(folder: str) -> str:
    return next(Path(folder).glob('*.html')).read_text()


def shown(folder: str, kind: str) -> list[str]:
    """The page's elements of a class that hold nothing but text."""
    return [html.unescape(text) for text in re.findall(f'class="{kind}">([^<]*)</p', page_of(folder))]


def assert_described(texts: list[str], *source: object) -> None:
    """The second handshake is made without the organism's code."""
    does('handshake', *source, '-o', 'first')
    does('handshake', 'first', '-o', 'second')
    for folder in 'first', 'second':
        assert shown(folder, 'about') == texts, shown(folder, 'about')
        assert all(json.dumps(text) in Path(folder, 'openapi.json').read_text() for text in texts)
        assert [c['about'] for c in json.loads(does('call', folder, '--json'))['calls'] if 'about' in c] == texts[1:3]


def native() -> None:
    """descriptions in C reach the page, the document and the list of calls"""
    assert_described(OF_ZOO, organism_file('zoo'), '--program', ZOO)
    assert json.loads(does('services', 'zoo', '--program', ZOO, '--json'))['about'] == OF_ZOO[0]
    assert does('call', 'first').splitlines()[1].strip() == OF_ZOO[1]


def python() -> None:
    """docstrings reach clients, and change no id or fingerprint"""
    Path('birds.py').write_text(BIRDS)
    Path('bare.py').write_text(re.sub(r'(?s)""".*?"""', 'pass', BIRDS).replace('Sightings', 'Others'))
    assert_described(OF_BIRDS, organism_file('birds'), '--program', 'birds.py')
    does('handshake', 'birds.toml', '--program', 'bare.py', '-o', 'bare')
    first, bare = load('first/handshake.json'), load('bare/handshake.json')
    assert first.pop('files') != bare.pop('files') and first == bare
    assert does('call', 'first', '--mandate', '1/h') == does('call', 'bare', '--mandate', '1/h')


def same_host() -> None:
    """a host that is started again with other docstrings keeps its files"""
    Path('birds.py').write_text(BIRDS)
    contact = json.loads(does('host', 'init', f'127.0.0.1:{free_port()}', '--dir', 'node', '--json'))['contact']
    does('key', 'new', 'operator.key')
    does('compose', 'organism', 'birds', 'birds.py', '--key', 'operator.key', '--admit', 'all', '--hosts', contact, '-o', 'birds.toml')
    for source in BIRDS, BIRDS.replace('Counts', 'Adds'):
        Path('birds.py').write_text(source)
        try:
            does('host', 'start', 'birds.toml', '--no-systemd', '--program', 'birds.py', '--dir', 'node', '--timeout', PATIENCE)
        finally:
            run('host', 'stop', 'node')
    assert len(list(Path('node').glob('*/*/organism.toml'))) == 1, list(Path('node').rglob('*'))


def too_long() -> None:
    """descriptions that do not fit the file give way to the layouts"""
    rules = ''.join(f'    @command\n    def c{i}(self) -> None:\n        "{"é" * 500}"\n' for i in range(200))
    Path('birds.py').write_text(BIRDS.replace('Birds.main()', rules + 'Birds.main()'))
    with open(organism_file('birds'), 'a') as file:
        file.write(f'# {"x" * 97}\n' * 38000)
    does('handshake', 'birds.toml', '--program', 'birds.py', '-o', 'site')
    calls = json.loads(does('call', 'site', '--json'))['calls']
    assert len(calls) == 202 and not any('about' in call for call in calls)


def c_module() -> None:
    """a module in C carries its descriptions"""
    use_engine()
    use_zig()
    assert_described(OF_ZOO, file_for(build(Path(ROOT, 'test/calls/zoo.c'), '-o', 'module.wasm'), organism_file('zoo')))


def python_module() -> None:
    """a module in Python carries its docstrings"""
    use_python()
    Path('birds.py').write_text(BIRDS)
    assert_described(OF_BIRDS, file_for(build('birds.py', '-o', 'module.wasm'), organism_file('birds')))


def hostile() -> None:
    """a stranger's descriptions stay text on the page, in a terminal and in the document, and enter no example"""
    publish_hostile()
    listing, page = run('call', 'hostile').out, page_of('hostile')
    texts, paths = shown('hostile', 'about'), load('hostile/openapi.json')['paths']
    assert set(MARKUP) < set(texts) and all(text.isprintable() and len(text.encode()) <= 1000 for text in texts), texts
    assert re.findall(r'href="(.*?)"', page) == ['zoo.json'] * 2 and '<script' not in page and '<img' not in page
    assert len(re.findall('(?m)^(?!command |query ).', listing)) == 2 + len(MARKUP + CONTROLS)
    assert listing.replace('\n', '').isprintable(), listing
    for i in range(len(MARKUP + CONTROLS)):
        assert f'coalition call zoo.json zoo Say{i}' in shown('hostile', 'example')
        description = paths[f'/v1/zoo/calls/Say{i}']['post']['description']
        assert html.unescape(description) in texts and not re.search(r'[][<>*`"\\@${}]|//', description), description


def run_examples(count: int) -> None:
    page, lines = page_of('site'), shown('site', 'example')
    assert len(lines) == count and page.index('id="usage"') < page.index('id="facts"'), lines
    for line in lines:
        ran = subprocess.run(['sh', '-c', line], cwd='site', capture_output=True, timeout=PATIENCE,
                             env=os.environ | {'PATH': f'{Path(PROGRAM).parent}:{os.environ["PATH"]}'})
        assert ran.returncode == 0, ran
    assert not Path('site/hacked').exists()


def examples() -> None:
    """each example of the page works in a shell, and the tool `call` has descriptions only under `untrusted`"""
    with Up('.', organism_file('zoo', operator=False), ['--program', ZOO]) as up:
        does('handshake', up.dir, '-o', 'site')
        run_examples(6)
        named = re.search(r'connect\({handshake: "(.*?)"', page_of('site'))
        assert named and Path('site', named[1]).is_file() and 'host origins' in page_of('site')
        does('agent', 'new', 'me', '-o', 'me')
        Path('me/mandate.toml').write_text(does('call', 'site', '--mandate', '9/h'))
        with Door('site', '--home', 'me') as door:
            listed = door.tool('call')
        assert listed.pop('untrusted')[0] == {'role': 'zoo', 'name': 'Put', 'about': OF_ZOO[1]}
        assert OF_ZOO[1] not in json.dumps(listed)


def collections() -> None:
    """so do the examples for the other kinds of surface"""
    with Up('.', collections_file()) as up:
        does('handshake', up.dir, '-o', 'site')
        run_examples(5)


def foreign_document() -> None:
    """openapi.json is renewed, but replaces neither another program's file nor another handshake's"""
    does('handshake', organism_file('zoo'), '--program', ZOO, '-o', 'site')
    document = load('site/openapi.json')
    Path('site/openapi.json').write_text(json.dumps(document | {'paths': {}}))
    does('handshake', 'site', '-o', 'site')
    does('handshake', collections_file(), '-o', 'site')
    assert load('site/openapi.json') == document
    Path('openapi.json').write_text('{"openapi": "mine"}')
    assert 'is another document' in run('handshake', 'site').err and load('openapi.json') == {'openapi': 'mine'}


with tempfile.TemporaryDirectory(prefix='described-') as top, contextlib.chdir(top):
    failed = play([c_module, python_module] if sys.argv[3:] else
                  [native, python, same_host, too_long, hostile, examples, collections, foreign_document],
                  between=lambda: os.chdir(tempfile.mkdtemp(dir=top)))
sys.exit(1 if failed else 0)
