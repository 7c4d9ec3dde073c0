"""An observer gets each item once and in order, or learns of the gap: live_bursts.py PAYMENTS. Speaks TAP."""
import json
import os
import re
import signal
import time
from pathlib import Path
from unittest.mock import patch

from frame import PATIENCE, facts, main, refused, run, until
from live_bed import nodes
from service_bed import coalition_of, organism

LONG = os.environ.get('TEST_LONG') == '1'
TRUST = 'trust = "majority"'


def start(folder, service='payer', keys=''):
    payer = organism(folder, 'payer', service, keys=keys)
    stable_id = facts('organism', payer)['stable_id']
    operator = facts('key', 'new', os.path.join(folder, 'operator.key'))['peer']
    return coalition_of(folder, [payer, organism(folder, 'books', 'books', (
        f'members = [{{ stable_id = "{stable_id}", operator = "{operator}", role = "payer" }}]\n'
        f'[[span.organism]]\nrole = "payer"\nstable_id = "{stable_id}"'), keys)])


def pay(up, n, size=0):
    return facts('call', up.dir, 'payer', 'pay', json.dumps({'n': n, 'size': size}), '--timeout', int(PATIENCE))['answer']


def books(up):
    return facts('call', up.dir, 'books', 'books', '{}', '--timeout', int(PATIENCE))['answer']


def reach(up, number, which=min):
    """Waits until the stream and the map (with max: either) have come so far, for as long as they make progress."""
    seen = books(up)
    while which(source['last'] for source in seen.values()) < number:
        seen = until(lambda: (now := books(up)) != seen and now, f'the books to move on from {seen} to {number}')
    return seen


def expect(up, last, missed=0):
    wanted = {'count': last - missed, 'last': last, 'missed': missed, 'disorder': 0}
    seen = reach(up, last)
    assert seen == {'payments': wanted, 'newest': wanted}, seen


def members(up, role):
    return [name for name in up.members if name.startswith(role)]


def leader(up, role):
    peers = until(lambda: [n['peer'] for n in nodes(up) for c in n['components']
                           if (c['component'], c['state']) == (role, 'leading')], f'a leader of {role}')
    return [name for name, member in up.members.items() if member['peer'] == peers[0]]


def pay_during_outage(up, n, size=0):
    for name in members(up, 'books'):
        up.signal(name, signal.SIGSTOP)
    last = pay(up, n, size)
    up.kill(members(up, 'books'))
    return last


def doctor(up):
    status, out, _ = run('doctor', up.dir)
    return status, ' '.join(out.split())


def healthy(up):
    try:
        until(lambda: doctor(up)[0] == 0, 'doctor to pass')
    except AssertionError as e:
        raise AssertionError(doctor(up)) from e


def bursts(folder, keys=''):
    """bursts and large items arrive once and in order, across restarts and new leaders on both sides"""
    unit, began = 10000 if LONG else 600, time.monotonic()
    with patch.dict(os.environ, {} if LONG else {'SLOW_BOOKS': '1'}), start(folder, keys=keys) as up:
        victim = leader(up, 'books')
        pay(up, 4 * unit)
        seen = reach(up, 1, max)
        up.kill(victim)
        print(f'# the leader was killed at {seen}')
        last = pay(up, unit)
        up.kill(leader(up, 'payer'))
        expect(up, last)
        last = pay_during_outage(up, 4 * unit)
        seen = reach(up, last - 4 * unit + 1, max)
        up.kill(members(up, 'books') + members(up, 'payer'))
        print(f'# all members were killed at {seen}')
        for n in 1, 16, 17, unit - 37:
            pay(up, n)
        expect(up, pay(up, 3, (128 << 10) - 8))
        print(f'# {10 * unit} items and as many changes of a map in {time.monotonic() - began:.0f} s')
        assert all(driver['lost'] == 0 for driver in up.drivers('books') if driver)
        assert 'has missed' not in doctor(up)[1]
        up.check_replay()


def bursts_with_trust(folder):
    """the same with trust = "majority\""""
    bursts(folder, TRUST)


def gap(folder, keys=''):
    """the rule learns of what the source no longer retains, and doctor fails until the operator accepts it"""
    with start(folder, 'brief-payer', keys) as up:
        expect(up, pay(up, 10))
        healthy(up)
        for name in members(up, 'books'):
            up.signal(name, signal.SIGSTOP)
        pay(up, 1000)
        expect(up, pay_during_outage(up, 1000), missed=500)
        said = until(lambda: 'missed 1000' in (said := doctor(up))[1] and said, 'doctor to name the gap')
        assert said[0] == 1 and 'its source payer' in said[1], said
        assert 'payments 11 to 510' in said[1] and 'newest 11 to 510' in said[1], said
        accept = re.search(r'coalition (accept-gaps .*) --missing 1000 --key FILE', said[1])[1].split()
        key = '--key', up.key
        stranger = os.path.join(folder, 'stranger.key')
        facts('key', 'new', stranger)
        refused(1, 'sender:', *accept, '--missing', 1000, '--key', stranger)
        refused(1, '1000 of its commits are missing', *accept, '--missing', 500, *key)
        assert facts(*accept, '--missing', 1000, *key)['state'] == 'accepted'
        healthy(up)
        expect(up, pay(up, 1), missed=500)


def gap_with_trust(folder):
    """the same with trust = "majority\""""
    gap(folder, TRUST)


def one_member_retains_more(folder):
    """there is no gap while any member of the source has the items"""
    with start(folder, 'brief-payer') as up:
        keeper = members(up, 'payer')[0]
        with open(os.path.join(up.dir, keeper, 'node.toml'), 'r+') as file:
            text = file.read()
            file.seek(0)
            file.write(text.replace('components = [{', 'components = [{ retention = "10000 commits",'))
        up.kill([keeper])
        expect(up, pay(up, 10))
        healthy(up)
        for name in members(up, 'books'):
            up.signal(name, signal.SIGSTOP)
        pay(up, 1000)
        expect(up, pay_during_outage(up, 1000))


def rotate_payer(up, old, name, acl):
    """Returns the new file."""
    new = os.path.join(up.dir, name + '.toml')
    with open(old) as file, open(new, 'w') as copy:
        copy.write(f'acl = [{acl}]\n' + re.sub(r'(?m)^acl .*\n', '', file.read()))
    key = os.path.join(up.dir, 'payer.operator.key')
    status, out, err = run('rotate', old, new, '--key', key, '-o', os.path.join(up.dir, 'releases', name), '--window', 0, '--empty', '--yes')
    assert status == 0, (out, err)
    return new


def rotated_source(folder):
    """a rotation of the source is no gap, unless the observer has not read to the end of the old deployment"""
    def pay_at(file, n):
        key = os.path.join(up.dir, 'payer.operator.key')
        facts('call', file, 'pay', json.dumps({'n': n, 'size': 0}), '--key', key, '--timeout', int(PATIENCE))

    def count(n):
        until(lambda: all(source['count'] == n for source in books(up).values()), f'{n} payments in the books')

    with start(folder) as up:
        expect(up, pay(up, 10))
        pay(up, 300)
        second = rotate_payer(up, up.organism('payer'), 'payer-2', '{ require = "readers" }')
        pay_at(second, 5)
        count(315)
        assert 'missed' not in doctor(up)[1], doctor(up)
        for name in members(up, 'books'):
            up.signal(name, signal.SIGSTOP)
        pay_at(second, 7)
        peers = sorted(set(re.findall(r'[0-9a-f]{64}', Path(second).read_text())))
        third = rotate_payer(up, second, 'payer-3', f'{{ require = "peers", peers = {json.dumps(peers)} }}')
        up.kill(members(up, 'books'))
        pay_at(third, 1)
        count(316)
        said = until(lambda: 'may have missed' in (said := doctor(up))[1] and said, 'doctor to name the unread end')
        assert said[0] == 1 and 'payments from 6 on' in said[1], said


def larger_than_memory(folder):
    """a backlog of more bytes than a follower keeps is read in parts"""
    with start(folder, 'roomy-payer') as up:
        expect(up, pay_during_outage(up, 700, 120 << 10))


def set_budget(up, budget):
    for name in members(up, 'books'):
        facts('host', 'budget', os.path.join(up.dir, name), budget)
    up.kill(members(up, 'books'))


def await_limit(up, mib):
    def limits():
        return {cap['allowed'] for n in nodes(up) for c in n['components'] for cap in c['caps'] if cap['name'] == 'size_bytes'}
    until(lambda: limits() == {mib << 20}, f'a limit of {mib} MiB')


def await_full(up, last):
    until(lambda: books(up)['payments']['last'] == last and '1 of its sources wait for room' in doctor(up)[1],
          f'the source to wait after payment {last}')


def budget(folder, keys=''):
    """a source waits at the owners' budget, and goes on after deletes or with a higher one"""
    with start(folder, keys=keys) as up:
        node = os.path.join(up.dir, members(up, 'books')[0])
        refused(2, 'runs no component', 'host', 'budget', node, 'boks=1')
        refused(2, 'is not a budget', 'host', 'budget', node, '1GB')
        expect(up, pay(up, 1))
        set_budget(up, 'books=1')
        assert facts('host', 'budget', node)['budgets'] == [{'component': 'books', 'mib': 1}]
        await_limit(up, 1)
        last = pay(up, 40, 100_000)
        await_full(up, 11)
        assert 'wait for room' in run('status', up.dir)[1]
        facts('call', up.dir, 'books', 'forget', '{}')
        await_full(up, 21)
        set_budget(up, 'books=none')
        expect(up, last)
        healthy(up)
        up.check_replay()


def budget_with_trust(folder):
    """the same with trust = "majority\""""
    budget(folder, TRUST)


def budget_after_a_gap(folder):
    """a gap is reported once, although the commit after it has to wait"""
    with start(folder, 'brief-payer') as up:
        set_budget(up, '1')
        await_limit(up, 1)
        expect(up, pay(up, 10, 100_000))
        for name in members(up, 'books'):
            up.signal(name, signal.SIGSTOP)
        pay(up, 500)
        pay(up, 1, 100_000)
        last = pay_during_outage(up, 1499)
        await_full(up, 510)
        facts('call', up.dir, 'books', 'forget', '{}')
        expect(up, last, missed=500)


main(budget, budget_with_trust, budget_after_a_gap,
     bursts, bursts_with_trust, gap, gap_with_trust, one_member_retains_more, rotated_source,
     *[larger_than_memory] if LONG else [])
