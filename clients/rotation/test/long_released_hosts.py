"""Rotations beside nodes and commands of release 0.5.0, which it builds. The cases build on each other."""
import json
import sys
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from changing_bed import OPERATOR, await_complete, await_healthy, compose, found, own_status, prepare
from live_bed import PROGRAM, ROOT, ask, checked, run
from program import use_program
from rotation_bed import WAIT, key
from started_bed import agree, main, start
from tap import until

sys.path.append(str(Path(ROOT, 'test/released')))
import builds

OWNERS = 'north', 'south', 'east'
RELEASE = Path('40b40474')
BERTHS = '--component', 'berths'
Words = tuple[str, ...]
upgraded: set[str] = set()


@contextmanager
def acting(name: str) -> Iterator[None]:
    """Commands are those of the release that this owner, or the operator, has installed."""
    use_program(PROGRAM if name in upgraded else builds.built(RELEASE))
    try:
        yield
    finally:
        use_program(PROGRAM)


def upgrade(name: str) -> None:
    with acting(name):
        checked('host', 'stop', name)
    upgraded.add(name)
    start(name)


def admitting(writer: str) -> Words:
    return 'rotate', 'north', *BERTHS, '--admit', key(writer), *OPERATOR, '-o', writer


def adding(name: str) -> Words:
    with acting('operator'):
        return 'rotate', 'north', '--add', f'{name}={compose(name, OWNERS)}', *OPERATOR, '-o', name, '--window', '0', '--force'


def propose(words: Words) -> str:
    def attempt() -> str:
        ran = run(*words, '--json', '--timeout', '3')
        print('#', *ran.err.splitlines())
        return next((e['text'] for e in map(json.loads, ran.out.splitlines()) if e.get('event') == 'proposed'), '')

    with acting('operator'):
        return str(until(attempt, 'the proposal'))


def consent(proposal: str, *owners: str) -> None:
    for name in owners:
        with acting(name):
            agree(name, proposal)


def finish(words: Words) -> None:
    with acting('operator'):
        checked(*words, *WAIT)
    await_complete(*OWNERS)
    for name in OWNERS:
        with acting(name):
            for component in 'atlas', 'berths':
                assert run('committee', name, '--component', component, '--wait', *WAIT).status == 0, (name, component)


def carry_out(words: Words) -> None:
    consent(propose(words), *OWNERS)
    finish(words)


def check_admitted(writer: str) -> None:
    with acting('a customer'):
        checked('put', 'first', '8', writer, *BERTHS, '--key', f'{writer}.key', *WAIT)
        assert checked('get', 'first', '7', *BERTHS, *WAIT) == 'Albatross\n'
    assert checked('get', 'first', '8', *BERTHS, *WAIT) == f'{writer}\n'


def check_listed(member: str) -> None:
    for name in OWNERS:
        with acting(name):
            checked('handshake', name, '-o', f'{member}-{name}')
        assert ask('organism', f'{member}.toml')['stable_id'] in Path(f'{member}-{name}/harbour.json').read_text(encoding='utf-8')


def founding() -> None:
    """three hosts of 0.5.0 run an Atlas and an organism"""
    builds.date_of(RELEASE)
    with acting('operator'):
        prepare(OWNERS)
        found(OWNERS, [compose('berths', OWNERS)])
        checked('put', 'first', '7', 'Albatross', *BERTHS, *OPERATOR, *WAIT)


def open_admission() -> None:
    """two hosts and the operator upgrade while an admission is open"""
    words = admitting('ann')
    proposal = propose(words)
    consent(proposal, 'north')
    upgrade('north')
    upgrade('south')
    upgraded.add('operator')
    consent(proposal, 'south', 'east')
    finish(words)
    check_admitted('ann')


def mixed_admission() -> None:
    """a writer is admitted beside one host of 0.5.0"""
    carry_out(admitting('bob'))
    check_admitted('bob')


def mixed_addition() -> None:
    """an organism is added beside one host of 0.5.0, and the other two run it"""
    carry_out(adding('tides'))
    checked('put', 'tides.toml', '1', 'high', *OPERATOR, *WAIT)
    check_listed('tides')
    assert not any('freed' in own_status(name) for name in OWNERS)


def open_addition() -> None:
    """the last host upgrades while an addition by the command of 0.5.0 is open"""
    upgraded.remove('operator')
    words = adding('winds')
    proposal = propose(words)
    consent(proposal, 'east')
    upgrade('east')
    consent(proposal, 'north', 'south')
    finish(words)
    check_listed('winds')


def old_admission() -> None:
    """the command of 0.5.0 admits a writer on upgraded hosts"""
    carry_out(admitting('cleo'))
    check_admitted('cleo')


def old_addition() -> None:
    """the command of 0.5.0 adds an organism on upgraded hosts"""
    carry_out(adding('locks'))
    check_listed('locks')


def late_seat() -> None:
    """an owner who agreed with 0.5.0 puts the added organisms into its node file, and gets its seats"""
    checked('host', 'stop', 'east')
    node = Path('east/node.toml')
    entries = '{ file = "../tides.toml" }, { file = "../winds.toml" },'
    node.write_text(node.read_text(encoding='utf-8').replace('components = [', f'components = [{entries}'), encoding='utf-8')
    start('east')
    for name in OWNERS:
        await_healthy(name)


main([founding, open_admission, mixed_admission, mixed_addition, open_addition, old_admission, old_addition, late_seat])
