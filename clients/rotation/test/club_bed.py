"""Users of club.py, for the tests of the ACL clause `map`."""
import json
import shutil
from pathlib import Path

from consent_bed import consent
from live_bed import ask, run
from rotation_bed import WAIT, key

OPERATOR = '--key', 'operator.key'
peers: dict[str, str] = {}


def prepare() -> None:
    shutil.copy(Path(__file__).with_name('club.py'), 'club.py')
    peers.update({name: key(name) for name in ('operator', 'ann', 'bob', 'cat')})


def call(site: str, who: str, operation: str, **arguments: str) -> object:
    return ask('call', site, operation, json.dumps(arguments), '--key', f'{who}.key', *WAIT).get('answer')


def visits(site: str, who: str) -> bool:
    status, _, err = run('call', site, 'visit', '--key', f'{who}.key', *WAIT)
    assert status == 0 or (status == 1 and 'not in the map users; ask somebody' in err and peers[who] in err), (who, status, err)
    return status == 0


def exercise(site: str) -> None:
    """Enrols Ann, who changes to Bob's key and is then expelled."""
    assert not visits(site, 'ann')
    call(site, 'operator', 'enrol', key=peers['ann'], name='ann')
    assert visits(site, 'ann')
    assert call(site, 'ann', 'change-key', key=peers['bob'], consent=consent(site, 'club', 'bob.key', 'KeyChange', peers['ann'])) == 'ann'
    assert visits(site, 'bob') and not visits(site, 'ann')
    call(site, 'operator', 'expel', key=peers['bob'])
    assert not visits(site, 'bob') and visits(site, 'operator')
