"""An organism has run on three hosts, two of which have since been erased. Then a coalition adds its first file."""
import shutil
from pathlib import Path

from live_bed import checked, run
from proposals_bed import MAP, OPERATOR, OWNERS, agreed, finish, propose, says
from rotation_bed import WAIT, key
from started_bed import init, main, start_all


def not_founded() -> None:
    """the erased hosts are a quorum, but find the third one's log and start no second history"""
    contacts = init(*OWNERS)
    key('operator')
    hosts = '--hosts', *(f'{name}.host' for name in OWNERS)
    Path('map.toml').write_text(MAP, encoding='utf-8')
    for name in 'berths', 'quays':
        checked('compose', 'organism', name, 'map.toml', *OPERATOR, *hosts, '-o', f'{name}.toml')
    checked('compose', 'coalition', 'harbour', 'berths.toml', '--module', 'atlas', *OPERATOR, *hosts, '-o', 'harbour.toml')
    start_all(OWNERS, 'quays.toml', '--wait', '--dir')
    checked('put', 'quays.toml', '7', 'Albatross', *OPERATOR, *WAIT)
    for name, contact in zip(OWNERS, contacts):
        checked('host', 'stop', name)
        if name != 'east':
            shutil.rmtree(f'{name}/state')
        checked('host', 'configure', 'harbour.toml', *(['quays.toml'] if name == 'east' else []), '--dir', name,
                '--listen', contact.split('@')[1], '--found', '--force')
    start_all(OWNERS)
    checked('committee', 'harbour.toml', '--wait', *WAIT)

    words = 'harbour.toml', '--add', 'quays=quays.toml', '--window', '0', *OPERATOR, '-o', 'june'
    proposal = agreed(propose(*words))
    finish(*words)
    says('north', proposal, 'the rotation is complete')
    assert list(Path('north/releases').glob('*/*.added'))
    assert run('put', 'quays.toml', '7', 'Petrel', *OPERATOR, '--timeout', '6').status == 3


main([not_founded])
