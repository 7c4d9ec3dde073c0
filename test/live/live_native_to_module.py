#!/usr/bin/env python3
"""Native organisms become WebAssembly modules, and keep their data.

  live_native_to_module.py PROGRAM

Speaks TAP. The cases build on each other.
"""
import os
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from build_bed import build, use_python
from live_upgrades import WAIT, ask, must, refused
from program import PROGRAM, ROOT, run
from tap import free_port, note, play, until

HOSTS = 'north', 'south', 'east', 'west'
KEY = '--key', 'operator.key'
TEA = '{"option": "tea"}'
POLL = Path(ROOT, 'examples/poll.py').read_text(encoding='utf-8')
TURNOUT = '''
import sys
from coalition.organism import Map, Organism, observe, u64

class Turnout(Organism, revision=1):
    counts: Map[str, u64]

    def add(self, name: str) -> None:
        self.counts[name] = self.counts.get(name, 0) + 1

    def on_start(self) -> None:
        self.add('starts')
        self.set_timer('tick', self.time_ms)

    def on_timer(self, name: str) -> None:
        self.add('sandboxed' if sys.maxsize < 2**32 else 'native')
        self.set_timer(name, self.time_ms + 1000)

    @observe('poll', 'votes')
    def voted(self, option: str, n: u64) -> None:
        assert option != 'poison'
        self.add('votes')

if __name__ == '__main__':
    Turnout.main()
'''


def compose(name: str, program: str, output: str, *more: str) -> None:
    must('compose', 'organism', name, program, *more, *KEY, '--admit', 'all', '--hosts', *(f'{h}.host' for h in HOSTS), '-o', output)


def vote() -> int:
    """Each call has a new key."""
    return int(must('call', 'poll.toml', 'vote', TEA, *WAIT))


def count(name: str) -> int:
    return int(run('get', 'turnout.toml', name, *WAIT).out or 0)


def building() -> None:
    """the sources are built as modules"""
    use_python()
    for name, source in {'poll': POLL, 'turnout': TURNOUT, 'later': POLL.replace('(Organism)', '(Organism, revision=1)')}.items():
        Path(f'{name}.py').write_text(source, encoding='utf-8')
        build(f'{name}.py', '-o', f'{name}.wasm')
    must('key', 'new', 'operator.key')


def release(file: str, module: str, outcome: str) -> None:
    rotate = 'rotate', 'plain/old.toml', file, *KEY, '-o', 'plain/releases/move', '--timeout', 2
    assert (waiting := run(*rotate)).status == 3, waiting
    must('host', 'agree', 'plain', ask('build', '--show', module)['hash'], '--program', module)
    until(lambda: outcome in (said := run(*rotate)).out + said.err, outcome)


def plain_node() -> None:
    """a node file that is written by hand takes a release; a module that does not fit retires nothing"""
    os.makedirs('plain/releases')
    address = f'127.0.0.1:{free_port()}'
    host = f'plain={must("key", "new", "plain/node.key")}@{address}'
    for program, file in ('poll.py', 'plain/old.toml'), ('later.wasm', 'unfit.toml'), ('poll.wasm', 'fit.toml'):
        must('compose', 'organism', 'poll', program, *KEY, '--admit', 'all', '--hosts', host, '-o', file)
    Path('plain/node.toml').write_text(f'key = "node.key"\nlisten = "{address}"\ndir = "state"\nreleases = "releases"\n'
                                       'program = ["../poll.py"]\ncomponents = [{ file = "old.toml" }]\n', encoding='utf-8')
    for votes, file, module, outcome in (1, 'unfit.toml', 'later.wasm', 'has revision 1'), (3, 'fit.toml', 'poll.wasm', 'is complete'):
        with subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', 'plain', '--found'], stdout=sys.stderr) as node:
            try:
                assert until(lambda: run('call', 'plain/old.toml', 'vote', TEA, *WAIT).out.strip(), 'the poll to start') == str(votes)
                release(file, module, outcome)
                assert must('call', 'plain/old.toml', 'vote', TEA, *WAIT) == str(votes + 1)
            finally:
                node.terminate()
        shutil.rmtree('plain/releases/move')


def hosting() -> None:
    """four hosts run the README's poll and an observer of it natively; no command ignores a module"""
    for host in HOSTS:
        Path(f'{host}.host').write_text(must('host', 'init', f'127.0.0.1:{free_port()}', '--name', host, '--dir', host) + '\n')
    compose('poll', 'poll.py', 'poll.toml')
    must('deploy', 'poll.toml', '--component', 'poll', *KEY, '-o', 'poll.deployment')
    compose('turnout', 'turnout.py', 'turnout.toml', 'poll=poll.toml')
    must('compose', 'coalition', 'all', 'poll.toml', 'turnout.toml', *KEY, '--hosts', *(f'{h}.host' for h in HOSTS), '-o', 'all.json')
    for host in HOSTS:
        started = run('host', 'start', 'all.json', '--dir', host, '--program', 'poll.py', '--program', 'turnout.py', '--no-systemd', '--timeout', 1)
        assert started.status == 0 or 'not listening yet' in started.err, started
    until(lambda: run('call', 'poll.toml', 'vote', '{"option": "water"}', *KEY).status == 0, 'the poll to start')
    assert vote() == 1
    until(lambda: count('votes') == 2, 'the observer')
    refused('it is a native program', 'code', 'poll.toml')
    refused('coalition rotate', 'check', 'upgrade', 'north', '--program', 'poll.wasm', status=2)
    refused('coalition rotate', 'fork', 'north', '-o', 'forked', '--force', '--program', 'poll.wasm', status=2)


def move(name: str, *sources: str) -> None:
    compose(name, f'{name}.wasm', f'{name}-2.toml', *sources)
    rotate = 'rotate', 'north', f'{name}-2.toml', '--propose', *KEY, '-o', f'move-{name}', '--detach'
    before = set(Path('west/code').glob('*.allowed'))
    must(*rotate)
    for host in HOSTS[:3]:
        assert 'REPLACES its native program' in (shown := must('host', 'agree', host, '--yes')), shown
    until(lambda: run('code', f'{name}-2.toml', '--timeout', 3).status == 0, 'the module to begin')
    assert set(Path('west/code').glob('*.allowed')) == before
    must('host', 'agree', 'west', '--yes')
    must('committee', f'{name}-2.toml', '--wait', *WAIT)
    until(lambda: 'the rotation is complete' in must(*rotate), 'the rotation to end')


def observer() -> None:
    """the observer keeps its timer and its position, and no host runs the module without its owner"""
    move('turnout', 'poll=poll.toml')
    assert vote() == 2
    until(lambda: count('sandboxed') > 0 and count('votes') > 2, 'the timer and the vote')
    assert (count('starts'), count('votes')) == (1, 3)


def poll() -> None:
    """the poll keeps its ballots, and no proof credits the module with them"""
    move('poll')
    refused('already voted', 'call', 'poll.toml', 'vote', TEA, *KEY, *WAIT)
    assert vote() == 3
    assert must('get', 'poll-2.toml', 'tea', '--map', 'votes', *WAIT) == '3'
    until(lambda: count('votes') == 4, 'the observer to follow')
    must('get', 'poll-2.toml', 'tea', '--map', 'votes', '--code', '--proof', 'tea.proof', *WAIT)
    assert ask('check', 'proof', 'tea.proof', '--trust', 'poll-2.toml')['written'] == 4
    refused('still a native program', 'get', 'poll-2.toml', 'water', '--map', 'votes', '--code', *WAIT)


def old_files() -> None:
    """a file from before the move is not answered for the retired program"""
    refused('has retired', 'code', 'poll.toml')
    refused('has retired', 'get', 'poll.toml', 'tea', '--map', 'votes', '--code')
    must('call', 'poll.toml', 'vote', '{"option": "poison"}', *WAIT)
    until(lambda: 'AssertionError' in must('failures', 'turnout.toml', *KEY), "the successor's failure")


def afterwards() -> None:
    """a host restarts, and the module is upgraded"""
    must('host', 'stop', 'north')
    must('host', 'start', 'north', '--no-systemd')
    proposal = ask('upgrade', 'north', 'later.wasm')['hash']
    for host in HOSTS[1:]:
        must('host', 'agree', host, proposal, *WAIT)
    until(lambda: 'revision 1' in must('code', 'poll-2.toml'), 'the upgrade')
    assert vote() == 4
    for host in HOSTS:
        must('host', 'stop', host)
    must('replay', 'north', '--snapshots')


def main() -> int:
    with tempfile.TemporaryDirectory(prefix='coalition-native-') as folder:
        os.chdir(folder)
        try:
            failed = play([building, plain_node, hosting, observer, poll, old_files, afterwards], go_on=False)
            for log in Path().glob('*/host.log') if failed else ():
                for line in log.read_text(encoding='utf-8').splitlines()[-10:]:
                    note(f'{log.parts[0]}: {line}')
            return int(failed)
        finally:
            for log in Path().glob('*/host.log'):
                run('host', 'stop', log.parent)


if __name__ == '__main__':
    sys.exit(main())
