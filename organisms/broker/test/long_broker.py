#!/usr/bin/env python3
"""1,000 prompts by 25 clients, three times, and the slow cases of spec/agents.md, part 7.

  long_broker.py PROGRAM

Speaks TAP. Latency is printed here, and judged by bench/rows/broker.py.
"""
import signal

from broker_bed import PATIENCE, WORKERS, Broker, ask, edit, run
from door_bed import example
from frame import main
from program import ROOT
from tap import note, until

REQUESTS, CLIENTS = 1000, 25


def with_neighbours(made):
    """Seals the market's bids, and adds a reputation and Compute."""
    reputation = f'{ROOT}/organisms/reputation/example.toml'
    edit(made / 'market.toml', 'sealed = false', 'opening = "5s"')
    edit(made / 'coalition.toml', r'^content_hash.*\n', '')
    with open(made / 'coalition.toml', 'a') as file:
        file.write(f'[[organism]]\nrole = "reputation"\nstable_id = "{ask("organism", reputation)["stable_id"]}"\n')
        file.write(''.join(run('services', 'compute', '--example')[1].partition('[compute]')[1:]))
    parts = 'zipnet', 'unseal', 'market', 'broker', 'worker-0', 'worker-1', 'worker-2'
    return [f'--with={file}' for file in (reputation, *(made / f'{part}.toml' for part in parts))]


def attested(folder):
    """workers whose ACL asks for their quotes answer a prompt"""
    def in_guests(made):
        mr_td = ask('emulator', f'{folder}/emulator')['mr_td']
        for i in range(len(WORKERS)):
            edit(made / f'worker-{i}.toml', r'^acl = .*', f'acl = [{{ require = "tdx", mr_td = "{mr_td}" }}]')
        edit(made / 'coalition.toml', r'^content_hash.*\n', '')
        return '--tdx-emulator', f'{folder}/emulator'

    with Broker(folder, prepare=in_guests) as b:
        b.buy(1)
        assert b.end(b.ask('attested'))['text'] == 'ATTESTED YELLOW BOOKS'


def attested_client(folder):
    """`ask --attest` needs no key to verify a broker whose members must show quotes"""
    def in_guests(made):
        mr_td = ask('emulator', f'{folder}/emulator')['mr_td']
        for i in range(len(WORKERS)):
            edit(made / f'worker-{i}.toml', r'^acl = .*', f'acl = [{{ require = "peer-tdx", mr_td = "{mr_td}" }}]')
        edit(made / 'coalition.toml', r'^content_hash.*\n', '')
        return '--tdx-emulator', f'{folder}/emulator'

    with Broker(folder, prepare=in_guests) as b:
        b.buy(1)
        assert b.end(b.ask('attested', '--attest', f'{folder}/emulator/attest.toml'))['text'] == 'ATTESTED YELLOW BOOKS'


def slow_cases(folder):
    """43, 51, 53: a spent coupon, two workers down, collisions; sealed bids; the smoke test can fail"""
    with Broker(folder, '--payload', '4096', prepare=with_neighbours) as b:
        b.buy(1)
        (coupon,) = b.coupons()
        saved = coupon.read_bytes()
        for worker in WORKERS[1:]:
            b.signal(worker, signal.SIGSTOP)
        with example('broker/translate.py', b.file, b.home) as asking:
            asking.process.stdin.write(b'late yellow books\n')
            asking.process.stdin.flush()
            until(lambda: b.row('Answers', 'late')['advice'], 'a Late result', PATIENCE)
            for worker in WORKERS[1:]:
                b.signal(worker, signal.SIGCONT)
            assert asking.line() == 'LATE YELLOW BOOKS\n'
        coupon.touch(0o600)
        coupon.write_bytes(saved)
        assert 'no coupon' in b.end(b.ask('again', '--cover', 1), 1) and b.row('Answers', 'declined') == {'value': 1}
        b.model += ' 2'  # the liar's
        figures = b.end(b.smoke(32, 16, '--no-timing'), 1)  # there are only 15 places
        assert (figures['answered'], figures['wrong'], figures['repeated']) == (32, 3, 0) and figures['sealed_again']
        assert b.row('Compute', 'grants') == {'value': 0} and b.row('Reputation', 'seconds without new ranks')
    replayed = run('replay', b.dir, timeout=PATIENCE)
    assert replayed[0] == 0, replayed


def thousand(folder, faulty, meanwhile=lambda b: None):
    with Broker(folder, faulty=faulty) as b:
        smoke = b.smoke(REQUESTS, CLIENTS, '--no-timing')
        meanwhile(b)
        note(f'{b.model}: {b.end(smoke)}')
        books = b.books(REQUESTS)
        assert books['totals']['agreed'] == books['totals']['used'] == REQUESTS, books
        b.search()
        return [account['dissent'] for account in books['accounts']]


def honest(folder):
    """each prompt is answered once, as the model says"""
    assert thousand(folder, faulty=False) == [0, 0, 0]


def liar(folder):
    """again with a worker that lies each tenth time"""
    assert thousand(folder, faulty=True) == [0, 0, REQUESTS // 10]


def kill_each(b):
    for i, member in enumerate(list(b.members), 1):
        share = i * REQUESTS // (len(b.members) + 2)
        until(lambda: b.row('Answers', 'agreed')['value'] >= share, f'{share} answers', PATIENCE)
        b.kill([member])


def kills(folder):
    """again with -9 of each process in turn"""
    assert thousand(folder, faulty=False, meanwhile=kill_each) == [0, 0, 0]


if __name__ == '__main__':
    main(attested, attested_client, slow_cases, honest, liar, kills)
