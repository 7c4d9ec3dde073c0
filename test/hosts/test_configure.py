#!/usr/bin/env python3
"""`coalition host` and `coalition page` on files alone. Speaks TAP."""
import subprocess
import time
import tomllib
from pathlib import Path

import program
from frame import PROGRAM, ROOT, Missing, facts, main, refused, write

HERE = ('--dir', '.')
MEMBER = 'a71b4ac5e3a926cd45cb00def14e609493a5fc8af3ea775f882cb5c47cb1eb06@127.0.0.1:7701'
FEEDER = 'd6e5326b819a14fb416c70a21350cf891cb3a7ab8f7008902d749b3f8590c382@127.0.0.1:7710'
CONFIGURE = ('host', 'configure', 'superchain.toml', *HERE)


def contact(folder, address):
    return facts('host', 'init', address, *HERE, cwd=folder)['contact']


def examples(folder, member=MEMBER, feeder=FEEDER):
    for name in ('superchain.toml', 'price-feed.toml'):
        write(folder, name, Path(ROOT, 'examples', name).read_text().replace(MEMBER, member).replace(FEEDER, feeder))


def init(folder):
    """init keeps the key that it made, and adds the default port"""
    peer, _, address = contact(folder, 'a.example').partition('@')
    assert address == 'a.example:7700'
    assert contact(folder, '[::1]') == f'{peer}@[::1]:7700'
    assert contact(folder, 'a.example:81') == f'{peer}@a.example:81'
    assert facts('host', *HERE, '--http', 81, 'init', 'a.example', cwd=folder)['peer'] == peer
    refused(2, 'did you mean', 'host', *HERE, 'int', 'a.example', cwd=folder)
    refused(2, 'a.example:http', 'host', 'init', 'a.example:http', *HERE, cwd=folder)
    refused(2, '--name', 'host', 'init', 'a.example', '--name', 'a=b', '--dir', 'new', cwd=folder)
    assert not Path(folder, 'new').exists()
    named = facts('host', 'init', 'wss://a.example/link', '--name', 'north', '--dir', 'new', cwd=folder)
    assert named['contact'] == f'north={named["peer"]}@wss://a.example/link', named
    assert Path(folder, 'new').stat().st_mode & 0o777 == 0o700
    refused(2, 'cannot create', 'host', 'init', 'a.example', '--dir', 'none/below', cwd=folder)


def configure(parent):
    """configure finds components, Deployments, settings and tickets, in a folder of any name"""
    folder = Path(parent, 'it\'s "höst" \\ 1').resolve()
    folder.mkdir()
    examples(folder, *[contact(folder, 'a.example:81')] * 2)
    for name in ('atlas.deployment', 'chronicle.settings.toml', 'b.ticket', 'a.ticket'):
        write(folder, name, '')
    said = facts(*CONFIGURE, 'price-feed.toml', '--source', 'price-feed.eur=exec:echo "a=b"', cwd=folder)
    assert said['components'] == 'atlas almanac chronicle compute randomness ticket_issuer price-feed.eur'.split()
    node = tomllib.loads((folder / 'node.toml').read_text())
    assert (node['listen'], node['advertise'], node['tickets']) == ('0.0.0.0:81', 'a.example:81', ['a.ticket', 'b.ticket'])
    assert node['components'][0]['deployment'] == f'{folder}/atlas.deployment'
    assert node['components'][2]['settings'] == 'chronicle.settings.toml'
    assert node['components'][-1] == {'file': f'{folder}/price-feed.toml', 'coalition': f'{folder}/superchain.toml',
                                      'source': 'exec:echo "a=b"'}
    assert (folder / node['releases']).is_dir() and not (folder / 'state').exists()


def relative(folder):
    """configure reads the settings in a relative --dir, and finds a Deployment that is named after its file"""
    Path(folder, 'h').mkdir()
    committee = f'committee = ["{contact(Path(folder, "h"), "a.example")}"]\n'
    write(folder, 'books.toml', committee + Path(ROOT, 'examples', 'superchain.ledger.toml').read_text())
    command = ('host', 'configure', 'books.toml', '--dir', 'h')
    refused(2, 'host configure', 'host', 'start', '--unsupervised', 'h', cwd=folder)
    write(folder, 'books.deployment', '')
    write(folder, 'h/books.settings.toml', 'unknown = 1')
    refused(2, 'h/books.settings.toml:1', *command, cwd=folder)
    write(folder, 'h/books.settings.toml', '')
    facts(*command, cwd=folder)
    books, = tomllib.loads(Path(folder, 'h', 'node.toml').read_text())['components']
    assert (books['settings'], Path(books['deployment']).name) == ('books.settings.toml', 'books.deployment')


def unhosted(folder):
    """configure warns of a module that only `up` would run"""
    write(folder, 'c.toml', 'schema_version = 1\ninstance_name = "c"\ncompute = { instance = "c", acl = [] }\n'
          f'atlas = {{ instance = "a", acl = [], committee = ["{contact(folder, "a.example")}"] }}\n')
    status, _, err = program.run('host', 'configure', 'c.toml', *HERE, cwd=folder)
    assert status == 0 and 'ships compute without a `committee`' in err, err


def mistakes(folder):
    """configure says what to do about each mistake, and keeps a node file that differs"""
    examples(folder)
    refused(2, 'host init', *CONFIGURE, cwd=folder)
    ours = contact(folder, 'a.example')
    refused(1, ours[:64], *CONFIGURE, cwd=folder)
    examples(folder, ours, contact(folder, 'a.example:81'))
    refused(2, 'one port', *CONFIGURE, cwd=folder)
    examples(folder, ours)
    refused(2, 'no such component', *CONFIGURE, '--join', 'atlass', cwd=folder)
    refused(2, 'no such component', *CONFIGURE, '--source', 'price-feed.eur=-', cwd=folder)
    assert facts(*CONFIGURE, cwd=folder) == facts(*CONFIGURE, cwd=folder)
    refused(1, '--force', *CONFIGURE, '--http', '81', cwd=folder)
    assert 'price-feed.eur' in facts(*CONFIGURE, '--join', 'price-feed.eur', '--force', cwd=folder)['components']
    refused(2, '--component', 'committee', 'superchain.toml', '--recover', cwd=folder)


def omissions(folder):
    """--found refuses a file that leaves its trust or its access to an omission, and takes one that states it"""
    def configure(name, address, hosts, lines):
        home = Path(folder, name)
        home.mkdir(0o700)
        ours = contact(home, address)
        committee = [ours, *(f'{n:02}{"05" * 31}@{address}:{n}' for n in range(1, hosts))]
        write(home, 'notes.toml', f'schema_version = 1\nkind = "organism"\nname = "notes"\ncommittee = {committee}\n{lines}\n'
                                  'surface = [{ kind = "map", name = "notes", layout = "str>str" }]\n')
        ran = program.run('host', 'configure', 'notes.toml', '--found', *HERE, cwd=home)
        assert (home / 'node.toml').exists() == (ran.status == 0), ran
        return ran

    def acl(clause, *more):
        return f'acl = [{{ require = "{clause}", peers = ["{MEMBER[:64]}"] }}, {", ".join(more)}]\n'

    majority, readers = 'trust = "majority"\n', '{ require = "readers" }'
    for n, (address, hosts, omits, why, states) in enumerate((
            ('127.0.0.1', 3, '', 'could forge data', 'trust = "all"'),
            ('127.0.0.1', 3, '', 'could forge data', majority),
            ('127.0.0.1', 5, majority, 'could show two histories', majority + 'quorum = "majority"'),
            ('127.0.0.1', 7, majority, 'could show two histories', majority + 'quorum = "two-thirds"'),
            ('a.example', 1, '', 'anybody could read and write', 'public = "write"'),
            ('a.example', 1, 'public = "read"', 'anybody could read and write', acl('listed', readers)),
            ('a.example', 1, acl('listed'), 'anybody could read;', acl('listed') + 'public = "read"'),
            ('a.example', 1, acl('peers', readers), 'each host could write', acl('listed', readers)))):
        ran = configure(f'omits-{n}', address, hosts, omits)
        assert ran.status == 2 and why in ran.err, (n, ran)
        assert (ran := configure(f'states-{n}', address, hosts, states)).status == 0, (n, ran)
    assert configure('local', '127.0.0.1', 2, '').status == 0
    assert tomllib.loads(Path(folder, 'local/node.toml').read_text())['listen'] == '127.0.0.1:7700'


def own_addresses(folder):
    """hosts of one machine listen at their own addresses, and on all only if the machine lacks theirs"""
    inside = 'unshare', '-rn', 'sh', '-c', 'ip link set lo up && ip address add 10.9.0.1/32 dev lo && exec "$@"', '-'
    if subprocess.run(['env', *inside, 'true'], capture_output=True, check=False).returncode != 0:
        raise Missing('needs a network namespace and ip')
    for address, listen in ('10.9.0.1', '10.9.0.1:7700'), ('10.9.0.2', '0.0.0.0:7700'), ('localhost', '127.0.0.1:7700'):
        examples(folder, contact(folder, address))
        subprocess.run([*inside, PROGRAM, *CONFIGURE, '--force'], cwd=folder, capture_output=True, check=True)
        assert tomllib.loads(Path(folder, 'node.toml').read_text())['listen'] == listen


def retried(folder):
    """a node file with which nothing was founded is replaced without --force, and kept aside"""
    write(folder, 'superchain.toml', 'schema_version = 1\ninstance_name = "c"\n'
          f'atlas = {{ instance = "a", acl = [], committee = ["{contact(folder, "127.0.0.1")}"] }}\n')
    facts(*CONFIGURE, '--found', cwd=folder)
    first = Path(folder, 'node.toml').read_text()
    facts(*CONFIGURE, '--found', '--http', '81', cwd=folder)
    assert Path(folder, 'node.toml.old').read_text() == first != Path(folder, 'node.toml').read_text()


def links(folder):
    """page prints a link to where the node listens"""
    examples(folder, contact(folder, 'a.example'))
    for http, url in {'81': '127.0.0.1:81', '0.0.0.0:81': '127.0.0.1:81', '[::]:81': '[::1]:81', 'a:81': 'a:81'}.items():
        facts(*CONFIGURE, '--http', http, '--force', cwd=folder)
        said = facts('page', folder)
        assert said['link'] == f'http://{url}/#token={said["token"]}', said
    before = int(time.time()) - 1
    said = facts('page', folder, '--url', 'https://proxy.example/a/', '--hours', 2)
    assert said['link'].startswith('https://proxy.example/a/#') and before <= said['expires_ms'] / 1000 - 7200 <= time.time()
    text = Path(folder, 'node.toml').read_text()
    assert facts('page', write(folder, 'n.toml', text.replace('"a:81"', '82')))['link'].startswith('http://127.0.0.1:82/')
    refused(2, 'up to 65535', 'page', write(folder, 'n.toml', text.replace('"a:81"', '65536')))
    refused(2, 'no node file', 'page', 'none', cwd=folder)


main(init, configure, relative, unhosted, mistakes, omissions, own_addresses, retried, links)
