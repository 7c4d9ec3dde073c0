#!/usr/bin/env python3
"""Porcupine checks what real clients saw of a real committee under faults. Speaks TAP.

  live_porcupine.py PROGRAM KV_NODE KV_DISHONEST HISTORY_CLIENTS WIRE FAULT_DISK

Three members run Raft, with read leases if KV_LEASES is set. With KV_TRUST, four run Simplex, and
one of them lies. LIVE_SEED (printed) chooses the operations, the liar and what a power cut loses.
"""
import os
import random
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import history_bed
from history_bed import History, with_stale_read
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
ENOUGH = 50  # reads, and as many writes, during each fault
KEPT = Path(f'porcupine-{"simplex" if ON_SIMPLEX else "leases" if LEASES else "raft"}-{SEED}.edn').absolute()


class Scene(history_bed.Scene):
    def __init__(self, folder: str) -> None:
        super().__init__(PROGRAM, folder)
        note(f'LIVE_SEED={SEED}')
        os.chdir(folder)  # misbehave() and told() find members.log there
        self.chance = random.Random(SEED)
        self.liar = self.chance.randrange(MEMBERS)
        self.wire = Wire(WIRE, MEMBERS + 1, SEED)
        self.committee = Committee(NODE, PROGRAM, folder, MEMBERS, BASE, wire=self.wire)
        self.disks = [FaultDisk(DISK, d) for d in self.committee.dirs]
        if ON_SIMPLEX:
            self.committee.nodes[self.liar] = DISHONEST
            self.committee.env[self.liar] = {'MISBEHAVIOUR': 'members.misbehaviour'}

    def serves(self, when: str) -> None:
        """Waits for enough operations that begin after this call. The caller ends its fault afterwards."""
        start = os.path.getsize(self.history.path)
        try:
            until(lambda: min(map(len, self.history.completed_since(start))) >= ENOUGH, f'{ENOUGH} reads and writes {when}')
        finally:
            reads, writes = self.history.completed_since(start)
            note(f'{when}: {len(reads)} reads, {len(writes)} writes')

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
                            env=scene.committee.environment(), more=('20', 'leases') if LEASES else ('20',))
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
    """it replays old commits to clients, which reach no other member until it has done so"""
    honest = scene.committee.others(scene.liar)
    scene.wire.part([CLIENTS], honest)
    start = os.path.getsize(scene.history.path)
    # It can replay only what it has sent before, so the clients with a copy must follow it first.
    until(lambda: len(set(scene.history.completed_since(start)[0])) >= N_CLIENTS, 'each client to read from the liar')
    scene.serves('while clients reach only the liar')
    misbehave('members', 'replays')
    await_lies('replays')
    scene.wire.part([CLIENTS], honest, cut=0)
    scene.serves('while a member replays')
    scene.well()


def linearizable(scene: Scene) -> None:
    """Porcupine accepts the history"""
    scene.history.end()
    assert verdict(scene.history.path) == 'Ok', f'the history is in {shutil.copy(scene.history.path, KEPT)}'


def changed(scene: Scene) -> None:
    """it rejects the history with one answer changed"""
    assert verdict(with_stale_read(scene.history.path)) == 'Illegal'


def controls(_: Scene) -> None:
    """an unanswered write takes effect at any later time, at most once; a timeout or a damaged file is no pass"""
    def event(process: int, kind: str, f: str, value: object) -> str:
        return f'{{:process {process}, :type :{kind}, :f :{f}, :key "0", :value "{value}"}}\n'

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
    concurrent = ''.join(event(i, kind, 'put', i) for kind in ('invoke', 'ok') for i in range(60))
    assert check(concurrent + answered('get', 1, 2), 0.1) == 'Unknown'
    assert check('') == check(call[:-5]) == check(call + call) == ''


if __name__ == '__main__':
    if not PORCUPINE.exists():
        sys.exit('Porcupine is missing; run `tools/outside install porcupine`')
    liar = [lies_to_members, lies_to_clients] if ON_SIMPLEX else []
    play_scene([starts, kills, pauses, partitions, power_loss, *liar, linearizable, changed, controls, ended],
               'coalition-porcupine-', Scene, isolated=True)
