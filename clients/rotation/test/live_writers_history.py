"""An organism becomes listed. An excluded writer then stays out, whatever happens to its hosts."""
import re
import shutil
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import WAIT, edit, fails
from started_bed import address, agree, main, rotate, start
from tap import until
from writers_bed import OWNERS, change, found, listed, peers, writes

HEIR = '--key', 'heir.key'


def await_rotations():
    until(lambda: all('Complete' in p.read_text(encoding='utf-8') for p in Path().glob('*/releases/*/release.json')),
          'the nodes to finish the rotation')


def stays_out(where, site='site'):
    assert listed(where) == {'operator', 'bob'}
    assert writes('bob', site) and not writes('ann', site)


def conversion():
    """the operator's key is lost; its heir converts the organism by a last rotation"""
    found()
    fails(1, '--listed', 'writers', 'north')
    change('host', 'operator', 'north', peers['heir'], '--component', 'berths', '--yes')
    assert writes('heir')
    shutil.copytree('east', 'outdated/east', ignore=shutil.ignore_patterns('state'))
    rotate(OWNERS, 'north', '--component', 'berths', '--listed', *HEIR, '-o', 'last')
    await_rotations()
    assert checked('get', 'site', '7', *WAIT).strip() == 'Albatross'
    checked('backup', 'east', '-o', 'early.backup')
    change('writers', 'north', '--admit', peers['bob'], '--exclude', peers['ann'])
    stays_out('north')


def outdated_node():
    """`doctor` tells a node that missed the rotation so, and suggests no fork"""
    until(lambda: 'a rotation has replaced berths' in run('doctor', 'outdated/east').out, 'the copies to be freed')
    assert 'coalition fork' not in run('doctor', 'outdated/east').out


def restored():
    """a host is restored from a backup that is older than the exclusion"""
    checked('host', 'stop', 'east')
    shutil.rmtree('east/state')
    checked('restore', 'early.backup', 'east', *WAIT)
    start('east')
    stays_out('east')


def rotated():
    """a later rotation's file still names the excluded writer, and now gates readers"""
    new = edit('last/new/organism.toml', 'gated.toml', ('acl = [', 'acl = [{ require = "readers" }, '))
    assert peers['ann'] in Path(new).read_text(encoding='utf-8')
    rotate(OWNERS, 'north', new, '--propose', *HEIR, '-o', 'gate')
    await_rotations()
    stays_out('north')
    checked('get', 'site', '7', '--key', 'bob.key', *WAIT)
    fails(1, 'not among the writers', 'get', 'north', '7', '--key', 'ann.key', *WAIT)
    assert ask('writers', 'site', *HEIR, *WAIT)['operator'] == peers['heir']


def emptied():
    """a rotation without the data must have the present writers in its file, and the owners are shown them"""
    new = edit('gated.toml', 'empty.toml', ('acl = [', 'acl = [{ require = "attestation", level = 0 }, '))
    words = 'rotate', 'north', new, '--propose', '--empty', *HEIR, '-o', 'empty'
    fails(1, f'without --admit {peers["ann"]}', *words, *WAIT)
    edit(new, new, (peers['ann'], peers['cat']))
    fails(1, f'with --admit {peers["bob"]}', *words, *WAIT)
    edit(new, new, (peers['cat'], peers['bob']))
    fails(3, 'host agree', *words, '--timeout', '2')
    shown = checked('host', 'agree', 'north', '--list')
    assert 'FORGETS' in shown and f'first writer: {peers["bob"]}' in shown, shown
    checked(*words, '--withdraw')


def replaced():
    """a host is replaced, and then another fails"""
    checked('host', 'stop', 'east')
    checked('handshake', 'north', '-o', 'newest')
    said = checked('host', 'join', 'newest', '--at', address(), '--name', 'west', '--replaces', 'east', '--dir', 'west')
    start('west')
    for name in 'north', 'south':
        agree(name, re.findall(r'agree \S+ ([0-9a-f]{64})', said)[-1])
    checked('committee', 'west', '--wait', *WAIT)
    checked('host', 'stop', 'north')
    stays_out('west')


def forked():
    """the last host forks, and can change the writers alone"""
    for name in 'south', 'west':
        checked('host', 'stop', name)
    checked('fork', 'west', '-o', 'fork')
    start('fork')
    stays_out('fork', 'fork')
    checked('writers', 'fork', '--admit', peers['cat'], *WAIT)
    assert writes('cat', 'fork')


main([conversion, outdated_node, restored, rotated, emptied, replaced, forked])
