#!/usr/bin/env python3
"""Closed maps of a Python organism on four hosts, from the command line and Python. Speaks TAP.

  live_closed.py PROGRAM [module]

The cases build on each other. lib/organism/test/scenario_closed.c searches all that a client receives.
"""
import json
import subprocess
import sys
from pathlib import Path
from typing import Annotated

from build_bed import use_python
from four_hosts_bed import OPERATOR, OWNERS, WAIT, FourHosts, four_hosts
from hosts_bed import ask, must
from node_bed import Node
from program import PROGRAM, ROOT, run
from service_bed import need_python_library
from tap import PATIENCE, play, until

sys.path.append(str(Path(ROOT, 'clients/gateway/test')))
from routes_bed import Gateway

SOURCE = str(Path(__file__).with_name('vault.py').resolve())
IS_MODULE = 'module' in sys.argv[2:]
RULES = 'vault.wasm' if IS_MODULE else SOURCE
PEERS = {}


def call(user, *words):
    return run('call', 'site', *words, '--key', f'{user}.key', *WAIT)


def own(user, query, *words):
    assert (ran := call(user, query, *words)).status == 0, ran
    return json.loads(ran.out)['entries']


def is_closed(name):
    ran = run('get', 'site', 'all', '--map', name, '--json=errors', *WAIT)
    return ran.status == 1 and '"cause":"private"' in ran.out + ran.err


def founded(h: FourHosts):
    """four hosts run it, and a revision closes one more map"""
    need_python_library()
    program = '--program', SOURCE
    if IS_MODULE:
        use_python()
        program = '--accept-code', ask('build', SOURCE, '-o', RULES)['hash']
    PEERS.update({user: ask('key', 'new', f'{user}.key')['peer'] for user in ('ann', 'bob', 'eve')})
    h.compose('organism', 'vault', RULES, *(word for peer in PEERS.values() for word in ('--admit', peer)), '-o', 'vault.toml')
    for host in OWNERS:
        must('host', 'configure', 'vault.toml', '--found', *program, *h.place(host))
    h.start(*OWNERS)
    must('committee', 'vault.toml', '--wait', *WAIT)
    h.publish()
    until(lambda: is_closed('totals'), 'the revision')
    until(lambda: call('ann', 'deposit', '{"amount": 70}').status == 0, 'the first command')
    assert call('bob', 'deposit', '{"amount": 5}').status == 0


def refused(h: FourHosts):
    """nobody reads a closed map or stream, and the message says what to do"""
    for key in ('--key', 'ann.key'), OPERATOR:
        ran = run('get', 'site', PEERS['ann'], '--map', 'balances', *key, *WAIT)
        assert ran.status == 1 and 'own_balances' in ran.err and 'majority' not in ran.err, ran
    for words in ('get', 'site', '--map', 'deposits'), ('get', 'site', '--map', 'totals', '--watch'), ('get', 'site', '--stream', 'events'):
        assert (ran := run(*words, *WAIT)).status == 1 and 'is closed' in ran.err, ran
    assert must('get', 'site', 'deposits', '--map', 'notices', *WAIT).strip() == '2'


def own_entries(h: FourHosts):
    """each client reads its own entries, with added fields and a proof"""
    assert own('ann', 'own_balances', '--proof', 'ann.proof') == [{'key': PEERS['ann'], 'value': 70}]
    assert own('bob', 'own_deposits') == [{'key': {'owner': PEERS['bob'], 'number': 1}, 'value': {'amount': 5, 'memo': 'thanks'}}]
    assert own('eve', 'own_balances') == own('eve', 'own_deposits') == []
    assert '"value":70' in must('check', 'proof', 'ann.proof', '--trust', 'site', '--json').replace(' ', '')
    assert call('bob', 'total').out.strip() == '75' and 'only customers' in call('eve', 'total').err


def watched(h: FourHosts):
    """--watch prints only a new answer of the caller's, and is refused for a command"""
    with subprocess.Popen([PROGRAM, 'call', 'site', 'own_balances', '--key', 'ann.key', '--watch'], stdout=subprocess.PIPE,
                          text=True) as watch:
        try:
            assert json.loads(watch.stdout.readline())['entries'][0]['value'] == 70
            assert call('bob', 'deposit', '{"amount": 1}').status == call('ann', 'deposit', '{"amount": 2}').status == 0
            assert json.loads(watch.stdout.readline())['entries'][0]['value'] == 72
        finally:
            watch.kill()
    assert (ran := call('ann', 'deposit', '{"amount": 2}', '--watch')).status == 2 and 'not sent' in ran.err, ran


def from_python(h: FourHosts):
    """Python watches its own entries, and gets the cause of a refusal"""
    from coalition import Agent, Refused, read_key

    with Agent(key=read_key('bob.key')) as me:
        vault = me.bind_file('site', 'vault')
        answers = vault.watch_query('own_balances', every=0.1, timeout=PATIENCE)
        assert next(answers)['entries'][0]['value'] == 6
        vault.call('deposit', amount=4, timeout=PATIENCE)
        assert next(answers)['entries'][0]['value'] == 10
        try:
            vault.open('balances', timeout=PATIENCE).get(PEERS['ann'])
        except Refused as e:
            assert e.cause == 'private', e
        else:
            raise AssertionError('it was served')


def through_others(h: FourHosts):
    """a gateway and a read replica serve the open map, and nothing of the closed ones"""
    with Gateway('site', '--key', 'ann.key', '--dir', 'gateway', *map(str, WAIT)) as gateway:
        assert gateway.get('/v1/vault/maps/notices/entry/deposits')['value'] == '5'
        assert gateway.ask('/v1/vault/calls/own_balances', b'{}')[1]['answer']['entries'][0]['value'] == '72'
        for path in (f'maps/balances/entry/{PEERS["bob"]}', 'maps/balances', 'maps/deposits', 'maps/totals/watch', 'streams/events'):
            assert gateway.ask(f'/v1/vault/{path}')[0] == 403 and gateway.error['cause'] == 'private', (path, gateway.error)
    replica = Node('.', 'replica')
    with replica.running([str(Path('site/handshake.json').resolve())], '--program', str(Path(RULES).resolve()), replica=True):
        through = '--through', replica.contact, *WAIT
        assert must('get', 'site', 'deposits', '--map', 'notices', *through).strip() == '5'
        for name in 'balances', 'totals':
            assert (ran := run('get', 'site', '--map', name, *through)).status == 1 and not ran.out, ran


def mistakes(h: FourHosts):
    """a mark that would have no effect is an error"""
    from coalition.organism import Closed, Map, Organism, OwnKey, Replica, u64

    for hint, words in ((Map[str, Annotated[u64, Closed]], 'whole map'), (Annotated[Map[str, u64], OwnKey], 'peer id'),
                        (Annotated[Map[str, u64], Closed(1)], 'revision=1')):
        try:
            Replica(type('Wrong', (Organism,), {'__annotations__': {'numbers': hint}}))
        except TypeError as e:
            assert words in str(e), e
        else:
            raise AssertionError(hint)


with four_hosts() as hosts:
    sys.exit(1 if play([founded, refused, own_entries, watched, from_python, through_others, mistakes], hosts, go_on=False) else 0)
