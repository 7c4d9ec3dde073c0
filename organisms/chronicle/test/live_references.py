#!/usr/bin/env python3
"""A reference is enough: a coalition names a member by stable id and operator, and nothing else.

  live_references.py PROGRAM

The member runs on a node of its own, whose operator knows nothing of the coalition. The integrator
has only the published folder. The cases run in order.
"""
import contextlib
import json
import sys
import tempfile
from pathlib import Path

import coalition
from coalition.atlas import Atlas
from frame import PATIENCE, facts, run, until, write
from node_bed import Node, toml_lines
from tap import play

WAIT = ('--timeout', str(PATIENCE))
SURFACE = '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "[20]u8>str"\n'


class Bed(contextlib.ExitStack):
    def __init__(self, folder):
        super().__init__()
        self.folder, self.site = folder, folder + '/site'
        self.owner = facts('key', 'new', 'owner.key', cwd=folder)['peer']
        self.member = Node(folder, 'member')
        self.running = self.enter_context(contextlib.ExitStack())
        self.first = self.deploy(1, '')
        self.stable_id, self.heir = self.first['stable_id'], run('stable-id', 'heir')[1].split()[0]
        self.hosts = [Node(folder, f'host-{i}') for i in range(3)]
        module = dict(instance='default', acl=[], committee=[h.contact for h in self.hosts])
        self.file = write(folder, 'c.toml', toml_lines(
            schema_version=1, instance_name='harbour', peers=[self.member.contact],
            operator=facts('key', 'new', 'operator.key', cwd=folder)['peer'],
            lattice=[dict(name='east', stable_id=run('stable-id', 'east')[1].split()[0])],
            organism=[dict(role='book', stable_id=self.stable_id, operator=self.owner)],
            atlas={**module, 'trust': 'majority'}, chronicle={**module, 'trust': 'all'}))

    def deploy(self, version, acl):
        """Runs the member with that ACL, under a Deployment of that version."""
        self.running.close()
        self.own = write(self.folder, f'book-{version}.toml', acl + toml_lines(
            schema_version=1, kind='organism', name='harbour.book', operator=self.owner,
            committee=[self.member.contact]) + '\n' + SURFACE)
        facts('deploy', self.own, '-c', 'harbour.book', '--key', 'owner.key', '--version', version, '-o', self.own + '.record', cwd=self.folder)
        self.running.enter_context(self.member.running([self.own], '--found', deployment=self.own + '.record'))
        return facts('organism', self.own)

    def start_modules(self):
        self.modules = self.enter_context(contextlib.ExitStack())
        for host in self.hosts:
            self.modules.enter_context(host.running(
                [], '--found', more=[dict(file=self.file, component=c) for c in ('atlas', 'chronicle')]))

    def entries(self, kind):
        out = run('chronicle', 'list', self.site, '--json', *WAIT)[1]
        return [e for e in map(json.loads, out.splitlines()) if e.get('kind') == kind]

    def listed(self):
        return {m['name']: m for m in facts('atlas', 'list', self.site, *WAIT)['members']}


def founded(bed):
    """a new Chronicle begins with its publication, and a new Atlas lists its members by name"""
    bed.start_modules()
    facts('handshake', bed.file, '-o', bed.site)
    first, = until(lambda: bed.entries('Published'), 'the publication')
    assert (first['seq'], first['witnessed']) == (1, True)
    assert first['value']['coalition'] == facts('freeze', bed.file)['coalition_id']
    assert {name: m['has_card'] for name, m in bed.listed().items()} == {'east': False, 'book': False}
    facts('atlas', 'publish', bed.site, '--member', 'east', '--key', 'operator.key', *WAIT, cwd=bed.folder)
    assert [line.split()[1:3] for line in run('atlas', 'list', bed.site, *WAIT)[1].splitlines()] == [['east', 'Active'], ['book', '-']]
    told = run('watch', bed.site, '--once', *WAIT)[1]
    assert '1970-' not in told and '  published  ' in told, told


def fetched(bed):
    """commands and Python read the member through the published folder, and take names for ids"""
    book = ('--component', 'book', *WAIT)
    facts('put', bed.site, 'east', 'hello', *book)
    key = bed.listed()['east']['stable_id'][:40]
    _, out, err = run('get', bed.site, *book)
    assert out == f'{key}\thello\n' and err == [f'{key} is east'], (out, err)
    status = {s['component']: s for s in facts('status', bed.site, *WAIT)['spanned']}
    assert (status['book']['answered'], status['book']['members']) == (1, 1)
    with coalition.Agent() as agent:
        with agent.bind_file(bed.site, 'book').open('notes', PATIENCE) as notes:
            assert notes[key] == 'hello'
        assert Atlas(agent.bind_file(bed.site, 'atlas'), timeout=PATIENCE).get('east')['version'] == 1


def redeployed(bed):
    """the member's new Deployment reaches both modules"""
    until(lambda: bed.listed()['book']['observed'], 'the first Deployment')
    second = bed.deploy(2, f'acl = [{{ require = "peers", peers = ["{bed.owner}", "{bed.member.peer}"] }}]\n')
    entry, = until(lambda: bed.entries('MemberRotated'), 'the entry')
    assert entry['value'] == {'stable_id': bed.stable_id, 'old': bed.first['content_hash'], 'new': second['content_hash']}
    until(lambda: bed.listed()['book']['observed']['deployment'] == second['organism_id'], 'the report')


def retired(bed):
    """its retirement through its own file reaches both, with the successor; a restart repeats no entry"""
    bed.modules.close()
    facts('retire', bed.own, 'harbour.book', '--reason', 'rotation', '--to', bed.heir, '--key', 'owner.key', *WAIT, cwd=bed.folder)
    bed.start_modules()
    entry, = until(lambda: bed.entries('OrganismRetired'), 'the entry')
    assert entry['witnessed'] and entry['value']['component']['role'] == 'book'
    book = until(lambda: (m := bed.listed()['book'])['status'] == 'Retired' and m, 'the report')
    assert book['observed']['retired']['pointer'] == entry['value']['marker']
    status, out, _ = run('atlas', 'get', bed.site, 'book', *WAIT)
    assert status == 1 and 'Retired  no card' in out, out
    facts('atlas', 'publish', bed.site, '--member', 'harbour.book', '--key', 'owner.key', *WAIT, cwd=bed.folder)
    assert run('atlas', 'get', bed.site, 'book', *WAIT)[1].split()[1:5] == ['book', 'Retired', 'version', '1']
    assert facts('atlas', 'successor', bed.site, 'book', *WAIT)['stable_id'] == bed.heir
    with coalition.Agent() as agent:
        assert Atlas(agent.bind_file(bed.site, 'atlas'), timeout=PATIENCE).successors('book') == [bed.heir]
    assert len(bed.entries('Published')) == len(bed.entries('MemberRotated')) == 1
    assert 'A deployment was retired' in run('chronicle', 'feed', bed.site, *WAIT)[1]


def gated(bed):
    """a member that keeps readers out gives no config, and the error names the remedy"""
    other = write(bed.folder, 'other.toml', Path(bed.own).read_text().replace('acl = [{', 'acl = [{ require = "readers" }, {'))
    facts('deploy', other, '-c', 'harbour.book', '--key', 'owner.key', '--version', 3, '-o', 'other.record', cwd=bed.folder)
    bed.running.close()
    with bed.member.running([other], '--found', deployment=bed.folder + '/other.record'):
        status, _, lines = run('get', bed.site, '-c', 'book', '--map', 'notes', *WAIT)
        assert status == 1 and '`config`' in lines[-1], lines


if __name__ == '__main__':
    with tempfile.TemporaryDirectory() as folder, Bed(folder) as bed:
        sys.exit(play([founded, fetched, redeployed, retired, gated], bed) > 0)
