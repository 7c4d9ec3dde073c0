#!/usr/bin/env python3
"""`check merkle` and `check note` on the proofs and checkpoints of other people's logs.

  live_tlog.py PROGRAM
"""
import json
import os
import sys
import tempfile
from pathlib import Path

from frame import facts, refused, run, write
from program import results
from tap import Missing, play

TESSERA_KEY = 'example.com/log/testdata+33d7b496+AeHTu4Q3hEIMHNqc6fASMsq3rKNx280NI+oO5xCFkkSx'


def vectors(pattern):
    found = sorted(Path(os.environ['MK_VECTORS'], 'open/tlog').glob(pattern))
    if not found:
        raise Missing('needs vectors/open/tlog')
    return found


def malformed(folder):
    """what is no proof or no note is refused, and what is no key is a usage error"""
    path = write(folder, 'rubbish', 'rubbish\n')
    assert facts('check', 'merkle', path, status=1)['verdict'] == 'refused'
    assert 'line 2' in run('check', 'merkle', write(folder, 'comma', '{"proof": [],\n}'))[1]
    assert facts('check', 'note', path, '--key', TESSERA_KEY, status=1)['verdict'] == 'refused'
    refused(2, 'does not fit', 'check', 'note', path, '--key', 'x' + TESSERA_KEY)


def proofs(_):
    """each inclusion and consistency proof is judged as its authors expect"""
    files = vectors('merkle/**/*.json')
    verdicts = results(run('check', 'merkle', '--json', *map(str, files))[1])
    for file, verdict in zip(files, verdicts, strict=True):
        assert (verdict['verdict'] == 'refused') == json.loads(file.read_text())['wantErr'], verdict


def notes(folder):
    """the notes of Go's checksum database, Rekor and Tessera verify until a letter changes"""
    cases = [case for file in vectors('notes/*.json') for case in json.loads(file.read_text())]
    cases += [{'note': file.read_text(encoding='utf-8'), 'vkey': TESSERA_KEY, 'size': int(file.suffix[1:])}
              for file in vectors('tessera-log/checkpoint.*')]
    for case in cases:
        check = ('check', 'note', '--key', case.get('vkey') or case['pubkey_spki_b64'])
        said = facts(*check, write(folder, 'note', '\ufeff' + case['note'].replace('\n', '\r\n')))
        assert said['size'] == case.get('size', said['size']) and said['root'] == case.get('root_b64', said['root'])
        assert 'invalid' in facts(*check, write(folder, 'note', 'X' + case['note']), status=1)['reason']


with tempfile.TemporaryDirectory(prefix='coalition-live-') as scratch:
    sys.exit(1 if play([malformed, proofs, notes], scratch) else 0)
