#!/usr/bin/env python3
"""The README's Python organism as a WebAssembly module, from its author's build to a replay by a host.

  live_poll_module.py PROGRAM [BUILD SANITIZERS CC...]

With BUILD, it installs that build into a temporary prefix, and tests the installed program. Only the author has the
source and the interpreter. The owners share one cache of machine code, so that CPython is compiled once.
Speaks TAP. The cases build on each other.
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

sys.dont_write_bytecode = True
from build_bed import COMPILE_S, build, use_python
from door_bed import Door
from program import PROGRAM, ROOT, run
from service_bed import PYTHON
from tap import PATIENCE, free_port, note, play, until

AUTHOR, *OTHERS = OWNERS = 'north', 'south', 'east', 'west'
WAIT = '--timeout', PATIENCE
POLL = re.search(r'(?ms)^```python\n(from coalition.organism .*?)^```', Path(ROOT, 'README.md').read_text(encoding='utf-8'))[1]
RETRACT = '''    @command(since=1)
    def retract(self) -> None:
        self.votes[self.ballots[self.sender]] -= 1
        del self.ballots[self.sender]

if __name__'''


def does(owner, *words):
    """Runs a command in the owner's folder, without the author's tools."""
    env = {k: v for k, v in os.environ.items() if k not in ('COALITION_INTERPRETER', 'PYTHONPATH', 'MOSAIK_LIBRARY')}
    done = run(*words, cwd=owner, env=env, timeout=COMPILE_S + PATIENCE)
    assert done.status == 0, (owner, words, done)
    return done.out


def facts(owner, *words):
    return json.loads(does(owner, *words, '--json'))


def votes(owner):
    return int(does(owner, 'get', 'node', 'tea', '--map', 'votes', *WAIT))


def healthy():
    does('south', 'committee', 'harbour.json', '--component', 'poll', '--wait', '--timeout', COMPILE_S)


def hosting():
    """the author builds it, and three others host it with only the program and the coalition's file"""
    use_python()
    for owner in OWNERS:
        os.mkdir(owner)
        Path(AUTHOR, f'{owner}.host').write_text(
            does(owner, 'host', 'init', f'127.0.0.1:{free_port()}', '--name', owner, '--dir', 'node'), encoding='utf-8')
    Path(AUTHOR, 'poll.py').write_text(POLL, encoding='utf-8')
    module = build('poll.py', cwd=AUTHOR)['hash']
    committee = '--key', 'operator.key', '--hosts', *(f'{owner}.host' for owner in OWNERS)
    does(AUTHOR, 'key', 'new', 'operator.key')
    does(AUTHOR, 'compose', 'organism', 'poll', 'poll.wasm', *committee, '--admit', 'all', '-o', 'poll.toml')
    assert re.search(r'trust *= "majority"', Path(AUTHOR, 'poll.toml').read_text(encoding='utf-8'))
    does(AUTHOR, 'compose', 'coalition', 'harbour', 'poll.toml', *committee, '-o', 'harbour.json')
    start = 'host', 'start', 'harbour.json', '--dir', 'node', '--no-systemd'
    # The author forgets the interpreter at first, and supplies it while its node is waiting.
    os.rename(f'{AUTHOR}/code', 'forgotten')
    said = does(AUTHOR, *start, '--program', 'poll.wasm')
    assert re.search('poll: waits for the interpreter .* folder `code`.* south is', said), said
    said = run('committee', f'{AUTHOR}/node', '--component', 'poll', '--timeout', 1)
    assert 'does not run its WebAssembly module' in said.err, said
    os.rename('forgotten', f'{AUTHOR}/code')
    does(AUTHOR, *start, '--program', 'poll.wasm')
    for owner in OTHERS:
        shutil.copy(Path(AUTHOR, 'harbour.json'), owner)
        does(owner, *start, '--accept-code', module)
    healthy()
    until(lambda: run('call', 'south/harbour.json', 'poll', 'vote', '{"option": "tea"}').status == 0, 'the poll to start')


def calling():
    """an agent calls it through MCP"""
    does('.', 'agent', 'new', 'alice', '-o', 'alice')
    Path('alice/mandate.toml').write_text(does('.', 'call', 'south/harbour.json', 'poll', '--mandate', '9/h', '--allow-commands'), encoding='utf-8')
    vote = {'role': 'poll', 'name': 'vote', 'arguments': {'option': 'tea'}}
    with Door('south/harbour.json', '--home', 'alice') as gateway:
        assert gateway.tool('call', **vote) == {'done': True, 'certified': True, 'untrusted': 2}
        assert 'already voted' in gateway.fails('refused', 'call', **vote)['untrusted']


def upgrading():
    """a backup is taken, and three of the four owners upgrade it"""
    does('west', 'backup', 'node', '-o', 'before', '--with-key')
    Path(AUTHOR, 'poll.py').write_text(POLL.replace('(Organism)', '(Organism, revision=1)').replace('if __name__', RETRACT),
                                       encoding='utf-8')
    build('poll.py', cwd=AUTHOR)
    assert facts(AUTHOR, 'check', 'upgrade', 'node', '--program', 'poll.wasm')['ok']
    proposal = facts(AUTHOR, 'upgrade', 'node', 'poll.wasm')['hash']
    shown = does('south', 'host', 'agree', 'node', proposal)
    assert 'the command retract' in shown.lower() and '(as before)' in shown, shown
    # The command waits only if its node knows that this consent completes the quorum.
    until(lambda: len(facts('east', 'host', 'agree', 'node', '--list')['proposals'][0]['agreed']) == 2, "south's consent")
    shown = does('east', 'host', 'agree', 'node', proposal, *WAIT)
    assert 'revision 1 is in force' in shown, shown
    until(lambda: len(facts('west', 'host', 'agree', 'node', '--list')['proposals'][0]['agreed']) == 3, 'the quorum')
    assert 'HASH --refuse`' in (said := run('host', 'agree', 'west/node', '--refuse')).err, said
    assert 'has already agreed' in (shown := does('west', 'host', 'agree', 'node', proposal, '--refuse')), shown
    does(AUTHOR, 'handshake', 'node', '--program', 'poll.wasm', '-o', 'site')
    does(AUTHOR, 'call', 'site', 'poll', 'vote', '{"option": "tea"}', '--key', 'operator.key', *WAIT)
    assert votes('south') == 3
    does(AUTHOR, 'call', 'site', 'poll', 'retract', '--key', 'operator.key', *WAIT)
    assert votes('east') == 2


def restoring():
    """the fourth host is restored from that backup, agrees to the module in force, and catches up"""
    does('west', 'host', 'stop', 'node')
    shutil.rmtree('west/node')
    does('west', 'restore', 'before', 'node')
    does('west', 'host', 'start', 'node', '--no-systemd')
    missed = until(lambda: [m for m in facts('west', 'host', 'agree', 'node', '--list').get('missed', []) if m['ready']], 'the module')
    does('west', 'host', 'agree', 'node', missed[0]['hash'])
    healthy()
    assert votes('west') == 2


def replaying():
    """a backup from after the upgrade replays with nothing but its own files"""
    does('south', 'backup', 'node', '-o', '../after', '--with-key')
    for owner in OWNERS:
        does(owner, 'host', 'stop', 'node')
    shutil.rmtree(AUTHOR)
    does('.', 'restore', 'after', '--check')
    assert 'poll' in does('south', 'replay', 'node')


def main():
    if len(sys.argv) > 2:
        import installation  # it reads the other arguments
        return subprocess.run([*PYTHON, __file__, installation.only('bin/coalition')], check=False).returncode
    with tempfile.TemporaryDirectory(prefix='coalition-poll-') as folder:
        os.chdir(folder)
        note(f'the program is {PROGRAM}')
        try:
            failed = play([hosting, calling, upgrading, restoring, replaying], go_on=False)
            for log in Path().glob('*/node/host.log') if failed else ():
                for line in log.read_text(encoding='utf-8').splitlines()[-10:]:
                    note(f'{log.parts[0]}: {line}')
            return int(failed)
        finally:
            for node in Path().glob('*/node'):
                run('host', 'stop', node)


if __name__ == '__main__':
    sys.exit(main())
