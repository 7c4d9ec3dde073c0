"""One host under `host start`, with an issuer and an Atlas that requires its tickets. The cases build on each other."""
import json
import os
import tomllib
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import WAIT, key
from started_bed import agree, init, main, start
from tap import until


def renewal() -> None:
    """the host renews its ticket, and then the renewed one"""
    committee = f'committee = {json.dumps(init("north"))}\n'
    Path('harbour.toml').write_text(f'schema_version = 1\ninstance_name = "harbour"\n[ticket_issuer]\nname = "gate"\nacl = []\n{committee}'
                                    f'[atlas]\ninstance = "a"\nacl = [{{ require = "own-issuer" }}]\n{committee}', encoding='utf-8')
    ticket, peer = Path('north/node.ticket'), ask('key', 'show', 'north/node.key')['peer']
    checked('tickets', 'issue', 'harbour.toml', '--key', 'north/node.key', '--scope', 'read write', '--sub', peer, '--aud', 'atlas', '--seconds', '2', '-o', ticket)
    seen = {ticket.read_bytes()}
    start('harbour.toml', '--dir', 'north')

    def renewed_twice() -> bool:
        seen.add(ticket.read_bytes())
        return len(seen) > 2
    until(renewed_twice, 'two renewals')


def settings(name: str) -> dict[str, str]:
    return tomllib.loads(Path(name, 'node.toml').read_text(encoding='utf-8'))


def supervisor(name: str) -> int:
    return int(json.loads(start(name, '--json'))['pid'])


def configured_again() -> None:
    """`host configure --force` keeps the HTTP port, and `host start` then restarts the node once"""
    before, first = settings('north'), supervisor('north')
    checked('host', 'configure', 'harbour.toml', '--dir', 'north', '--listen', before['listen'], '--force')
    assert settings('north')['http'] == before['http']
    second = supervisor('north')
    assert second != first and supervisor('north') == second


def foreign_file() -> None:
    """root neither takes over another user's node file, nor restarts that node as root"""
    file, first = Path('north/node.toml'), supervisor('north')
    before = file.read_bytes()
    os.chown(file, 1, -1)
    for command, value in ('budget', '64'), ('origins', 'https://app.example'):
        ran = run('host', command, 'north', value)
        assert (ran.status, file.stat().st_uid) == (2, 1) and 'belongs to another user' in ran.err, (ran, file.stat().st_uid)
    os.chown(file, 0, -1)
    assert file.read_bytes() == before and supervisor('north') == first
    checked('host', 'budget', 'north', '64')
    assert supervisor('north') != first


def joined_while_running() -> None:
    """after `host join --force` on a running node, `host start` makes it propose itself"""
    init('south')
    key('south')
    Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "berths"\n'
                                'surface = [{ kind = "map", name = "ships", layout = "str>str" }]\n', encoding='utf-8')
    checked('compose', 'organism', 'berths', 'map.toml', '--key', 'south.key', '--hosts', 'south.host', '-o', 'berths.toml')
    start('berths.toml', '--dir', 'south', '--wait')
    joining = ask('host', 'join', 'berths.toml', '--at', settings('north')['listen'], '--name', 'north', '--dir', 'north', '--force', *WAIT)
    assert 'berths' in start('north')
    agree('south', joining['hash'])
    start('north', '--wait')


main([renewal, configured_again, *([foreign_file] if os.geteuid() == 0 else []), joined_while_running])
