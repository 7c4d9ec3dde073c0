"""Seeded mixes of writes, rewrites and deletions in up to 32 maps, whose retained commits alone would fill the nodes. Speaks TAP.

  [MK_SEED=N] live_rewrite.py PROGRAM LIMIT:ORDERING...

LIMIT is `ulimit` or `cgroup` for nodes of 200 MB, or `budget` for unlimited nodes with a budget. No node may end, no command may be
skipped, a budget must bound the memory as docs/how-to/sizing.md says, and deleting the data must restore writes."""
import os
import sys
from collections.abc import Callable
from pathlib import Path
from random import Random

import coalition
from hosts_bed import must
from limited import KEY, MB, Hosts, control_group, temporary_hosts, ulimit
from many_maps import MAPS
from tap import PATIENCE, note, play

PROGRAM = '--program', Path(__file__).resolve().parent / 'many_maps.py'
SEED = int(os.environ.get('MK_SEED', 1))
MEMORY, BUDGET_MIB = 200 * MB, 8
SHAPES = (1, 100_000), (1, 100_000), (4, 50_000), (40, 2000), (100, 8)  # entries, and the bytes of each


class Mix:
    def __init__(self, hosts: Hosts, agent: coalition.Agent, random: Random) -> None:
        self.hosts, self.organism, self.random = hosts, agent.bind_file(hosts.file), random
        self.maps = range(random.choice((12, 20, MAPS, MAPS)))
        self.stamp = self.written = self.refusals = 0

    def put(self, maps: list[int], first: int, count: int, size: int) -> bool:
        """False: the organism is full."""
        self.hosts.assert_running()
        self.stamp += 1
        try:
            self.organism.call('put', maps=maps, first=first, count=count, size=size, stamp=self.stamp, timeout=PATIENCE)
        except coalition.Refused as refusal:
            assert 'full:' in str(refusal), refusal
            self.refusals += 1
            return False
        self.written += len(maps) * count * size
        return True

    def delete(self, maps: list[int]) -> None:
        self.organism.call('delete', maps=maps, timeout=PATIENCE)

    def step(self) -> None:
        maps = self.random.sample(self.maps, self.random.randint(1, len(self.maps)))
        count, size = self.random.choice(SHAPES)
        if self.random.random() < 0.15:
            self.delete(maps)
        else:
            self.put(maps, self.random.choice((0, 0, count)), count, size)

    def empty_and_write(self) -> None:
        self.delete(list(self.maps))
        self.hosts.until(lambda: self.put(list(self.maps), 0, 1, 100_000), 'room')


def case_of(words: str) -> Callable[[], None]:
    limit, ordering = words.split(':')
    names = 'abcd' if ordering == 'simplex' else 'abc'

    def case() -> None:
        with temporary_hosts('site') as hosts, coalition.Agent(key=coalition.read_key(KEY)) as agent:
            if limit != 'budget':
                hosts.limit(names, {'ulimit': ulimit, 'cgroup': control_group}[limit], MEMORY)
            hosts.compose(names, 'maps', PROGRAM[1], simplex=ordering == 'simplex')
            hosts.found(names, 'maps.toml', (*PROGRAM, *('--budget', BUDGET_MIB) * (limit == 'budget')))
            must('handshake', names[0], '-o', hosts.file)
            hosts.wait_for_all()
            mix = Mix(hosts, agent, Random(f'{SEED} {words}'))
            interpreter = max(map(hosts.peak, names))
            for share in 0.9, 1.3:
                while mix.written < share * MEMORY:
                    mix.step()
                peak = max(map(hosts.peak, names))
                note(f'{len(mix.maps)} maps, {mix.written // MB} MB written, {mix.refusals} refusals; at most {peak // MB} MB are resident')
                assert limit != 'budget' or peak < 60 * MB + 1.5 * ((BUDGET_MIB << 20) + 22 * MB) + interpreter, interpreter
                mix.empty_and_write()
                hosts.kill(names)
                hosts.wipe(mix.random.choice(names))
                hosts.start(names)
                hosts.wait_for_all()
            mix.empty_and_write()
    case.__doc__ = f'{words}, seed {SEED}'
    return case


if __name__ == '__main__':
    sys.exit(1 if play([case_of(words) for words in sys.argv[2:]]) else 0)
