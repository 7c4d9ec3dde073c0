"""North adds organisms that East has composed for the coalition's own hosts. The cases build on each other."""
import contextlib
import json
import os
from pathlib import Path

import wasm_bed
from hosts_bed import fix_writers
from live_bed import ask, checked
from proposals_bed import propose
from rotation_bed import WAIT, edit, fails, key
from service_bed import need_python_library
from started_bed import agree, init, main, rotate, start_all
from tap import until

OWNERS = 'north', 'south', 'east'
HOSTS = '--hosts', *(f'{name}.host' for name in OWNERS)
PLEDGES, TIDES = (('--program', f'{name}/{name}.py') for name in ('pledges', 'tides'))
AS_EAST = '--key', 'east.key', *WAIT


def change(folder: str, *words: str) -> tuple[str, ...]:
    return 'north', *words, '--key', 'north.key', '-o', folder, '--window', '0', '--force'


def released(owner: str, proposal: str) -> int:
    """Waits until the owner's node has finished the rotation, and counts the organisms of its release."""
    until(lambda: ask('host', 'agree', owner, proposal, '--list')['proposals'][0]['ended'], f'{owner} to finish')
    manifest = json.loads(Path(f'{owner}/releases/proposal-{proposal[:16]}/release.json').read_bytes())
    return sum(not entry.get('component') for entry in manifest['components'])


def founding() -> None:
    """three hosts run an Atlas and a Python organism"""
    init(*OWNERS)
    key('north')
    key('east')
    Path('berths').write_text('schema_version = 1\nkind = "organism"\nname = "berths"\n'
                              'surface = [{ kind = "map", name = "ships", layout = "str>str" }]\n', encoding='utf-8')
    for name in 'pledges', 'tides':
        checked('new', 'organism', name, '--lang', 'python')
    for name in 'pledges', 'tides', 'berths':
        checked('compose', 'organism', name, f'./{name}', '--key', 'east.key', '--public', *HOSTS, '-o', f'{name}.toml')
    fix_writers('tides.toml')
    checked('compose', 'coalition', 'harbour', 'pledges.toml', '--module', 'atlas', '--key', 'north.key', *HOSTS, '-o', 'harbour.toml')
    start_all(OWNERS, 'harbour.toml', '--wait', *PLEDGES, '--dir')


def built_in() -> None:
    """a quorum founds a map; a node whose owner was not told that it would run, as by release 0.5.0, only lists it"""
    words = change('june', '--add', 'berths=berths.toml')
    proposal = propose(*words)
    for owner in OWNERS:
        assert 'berths will RUN on your node' in agree(owner, proposal)
    next(Path('east/releases').glob('.agreed-*')).unlink()
    checked('rotate', *words, *WAIT)
    checked('put', 'berths.toml', '7', 'Albatross', *AS_EAST)
    assert [released(owner, proposal) for owner in OWNERS] == [1, 1, 0]


def native() -> None:
    """each owner must name all scripts, and one who agrees after the rotation gets a seat too"""
    words = change('july', '--add', 'tides=tides.toml', '--remove', 'berths')
    proposal, before = propose(*words), Path('north/node.toml').read_bytes()
    assert 'tides will NOT run' in checked('host', 'agree', 'north', proposal)
    fails(1, 'also runs pledges', 'host', 'agree', 'north', proposal, *TIDES)
    Path('north/node.toml').write_bytes(before.replace(b'program =', b'# program ='))
    with contextlib.chdir('tides'):  # this project's program then runs the command, although nobody has named it
        assert 'tides will NOT run' in checked('host', 'agree', '../north', proposal)
    Path('north/node.toml').write_bytes(before)
    if os.geteuid() == 0:
        os.chown('north/node.toml', 1, -1)
        fails(1, 'only the owner', 'host', 'agree', 'north', proposal, *PLEDGES, *TIDES)
        os.chown('north/node.toml', 0, -1)
    for option in '--list', '--refuse':
        checked('host', 'agree', 'north', proposal, option, *PLEDGES, *TIDES)
    assert Path('north/node.toml').read_bytes() == before and not list(Path('north/releases').glob(f'.agreed-{proposal}*'))
    for owner in 'north', 'south':
        assert "becomes your node's own program" in checked('host', 'agree', owner, proposal, *PLEDGES, *TIDES)
    checked('rotate', *words, *WAIT)
    checked('call', 'tides.toml', 'add', '{"name": "ann", "amount": 5}', *AS_EAST)
    checked('host', 'agree', 'east', proposal, *PLEDGES, *TIDES)
    checked('committee', 'tides.toml', '--wait', *WAIT)


def namesake() -> None:
    """listing another deployment of an organism that the node runs does not replace it"""
    edit('berths.toml', 'other.toml', (ask('key', 'show', 'east.key')['peer'], key('other')))
    words = change('august', '--add', 'berths=other.toml')
    proposal = propose(*words)
    for owner in 'north', 'south':
        assert 'will RUN' not in agree(owner, proposal)
    checked('rotate', *words, *WAIT)
    assert released('north', proposal) == 0


def moved() -> None:
    """an organism whose file names later hosts has run already, so its first hosts do not found it again"""
    checked('compose', 'organism', 'quays', './berths', '--key', 'east.key', *HOSTS, '-o', 'quays.toml')
    edit('quays.toml', 'moved.toml', ('kind = "organism"', f'kind = "organism"\npeers = ["{key("later")}@127.0.0.1:1"]'))
    words = change('moved', '--add', 'quays=moved.toml')
    proposal = propose(*words)
    for owner in 'north', 'south':
        assert 'will RUN' not in agree(owner, proposal)
    checked('rotate', *words, *WAIT)
    assert released('north', proposal) == 0


def module() -> None:
    """the owners see an added WebAssembly module, which then runs"""
    Path('poll.wasm').write_bytes(wasm_bed.counter(step=3))
    checked('compose', 'organism', 'poll', 'poll.wasm', '--key', 'east.key', *HOSTS, '-o', 'poll.toml')
    words = change('october', '--add', 'poll=poll.toml')
    proposal = propose(*words)
    assert 'poll will NOT run' in agree('north', proposal)
    for owner in 'north', 'south':
        shown = checked('host', 'agree', owner, proposal, '--program', 'poll.wasm')
        assert all(part in shown for part in ('would run this WebAssembly module', 'fuel is not fixed', 'up to 15 s')), shown
    checked('rotate', *words, *WAIT)
    assert checked('call', 'poll.toml', 'add', *AS_EAST).strip() == '3'


def later() -> None:
    """the added organisms keep their data through a restart and a rotation of their own, and can be backed up"""
    for owner in OWNERS:
        checked('host', 'stop', owner)
    start_all(OWNERS)
    assert 'Albatross' in checked('get', 'berths.toml', '7', *WAIT)
    rotate(OWNERS, 'north', '--component', 'tides', '--admit', key('guest'), '--key', 'east.key', '-o', 'september')
    checked('call', 'tides.toml', 'add', '{"name": "ann", "amount": 2}', '--key', 'guest.key', *WAIT)
    assert checked('call', 'september/handshake', 'total', '{"name": "ann"}', *WAIT).strip() == '7'
    checked('backup', 'north', '-o', 'saved')
    assert len(list(Path('saved').rglob('*.added'))) == 2


def window() -> None:
    """nothing is founded while the rotation can still be withdrawn"""
    checked('compose', 'organism', 'docks', './berths', '--key', 'east.key', *HOSTS, '-o', 'docks.toml')
    words = *change('november', '--add', 'docks=docks.toml'), '--window', '1d'
    proposal = propose(*words)
    for owner in 'north', 'south':
        assert 'will RUN' in agree(owner, proposal)
    fails(3, 'the window is open', 'rotate', *words, *WAIT)
    assert '.added' not in Path(f'north/releases/proposal-{proposal[:16]}/release.json').read_text(encoding='utf-8')


need_python_library()
main([founding, built_in, native, namesake, moved, later, *([module] if wasm_bed.ENGINE else []), window])
