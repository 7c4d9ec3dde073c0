#!/usr/bin/env python3
"""Upgrades of a WebAssembly organism meet lost hosts, rotations, forks and retirement; and the state limit meets a source.

  live_upgrade_edges.py PROGRAM

Speaks TAP. Signals only the nodes that it started.
"""
import contextlib
import json
import os
import shutil
import subprocess
import sys
import tempfile
import tomllib
from pathlib import Path

sys.dont_write_bytecode = True
import wasm_bed
from hosts_bed import fix_writers
from program import PROGRAM, Up, run
from tap import PATIENCE, free_port, note, play, skip_all, until

WAIT = '--timeout', PATIENCE
OPERATOR = '--key', 'operator.key'
nodes = {}


def must(*words):
    done = run(*words)
    assert done.status == 0, (words, done)
    return done.out.strip()


def ask(*words):
    return json.loads(must(*words, '--json'))


def module(name, data):
    """Writes NAME.wasm, and returns its hash."""
    Path(f'{name}.wasm').write_bytes(data)
    return ask('build', '--show', f'{name}.wasm')['hash']


def start(host, *options):
    with open(f'{host}.log', 'a', encoding='utf-8') as log:
        nodes[host] = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', host, *options], stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def kill(*hosts):
    for host in hosts:
        nodes[host].kill()
        nodes.pop(host).wait()


def log_of(host):
    return Path(f'{host}.log').read_text(encoding='utf-8')


def found(data, *hosts):
    """Starts a committee with that first module, and returns its hash."""
    first, contacts = module('first', data), []
    must('key', 'new', 'operator.key')
    for host in hosts:
        os.mkdir(host)
        address = f'127.0.0.1:{free_port()}'
        contacts.append(f'{host}={must("key", "new", f"{host}/node.key")}@{address}')
        Path(host, 'node.toml').write_text(f'key = "node.key"\nlisten = "{address}"\ndir = "state"\nreleases = "releases"\n'
                                           'components = [{ file = "sum.toml" }]\n')
    must('compose', 'organism', 'sum', 'first.wasm', *OPERATOR, '--public', '--hosts', *contacts, '-o', 'sum.toml')
    fix_writers('sum.toml')
    for host in hosts:
        shutil.copy('sum.toml', host)
        shutil.copy('first.wasm', host)
        start(host, '--found')
    return first


def add(host):
    return int(until(lambda: run('call', host, 'Add', *OPERATOR, *WAIT).out, 'an answer'))


def proposals(host, *wanted):
    return json.loads(run('host', 'agree', host, *wanted, '--list', '--json').out or '{}')['proposals']


def says(host, wanted, text):
    until(lambda: text in proposals(host, wanted)[0]['note'], f'{host} to say: {text}')


def propose(host, name):
    """Returns the proposal, once that host's approval is in the log."""
    wanted = ask('upgrade', host, f'{name}.wasm')['hash']
    says(host, wanted, 'has approved it')
    return wanted


def upgrade(name, proposer, other):
    wanted = propose(proposer, name)
    must('host', 'agree', other, wanted, *WAIT)
    says(proposer, wanted, 'is in force')


def rotate(folder, *hosts, options=()):
    peer = must('key', 'new', f'{folder}.key')
    with subprocess.Popen([PROGRAM, 'rotate', hosts[0], '--admit', peer, '--window', '0', *options, *OPERATOR, '-o', folder, *map(str, WAIT)],
                          stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as rotating:
        for host in hosts:
            wanted = until(lambda host=host: [p['hash'] for p in proposals(host) if 'rotation' in p['summary']], 'the proposal')[0]
            shown = run('host', 'agree', host, wanted, '--timeout', '100ms').out
        said = rotating.communicate(timeout=3 * PATIENCE)[0]
    assert rotating.returncode == 0, said
    for text in said, shown:
        assert ('FIRST WebAssembly module' in text and 'code/HASH.wasm' in text) == ('--empty' in options), text


def history(host):
    return [m['module'] for m in ask('code', host, *WAIT)['modules']]


def author(host):
    """The module that wrote the total last, as its proof shows."""
    ask('get', host, 'n', '--map', 'totals', '--code', '--proof', 'proof', *WAIT)
    checked = ask('check', 'proof', 'proof', '--trust', host)
    assert checked['exact'], checked
    return checked['value'], checked['module']


def lost_approver():
    """if an approver is lost, the consent of the remaining owner lets the committee go on"""
    found(wasm_bed.counter(), 'north', 'south', 'east')
    assert add('north') == 1
    module('second', wasm_bed.counter(1, step=10))
    wanted = propose('north', 'second')
    for host in 'south', 'east':
        says(host, wanted, 'has the module')
    kill('north')
    run('host', 'agree', 'south', wanted, '--timeout', '100ms')
    until(lambda: 'needs the WebAssembly module' in log_of('east'), 'the upgrade to reach east')
    must('host', 'agree', 'east', wanted, *WAIT)
    assert add('south') == 11


def carried_and_forked():
    """a fork and a rotation with the data keep the modules and their proofs, and a pending approval begins nothing"""
    first = found(wasm_bed.counter(), 'north', 'south')
    assert add('north') == 1
    second = module('second', wasm_bed.counter(1, step=10))
    module('third', wasm_bed.counter(2, step=100))
    upgrade('second', 'north', 'south')
    propose('north', 'third')
    must('backup', 'north', '-o', 'monday', '--with-key')
    rotate('june', 'north', 'south', options=('--grace', '0'))
    until(lambda: all(len({p.parent for p in Path(host).glob('state/files/*/*')}) == 1 and ask('status', '--node', host)['nodes'][0]['freed']
                      for host in ('north', 'south')), 'the old copies and their files to go')
    kill('north')
    start('north')
    assert history('north') == [first, second] and author('north') == (1, first)
    assert add('north') == 11
    until(lambda: author('north') == (11, second), 'the proof of a later write')
    until(lambda: not ask('code', 'north', *WAIT)['approvals'], 'north to withdraw its approval')
    kill('north', 'south')

    must('fork', 'monday', '-o', 'alone', '--yes', '--timeout', '100ms')
    start('alone')
    until(lambda: run('code', 'alone').status == 0, 'the fork to start')
    assert author('alone') == (1, first)
    until(lambda: not ask('code', 'alone', *WAIT)['approvals'], 'the approval to be dropped')
    assert history('alone') == [first, second] and not ask('code', 'alone', *WAIT)['failure']
    assert add('alone') == 11
    until(lambda: author('alone') == (11, second), 'the proof of a later write')


def dissenter_forks():
    """an owner who has not agreed forks the data as it was before the upgrade"""
    first = found(wasm_bed.counter(), 'north', 'south', 'east')
    assert add('north') == 1
    module('second', wasm_bed.counter(1, step=10))
    upgrade('second', 'north', 'south')
    assert add('north') == 11
    until(lambda: 'its member has stopped' in log_of('east'), 'east to stop')
    kill('north', 'south', 'east')
    assert first in must('fork', 'east', '-o', 'alone', '--yes', '--timeout', '100ms')
    start('alone')
    assert add('alone') == 2 and history('alone') == [first]


def composed_again():
    """a file that is composed with the module in force keeps the data, and one with another module is refused"""
    first = found(wasm_bed.counter(), 'north')
    assert add('north') == 1
    second = module('second', wasm_bed.counter(1, step=10))
    module('third', wasm_bed.counter(2, step=100))
    must('upgrade', 'north', 'second.wasm', *WAIT)
    assert add('north') == 11
    hosts, writer = tomllib.loads(Path('sum.toml').read_text(encoding='utf-8'))['committee'], must('key', 'new', 'writer.key')
    for name in 'second', 'third':
        must('compose', 'organism', 'sum', f'{name}.wasm', *OPERATOR, '--admit', writer, '--hosts', *hosts, '-o', f'{name}.toml')
    options = '--propose', *OPERATOR, '-o', 'june', '--detach', *WAIT
    refused = run('rotate', 'north', 'third.toml', *options)
    assert refused.status == 1 and 'module changes' in refused.err, refused
    must('host', 'agree', 'north', must('rotate', 'north', 'second.toml', *options).split('agree NODE ')[1].split()[0])
    until(lambda: 'the rotation is complete' in must('rotate', 'north', 'second.toml', *options), 'the rotation')
    assert must('call', 'north', 'Add', '--key', 'writer.key', *WAIT) == '21' and history('north') == [first, second]


def started_afresh():
    """after a rotation without the data, each deployment keeps its own modules"""
    first = found(wasm_bed.counter(), 'north')
    assert add('north') == 1
    second, rival = module('second', wasm_bed.counter(1, step=10)), module('rival', wasm_bed.counter(1, step=50))
    must('upgrade', 'north', 'second.wasm', *WAIT)
    assert add('north') == 11
    rotate('june', 'north', options=('--empty',))
    assert add('north') == 1 and history('north') == [first]
    must('upgrade', 'north', 'rival.wasm', *WAIT)
    assert add('north') == 51 and history('north') == [first, rival]
    kill('north')
    must('replay', 'north')
    assert second in must('fork', 'north', '--retired', '-o', 'old', '--yes', '--timeout', '100ms')
    start('north')
    assert add('north') == 101


def retired():
    """retirement ends an open upgrade, and the log replays"""
    found(wasm_bed.counter(), 'north', 'south')
    assert add('north') == 1
    module('second', wasm_bed.counter(1, step=10))
    module('third', wasm_bed.counter(2, step=100))
    upgrade('second', 'north', 'south')
    wanted = propose('north', 'third')
    must('retire', 'sum.toml', 'sum', '--reason', 'retired', *OPERATOR, *WAIT)
    for host in 'north', 'south':
        says(host, wanted, 'is retired')
    kill('north', 'south')
    for host in 'north', 'south':
        must('replay', host)


def false_reason():
    """a module whose `start` fails cannot make its node wait for another module"""
    text = 'needs the WebAssembly module ' + '0' * 64
    found(wasm_bed.seal(wasm_bed.guest(f'(call $fail (i32.const 0) (i32.const {len(text)}))', f'(data (i32.const 0) "{text}")'),
                        'liar', [('m', 'u8>u8')]), 'north')
    assert nodes['north'].wait(PATIENCE) == 1 and text in log_of('north')


def source_at_the_limit():
    """a source's commit that the state limit refuses waits"""
    fill = f'''
        (if (i32.ne (local.get $kind) (i32.const {wasm_bed.SOURCE})) (then return))
        (loop $again
            (call $set (i32.const 0) (i32.const 0) (i32.const 1) (i32.const 1) (i32.const 8002))
            (i32.store8 (i32.const 0) (i32.add (i32.load8_u (i32.const 0)) (i32.const 1)))
            (br_if $again (i32.lt_u (i32.load8_u (i32.const 0)) (i32.const 128))))'''
    module('sum', wasm_bed.counter())
    module('watch', wasm_bed.seal(wasm_bed.guest(fill, r'(data (i32.const 1) "\c0\3e")'), 'watch', [('m', 'u8>bytes')],
                                  sources=[('voice', 'totals', 'str>u8')], state_mib=1))
    must('key', 'new', 'operator.key')
    must('compose', 'organism', 'sum', 'sum.wasm', '-o', 'sum.toml')
    must('compose', 'organism', 'watch', 'watch.wasm', 'sum.toml', *OPERATOR, '-o', 'watch.toml')
    with Up('.', 'watch.toml', ['--with=sum.toml'], 'run'):
        def reported():
            run('call', 'run/sum.toml', 'Add', *WAIT)
            return '1 of its sources wait for room' in ' '.join(run('doctor', 'run').out.split())

        until(reported, 'doctor to report the source')


def shared_folder():
    """a node deletes no proposed module while one of its organisms is not open"""
    first = found(wasm_bed.counter(), 'east', 'west')
    second, config = module('second', wasm_bed.counter(revision=1)), Path('east/node.toml')
    add('east')
    propose('east', 'second')
    kill('east', 'west')
    other = module('east/other', wasm_bed.counter(step=2))
    must('compose', 'organism', 'other', 'east/other.wasm', *OPERATOR, '-o', 'east/other.toml',
         '--hosts', f'{must("key", "show", "east/node.key")}@{tomllib.loads(config.read_text())["listen"]}')
    config.write_text(config.read_text().replace('}]', '}, { file = "other.toml" }]'))
    record, = Path('east/code').glob(f'*-{first}.allowed')
    allowed = record.read_text()
    record.write_text('damaged\n')
    stray = Path(f'east/code/{"0" * 64}.proposed')
    stray.touch()
    start('east', '--found')
    # The node notes a module in force only after it has looked for those to delete.
    until(lambda: any(other in path.read_text() for path in Path('east/code').glob('*.history')), 'the other organism to run')
    assert Path(f'east/code/{second}.wasm').exists() and stray.exists()
    kill('east')
    record.write_text(allowed)
    start('east')
    until(lambda: not stray.exists(), 'the stray mark to go')
    assert Path(f'east/code/{second}.wasm').exists()


def in_a_folder(case):
    def wrapped():
        with tempfile.TemporaryDirectory(prefix='coalition-edges-') as folder, contextlib.chdir(folder):
            try:
                case()
            except Exception:
                for log in sorted(Path().glob('*.log')):
                    for line in log.read_text(encoding='utf-8').splitlines()[-12:]:
                        note(f'{log.stem}: {line}')
                raise
            finally:
                kill(*list(nodes))

    wrapped.__doc__, wrapped.__name__ = case.__doc__, case.__name__
    return wrapped


def main():
    cases = false_reason, lost_approver, carried_and_forked, dissenter_forks, composed_again, started_afresh, retired, source_at_the_limit, shared_folder
    if not wasm_bed.ENGINE:
        skip_all(cases, wasm_bed.MISSING)
    return int(play([in_a_folder(case) for case in cases]) > 0)


if __name__ == '__main__':
    sys.exit(main())
