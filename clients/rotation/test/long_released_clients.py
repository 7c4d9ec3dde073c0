"""Clients and verifiers of earlier releases, before and after the nodes have freed a retired copy. It builds those releases."""
import json
import os
import subprocess
import sys
from pathlib import Path

import coalition
from changing_bed import OPERATOR, await_complete, await_healthy, found, own_status, prepare
from clocks import clock_variables, set_clock
from live_bed import ROOT, checked
from rotation_bed import WAIT, key
from started_bed import main, rotate, start_all
from tap import PATIENCE, until

sys.path.append(str(Path(ROOT, 'test/released')))
import builds

OWNERS = 'north', 'south', 'east'
RELEASES = {'0.3.0': 'f1e0b37b', '0.4.0': '12b695db', '0.5.0': '40b40474'}  # those that know majority trust
programs: dict[str, str] = {}


def as_released(release: str, *words: str) -> tuple[int, str, bool]:
    ran = subprocess.run([programs[release], *words], capture_output=True, text=True, check=False)
    print('#', release, *words, '->', ran.returncode, *ran.stderr.splitlines())
    return ran.returncode, ran.stdout, 'retired' in ran.stderr and 'denied' not in ran.stderr and 'refused' not in ran.stderr


def without_names(source: Path, target: str) -> None:
    """Hosts have names since 0.5.0."""
    text = source.read_text(encoding='utf-8')
    for name in OWNERS:
        text = text.replace(f'"{name}=', '"')
    Path(target).write_text(text, encoding='utf-8')


def lookups() -> dict[tuple[str, ...], tuple[int, str, bool]]:
    commands = [(*words[:1], file, *words[1:]) for file in ('old.toml', 'alone.toml')
                for words in (('get', '7'), ('get', '7', '--stale'), ('put', '8', 'Petrel', *OPERATOR))]
    commands += [('atlas', 'list', 'old.json'), ('atlas', 'get', 'old.json', 'berths')]
    return {(release, *words): as_released(release, *words) for release in RELEASES for words in commands}


def rotated() -> None:
    """an organism and an Atlas retire"""
    for release, commit in RELEASES.items():
        builds.date_of(Path(commit))
        programs[release] = builds.built(Path(commit))
    os.environ.update(clock_variables('clock'))
    prepare(OWNERS)
    Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "berths"\n'
                                'surface = [{ kind = "map", name = "ships", layout = "u16>str" }, { kind = "stream", name = "log", layout = "str" }]\n',
                                encoding='utf-8')
    checked('compose', 'organism', 'berths', 'map.toml', *OPERATOR, '--hosts', *(f'{name}.host' for name in OWNERS), '-o', 'berths.toml')
    found(OWNERS, ['berths.toml'])
    without_names(Path('berths.toml'), 'old.toml')
    without_names(Path('first/harbour.json'), 'old.json')
    Path('alone.toml').write_text(Path('old.toml').read_text(encoding='utf-8').replace('\noperator', '\n# operator'), encoding='utf-8')
    checked('put', 'old.toml', '7', 'Albatross', *OPERATOR, *WAIT)
    checked('atlas', 'publish', 'first', '--member', 'berths', *OPERATOR, *WAIT)
    for release in RELEASES:
        assert as_released(release, 'get', 'old.toml', '7', '--proof', f'{release}.proof') == (0, 'Albatross\n', False)
    rotate(OWNERS, 'north', '--component', 'berths', '--admit', key('ann'), *OPERATOR, '-o', 'ann', '--grace', '10m')
    await_complete(*OWNERS)
    rotate(OWNERS, 'north', '--component', 'atlas', '--admit', key('bob'), *OPERATOR, '-o', 'bob', '--grace', '0', '--window', '0')
    await_complete(*OWNERS)


def proofs() -> None:
    """they verify a proof that has an ancestry, and a handshake that has one verifies their proofs"""
    checked('handshake', 'north', '-o', 'last')
    checked('get', 'old.toml', '7', '--proof', 'new.proof', *WAIT)
    without_names(Path('ann', json.loads(Path('ann/release.json').read_bytes())['components'][0]['file']), 'new.toml')
    assert as_released('0.5.0', 'check', 'proof', 'new.proof', '--trust', 'last')[0] == 0
    for release in RELEASES:
        assert as_released(release, 'check', 'proof', 'new.proof', '--trust', 'new.toml')[0] == 0, release
        checked('check', 'proof', f'{release}.proof', '--trust', 'last')


def trust_files() -> None:
    """an exported trust file keeps its fingerprint, and 0.5.0 reads one that has an ancestry"""
    fingerprint = as_released('0.5.0', 'trust', 'export', 'first', '-o', 'first.trust')[1].strip()
    checked('trust', 'check', 'new.proof', 'first.trust', fingerprint)
    assert checked('trust', 'export', 'last') == as_released('0.5.0', 'trust', 'export', 'last')[1]
    fingerprint = checked('trust', 'export', 'last', '--earlier', '-o', 'last.trust').strip()
    assert as_released('0.5.0', 'trust', 'check', 'new.proof', 'last.trust', fingerprint)[0] == 0


def freed() -> None:
    """their lookups and writes end as they did while the copies ran"""
    checked('put', 'old.toml', '8', 'Petrel', *OPERATOR, *WAIT)
    before = lookups()
    assert not any('freed' in own_status(name) for name in OWNERS)
    set_clock('clock', awake=660)
    until(lambda: all(len(own_status(name)['freed']) == 2 for name in OWNERS), 'the copies to go')
    differences = {words: (before[words], now) for words, now in lookups().items() if now != before[words]}
    assert not differences, differences


def kept() -> None:
    """a node that has served one of them keeps the old stream readable for a day, also after a restart"""
    def items() -> list[tuple[int, str, bool]]:
        return [as_released(release, 'stream', 'tail', 'stays.toml', 'log', '--oldest', '-n', '1') for release in RELEASES]

    with coalition.Agent(key=coalition.read_key('operator.key')) as agent:
        bond = agent.bind_file('new.toml')
        coalition.Transaction(bond).then(bond.surface('log')).append('Albatross').commit(PATIENCE)
    Path('stays.toml').write_text(Path('new.toml').read_text(encoding='utf-8').replace('\noperator', '\n# operator'), encoding='utf-8')
    assert all('Albatross' in out for _, out, _ in items())
    for name in OWNERS:
        checked('host', 'stop', name)
    start_all(OWNERS)
    rotate(OWNERS, 'north', '--component', 'berths', '--admit', key('cleo'), *OPERATOR, '-o', 'cleo')
    await_complete(*OWNERS)
    set_clock('clock', awake=23 * 3600)
    await_healthy('north')
    assert all('Albatross' in out for _, out, _ in items())
    keeper = next(name for name in OWNERS if len(own_status(name)['freed']) == 2)
    others = [name for name in OWNERS if name != keeper]
    for name in others:
        checked('host', 'stop', name)
    assert all('Albatross' in out for _, out, _ in items())  # one copy is enough
    start_all(others)
    set_clock('clock', awake=48 * 3600)
    until(lambda: all(len(own_status(name)['freed']) == 3 for name in OWNERS), 'the copy to go')


main([rotated, proofs, trust_files, freed, kept], go_on=True)
