#!/usr/bin/env python3
"""Two metal hosts behind a zipnet: the door, the sandbox's limits, images, and hosts that fail.

  long_metal.py PROGRAM
"""
import io
import os
import shutil
import subprocess
import tarfile

from bridge_bed import DENIED, GATEWAY, keygen, output
from live_bed import ask, run
from market import main
from tap import PATIENCE, note, until

BUSY_SECONDS = 20


def through_the_shuffle(m):
    """a letter through the zipnet gives a login"""
    m.open(m.metal(), m.metal(), options=['--shuffle'], images=[f'http://{GATEWAY}:9', m.url], rest='5s', sweep_every='10s',
           log_every='10s')
    m.rental, m.login = m.rent(ram_mib=2048), m.folder / 'login'
    keeper = m.folder / 'bin/ssh'  # keeps the files that `compute shell` hands to ssh
    keeper.parent.mkdir()
    keeper.write_text(f'#!/bin/sh\ncp -r . {m.login}\nexec {shutil.which("ssh")} "$@"\n')
    keeper.chmod(0o755)
    assert m.rental.shell(env={**os.environ, 'PATH': f'{keeper.parent}:{os.environ["PATH"]}'}).endswith('in')
    assert m.cards()['home']['schemes'][1].startswith('zipnet ')
    m.folder_there = f'/run/coalition/{m.rental.grant[:40]}'


def ssh(folder, *words):
    return subprocess.run(['ssh', '-F', 'config', *words], cwd=folder, input='', stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, text=True, timeout=2 * PATIENCE).stdout.strip()


def door(m):
    """another key, another CA, an old certificate, a forwarding, a shell outside and another host key are refused"""
    other, forced = shutil.copytree(m.login, m.folder / 'other'), ('-O', f'force-command={m.folder_there}/run enter')

    def certified(*options):
        output('ssh-keygen', '-q', '-s', other / 'ca', '-I', 'test', '-n', 'root', *options, other / 'key.pub')
        return ssh(other, 'grant', 'hostname')

    assert 'failed' in ssh(m.login, '-W', m.url.removeprefix('http://'), 'grant')
    authority, _ = keygen(other / 'ca'), keygen(other / 'key')
    assert 'Permission denied' in ssh(other, 'grant', 'hostname') and 'Permission denied' in certified(*forced)
    m.hosts[0].run(f'echo {authority} >>{m.folder_there}/ca.pub')  # so that the test can date a certificate
    assert certified(*forced) == 'grant'
    assert 'Permission denied' in certified(*forced, '-V', '-2h:-1h')
    assert os.uname().nodename not in certified().split()  # sshd hangs up on a certificate without a forced command
    (other / 'known_hosts').write_text(f'grant {authority}\n')
    assert 'Host key verification failed' in certified(*forced)


def neighbours(m):
    """a workload reaches the store, but no denied address, its host or its neighbour, which runs out of memory alone"""
    neighbour = m.rent(ram_mib=64)
    address = neighbour.shell("ip -o -4 address show eth0 | awk '{print $4}'").split()[-1].partition('/')[0]
    m.hosts[0].run(f'busybox ping -c1 {DENIED}')
    assert ssh(m.login, 'grant', f'for a in {GATEWAY} {DENIED} {m.hosts[0].address} {address}; do '
                                 'ping -c1 -W2 $a >/dev/null && echo $a & done; wait') == GATEWAY
    neighbour.shell('dd if=/dev/zero of=/dev/null bs=128M count=1')
    neighbour.closed('out of memory')
    assert ssh(m.login, 'grant', 'hostname') == 'grant'


def processes(m):
    """of 5,000 processes, 4,096 start"""
    said = ssh(m.login, 'grant', "mkfifo /never; sh -c 'for i in $(seq 5000); do read x </never & done' >/said 2>&1; "
                                 'read said </said; echo $said')
    count = int(m.hosts[0].run(f'cat {m.folder_there}/pids/pids.current'))
    assert "can't fork" in said and 4090 <= count <= 4096, (said, count)
    ssh(m.login, 'grant', 'kill 1')
    m.rental.closed('process 1')


def meters(m):
    """two busy loops for 20 s in half a core are logged as 10 s"""
    rental, loop = m.rent(), f'timeout {BUSY_SECONDS} sh -c "while :; do :; done"'
    for shares in (path for c in m.hosts[0].cgroups for path in c.glob('cpu.shares')):
        shares.write_text('65536')  # so that other work on this machine leaves it that half core
    rental.shell(f'{loop} & {loop}; wait')
    there = f'/run/coalition/{rental.grant[:40]}'
    *words, used_ns = m.hosts[0].run(f'cat {there}/cpu/cpu.stat {there}/cpuacct/cpuacct.usage').split()
    used, throttled = int(used_ns) / 1e9, int(words[words.index('nr_throttled') + 1])
    note(f'{used:.2f} core-seconds; the quota was reached in {throttled} periods')
    # A busy machine may give less than the quota: only a period in which it was reached is surely 50 ms.
    assert 0.95 * throttled * 0.05 <= used <= 1.05 * BUSY_SECONDS / 2
    assert rental.end()['cpu_core_seconds'] in (int(used), int(used + 0.2))


def image_with(m, name, **attributes):
    shutil.copy(m.store / m.busybox, m.folder / 'odd.tar')
    entry = tarfile.TarInfo(name)
    for key, value in attributes.items():
        setattr(entry, key, value)
    with tarfile.open(m.folder / 'odd.tar', 'a') as tar:
        tar.addfile(entry, io.BytesIO())
    return m.add(m.folder / 'odd.tar')


def images(m):
    """an image of another hash, with `../` or a device, or in no store, does not run; an endless one is cut; setuid does nothing"""
    shutil.copy(m.store / m.busybox, m.store / ('ab' * 32))
    (m.store / ('cd' * 32)).write_bytes(bytes(17 << 20))
    for image, why in (('ab' * 32, 'expected'), ('cd' * 32, 'larger than'), ('ef' * 32, '404'),
                       (image_with(m, f'..{m.folder}/outside'), 'image: tar'),
                       (image_with(m, 'null', type=tarfile.CHRTYPE, devmajor=1, devminor=3), 'image: tar')):
        rental = m.rent(image, ram_mib=16)
        assert 'without a login' in rental.shell() and not any(rental.closed(why).values())
    assert not (m.folder / 'outside').exists() and 'rests' not in m.log()
    rental = m.rent(image_with(m, 'setuid', mode=0o4755), ram_mib=16)
    assert 'nosuid,nodev' in rental.shell('test -u /setuid && grep " / " /proc/mounts; kill 1', '--from', m.url + '/endless')
    rental.closed('process 1')


def hosts_fail(m):
    """a full disk and a reboot send a grant elsewhere, and a changed host key closes the host"""
    first, second = m.hosts
    first.run('mount -o remount,size=1m /run; ! head -c 2M /dev/zero >/run/full 2>&-; truncate -s -4096 /run/full')
    rental = m.rent().enter()  # one page is free, or a second if the last workload has just left
    assert 'its disk is full' in rental.log() or 'No space left' in rental.log()
    until(lambda: 'runs at metal-2' in rental.log(), 'the other host')
    first.run('rm /run/full')
    m.all_open()
    second.halt()
    second.start()
    until(lambda: 'runs at metal-1' in rental.log() and 'receipt 2' in rental.log(), 'the grant to begin anew')
    rental.end()
    second.halt()
    keygen(second.host_key)
    second.start()
    until(lambda: m.state()['places'][1]['trouble'] == 'closed: metal: host key', 'the host to close')


def module_retires(m):
    """when the module retires, its grants end, and `sweep` no longer believes it"""
    m.rent().enter()
    ask('retire', m.up.file, 'compute', '--reason', 'retired', '--at', 'seq:1000', '--key', m.up.key)
    until(lambda: not m.hosts[0].run(f'{m.runner} list'), 'the workloads to end')
    status, _, said = run('bridge', 'sweep', m.node)
    assert status != 0 and 'retired' in said, said


main(through_the_shuffle, door, neighbours, processes, meters, images, hosts_fail, module_retires)
