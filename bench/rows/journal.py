"""What a journal costs its host and the writers, and what a key's history costs as the journal grows."""
import statistics
from pathlib import Path

from harness import Bench, Figures
from servers import BASE_PORT, Committee

MEMBERS = 4
FIRST, EVEN, EVERY = '0', '02', '0123'  # the members that keep a journal
CHANGES = 5  # of the key whose history is read
FILLED = 20_000  # keys; the loads write only the first half
KEY = f'k{FILLED - 1:08}'
VALUE_BYTES = 16
OUTSTANDING = 1024
READS = 50
LOAD_S = 5


def resident_mb(pid: int) -> float:
    return int(Path(f'/proc/{pid}/status').read_text().partition('VmRSS:')[2].split()[0]) / 1e3


def grow(committee: Committee, commands: int) -> int:
    """The changes of KEY are spread over at least that many commands. Returns their number."""
    done = 0
    for change in range(1, CHANGES + 1):
        committee.client('fill', OUTSTANDING, FILLED, VALUE_BYTES + change)
        done += FILLED
        while done < commands * change // CHANGES:
            done += int(committee.client('load', OUTSTANDING, 0, LOAD_S, VALUE_BYTES, KV_KEYS=str(FILLED // 2))['done'])
    return done


def key_history_us(b: Bench) -> float:
    found = [b.run('kv_history', MEMBERS, BASE_PORT, READS, KEY) for _ in range(b.rounds)]
    if any(x['records'] != CHANGES for x in found):
        raise RuntimeError(f'the history of {KEY} is wrong: {found}')
    return statistics.median(x['mean_us'] for x in found)


def rows_journal(b: Bench) -> None:
    """It needs 4 GB of disk."""
    with Committee(b, 1, MEMBERS, KV_JOURNAL=EVEN) as committee:
        few = grow(committee, CHANGES * FILLED)
        short_us = key_history_us(b)
    with Committee(b, 1, MEMBERS, KV_JOURNAL=EVEN) as committee:
        many = grow(committee, 1_000_000 if b.quick else 10_000_000)
        leader = committee.leader()
        keeper, other = (next(i for i in range(parity, MEMBERS, 2) if i != leader) for parity in (0, 1))
        memory = resident_mb(committee.processes[keeper].pid), resident_mb(committee.processes[other].pid)
        b.row(f"{many:,} commands: a follower's memory, against one without a journal (MB)", [memory], '<= 1.1')
        b.row(f"a key's history among them, against among {few:,} (us)", [(key_history_us(b), short_us)], '<= 2')
        whole = b.run('kv_history', MEMBERS, BASE_PORT, 1)
        b.row('verifying all of them, against writing them (/s)',
              [(whole['records'] / whole['mean_us'] * 1e6, committee.load(OUTSTANDING, VALUE_BYTES)['rate'])], '')


def rows_journal_writes(b: Bench) -> None:
    def writes(clients: int, **env: str) -> Figures:
        with Committee(b, 1, MEMBERS, **env) as committee:
            return committee.load(clients)

    def compare(name: str, clients: int, keepers: str, **env: str) -> None:
        b.compare(f'{name}, {clients} outstanding: writes with {len(keepers)} of {MEMBERS} journals, against none (/s)',
                  b.alternate(lambda: writes(clients, KV_JOURNAL=keepers, **env), lambda: writes(clients, **env)),
                  'rate', '>= 0.9')

    for clients, keepers in (1, EVERY), (64, FIRST), (64, EVERY):
        compare('trust = "all"', clients, keepers)
        compare('majority trust', clients, keepers, KV_TRUST='1')
