#!/usr/bin/env python3
"""The three cloud backends against harness/cloud: logins, refusals and orphans.

  live_clouds.py PROGRAM
"""
import shutil
from pathlib import Path

from clouds import CREATE, MRTD, REGIONS, keeps_secrets, leaves_nothing, made, opens, plant, rent
from cloud.server import THROTTLED
from live_bed import ask, run
from market import main
from tap import until


def logs_in(m):
    """each cloud gives root with half a core and 256 MiB, once, though answers are lost and tokens end"""
    m.cloud.fail('gcp.wait', 'token-ends')
    m.cloud.fail('azure.operation', 'token-ends', 'html')
    m.cloud.fail('aws.DescribeInstances', 'half')
    m.rentals = {}
    for kind in REGIONS:
        m.cloud.fail(CREATE[kind], THROTTLED[kind], 'untold')
        rental = m.rentals[kind] = rent(m, kind)
        assert rental.shell('id -u; cat /proc/1/comm').split()[-2:] == ['0', 'run']
        (instance,) = made(m, rental)
        limits = instance.machine.run('cd /run/coalition/*/; cat cpu/cpu.cfs_quota_us memory/memory.limit_in_bytes')
        assert limits.split() == ['50000', str(256 << 20)]
        assert instance.machine.run('cat /proc/sys/net/ipv4/ip_forward') == '1\n'
    assert m.cloud.calls['gcp.token'] == m.cloud.calls['azure.token'] == 2 and made(m, m.rentals['gcp'])[0].confidential


def attests(m):
    """a TDX workload is entered only after good quotes on the card and from the machine, with its mrtd and its grant"""
    def quoting(emulator):
        machine.run(f'ln -sfn {m.folder / emulator} /run/coalition/emulator')
        return rental.shell('echo in', *m.attest)

    ask('emulator', m.folder / 'foreign', '--mr-td', MRTD)
    ask('emulator', shutil.copytree(m.folder / 'emulator', m.folder / 'other'), '--mr-td', '33' * 48)
    rental = rent(m, 'gcp', tdx=True, mrtd=MRTD)
    assert 'needs --attest' in rental.shell()
    assert "the card's quote" in rental.shell('true', '--attest', m.folder / 'foreign/attest.toml') and not made(m, rental)
    assert 'tdx: the machine' in (said := rental.shell('true', *m.attest)), said
    machine = made(m, rental)[0].machine
    for emulator, words in ('foreign', "the machine's quote"), ('other', 'another mrtd'):
        assert words in (said := quoting(emulator)), said
    assert (said := quoting('emulator')).splitlines()[-1] == 'in', said
    machine.run(f'printf {"0" * 64} >/run/coalition/{rental.grant[:40]}/binding')
    assert 'report data' in quoting('emulator')
    machine.run(f'SSH_ORIGINAL_COMMAND="kill 1" {m.runner} enter {rental.grant} </dev/null || true')
    rental.closed('process 1')


def sweeps(m):
    """`sweep` ends old orphans on every page, but nothing on half a list or after a link to another host"""
    orphans = [plant(m, kind, f'{n}' * 40) for kind in REGIONS for n in range(3)]
    spared = [plant(m, kind, 'a' * 40, ours=False) for kind in REGIONS] + [plant(m, k, 'b' * 40, age=5) for k in ('aws', 'gcp')]
    m.cloud.fail('aws.DescribeInstances', None, 'redirect')
    m.cloud.fail('gcp.list', None, '403 forbidden')
    m.cloud.fail('azure.list', 'other-host')
    status, _, said = run('bridge', 'sweep', m.node)
    assert status == 1 and 'list: other host' in said and 'redirect' in said and not any(i.ended for i in orphans), said
    assert run('bridge', 'sweep', m.node)[0] == 0
    assert all(i.ended for i in orphans) and not any(i.ended for i in spared)
    for instance in spared:
        instance.end()
    del m.apis['azure'].groups['g-' + 'a' * 40]


def mends(m):
    """with its clock 20 minutes off, a restarted bridge marks its machines again and ends a second one"""
    instances = [made(m, rental)[0] for rental in m.rentals.values()]
    second = plant(m, 'aws', m.rentals['aws'].grant, age=0)
    m.cloud.skew = 1200
    for instance in instances:
        instance.tags.clear()
    m.restart(sweep_every='3s')
    until(lambda: second.ended and all(len(i.tags) == 2 for i in instances), 'one marked machine a grant')
    for instance in instances:
        instance.tags.clear()
    until(lambda: all(len(i.tags) == 2 for i in instances), 'the running bridge to mark them too')
    assert m.state()['places'][0]['clock_off_s'] > 1100 and all(r.log().count('receipt') == 1 for r in m.rentals.values())
    m.cloud.skew = 0


def revoked(m):
    """revoked credentials close a backend until its login changes, and what runs is served"""
    for api in m.apis.values():
        api.rotate()
    until(lambda: m.places().count('closed') == 6, 'the clouds to close')
    logs = m.rentals['gcp'].enter().log().count('core-seconds')
    until(lambda: m.rentals['gcp'].log().count('core-seconds') > logs, 'one more log')
    for kind, api in m.apis.items():
        Path(m.folder, f'{kind}.login').write_text('\ufeff' + api.login, encoding='utf-8', newline='\r\n')
    m.all_open()


def ended_by_hand(m):
    """a machine that somebody ends is replaced, under the next number"""
    for rental in m.rentals.values():
        made(m, rental)[0].end()
    for kind, rental in m.rentals.items():
        until(lambda: f'receipt {3 if kind == "gcp" else 2}' in rental.log(), 'the next receipt')
        assert rental.end()['ram_mib_seconds'] > 0 and len(made(m, rental)) == 2


def outlasts(m):
    """a grant of 130 days is served at Google, though its first operation is throttled, and takes only today's share"""
    m.cloud.fail('gcp.insert', '200 RESOURCE_OPERATION_RATE_EXCEEDED')
    rental = rent(m, 'gcp', duration='130d').enter()
    assert m.state()['spent_day_microusd'] < 10**7 and [i.type for i in made(m, rental)] == ['first']
    rental.end()


def goes_elsewhere(m):
    """without capacity the next type follows, then the next backend; when all refuse, the card is empty"""
    m.idle()
    m.restart(rest='1h')
    m.all_open()
    m.cloud.fail('gcp.insert', '200 ZONE_RESOURCE_POOL_EXHAUSTED')
    (rental := rent(m, 'gcp')).end()
    assert [i.type for i in made(m, rental)] == ['second']
    m.cloud.fail('azure.put_vm', '409 SkuNotAvailable', '409 OperationNotAllowed')
    (rental := rent(m, 'azure')).end()
    assert 'runs at metal' in rental.log() and not m.apis['azure'].groups
    m.cloud.fail('aws.RunInstances', '400 InsufficientFreeAddressesInSubnet The subnet is full.', '500 InsufficientInstanceCapacity')
    assert 'without a login' in (rental := rent(m, 'aws')).shell() and not any(rental.closed('no place').values())
    until(lambda: not m.cards()[REGIONS['aws']]['declared_rates'], 'a card without room')
    assert m.places('aws') == ['resting'] * 2 and 'The subnet is full.' in m.state()['places'][0]['trouble']


main(opens, logs_in, attests, sweeps, mends, revoked, ended_by_hand, outlasts, goes_elsewhere, leaves_nothing,
     keeps_secrets)
