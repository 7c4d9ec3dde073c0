#!/usr/bin/env python3
"""TDX pins that do not cover the program found no committee off loopback, and are warned of where they are read.

  test_pins.py PROGRAM

Speaks TAP.
"""
import itertools
import json
import re
from pathlib import Path

import frame
import program
from frame import ROOT, facts, until, write
from node_bed import background
from oracle_bed import constant, oracle_file, pair
from service_bed import organism

PHRASE = 'the TDX pins do not cover the program'
HEX = '11' * 48
WHOLE = ('mr_td', 'rtmr1', 'rtmr2')


def pins(*registers: str) -> str:
    return ', '.join(f'{r} = "{HEX}"' for r in registers)


def atlas(folder: str, clause: str, name: str = 'c.toml') -> str:
    return str(write(folder, name, 'schema_version = 1\ninstance_name = "sealed"\n'
                                   f'atlas = {{ instance = "default", acl = [{{ {clause} }}] }}\n'))


def warnings(*command: object) -> list[str]:
    """Those of a command that succeeds. Its JSON must have the same."""
    status, out, err = program.run(*command, '--json')
    said = [line.removeprefix('warning: ') for line in err.splitlines() if PHRASE in line]
    assert status == 0 and json.loads(out).get('unpinned', []) == said, (command, status, out, err)
    return said


def clauses(folder: str) -> None:
    """each clause and each member of a set is warned of unless it has all three registers"""
    for registers, lacks in ((WHOLE, ''), (('mr_td',), 'rtmr1 and rtmr2'), (('mr_td', 'rtmr1'), 'rtmr2'),
                             (('mr_td', 'rtmr0', 'rtmr2', 'rtmr3'), 'rtmr1')):
        other = pins(*WHOLE).replace('1111', '0000')
        for kind in 'tdx', 'peer-tdx':
            for clause in (f'require = "{kind}", {pins(*registers)}',
                           f'require = "{kind}-in", set = [{{ {other} }}, {{ {pins(*registers)} }}]'):
                said = warnings('freeze', atlas(folder, clause))
                assert [f'c.toml:3:40: {PHRASE}: without {lacks} a' in s for s in said] == [True] * bool(lacks), said


def commands(folder: str) -> None:
    """the commands that read a file warn, also of a serialised config, a handshake and a file referred to"""
    weak = atlas(folder, f'require = "tdx", {pins("mr_td")}')
    serialised = write(folder, 'c.hex', facts('freeze', weak)['hex'])
    for command in (('freeze', serialised), ('verify', weak, facts('freeze', weak)['coalition_id']),
                    ('diff', weak, weak), ('handshake', weak, '-o', folder), ('freeze', f'{folder}/sealed.json')):
        assert len(warnings(*command)) == 1, command
    assert PHRASE in Path(folder, 'sealed.html').read_text()
    member = organism(folder, 'member', 'fabric', f'accept = [{{ {pins(*WHOLE)} }}]',
                      f'acl = [{{ require = "tdx", {pins("mr_td")} }}]\n')
    said = warnings('organism', member)
    outer = write(folder, 'outer.toml', 'schema_version = 1\ninstance_name = "outer"\n[[organism]]\nrole = "m"\n'
                  f'stable_id = "{facts("organism", member)["stable_id"]}"\nconfig = "{Path(member).name}"\n')
    assert len(said) == 1 and warnings('freeze', outer) == said


def services(folder: str) -> None:
    """so are the pins in a service's content, in `measurements`, and in a source of Randomness"""
    key = f'{folder}/key'
    peer = facts('key', 'new', key)['peer']
    for registers, expected in (WHOLE, 0), (WHOLE[:2], 1):
        source = {'oracle': '22' * 32, 'operator': peer, **dict.fromkeys(registers, HEX)}
        for file in (organism(folder, 'f', 'fabric', f'accept = [{{ {pins(*registers)} }}]'),
                     oracle_file(folder, pair([source])),
                     oracle_file(folder, pair([constant(1)]), name='stated',
                                 keys=f'measurements = {{ {pins(*registers)} }}\n')):
            assert len(warnings('organism', file)) == expected, file
        options = [word for r in registers for word in ('--' + r.replace('_', '-'), HEX)]
        status, out, err = program.run('randomness', 'source', '--key', key, *options)
        assert status == 0, err
        file = write(folder, 'r.toml', 'schema_version = 1\ninstance_name = "r"\n'
                                       f'[randomness]\ninstance = "default"\n{out}')
        assert len(warnings('freeze', file)) == expected
        assert len(warnings('freeze', write(folder, 'r.hex', facts('freeze', file)['hex']))) == expected


def founding(folder: str) -> None:
    """off loopback, partial pins found a committee only if the file says so, and the example's Randomness never"""
    def configure(text: str, host: str = '0.0.0.0') -> program.Ran:
        """It only writes the node's file, so nothing listens."""
        node = f'{folder}/node{next(numbers)}'
        Path(node).mkdir(0o700)
        peer = facts('key', 'new', node + '/node.key')['peer']
        file = write(folder, f'{Path(node).name}.toml', text.replace('HOSTS', f'committee = ["{peer}@127.0.0.1:7"]\npublic = "write"'))
        return program.run('host', 'configure', file, '--found', '--dir', node, '--listen', f'{host}:7')

    numbers = itertools.count()
    head = 'schema_version = 1\nkind = "organism"\nname = "o"\nHOSTS\n'
    for text in (head + '[content]\ntype = "fabric"\naccept = [{ PINS }]\n',
                 'schema_version = 1\ninstance_name = "c"\n[atlas]\ninstance = "default"\nHOSTS\nacl = [{ require = "peer-tdx", PINS }]\n'):
        weak = text.replace('PINS', pins('mr_td'))
        assert (ran := configure(weak)).status == 2 and 'partial_pins = true' in ran.err, ran
        assert (ran := configure(weak, '127.0.0.1')).status == 0, ran
        for chosen in 'partial_pins = true\n' + weak, text.replace('PINS', pins(*WHOLE)):
            assert (ran := configure(chosen)).status == 0 and PHRASE not in ran.err, ran
    head, *sources = program.run('services', 'randomness', '--example').out.replace('[randomness]', '[randomness]\nHOSTS').split('[[randomness.sources]]')
    for source in sources:
        assert (ran := configure(f'{head}[[randomness.sources]]{source}')).status == 2 and "an example's key" in ran.err, ran
    assert len(sources) == 2 and (ran := configure(head + program.run('randomness', 'source', '--key', f'{folder}/node0/node.key').out)).status == 0, ran


def running(folder: str) -> None:
    """up, a node's log, bind and status warn of a clause and of a `published` file, on loopback"""
    emulator = Path(folder, 'emu')
    mr_td = facts('emulator', emulator)['mr_td']
    weak = atlas(folder, f'require = "peer-tdx", mr_td = "{mr_td}"')
    attest = emulator / 'attest.toml'
    with program.Up(folder, weak, ('--tdx-emulator', emulator)) as up:
        assert PHRASE in up.said()
        assert len(warnings('bind', up.file, '--attest', attest)) == 1
        write(emulator, 'builds.json', json.dumps([{'attestation_type': 'dcap-tdx',
                                                    'measurements': {'0': {'expected': mr_td}}}]))
        attest.write_text(attest.read_text() + 'published = ["builds.json"]\n')
        assert f'builds.json: {PHRASE}' in warnings('bind', up.file, '--attest', attest)[1]
        node = Path(up.dir, 'atlas-1', 'node.toml')
        assert any(PHRASE in log.read_text() for log in node.parent.glob('*log') if log.is_file())
        assert f'warning: acl: {PHRASE}' in program.run('status', '--node', node).out
    node.write_text(re.sub(r'(?m)^\[attest\].*$', f'[attest]\npublished = ["{emulator}/builds.json"]', node.read_text()))
    with background('host', 'start', '--unsupervised', node):
        until(lambda: f'warning: published: {PHRASE}' in program.run('status', '--node', node).out, 'the warning')


def shipped(_: str) -> None:
    """every clause in the manuals and the examples pins the program"""
    for part in 'docs', 'examples', 'organisms', 'demos', 'lib':
        for path in (p for kind in ('*.md', '*.toml') for p in Path(ROOT, part).rglob(kind)):
            for table in re.findall(r'\{[^{}]*\bmr_td *=[^{}]*\}', path.read_text()):
                assert 'rtmr1' in table and 'rtmr2' in table, (path, table)


frame.main(clauses, commands, services, founding, running, shipped)
