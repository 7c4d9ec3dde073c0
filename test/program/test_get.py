"""`get` reads every shape: test_get.py COALITION. Speaks TAP."""
import contextlib
import json
import signal
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from frame import PROGRAM, facts, main, refused, run, write
from program import Up
from tap import PATIENCE, until

WAIT = '--timeout', str(PATIENCE)
# For each shape, whose name is also the collection's: a layout, a write, and the words of a look-up.
SHAPES = {
    'map': ('str>u64', 'put b 2 a 1', ['a']),
    'ordered': ('str>u64', 'put b 2 a 1', ['b']),
    'vec': ('str', 'push-back z y', ['1']),
    'set': ('u64', 'add 10 9', ['9']),
    'cell': ('str', 'write held', []),
    'once': ('str', 'write first', []),
    'queue': ('str>str', 'enqueue 7 a late 3 b early', ['a']),
}


def organism(folder: str, name: str, layouts: dict[str, str], trust: str = 'trust = "all"\n') -> str:
    surfaces = ''.join(f'[[surface]]\nkind = "{kind}"\nname = "{kind}"\nlayout = "{layout}"\n' for kind, layout in layouts.items())
    return write(folder, name, f'schema_version = 1\nkind = "organism"\nname = "shelf"\n{trust}[content]\ntype = "collections"\n{surfaces}')


@contextlib.contextmanager
def shelf(folder: str, trust: str = 'trust = "all"\n') -> Iterator[Up]:
    layouts = {shape: layout for shape, (layout, _, _) in SHAPES.items()}
    with Up(folder, organism(folder, 'shelf.toml', layouts | {'stream': 'str'}, trust)) as up:
        yield up


def change(up: Up, shape: str, words: str) -> str:
    return str(facts('collection', 'write', up.dir, 'shelf', shape, shape, *words.split(), *WAIT)['version'])


def text(*words: object) -> str:
    status, out, lines = run(*words, *WAIT)
    assert status == 0, (words, lines)
    return out


def compare_shapes(up: Up) -> None:
    for shape, (_, words, key) in SHAPES.items():
        new = 'get', up.dir, '--collection', shape
        refused(1, 'not there', *new, *key, *WAIT)
        version = change(up, shape, words)
        one = facts(*new, *key, *WAIT)
        assert one.pop('version') == int(version) and one.pop('time_ms') > 0
        listed = facts(*new, '--reaches', version, *WAIT)
        assert one in listed['entries'] and listed['version'] == int(version), (one, listed)


def shapes(folder: str) -> None:
    """each shape gives one entry or all, and says what is absent"""
    with shelf(folder) as up:
        compare_shapes(up)
        printed = {shape: text('get', up.dir, '--collection', shape) for shape in SHAPES}
        assert printed == {'map': 'a\t1\nb\t2\n', 'ordered': 'a\t1\nb\t2\n', 'vec': '0\tz\n1\ty\n', 'set': '9\n10\n',
                           'cell': 'held\n', 'once': 'first\n', 'queue': '3\tb\tearly\n7\ta\tlate\n'}, printed
        assert facts('get', up.dir, '--map', 'map', *WAIT).keys() == {'entries', 'version', 'time_ms'}
        refused(3, 'not at 99', 'get', up.dir, '--collection', 'vec', '--reaches', 99, '--timeout', 2)
        for shape in 'set', 'cell', 'queue':
            proof = Path(folder, 'proof')
            value = facts('get', up.dir, '--collection', shape, *SHAPES[shape][2], '--proof', proof, *WAIT)['value']
            assert facts('check', 'proof', proof, '--trust', up.dir, '--surface', shape)['value'] == value


def majority_trust(folder: str) -> None:
    """so it does where the hosts check each other"""
    with shelf(folder, 'trust = "majority"\n') as up:
        compare_shapes(up)


def watched(up: Up, shape: str, later: str) -> list[Any]:
    """The entries that --watch prints before and after one write."""
    with subprocess.Popen(['timeout', str(PATIENCE), PROGRAM, 'get', up.dir, '--collection', shape, '--watch', '--snapshots', '--json',
                           '-n', '2', *WAIT], stdout=subprocess.PIPE, text=True) as watch:
        first = watch.stdout.readline()
        change(up, shape, later)
        seen = [json.loads(line)['entries'] for line in (first, *watch.stdout)]
    assert watch.returncode == 0
    return seen


def following(folder: str) -> None:
    """--watch gives each version, and --stream each item"""
    with shelf(folder) as up:
        for shape, (_, words, _) in SHAPES.items():
            before, after = watched(up, shape, words)
            listed = facts('get', up.dir, '--collection', shape, '--reaches', 1, *WAIT)['entries']
            assert before == [] and after and after == listed, (shape, before, after)
        assert text('get', up.dir, '--collection', 'vec', '--watch', '-n', 1) == 'version 1, 2 entries\n0\tz\n1\ty\n'
        change(up, 'stream', 'append one two')
        items = 'get', up.dir, '--stream', 'stream', '--oldest', '-n'
        assert text(*items, 2) == '1 "one"\n2 "two"\n' and facts(*items, 1, *WAIT) == {'index': 1, 'value': 'one'}
        assert run(*items, 3, '--timeout', 2)[0] == 3


def old_certificate(folder: str) -> None:
    """--max-age lists a whole map while its certificate is recent, and refuses an old one"""
    with shelf(folder) as up:
        change(up, 'map', 'put a 1')
        assert text('get', up.dir, '--map', 'map', '--max-age', '1h') == 'a\t1\n'
        for member in list(up.members)[1:]:
            up.signal(member, signal.SIGSTOP)
        recent = '--max-age', '1s', '--timeout', '5'
        aged = until(lambda: (ran := run('get', up.dir, '--map', 'map', '--stale', *recent))[0] != 0 and ' old' in ran[2][0] and ran,
                        'the certificate to age')
        for words in ('--map', 'map'), ('--collection', 'vec'), ('--collection', 'vec', '0'):
            refused(aged[0], ' old', 'get', up.dir, *words, '--stale', *recent)
        assert text('get', up.dir, '--collection', 'vec', '--stale') == ''


def mistakes(folder: str) -> None:
    """an option that does not fit the shape is refused, and so is a wrong pin"""
    with shelf(folder) as up:
        for part, line in {
            '--prefix does not apply to a set': '--collection set --prefix a',
            '--csv does not apply to a vec': '--collection vec --csv',
            '--proof does not apply to a vec': '--collection vec 0 --proof p',
            '--proof does not apply to a stream': '--stream stream --proof p',
            '--max-age does not apply to a stream': '--stream stream --max-age 1',
            '--oldest does not apply to a map': '--map map --oldest',
            'KEY does not apply to a cell': '--collection cell a',
            'must be an index': '--collection vec a',
            'leave out KEY': '--collection queue a --watch',
            '--reaches waits for a whole copy': '--map map a --reaches 1',
            '--snapshots needs --watch': '--map map --snapshots',
            'need --shape': '--collection set --type u64',
            'only one of': '--map map --stream stream',
            'no such stream; choose one: --stream stream': '--stream set',
            'add --shape': '--collection other',
            'several maps': '',
        }.items():
            refused(2, part, 'get', up.dir, *line.split())
        for words in ('get', up.dir, '--stream', 'stream'), ('get', up.dir, '--collection', 'set'):
            refused(2, 'does not have the expected pin', *words, '--expect', '0' * 64)


def unnamed(folder: str) -> None:
    """a file's only collection needs no name, whereas a stream is followed only on request"""
    with Up(folder, organism(folder, 'shelf.toml', {'vec': 'str'})) as up:
        change(up, 'vec', 'push-back a')
        assert text('get', up.dir) == '0\ta\n'
        refused(2, '`coalition collection write`', 'put', up.dir, '0', 'b')
    with Up(folder, organism(folder, 'news.toml', {'stream': 'str'}), name='news') as up:
        refused(2, 'follow it with --stream stream', 'get', up.dir)
        refused(2, 'no such map; choose one: --stream stream', 'get', up.dir, '--map', 'stream')


main(shapes, majority_trust, following, old_certificate, mistakes, unnamed)
