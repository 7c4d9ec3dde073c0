"""Opens copies of the folders of 2ab77541c.tar.gz, and compares what this build reads with what release 0.7.0 recorded."""
import contextlib
import ctypes
import functools
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
from pathlib import Path

from clocks import DAY, clock_variables
from program import PROGRAM, run
from tap import PATIENCE, Missing, note, play, until

HERE = Path(__file__).resolve().parent
ARCHIVE = HERE.parent / '2ab77541c.tar.gz'
HOSTS = 'north', 'south', 'east', 'west'
WAIT = '--timeout', PATIENCE
SRV = Path('/srv')
MS_BIND, MS_REC, MS_PRIVATE = 1 << 12, 1 << 14, 1 << 18
HARM = 'damage', 'damaged', 'mended', 'diverged', 'forgot', 'results'  # events of a node's log
SCRATCH = tempfile.TemporaryDirectory(prefix='released-')


def must(*command, **options):
    done = subprocess.run(list(map(str, command)), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=10 * PATIENCE, **options)
    assert done.returncode == 0, done
    return done.stdout


@functools.cache
def pristine(folder):
    must('tar', '--no-same-owner', '-xpzf', ARCHIVE, '-C', SCRATCH.name, f'./{folder}')
    return Path(SCRATCH.name, folder)


def copy(folder, to):
    """The archive has a file that several hosts hold only once, so the copy must not keep hard links."""
    must('cp', '-a', '--no-preserve=links', pristine(folder), to)


@functools.cache
def private_srv():
    """Node files, hooks and units name paths below /srv. This process gets an empty folder there, and returns its real path."""
    if any(Path(path).resolve().is_relative_to(SRV) for path in (HERE, PROGRAM, SCRATCH.name, sys.executable)) or not SRV.is_dir():
        raise Missing(f'needs a folder {SRV} that it may hide')
    user, group, libc, folder = os.geteuid(), os.getegid(), ctypes.CDLL(None, use_errno=True), Path(SCRATCH.name, 'srv')
    folder.mkdir()
    try:
        os.unshare(os.CLONE_NEWNS | (os.CLONE_NEWUSER if user else 0))
        if user:
            for name, text in ('setgroups', 'deny'), ('uid_map', f'{user} {user} 1'), ('gid_map', f'{group} {group} 1'):
                Path('/proc/self', name).write_text(text, encoding='ascii')
        for source, target, flags in (None, b'/', MS_REC | MS_PRIVATE), (bytes(folder), bytes(SRV), MS_BIND):
            if libc.mount(source, target, None, ctypes.c_ulong(flags), None) != 0:
                raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))
    except (OSError, AttributeError) as error:
        raise Missing(f'needs a mount namespace: {error}') from error
    return folder


def install(part):
    """Puts a new copy of stored/PART where it was made, and this build in the place of the release."""
    folder = private_srv()
    for old in list(folder.iterdir()):
        shutil.rmtree(old)
    copy(f'stored/{part}', folder)
    (folder / 'bin').mkdir()
    (folder / 'bin/coalition').symlink_to(PROGRAM)
    (folder / 'bin/python3').symlink_to(sys.executable)
    (folder / part / 'home').mkdir(exist_ok=True)
    return SRV / part


@contextlib.contextmanager
def environment(**variables):
    """Without the variables by which the program would find the user's own agent, settings or service manager."""
    before = dict(os.environ)
    for name in before:
        if name.startswith(('XDG_', 'GIT_', 'DBUS_')) or name in ('COALITION_AGENT', 'COALITION_WORKER', 'COALITION_INVITATION'):
            del os.environ[name]
    # Otherwise each host would compile the Python package again.
    os.environ.update(PYTHONDONTWRITEBYTECODE='', PYTHONPYCACHEPREFIX=f'{SCRATCH.name}/bytecode', **variables)
    try:
        yield
    finally:
        os.environ.clear()
        os.environ.update(before)


def then(stopped):
    return stopped + 60


def later(stopped):
    return stopped + 10 * DAY


def today(stopped):
    return max(stopped + 200 * DAY, time.time())


def stored(part, date):
    """Runs a case in a new copy of stored/PART. Its programs find date(the time when the hosts were stopped) on their clock."""
    def decorate(case):
        @functools.wraps(case)
        def in_a_copy():
            with contextlib.chdir(install(part)):
                facts = load('facts.json')
                clock = clock_variables('clock', date(facts['stopped']) - time.time())
                with environment(HOME=os.path.abspath('home'), PATH=f'{SRV}/bin:{os.environ["PATH"]}', **clock):
                    case(facts)
        return in_a_copy
    return decorate


def load(file):
    return json.loads(Path(file).read_text(encoding='utf-8'))


def same(name, value):
    recorded = load('recorded.json')[name]
    assert value == recorded, f'{name} was {str(recorded)[:2000]}\nand is {str(value)[:2000]}'


def pick(value, *keys):
    """Reports may gain, lose and reword keys. Only those with stored data are compared."""
    return [pick(item, *keys) for item in value] if isinstance(value, list) else {key: value[key] for key in keys if key in value}


def does(*words, **options):
    ran = run(*words, **options)
    assert ran.status == 0, (words, ran)
    return ran.out


def lines(*words, **options):
    return [json.loads(line) for line in does(*words, '--json', **options).splitlines()]


def ask(*words, **options):
    return lines(*words, **options)[-1]


def refusal(*words, **options):
    """The error of a command that must be refused."""
    ran = run(*words, '--json=errors', **options)
    assert ran.status == 1, (words, ran)
    return json.loads(ran.out.splitlines()[-1])['error']


def calling(file, name, key, /, **arguments):
    return 'call', file, name, json.dumps(arguments), '--key', key, *WAIT


def call(file, name, key, /, **arguments):
    return ask(*calling(file, name, key, **arguments)).get('answer')


def verdict(proof, trust, *more):
    """The status is left out, because the verdict says more."""
    said = json.loads(run('check', 'proof', proof, '--trust', trust, *more, '--json').out)
    assert said['verdict'] != 'refused', (proof, said)
    return pick(said, 'verdict', 'surface', 'key', 'value', 'entries', 'version', 'versions', 'time_ms', 'query', 'command', 'arguments',
                'answer', 'refusal', 'caller', 'sender', 'command_id', 'deployment')


def entries(file, name, *more):
    return [[entry['key'], entry['value']] for entry in ask('get', file, '--map', name, *more, *WAIT)['entries']]


def proposal(host, digest):
    """It is None once the proposal has ended."""
    listed = ask('host', 'agree', host, '--list')['proposals']
    return next(({'kind': p['kind'], 'needed': p['needed'], 'agreed': sorted(p['agreed']), 'decision': p['decision']}
                 for p in listed if p['hash'] == digest and not p['ended']), None)


def replayed(host, *more):
    """The newest commit of each map and stream, which covers its whole history."""
    said = ask('replay', host, *more)
    assert said['ok'], said
    return sorted([surface['name'], surface['index'], surface['commit']] for log in said['replays'] for surface in log['surfaces'])


@contextlib.contextmanager
def started(*command):
    """Gives a function that returns what the command has printed, and fails if the command has ended."""
    with tempfile.NamedTemporaryFile(dir=SCRATCH.name) as log:
        process = subprocess.Popen(list(map(str, command)), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

        def said():
            assert process.poll() is None, f'{command} ended with {process.returncode}'
            return Path(log.name).read_text(encoding='utf-8', errors='replace')

        try:
            yield said
        except Exception:
            for line in Path(log.name).read_text(encoding='utf-8', errors='replace').splitlines()[-15:]:
                note(f'{" ".join(map(str, command[1:4]))}: {line}')
            raise
        finally:
            process.terminate()
            try:
                process.wait(PATIENCE)
            finally:
                process.kill()


@contextlib.contextmanager
def hosts(*names, healthy=True):
    """None may need the others to repair it, which would hide that this build cannot read its data."""
    with contextlib.ExitStack() as stack:
        logs = [stack.enter_context(started(PROGRAM, 'host', 'start', name, '--unsupervised', '--log', 'json')) for name in names]
        if healthy:
            until(lambda: [said() for said in logs] and run('committee', names[0], '--wait').status == 0, 'the committee', 3 * PATIENCE)
        yield
        for said in logs:
            events = [json.loads(line) for line in said().splitlines(True) if line.startswith('{') and line.endswith('\n')]
            assert events and not [event for event in events if event['event'] in HARM], said()
            assert not re.search('Sanitizer|runtime error:', said()), said()


def main(*cases):
    sys.exit(1 if play(cases) else 0)
