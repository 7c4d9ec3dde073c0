"""Three owners with a map and some modules, for the tests of what nodes do by themselves in a rotation."""
import json
import re
from pathlib import Path

from hosts_bed import fix_writers
from live_bed import ask, checked, run
from rotation_bed import WAIT, key
from started_bed import address, agree, init, start, start_all
from tap import until

OWNERS = 'north', 'south', 'east'
OPERATOR = '--key', 'operator.key'
MAP = 'schema_version = 1\nkind = "organism"\nname = "berths"\nsurface = [{ kind = "map", name = "ships", layout = "u16>str" }]\n'


def found(*modules: str) -> None:
    init(*OWNERS)
    key('operator')
    hosts = '--hosts', *(f'{name}.host' for name in OWNERS)
    Path('map.toml').write_text(MAP, encoding='utf-8')
    checked('compose', 'organism', 'berths', 'map.toml', *OPERATOR, '--public', *hosts, '-o', 'berths.toml')
    fix_writers('berths.toml')
    checked('compose', 'coalition', 'harbour', 'berths.toml', *(f'--module={name}' for name in modules), *OPERATOR, *hosts, '-o', 'harbour.toml')
    start_all(OWNERS, 'harbour.toml', '--dir')
    checked('handshake', 'north', '-o', 'site')
    checked('put', 'site', '7', 'Albatross', '-c', 'berths', *OPERATOR, *WAIT)


def admitting(name: str) -> tuple[str, ...]:
    """The words of `rotate` for a new writer; the folder has its name."""
    return 'north', '-c', 'berths', '--admit', key(name), *OPERATOR, '-o', name


def adding(name: str, window: str) -> tuple[str, ...]:
    """The same for an organism that runs elsewhere."""
    Path(f'{name}.toml').write_text(MAP.replace('berths', name) + f'operator = "{key(name)}"\n', encoding='utf-8')
    return 'north', '--add', f'{name}={name}.toml', '--window', window, '--force', *OPERATOR, '-o', name


def propose(*words: str) -> str:
    """Returns the hash. On a busy machine, one short run may end before it has proposed."""
    def hashes() -> list[str]:
        status, out, err = run('rotate', *words, *(WAIT if '--detach' in words else ('--timeout', '2')))
        assert status == (0 if '--detach' in words else 3), (status, out, err)
        return re.findall('host agree NODE ([0-9a-f]{64})', out)
    return str(until(hashes, 'the proposal')[0])


def agreed(proposal: str, *owners: str) -> str:
    for name in owners or ('north', 'south'):
        agree(name, proposal)
    return proposal


def finish(*words: str) -> str:
    out: str = checked('rotate', *words, *WAIT)
    assert out.endswith('the rotation is complete\n'), out
    return out


def says(name: str, proposal: str, text: str) -> None:
    pattern = re.compile(f'{proposal[:16]}: .*{text}')
    until(lambda: any(pattern.search(log.read_text(encoding='utf-8')) for log in Path(name).glob('*.log')), f'{name} to say "{text}"')


def release(name: str, proposal: str) -> Path:
    return Path(name, 'releases', f'proposal-{proposal[:16]}', 'release.json')


def uses(writer: str, site: str = 'site') -> None:
    """The writer is admitted, and the first value is still there."""
    checked('put', site, '8', writer, '-c', 'berths', '--key', f'{writer}.key', *WAIT)
    assert checked('get', site, '7', '-c', 'berths', *WAIT) == 'Albatross\n'


def applies(name: str, *options: str) -> str:
    """A new host proposes itself."""
    checked('handshake', 'north', '-o', f'{name}-site', '--timeout', '3')
    proposal: str = ask('host', 'join', f'{name}-site', '--at', address(), '--name', name, '--dir', name, *options)['hash']
    start(name)
    return proposal


def has_hosts(*names: str) -> None:
    """Exactly these vote in the map and in the Atlas, and the last of them knows it too."""
    peers = {json.loads(checked('key', 'show', f'{name}/node.key', '--json'))['peer'] for name in names}

    def vote() -> bool:
        answers = [run('committee', where, '-c', component, '--timeout', '2') for where in (names[0], names[-1]) for component in ('atlas', 'berths')]
        return all(status == 0 and set(re.findall(r'([0-9a-f]{64}) +voter', out)) == peers for status, out, _ in answers)
    until(vote, f'the votes of {names}')


def problems(name: str) -> list[str]:
    return [line for line in run('doctor', name).out.splitlines() if line.startswith('problem') or 'retired' in line]
