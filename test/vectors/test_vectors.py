#!/usr/bin/env python3
"""The judge for vectors: the code agrees with them, and no altered value passes in silence.

  test_vectors.py VECTORS
"""
import json
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path

HERE = Path(__file__).resolve().parent
sys.dont_write_bytecode = True
from tap import Missing, note, play

PINNED = (HERE / 'pinned.json').read_bytes()
LABELS = {'acl.name', 'roster.of'}  # nothing is derived from them
# Sections with inputs that are not ours to ship. data/oracle.json has the other cases of `dirty`.
PUBLIC = {'bridge': ['aws'], 'lattice': ['bid_trace'], 'searcher': ['swap', 'backtest'],
          'oracle': ['uniswap_v2', 'uniswap_v3', 'uniswap_v3_observations', 'curve_dy', 'frames', 'dirty']}


def run(*args, cwd=None):
    p = subprocess.run([os.path.abspath(sys.argv[1]), *args], cwd=cwd, text=True, errors='replace',
                       stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
    assert 'Sanitizer' not in p.stdout and 'runtime error' not in p.stdout, p.stdout[-3000:]
    return p.returncode, p.stdout


def judge(*files):
    """Of contents, bytes or JSON values; the files are named 0, 1, ..."""
    with tempfile.TemporaryDirectory() as folder:
        for i, f in enumerate(files):
            Path(folder, str(i)).write_bytes(f if isinstance(f, bytes) else json.dumps(f).encode())
        return run(*map(str, range(len(files))), cwd=folder)


def generated(name):
    return json.loads((HERE / 'data' / f'{name}.json').read_bytes())


def altered(value, change, path=()):
    """(path, copy) for each number and text of value, changed alone."""
    if isinstance(value, dict):
        for key, inner in value.items():
            yield from ((p, {**value, key: v}) for p, v in altered(inner, change, path + (key,)))
    elif isinstance(value, list):
        for i, inner in enumerate(value):
            yield from ((p, value[:i] + [v] + value[i + 1:]) for p, v in altered(inner, change, path))
    elif value is not None:
        yield '.'.join(path), change(value)


def slightly(value):
    if isinstance(value, int):
        return value + 1
    return value[:-1] + ('1' if value[-1] == '0' else '0') if value else '00'


def assert_caught(sections, change):
    copies = [(path, copy) for name, section in sections.items() if not isinstance(section, str)
              for case in (section if isinstance(section, list) else [section])
              for path, copy in altered({name: case}, change) if path not in LABELS]
    status, out = judge(*(copy for _, copy in copies))
    caught = set(re.findall(r'^(\d+): .* differs: ', out, re.M))
    missed = [path for i, (path, _) in enumerate(copies) if str(i) not in caught]
    assert status == 1 and len(copies) > 100 and not missed, (status, missed, out[-500:])


def test_pinned():
    """the pinned ids have not moved, however the file is saved"""
    for text in PINNED, b'\xef\xbb\xbf' + PINNED.replace(b'\n', b'\r\n') + b'\r\n\r\n':
        assert judge(text) == (0, '23 of 23 cases agree\n'), judge(text)


def test_generated():
    """the code agrees with every generated file; identity.json whole, and section by section"""
    status, out = run(*sorted((HERE / 'data').glob('*.json')))
    note(out.splitlines()[-1])
    assert status == 0 and 'identity.json' not in out, out
    whole = generated('identity')
    assert judge(*({name: section} for name, section in whole.items())) == judge(whole)


def test_public():
    """the code agrees with the sections whose inputs are public data"""
    files = []
    for name, sections in PUBLIC.items():
        path = Path(os.environ['MK_VECTORS'], f'{name}.json')
        if not path.exists():
            raise Missing(f'{name}.json is not in MK_VECTORS')
        whole = json.loads(path.read_bytes())
        files.append(generated(name) | {section: whole[section] for section in sections})  # they cite each other
    status, out = judge(*files)
    note(out.splitlines()[-1])
    assert status == 0, out


def test_altered():
    """each value of identity.json, a share file and a pad is caught when it is altered"""
    identity, signer, lattice = map(generated, ('identity', 'signer', 'lattice'))
    assert_caught({**identity, 'share_file': signer['share_file'], 'pad': lattice['pad']}, slightly)


def test_wrong_forms():
    """a value of the wrong form makes its case differ"""
    for wrong in -1, [[]]:
        assert_caught(json.loads(PINNED), lambda _: wrong)


def test_report():
    """a difference is told with its place; what has no code is named and not counted"""
    a, b = 'a' * 64, 'b' * 64
    cases = [{'string': a, 'id': a, 'more': 1}, {'string': a, 'id': b}, {'string': a}]
    assert judge({'id': cases, 'novel': [1], 'other': {'novel': 1}}) == (
        1, f'0: id[1].id differs: the file has {b}, the code gives {a}\n'
        '0: id[2].id differs: it is missing\n'
        '0: not judged: id.more, novel, other.novel\n1 of 3 cases agree\n')
    assert judge({'novel': [1]}) == (2, '0: not judged: novel\n0 of 0 cases agree\n')


def test_malformed():
    """a malformed file gets a message, and the others are still judged"""
    for text, cause in ((b'', 'empty'), (b'{"id": [\n', '0:2:0'), (b'[]', 'object of sections'),
                        (b'{"id": [], "id": []}', 'duplicate'), ('{}'.encode('utf-16'), 'UTF-16')):
        status, out = judge(text, PINNED)
        assert status == 2 and cause in out and out.endswith('23 of 23 cases agree\n'), out
    for args, cause in ((), 'usage'), ((HERE,), 'directory'), ((HERE / 'none',), 'No such file'):
        status, out = run(*args)
        assert status == 2 and cause in out, out


sys.exit(1 if play([test_pinned, test_generated, test_public, test_altered, test_wrong_forms,
                    test_report, test_malformed]) else 0)
