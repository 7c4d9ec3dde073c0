"""The clients that write down what they do, and the judge of what they wrote."""
import json
import os
import re
import subprocess
import threading
import time
from typing import NamedTuple

from tap import PATIENCE, note
from wire_bed import dies_with_us

KINDS = 'get', 'put', 'query', 'transaction'


class Event(NamedTuple):
    """A line of a history. A read has no values until it is answered."""
    process: int
    type: str
    kind: str
    keys: tuple[str, ...]
    values: tuple[str, ...]

    def __str__(self) -> str:
        def edn(items: tuple[str, ...]) -> str:
            text = ' '.join(f'"{item}"' for item in items)
            return f'[{text}]' if len(items) > 1 else text or 'nil'
        return f'{{:process {self.process}, :type :{self.type}, :f :{self.kind}, :key {edn(self.keys)}, :value {edn(self.values)}}}\n'


def events_of(path: str, offset: int = 0) -> list[Event]:
    """The whole lines after that byte of the file."""
    with open(path, 'rb') as f:
        f.seek(offset)
        lines = re.findall(r'\{:process (\d+), :type :(\w+), :f :(\w+), :key (.*), :value (.*)}\n', f.read().decode())
    return [Event(int(process), step, kind, tuple(keys.split('"')[1::2]), tuple(values.split('"')[1::2]))
            for process, step, kind, keys, values in lines]


def group_of(events: list[Event], key: str) -> list[Event]:
    """The events of the keys that share an operation with this one. A checker judges them apart from the others."""
    keys = {other for event in events if key in event.keys for other in event.keys}
    return [event for event in events if keys.intersection(event.keys)]


def write_history(path: str, events: list[Event]) -> str:
    with open(path, 'w', encoding='utf-8') as f:
        f.writelines(map(str, events))
    return path


class History:
    """The recorder, and what it has written so far."""

    def __init__(self, program, folder, members, base, seed, clients=6, keys=3,
                 wrap=lambda command: command, env=None, more=('10',)):
        self.path = os.path.join(folder, 'history.edn')
        self.counted_bytes = self.answered = 0
        with open(self.path, 'wb') as out:
            self.process = subprocess.Popen(
                wrap([program, str(members), str(base), str(clients), str(keys), str(seed),
                      *more]),
                stdin=subprocess.PIPE, stdout=out, stderr=subprocess.PIPE, text=True, env=env,
                preexec_fn=dies_with_us)

    def answers(self):
        with open(self.path, 'rb') as f:
            f.seek(self.counted_bytes)
            lines = f.read().rpartition(b'\n')[0]
        self.counted_bytes += len(lines)
        self.answered += lines.count(b':type :ok')
        return self.answered

    def more(self, n):
        """Waits until n more operations were answered."""
        wanted, deadline = self.answers() + n, time.monotonic() + PATIENCE
        while self.answers() < wanted:
            assert self.process.poll() is None, self.process.stderr.read()
            assert time.monotonic() < deadline, f'no {n} more answers in {PATIENCE} s'
            threading.Event().wait(0.05)

    def completed_since(self, offset: int) -> dict[str, list[int]]:
        """By kind, the process of each operation that was both invoked and answered after this byte of the file."""
        assert self.process.poll() is None, self.process.stderr.read()
        invoked, completed = set(), {kind: [] for kind in KINDS}
        for event in events_of(self.path, offset):
            if event.type == 'invoke':
                invoked.add(event.process)
            elif event.type == 'ok' and event.process in invoked:
                completed[event.kind].append(event.process)
        return completed

    def so_far(self):
        """A file of the lines that are whole."""
        path = self.path + '.part'
        with open(self.path, encoding='utf-8') as f, open(path, 'w', encoding='utf-8') as g:
            g.write(f.read().rpartition('\n')[0] + '\n')
        return path

    def end(self):
        _, err = self.process.communicate(timeout=PATIENCE)
        assert self.process.returncode == 0 and 'Sanitizer' not in err, err
        note(err.strip())

    def close(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.communicate()


def judge(program, path):
    p = subprocess.run([program, 'check', 'history', path, '--model', 'kv', '--timeout', '60',
                        '--json'], capture_output=True, text=True, timeout=2 * PATIENCE)
    assert 'verdict' in p.stdout, p.stderr
    return p.returncode, json.loads(p.stdout)


def linearizable(program, path, at_least):
    """So many operations or more, and all of them as if one after the other."""
    status, fact = judge(program, path)
    note(f'{fact["operations"]} operations judged in {fact["seconds"]:.3f} s: {fact["verdict"]}')
    assert (status, fact['verdict']) == (0, 'ok'), fact
    assert fact['operations'] >= at_least, fact


def with_stale_read(path: str, kind: str = 'get') -> str:
    """A file with the history of key 0's group. The last read of that kind and key has the answer of an early one."""
    events = group_of(events_of(path), '0')
    reads = [i for i, e in enumerate(events) if (e.type, e.kind) == ('ok', kind) and '0' in e.keys and any(e.values)]
    first, last = events[reads[0]], events[reads[-1]]
    events[reads[-1]] = last._replace(values=tuple(first.values[first.keys.index(key)] for key in last.keys))
    assert events[reads[-1]] != last, 'key 0 was written once'
    return write_history(path + '.changed', events)


def refused_when_changed(program, path):
    status, fact = judge(program, with_stale_read(path))
    assert (status, fact['verdict']) == (1, 'refused'), fact


class Scene:
    """A committee and clients of it whose history is judged."""

    def __init__(self, program, folder):
        self.program, self.folder = program, folder
        self.committee = self.history = None

    def heal(self):
        """What makes the world well again."""

    def well(self, answers=60):
        """The world heals; answers come, one member leads, all have what was committed by then."""
        self.heal()
        self.history.more(answers)
        self.committee.together()

    def close(self):
        if self.history:
            self.history.close()
        self.committee.kill_all()


def judged(at_least):
    def case(scene):
        """what they saw is linearizable; with one answer from the past it is not"""
        while scene.history.answers() < at_least:
            scene.history.more(50)
        scene.history.end()
        linearizable(scene.program, scene.history.path, at_least)
        refused_when_changed(scene.program, scene.history.path)
    case.__name__ = 'judged'
    return case
