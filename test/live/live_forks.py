#!/usr/bin/env python3
"""One member runs twice, comes back from an older image, or has a slow clock. Speaks TAP.

  live_forks.py COALITION WIRE CLOCK_SHIFT

Four members under trust = "majority" withstand each. Three are forked, and convict that member.
"""
import json
import shutil
import struct
import subprocess
import sys
import time

from program import PROGRAM
from tap import PATIENCE, Missing, play, skip_all, until
from wan import Wan
from wan_bed import MAP, PORT, Committee

TRUST = 'trust = "majority"\n'
REFUSAL_S = 4  # for what must not succeed: a slow machine only makes the case weaker


def network(hosts):
    return Wan(sys.argv[2], hosts, 2)


def put(c, host, key, value):
    until(lambda: c.run(host, 'put', key, value).status == 0, f'{key} = {value} to be certified', 2 * PATIENCE)


def image(c, host, to):
    """A copy of the folder, as a crash would leave it."""
    c.process[host].kill()
    c.process.pop(host).wait()
    shutil.copytree(c.wan.dir / host, c.wan.dir / to)
    c.start(host)


def restore(c, host, source):
    c.process[host].kill()
    c.process.pop(host).wait()
    shutil.rmtree(c.wan.dir / host)
    shutil.copytree(c.wan.dir / source, c.wan.dir / host)


def judge(c, *words):
    ran = c.wan.run('desk', PROGRAM, 'check', 'conflict', '--trust', c.file, '--json', *words)
    return ran.status, json.loads(ran.out) | ({'error': ran.err} if ran.status != 0 else {})


def named(c):
    ran = c.run('desk', 'status', '-v', '--timeout', 3)
    lines = [line for line in ran.out.splitlines() if 'conflict' in line]
    return [h for h in c.hosts if ran.status == 1 and any(c.peer[h] in line for line in lines)]


def store_certificates(c):
    """A member stores its newest ones with a write, at most once a second."""
    due = time.monotonic() + 1.1
    until(lambda: time.monotonic() > due, 'the next store to be due')
    put(c, 'desk', 'padding', 'x')


def lose_a_write(wan, c, others):
    """`a` and all but `c` certify a write. Then `a` is back at an older image, and only with `c`."""
    c.found()
    c.lead('b')
    put(c, 'desk', 'balance', '100')
    image(c, 'a', 'image')
    wan.cut('c', f'a {others} desk')
    put(c, 'desk', 'balance', '0')
    assert c.run('desk', 'get', 'balance', '--proof', 'first').status == 0
    store_certificates(c)
    restore(c, 'a', 'image')
    wan.cut(others, 'a desk')
    wan.cut('c', 'a desk', cut=False)
    c.start('a')


def forked(organism, own_keys):
    with network('a b c desk') as wan:
        c = Committee(wan, PROGRAM, 'a b c', organism=organism)
        lose_a_write(wan, c, 'b')
        c.stop('b')  # so its certificates must come from its disk
        for value in '123':
            put(c, 'desk', 'other', value)
        assert c.run('desk', 'get', 'other', '--proof', 'second').status == 0
        store_certificates(c)
        assert judge(c, 'first', 'first')[0] == 0
        assert judge(c, 'first', 'second')[0] == 3
        for words in ['first', 'second', '--store', 'c'], ['--store', 'b', '--store', 'c']:
            status, verdict = judge(c, *words)
            assert (status, verdict['signed_both']) == (1, [c.peer['a']]), verdict

        wan.cut('b', 'a c desk', cut=False)
        c.start('b')
        until(lambda: named(c) == ['a'], 'status to name the restored member')
        until(lambda: list((wan.dir / 'b/state/conflicts').glob('*.0')), 'the evidence at the member that had the write')
        c.process['b'].kill()
        c.process.pop('b').wait()
        c.stop('c')
        c.start('c')
        until(lambda: c.status('c').get('conflicts'), 'the evidence to outlast a restart')

        files = c.run('desk', 'conflicts', '--key', c.key, '-o', 'files', '--node', 'c', '--timeout', 3).out.split()
        assert judge(c, *files)[1]['signed_both'] == [c.peer['a']], files
        assert c.run('desk', 'conflicts', '--key', 'a/node.key', '--set-aside', '--node', 'c', '--timeout', 3).status == 1
        for host in 'ac':
            key = f'{host}/node.key' if own_keys else c.key
            ran = c.run('desk', 'conflicts', '--key', key, '--set-aside', '--node', host, '--timeout', 3)
            assert ran.status == 0 and 'conflicts' not in c.status(host), ran


def three_trusting_all():
    """three members: a restored one is convicted, offline and by status, until that is set aside"""
    forked(MAP, own_keys=False)


def three_with_trust():
    """the same under the trust"""
    forked(TRUST + MAP, own_keys=True)


def restored():
    """four members: one that is restored from an older image loses no certified write"""
    with network('a b c d desk') as wan:
        c = Committee(wan, PROGRAM, 'a b c d', organism=TRUST + MAP)
        lose_a_write(wan, c, 'b d')
        assert c.run('desk', 'put', 'balance', '7', '--timeout', REFUSAL_S).status != 0
        wan.cut('d', 'a c desk', cut=False)
        put(c, 'desk', 'other', '1')
        assert c.run('desk', 'get', 'balance', '--proof', 'second').out.strip() != '100'
        status, verdict = judge(c, 'first', 'second', *(word for h in c.hosts for word in ('--store', h)))
        # `a` has forgotten its votes, so it may cast others in the views that were open in its image.
        assert status == 0 or (verdict['between'].startswith('a vote') and verdict['signed_both'] == [c.peer['a']]), verdict


def twice():
    """four members: one that runs on both sides of a partition gets no second certificate"""
    with network('a b c d copy desk west') as wan:
        c = Committee(wan, PROGRAM, 'a b c d', organism=TRUST + MAP)
        c.found()
        put(c, 'desk', 'owner', 'nobody')
        wan.cut('a b c desk', 'd copy west')
        image(c, 'a', 'copy')
        c.start('copy')
        put(c, 'desk', 'owner', 'ann')
        assert c.run('west', 'put', 'owner', 'ben', '--timeout', REFUSAL_S).status != 0
        c.stop('copy')
        wan.cut('a b c desk', 'd west', cut=False)
        put(c, 'desk', 'other', '1')
        status, verdict = judge(c, *(word for h in [*c.hosts, 'copy'] for word in ('--store', h)))
        # Both copies have voted in one view. If a connection outlasts the cut, `d` gets both votes, which rightly convicts `a`.
        assert (status, verdict.get('kind'), verdict.get('signed_both')) in ((0, None, []), (1, 'equivocation', [c.peer['a']])), verdict
        assert named(c) in ([], ['a'])


def slow_clock():
    """four members: one whose clock is slow does not admit a writer whose ticket has ended"""
    with network('a b c d desk') as wan:
        def cli(*words):
            return subprocess.check_output([PROGRAM, *map(str, words)], cwd=wan.dir, text=True).strip()

        def issue(who, path, seconds):
            cli('tickets', 'issue', 'issuer.toml', '--key', 'issuer.key', '--scope', 'read write', '--sub', who, '--aud', audience,
                '--from', int(time.time()) - 3 * 3600, '--seconds', seconds, '-o', path)

        issuer, audience = cli('key', 'new', 'issuer.key'), cli('stable-id', 'far').split()[0]
        (wan.dir / 'issuer.toml').write_text(
            f'schema_version = 1\ninstance_name = "issuer"\n'
            f'ticket_issuer = {{ name = "t", acl = [], committee = ["{issuer}@{wan.ip["desk"]}:{PORT}"] }}\n'
            f'[[organism]]\nrole = "far"\nstable_id = "{audience}"\n')
        root = json.loads(cli('freeze', 'issuer.toml', '--json'))['tickets_root']
        c = Committee(wan, PROGRAM, 'a b c d', node='tickets = ["ticket"]\ncoalition = "../issuer.toml"\n',
                      organism=f'{TRUST}acl = [{{ require = "issuer", root = "{root}" }}]\n{MAP}')
        for host in c.hosts:
            issue(c.peer[host], f'{host}/ticket', 3600)
        issue(cli('key', 'new', 'late.key'), 'late', 1)
        ended = time.time() + 2
        issue(cli('key', 'new', 'good.key'), 'good', 3600)
        (wan.dir / 'shift').write_bytes(struct.pack('qqq', -2 * 3600 * 10**9, 0, 0))
        for host in 'abc':
            c.start(host, '--found')
        c.start('d', '--found', env={'LD_PRELOAD': sys.argv[3], 'CLOCK_SHIFT': str(wan.dir / 'shift')})
        c.lead('a')

        def as_(who, verb, *words):
            return c.run('desk', verb, *words, '--key', f'{who}.key', '--ticket', who)

        until(lambda: as_('good', 'put', 'key', 'good').status == 0, 'a write with a valid ticket')
        wan.cut('desk', 'a b c')
        until(lambda: time.time() > ended, 'the ticket to end')
        ran = as_('late', 'put', 'key', 'late', '--timeout', REFUSAL_S)
        assert ran.status != 0, ran
        issue(cli('key', 'new', 'brief.key'), 'brief', 2)  # admitted first, if it is quick enough
        until(lambda: as_('brief', 'put', 'other', 'brief', '--timeout', REFUSAL_S).status != 0, 'its admission to end')
        wan.cut('desk', 'a b c', cut=False)
        assert as_('good', 'get', 'key').out.strip() == 'good'


def main():
    cases = [slow_clock, restored, twice, three_trusting_all, three_with_trust]
    try:
        with network('a'):
            pass
    except Missing as e:
        skip_all(cases, e)
    sys.exit(1 if play(cases) else 0)


main()
