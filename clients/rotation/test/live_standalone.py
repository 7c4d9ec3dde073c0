"""A map without a coalition is rotated: what its operator and the holders of its old file see."""
import json
import subprocess

import coalition
from live_bed import PROGRAM, ask, checked, run
from rotation_bed import WAIT, Harbour, edit, fails, key, main, rotation
from tap import PATIENCE

WRITER = ('--key', 'writer.key', *WAIT)
ROTATE = rotation('old.toml', 'new.toml', '--empty')
ENTRIES = {'a': 'two\nlines', 'b\tc': '', '-d': '"Albatross" \\'}


class Standalone(Harbour):
    def start(self):
        host, = self.hosts
        edit(self.organism('berths'), 'old.toml', ('"stream"', '"map"'), ('"u64"', '"str>str"'),
             ('acl = []', f'acl = [{{ require = "peers", peers = ["{host.peer}", "{key("writer")}"] }}]'))
        edit('old.toml', 'new.toml', ('peers = [', f'peers = ["{key("second")}", '))
        for name in 'old', 'new':
            edit(f'{name}.toml', f'only-{name}.toml', ('operator', '# operator'))
        host.configure(['{ file = "../../old.toml" }'])
        host.start('--found')
        checked('committee', 'old.toml', '--wait', *WAIT)
        checked('put', 'old.toml', *WRITER, '--', *sum(ENTRIES.items(), ()))


def excluded(h):
    """`committee --add` refuses a peer that the ACL excludes; the only component needs no name"""
    fails(1, 'the ACL does not list', 'committee', 'old.toml', '--add', key('stranger'), '--key', 'operator.key')
    fails(2, '--component is missing', 'committee', '0.toml', '--recover')


def unasked(h):
    """no route leaves data behind without its word, and an organism's refusal does not advise that word"""
    assert 'keeps the state' in checked(*rotation('old.toml', 'new.toml', '--dry-run'))
    status, _, err = run(*rotation('old.toml', edit('new.toml', 'retyped.toml', ('"str>str"', '"str>u64"'))))
    assert status == 1 and 'cannot be kept' in err and '--empty' not in err, err
    fails(2, 'without its data', 'retire', 'old.toml', 'berths', '--reason', 'rotation', '--to', 'new.toml:berths', '--key', 'operator.key')
    edit('0.toml', 'ticks.toml', ('[atlas]', f'[almanac]\ninstance = "t"\n{h.committee}[atlas]'))
    renewed = rotation('ticks.toml', edit('ticks.toml', 'ticks-2.toml', ('"one"', '"two"')), '--dry-run')
    status, _, err = run(*renewed)
    assert status == 1 and 'the records of almanac cannot be kept' in err and '--empty' not in err, err
    checked(*renewed, '--empty')
    fails(1, 'lacks the module almanac', *rotation('ticks.toml', '0.toml', '--dry-run'))
    checked(*rotation('ticks.toml', '0.toml', '--dry-run', '--retire', 'almanac'))


def no_chronicle(h):
    """`rotate` and `advise` say that nobody is told, and `rotate` that the map starts empty"""
    for last in ('--dry-run',), ('--until', 'publish'):
        said = checked(*ROTATE, '--notes', 'Move today.', *last)
        assert 'no Chronicle' in said and '--notes' in said and 'berths starts empty' in said, said
    assert 'no Chronicle' not in checked(*rotation('0.toml', edit('0.toml', '1.toml', ('"one"', '"two"')), '--dry-run'))
    status, _, err = run(*rotation('old.toml', 'new.toml'))
    assert status == 1 and 'was begun to leave the data of berths behind' in err and '--empty' not in err, err
    fails(2, 'no Chronicle', 'advise', 'old.toml', 'Hello.', '--key', 'operator.key')


def left_behind(h):
    """before its first step `rotate` names the data that stays behind, its size, and how to keep a copy"""
    for last in ('--dry-run',), ('--until', 'publish'):
        status, out, err = run(*ROTATE, '--json', *last)
        lost, = json.loads(out.splitlines()[0])['left_behind']
        assert status == 0 and (lost['component'], lost['entries'], lost['replaced']) == ('berths', len(ENTRIES), True), out
        assert 'the data of berths (entries: 3, ' in err and 'coalition backup' in err, err
    status, out, err = run(*rotation('0.toml', '--end', '-o', 'end', '--retire', 'log', '--dry-run'))
    assert status == 0 and 'the old log ends' in out and 'chronicle (' not in err, (out, err)
    assert 'log (size unknown' in err and 'atlas (size unknown' in err and 'without a successor' in err, err


def carried(h):
    """a retired map is listed during its grace, and any text survives the copy"""
    checked('retire', 'old.toml', 'berths', '--reason', 'rotation', '--to', 'new.toml:berths', '--empty', '--at', '2100-01-01T00:00:00Z',
            '--key', 'operator.key', *WAIT)
    fails(1, 'retired', 'put', 'old.toml', 'late', 'x', *WRITER)
    listing = checked('get', 'only-old.toml', '--null', *WRITER)
    subprocess.run(['xargs', '-0', PROGRAM, 'put', 'only-new.toml', *WRITER, '--'], input=listing.encode(), check=True, capture_output=True)
    assert {e['key']: e['value'] for e in ask('get', 'only-new.toml', *WRITER)['entries']} == ENTRIES


def old_file(h):
    """after the cutover every new process with the old file uses the new deployment"""
    checked(*ROTATE)
    assert 'carried over' not in run(*ROTATE).err
    for i in map(str, range(10)):
        checked('put', 'old.toml', 'n', i, *WRITER)
        assert checked('get', 'old.toml', 'n', *WAIT).strip() == i
        with coalition.Agent() as agent:
            assert agent.bind_file('old.toml').wait(PATIENCE).status()['version'] > 0


def watched(h):
    """`watch` says that the map began empty, until it gets the new file"""
    status, out, _ = run('watch', 'old.toml', '--once', '--json', *WAIT)
    moved = json.loads(out.splitlines()[0])
    assert status == 1 and moved['event'] == 'moved' and 'began empty' in moved['action'], out
    checked('watch', 'new.toml', '--once', *WAIT)


def two_deployments(h):
    """`status` judges the deployment of its file, and `backup` tells the two apart"""
    checked('retire', 'new.toml', 'berths', '--reason', 'emergency', '--key', 'operator.key', *WAIT)
    fails(1, 'retired', 'get', 'new.toml', *WRITER)
    assert [ask('status', file, *WAIT)['spanned'][0].get('retired') for file in ('old.toml', 'new.toml')] == [None, True]
    assert ask('organism', 'new.toml')['organism_id'][:16] in checked('backup', 'hosts/0/node.toml', '-o', 'copy')


main([excluded, unasked, no_chronicle, left_behind, carried, old_file, watched, two_deployments], size=1, bed=Standalone)
