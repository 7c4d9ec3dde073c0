"""Three owners and a map, for the tests of listed writers."""
import json
from pathlib import Path

from hosts_bed import fix_writers
from live_bed import ask, checked, run
from rotation_bed import WAIT, key
from started_bed import agree, init, start_all

OWNERS = 'north', 'south', 'east'
OPERATOR = '--key', 'operator.key'
peers = {}


def found(*options):
    """Anybody may read it. Without --listed, only a rotation changes its writers."""
    init(*OWNERS)
    peers.update({name: key(name) for name in ('operator', 'heir', 'ann', 'bob', 'cat')})
    Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "berths"\n'
                                'surface = [{ kind = "map", name = "ships", layout = "u16>str" }]\n', encoding='utf-8')
    checked('compose', 'organism', 'berths', 'map.toml', *OPERATOR, '--admit', peers['ann'], '--public', *options,
            '--hosts', *(f'{name}.host' for name in OWNERS), '-o', 'berths.toml')
    if '--listed' not in options:
        fix_writers('berths.toml')
    start_all(OWNERS, 'berths.toml', '--dir')
    checked('handshake', 'north', '-o', 'site')
    assert writes('ann')


def writes(name, site='site'):
    status, _, err = run('put', site, '7', 'Albatross', '--key', f'{name}.key', *WAIT)
    assert status == 0 or (status == 1 and 'not among the writers' in err), (name, status, err)
    return status == 0


def propose(*words):
    return json.loads(checked(*words, '--detach', '--json', *WAIT))['text']


def change(*words):
    """North proposes, and South agrees."""
    agree('south', propose(*words))
    assert 'the change is complete' in checked(*words, *WAIT)


def listed(where):
    writers = ask('writers', where, *OPERATOR * (where == 'site'), *WAIT)['writers']
    return {name for name, peer in peers.items() if peer in writers}
