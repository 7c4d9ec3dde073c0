#!/usr/bin/env python3
"""Judges the samples of a day, also while it runs: did anything grow by more than what is kept by design?

  growth.py SAMPLES

The first quarter of the time is for warming up. The lowest value of the next tenth is compared with the lowest of the
last tenth, so that bursts do not count. It exits with 1 if it finds a leak.
docs/tutorials/whole-coalition.md explains the allowances.
"""
import collections
import json
import sys
from dataclasses import dataclass

MIB = 1 << 20
DAY_S = 86_400
LEAST_SAMPLES = 10
HEAP_SLACK, DESCRIPTOR_SLACK, STORE_SLACK = MIB, 4, 8 * MIB  # the last is two segments of a log
ENTRY_BYTES, COMMIT_BYTES, COPY_BYTES = 256, 512, 1024  # in memory: of a log, of a history, of a reader's copy
# An agent is the only member of its own component, and has no metrics. While it is observed it logs its time every 5 s.
ACT_BYTES, TIME_ENTRY_S, SNAPSHOT_ENTRIES = 3072, 5, 65_536  # an act: its record, its log entry and its commit
STORE_MAX = 512 * MIB  # a snapshot is due at 256 MiB of entries at the latest, and 64 MiB stay below it
SEARCHER_SLOTS, SLOT_BYTES = 256, 24 << 10  # it keeps the lattice's last commits, with their sealed bundles
JOURNALS_A_DAY = 64 * MIB
# The components whose busy streams a reader keeps copies of.
FORECASTER = 'harbour.oracle', 'harbour.judge', 'harbour.reputation', 'harbour.watchdog', 'desk.market', 'almanac'
COPIES = {'bear': FORECASTER, 'owl': FORECASTER, 'door': (*FORECASTER, 'randomness', 'dev.atelier', 'dev.offer')}


@dataclass
class Change:
    before: int
    after: int

    @property
    def growth(self):
        return self.after - self.before


class Run:
    def __init__(self, samples):
        self.processes, self.commits = collections.defaultdict(list), collections.defaultdict(collections.Counter)
        for sample in samples:
            self.processes[sample['name']].append(sample)
            self.commits[sample['at_s']] |= collections.Counter(sample.get('commits'))
        self.times = sorted(self.commits)
        tenth, quarter = len(self.times) // 10 + 1, len(self.times) // 4
        self.early, self.late = self.times[quarter:quarter + tenth], self.times[-tenth:]

    def values(self, name, value, times):
        return [value(sample) for sample in self.processes[name] if times[0] <= sample['at_s'] <= times[-1]]

    def change(self, name, key):
        return Change(*(min(self.values(name, lambda s: s.get(key, 0), times)) for times in (self.early, self.late)))

    def kept(self, sample):
        """The memory that it needs by design. A log is in memory until its snapshot, and never larger than on disk."""
        commits = self.commits[sample['at_s']]
        slots = min(commits['dev.unseal'], SEARCHER_SLOTS) if sample['name'] == 'searcher' else 0
        copies = sum(commits[component] for component in COPIES.get(sample['name'], ()))
        own = min(sample['at_s'] // TIME_ENTRY_S, SNAPSHOT_ENTRIES) if 'acts' in sample else 0
        return (min(sample.get('written', 0), sample['store']) + ENTRY_BYTES * (sample.get('entries', 0) + own) +
                COMMIT_BYTES * sample.get('retained', 0) + COPY_BYTES * copies + SLOT_BYTES * slots +
                ACT_BYTES * sample.get('acts', 0))

    def allowance(self, name):
        """The highest need counts, because malloc seldom gives memory back."""
        return max(self.values(name, self.kept, self.early + self.late)) - min(self.values(name, self.kept, self.early))

    def is_whole(self, name):
        pids = [self.values(name, lambda s: s['pid'], times) for times in (self.early, self.late)]
        return all(pids) and len({*pids[0], *pids[1]}) == 1

    def journals_a_day(self, name):
        return self.change(name, 'journals').growth * DAY_S / (self.late[0] - self.early[0])

    def verdict(self, name):
        if not self.is_whole(name):
            return 'FAILED: it ended'
        heap, descriptors, store, written = (self.change(name, key) for key in ('heap', 'descriptors', 'store', 'written'))
        leaks = [what for what, leaking in (
            ('memory', heap.growth > self.allowance(name) + HEAP_SLACK),
            ('descriptors', descriptors.growth > DESCRIPTOR_SLACK),
            ('store', store.growth > 2 * written.growth + STORE_SLACK or store.after > STORE_MAX),  # log and snapshot
            ('journals', self.journals_a_day(name) > JOURNALS_A_DAY)) if leaking]
        if leaks:
            return 'FAILED: ' + ', '.join(leaks)
        return 'by design' if heap.growth > HEAP_SLACK or store.growth > MIB else 'flat'

    def row(self, name):
        if not self.is_whole(name):
            return f'{name:88}{self.verdict(name)}'
        rss, heap, descriptors, store = (self.change(name, key) for key in ('rss', 'heap', 'descriptors', 'store'))
        return (f'{name:25}{rss.after / MIB:6.1f}{heap.growth / MIB:+8.2f}{self.allowance(name) / MIB:9.2f}'
                f'{descriptors.after:6}{descriptors.growth:+4}{store.after / MIB:8.1f}{store.growth / MIB:+7.1f}'
                f'{self.journals_a_day(name) / MIB:13.1f}  {self.verdict(name)}')


def main(path):
    with open(path, encoding='utf-8') as file:
        run = Run(json.loads(line) for line in file if line.endswith('\n'))
    if len(run.times) < LEAST_SAMPLES:
        sys.exit(f'{path}: a verdict needs {LEAST_SAMPLES} samples of each process; let it run for longer')
    print(f'Growth from minute {run.early[0] // 60} to {run.late[0] // 60} of {run.times[-1] // 60}. Sizes are MiB.')
    print(f'{"process":25}   RSS  growth  allowed       fds   store growth journals/day  verdict')
    for name in sorted(run.processes):
        print(run.row(name))
    counts = collections.Counter(run.verdict(name).partition(':')[0] for name in run.processes)
    cores = sum(samples[-1]['cpu_s'] - samples[0]['cpu_s'] for samples in run.processes.values()) / run.times[-1]
    print(f'{len(run.processes)} processes on {cores:.2f} cores: {counts["flat"]} flat, '
          f'{counts["by design"]} growing by design, {counts["FAILED"]} failed.')
    return 1 if counts['FAILED'] else 0


if __name__ == '__main__':
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)
