"""Memory, CPU, disk writes and traffic of nodes that have nothing to do."""
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

from harness import ROOT, Bench, Skip
from peers import Etcd
from servers import MEMBERS, Committee, Servers, Up

DAY_S = 86400
AWAKE_S = 15  # an organism rests ten seconds after its last command


def percent_of_core(servers: Servers, seconds: float) -> list[float]:
    before = servers.cpu_seconds()
    time.sleep(seconds)
    return [(now - then) / seconds * 100 for then, now in zip(before, servers.cpu_seconds())]


def at_rest(b: Bench, servers: Servers) -> tuple[list[float], list[float], list[float]]:
    """CPU, PSS and private memory of each process, once starting is over (a minute at most)."""
    with servers:
        for _ in range(30):
            if sum(percent_of_core(servers, 2)) < 5:
                break
        return percent_of_core(servers, b.rest), servers.mib('Pss'), servers.mib('Private_Dirty')


def rows_rest(b: Bench) -> None:
    cpu, pss, dirty = at_rest(b, Committee(b))
    b.limit('a node at rest: Private_Dirty (MiB)', [max(dirty)], 6)
    b.limit('a node at rest: PSS (MiB)', [max(pss)], 12)
    b.limit('a node at rest: percent of a core', [max(cpu)], 0.3)
    etcd_cpu, etcd_pss, _ = at_rest(b, Etcd(b))
    b.row('three nodes at rest: PSS against etcd (MiB)', [(sum(pss), sum(etcd_pss))], '<= 0.5')
    b.row('three nodes at rest: percent of a core against etcd', [(sum(cpu), sum(etcd_cpu))], '<= 0.2')


def rows_rest_many(b: Bench) -> None:
    for members in (1, MEMBERS):
        for thousands in (1, 10):
            cpu, pss, _ = at_rest(b, Committee(b, 1000 * thousands, members))
            name = f'{thousands},000 groups at rest, {members} process{"es" if members > 1 else ""}'
            b.limit(f'{name}: PSS of one (MiB)', [max(pss)], 64 * thousands)
            b.limit(f'{name}: percent of a core', [max(cpu)], 2 * thousands)


def counters(pid: int) -> tuple[int, int]:
    """Bytes that a process has written to its disk, and that its open TCP connections have sent."""
    written = re.findall(r'^write_bytes: (\d+)', Path(f'/proc/{pid}/io').read_text(), re.M)
    sockets = subprocess.check_output(['ss', '--tcp', '--info', '--processes', '--oneline'], text=True)
    sent = re.findall(rf'pid={pid},.* bytes_sent:(\d+)', sockets)
    return int(written[0]), sum(map(int, sent))


def mb_a_day(up: Up, seconds: float) -> tuple[float, float]:
    """What the busiest host writes and sends, once the committee has had time to rest."""
    time.sleep(min(seconds, AWAKE_S))
    before = [counters(pid) for pid in up.member_pids]
    time.sleep(seconds)
    after = [counters(pid) for pid in up.member_pids]
    written, sent = (max(now[i] - then[i] for then, now in zip(before, after)) for i in (0, 1))
    return written / 1e6 * DAY_S / seconds, sent / 1e6 * DAY_S / seconds


def rows_rest_organism(b: Bench) -> None:
    if not shutil.which('ss'):
        raise Skip('ss is missing; it is in the package iproute2')
    subprocess.run([b.coalition, 'new', 'organism', 'pledges', '--lang', 'python', '-o', b.dir], check=True,
                   stdout=subprocess.DEVNULL)
    project, seconds = b.dir / 'pledges', b.rest if b.quick else 40
    program = 'env', f'PYTHONPATH={ROOT / "python"}', sys.executable, str(project / 'pledges.py')
    example = (project / 'example.toml').read_text()
    for trust, text in {'majority': example, 'all': re.sub(r'(?m)^trust .*', 'trust = "all"', example)}.items():
        file = project / f'{trust}.toml'
        file.write_text(text)
        name = f'idle template, trust = "{trust}"'
        with Up(b, file, program=program) as up:
            written, sent = mb_a_day(up, seconds)
            b.limit(f'{name}: disk writes of a host (MB a day)', [written], 10)
            b.no_row(f'{name}: sent by a host (MB a day)', f'{sent:.0f}')
            up.spawn([b.coalition, 'get', str(up.run), '--stream', 'added', '--timeout', '1h'])
            written, sent = mb_a_day(up, seconds)
            if up.processes[-1].poll() is not None:
                raise RuntimeError(f'the watcher has ended: {(up.dir / "log").read_text()}')
            b.no_row(f'{name}, one watcher: written, sent (MB a day)', f'{written:.0f}, {sent:.0f}')
