#!/usr/bin/env python3
"""Files that follow from other files: `coalition compose`, and a handshake in its file's place. Speaks TAP."""
import json
import shutil
import tomllib
from pathlib import Path

from frame import ROOT, facts, main, refused, run, write

PEER = '13aad82f1b006d9fa6cce864a1ebd63f2b82a001a8e36c6f0763f0b107ae5824'
ADDRESS = '0x' + '0' * 39 + '1'
READERS = {'require': 'readers'}
MAP = 'schema_version = 1\nkind = "organism"\nname = "x"\nsurface = [{ kind = "map", name = "m", layout = "peer>str" }]\n'
LISTED = {'require': 'listed', 'peers': [PEER]}


def lattices(folder, *names):
    for chain, name in enumerate(names, 1):
        facts('lattice', 'new', name, '--chain', chain, '--rpc', 'http://127.0.0.1:1', '--settlement', ADDRESS,
              '--proposer', ADDRESS, '-o', name, cwd=folder)
    return [f'{name}/lattice.toml' for name in names]


def composed(folder, *words):
    status, out, lines = run('compose', *words, cwd=folder)
    assert status == 0, (words, lines)
    return tomllib.loads(out) if out else None


def stable_id(name):
    return run('stable-id', name)[1].split()[0]


def of_lattices(folder):
    """a composite of lattices names each lattice and its organism, and a coalition lists them all"""
    files = lattices(folder, 'east', 'west')
    for kind, part in (('intents', 'unseal'), ('ledger', 'tally')):
        made = composed(folder, kind, kind, *files)
        assert made['content']['lattices'] == [stable_id('east'), stable_id('west')]
        assert [m['stable_id'] for m in made['content']['members']] == [stable_id(f'{n}.{part}') for n in ('east', 'west')]
        assert made['content']['members'][0]['operator'] == tomllib.loads(Path(folder, files[0]).read_text())['operator']
    composed(folder, 'ledger', 'our.ledger', *files, '-o', 'ledger.toml')
    refused(1, 'exists', 'compose', 'ledger', 'our.ledger', *files, '-o', 'ledger.toml', cwd=folder)
    composed(folder, 'coalition', 'both', *files, 'books=ledger.toml', '--set', 'atlas = { instance = "a", acl = [] }', '-o', 'c.toml')
    listed = tomllib.loads(Path(folder, 'c.toml').read_text())
    assert [m['config'] for m in listed['lattice']] == files and listed['organism'][0]['role'] == 'books'
    refused(2, 'FILE:LATTICE', 'lattice', 'slot', 'c.toml', cwd=folder)
    refused(2, 'it has: east, west', 'lattice', 'slot', 'c.toml', 'north', cwd=folder)
    assert facts('lattice', 'check', 'c.toml:west', cwd=folder)['organisms'] == facts('lattice', 'check', files[1], cwd=folder)['organisms']


def of_organisms(folder):
    """the examples of the services on the frame come out of their members' files; mistakes name the remedy"""
    for name in ('a', 'b'):
        write(folder, f'{name}.toml', f'schema_version = 1\nkind = "organism"\nname = "{name}"\n')
    refused(2, '--operator', 'compose', 'shards', 'x', 'a.toml', cwd=folder)
    refused(2, 'TYPE is one of coalition, ', 'compose', 'zipnet', 'x', 'a.toml', cwd=folder)
    refused(2, '--set', 'compose', 'correlate', 'x', 'a.toml', 'b.toml', '--operator', PEER, cwd=folder)
    made = composed(folder, 'reputation', 'x', 'a.toml', 'judge=b.toml', '--set', 'rule = "brier"', '--operator', PEER)
    assert [m.get('role') for m in made['content']['members']] == [None, 'judge']
    assert [(o['role'], o['stable_id']) for o in made['span']['organism']] == [(n, stable_id(n)) for n in 'ab']
    write(folder, 'c.toml', 'schema_version = 1\ninstance_name = "c"\nalmanac = { instance = "default", acl = [] }\n')
    made = composed(folder, 'shards', 'x', 'a.toml', 'b.toml', 'c.toml:almanac', '--operator', PEER)
    assert made['content']['clock']['cadence_ms'] == 1000 and len(made['span']['organism']) == 2


def operators(folder):
    """each member keeps its own operator, which the modules take from the coalition's file alone"""
    lattice, = lattices(folder, 'east')
    shutil.copy(Path(ROOT, 'examples', 'price-feed.toml'), folder)
    facts('handshake', 'price-feed.toml', '-o', 'site', cwd=folder)
    write(folder, 'a.toml', 'schema_version = 1\nkind = "organism"\nname = "a"\n')
    ours = facts('key', 'new', 'our.key', cwd=folder)['peer']
    for feed in ('price-feed.toml', 'site'):
        made = composed(folder, 'coalition', 'c', lattice, feed, 'a.toml', '--operator', ours)
        assert made['lattice'][0]['operator'] == tomllib.loads(Path(folder, lattice).read_text())['operator']
        assert [made['operator'], *(o.get('operator') for o in made['organism'])] == [ours, PEER, None]


def handshakes(folder):
    """a handshake stands for its file and as a member's config, and carries no path of its operator"""
    own = Path(folder, 'own')
    own.mkdir()
    lattice, = lattices(own, 'east')
    shutil.copy(Path(ROOT, 'examples', 'price-feed.toml'), own)
    for file in (lattice, 'price-feed.toml'):
        facts('handshake', file, '-o', '../' + Path(file).stem, cwd=own)
    composed(own, 'coalition', 'c', '../lattice/east.json', 'oracle=../price-feed', '-o', 'c.toml')
    facts('handshake', 'c.toml', '-o', '../site', cwd=own)
    frozen, checked = facts('freeze', 'c.toml', cwd=own), facts('lattice', 'check', lattice, cwd=own)
    shutil.rmtree(own)
    assert facts('freeze', 'site/c.json', cwd=folder) == frozen
    assert facts('lattice', 'check', 'lattice', cwd=folder) == checked
    assert facts('lattice', 'check', 'site', cwd=folder)['organisms'] == checked['organisms']
    text = Path(folder, 'site', 'c.json').read_text()
    assert folder not in text and len(json.loads(text)['files']) == 9
    refused(2, '.json', 'freeze', 'site/c.html', cwd=folder)
    refused(2, 'another coalition_id', 'freeze', write(folder, 'x.json', text.replace('role = \\"oracle', 'role = \\"other')))
    refused(2, 'carries no files', 'freeze', write(folder, 'x.json', json.dumps({**json.loads(text), 'files': []})))


def for_hosts(folder):
    """--hosts writes the committee, the trust that so many allow, and a closed ACL; mistakes name the remedy"""
    hosts = [write(folder, f'{name}.host', run('host', 'init', f'{name}.example', '--name', name, '--dir', name, cwd=folder)[1]) for name in 'abc']
    ours = facts('key', 'new', 'our.key', cwd=folder)['peer']
    head = 'schema_version = 1\nkind = "organism"\nname = "x"\ntrust = "majority" # why\n'
    write(folder, 'map.toml', head + 'surface = [{ kind = "map", name = "m", layout = "str>str" }]\n')
    organism = 'organism', 'notes', 'map.toml', '--key', 'our.key'
    for n, trust in (1, None), (2, None), (3, 'majority'):
        made = composed(folder, *organism, '--hosts', *hosts[:n], '--admit', PEER)
        assert (made['name'], made['operator'], len(made['committee']), made.get('trust')) == ('notes', ours, n, trust)
        assert made['acl'] == [{'require': 'listed', 'peers': [ours, PEER]}, READERS] and made['committee'][0].startswith('a=')
    assert composed(folder, *organism, '--hosts', *hosts, '--admit', 'all')['acl'] == []
    plain, raised = (composed(folder, *organism, '--hosts', *hosts, *more) for more in ((), ('--quorum', 'two-thirds')))
    assert 'quorum' not in plain and raised == {**plain, 'quorum': 'two-thirds'}, raised
    for mistake in ('--quorum', 'half', '--hosts', *hosts), ('--quorum', 'two-thirds'):
        assert run('compose', *organism, *mistake, cwd=folder)[0] == 2
    # A committee that took its trust later has such a file. The new one must have it from its founding.
    used = write(folder, 'used.toml', 'trust_since = 3\nquorum = "two-thirds"\n' + Path(folder, 'map.toml').read_text())
    for n, expected in (3, {'trust': 'majority', 'quorum': 'two-thirds'}), (2, {}):
        made = composed(folder, 'organism', 'notes', used, '--key', 'our.key', '--hosts', *hosts[:n])
        assert {key: made[key] for key in ('trust', 'trust_since', 'quorum') if key in made} == expected, made
    said = [run('compose', *organism[:3], '--operator', peer, '--admit', 'all', '--hosts', *hosts[:2], '-o', f'{peer}.toml', cwd=folder)[1]
            for peer in (ours, PEER)]
    assert 'stops while either host is down' in said[0] and said[0].splitlines()[1] != said[1].splitlines()[1], said
    own = write(folder, 'own.toml', 'acl = [{ require = "readers" }]\npublic = "write"\n' + Path(folder, 'map.toml').read_text())
    assert composed(folder, 'organism', 'n', own, '--key', 'our.key', '--hosts', *hosts)['acl'] == [{'require': 'readers'}]
    made = composed(folder, 'coalition', 'c', '--module', 'almanac', '--module', 'chronicle', '--set', 'almanac.cadence_ms = 500',
                    '--key', 'our.key', '--hosts', *hosts)
    assert made['almanac']['cadence_ms'] == 500 and made['chronicle']['acl'] == [{'require': 'peers', 'peers': [ours]}]
    for part, words in (('`acl` of its own', ('organism', 'n', own, '--admit', PEER)),
                        ('--key FILE', ('coalition', 'c', '--module', 'atlas', '--hosts', *hosts)),
                        ('expected atlas', ('coalition', 'c', '--module', 'atlass', '--key', 'our.key')),
                        ('named twice', (*organism, '--hosts', hosts[0], hosts[0])),
                        ('another port', (*organism, '--hosts', hosts[0], f'{PEER}@a.example:7700')),
                        ('is empty', (*organism, '--hosts', write(folder, 'empty.host', ''))),
                        ('takes no members', (*organism[:3], own))):
        refused(2, part, 'compose', *words, cwd=folder)
    line = Path(hosts[0]).read_text()
    Path(hosts[0]).write_text(line, encoding='utf-8-sig')
    assert composed(folder, *organism, '--hosts', hosts[0])['committee'] == [line.strip()]
    Path(hosts[0]).write_text(line, encoding='utf-16')
    refused(2, 'UTF-16', 'compose', *organism, '--hosts', hosts[0], cwd=folder)
    status, _, lines = run('compose', *organism, '--hosts', 'our.key', cwd=folder)
    assert status == 2 and Path(folder, 'our.key').read_text().split()[-1] not in lines[0]


def time_limits(folder):
    """on real hosts, a board or workspace must state when it accepts and deletes"""
    real, local = (write(folder, f'{name}.host', run('host', 'init', at, '--name', name, '--dir', name, cwd=folder)[1])
                   for name, at in (('real', 'real.example'), ('local', '127.0.0.1')))
    for service, keys in ('board', ['review', 'keep']), ('workspace', ['keep']):
        text = run('services', service, '--example')[1]
        words = 'organism', 'n', 'draft.toml', '--operator', PEER, '--hosts'
        for key in keys:
            write(folder, 'draft.toml', text)
            refused(2, f'state `{key}`', 'compose', *words, real, cwd=folder)
            assert key not in composed(folder, *words, local)['content']
            text += f'{key} = "7d"\n'
        write(folder, 'draft.toml', text)
        assert composed(folder, *words, real)['content']['keep'] == '7d'


def hosts_at(n, place='{}.example:7700'):
    return '--operator', PEER, '--hosts', *(f'{i:02}{"05" * 31}@{place.format(i)}' for i in range(1, n + 1))


def map_with(folder, lines=''):
    return 'organism', 'notes', write(folder, 'base.toml', lines + MAP)


def quorums(folder):
    """two thirds sign from four hosts on, unless --quorum or the author's file says otherwise"""
    def trust(table):
        return table.get('trust'), table.get('quorum')

    for n, option, expected in ((2, (), (None, None)), (3, (), ('majority', None)), *((n, (), ('majority', 'two-thirds')) for n in (4, 5, 7)),
                                (2, ('--quorum', 'majority'), (None, None)), (3, ('--quorum', 'majority'), ('majority', 'majority')),
                                (5, ('--quorum', 'majority'), ('majority', 'majority'))):
        assert trust(composed(folder, *map_with(folder), *option, *hosts_at(n))) == expected, (n, option)
        assert trust(composed(folder, 'coalition', 'c', '-m', 'atlas', *option, *hosts_at(n))['atlas']) == expected, (n, option)
    for lines, stated in ('trust = "all"\n', ('all', None)), ('trust = "majority"\nquorum = "majority"\n', ('majority', 'majority')):
        assert trust(composed(folder, *map_with(folder, lines), *hosts_at(5))) == stated
        assert trust(composed(folder, *map_with(folder, lines), '--quorum', 'two-thirds', *hosts_at(5))) == ('majority', 'two-thirds')


def access(folder):
    """an organism is closed unless an option or its author's file opens it, the option decides, and the report says so"""
    read, written = 'public = "read"\n', 'public = "write"\n'
    for n, (lines, options, acl, public) in enumerate((
            ('', (), [LISTED, READERS], None),
            ('', ('--public',), [LISTED], 'read'),
            ('', ('--admit', 'all'), [], 'write'),
            (read, (), [LISTED], 'read'),
            (read, ('--readers',), [LISTED, READERS], None),
            (written, (), [], 'write'),
            (written, ('--listed',), [LISTED], 'read'),
            (written, ('--admit', PEER), [LISTED], 'read'),
            (written, ('--readers',), [LISTED, READERS], None))):
        status, said, errors = run('compose', *map_with(folder, lines), *options, *hosts_at(3), '-o', f'{n}.toml', cwd=folder)
        assert status == 0, (lines, options, errors)
        made = tomllib.loads(Path(folder, f'{n}.toml').read_text())
        assert (made['acl'], made.get('public')) == (acl, public), (lines, options, made)
        assert f'Who may read it: {"anybody" if public else "only the listed keys, and the hosts"}.' in said, said
        assert f'Who may write to it: {"only the listed keys" if acl else "anybody"}.' in said, said
    assert composed(folder, *map_with(folder), *hosts_at(3, '127.0.0.1:{}'))['acl'] == [LISTED, READERS]
    assert composed(folder, *map_with(folder), '--admit-map', 'm', *hosts_at(3))['acl'] == [LISTED, {'require': 'map', 'name': 'm'}, READERS]
    assert not {'acl', 'public'} & composed(folder, *map_with(folder)).keys()
    for options in ('--public', '--readers'), ('--admit', 'all', '--readers'), ('--admit', 'all', '--listed'):
        status, out, errors = run('compose', *map_with(folder), *options, *hosts_at(3), cwd=folder)
        assert (status, out) == (2, '') and 'exclude each other' in errors[0], errors


def own_acl(folder):
    """an author's own `acl` stays, but is refused for hosts that others reach if it leaves access to an omission"""
    listed = f'acl = [{{ require = "listed", peers = ["{PEER}"] }}]\n'
    for lines, part in (('acl = [{ require = "readers" }]\n', 'anybody could read and write'), (listed, 'anybody could read;'),
                        (listed.replace('listed', 'peers'), 'each host could write')):
        refused(2, part, 'compose', *map_with(folder, lines), *hosts_at(3), cwd=folder)
        assert composed(folder, *map_with(folder, lines), *hosts_at(3, '127.0.0.1:{}'))['acl'] == tomllib.loads(lines)['acl']
    made = composed(folder, *map_with(folder, listed), '--public', *hosts_at(3))
    assert (made['acl'], made['public']) == ([LISTED], 'read'), made
    refused(2, '`acl` of its own', 'compose', *map_with(folder, listed), '--readers', *hosts_at(3), cwd=folder)


def modules(folder):
    """anybody may read a module, unless --readers closes it"""
    peers = {'require': 'peers', 'peers': [PEER]}
    for options, expected in ((), ([peers], 'read')), (('--readers',), ([peers, READERS], None)), (('--admit', 'all'), ([], 'write')):
        made = composed(folder, 'coalition', 'c', '-m', 'atlas', '-m', 'chronicle', *options, *hosts_at(3))
        assert [(made[name]['acl'], made[name].get('public')) for name in ('atlas', 'chronicle')] == [expected] * 2, made
    for option in '--readers', '--public':
        status, _, errors = run('compose', 'coalition', 'c', 'base.toml', option, '--operator', PEER, cwd=folder)
        assert status == 2 and 'give it to `compose organism`' in errors[0], errors


def old_words(folder):
    """the tables [[confluence]] and [[citizen]] are mapped to ours"""
    for word in ('confluence', 'citizens'):
        refused(2, '[[organism]]', 'freeze', write(folder, 'c.toml', f'schema_version = 1\ninstance_name = "c"\n[[{word}]]\n'))


if __name__ == '__main__':
    main(of_lattices, of_organisms, operators, handshakes, for_hosts, time_limits, quorums, access, own_acl, modules, old_words)
