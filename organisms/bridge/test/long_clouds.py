#!/usr/bin/env python3
"""The cloud backends under crashes, stuck machines, caps and a crowd.

  long_clouds.py PROGRAM
"""
import signal
import time

from clouds import CREATE, MRTD, REGIONS, keeps_secrets, leaves_nothing, made, opens, rent
from market import NODE, main
from tap import PATIENCE, note, until

CROWD = 50
PROVISION = {'aws': ['RunInstances', 'DescribeInstances'], 'gcp': ['insert', 'wait', 'get'],
             'azure': ['put_group', 'put_vm', 'operation', 'addresses']}


def times(m):
    """each backend gives a shell; the time from the grant is noted"""
    for region in 'home', *REGIONS.values():
        rental, began = m.rent(region=region), time.monotonic()
        rental.enter()
        note(f'{region}: {time.monotonic() - began:.1f} s')
        rental.end()


def killed(m):
    """-9 after each call of a provision leaves one machine and one receipt"""
    def strike(call):
        if call in due:
            due.clear()
            m.up.signal(NODE, signal.SIGKILL)

    due, m.cloud.after = [], strike
    for kind, calls in PROVISION.items():
        for call in calls:
            m.idle()
            rental = rent(m, kind)
            due.append(f'{kind}.{call}')
            rental.end()
            assert not due and len(made(m, rental)) == 1 and rental.log().count('receipt') == 1, rental.log()


def odd_answers(m):
    """a used ClientToken gives way to the next; four unreadable answers, or a foreign link, lead elsewhere"""
    m.cloud.fail('aws.RunInstances', '400 IdempotentParameterMismatch', 'no-answer', 'cut')
    (rental := rent(m, 'aws')).end()
    assert 'ClientToken was used' in m.log() and len(made(m, rental)) == 1
    for kind, faults in ('gcp', ('html', 'half', 'huge', 'html')), ('azure', ('other-host',)):
        m.cloud.fail(CREATE[kind], *faults)
        (rental := rent(m, kind)).end()
        assert [i.type for i in made(m, rental)] == ['first', 'second'] and 'receipt 2' in rental.log()


def held(m):
    """a `wait` that Google holds for longer than any other call is not given up"""
    m.idle()
    m.cloud.fail('gcp.wait', 'held')
    m.cloud.lag, lag, before = 0, m.cloud.lag, m.cloud.calls['gcp.wait']
    rental = rent(m, 'gcp').enter()
    assert m.cloud.calls['gcp.wait'] == before + 1
    m.cloud.lag = lag
    rental.end()


def stuck(m):
    """a machine that is stuck or has no address is ended after `boot`, and the next place gives receipt 2"""
    for fault in 'stuck', 'no-address':
        m.idle()
        m.restart(boot=f'{PATIENCE // 2}s', rest='1h')
        m.all_open()
        for kind in REGIONS:
            m.cloud.fail(CREATE[kind], fault)
        rentals = [rent(m, kind) for kind in REGIONS]
        for rental, shell in [(r, r.start('echo in; kill 1')) for r in rentals]:
            assert 'in' in shell.communicate(timeout=2 * PATIENCE)[0].splitlines()
            assert [i.type for i in made(m, rental)] == ['first', 'second'] and 'receipt 2' in rental.log()


def unlisted(m):
    """a pinned mrtd goes to no place without it, even where the bridge's own node has it"""
    m.idle()
    backends, m.backends = m.backends, [b.replace(MRTD, '11' * 48) for b in m.backends]
    m.restart()
    m.backends = backends
    m.all_open()
    rental = rent(m, 'gcp', tdx=True, mrtd=MRTD)
    assert 'without a login' in rental.shell('true', *m.attest) and not made(m, rental)


def capped(m):
    """at the cap the clouds close and the rest runs on"""
    m.idle()
    if time.gmtime().tm_mon != time.gmtime(time.time() + 7200).tm_mon:
        return note('the month is about to end, and its cap with it')
    m.restart(month=f'{m.state()["spent_month_microusd"] / 1e6 + 0.4:.6f}')
    m.all_open()
    until(lambda: 'max_duration_sec 3600' in m.cards()[REGIONS['aws']]['schemes'], 'a card that sells an hour')
    rental = rent(m, 'aws').enter()
    assert m.places() == ['capped'] * 6 + ['open'] * 2
    until(lambda: not m.cards()[REGIONS['gcp']]['declared_rates'], 'a card without room')
    rental.end()


def crowd(m):
    """50 grants at once, 200 ms a call, every tenth throttled: 50 logins on 50 machines"""
    m.idle()
    m.restart(log_every='10m', cap='100.00')
    m.cloud.latency, m.cloud.throttle_every, before = 0.2, 10, len(m.apis['aws'].instances)
    workload = m.workload(m.busybox, region=REGIONS['aws'])
    shells = [m.start('compute', 'shell', m.up.file, '--workload', workload, '--for', '3h', '--wait', '5m',
                      '--timeout', str(PATIENCE), '-c', 'echo in; kill 1') for _ in range(CROWD)]
    for shell in shells:
        said = shell.communicate(timeout=5 * PATIENCE)[0]
        assert 'in' in said.splitlines(), said
    grants = [i.tags['coalition-grant'] for i in m.apis['aws'].instances[before:]]
    assert len(grants) == len(set(grants)) == CROWD


main(opens, times, killed, odd_answers, held, stuck, unlisted, capped, leaves_nothing, crowd, leaves_nothing, keeps_secrets)
