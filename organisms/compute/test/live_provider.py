#!/usr/bin/env python3
"""`compute provide`, `coalition-run` and `compute shell` with the stock sshd, ssh, curl and tar.

The test makes its own network and mount namespaces; every address in it is one of its own.

  live_provider.py PROGRAM
"""
import contextlib
import ctypes
import json
import os
import pty
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

import live_bed
from live_bed import ask
from service_bed import Running, example
from tap import PATIENCE, free_ports, note, play, skip_all, until

PROGRAM = live_bed.PROGRAM
RUN = Path(PROGRAM).resolve().parent.parent / 'run/coalition-run'
NEW_MOUNTS_AND_NETWORK = 0x20000 | 0x40000000
MACHINE, STORE, DENIED = '192.0.2.1', '192.0.2.2', '192.0.2.3'
BUSY_SECONDS = 20 if os.environ.get('TEST_LONG') else 3


def sh(script):
    return subprocess.run(['sh', '-ec', script], check=True, stdout=subprocess.PIPE, text=True, timeout=PATIENCE).stdout


def workloads():
    return [json.loads(line) for line in sh(f'{RUN} list').splitlines()]


class Bed(contextlib.ExitStack):
    def open(self):
        folder = self.enter_context(tempfile.TemporaryDirectory(prefix='coalition-live-'))
        os.chdir(folder)
        self.image = sh(f'''
            mount --make-rprivate /; mount -t tmpfs -o mode=755 run /run
            mkdir -p /run/systemd/resolve root/bin; echo nameserver {STORE} >/run/systemd/resolve/resolv.conf
            ip link set lo up; echo 1 >/proc/sys/net/ipv4/ip_forward
            ip netns add far; ip link add name near type veth peer name eth0 netns far
            ip address add {MACHINE}/24 dev near; ip link set near up; ip -n far link set eth0 up
            ip -n far address add {STORE}/24 dev eth0; ip -n far address add {DENIED}/24 dev eth0
            cp {shutil.which('busybox')} root/bin; root/bin/busybox --install "$PWD/root/bin"
            mkdir web; echo hello >web/hello; tar -C root -cf image.tar .; {RUN} add image.tar store''').strip()
        self.start('ip', 'netns', 'exec', 'far', 'busybox', 'httpd', '-f', '-h', 'web')
        self.callback(lambda: [sh(f'{RUN} remove {w["grant"]}') for w in workloads()])
        self.up = self.enter_context(Running(folder, example(folder, 'compute')))
        ask('key', 'new', 'seller.key')
        self.port = free_ports(1 + 256)  # logins take those behind it
        self.provide()

    def start(self, *command, **streams):
        process = subprocess.Popen(command, **streams)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def provide(self, *more):
        with open('events', 'a', encoding='utf-8') as events:
            self.provider = self.start(
                PROGRAM, 'compute', 'provide', self.up.file, '--key', 'seller.key', '--cpu', '2000', '--ram', '1024',
                '--images', 'store', '--deny', DENIED + '/32', '--log-every', '1s',
                '--port', str(self.port), '--runner', RUN, *more, stdout=events)

    def options(self, image=None):
        Path('job.toml').write_text('schema_version = 1\nkind = "organism"\nname = "job"\nacl = []\n[content]\n'
                                    f'type = "workload"\nimage = "{image or self.image}"\n'
                                    'min_cpu_millicores = 500\nmin_ram_mib = 64\n')
        return [self.up.file, '--workload', 'job.toml']

    def shell(self, command, *more, image=None, data=''):
        more = more or ('--grant', self.grant, '--key', self.up.key)
        return subprocess.run([PROGRAM, 'compute', 'shell', *self.options(image), '-c', command, *more],
                              input=data, capture_output=True, text=True, timeout=PATIENCE)

    def closed(self, why):
        until(lambda: why in Path('events').read_text(), f'a final log for "{why}"')


def logs_in(b):
    """a grant gives a root shell in its own namespaces, with its limits"""
    b.grant = ask('compute', 'request', *b.options(), '--for', '5m', '--key', b.up.key)['grant']['request_id']
    p = b.shell('cat >/kept; id -u; hostname; cat /proc/self/uid_map /proc/self/status; ls /; exit 7', data='note')
    words = ' '.join(p.stdout.split())
    assert p.returncode == 7 and words.startswith('0 grant 0 1048576 65536'), p
    assert 'NoNewPrivs: 1 Seccomp: 2' in words and 'CapBnd: 00000000a80425fb' in words, words
    assert words.endswith('bin dev etc kept proc root tmp'), words
    b.cgroups = [Path('/run/coalition', b.grant[:40], c).resolve(True) for c in ('pids', 'cpu', 'cpuacct', 'memory')]
    assert (b.cgroups[0] / 'pids.max').read_text() == '4096\n'
    refusal = b.shell('true', '--grant', b.grant).stderr
    assert 'letter: not its requester' in refusal and 'needs the --key' in refusal, refusal
    assert f'started {b.grant}:' in Path('events').read_text()


def dropped_login(b):
    """when ssh fails without a message, the command says how to log in again"""
    p = b.shell('exit 255')
    assert (p.returncode, p.stdout) == (255, '') and f'--grant {b.grant}' in p.stderr, p
    assert b.shell('exit 1').stderr == ''


def terminal(b):
    """an interactive shell has a terminal of the sandbox"""
    ours, theirs = pty.openpty()
    p = b.start(PROGRAM, 'compute', 'shell', *b.options(), '--grant', b.grant, '--key', b.up.key,
                stdin=theirs, stdout=subprocess.PIPE)
    os.write(ours, b'tty; exit 3\n')
    out = p.communicate(timeout=PATIENCE)[0]
    assert b'/dev/pts/0' in out and p.returncode == 3, out


def network(b):
    """the workload reaches a store through NAT, but no denied address and not the machine"""
    p = b.shell(f'for a in {DENIED} {MACHINE}; do ping -c1 -W1 $a >/dev/null && echo reached $a & done; '
                f'wget -qO- http://{STORE}/hello; unshare -U true; wait')
    assert p.stdout == 'hello\n' and 'not permitted' in p.stderr, p
    assert sh('nft list ruleset').count('counter packets 1 ') == 2


def meters(b):
    """across kill -9 of the provider the logs add up to the meter, and two busy loops get half a core"""
    b.provider.kill()
    b.provider.wait()
    b.provide()
    loop = f'timeout {BUSY_SECONDS} sh -c "while :; do :; done"'
    before = workloads()[0]['meter']['cpu_ns'] / 1e9
    p = b.shell(f'cat /kept; echo; cat /proc/uptime; {loop} & {loop}; wait; cat /proc/uptime')
    kept, began, _, ended, _ = p.stdout.split()
    meter = json.loads(sh(f'{RUN} stop {b.grant}'))['meter']
    sh(f'yes {b.grant} | head -12 | xargs -P4 -n1 {RUN} stop')  # concurrent stops must not signal each other
    busy, seconds = meter['cpu_ns'] / 1e9 - before, float(ended) - float(began)
    note(f'{busy:.2f} core-seconds in {seconds:.2f} s')
    assert kept == 'note' and 0 < busy < seconds * 0.525 + 0.2
    b.closed('it was stopped')
    used = ask('compute', 'show', b.up.file, b.grant)['used']
    assert list(used.values()) == [meter['cpu_ns'] // 10**9, meter['mib_ms'] // 1000, meter['net_bytes']], (used, meter)
    assert used['ram_mib_seconds'] > 0 and used['net_bytes'] > 0


def images(b):
    """an image of another hash does not run; one from a URL does, until it outgrows its memory"""
    shutil.copy('image.tar', 'store/' + 'ab' * 32)
    p = b.shell('echo ran', '--for', '5m', image='ab' * 32)
    assert p.stdout == '' and f'image: {b.image}, {"ab" * 32} expected' in p.stderr, p
    b.closed('0 core-seconds, 0 MiB-seconds, 0 bytes; image:')
    other = sh(f'echo other >root/mark; tar -C root -cf other.tar .; {RUN} add other.tar web').strip()
    p = b.shell('cat /mark; dd if=/dev/zero of=/dev/null bs=128M count=1', '--for', '5m', '--from', f'http://{STORE}',
                image=other)
    assert p.stdout == 'other\n' and p.returncode != 0, p
    b.closed('out of memory')


def ends(b):
    """a session ends with its grant or its process 1, and nothing is left behind"""
    for seconds in 4, 12, 36:  # on a slow machine a short grant is over before the login
        if (p := b.shell('echo in; sleep 600', '--for', f'{seconds}s')).stdout:
            break
    assert p.stdout == 'in\n' and p.returncode in (137, 255), p
    b.shell('kill 1', '--for', '5m')
    b.closed('process 1')
    until(lambda: not workloads(), 'the workloads to be removed')
    assert 'coa' not in sh('ip link; nft list ruleset') and not any(c.exists() for c in b.cgroups)
    b.provider.terminate()
    assert b.provider.wait(PATIENCE) == 0 and 'withdrawn:' in Path('events').read_text()


def main(*cases):
    if os.geteuid() != 0 or ctypes.CDLL(None).unshare(NEW_MOUNTS_AND_NETWORK) != 0:
        return skip_all(cases, 'sandboxes need root and namespaces')
    if os.path.exists('/sys/fs/cgroup/cgroup.controllers'):
        return skip_all(cases, 'cgroup v2 needs systemd, which these namespaces hide')
    with tempfile.TemporaryDirectory() as state:
        if not shutil.which('busybox') or not RUN.exists() or subprocess.run(
                [RUN, '--dir', state, 'check'], stdout=subprocess.DEVNULL).returncode != 0:
            return skip_all(cases, 'it needs writable cgroups and `tools/setup sandbox`')
    with Bed() as bed:
        bed.open()
        failed = play(cases, bed, go_on=False)
        if failed:
            print(Path('events').read_text(), workloads(), file=sys.stderr)
    return 1 if failed else 0


if __name__ == '__main__':
    sys.exit(main(logs_in, dropped_login, terminal, network, meters, images, ends))
