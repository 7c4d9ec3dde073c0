"""Many clients send large commands at once to a committee that is full. Speaks TAP.

  live_burst.py PROGRAM LIMIT:ORDERING...

The commands are refused only after they are logged, so they need memory on the way. No node may end."""
import os
import sys
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import coalition
from limited import KEY, MB, control_group, temporary_hosts, ulimit
from live_catch_up import Notes
from tap import PATIENCE, note, play

CLIENTS, THREADS, WRITES, VALUE = 4, 32, 2, os.urandom(60_000)


def batch(name: str, version: int) -> dict[str, bytes]:
    """Nearly as much as a command can have."""
    return {f'{name} {i}': VALUE[version:] + VALUE[:version] for i in range(4)}


def client(number: int) -> Counter[str]:
    """How its writes ended. Half of them replace a value, which a full committee accepts."""
    with coalition.Agent() as agent, ThreadPoolExecutor(THREADS) as threads:
        bond = agent.bind_file('notes.toml')
        surface = bond.surface('notes')

        def write(i: int) -> str:
            entry = batch(f'new {number} {i}' if i % 2 else 'large', i)
            try:
                coalition.Transaction(bond).then(surface).extend(entry).commit(PATIENCE)
            except coalition.MosaikError as error:
                return type(error).__name__
            return 'applied'
        return Counter(threads.map(write, range(THREADS * WRITES)))


def case_of(words: str) -> Callable[[], None]:
    limit, ordering = words.split(':')
    names = 'abcd' if ordering == 'simplex' else 'abc'

    def case() -> None:
        with temporary_hosts('notes.toml') as hosts, coalition.Agent(key=coalition.read_key(KEY)) as agent:
            Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "notes"\n'
                                        'surface = [{ kind = "map", name = "notes", layout = "str>bytes" }]\n', encoding='utf-8')
            hosts.limit(names, {'ulimit': ulimit, 'cgroup': control_group}[limit], 120 * MB)
            hosts.compose(names, 'notes', 'map.toml', '--admit', 'all', simplex=ordering == 'simplex')
            hosts.found(names, hosts.file)
            hosts.wait_for_all()
            notes = Notes(agent, 20_000)
            coalition.Transaction(notes.bond).then(notes.surface).extend(batch('large', 0)).commit(PATIENCE)
            notes.fill()
            with ThreadPoolExecutor(CLIENTS) as clients:
                outcomes = sum(clients.map(client, range(CLIENTS)), Counter[str]())
            hosts.assert_running()
            note(f'{dict(outcomes)}; at most {max(map(hosts.peak, names)) // MB} MB were resident')
            assert outcomes['applied'] > 0
            for number in range(notes.batches // 4):
                notes.remove(number)
            hosts.until(notes.grow, 'room')
    case.__doc__ = words
    return case


if __name__ == '__main__':
    sys.exit(1 if play([case_of(words) for words in sys.argv[2:]]) else 0)
