#!/usr/bin/env python3
"""Porcupine checks what real clients saw of a real committee under faults. Speaks TAP.

  live_porcupine.py PROGRAM REGISTERS_NODE REGISTERS_DISHONEST HISTORY_CLIENTS WIRE FAULT_DISK

Three members run Raft, with read leases if KV_LEASES is set. With KV_TRUST, four run Simplex, and
one of them lies. LIVE_SEED (printed) chooses the operations, the liar and what a power cut loses.
"""
import itertools
import os
import random
import shutil
import signal
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path

import history_bed
from history_bed import Event, History, events_of, group_of, with_stale_read, write_history
from hosts_bed import misbehave, told
from program import ROOT
from tap import PATIENCE, note, until
from wire_bed import Committee, FaultDisk, Wire, ended, play_scene

PORCUPINE = Path(ROOT, 'build-deps/outside/porcupine/bin/porcupine')
PROGRAM, NODE, DISHONEST, RECORDER, WIRE, DISK = map(os.path.abspath, sys.argv[1:7])
SEED = int(os.environ.get('LIVE_SEED') or random.SystemRandom().randrange(1 << 32))
ON_SIMPLEX, LEASES = 'KV_TRUST' in os.environ, 'KV_LEASES' in os.environ
MEMBERS = 4 if ON_SIMPLEX else 3
CLIENTS, BASE = MEMBERS, 7700  # the clients have the wire's last node
N_CLIENTS = 8
KEYS = 16  # with few keys, a lost write is overwritten before anybody reads it
ENOUGH = {'get': 50, 'put': 50, 'query': 25, 'transaction': 25}  # during each fault
KEPT = Path(f'porcupine-{"simplex" if ON_SIMPLEX else "leases" if LEASES else "raft"}-{SEED}.edn').absolute()


class Scene(history_bed.Scene):
    def __init__(self, folder: str) -> None:
        super().__init__(PROGRAM, folder)
        note(f'LIVE_SEED={SEED}')
        os.chdir(folder)  # misbehave() and told() find members.log there
        self.chance = random.Random(SEED)
        # Not the last on the roster: clients read a transaction at the first of the members that vouch for it.
        self.liar = self.chance.randrange(MEMBERS - 1)
        self.wire = Wire(WIRE, MEMBERS + 1, SEED)
        self.committee = Committee(NODE, PROGRAM, folder, MEMBERS, BASE, wire=self.wire)
        self.disks = [FaultDisk(DISK, d) for d in self.committee.dirs]
        if ON_SIMPLEX:
            self.committee.nodes[self.liar] = DISHONEST
            self.committee.env[self.liar] = {'MISBEHAVIOUR': 'members.misbehaviour'}

    def serves(self, when: str) -> None:
        """Waits for enough operations that begin after this call. The caller ends its fault afterwards."""
        start = os.path.getsize(self.history.path)

        def counts() -> dict[str, int]:
            return {kind: len(processes) for kind, processes in self.history.completed_since(start).items()}

        try:
            until(lambda: all(n >= ENOUGH[kind] for kind, n in counts().items()), f'{ENOUGH} {when}')
        finally:
            note(f'{when}: {counts()}')

    def hang_syncs(self, *members: int) -> None:
        for i, disk in enumerate(self.disks):
            disk.tell(f'set sync hang={int(i in members)}')

    def unanswered_writes(self) -> int:
        return Path(self.history.path).read_bytes().count(b':type :info')

    def cut_power(self, *members: int) -> None:
        """Their syncs must hang already, so that the cut finds unsynced writes."""
        self.committee.kill(*members)
        cuts = [self.disks[i].facts(f'cut {self.chance.randrange(1 << 48)}') for i in members]
        self.hang_syncs()
        note(f'unsynced: {cuts}')
        assert any(any(cut.values()) for cut in cuts), 'everything was synced'

    def heal(self) -> None:
        self.wire.tell('clear')
        self.hang_syncs()
        misbehave('members', '')
        for i, member in enumerate(self.committee.members):
            assert member.poll() in (None, -signal.SIGKILL), f'member {i} ended with {member.returncode}'
            if self.committee.alive(i):
                self.committee.signal(i, signal.SIGCONT)
            else:
                self.committee.start(i)

    def between(self) -> None:
        if self.history and self.history.process.poll() is None:
            self.heal()

    def close(self) -> None:
        super().close()
        for tool in self.wire, *self.disks:
            tool.close()


def verdict(path: str, seconds: float = PATIENCE) -> str:
    """Ok, Illegal or Unknown; empty if the file is no history."""
    done = subprocess.run([PORCUPINE, '-timeout', f'{seconds}s', path], capture_output=True, text=True, timeout=2 * PATIENCE)
    note((done.stdout + done.stderr).strip())
    word = done.stdout.partition(':')[0]
    assert done.returncode == (word != 'Ok'), done
    return word


def starts(scene: Scene) -> None:
    """the committee serves, with the expected ordering"""
    scene.committee.found()
    scene.history = History(RECORDER, scene.folder, MEMBERS, BASE, SEED, clients=N_CLIENTS, keys=KEYS,
                            wrap=lambda command: scene.wire.inside(CLIENTS, command),
                            env=scene.committee.environment(), more=('20', 'registers', *['leases'] * LEASES))
    ordering = 'simplex' if ON_SIMPLEX else 'raft'
    until(lambda: all(scene.committee.ask(i)['ordering'] == ordering for i in range(MEMBERS)), ordering)
    scene.serves('without a fault')
    if LEASES:
        until(lambda: scene.committee.ask(scene.committee.leader())['leased'], 'a read under a lease')


def kills(scene: Scene) -> None:
    """the leader is killed"""
    scene.committee.kill(scene.committee.leader())
    scene.serves('while the leader is down')
    scene.well()


def pauses(scene: Scene) -> None:
    """the leader is paused, and resumes while it is cut off from the other members"""
    leader = scene.committee.leader()
    scene.committee.signal(leader, signal.SIGSTOP)
    scene.serves('while the leader is paused')
    scene.wire.part([leader], scene.committee.others(leader))
    scene.committee.signal(leader, signal.SIGCONT)
    scene.serves('while it has an old state')
    scene.well()


def partitions(scene: Scene) -> None:
    """the leader is cut off from the other members in each direction, and in both; clients still reach it"""
    for what, ways in ('send', ['{0} {1}']), ('receive', ['{1} {0}']), ('send or receive', ['{0} {1}', '{1} {0}']):
        leader = scene.committee.leader()
        for other in scene.committee.others(leader):
            for way in ways:
                scene.wire.tell(f'set {way.format(leader, other)} cut=1')
        scene.serves(f'while the leader cannot {what}')
        scene.well()


def power_loss(scene: Scene) -> None:
    """the leader loses power; then all do, with writes unanswered, and the leader returns last"""
    leader = scene.committee.leader()
    scene.hang_syncs(leader)
    scene.serves('while the leader cannot sync')
    scene.cut_power(leader)
    scene.serves('while the leader has no power')
    scene.well()
    leader = scene.committee.leader()
    before = scene.unanswered_writes()
    scene.hang_syncs(*range(MEMBERS))
    until(lambda: scene.unanswered_writes() > before, 'a write to time out')
    scene.cut_power(*range(MEMBERS))
    for i in scene.committee.others(leader):
        scene.committee.start(i)
    scene.serves('while only a quorum has power again')
    scene.well()


def await_lies(lies: str) -> None:
    until(lambda: set(lies.split()) <= told('members'), f'a chance for each of: {lies}')


def lies_to_members(scene: Scene) -> None:
    """one member lies to the others"""
    for lies in 'equivocates', 'withholds', 'late', 'delays', 'floods raises', 'leads abstains censors':
        misbehave('members', lies)
        await_lies(lies)
        scene.serves(f'while a member lies ({lies})')
    scene.well()


def lies_to_clients(scene: Scene) -> None:
    """it replays old commits to clients, which reach the other members only through its relay until it has done so"""
    honest = scene.committee.others(scene.liar)
    scene.wire.part([CLIENTS], honest)
    start = os.path.getsize(scene.history.path)
    # It can replay only what it has sent before, so the clients with a copy must follow it first.
    until(lambda: len(set(scene.history.completed_since(start)['get'])) >= N_CLIENTS, 'each client to read from the liar')
    scene.serves('while clients reach only the liar')
    misbehave('members', 'replays')
    await_lies('replays')
    scene.wire.part([CLIENTS], honest, cut=0)
    scene.serves('while a member replays')
    scene.well()


def lies_in_answers(scene: Scene) -> None:
    """it signs false and stale answers to queries, and begins and serves transactions at other versions"""
    honest = scene.committee.others(scene.liar)
    for i in honest:  # the liar's answer comes first, and the next is of a member after it on the roster
        scene.wire.tell(f'set {i} {CLIENTS} delay={10_000 if i > scene.liar else 30_000}')
    for lie in 'swaps', 'rewinds', 'repeats', 'forges':
        misbehave('members', lie)
        await_lies(lie)
        scene.serves(f'while a member lies ({lie})')
    # Members accept a client's report of an answer only with a valid signature.
    accused = f'member {scene.committee.peers[scene.liar][:16]} has signed another answer'
    until(lambda: accused in str(scene.committee.ask(honest[0])['health']), 'an honest member to name the liar')
    scene.well()


def linearizable(scene: Scene) -> None:
    """Porcupine accepts the history"""
    scene.history.end()
    assert verdict(scene.history.path) == 'Ok', f'the history is in {shutil.copy(scene.history.path, KEPT)}'


def changed(scene: Scene) -> None:
    """it rejects the history with one stale answer to a read of one key, to a query, or in a transaction"""
    for kind in 'get', 'query', 'transaction':
        assert verdict(with_stale_read(scene.history.path, kind)) == 'Illegal', kind


def tears(events: list[Event]) -> Iterator[list[Event]]:
    """Histories in which one transaction sees half of a concurrent write: its other key has the value from before."""
    latest, writes, seen = {}, {}, {}  # by key; by process; by the process of a transaction
    for i, event in enumerate(events):
        if event.kind == 'put' and event.type == 'invoke' and len(event.keys) == 2:
            writes[event.process] = {event.keys[0]: event.values[0], event.keys[1]: latest.get(event.keys[1], '')}
        elif event.kind == 'put' and event.type == 'ok':
            writes.pop(event.process, None)
            latest.update(zip(event.keys, event.values))
        elif event.type == 'begun':
            seen[event.process] = list(writes.values())
        elif event.kind == 'transaction' and event.type == 'ok':
            for half in seen[event.process]:
                values = tuple(half.get(key, value) for key, value in zip(event.keys, event.values))
                yield [*events[:i], event._replace(values=values), *events[i + 1:]]


def key_by_key(events: list[Event]) -> list[Event]:
    """Each operation as concurrent ones of a single key each."""
    widest = max(len(event.keys) for event in events)
    return [event._replace(process=event.process * widest + i, keys=(key,), values=event.values[i:i + 1])
            for event in events for i, key in enumerate(event.keys)]


def torn(scene: Scene) -> None:
    """it rejects the history with one transaction torn, although each key alone is linearizable"""
    candidates = itertools.islice(tears(group_of(events_of(scene.history.path), '0')), 20)
    plausible = next((events for events in candidates if verdict(write_history('keys.edn', key_by_key(events))) == 'Ok'), None)
    assert plausible, 'no transaction began during a write of two keys'
    assert verdict(write_history('torn.edn', plausible)) == 'Illegal'


def overtaken(scene: Scene) -> None:
    """in some transactions, a key was overwritten between the beginning and the answer to its read"""
    invoked, begun, replaced, count = {}, {}, {}, 0  # by process: two lines, and the keys that were written after the second
    for i, event in enumerate(events_of(scene.history.path)):
        if event.type == 'invoke':
            invoked[event.process] = i
        elif event.type == 'begun':
            begun[event.process], replaced[event.process] = i, set()
        elif (event.type, event.kind) == ('ok', 'put'):
            for process, at in begun.items():
                replaced[process].update(event.keys if invoked[event.process] > at else ())
        elif (event.type, event.kind) == ('ok', 'transaction'):
            count += event.keys[-1] in replaced[event.process]
    note(f'{count} transactions')
    assert count > 0


def controls(_: Scene) -> None:
    """an unanswered write takes effect at any later time, at most once; a transaction sees no write after its beginning;
    a timeout or a damaged file is no pass"""
    def event(process: int, kind: str, f: str, value: object) -> str:
        return str(Event(process, kind, f, ('0',), (str(value),) if f == 'put' or kind == 'ok' else ()))

    def answered(f: str, *values: object) -> str:
        return ''.join(event(0, kind, f, value) for value in values for kind in ('invoke', 'ok'))

    def check(text: str, seconds: float = PATIENCE) -> str:
        Path('control.edn').write_text(text, encoding='utf-8')
        return verdict('control.edn', seconds)

    call = event(1, 'invoke', 'put', 1)
    for unanswered in call, call + event(1, 'info', 'put', 1):
        before = unanswered + answered('put', 2)
        assert check(before + answered('get', 2)) == check(before + answered('get', 2, 1)) == 'Ok'
        assert check(before + answered('get', 1, 2)) == check(answered('get', 1) + unanswered) == 'Illegal'
    assert check(answered('put', 1) + answered('get', '')) == 'Illegal'
    invoked, begun = (event(1, kind, 'transaction', None) for kind in ('invoke', 'begun'))
    assert check(invoked + answered('put', 1) + begun + event(1, 'ok', 'transaction', 1)) == 'Ok'
    assert check(invoked + begun + answered('put', 1) + event(1, 'ok', 'transaction', '')) == 'Ok'
    assert check(invoked + begun + answered('put', 1) + event(1, 'ok', 'transaction', 1)) == 'Illegal'
    concurrent = ''.join(event(i, kind, 'put', i) for kind in ('invoke', 'ok') for i in range(60))
    assert check(concurrent + answered('get', 1, 2), 0.1) == 'Unknown'
    assert check('') == check(call[:-5]) == check(call + call) == check(call + event(1, 'ok', 'get', 1)) == ''


if __name__ == '__main__':
    if not PORCUPINE.exists():
        sys.exit('Porcupine is missing; run `tools/outside install porcupine`')
    liar = [lies_to_members, lies_to_clients, lies_in_answers] if ON_SIMPLEX else []
    play_scene([starts, kills, pauses, partitions, power_loss, *liar, linearizable, overtaken, changed, torn, controls, ended],
               'coalition-porcupine-', Scene, isolated=True)
