"""Four owners recover the tutorial's coalition with one proposal.

The cases build on each other.
"""
import json
import shutil
import time
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import WAIT, fails, key
from started_bed import address, agree, init, main, name_program, start, start_all
from tap import until

OWNERS = 'north', 'south', 'east', 'west'
PROGRAM = '--program', 'pledges/pledges.py'
commands: list[tuple[str, ...]] = []


def counted(status: int, *words: str) -> str:
    """A command that an owner types once."""
    commands.append(words)
    got, out, err = run(*words)
    assert got == status, (words, got, out, err)
    return out + err


def restore(name: str, *more: str) -> tuple[str, ...]:
    return 'restore', f'{name}.backup', name, *PROGRAM, '--start', '--no-systemd', *more


def pledge(name: str) -> None:
    checked('call', 'site', 'pledges', 'add', json.dumps({'name': name, 'amount': 60}), '--key', 'operator.key', *WAIT)


def pledged(*names: str) -> list[str]:
    return [name for name in names if run('get', 'site', name, '--map', 'totals', *WAIT).out.strip() == '60']


def lose(*names: str, part: str = '') -> None:
    for name in names:
        checked('host', 'stop', name)
    for name in names:
        shutil.rmtree(Path(name, part))
    shutil.rmtree('.local/state/coalition', ignore_errors=True)  # what the client remembers


def healthy() -> None:
    checked('committee', 'north', '--wait', *WAIT)


def back_up(name: str) -> None:
    checked('backup', name, '-o', f'{name}.backup', '--with-key', '--no-load')
    second = int(time.time())
    until(lambda: int(time.time()) > second, 'the next second, since backups are compared by their time')


def history() -> None:
    """four hosts make backups of different ages, and the last write is in none"""
    init(*OWNERS)
    key('operator')
    hosts = '--key', 'operator.key', '--hosts', *(f'{name}.host' for name in OWNERS)
    checked('new', 'organism', 'pledges', '--lang', 'python')
    checked('compose', 'organism', 'pledges', './pledges', '--public', *hosts, '-o', 'pledges.toml')
    checked('compose', 'coalition', 'harbour', 'pledges.toml', '--module', 'atlas', *hosts, '-o', 'harbour.json')
    start_all(OWNERS, 'harbour.json', '--wait', *PROGRAM, '--dir')
    checked('handshake', 'north', '-o', 'site')
    assert 'none needs a recovery' in checked('host', 'recover', 'north', '--yes')
    for name in 'north', 'west', 'south', 'east':
        pledge(name)
        healthy()
        back_up(name)
    pledge('late')


def every_disk() -> None:
    """every disk is lost, and owners who do not know whose backup is the newest need at most ten commands"""
    lose(*OWNERS)
    for name in 'east', 'north', 'south':
        counted(0, *restore(name))
    fails(3, 'west does not answer', 'host', 'recover', 'north', '--yes', '--timeout', '1')
    fails(1, 'reports a newer backup', *restore('west', '--accept-loss'))
    counted(0, *restore('west'))
    assert 'east reports the newest backup' in counted(1, 'host', 'recover', 'north', '--yes')
    assert 'host recover' in counted(0, *restore('east', '--accept-loss'))
    fails(1, 'nothing was proposed', 'host', 'recover', 'east')
    assert not ask('host', 'agree', 'east', '--list')['proposals']
    plan = json.loads(counted(0, 'host', 'recover', 'east', '--yes', '--json'))
    assert sorted(part['component'] for part in plan['components']) == ['atlas', 'pledges'] and plan['missing'] == 2, plan
    said = counted(0, 'host', 'agree', 'north', plan['hash'])
    for line in 'keeps the data of east', 'Your node has verified that data', 'No host reports newer data':
        assert said.count(line) == 2, said
    assert 'every committee is recovered' in counted(0, 'host', 'agree', 'south', plan['hash'], *WAIT)
    assert len(commands) == 9, commands
    healthy()
    assert pledged(*OWNERS, 'late') == list(OWNERS)
    pledge('afterwards')
    assert 'has ended' in agree('west', plan['hash'])


def data_is_kept() -> None:
    """`restore --accept-loss --start` leaves a node with entries running"""
    fails(1, 'has a log', *restore('east', '--accept-loss'))
    assert len(list(Path('east').glob('state.empty*'))) == 1  # from the previous case
    healthy()


def one_disk_is_left() -> None:
    """one host keeps its disk, one has an old backup and two only their files; a restart interrupts the proposal"""
    lose('south', 'east', 'west', part='state')
    checked(*restore('west'))
    for name in 'south', 'east':
        run('host', 'start', name, '--no-systemd', '--timeout', '5')
    fails(1, 'south has lost its data', 'host', 'recover', 'south', '--survivor', 'south', '--yes')
    proposal = ask('host', 'recover', 'south', '--yes', '--timeout', '5')['hash']
    assert ask('host', 'recover', 'north', '--yes')['hash'] == proposal
    checked('host', 'stop', 'north')
    fails(1, 'the survivor north does not answer', 'host', 'agree', 'west', proposal)
    run('host', 'start', 'north', '--no-systemd', '--timeout', '5')
    assert 'keeps the data of north' in agree('west', proposal)
    healthy()
    assert pledged('east', 'afterwards') == ['east', 'afterwards']


def older_backup() -> None:
    """owners are told of a newer backup that the recovery leaves out"""
    lose(*OWNERS)
    for name in 'south', 'east', 'west':
        checked(*restore(name))
    status, _, err = run('restore', 'north.backup', 'north', *PROGRAM, '--accept-loss')
    assert status == 0 and 'reports a newer backup' in err, err
    start('north', '--timeout', '5')
    proposal = ask('host', 'recover', 'north', '--yes')['hash']
    assert 'east reports a NEWER backup' in agree('west', proposal)
    agree('south', proposal)
    healthy()
    assert pledged(*OWNERS) == ['north']


def component_is_down() -> None:
    """a finished proposal does not look open on a node whose component is down"""
    checked('host', 'stop', 'west')
    pledge('more')
    checked('writers', 'north', '--component', 'pledges', '--admit', key('writer'), '--detach')
    proposal = ask('host', 'agree', 'north', '--list')['proposals'][0]['hash']
    for name in 'south', 'east':
        agree(name, proposal)
    source = Path('pledges/pledges.py').read_text(encoding='utf-8')
    Path('other').mkdir()
    Path('other/pledges.py').write_text(source.replace('self.totals[', 'self.totals["x" + '), encoding='utf-8')
    name_program('west', 'other/pledges.py')
    run('host', 'start', 'west', '--no-systemd', '--timeout', '5')
    until(lambda: 'ended on the other nodes' in run('host', 'agree', 'west', proposal, '--list').out, 'west to ask the others')
    assert proposal[:16] not in run('status', 'west').out
    assert 'No proposal is open' in checked('host', 'agree', 'west', '--list')
    assert 'running already' in run('host', 'start', 'west', '--no-systemd', '--timeout', '5').err


def later_host_and_revision() -> None:
    """after a replacement and an upgrade, owners learn whose backup and which program they need"""
    owners = 'north', 'south', 'east', 'five'
    checked('host', 'stop', 'west')
    checked('handshake', 'north', '-o', 'site')
    proposal = ask('host', 'join', 'site', '--at', address(), '--name', 'five', '--dir', 'five', '--replaces', 'west', *PROGRAM)['hash']
    run('host', 'start', 'five', '--no-systemd', '--timeout', '5')
    for name in owners[:3]:
        agree(name, proposal)
    healthy()
    Path('new').mkdir()
    source = Path('pledges/pledges.py').read_text(encoding='utf-8')
    Path('new/pledges.py').write_text(source.replace("type='pledges'", "type='pledges', revision=1"), encoding='utf-8')
    proposal = ask('upgrade', 'north', 'new/pledges.py', '--yes')['hash']
    for name in owners[1:]:
        agree(name, proposal)
    checked('upgrade', 'north', 'new/pledges.py', '--yes', '--wait', *WAIT)
    pledge('revised')
    for name in owners:
        shutil.rmtree(f'{name}.backup', ignore_errors=True)
        back_up(name)
    lose(*owners)
    newest = 'restore', 'five.backup', 'five', '--start', '--no-systemd'
    revised = '--program', 'new/pledges.py', '--start', '--no-systemd'
    for name in owners[:3]:
        checked('restore', f'{name}.backup', name, *revised)
    checked(*newest, *PROGRAM)
    for name in 'north', 'five':
        fails(1, 'five reports the newest backup', 'host', 'recover', name, '--yes')
    fails(1, 'runs again', 'restore', 'north.backup', 'north', *revised, '--accept-loss')
    run(*newest, *PROGRAM, '--accept-loss')
    until(lambda: 'the program of five is older' in run('host', 'recover', 'north', '--timeout', '1').err, 'the outdated program to be named')
    run('host', 'start', 'five', '--program', 'new/pledges.py', '--no-systemd', '--timeout', '5')
    proposal = ask('host', 'recover', 'north', '--yes')['hash']
    for name in 'south', 'east':
        agree(name, proposal)
    healthy()
    assert pledged('revised') == ['revised']


main([history, every_disk, data_is_kept, one_disk_is_left, older_backup, component_is_down, later_host_and_revision])
