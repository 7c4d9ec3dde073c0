"""What release 0.2.0 stored opens with this build, and takes writes. Speaks TAP.

  test_22289b03.py PROGRAM CLOCK_SHIFT BUILD
"""
import asyncio
import contextlib
import hashlib
import json
import os
import time
from pathlib import Path

import coalition
from coalition.aio import OLDEST, Agent
from coalition.reputation import Reputation
from coalition.voice import Voice
from program import PROGRAM
from stored_bed import (WAIT, ask, call, block, events, facts, fetch, file_of, holds, lines, main, missing, opened, orderings, recorded,
                        replayed, run, same, same_id, started, until, up, vote)
from tap import PATIENCE

OPEN_S = 12  # a lot or a question must stay open for a few commands, also on a busy machine


def newest(folder, surface):
    return max(s['index'] for log in recorded[f'{folder}: replay'].values() for s in log['surfaces'].values() if s['name'] == surface)


def goes_on(folder, component, surface):
    with holds(f'{folder}: {surface} goes on'):
        count = newest(folder, surface) + 2
        items = lines('get', file_of(folder, component), '-c', component, '--stream', surface, '--oldest', '-n', count, *WAIT)
        assert len(items) == count, len(items)


def broker():
    """coupons and wages"""
    with opened('run', 'demo/coalition.toml', changing=('clients', 'round', 'settlements')):
        same('wages', lambda: ask('broker', 'wages', 'run', *WAIT))
        with holds('a stored coupon buys an answer'):
            assert ask('broker', 'ask', 'run', 'kept for later', '--wallet', 'coupons', *WAIT)['text'] == 'later for kept'
        with holds('a spent coupon stays spent'):
            p = run('broker', 'ask', 'run', 'once more', '--wallet', 'spent', *WAIT, status=None)
            assert p.returncode == 1 and 'spent' in p.stdout + p.stderr, p


def lattice():
    """slots, key shares and a searcher's books"""
    with opened('run', 'dev/lattice.toml', changing=('clients', 'round')):
        same('a slot from order to refund', lambda: lines('lattice', 'slot', 'run', facts()['slot'], *WAIT))
        with holds('the seats open a new sealed order'):
            assert ask('lattice', 'send', 'run', 'c0ffee', '--raw', *WAIT)['slot'] > facts()['slot']
        same('bot: replay', lambda: replayed('bot'))
        with started(PROGRAM, 'host', 'start', '--unsupervised', 'bot/node.toml') as said:
            until(lambda: 'listens on' in said(), 'the bot')
            same('bot: budget', lambda: ask('searcher', 'show', 'bot', *WAIT)['budget'])
            same('bot: outcomes', lambda: [e | {'key': '{member}{slot:02x}'.format(**e['key'])}  # recorded as its encoding
                                           for e in ask('get', 'bot/coalition.toml', '-c', 'searcher', '--map', 'outcomes', *WAIT)['entries']])
    same('bot: kept views', lambda: ask('searcher', 'backtest', 'bot'))


def modules():
    """the five modules, an issuer and a feed continue; old tickets admit, and revoked ones do not"""
    f, file, operator = facts(), 'run/local.toml', ('--key', 'run/operator.key')
    days = (time.time() - f['from']) / 86400  # the release signed tickets for eleven years ahead, one every 80 days
    me, other = (('--key', f'{who}.key', '--ticket', f'tickets/{who}-{int(days // 80)}') for who in ('me', 'other'))
    same('ids', lambda: ask('freeze', 'harbour.toml'))
    same('a ticket', lambda: ask('tickets', 'show', 'me.ticket')['claims'])
    same('a proof of the Chronicle', lambda: ask('chronicle', 'check', file, 'three.tlog-proof'))
    same('an archive of the Chronicle', lambda: lines('chronicle', 'list', file, '--from', 'kept'))
    with opened('run', 'harbour.toml', '--with', 'price-feed.toml'):
        with holds("the issuer has its records until the tickets expire"):
            now = sorted((t for t in ask('tickets', 'list', file, *operator, *WAIT)['tickets'] if t['sub'] in f['bearers']), key=lambda t: t['jti'])
            assert not missing(recorded['tickets'], now) or days > 89.9, now
        with holds('a revoked ticket is refused'):
            until(lambda: 'revoked' in str(run('bind', file, '--write', *other, status=None)), 'the refusal')
        with holds('a stored ticket admits'):
            until(lambda: run('bind', file, '--write', *me), 'admission')
        with holds('a new ticket admits'):
            run('key', 'new', 'new.key')
            run('tickets', 'request', file, '--key', 'new.key', '--aud', 'atlas', '-o', 'new.ticket', *WAIT)
            run('bind', file, '--write', '--key', 'new.key', '--ticket', 'new.ticket', *WAIT)
        same('a card gets its next version', lambda: ask('atlas', 'publish', file, '--member', 'oracle', '--hint', 'later', *operator, '--ticket', 'run/operator.ticket', *WAIT))
        same('a tick', lambda: ask('almanac', 'get', file, '--tick', 3, *WAIT))
        same('a draw', lambda: ask('randomness', 'draw', file, 'who goes first', '--round', f['round'], '--below', 1000, *WAIT))
        same('the Chronicle takes its next entry', lambda: ask('chronicle', 'append', file, 'advisory', 'later', *operator, *WAIT))
        with holds('the Chronicle agrees with its archive, proof and anchors'):
            anchors = [word for path in Path('run').glob('chronicle-*/state/anchors/*') for word in ('--anchors', path)]
            assert anchors and not ask('chronicle', 'verify', file, '--archive', 'kept', '--proof', 'three.tlog-proof', *anchors, *WAIT)['findings']
        same('a grant', lambda: {k: v for k, v in ask('compute', 'show', file, f['grant'], *WAIT).items() if k != 'phase'})
        with holds('Compute makes a new grant'):
            run('compute', 'register', file, '--key', 'seller.key', '--cpu', 4000, '--ram', 4096, '--core-hour', '0.02', *WAIT)
            assert ask('compute', 'request', file, '--workload', 'job.toml', '--for', '1h', *WAIT)['cost_microusd'] > 0
        for place in ('almanac', 'ticks'), ('randomness', 'beacon'), ('price-feed.eur', 'EUR/USD'):
            goes_on('run', *place)


def forecast(number):
    """A judge and three voices, each from its own directory, play one question. Gives the ranks that follow."""
    with contextlib.ExitStack() as stack:
        voices, question = [], coalition.id_of(f'question {number}')
        for i, name in enumerate(('judge', 'ann', 'ben', 'cy')):
            key = hashlib.sha256(name.encode()).digest()
            agent = stack.enter_context(coalition.Agent(key=key, dir=f'voices/{name}', listen='127.0.0.1:0', components=True))
            voices.append(Voice(agent, f'released.{name}', 'forecasts' if i else 'questions'))
            bond = agent.bind_file('run', 'reputation').wait(PATIENCE)
        reputation = Reputation(bond, PATIENCE)
        before, closes = reputation.ranks()['seq'], time.time() + OPEN_S
        voices[0].say(question=question, event={'Ask': {'outcomes': 2, 'closes_ms': int(closes * 1000), 'text': 'Rain?'}})
        for voice, p in zip(voices[1:], (9000, 6000, 2000)):
            voice.say(question=question, p=[p, 10000 - p])
        time.sleep(max(0, closes - time.time()))
        voices[0].say(question=question, event={'Answer': {'outcome': 0}})
        until(lambda: reputation.ranks()['seq'] > before, 'the next ranks')
        return reputation.ranks()


def trade(about):
    lot = ask('market', 'post', 'run', 'market', '--for', f'{OPEN_S}s', '--reserve', '0.01', '--about', about, '--key', 'seller.key', *WAIT)['lot']
    bid = ('run', 'market', '--lot', lot, '--entries', '1:0.04', '--key', 'buyer.key', *WAIT)
    run('market', 'envelope', *bid)
    run('market', 'bid', *bid, '--wait')
    record = ask('market', 'records', 'run', 'market', '--lot', lot, *WAIT)
    run('market', 'settle', 'run', 'market', '--lot', lot, '--with', record['cleared']['awards'][0]['peer'], '--evidence', about, '--key', 'seller.key', *WAIT)
    return record


SOCIETY = ('society.toml', '--with', 'board.toml', '--with', 'market.toml', '--with', 'reputation.toml')


def society():
    """a board, a market and reputation; an agent's actions, journal and budget"""
    f = facts()

    def timeless(fields):
        return {k: v for k, v in fields.items() if k not in ('strength', 'until_ms')}

    def journal():
        return [json.loads(line) for line in Path('scout/acts.jsonl').read_text().splitlines()]

    async def at_home():
        async with Agent('run', home='scout', timeout=PATIENCE) as me:
            seen = {'acts': [(i.ref, repr(i.value)) for i in await me.read('scout:acts', after=OLDEST, limit=50)], 'purse': await me.purse.free()}
            seen['an income counts once'] = await me.purse.earn('first wage', 1_000_000)
            seen['what was held is paid'] = await me.purse.pay('rent', 70_000)
            seen['the next act'] = (await me.say('Back again.', cites=[f['act']], once='later')).partition('~')[0]
            return seen
    same('a record of the market', lambda: ask('check', 'clearing', 'lot.json'))
    with opened('run', *SOCIETY, changing=('scores', 'settlements', 'tasks')):
        same('tasks', lambda: [json.loads(run('board', 'show', 'run', 'board', '--task', task, '--json', *WAIT), object_hook=timeless) for task in f['tasks']])
        with holds('a held task is finished under its old fence, and an open one is claimed'):
            run('board', 'done', 'run', 'board', '--task', f['tasks'][1], '--fence', 1, '--result', 'late', '--key', 'buyer.key', *WAIT)
            assert ask('board', 'claim', 'run', 'board', '--task', f['tasks'][2], '--key', 'buyer.key', *WAIT)['body']
        same('ranks', lambda: ask('reputation', 'ranks', 'run', 'reputation', *WAIT))
        with holds('the market clears a new lot'):
            assert trade('later')['cleared']['awards'][0]['pays'] == 10_000
        with holds('voices speak again, and their scores go on'):
            ranks = forecast('later')
            assert ranks['seq'] > recorded['ranks']['seq'] and {e['samples'] for e in ranks['entries']} == {e['samples'] + 1 for e in recorded['ranks']['entries']}, ranks
        stored = journal()
        same("an agent's home", lambda: asyncio.run(at_home()))
        with holds("the agent's journal goes on"):
            # The conversion states by how much a claim that was being renewed is extended.
            kept = [record | {'extend_ms': 600_000} if 'due' in record else record for record in stored]
            now = journal()
            assert now[:len(kept)] == kept and {record['once'] for record in now[len(kept):]} == {'later'}, now


@contextlib.contextmanager
def remote_signer(f):
    with started(PROGRAM, 'signer', 'http', 'validator', '--listen', '127.0.0.1:0', '--deadline', PATIENCE, '--json') as said:
        url = f'http://127.0.0.1:{until(lambda: events(said()), "the port")[0]["port"]}/api/v1/eth2/sign/0x{f["validator"]}'
        fork = {'fork': {'previous_version': '0x00000001', 'current_version': '0x00000001', 'epoch': '1'}, 'genesis_validators_root': '0x' + f['chain']}
        yield lambda duty: fetch(url, {**duty, 'fork_info': fork})


def signer():
    """Ed25519 and ECDSA shares sign under their old keys"""
    f = facts()
    for name in 'ed25519', 'ecdsa':
        file = f'{name}/{name}.toml'
        with holds(f'{name}: an old signature verifies'):
            run('signer', 'verify', file, '--text', 'hello', '--signature', f[name]['signature'])
        with opened(name, f'{name}.toml', changing=('keys',)), holds(f'{name}: the shares sign under the same key'):
            signed = ask('signer', 'request', file, '--text', 'later', '--deadline', PATIENCE, *WAIT)
            assert signed['key'] == f[name]['key']
            run('signer', 'verify', file, '--text', 'later', '--signature', signed['signature'])


def validator():
    """BLS shares sign, and the slashing guard refuses four duties"""
    f = facts()
    with opened('validator', 'validator.toml', changing=('keys',)), remote_signer(f) as sign:
        for name, duty in ('a second block', block(100, 1)), ('an earlier block', block(99)), ('a surrounding vote', vote(9, 13)), ('a second vote', vote(11, 12, '44')):
            with holds(f'the slashing guard refuses {name}'):
                assert sign(duty)[0] == 412
        with holds('the last block gets the same signature'):
            assert sign(block(100)) == (200, f['block'])
        same('a later vote is signed', lambda: sign(vote(12, 13)))


def bridge():
    """a closed grant and its listing"""
    with opened('run', 'shop/coalition.toml', '--with', 'shop/bridge.toml', changing=('providers', 'receipts')):
        same('a grant', lambda: ask('compute', 'show', 'run', facts()['grant'], *WAIT))
        with holds('the stall posts a new card under its old key'):
            until(lambda: any(c['refreshed_at'] > facts()['card']['refreshed_at'] and c['provider_id'] == facts()['card']['provider_id']
                              for c in lines('compute', 'list', 'run', 'providers')), 'a card')


def oracle():
    """its reports continue"""
    with opened('run', 'oracle.toml', changing=('reports',)):
        goes_on('run', 'price-oracle.example', 'ETH/USDC')


def map_():
    """all seven shapes, a lease, a transaction, proofs and a cursor"""
    f, where = facts(), ('run', 'work')
    for proof in 'present.proof', 'absent.proof':
        same(proof, lambda: ask('check', 'proof', proof, '--trust', 'run/work.toml'))

    def lease():
        with holds('a lease has its holder and entries until it ends'):
            kept = run('collection', 'lease', 'keep-alive', *where, f['lease'], '--key', 'worker.key', '--once', *WAIT, status=None)
            if kept.returncode == 0:
                assert ask('collection', 'lease', 'ttl', *where, f['lease'], *WAIT)['entries'] == 2
                assert run('get', 'run', '--map', 'workers', *WAIT) == 'w1\tidle\nw2\tbusy\nw3\tstays\n'
                run('collection', 'lease', 'revoke', *where, f['lease'], *WAIT)
            else:  # 30 days are the longest ttl
                assert kept.returncode == 1 and time.time() > f['lease_ends'], kept
            assert run('get', 'run', '--map', 'workers', *WAIT) == 'w3\tstays\n'
    with opened('run', 'work.toml', changing=('workers',), first=lease):
        same('the roster', lambda: {k: v for k, v in ask('committee', 'run/work.toml', '--wait').items() if k in ('epoch', 'roster')})
        same("a transaction on a key's old version", lambda: ask(
            'collection', 'txn', *where, '--if', 'map', 'stock', 'version', 'apples', '=', f['apples'], '--then', 'map', 'stock', 'put', 'apples', 1,
            '--then', 'stream', 'news', 'append', 'later', '--then', 'vec', 'steps', 'push-back', 'later', '--then', 'map', 'stock', 'get', 'pears', *WAIT))
        with holds('a once stays written'):
            run('collection', 'write', *where, 'once', 'genesis', 'write', 'second', *WAIT, status=None)
            assert ask('get', where[0], '-c', where[1], '--shape', 'once', '--collection', 'genesis', *WAIT)['value'] == 'first'
        with holds('a saved cursor resumes'):
            with coalition.Agent() as agent:
                bond = agent.bind_file('run').wait(PATIENCE)
                assert coalition.Feed(bond, bond.surface('news'), after=f['cursor']).next(PATIENCE).value == 'news 3'
    # A member that is behind at the switch fetches its snapshot, which opened() would take for a repair.
    with up([PROGRAM], 'work.toml', '--dir', 'run'):
        with holds('the committee, which is older than majority trust, takes it and switches to Simplex'):
            until(lambda: run('committee', 'run/work.toml', '--trust', '--message'), 'the newest protocol')
            run('committee', 'run/work.toml', '--trust', '--wait', '--key', 'run/operator.key', *WAIT)
            until(lambda: orderings('run/work.toml') == {'simplex'}, 'the switch')
            run('put', 'run', '--map', 'stock', 'plums', 2, *WAIT)
            assert run('get', 'run', '--map', 'stock', 'apples', *WAIT) == '1\n'
    with holds('the entries of both orderings replay together'):
        assert ask('replay', 'run')['ok']


def backup():
    """backups bring the map's committee back after every disk is lost"""
    for member in 1, 2, 3:
        same(f'backup {member} verifies', lambda: ask('restore', f'monday-{member}', '--check'))
    with contextlib.ExitStack() as stack:
        for member, more in (2, ()), (3, ()), (1, ('--accept-loss', *WAIT)):
            run('restore', f'monday-{member}', f'run/work-{member}', *more)
            said = stack.enter_context(started(PROGRAM, 'host', 'start', '--unsupervised', f'run/work-{member}/node.toml'))
            until(lambda: 'listens on' in said(), 'the node')
        with holds('the committee recovers'):
            until(lambda: run('committee', 'run/work.toml', '--recover', '--accept-loss', '--key', 'run/operator.key', *WAIT), 'the recovery')
        with holds('the map is as it was'):
            assert ask('get', 'run', '--map', 'stock', *WAIT)['entries'] == facts()['stock']
        same('and takes a write', lambda: ask('put', 'run', '--map', 'stock', 'later', 1, *WAIT))


def superchain():
    """the five modules and a feed go on"""
    os.chdir('../..')
    recorded.update(json.loads(Path('recorded.json').read_text()))
    with opened('superchain', 'examples/superchain.toml', '--with', 'examples/price-feed.toml', '--source', 'price-feed.eur=exec:examples/prices'):
        goes_on('superchain', 'price-feed.eur', 'EUR/USD')


def shelf():
    """a C program with a machine of its own serves what it had stored"""
    os.chdir('../..')
    call('cc', '-w', 'examples/shelf.c', '-o', 'shelf', *call('pkg-config', '--cflags', '--libs', 'coalition').split())
    with started('./shelf', 'serve', 'own-shelf/node.toml'):
        assert until(lambda: call('./shelf', 'get', 'own-shelf/shelf.toml', 'apples'), 'the shelf') == 'apples 5\n'
        assert call('./shelf', 'add', 'own-shelf/shelf.toml', 'apples', 3) == 'apples 8, version 2\n'


def ids():
    """the release's example files have the same ids"""
    kept = json.loads(Path('../interface/recorded.json').read_text())
    os.chdir('../..')
    for name in 'examples', "services' examples":
        for path, old in kept[f'the {name} have the same ids'].items():
            same_id(path, old)


main('22289b03', ids, map_, backup, modules, superchain, shelf, oracle, society, signer, validator, broker, lattice, bridge)
