"""A coalition gains a member, and so a new ticket root. A member that requires its tickets moves there with its data.

North operates the coalition, and South the member. The cases build on each other.
"""
import json
from pathlib import Path

from live_bed import ask, checked
from started_bed import init, main, rotate, start_all
from rotation_bed import WAIT, edit, fails, key, member

OWNERS = 'north', 'south', 'east'
MAP = 'surface = [{ kind = "map", name = "ships", layout = "str>str" }]\n'
roots = []


def write(path, text):
    Path(path).write_text('schema_version = 1\n' + text, encoding='utf-8')


def guest(*tickets):
    return '--key', 'guest.key', *(f'--ticket={ticket}' for ticket in tickets), *WAIT


def founding():
    """the hosts get tickets and found the member, to which an integrator writes"""
    contacts = init(*OWNERS)
    committee = f'committee = {json.dumps(contacts)}\n'
    hosts = f'{committee}trust = "majority"\n'
    peers = [ask('key', 'show', f'{name}/node.key')['peer'] for name in OWNERS] + [key('guest')]
    head = f'kind = "organism"\nname = "berths"\noperator = "{key("south")}"\n{hosts}{MAP}'
    write('berths.toml', head)
    write('harbour.toml', f'instance_name = "harbour"\noperator = "{key("north")}"\n{member("berths", "berths.toml")}'
          f'[atlas]\ninstance = "a"\n{hosts}[chronicle]\ninstance = "c"\n{hosts}'
          f'[ticket_issuer]\nname = "gate"\nacl = [{{ require = "peers", peers = {json.dumps(peers)} }}]\n{committee}')
    roots.append(ask('freeze', 'harbour.toml')['tickets_root'])
    write('berths.toml', f'{head}acl = [{{ require = "issuer", root = "{roots[0]}", committee = {json.dumps(contacts)} }}]\n')
    start_all(OWNERS, 'harbour.toml', '--dir')
    for name, peer in zip(OWNERS, peers):
        checked('tickets', 'request', 'harbour.toml', '--key', 'north.key', '--scope', 'read write', '--sub', peer, '--aud', 'berths', '-o', f'{name}/berths.ticket', *WAIT)
    start_all(OWNERS, 'harbour.toml', '--force', '--dir')
    checked('committee', 'harbour.toml', '--wait', *WAIT)
    checked('tickets', 'request', 'harbour.toml', '--key', 'guest.key', '--aud', 'berths', '-o', 'old.ticket', *WAIT)
    checked('put', 'berths.toml', '7', 'Albatross', *guest('old.ticket'))


def new_root():
    """the coalition rotates, and says that the member still names the old root, under which it goes on"""
    write('tides.toml', f'kind = "organism"\nname = "tides"\noperator = "{key("tides")}"\n{MAP}')
    checked('handshake', 'tides.toml', '-o', 'tides')
    said = rotate(OWNERS, 'north', '--add', 'tides=tides', '--key', 'north.key', '-o', 'june', '--window', '0', '--force')
    roots.append(ask('freeze', 'june/new/coalition.toml')['tickets_root'])
    assert roots[0] != roots[1]
    assert 'berths still requires tickets of the old root' in said and roots[1] in said, said
    checked('put', 'berths.toml', '8', 'Petrel', *guest('old.ticket'))


def member_moves():
    """the member's operator moves it to the new root; the hosts have their tickets without a copy"""
    edit('berths.toml', 'july.toml', tuple(roots))
    rotate(OWNERS, 'berths.toml', 'july.toml', '--propose', '--key', 'south.key', '-o', 'july')
    checked('committee', 'south', '--wait', *WAIT)


def integrator():
    """the integrator goes on with the old file and a reissued or new ticket; the old ticket is refused"""
    reissued = next(Path('june/tickets', ask('key', 'show', 'guest.key')['peer']).iterdir())
    checked('put', 'berths.toml', '9', 'Skua', *guest('old.ticket', reissued))
    fails(1, 'RecogniseIssuer', 'put', 'berths.toml', '10', 'Gull', *guest('old.ticket'))
    checked('handshake', 'north', '-o', 'site')
    checked('tickets', 'request', 'site', '--key', 'guest.key', '--aud', 'berths', '-o', 'new.ticket', *WAIT)
    checked('put', 'berths.toml', '10', 'Tern', *guest('new.ticket'))
    assert {e['value'] for e in ask('get', 'july.toml', *WAIT)['entries']} == {'Albatross', 'Petrel', 'Skua', 'Tern'}


def restart():
    """the hosts have the new tickets after a restart"""
    for name in OWNERS:
        checked('host', 'stop', name)
    start_all(OWNERS)
    checked('put', 'july.toml', '11', 'Gull', *guest('new.ticket'))


main([founding, new_root, member_moves, integrator, restart])
