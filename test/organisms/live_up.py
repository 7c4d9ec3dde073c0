#!/usr/bin/env python3
"""`up`, `status` and `replay` with services that name each other.

  live_up.py PROGRAM

PROGRAM has the services of probe.c. Speaks TAP.
"""
import json
import os
import re
import tomllib
from http.client import HTTPConnection
from pathlib import Path

from frame import ROOT, facts, main, refused, run, until, write
from service_bed import Running, example

NOBODY = '11' * 32
WAIT = ('--timeout', 60)


def toml(path):
    return tomllib.loads(Path(path).read_text())


def fetch(url, target):
    connection = HTTPConnection(url.removeprefix('http://'), timeout=60)
    connection.request('GET', target)
    return connection.getresponse().read().decode()


def stable(name):
    return facts('stable-id', name)['stable_id']


def organism(folder, name, rest, peer=NOBODY):
    """An organism file with a committee of one."""
    return write(folder, name + '.toml', f'schema_version = 1\nkind = "organism"\nname = "{name}"\n'
                                         f'committee = ["{peer}@127.0.0.1:1"]\n{rest}')


def probe(folder, name, source=None, peer=NOBODY, head=''):
    write(folder, name + '.settings.toml', f'word = "{name}"\n')
    named = source and (f'source = {{ stable_id = "{stable(source)}", deployment = "{NOBODY}", '
                        f'operator = "{NOBODY}" }}\n')
    return organism(folder, name, f'{head}[content]\ntype = "probe"\n{named or ""}', peer)


def coalition(folder, rest):
    return write(folder, 'all.toml', f'schema_version = 1\ninstance_name = "all"\n{rest}')


def member(name, stable_id=None):
    return f'[[organism]]\nrole = "{name}"\nstable_id = "{stable_id or stable(name)}"\n'


def seat(folder, name):
    os.makedirs(os.path.join(folder, 'seats'), exist_ok=True)
    return facts('key', 'new', os.path.join(folder, 'seats', name + '.key'))['peer']


def oracle(folder):
    """an oracle finds its feed, goes on with another --source, and replays through snapshots"""
    parts = ('--with', example(folder, 'oracle'), '--with', example(folder, 'price-feed'))
    file = coalition(folder, member('oracle.example', facts('organism', parts[1])['stable_id']) +
                     member('price-feed.example') +
                     f'[atlas]\ninstance = "a"\ncommittee = ["{NOBODY}@127.0.0.1:1"]\n')
    for seq, price in enumerate(('1.10000', '1.20000'), 1):
        prices = write(folder, price, '')
        with Running(folder, file, *parts, '--source', f'price-feed.example=file:{prices}') as up:
            def published():
                with open(prices, 'a', encoding='utf-8') as f:
                    print(json.dumps({'pair': 'EUR/USD', 'price': price, 'time_ms': seq}), file=f)
                return price.replace('.', '') in run('get', up.file, '-c', 'oracle.example', '--map', 'latest')[1]
            until(published, f'the oracle to have {price}')
            tick = facts('get', up.file, '-c', 'oracle.example', '--stream', 'EUR/USD', '--oldest', '-n', 1, *WAIT)
            assert (tick['pair'], tick['price']) == ('EUR/USD', '1.10000'), tick
            assert tick == facts('get', up.organism('oracle.example'), '--stream', 'EUR/USD', '--oldest', '-n', 1, *WAIT)
            until(lambda: re.search(r'driver +observed [1-9]', run('status', '-v', up.file)[1]), 'its status')
    refused(2, 'service oracle, which takes no', 'put', up.organism('oracle.example'), '--map', 'latest', 'k', 'v')
    refused(2, '`coalition atlas publish`', 'del', up.file, '--component', 'atlas', 'k')
    source = toml(up.organism('oracle.example'))['content']['sources'][0]
    assert source['operator'] == toml(up.organism('price-feed.example'))['operator'] != toml(up.file)['operator']
    replayed = facts('replay', up.dir, '--snapshots')
    assert replayed['ok'] and len(replayed['replays']) == 5, replayed


def chain(folder):
    """deployments follow down a chain; seats keep their keys and share a process; settings reach drivers"""
    one, operator = seat(folder, 'one'), seat(folder, 'operator')
    watcher = seat(folder, 'watcher-1')
    write(folder, 'seats/one.b.settings.toml', 'word = "seated"\n')
    files = [probe(folder, 'c', 'b', one), '--with', probe(folder, 'b', 'a', one),
             '--with', probe(folder, 'a', None, one, f'operator = "{operator}"\n')]
    for options in ([], ['--http']):  # laid out, then taken over
        with Running(folder, *files, *options) as up:
            assert {m: e['peer'] for m, e in up.members.items()} == {'c-1': one, 'c.watcher-1': watcher}
            assert run('poke', up.organism('b'), *WAIT)[0] == 0
            until(lambda: 'watcher says b in c' in dict(up.logs())['c.watcher-1'], 'the watcher')
            until(lambda: 'stale: too late' in dict(up.logs())['c-1'], 'a driver to hear of its refusal')
            for started in up.members.values():
                assert ('http' in started) == bool(options)
                if options:
                    until(lambda: 'coalition_' in fetch(started['http'], '/metrics'), 'its metrics')
    assert re.findall(r'member says (\w+)', dict(up.logs())['c-1']) == ['c', 'seated', 'a'] * 2
    assert toml(up.organism('a'))['operator'] == operator
    for name, source in ('ba', 'cb'):
        ids = facts('organism', up.organism(source))
        assert toml(up.organism(name))['content']['source'] == {
            'stable_id': ids['stable_id'], 'deployment': ids['organism_id'],
            'operator': toml(up.organism(source))['operator']}
    assert facts('replay', up.dir)['ok']
    refused(1, 'has another result after a snapshot', 'replay', up.dir, '--snapshots')


def refusals(folder):
    """a circle, a pin and missing settings are refused by name, and nothing is written"""
    def no(part, *args):
        refused(2, part, 'up', *args, '--dir', 'new/state', cwd=folder)
        assert not list(Path(folder).glob('new/state/*'))

    b = probe(folder, 'b', 'a')
    no('in a circle (a -> b -> a)', probe(folder, 'a', 'b'), '--with', b)
    a = probe(folder, 'a')
    pin = member('b') + f'content_hash = "{facts("organism", b)["content_hash"]}"\n'
    no('all.toml: it pins the content of b', coalition(folder, pin), '--with', a, '--with', b)
    no('c.toml: it pins the content of b', probe(folder, 'c', head=pin.replace('[[', '[[span.')),
       '--with', a, '--with', b)
    no('a component named a already', a, '--with', a)
    no('which reads none', a, '--source', 'a=-')
    os.remove(os.path.join(folder, 'a.settings.toml'))
    no('a.settings.toml', a)


def modules(folder):
    """every module that has a service runs, under the fingerprint of its file"""
    rich = Path(ROOT, 'test/files/good/rich.toml').read_text()
    tables = rich[rich.index('[almanac]'):rich.index('[ticket_issuer]')]
    tables = re.sub(r'^acl +=.*?\]$', '', tables, flags=re.S | re.M)
    committee = f'committee = ["{seat(folder, "one")}@127.0.0.1:1"]\n'
    file = coalition(folder, re.sub(r'^instance', committee + 'instance', tables, flags=re.M))
    with Running(folder, file) as up:
        assert facts('freeze', up.file)['coalition_id'] == facts('freeze', file)['coalition_id']
        assert len(facts('status', up.file, *WAIT)['nodes'][0]['components']) == 4


def reputation(folder):
    """an organism's ACL judges by the organism that the node file's `coalition` finds"""
    surface = '[[surface]]\nkind = "map"\nname = "{}"\nlayout = "{}"\n'
    host, good, bad = (seat(folder, name) for name in ('host', 'good', 'bad'))
    scores = organism(folder, 'scores', surface.format('scores', 'peer>Score{score_bps:u16,valid_until_ms:u64}'))
    gated = organism(folder, 'gated', f'acl = [{{ require = "reputation", organism = "{stable("scores")}", '
                                      'floor = 0.5 }]\n' + surface.format('notes', 'str>str'), host)
    with Running(folder, coalition(folder, member('scores')), '--with', scores, '--with', gated) as up:
        def put(name):
            return run('put', up.organism('gated'), 'k', 'v', '--key', f'{folder}/seats/{name}.key')
        for peer, score in ((host, 10000), (bad, 4999), (good, 5000)):
            facts('put', up.organism('scores'), peer, json.dumps({'score_bps': score, 'valid_until_ms': 2**50}), *WAIT)
        until(lambda: put('good')[0] == 0, 'the good one to be admitted')
        until(lambda: 'ReputationFloor' in str(put('bad')[2]), 'the bad one to be refused')
    assert member('gated') in up.said() and member('scores') not in up.said(), up.said()


main(oracle, chain, refusals, modules, reputation)
