"""One node runs the Python scripts of two authors. The cases build on each other."""
from pathlib import Path

from live_bed import checked, run
from rotation_bed import WAIT, edit, fails, key
from service_bed import need_python_library
from started_bed import init, main, start

NAMES = 'pledges', 'tides'
PLEDGES, TIDES = (('--program', f'{name}/{name}.py') for name in NAMES)


def digest(*words: str) -> str:
    return str(next(line for line in start(*words).splitlines() if line.endswith('  program')))


def both_run() -> None:
    """both organisms take commands, and keep them through a restart and a backup that name no program"""
    init('north')
    key('north')
    hosts = '--key', 'north.key', '--hosts', 'north.host'
    for name in NAMES:
        checked('new', 'organism', name, '--lang', 'python')
        checked('compose', 'organism', name, f'./{name}', '--public', *hosts, '-o', f'{name}.toml')
    checked('compose', 'coalition', 'harbour', 'pledges.toml', 'tides.toml', '--module', 'atlas', *hosts, '-o', 'harbour.toml')
    start('harbour.toml', '--dir', 'north', '--wait', *PLEDGES, *TIDES, *PLEDGES)
    for name in NAMES:
        checked('call', f'{name}.toml', 'add', f'{{"name": "ann", "amount": {len(name)}}}', '--key', 'north.key', *WAIT)
    checked('host', 'stop', 'north')
    start('north', '--wait')
    for name in NAMES:
        assert checked('call', f'{name}.toml', 'total', '{"name": "ann"}', *WAIT).strip() == str(len(name))
    checked('backup', 'north', '-o', 'saved')


def digests() -> None:
    """the digest ignores the order of the scripts, and covers the first one too"""
    first = digest('north')
    assert digest('north', *TIDES, *PLEDGES) == first
    edit(PLEDGES[1], PLEDGES[1], ('over the limit', 'too large'))
    assert digest('north', *PLEDGES, *TIDES) != first


def mistakes() -> None:
    """a script that is missing or runs nothing, a repeated type, and too many scripts are refused"""
    Path(TIDES[1]).rename('moved.py')
    for copy in Path('north').glob('programs/*/tides.py'):
        copy.unlink()
    fails(2, 'other scripts', 'backup', 'north', '-o', 'again')
    fails(2, 'no such file', 'services', *PLEDGES, *TIDES)
    edit('moved.py', TIDES[1])
    fails(2, 'tides', 'services', *TIDES, '--program', 'moved.py')
    Path('empty.py').touch()
    fails(2, 'empty.py ended without', 'services', *PLEDGES, '--program', 'empty.py')
    fails(2, 'at most 7', 'services', *(f'--program={i}.py' for i in range(8)))
    assert 'only Python scripts' in run('services', '--program', 'native', *TIDES).err


def namesakes() -> None:
    """each script imports from its own folder, and never gets the other author's module"""
    edit(TIDES[1], TIDES[1], ('from dataclasses', 'import rates\nfrom dataclasses'))
    Path('tides/rates.py').touch()
    checked('services', *PLEDGES, *TIDES)
    Path('pledges/rates.py').touch()
    fails(2, 'both the module rates', 'services', *PLEDGES, *TIDES)
    fails(2, 'both the module rates', 'services', *TIDES, *PLEDGES)


need_python_library()
main([both_run, digests, mistakes, namesakes])
