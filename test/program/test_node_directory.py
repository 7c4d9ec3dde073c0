#!/usr/bin/env python3
"""Every command that takes a coalition file or an organism file also takes a node's directory.

  test_node_directory.py PROGRAM

The node's file has an error that only its parser reports. So a command that reports it has read the
file, and needs no network. Speaks TAP.
"""
import json
import os
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from frame import PROGRAM, facts, main

PLACES = {'FILE', 'COALITION', 'ORGANISM', 'OLD', 'NEW', 'LEDGER', 'NEXT', 'SIGNER'}
QUICK = dict(os.environ, ASAN_OPTIONS='detect_leaks=0')
PEER = '58' + '66' * 31
VALUES = {'SHAPE': 'map', 'KIND': 'note', 'URL': 'http://127.0.0.1:1', 'ADDR': '127.0.0.1:0', 'DURATION': '1m', 'TTL': '1m', 'ACCOUNT': 'my.key',
          'JSON': '{}', 'TYPE': 'market', 'DIR': 'out', 'TIME': '2040-01-01T00:00:00Z', 'ADDRESS': '0x' + '11' * 20,
          'ID': PEER, 'PEER': PEER, 'MEMBER': PEER, 'HEX': PEER, 'TEXT': 'text', 'COMPONENT': 'atlas', 'NAME': 'name',
          'MAP': 'grants', 'ENTRY': '1:0.04'}
# What a command demands although its usage does not show it.
NEEDS = {'deploy': '--key my.key --component atlas -o out.deployment', 'retire': '--key my.key --reason retired',
         'handover': f'--key my.key --to {PEER} -o out.handover', 'rotate': '--key my.key -o out', 'compose': '-o out.toml',
         'tickets issue': f'--key my.key --sub {PEER} --aud atlas --scope read -o out.ticket', 'host configure': '--dir new-host',
         'conflicts': '-o out', 'tickets list': '--key my.key', 'tickets request': '--key my.key --aud atlas -o out.ticket',
         'tickets revoke': '--key my.key --list', 'compute withdraw': '--all', 'reputation report': '--served 1m',
         'broker buy': '--price 1.00', 'check conflict': 'my.key', 'collection txn': '--then map name delete key'}
# They would start a second copy of the node's committees, or the directory has another meaning for them.
EXEMPT = {'up', 'host start'}


def commands(*words):
    page = json.loads(subprocess.run([PROGRAM, 'help', '--json', *words], capture_output=True, env=QUICK, check=True).stdout)
    yield page
    for row in page['commands']:
        yield from commands(*words, row['name'])


def shortest(usage):
    """The words of a usage, without what is optional, and with the first of each choice."""
    usage = usage.removeprefix('coalition ')
    usage = re.sub(r'^([a-z ]+)\[(FILE|COALITION)\]', r'\1\2', usage)
    while (shorter := re.sub(r'\[[^][]*\]', '', usage)) != usage:
        usage = shorter
    usage = re.sub(r'\(([^|()]*)\|[^()]*\)', r'\1', usage)
    return [re.split('[|/]', word)[0] for word in usage.replace('...', '').split()]


def lines():
    """Each command line, once for each place in it that may take such a file. None marks the place."""
    for page in commands():
        for usage in page['usage'] if page['name'] not in EXEMPT else []:
            words = shortest(usage)
            filled = [VALUES.get(word, 'my.key' if word in PLACES else '1') if word.isupper() else word for word in words]
            for i, word in enumerate(words):
                if word in PLACES and words[i - 1] not in ('--key', '-o'):
                    yield page['name'], [*filled[:i], None, *filled[i + 1:], *NEEDS.get(page['name'], '').split()]


def reads_file(folder, words, path):
    done = subprocess.run([PROGRAM, *(word or path for word in words)], cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          env=QUICK | {'HOME': folder}, timeout=120)
    assert done.returncode >= 0, (words, done)
    return bool(re.search(r'node/(\./)*its\.toml:\d+:\d+: bad item of peers', done.stdout + done.stderr)), done.stderr


def walk(folder, candidates, text, component, expected):
    """Returns the lines that have not read the file."""
    facts('key', 'new', folder + '/my.key')
    for name in 'node', 'new-host':
        Path(folder, name).mkdir()
        facts('key', 'new', f'{folder}/{name}/node.key')
    Path(folder, 'node/its.toml').write_text(f'schema_version = 1\n{text}\npeers = ["nobody"]\n')
    Path(folder, 'node/node.toml').write_text(f'key = "node.key"\nlisten = "127.0.0.1:1"\ndir = "state"\ncomponents = [{component}]\n')

    def attempt(line):
        name, words = line
        return (name, *reads_file(folder, words, 'node')) if reads_file(folder, words, 'node/its.toml')[0] else None

    with ThreadPoolExecutor(2) as pool:
        attempts = list(pool.map(attempt, candidates))
    results = list(filter(None, attempts))
    refusing = [f'{name}: {said.strip()}' for name, reads, said in results if not reads]
    assert not refusing, '\n'.join(refusing)
    reached = {name for name, _, _ in results}
    print(f'# {len(reached)} commands')
    assert reached >= set(expected), set(expected) - reached
    return [line for line, result in zip(candidates, attempts) if result is None]


def coalition(folder):
    """each command that reads a coalition file finds it in a node's directory"""
    LINES[:] = walk(folder, LINES, 'instance_name = "harbour"', '{ file = "its.toml", component = "atlas" }',
         ['status', 'committee', 'handshake', 'freeze', 'diff', 'rotate', 'retire', 'get', 'call', 'atlas list', 'mcp', 'tickets issue'])


def organism(folder):
    """each other command that reads an organism file finds it in a node's directory"""
    walk(folder, LINES, 'kind = "organism"\nname = "berths"', '{ file = "its.toml" }', ['organism', 'check organism', 'feed read', 'signer verify'])


LINES = list(lines())
main(coalition, organism)
