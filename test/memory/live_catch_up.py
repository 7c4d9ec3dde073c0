"""The rule of docs/how-to/sizing.md holds, and a member catches up on all that its committee accepts. Speaks TAP.

  live_catch_up.py PROGRAM CASE...
"""
import os
import sys
from pathlib import Path

import coalition
from limited import KEY, MB, Hosts, Limit, control_group, temporary_hosts, ulimit
from tap import PATIENCE, note, play

MEMORY = 200 * MB
KEY_BYTES, BATCH_BYTES = 16, 100_000


def documented_entries(kind: str, value_bytes: int) -> int:
    """How many fit, according to the manual."""
    entry = KEY_BYTES + value_bytes + 200 + (32 + KEY_BYTES) * (kind == 'ordered')
    return ((MEMORY - 60 * MB) * 2 // 3 - 22 * MB) // entry


class Notes:
    """A writer of batches of entries, which keeps no copy."""

    def __init__(self, agent: coalition.Agent, value_bytes: int) -> None:
        self.bond, self.value_bytes = agent.bind_file('notes.toml'), value_bytes
        self.surface, self.per_batch, self.batches = self.bond.surface('notes'), BATCH_BYTES // (KEY_BYTES + value_bytes), 0

    def keys(self, batch: int) -> list[str]:
        return [f'{batch:08}{i:08}' for i in range(self.per_batch)]

    def put(self, batch: int) -> None:
        entries = dict.fromkeys(self.keys(batch), os.urandom(self.value_bytes))
        coalition.Transaction(self.bond).then(self.surface).extend(entries).commit(PATIENCE)

    def grow(self) -> bool:
        try:
            self.put(self.batches)
        except coalition.Refused as refusal:
            assert 'full:' in str(refusal), refusal
            return False
        self.batches += 1
        return True

    def fill(self) -> None:
        """A snapshot makes room for more, so the first refusal is not the end."""
        for _ in range(60):
            while self.grow():
                assert self.batches * BATCH_BYTES < MEMORY, 'nothing was refused'

    def remove(self, batch: int) -> None:
        coalition.Transaction(self.bond).then(self.surface).remove(*self.keys(batch)).commit(PATIENCE)


def rejoin(hosts: Hosts, what: str) -> None:
    hosts.start('c')
    hosts.wait_for_all()
    note(f'{what}: at most {hosts.peak("c") // MB} MB were resident, and {hosts.peak("a") // MB} at another member')


def catch_up(limit: Limit, kind: str, value_bytes: int, simplex: bool) -> None:
    names = 'abcd' if simplex else 'abc'
    with temporary_hosts('notes.toml') as hosts, coalition.Agent(key=coalition.read_key(KEY)) as agent:
        Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "notes"\n'
                                    f'surface = [{{ kind = "{kind}", name = "notes", layout = "str>bytes" }}]\n', encoding='utf-8')
        hosts.limit(names, limit, MEMORY)
        hosts.compose(names, 'notes', 'map.toml', simplex=simplex)
        hosts.found(names, hosts.file)
        hosts.wait_for_all()
        notes, promised = Notes(agent, value_bytes), documented_entries(kind, value_bytes)
        while notes.batches * notes.per_batch < promised:
            assert notes.grow(), f'only {notes.batches * notes.per_batch} of {promised} entries fit'
        notes.fill()
        note(f'{notes.batches * notes.per_batch} entries fit; the manual promises {promised}')

        hosts.kill('c')
        missed = max(hosts.metric('a', 'component_applied_index').values())
        for batch in range(10_000):  # until the others' logs begin after that entry
            notes.put(batch % notes.batches)
            if batch % 10 == 0 and min(map(hosts.snapshot, hosts.nodes)) > missed + 100:
                break
        rejoin(hosts, 'from an old state')
        assert hosts.snapshot('c') > missed

        hosts.kill('c')
        hosts.wipe('c')
        hosts.limit('c', limit, MEMORY // 2)
        hosts.start('c')
        hosts.until(lambda: 'cannot catch up' in hosts.log('c'), 'a member with too little memory to say so')
        hosts.kill('c')
        hosts.wipe('c')
        hosts.limit('c', limit, MEMORY)
        rejoin(hosts, 'from an empty disk')

        hosts.kill(names)
        hosts.start(names)
        hosts.wait_for_all()
        hosts.kill('a')  # so that each write needs the member that caught up
        for batch in range(notes.batches // 3):
            notes.remove(batch)
        hosts.until(notes.grow, 'room')


def raft() -> None:
    """Raft under ulimit, with large values"""
    catch_up(ulimit, 'ordered', 20_000, simplex=False)


def simplex() -> None:
    """Simplex under ulimit, with small values"""
    catch_up(ulimit, 'map', 128, simplex=True)


def raft_group() -> None:
    """Raft in a control group, with small values"""
    catch_up(control_group, 'ordered', 128, simplex=False)


def simplex_group() -> None:
    """Simplex in a control group, with large values"""
    catch_up(control_group, 'map', 20_000, simplex=True)


if __name__ == '__main__':
    sys.exit(1 if play([globals()[name] for name in sys.argv[2:]]) else 0)
