#!/usr/bin/env python3
"""Owners withdraw consent from a WebAssembly module, and return to earlier rules.

  live_withdrawal.py PROGRAM

With TRUST_ALL=1 the committees run on Raft.
Speaks TAP. The cases build on each other, and on the hosts of live_upgrades.py.
"""
import os
import shutil
import subprocess
import sys
import tempfile
import threading
from pathlib import Path

sys.dont_write_bytecode = True
import live_upgrades
from hosts_bed import fix_writers
from live_upgrades import ADA, HOSTS, WAIT, allowed, ask, founding, hashes, healthy, kill, missed, module, must, refused, says, start, visit
from program import PROGRAM, run
from tap import PATIENCE, free_port, note, play, until

QUORUM = HOSTS[:3]


def state(host: str) -> str:
    return str(ask('status', '--node', host)['nodes'][0]['wasm'][0]['state'])


def restart(host: str) -> None:
    kill(host)
    start(host)


def carry(proposal: str, hosts: tuple[str, ...] = QUORUM) -> None:
    for host in hosts:
        must('host', 'agree', host, proposal, '--timeout', 15)
    for host in hosts:
        says(host, proposal, 'is in force')


def conversions() -> int:
    """How often an `upgrade` rule has run."""
    components = ask('status', '--node', 'north')['nodes'][0]['components']
    return int(next(s['index'] for c in components for s in c['surfaces'] if s['name'] == 'upgrades'))


def prove(revision: int) -> None:
    """A proof may be of a slightly earlier state."""
    def names_it() -> bool:
        must('get', 'site', 'ada', '--map', 'visits', '--code', '--proof', f'{revision}.proof', *WAIT)
        return bool(ask('check', 'proof', f'{revision}.proof', '--trust', 'site')['revision'] == revision)

    until(names_it, 'a proof of the newest write', 15)


class Writers:
    """They visit under one name until finish(). The low bits of its value are the revisions that have written it."""

    def __init__(self, name: str) -> None:
        self.name, self.ends = name, threading.Event()
        self.threads = [threading.Thread(target=self.write, daemon=True) for _ in range(3)]
        for thread in self.threads:
            thread.start()

    def write(self) -> None:
        while not self.ends.wait(0.1):
            run('call', 'site', 'Visit', f'{{"name": "{self.name}"}}', '--timeout', 3)

    def finish(self, revision: int) -> None:
        """Only the rules of that revision may have seen their commands, answered or not."""
        def written() -> list[int]:
            done = run('get', 'site', self.name, '--map', 'visits')
            return [r for r in range(16) if done.status == 0 and int(done.out) >> r & 1]

        until(lambda: revision in written(), 'a write under the replacement')
        self.ends.set()
        for thread in self.threads:
            thread.join()
        assert written() == [revision], written()


writers: list[Writers] = []


def unfit() -> None:
    """a rollback needs an earlier module that has all the layouts"""
    kill('mirror')
    live_upgrades.SOURCE = live_upgrades.SOURCE.replace('{REVISION}', '{c->revision}').replace('n++;', 'n = (n + 65536) | 1u << c->revision;')
    refused('only one module', 'upgrade', 'north', '--rollback')
    forged = Path(module('never', 0, ABOUT='"Other."'))
    forged.write_bytes(forged.read_bytes() + b'\0\x15\x12coalition.rollback\1\0')
    refused('has never run', 'upgrade', 'north', forged)
    carry(ask('upgrade', 'north', module('good', 1))['hash'], HOSTS)
    refused('lacks layouts that were added', 'upgrade', 'north', '--rollback')
    refused('does not name one module', 'upgrade', 'north', '--rollback', hashes['never'], status=2)
    refused('already in force', 'upgrade', 'north', '--rollback', hashes['good'])
    carry(ended := ask('upgrade', 'north', module('bad', 2))['hash'], HOSTS)
    late = run('host', 'agree', 'west', ended, '--refuse')
    assert late.status == 0 and f'{hashes["bad"]} --refuse' in late.err, late
    refused('--rollback', 'upgrade', 'north', 'good.wasm')
    os.remove('good.wasm')
    healthy()
    assert visit() == 2
    prove(2)


def one_withdraws() -> None:
    """one owner stops the module, also across a restart, keeps its other organism, and agrees again"""
    refused('no longer in force', 'host', 'agree', 'west', hashes['good'], '--refuse')
    refused('nothing was stored', 'host', 'agree', 'west', hashes['bad'][:16], '--refuse', status=2)
    assert 'continues without your node' in must('host', 'agree', 'west', hashes['bad'], '--refuse')
    assert state('west') == 'withdrawn' and visit() == 2
    restart('west')
    must('committee', 'notes.toml', '--wait', *WAIT)
    assert hashes['bad'] in must('host', 'agree', 'west', '--yes') and state('west') == 'withdrawn'
    assert 'withdrawn consent' in (doctor := run('doctor', 'west')).out + doctor.err, doctor
    must('backup', 'west', '-o', 'withdrawn.backup', '--with-key')
    assert any(Path('withdrawn.backup').rglob('*.withdrawn'))
    must('host', 'agree', 'west', hashes['bad'])
    healthy()


def forking() -> None:
    """a fork runs a withdrawn module only if its owner names it"""
    fork = 'fork', 'withdrawn.backup', '-o', 'alone', '--yes', '--force', '--timeout', '100ms'
    done = run(*fork)
    assert done.status != 0 and 'withdrawn consent' in done.err and not Path('alone').exists(), done
    assert hashes['bad'] in must(*fork, '--program', 'bad.wasm')


def all_withdraw() -> None:
    """the owner who costs the quorum is told; neither the operator nor two owners can return, but three can, and no waiting command reaches the module; one who agrees and then refuses stays stopped"""
    assert not ask('upgrade', 'site', '--rollback', '--key', 'operator.key', *WAIT)['in_force']
    assert visit() == 2
    must('upgrade', 'site', '--cancel', '--key', 'operator.key')
    lost = [ask('host', 'agree', host, hashes['bad'], '--refuse')['modules'][0]['loses_quorum'] for host in HOSTS]
    assert lost == [False, True, True, True], lost
    writers.append(Writers('bob'))
    for command in 'status', 'doctor':
        said = run(command, 'north')
        assert 'withdrawn consent' in said.out + said.err and '--recover' not in said.out + said.err, said
    refused('stopped for consent', 'committee', 'site', '--recover')
    restart('north')
    proposal = ask('upgrade', 'north', '--rollback')['hash']
    says('west', proposal, 'has the module')
    hashes['rollback'] = ask('upgrade', 'west', '--rollback')['module']
    until(lambda: 'rollback' in allowed('west'), 'west to allow the rollback')
    must('host', 'agree', 'west', proposal, '--refuse')
    for host in QUORUM:
        until(lambda host=host: len(live_upgrades.proposal(host, proposal)['agreed']) == 1, 'the refusal to arrive')
    shown = must('host', 'agree', 'south', proposal)
    assert 'both formats' in shown and 'from these rules' not in shown, shown
    assert f'to the rules of {hashes["good"]}' in shown and 'runs it again' in shown, shown
    assert run('call', 'site', 'Visit', ADA, '--timeout', 2).status != 0
    assert all(state(host) == 'withdrawn' for host in HOSTS)
    carry(proposal)
    writers.pop().finish(1)
    assert visit() == 1 and conversions() == 2 and state('west') == 'withdrawn'
    refused('already rolled back', 'upgrade', 'north', '--rollback')
    assert hashes['bad'] in must('check', 'proof', '2.proof', '--trust', 'site')
    prove(3)
    restart('west')
    assert missed('west')['hash'] == hashes['rollback'] and state('west') == 'withdrawn'
    carry(proposal, ('west',))
    restart('south')
    healthy()


def withdrawn_rules() -> None:
    """a rollback to withdrawn rules warns its proposer and the other owners"""
    assert 'withdrawn consent from these rules' in must('upgrade', 'north', '--rollback', hashes['bad'])
    until(lambda: 'withdrawn consent from these rules' in must('host', 'agree', 'south', '--list'), 'the warning')
    must('upgrade', 'north', '--cancel')


def again() -> None:
    """a later upgrade works, and so does a return to a rollback; a host from before all of them replays the log"""
    kill('west')
    carry(ask('upgrade', 'north', module('later', 4))['hash'])
    assert visit() == 4
    carry(ask('upgrade', 'north', '--rollback')['hash'])
    assert visit() == 1 and conversions() == 3
    shutil.rmtree('west')
    must('restore', 'west.backup', 'west')
    start('west')
    must('host', 'agree', 'west', missed('west')['hash'])
    healthy()


def stays_stopped(awaited: str) -> None:
    assert run('call', 'site', 'Visit', ADA, '--timeout', 5).status != 0 and state('north') == 'withdrawn'
    until(lambda: must('host', 'agree', 'north', '--list').endswith(f'not ready: {awaited}'), f'north to wait for {awaited}')


def refuser_agrees() -> None:
    """an owner who refused a module agrees to its rollback: the module stays stopped, --yes does not accept it, and the owner is told what is needed"""
    upgrade = ask('upgrade', 'north', module('worse', 6))['hash']
    must('host', 'agree', 'west', upgrade, '--refuse')
    carry(upgrade)
    assert missed('west')['hash'] == hashes['worse']
    must('host', 'agree', 'north', hashes['worse'], '--refuse')
    writers.append(Writers('cy'))
    rollback = ask('upgrade', 'north', '--rollback')['hash']
    must('host', 'agree', 'south', rollback)
    says('west', rollback, 'has the module')
    shown = must('host', 'agree', 'west', '--yes')
    assert live_upgrades.proposal('west', rollback)['decision'] == 'agreed' and 'You refused' in shown, shown
    told = must('host', 'agree', 'west', rollback, '--timeout', 1)
    stays_stopped('west')
    assert f'host agree west {hashes["worse"]}' in told and 'by itself' not in told, told
    refused('nothing was stored', 'host', 'agree', 'west', '--yes', status=2)
    says('west', rollback, hashes['worse'])


def refuser_accepts() -> None:
    """it accepts the module only for the rollback, which also waits for a node that agreed and went down; no waiting command reaches the module"""
    rollback = ask('host', 'agree', 'north', '--list')['proposals'][0]['hash']
    kill('south')
    must('host', 'agree', 'west', hashes['worse'])
    until(lambda: state('west') == 'withdrawn', 'west to compile both modules')
    stays_stopped('south')
    start('south')
    for host in 'north', 'south', 'west':
        says(host, rollback, 'is in force')
    writers.pop().finish(1)
    assert visit() == 1
    carry(rollback, ('east',))
    healthy()


def other_hosts() -> None:
    """members that restart without consent count a quorum by the newest roster, though they replay nothing"""
    removal = ask('host', 'remove', 'north', 'west')['hash']
    for host in QUORUM[1:]:
        must('host', 'agree', host, removal, *WAIT)
    kill('west')
    carry(ask('upgrade', 'north', module('last', 8))['hash'])
    kill(*QUORUM)
    for host in QUORUM[:2]:
        assert 'does not answer' in must('host', 'agree', host, hashes['last'], '--refuse')
        start(host)
    proposal = ask('upgrade', 'north', '--rollback', hashes['later'])
    assert proposal['needed'] == 2, proposal
    carry(proposal['hash'], QUORUM[:2])
    assert visit() == 4
    kill(*QUORUM[:2])
    must('replay', 'north', '--snapshots')


def replaced() -> None:
    """a withdrawn module that was replaced stops neither a rotation with the state nor a restored node"""
    operator = '--key', 'operator.key'
    os.mkdir('solo')
    address = f'127.0.0.1:{free_port()}'
    contact = f'solo={must("key", "new", "solo/node.key")}@{address}'
    Path('solo/node.toml').write_text(f'key = "node.key"\nlisten = "{address}"\ndir = "state"\nreleases = "releases"\n'
                                      'components = [{ file = "solo.toml" }]\n')
    must('compose', 'organism', 'solo', 'bad.wasm', *operator, '--public', '--hosts', contact, '-o', 'solo/solo.toml')
    fix_writers('solo/solo.toml')
    shutil.copy('bad.wasm', 'solo')

    def answers(revision: int) -> None:
        until(lambda: run('call', 'solo', 'Visit', ADA, *operator).out.strip() == str(revision), f'revision {revision} to answer')

    start('solo', '--found')
    answers(2)
    until(lambda: any(Path('solo/code').glob('*.history')), 'the history')
    must('host', 'agree', 'solo', hashes['bad'], '--refuse')
    assert ask('upgrade', 'solo', 'later.wasm', *WAIT)['in_force']
    must('backup', 'solo', '-o', 'solo.backup', '--with-key')
    with subprocess.Popen([PROGRAM, 'rotate', 'solo', '--admit', must('key', 'new', 'guest.key'), '--window', '0',
                           *operator, '-o', 'rotated', *map(str, WAIT)],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as rotating:
        wanted = until(lambda: ask('host', 'agree', 'solo', '--list')['proposals'], 'the proposal')[0]['hash']
        run('host', 'agree', 'solo', wanted, '--timeout', '100ms')
        said = rotating.communicate(timeout=3 * PATIENCE)[0]
    assert rotating.returncode == 0, said
    answers(4)
    kill('solo')
    shutil.rmtree('solo')
    must('restore', 'solo.backup', 'solo', '--accept-loss')
    start('solo')
    answers(4)


def main() -> int:
    if os.environ.get('TRUST_ALL'):
        live_upgrades.TRUST = 'trust = "all"'
    with tempfile.TemporaryDirectory(prefix='coalition-withdrawal-') as folder:
        os.chdir(folder)
        os.environ['COALITION_CODE_CACHE'] = os.path.abspath('cache')
        try:
            failed = play([founding, unfit, one_withdraws, forking, all_withdraw, withdrawn_rules, again, refuser_agrees,
                           refuser_accepts, other_hosts, replaced], go_on=False)
            for log in sorted(Path().glob('*.log')) if failed else ():
                for line in log.read_text(encoding='utf-8').splitlines()[-15:]:
                    note(f'{log.stem}: {line}')
            return int(failed)
        finally:
            kill(*list(live_upgrades.nodes))


if __name__ == '__main__':
    sys.exit(main())
