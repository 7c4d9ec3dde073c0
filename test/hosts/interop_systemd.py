#!/usr/bin/env python3
"""The Debian package, its unit and a Compute provider under a real systemd with cgroup v2. Speaks TAP.

One node runs a map and the market. The provider's unit and its first image are those of Compute's manual.
"""
import json
import os
import re
from pathlib import Path

from hosts_bed import ROOT
from systemd_bed import Debian, package, play_on_debian
from tap import note, until

MANUAL = (ROOT / 'organisms/compute/README.md').read_text()
MAP, MARKET = '/etc/coalition/map.toml', '/etc/coalition/market.toml'
PATIENT = f'--timeout {Debian.patience // 2}'
BUYER = f'{MARKET} --workload job.toml --key buyer.key {PATIENT}'
MILLICORES, RAM_MIB = 250, 64
CGROUPS = Path('/sys/fs/cgroup')
# Under emulation on a busy machine, ssh's default key exchange takes longer than the sandbox allows for a login.
FAST_SSH = '#!/bin/sh\nexec /usr/bin/ssh -o KexAlgorithms=curve25519-sha256 "$@"'


def block(heading: str, language: str) -> str:
    return re.findall(rf'^## {heading}\n.*?^```{language}\n(.*?)^```', MANUAL, re.S | re.M)[0]


def show(guest: Debian, unit: str) -> dict[str, str]:
    names = 'ActiveState,Result,MainPID,NRestarts,ExecMainCode,ExecMainStatus'
    return dict(line.split('=', 1) for line in guest.run(f'systemctl show -p {names} {unit}').split())


def ready(guest: Debian) -> None:
    guest.eventually('busybox wget -qO- http://127.0.0.1:9464/readyz', 'ready')


def provider_says(guest: Debian, text: str) -> None:
    guest.eventually('journalctl -u coalition-provider -o cat', text)


class Workload:
    """A grant that runs in the guest."""

    def __init__(self, guest: Debian) -> None:
        self.guest = guest
        guest.run(f'coalition compute request {BUYER} --for 2h --json >grant')
        self.grant = json.loads(guest.run('cat grant'))['grant']['request_id']
        self.folder = f'/run/coalition/{self.grant[:40]}'

    def login(self, command: str) -> str:
        """The command's output. A login that a slow guest lets time out is tried again."""
        script = f"coalition compute shell {BUYER} --grant {self.grant} -c 'echo entered; {command}' || true"
        return until(lambda: self.guest.run(script, 'entered'), 'a login', self.guest.patience)

    def cgroup(self) -> Path:
        return Path(self.guest.run(f'realpath -e {self.folder}/memory').strip())


def installs(guest: Debian) -> None:
    """dpkg installs the package, which starts nothing, and systemd-analyze finds no fault in its unit"""
    guest.put({'root/coalition.deb': package(guest.folder)})
    note(guest.run('systemctl is-system-running --wait; systemctl --version', 'running\nsystemd').splitlines()[1])
    guest.run(f'stat -f -c %T {CGROUPS}', 'cgroup2fs')
    guest.run('dpkg -i coalition.deb; test -f /usr/share/man/man1/coalition-host-start.1.gz')
    assert guest.run('systemd-analyze verify --man=no coalition.service').strip() == ''
    assert show(guest, 'coalition')['ActiveState'] == 'inactive'


def starts(guest: Debian) -> None:
    """the unit gets ready, commits a write, and logs JSON to the journal"""
    guest.run(f'''committee="committee = ['$(coalition host init 127.0.0.1)']"
                  mkdir -p /etc/coalition
                  sed "1a $committee" /usr/share/coalition/examples/map.toml >{MAP}
                  sed "\\$a $committee" /usr/share/coalition/organisms/compute/example.toml >{MARKET}
                  coalition host configure {MARKET} {MAP} --found
                  systemctl enable --now coalition''')
    ready(guest)
    guest.run(f'coalition put {MAP} greeting hello {PATIENT}', 'version 1')
    logged = until(lambda: guest.run('journalctl -q -o cat -t coalition').strip(), 'the journal', guest.patience)
    assert all(json.loads(line) for line in logged.splitlines())


def hardened(guest: Debian) -> None:
    """the node has its own user and no privileges; even root finds /usr and /etc read-only there, and another /tmp"""
    pid, user = show(guest, 'coalition')['MainPID'], int(guest.run('id -u coalition'))
    state = ' '.join(guest.run(f'cat /proc/{pid}/status /proc/{pid}/limits').split())
    for fact in (f'Uid: {user} {user} {user} {user}', 'CapEff: 0000000000000000', 'NoNewPrivs: 1', 'open files 16384 16384'):
        assert user != 0 and fact in state, (fact, state)
    for folder in '/usr', '/etc':
        guest.run(f'touch {folder}/ours; nsenter -t {pid} -m touch {folder}/theirs', 'Read-only file system', status=1)
    guest.run(f'touch /tmp/ours; nsenter -t {pid} -m ls /tmp/ours', 'No such file', status=2)
    guest.run('stat -c "%U %a" /var/lib/coalition /var/lib/coalition/node.key', 'coalition 750\ncoalition 600')


def restarts(guest: Debian) -> None:
    """after kill -9 systemd starts the node again, and it has the write"""
    killed = show(guest, 'coalition')['MainPID']
    guest.run(f'kill -9 {killed}')
    until(lambda: show(guest, 'coalition')['MainPID'] not in ('0', killed), 'the restart', guest.patience)
    ready(guest)
    guest.run(f'coalition get {MAP} greeting {PATIENT}', 'hello')
    assert show(guest, 'coalition')['NRestarts'] == '1'


def provides(guest: Debian) -> None:
    """a provider in the manual's unit runs a granted workload, in a scope of its own"""
    guest.add_modules()
    guest.run(f"echo '{FAST_SSH}' >/usr/local/bin/ssh; chmod 755 /usr/local/bin/ssh")
    image = guest.run(block('A first image', 'sh')).strip()
    guest.run(f'''sed -e '/^image/s/".*"/"{image}"/; /^min_cpu/s/=.*/= {MILLICORES}/; /^min_ram/s/=.*/= {RAM_MIB}/' \\
                      /usr/share/coalition/organisms/compute/example.workload.toml >job.toml
                  coalition key new buyer.key''')
    guest.run(f"cat >/etc/systemd/system/coalition-provider.service <<'END'\n{block('As a service', 'ini')}END")
    guest.run(block('As a service', 'sh'))
    provider_says(guest, 'registered')
    guest.workload = w = Workload(guest)
    inside = w.login('echo note >/kept; hostname; cat /proc/self/uid_map /proc/self/cgroup')
    assert inside.split()[-5:] == ['grant', '0', '1048576', '65536', '0::/'], inside
    scope = w.cgroup().parent
    assert scope.parent == CGROUPS / 'system.slice' and scope.suffix == '.scope', scope


def outlives(guest: Debian) -> None:
    """the workload runs on while systemd stops its provider, which withdraws its card, and reloads"""
    guest.run('systemctl stop coalition-provider; systemctl daemon-reload')
    assert show(guest, 'coalition-provider')['Result'] == 'success'
    provider_says(guest, 'withdrawn')
    guest.run('systemctl start coalition-provider')
    provider_says(guest, 'withdrawn\nregistered')
    assert 'entered\nnote' in guest.workload.login('cat /kept')


def cpu(guest: Debian) -> None:
    """a busy loop is throttled to its share of a core, and the meter shows what the kernel counts"""
    w = guest.workload
    cgroup = w.cgroup()

    def sample() -> tuple[float, float, int]:
        text = guest.run(f'cat /proc/uptime {cgroup}/cpu.stat').split()
        stat = dict(zip(text[2::2], map(int, text[3::2])))
        return float(text[0]), stat['usage_usec'] / 1e6, stat['nr_throttled']

    def held() -> str | None:
        """A stall of the emulator counts as the loop's time, and is paid back later; so the window may grow."""
        seconds, used, throttled = (now - then for now, then in zip(sample(), before))
        return f'{used:.2f} core-seconds in {seconds:.2f} s' if throttled >= 30 and used <= 1.1 * seconds * MILLICORES / 1000 else None

    def metered() -> float:
        return json.loads(guest.run(f'coalition-run usage {w.grant}'))['meter']['cpu_ns'] / 1e9

    w.login('(while [ ! -e /enough ]; do :; done) </dev/null >/dev/null 2>&1 &')
    before = sample()
    note(until(held, 'the quota to hold', guest.patience))
    used = sample()[1]
    until(lambda: used <= metered() <= sample()[1], 'the meter', guest.patience)
    w.login('touch /enough')


def processes(guest: Debian) -> None:
    """nothing above the workload allows fewer than its 4,096 processes, and its forks count against that limit"""
    w = guest.workload
    cgroup = w.cgroup()
    limits = guest.run(f'cat {cgroup}/pids.max {cgroup}/../pids.max {cgroup}/../../pids.max').split()
    assert limits == ['4096', 'max', 'max'], limits
    guest.run(f'echo 8 >{cgroup}/pids.max')  # thousands would take minutes under emulation
    assert "can't fork" in w.login('for i in $(seq 8); do sleep 9999 </dev/null >/dev/null 2>&1 & done')
    guest.run(f'echo 4096 >{cgroup}/pids.max')


def gone(guest: Debian, cgroup: Path) -> None:
    guest.eventually(f'test ! -e {cgroup.parent}; test -z "$(coalition-run list; ip link show type veth; nft list ruleset)"')


def memory(guest: Debian) -> None:
    """a workload that outgrows its memory ends although the machine has swap, and leaves nothing behind"""
    w = guest.workload
    cgroup = w.cgroup()
    guest.run(f'fallocate -l {4 * RAM_MIB}M /swap; chmod 600 /swap; mkswap /swap; swapon /swap')
    fill = 'dd if=/dev/zero of=/dev/null count=1 bs='
    said = w.login(f'{fill}{RAM_MIB // 2}M && echo half && {fill}{2 * RAM_MIB}M && echo twice')
    assert 'half' in said and 'twice' not in said, said
    provider_says(guest, f'closed {w.grant}: … out of memory')
    gone(guest, cgroup)


def scope_stops(guest: Debian) -> None:
    """stopping its scope, as a shutdown does, ends a workload, which is not blamed for that"""
    w = Workload(guest)
    w.login('true')
    cgroup = w.cgroup()
    # systemd signals the processes of a scope in no fixed order. This is the worse one.
    guest.run(f'kill $(cat {w.folder}/pid); SSH_ORIGINAL_COMMAND=true coalition-run enter {w.grant}')
    guest.run(f'systemctl stop {cgroup.parent.name}')
    provider_says(guest, f'closed {w.grant}: … it was stopped')
    gone(guest, cgroup)


def stops(guest: Debian) -> None:
    """the node stops by itself when systemd asks, and no unit has failed"""
    guest.run('systemctl stop coalition-provider coalition')
    state = show(guest, 'coalition')
    clean = {'ActiveState': 'inactive', 'Result': 'success', 'ExecMainCode': str(os.CLD_EXITED), 'ExecMainStatus': '0'}
    assert clean.items() <= state.items(), state
    guest.run('systemctl is-system-running', 'running')


def removes(guest: Debian) -> None:
    """the unit is wanted at boot; purging the package stops it, and keeps its key and data"""
    guest.run('systemctl disable coalition-provider; systemctl start multi-user.target')
    ready(guest)
    guest.run('dpkg --purge coalition; ls -d /var/lib/coalition/node.key /var/lib/coalition/state/log')
    assert show(guest, 'coalition')['ActiveState'] == 'inactive'
    assert guest.run('find /etc/systemd -name coalition.service').strip() == ''


def reboots(guest: Debian) -> None:
    """a host that a user started with `host start` runs after a reboot, before anybody logs in"""
    ann = 'cd /home/ann; setpriv --reuid ann --regid ann --init-groups env HOME=/home/ann XDG_RUNTIME_DIR=/run/user/1500 coalition'
    guest.run('dpkg -i coalition.deb; useradd -m -u 1500 ann; loginctl enable-linger ann; systemctl start user@1500')
    guest.run(f'{ann} society new team --at 127.0.0.1:7800; {ann} host start team {PATIENT}', 'when the machine boots')
    guest.run(f'{ann} agent join team --name alice {PATIENT}; {ann} agent do alice post_task "the first task" {PATIENT}')
    guest.reboot()
    guest.eventually('test "$(grep -c ^ready: /home/ann/team/host.log)" -ge 2')
    guest.run(f'{ann} agent do alice tasks {PATIENT}', 'the first task')
    guest.run(f'{ann} host stop team; test -z "$(find .config -name "*.service")"')


if __name__ == '__main__':
    play_on_debian([installs, starts, hardened, restarts, provides, outlives, cpu, processes, memory, scope_stops, stops, removes,
                    reboots])
