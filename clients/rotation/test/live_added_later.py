"""Owners whose nodes do not run an added organism, and other mistakes of a coalition's first month. The cases build on each other."""
import shutil

from live_bed import checked, run
from proposals_bed import OPERATOR, agreed, propose, says
from rotation_bed import WAIT, edit, fails, key
from service_bed import need_python_library
from started_bed import agree, init, main, start, start_all
from tap import until

OWNERS = 'north', 'south', 'east', 'west'
HOSTS = '--hosts', *(f'{name}.host' for name in OWNERS)
SCRIPT = 'tides/tides.py'
PROGRAM = '--program', SCRIPT
ADD = 'call', 'tides.toml', 'add', '{"name": "ann", "amount": 5}', *OPERATOR
AT_ONCE = '--window', '0', '--detach'
proposals: list[str] = []


def founding() -> None:
    """west makes a backup, and then all add an organism, south without its program"""
    init(*OWNERS)
    key('operator')
    checked('new', 'organism', 'tides', '--lang', 'python')
    checked('compose', 'organism', 'tides', './tides', *OPERATOR, '--public', *HOSTS, '-o', 'tides.toml')
    checked('compose', 'coalition', 'harbour', '--module', 'atlas', *OPERATOR, *HOSTS, '-o', 'harbour.toml')
    start_all(OWNERS, 'harbour.toml', '--wait', '--dir')
    checked('backup', 'west', '-o', 'saved', '--with-key')
    proposals.append(propose('north', '--add', 'tides=tides.toml', *OPERATOR, '-o', 'june', *AT_ONCE))
    assert 'will NOT run' in agree('south', proposals[0])
    for name in 'north', 'east', 'west':
        checked('host', 'agree', name, proposals[0], *PROGRAM)
    checked(*ADD, *WAIT)


def is_told(name: str, started: str) -> None:
    for said in started, run('status', name).out, run('doctor', name).out:
        said = ' '.join(said.split())
        assert 'tides runs here only if' in said and f'host agree {name} {proposals[0]}' in said, said


def restored() -> None:
    """a node from the older backup asks for its owner's consent again"""
    checked('host', 'stop', 'west')
    shutil.rmtree('west')
    checked('restore', 'saved', 'west', *PROGRAM)
    start('west')
    until(lambda: 'tides runs here only if' in run('status', 'west').out, 'the proposal to reach west')
    is_told('west', start('west'))


def handed_over() -> None:
    """a new operator whom the Atlas does not list admits itself, as the warning says"""
    heir = key('heir')
    checked('deploy', 'north', '-c', 'atlas', '--take-over', '--key', 'heir.key', '-o', 'heir.deployment')
    ran = run('handover', 'north', 'atlas', '--to', 'heir.deployment', *OPERATOR, *WAIT)
    proposal = agreed(propose('north', '-c', 'atlas', '--admit', heir, '--key', 'heir.key', '-o', 'july', *AT_ONCE), *OWNERS[:3])
    for name in OWNERS:
        says(name, proposal, 'the rotation is complete')
    assert ran.status == 0 and 'can admit itself' in ran.err, ran


def agrees_again() -> None:
    """even after that rotation, both owners get their seats by agreeing again"""
    checked('host', 'stop', 'south')
    is_told('south', start('south'))
    for name in 'south', 'west':
        assert 'tides will RUN' in checked('host', 'agree', name, proposals[0], *PROGRAM)
    checked('committee', 'tides.toml', '--wait', *WAIT)
    checked(*ADD, *WAIT)
    until(lambda: not any(proposals[0] in run('status', name).out for name in OWNERS), 'the proposal to end')


def edited_rule() -> None:
    """replay fails if a rule now refuses a certified write"""
    replay = 'replay', 'north', '--live', 'north', '--timeout', '3'
    checked(*replay)
    edit(SCRIPT, SCRIPT, ('> self.content.limit', '> 1'))
    checked(*replay)  # with the node's own copy
    fails(1, 'gives another result', *replay, *PROGRAM)
    ran = run('replay', 'north', *PROGRAM)
    assert ran.status == 0 and 'gives another result' in ran.err, ran


def failed_start() -> None:
    """host start names that failure, and does not blame the other hosts"""
    checked('host', 'stop', 'north')
    ran = run('host', 'start', 'north', *PROGRAM, '--no-systemd', *WAIT)
    assert 'gives another result' in ran.err and 'It waits for' not in ran.out, ran


need_python_library()
main([founding, restored, handed_over, agrees_again, edited_rule, failed_start], go_on=True)
