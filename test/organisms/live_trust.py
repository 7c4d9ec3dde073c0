#!/usr/bin/env python3
"""All five modules, the issuer, a board and an oracle, each with four members and trust = "majority".

  live_trust.py PROGRAM

Speaks TAP.
"""
import os
import time

import coalition
from frame import PATIENCE, ROOT, facts, main, run, until, write
from live_bed import nodes
from coalition.almanac import Almanac
from coalition.atlas import Atlas
from coalition.board import Board
from service_bed import Running, example, organism

TRUST = 'trust = "majority"\n'
MODULES = {'atlas': '', 'almanac': 'cadence_ms = 500\n', 'chronicle': 'anchor = "file"\n',
           'compute': 'card_max_age = 120000\n', 'randomness': 'period_ms = 1000\n'}
WORKLOAD = os.path.join(ROOT, 'organisms/compute/example.workload.toml')
LATTICE = '3fec36213c5196c06109ad480c9d6cc989aa2e45913c919d51b1e85ed7caf8c7'  # a member that does not run here
WAIT = ('--timeout', int(PATIENCE))


def lay_out(folder):
    """The arguments of `up`."""
    provider = os.path.join(folder, 'provider.key')
    peer = facts('key', 'new', provider)['peer']
    files = {'feed': example(folder, 'price-feed')}
    feed = facts('organism', files['feed'])['stable_id']
    files['board'] = organism(folder, 'board', 'board', keys=TRUST)
    files['oracle'] = organism(folder, 'oracle', 'oracle', keys=TRUST, content=(
        'pairs = [{ base = "EUR", quote = "USD", scale = 5 }]\n'
        f'sources = [{{ stable_id = "{feed}", operator = "{peer}" }}]\n'
        f'[[span.organism]]\nrole = "feed"\nstable_id = "{feed}"'))
    text = 'schema_version = 1\ninstance_name = "trust.test"\n'
    text += f'[[lattice]]\nname = "some.lattice"\nstable_id = "{LATTICE}"\n'
    for role, file in files.items():
        text += f'[[organism]]\nrole = "{role}"\nstable_id = "{facts("organism", file)["stable_id"]}"\n'
    text += f'[ticket_issuer]\nname = "trust.tickets"\nacl = []\n{TRUST}'
    for module, keys in MODULES.items():
        text += f'[{module}]\ninstance = "default"\nacl = []\n{TRUST}{keys}'
    text += run('randomness', 'source', '--key', provider)[1]
    write(folder, 'randomness.settings.toml', 'supply = [{ source = 0, key = "provider.key" }]')
    return [write(folder, 'coalition.toml', text), *(w for f in files.values() for w in ('--with', f)),
            '--source', f'price-feed.example=file:{write(folder, "prices", "")}']


def use_each(up, folder, agent, step):
    operator = ('--key', up.key, *WAIT)
    stranger = ('--key', os.path.join(folder, f'{step}.key'), *WAIT)
    facts('key', 'new', stranger[1])

    facts('atlas', 'publish', up.file, '--member', LATTICE, '--hint', step, *operator)
    assert Atlas(agent.bind_file(up.file, 'atlas'), timeout=PATIENCE).get(LATTICE)['endpoint_hints'] == [str(step)]
    almanac = Almanac(agent.bind_file(up.file, 'almanac'), timeout=PATIENCE)
    almanac.wait(until(almanac.latest, 'a tick').seq + 2, PATIENCE)
    assert facts('chronicle', 'append', up.file, 'other:step', step, *stranger)['seq'] == 1 + step
    assert facts('chronicle', 'verify', up.file, *WAIT)['verdict'] == 'ok'
    facts('compute', 'register', up.file, '--cpu', 64000, '--ram', 2**20, *operator)
    assert facts('compute', 'request', up.file, '--workload', WORKLOAD, '--for', '1h', *stranger)['grant']
    with agent.bind_file(up.file, 'randomness').open('beacon', PATIENCE) as beacon:
        now = facts('randomness', 'status', up.file, *WAIT)['round']
        while beacon.next(PATIENCE).value['round'] < now:
            pass

    jti = facts('tickets', 'request', up.file, '--aud', 'atlas', *stranger)['claims']['jti']
    assert not {t['jti']: t['revoked'] for t in facts('tickets', 'list', up.file, *operator)['tickets']}[jti]
    facts('tickets', 'revoke', up.file, '--jti', jti, *operator)
    assert {t['jti']: t['revoked'] for t in facts('tickets', 'list', up.file, *operator)['tickets']}[jti]

    board = Board(agent.bind_file(up.file, 'board'), timeout=PATIENCE)
    posted = board.post(b'question')
    with board.take() as task:
        task.done(b'answer')
    assert board.result(posted) == b'answer'

    with open(os.path.join(folder, 'prices'), 'a', encoding='utf-8') as prices:
        print(f'{{"pair":"EUR/USD","price":"{step}","time_ms":{int(time.time() * 1000)}}}', file=prices)
    with agent.bind_file(up.file, 'oracle').open('EUR/USD', PATIENCE) as ticks:
        while int(ticks.next(PATIENCE).value['price']['mantissa']) != step * 10**5:
            pass


def whole_coalition(folder):
    """each of them works, also after kill -9 of a leader, and every log replays"""
    with Running(folder, *lay_out(folder)) as up, coalition.Agent() as agent:
        forks = {c['component']: c['trust']['to_fork'] for c in facts('status', up.file, *WAIT)['spanned']}
        assert [forks[name] for name in (*MODULES, 'board', 'oracle')] == [2] * 7, forks
        up.wait_for_clocks()
        use_each(up, folder, agent, 1)
        leader = until(lambda: [n['peer'] for n in nodes(up) for c in n['components']
                                if (c['component'], c['state']) == ('almanac', 'leading')], 'a leader')[0]
        up.kill([name for name, m in up.members.items() if m['peer'] == leader])
        use_each(up, folder, agent, 2)
        up.check_replay()


main(whole_coalition)
