"""Against the Rust crate mosaik, whose design this project follows. docs/reference/mosaik.md has the method.

A row's name is `mosaik: WHAT`, and may end with `; disk` or, where mosaik ran out of time, `; unfinished`.
mosaik_table.py makes a table of them.
"""
import os
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Callable, Sequence
from pathlib import Path

import bounds
import mosaik_bed
from harness import Bench, Figures, Round, figures
from mosaik_bed import Silent
from mosaik_servers import Bed, Mosaik, MosaikMachine, MosaikMap, Ours, Talking, isolated
from rows.idle import percent_of_core
from rows.streams import RATE, fan
from servers import BASE_PORT, MEMBERS, Committee, Servers

WARM_S = 0.2
LIMIT_S = 25  # for what mosaik may not finish
OUR_TIMINGS_MS = 100, 300  # heartbeat and election timeout, as in src/consensus/consensus.c
COLUMNS = {'rate': 'a second', 'p50_us': 'p50 (us)', 'p99_us': 'p99 (us)', 'srv_cpu_us_per_op': 'CPU of each (us)'}


def row(b: Bench, what: str, pairs: Sequence[tuple[float, float]], *notes: str, needed: str = '') -> None:
    b.row('; '.join([f'mosaik: {what}', *notes]), pairs, needed)


def compare(b: Bench, what: str, rounds: Sequence[Round], figure: str, needed: str = '') -> None:
    """A row, and one more without a target if ours has the figure on disk too."""
    row(b, what, [(ours[figure], theirs[figure]) for ours, theirs in rounds], needed=needed)
    if f'disk_{figure}' in rounds[0][0]:
        row(b, what, [(ours[f'disk_{figure}'], theirs[figure]) for ours, theirs in rounds], 'disk')


def with_disk(tmpfs: Figures, disk: Figures) -> Figures:
    return tmpfs | {f'disk_{name}': value for name, value in disk.items()}


def closed_loops(bed: Bed, sides: Sequence[Talking], mode: str, outstanding: int,
                 where: Callable[[Talking], int] = lambda side: side.leader()) -> list[Round]:
    """The sides are mosaik, ours on tmpfs and, if there is a third, ours on disk."""
    def measure(i: int) -> Figures:
        with bed.direct():
            return sides[i].measure(where(sides[i]), mode, outstanding, WARM_S, bed.disk.seconds * 0.7)

    return bed.disk.alternate(lambda: with_disk(measure(1), measure(2) if sides[2:] else {}), lambda: measure(0))


def map_writes(bed: Bed) -> None:
    with (MosaikMap(bed.disk) as theirs, Ours(bed.tmpfs, KV_COLLECTIONS='write') as tmpfs,
          Ours(bed.disk, BASE_PORT + 10, KV_COLLECTIONS='write') as disk):
        for n, needed in ((1, '> 1'), (64, '>= 2'), (256, '>= 2')):
            rounds = closed_loops(bed, (theirs, tmpfs, disk), 'load', n)
            for figure, words in COLUMNS.items():
                compare(bed.disk, f'map writes, {n} outstanding: {words}', rounds, figure, needed if figure == 'rate' else '')
            bounds.row(bed.disk, f'map writes without disks, {n} outstanding', rounds, bounds.echo(bed.disk, n))


def machine(bed: Bed) -> None:
    b = bed.disk
    with MosaikMachine(b) as theirs, Ours(bed.tmpfs) as tmpfs, Ours(b, BASE_PORT + 10) as disk:
        for n in (1, 64):
            compare(b, f'commands, {n} outstanding: a second', closed_loops(bed, (theirs, tmpfs, disk), 'load', n), 'rate')
        theirs.ask(theirs.leader(), 'fill', 64, 10000)
        tmpfs.ask(0, 'fill', 64, 10000, 128)
        for place, where, n in (('the leader', lambda side: side.leader(), 64), ('a follower', Talking.follower, 1),
                                ('a follower', Talking.follower, 64)):
            rounds = closed_loops(bed, (theirs, tmpfs), 'read', n, where)
            compare(b, f'strong reads at {place}, {n} outstanding: a second', rounds, 'rate')


def their_fan(bed: Bed, peers: Mosaik, subscribers: int, readers: int, rate: int = 0) -> Figures:
    producer, reader = peers.talkers[:2]
    # The direct path to a stopped subscriber seems dead, so its share may go to the relay.
    with bed.direct(0.01 + 1.2 * (subscribers - readers) / subscribers):
        producer.tell('send', subscribers, readers, 2 * WARM_S + bed.disk.seconds, rate)
        found = figures(reader.ask('count', WARM_S, bed.disk.seconds, producer.pid))
        producer.hear()
    return found


def subscribers(bed: Bed) -> None:
    b = bed.disk
    for n in (1, 8, 64):
        with Mosaik(b, 2) as peers:
            peers.ask(0, 'produce', 'false')
            peers.ask(1, 'subscribe', n)
            settle(peers, 3)  # each peer exchanges catalogs with every other
            rounds = b.alternate(lambda: fan(b, 'rate', n), lambda: their_fan(bed, peers, n, n))
            compare(b, f'fan-out to {n}: deliveries a second', rounds, RATE)
            compare(b, f"fan-out to {n}: the producer's CPU for each (us)", rounds, 'cpu_us_per_delivery')
            if n == 8:
                rounds = b.alternate(lambda: fan(b, 'pace', n, 10000), lambda: their_fan(bed, peers, n, n, 10000))
                for p in ('p50', 'p99'):
                    compare(b, f'latency at 10,000 items a second to 8: {p} (us)', rounds, f'{p}_us')


def stopped_subscriber(bed: Bed) -> None:
    b = bed.disk

    def one_stopped() -> Figures:
        with Mosaik(b, 3) as peers:
            peers.ask(0, 'produce', 'true')
            peers.ask(1, 'subscribe', 7)
            peers.ask(2, 'subscribe', 1)
            settle(peers, 3)
            peers.talkers[2].send_signal(signal.SIGSTOP)
            return their_fan(bed, peers, 8, 7)

    compare(b, 'one of 8 subscribers is stopped: deliveries a second', b.alternate(lambda: fan(b, 'stop', 8), one_stopped), RATE)


def late_reader(bed: Bed) -> None:
    def ours(keys: int) -> float:
        with tempfile.TemporaryDirectory(dir=bed.tmpfs.dir) as folder:
            return bed.disk.run('reader', folder, keys, keys, 128, BASE_PORT)['seconds']

    def theirs(keys: int) -> float:
        with bed.direct(), writer.add_peer() as reader:
            try:
                return figures(reader.ask('follow', keys, seconds=LIMIT_S))['seconds']
            except Silent:
                return LIMIT_S

    with Mosaik(bed.disk, 1) as writer:
        writer.ask(0, 'maps', 1)
        for keys, times in ((10000, bed.disk.rounds), (1000000, 1)):
            writer.ask(0, 'extend', keys, seconds=300)
            pairs = [(ours(keys), theirs(keys)) for _ in range(times)]
            unfinished = ['unfinished'] if any(seconds == LIMIT_S for _, seconds in pairs) else []
            row(bed.disk, f'a late reader has {keys:,} keys after (s)', pairs, *unfinished)


def fail_over(side: Talking, signo: signal.Signals) -> Figures:
    """The writer is a member that survives."""
    began = time.monotonic()
    with side:
        started = {'start_ms': (time.monotonic() - began) * 1000}
        return started | side.ask(side.follower(), 'kill', int(signo), side.talkers[side.leader()].pid)


def elections(bed: Bed) -> None:
    b, times = bed.disk, range(bed.disk.rounds)
    signals = signal.SIGKILL, signal.SIGSTOP
    ours = {s: [with_disk(fail_over(Ours(bed.tmpfs), s), fail_over(Ours(b), s)) for _ in times] for s in signals}
    # With its own timings mosaik only waits, for seconds, so one run shows them.
    for words, timings, runs in (("mosaik's timings", (), range(1)), ('our timings', OUR_TIMINGS_MS, times)):
        starts: list[Round] = []
        for signo in signals:
            theirs = [fail_over(MosaikMachine(b, *timings), signo) for _ in runs]
            rounds = [(mine, theirs[i % len(theirs)]) for i, mine in enumerate(ours[signo])]
            compare(b, f'fail-over after {signo.name}, {words} (ms)', rounds, 'failover_ms')
            starts += rounds
        compare(b, f'start to first commit, {words} (ms)', starts, 'start_ms')


def settle(servers: Servers, most_s: int) -> None:
    """Waits until the processes are nearly idle, but no longer than that."""
    for _ in range(2 * most_s):
        if sum(percent_of_core(servers, 0.5)) < 10:
            return


def at_rest(b: Bench, servers: Servers) -> Figures:
    settle(servers, 5)
    return {'cpu': sum(percent_of_core(servers, 3 * b.seconds)), 'pss': sum(servers.mib('Pss'))}


def stripped_mib(b: Bench, program: Path) -> float:
    """With the shared libraries that it needs besides those of the C runtime."""
    needed = re.findall(r'(\S+) => (/\S+)', subprocess.check_output(['ldd', program], text=True))
    subprocess.run(['strip', '-o', b.dir / 'stripped', program], check=True)
    files = [b.dir / 'stripped', *(path for name, path in needed if not re.match(r'lib(c|m|gcc_s)\.so', name))]
    return sum(map(os.path.getsize, files)) / 2**20


def idle(bed: Bed) -> None:
    b = bed.disk
    for groups in (1, 100, 1000):
        with Committee(b, groups, KV_COLLECTIONS='write') as committee:
            ours = at_rest(b, committee)
        with Mosaik(b) as peers:
            try:
                deadline = time.monotonic() + LIMIT_S
                for i in range(MEMBERS):
                    peers.ask(i, 'maps', groups, seconds=deadline - time.monotonic())
                notes = []
            except Silent:
                notes = ['unfinished']
            theirs = at_rest(b, peers)
        what = f'{groups:,} idle map{"s" if groups > 1 else ""}, three processes'
        row(b, f'{what}: PSS (MiB)', [(ours['pss'], theirs['pss'])], *notes)
        # CPU time is counted in ticks of 10 ms, and the ratio needs one at least.
        row(b, f'{what}: percent of a core', [(ours['cpu'], max(theirs['cpu'], 1 / (3 * b.seconds)))], *notes)
    sizes = stripped_mib(b, b.build / 'bench' / 'kv_member'), stripped_mib(b, mosaik_bed.program('mosaik-bench'))
    row(b, "a member's program with its libraries, stripped (MiB)", [sizes])


def crash(bed: Bed) -> None:
    def lost(side: Talking, *value_bytes: int) -> float:
        with side:
            side.ask(side.leader(), 'fill', 64, 1000, *value_bytes)
            side.crash()  # starting again writes the first key, which is therefore never lost
            return side.ask(side.leader(), 'lost', 1000)['lost']

    pair = lost(Ours(bed.disk), 128), lost(MosaikMachine(bed.disk, *OUR_TIMINGS_MS))
    row(bed.disk, 'of 999 acknowledged writes, lost when all three are killed', [pair], 'disk')


def rows_mosaik_map(b: Bench) -> None:
    isolated(b, map_writes)


def rows_mosaik_machine(b: Bench) -> None:
    isolated(b, machine)


def rows_mosaik_subscribers(b: Bench) -> None:
    isolated(b, subscribers)


def rows_mosaik_stopped(b: Bench) -> None:
    isolated(b, stopped_subscriber)


def rows_mosaik_late(b: Bench) -> None:
    isolated(b, late_reader)


def rows_mosaik_elections(b: Bench) -> None:
    isolated(b, elections)


def rows_mosaik_idle(b: Bench) -> None:
    isolated(b, idle)


def rows_mosaik_crash(b: Bench) -> None:
    isolated(b, crash)
