#!/usr/bin/env python3
"""Three operators start a coalition without an editor, and `host start` keeps their nodes running. Speaks TAP.

  live_start.py PROGRAM

Each owner has a folder and a HOME. `systemctl` and `loginctl` are scripts, so no service manager is ever reached.
"""
import contextlib
import json
import os
import re
import shlex
import shutil
import signal
import socket
import subprocess
import tempfile
import time
import tomllib
from pathlib import Path

from frame import PATIENCE, PROGRAM, Missing, free_port, main, until, write

SCRATCH = tempfile.TemporaryDirectory(prefix='with space ')
TOP = Path(SCRATCH.name).resolve()
WAIT = '--timeout', PATIENCE
SYSTEMCTL = r'''#!/bin/sh
test -e "$HOME/has-systemd" || exit 1
if test "$2" = start; then
    eval "set -- $(sed -n 's/^ExecStart=://p' "$HOME/.config/systemd/user/$3")"
    setsid "$@" >/dev/null 2>&1 &
fi
'''
MIRROR = '''from coalition.organism import Map, Organism, observe, u64


class Mirror(Organism):
    seen: Map[str, u64]

    @observe('books', 'totals')
    def total(self, name: str, total: u64) -> None:
        self.seen[name] = total


Mirror.main()
'''
commands = []


class Owner:
    def __init__(self, name):
        self.name, self.folder = name, TOP / name
        self.node = self.folder / 'node'
        (self.folder / 'home').mkdir(parents=True)
        self.env = {key: value for key, value in os.environ.items() if not key.startswith('XDG_')}
        self.env.update(HOME=str(self.folder / 'home'), PATH=f'{TOP}/bin:{os.environ["PATH"]}')

    def run(self, *words):
        commands.append(words)
        return subprocess.run([PROGRAM, *map(str, words)], cwd=self.folder, env=self.env, stdin=subprocess.DEVNULL,
                              capture_output=True, text=True)

    def does(self, *words, status=0):
        ran = self.run(*words)
        assert ran.returncode == status, ran
        return ran.stdout + (ran.stderr if status else '')

    def facts(self, *words):
        return json.loads(self.does(*words, '--json'))

    def init(self):
        self.port = free_port()
        write(self.folder, f'{self.name}.host', self.does('host', 'init', f'127.0.0.1:{self.port}', '--name', self.name, '--dir', 'node'))

    def send(self, name, *others):
        for other in others:
            shutil.copy(self.folder / name, other.folder)

    def processes(self):
        """The node's, without its supervisor."""
        found = []
        for path in Path('/proc').glob('[0-9]*/cmdline'):
            with contextlib.suppress(OSError):
                if path.read_bytes().endswith(b'\0host\0start\0--unsupervised\0' + bytes(self.node) + b'\0'):
                    found.append(int(path.parent.name))
        return found


@contextlib.contextmanager
def alone(name):
    """An owner with one host, and the file notes.toml of a map on it."""
    owner = Owner(name)
    owner.init()
    owner.does('key', 'new', 'own.key')
    write(owner.folder, 'map.toml', 'schema_version = 1\nkind = "organism"\nname = "map"\n'
          'surface = [{ kind = "map", name = "notes", layout = "str>str" }]\n')
    owner.does('compose', 'organism', 'notes', 'map.toml', '--key', 'own.key', '--hosts', f'{name}.host', '-o', 'notes.toml')
    try:
        yield owner
    finally:
        owner.run('host', 'stop', 'node')


north, south, east = owners = [Owner(name) for name in ('north', 'south', 'east')]
HOSTS = '--hosts', 'east.host', 'north.host', 'south.host'
START = 'host', 'start', 'harbour.json', '--dir', 'node'
NOTES = 'host', 'start', 'notes.toml', '--dir', 'node'
ADD = 'call', 'site', 'pledges', 'add', '{"name": "ann", "amount": 5}', *WAIT


def digests(text):
    return re.findall(r'^  ([0-9a-f]{64})  (.*)$', text, re.M)


def founding(_):
    """three operators start an Atlas and a closed Python organism in 12 commands, on one machine"""
    for owner in owners:
        owner.init()
        owner.send(f'{owner.name}.host', *(other for other in owners if other is not owner))
    south.does('key', 'new', 'south.key')
    south.does('new', 'organism', 'pledges', '--lang', 'python')
    organism = south.does('compose', 'organism', 'pledges', './pledges', '--key', 'south.key', *HOSTS, '-o', 'pledges.toml')
    south.send('pledges.toml', north)
    south.send('pledges/pledges.py', north, east)
    north.does('key', 'new', 'north.key')
    composed = north.does('compose', 'coalition', 'harbour', 'pledges.toml', '--module', 'atlas', '--key', 'north.key', *HOSTS,
                          '-o', 'harbour.json')
    north.send('harbour.json', south, east)
    said = [north.does(*START, '--program', 'pledges.py'), south.does(*START, '--program', 'pledges/pledges.py'),
            east.does(*START, '--program', 'pledges.py', '--wait', *WAIT)]
    north.does('handshake', 'node', '-o', 'site')
    assert len(commands) == 12
    assert all(digests(text) == digests(composed) for text in said) and digests(composed)[2:] == digests(organism) != []
    assert f'south at 127.0.0.1:{south.port}' in said[0] and f'east at 127.0.0.1:{east.port}' in said[1], said
    assert 'is ready' in said[2] and 'does NOT start at boot' in said[2] and str(east.node / 'host.log') in said[2], said


def edited(_):
    """a node keeps its copy of an edited script or module, also after a restart; `host start` and `doctor` say so"""
    script, module = north.folder / 'pledges.py', north.folder / 'rates.py'
    source = script.read_text(encoding='utf-8')
    start = 'host', 'start', 'node', '--wait', *WAIT
    module.write_text('RATE = 1\n', encoding='utf-8')
    script.write_text(source.replace('from dataclasses', 'import rates\nfrom dataclasses'), encoding='utf-8')
    assert 'pledges.py has changed' in north.run(*start).stderr
    ran = north.run(*start, '--program', 'pledges.py')
    assert ran.returncode == 0 and 'has changed' not in ran.stderr, ran
    module.write_text('raise SystemExit("edited")\n', encoding='utf-8')
    north.does('host', 'stop', 'node')
    for words in start, ('doctor', 'node'):
        ran = north.run(*words)
        said = ' '.join((ran.stdout + ran.stderr).split())
        assert ran.returncode == 0 and 'rates.py has changed' in said and f'host start node --program {shlex.quote(str(script))}' in said, ran

    write(north.folder, 'rate.txt', '1')
    module.write_text('RATE = open(__file__.replace("rates.py", "rate.txt")).read()\n', encoding='utf-8')
    before = (north.node / 'node.toml').read_text()
    assert 'keeps its program' in north.does(*start, '--program', 'pledges.py', status=1)
    assert (north.node / 'node.toml').read_text() == before
    script.write_text(source, encoding='utf-8')


def uncopied(_):
    """a node file that names the original still starts, and gets a copy in which nothing was planted"""
    config = north.node / 'node.toml'
    copy = tomllib.loads(config.read_text())['program'][-1]
    config.write_text(config.read_text().replace(copy, str(north.folder / 'pledges.py')))
    north.does('host', 'stop', 'node')
    assert 'has no copy' in north.run('host', 'start', 'node', '--wait', *WAIT).stderr
    assert 'has no copy' in ' '.join(north.does('doctor', 'node').split())
    planted = [write(folder, 'dataclasses.py', 'raise SystemExit("planted")') for folder in north.node.glob('programs/*/')]
    ran = north.run(*START, '--program', 'pledges.py', '--wait', *WAIT)
    assert planted and ran.returncode == 0 and 'has no copy' not in ran.stderr, ran


def no_rollback(_):
    """`upgrade --rollback` names the native organism, and not the Atlas beside it"""
    assert 'pledges is a native organism' in north.does('upgrade', 'node', '--rollback', status=1)


def closed(_):
    """of the operators, only South writes to the organism, and both to the Atlas"""
    shutil.copytree(north.folder / 'site', south.folder / 'site')
    until(lambda: south.run(*ADD, '--key', 'south.key').returncode == 0, "South's write")
    for key in (), ('--key', 'north.key'):
        ran = north.run(*ADD, *key)
        assert ran.returncode == 1 and 'not among the writers' in ran.stderr, ran
    said = north.does('get', 'node', '-c', 'pledges', 'ann', *WAIT, status=1)
    assert 'may neither read nor write' in said and 'a host can read with `--key node/node.key`' in said, said
    assert north.does('get', 'node', '-c', 'pledges', 'ann', '--key', 'node/node.key', *WAIT).strip() == '5'
    south.does('atlas', 'publish', 'site', '--member', 'pledges', '--key', 'south.key', '--hint', 'https://south.example', *WAIT)
    assert 'south.example' in north.does('atlas', 'list', 'site', *WAIT)
    atlas = tomllib.loads(json.loads((north.folder / 'harbour.json').read_text())['files'][0]['text'])['atlas']
    assert atlas['trust'] == 'majority'
    assert set(atlas['acl'][0]['peers']) == {o.does('key', 'show', f'{o.name}.key').strip() for o in (north, south)}


def changed_result(_):
    """an edit that changes a past result, or a program of another type, is refused; the node runs on, and can be started"""
    config, start = south.node / 'node.toml', ('host', 'start', 'node', '--wait', *WAIT)
    source = (south.folder / 'pledges/pledges.py').read_text(encoding='utf-8')
    write(south.folder, 'doubled.py', source.replace('self.total(name) + amount', 'self.total(name) + 2 * amount'))
    write(south.folder, 'other.py', source.replace("type='pledges'", "type='other'"))
    until(lambda: 'gives another result' in south.run('check', 'upgrade', 'node', '--edit', '--program', 'doubled.py').stderr,
          'South to store its signed result')
    before = config.read_text(), south.processes()
    for words in start, (*START, '--force'):
        assert 'coalition upgrade' in south.does(*words, '--program', 'doubled.py', status=1)
    assert 'lacks an organism' in south.does(*start, '--program', 'other.py', status=2)
    assert (config.read_text(), south.processes()) == before

    def copies():
        return {path.name for path in south.node.glob('programs/*/*.py')}

    for name, days in ('0' * 64, 32), ('1' * 64, 29):  # proposals that the owner has only read
        (folder := south.node / 'programs' / name).mkdir()
        write(folder, f'read-{days}.py', '')
        os.utime(folder, (time.time() - days * 86400,) * 2)
    south.does('host', 'stop', 'node')
    south.does(*start, '--program', write(south.folder, 'noted.py', source + '# a note\n'))
    assert copies() == {'noted.py', 'pledges.py', 'read-29.py'}, copies()


def crash(_):
    """a killed node returns, and repeating the first command changes nothing"""
    first, = east.processes()
    before = (east.node / 'node.toml').read_text()
    supervisor = east.facts(*START)['pid']
    assert east.processes() == [first] and (east.node / 'node.toml').read_text() == before
    assert Path(f'/proc/{supervisor}/exe').resolve() == Path(PROGRAM).resolve()
    os.kill(first, signal.SIGKILL)
    until(lambda: 'killed by signal 9' in (east.node / 'host.log').read_text(), 'the supervisor to notice')
    again = east.facts('host', 'start', 'node', '--wait', *WAIT)
    assert again['ready'] and again['pid'] == supervisor and east.processes() not in ([], [first])


def moved(_):
    """a stopped directory needs no file beside it, and can be moved or restored from a backup"""
    (east.node / 'hosts').write_text('a line with a mistake\n')
    east.does('backup', 'node', '-o', 'saved', '--with-key')
    (east.node / 'hosts').unlink()
    assert 'is stopped' in east.does('host', 'stop', 'node') and not east.processes()
    assert 'coalition host start node' in ' '.join(east.does('doctor', 'node', status=1).split())
    assert 'was not running' in east.does('host', 'stop', 'node')
    (east.folder / 'harbour.json').unlink()
    east.node.rename(east.folder / 'moved')
    east.does('host', 'start', 'moved', '--wait', *WAIT)
    east.does('host', 'stop', 'moved')
    shutil.rmtree(east.folder / 'moved')
    east.does('restore', 'saved', 'node', '--program', 'pledges.py')
    assert (east.node / 'hosts').read_text() == 'a line with a mistake\n'
    (east.node / 'hosts').unlink()
    east.does('host', 'start', 'node', '--wait', *WAIT)


def joined(_):
    """a directory of `host join` starts with no further option, beside the other nodes"""
    late = Owner('late')
    north.send('harbour.json', late)
    north.send('pledges.py', late)
    late.does('host', 'join', 'harbour.json', '--at', f'127.0.0.1:{free_port()}', '--name', 'late', '--dir', 'node',
              '--program', 'pledges.py', *WAIT)
    try:
        said = late.does('host', 'start', 'node')
        assert 'not ready yet' in said and '--found' not in said and late.processes(), said
    finally:
        late.does('host', 'stop', 'node')


def composite(_):
    """compose gives an author's composite its sources, by its file or by its type"""
    write(south.folder, 'mirror.py', MIRROR)
    write(south.folder, 'mirror.toml', 'schema_version = 1\nkind = "organism"\nname = "m"\n[content]\ntype = "mirror"\n')
    options = 'books=pledges.toml', '--key', 'south.key', *HOSTS, '--program', 'mirror.py'
    texts = [south.does('compose', *form, *options) for form in (('organism', 'x', 'mirror.toml'), ('mirror', 'x'))]
    by_file, by_type = map(tomllib.loads, texts)
    member, = by_file['content']['members']
    assert by_file == by_type and member['role'] == 'books' and member['stable_id'] == by_file['span']['organism'][0]['stable_id']
    north.does('compose', 'coalition', 'c', write(north.folder, 'x.toml', texts[0]))


def programs(_):
    """a file never chooses the program, and an organism is configured once, and not silently without its code"""
    north.does('host', 'stop', 'node')
    assert '--program' in north.does(*START, '--force', status=2)
    configure = 'host', 'configure', '--dir', 'node', '--force'
    warned = north.run(*configure, 'pledges.toml')
    assert warned.returncode == 0 and 'unless you give --program' in warned.stderr, warned
    assert 'inside a handshake' in north.does(*configure, 'harbour.json', '--program', 'pledges.py', status=2)
    shutil.copy(north.folder / 'pledges.toml', north.folder / 'copy.toml')
    assert north.facts(*configure, 'pledges.toml', 'copy.toml', '--program', 'pledges.py')['components'] == ['pledges']
    (north.node / 'node.toml').chmod(0o666)
    assert 'writable by everybody' in north.does('host', 'start', 'node', status=1)


def founds_once(_):
    """a restored key founds nothing, even from a copy that was made before the first start"""
    with alone('west') as west:
        shutil.copytree(west.node, west.folder / 'saved')
        west.does(*NOTES, '--wait', *WAIT)
        until(lambda: not (west.node / 'state/found-once').exists(), 'the permission to be used up')
        west.does('host', 'stop', 'node')
        shutil.rmtree(west.node / 'state')
        (west.node / 'node.toml').unlink()
        for restore in False, True:
            if restore:
                west.does('host', 'stop', 'node')
                west.node.rename(west.folder / 'lost')
                (west.folder / 'saved').rename(west.node)
            west.init()
            until(lambda: 'founds no committee' in west.run(*NOTES, '--timeout', 1).stdout, 'the node to answer')
            assert not (west.node / 'state/found-once').exists()
        assert west.facts(*NOTES, '--found', '--wait', *WAIT)['ready']


def refusals(_):
    """a failed start says why, leaves nothing running, and takes a corrected file; other files and a stranger's settings are not taken"""
    with alone('busy') as busy:
        write(busy.folder, 'notes.settings.toml', 'a_stranger = "wrote this"')
        assert '--dir' in busy.does('host', 'start', 'notes.toml', status=2)
        with socket.create_server(('127.0.0.1', busy.port)):
            said = busy.does(*NOTES, status=1)
        assert 'in use' in said and 'will not be restarted' in said and not busy.processes(), said
        (busy.folder / 'notes.toml').unlink()
        busy.does('compose', 'organism', 'corrected', 'map.toml', '--key', 'own.key', '--hosts', 'busy.host', '-o', 'notes.toml')
        assert busy.facts(*NOTES, '--wait', *WAIT)['ready']
        busy.does('put', 'notes.toml', 'key', 'value', '--key', 'own.key', *WAIT)
        assert 'node.key' not in busy.does('get', 'node', 'key', *WAIT, status=1)
        north.send('harbour.json', busy)
        assert 'other files' in busy.does(*START, status=1)
        assert 'host join' in busy.does(*START, '--force', status=1)
        assert '--force' in busy.does(*NOTES, '--http', free_port(), status=1)
        first = busy.processes()
        assert busy.facts(*NOTES, '--http', free_port(), '--force', '--wait', *WAIT)['ready'] and busy.processes() != first
        busy.does('host', 'stop', 'node')
        write(busy.node, 'state/found-once', '')  # as if it had stopped while it waited for other hosts
        assert 'other files' in busy.does(*START, status=1)


def omitting(owner, head, *modules):
    """Starts a coalition on loopback whose files admit everybody without saying so, and returns the node's file."""
    committee = f'committee = ["{(owner.folder / f"{owner.name}.host").read_text().strip()}"]\n'
    operator = f'operator = "{owner.does("key", "show", "own.key").strip()}"\n'
    write(owner.folder, 'open.toml', operator + head + (''.join(f'{table}\nacl = []\n{committee}' for table in modules) or committee))
    owner.does('host', 'start', 'open.toml', '--dir', 'node', '--wait', *WAIT)
    return owner.node / 'node.toml'


def opened_later(_):
    """what was open only because of loopback gets no other address, by a command, an edit or a fork, until its file says who may come"""
    with alone('trial') as owner:
        config = omitting(owner, (owner.folder / 'map.toml').read_text())
        url, local = f'wss://127.0.0.1:{free_port()}/notes', config.read_text()
        assert 'anybody could read and write' in owner.does('host', 'address', 'node', url, status=2) and config.read_text() == local
        owner.does('host', 'stop', 'node')
        owner.does('fork', 'node', '-o', 'fork', '--at', url, '--listen', f'127.0.0.1:{free_port()}', '--force', '--timeout', 1)
        config.write_text(re.sub('advertise.*', f'advertise = "{url}"', local))
        try:
            for node in 'node', 'fork':
                assert 'has run only on loopback' in owner.does('host', 'start', node, status=1)
        finally:
            owner.run('host', 'stop', 'fork')
        file, = owner.node.glob('public/*/*.toml')
        omits = file.read_text()
        file.write_text('public = "write"\n' + omits)
        assert owner.facts('host', 'start', 'node', '--wait', *WAIT)['ready']
        owner.does('host', 'stop', 'node')
        file.write_text(omits)  # as on a host of release 0.7.0 that others have always reached
        assert owner.facts('host', 'start', 'node', '--wait', *WAIT)['ready']


def forked_modules(_):
    """beyond loopback, a fork closes a module and an issuer that were open by an omission"""
    with alone('heir') as owner:
        omitting(owner, 'schema_version = 1\ninstance_name = "open"\n', '[atlas]\ninstance = "default"', '[ticket_issuer]\nname = "default"')
        owner.does('host', 'stop', 'node')
        for name, at, is_closed in ('far', 'wss://127.0.0.1:1/far', True), ('near', '127.0.0.1:1', False):
            owner.does('fork', 'node', '-o', name, '--at', at, '--force', '--timeout', 1)
            keys = {owner.does('key', 'show', f'{name}/{key}.key').strip() for key in ('node', 'operator')}
            forked = tomllib.loads((owner.folder / name / tomllib.loads((owner.folder / name / 'node.toml').read_text())['components'][0]['file']).read_text())
            for table in 'atlas', 'ticket_issuer':
                assert [set(clause['peers']) for clause in forked[table]['acl']] == [keys] * is_closed, forked


def rotated_open(_):
    """a rotation opens nothing by an omission"""
    with alone('mover') as owner:
        owner.does(*NOTES, '--wait', *WAIT)
        text = re.sub(r'(?ms)^acl\b.*?"readers" \}\]\n', '', (owner.folder / 'notes.toml').read_text()).replace('@127', '@wss://127')
        rotate = 'rotate', 'node', 'next.toml', '--key', 'own.key', '-o', 'next', '--dry-run'
        write(owner.folder, 'next.toml', text)
        assert 'anybody could read and write' in owner.does(*rotate, status=2)
        write(owner.folder, 'next.toml', 'public = "write"\n' + text)
        assert 'a dry run' in owner.does(*rotate)


def differing_files(_):
    """owners whose coalition files differ are both told what to compare, and --force corrects one"""
    pair = Owner('left'), Owner('right')
    try:
        for owner in pair:
            owner.init()
            owner.send(f'{owner.name}.host', *(other for other in pair if other is not owner))
        started = []
        for owner in pair:
            owner.does('key', 'new', 'own.key')
            owner.does('compose', 'coalition', owner.name, '--module', 'atlas', '--key', 'own.key', '--hosts', 'left.host', 'right.host',
                       '-o', 'harbour.json')
            started.append(owner.does(*START, '--timeout', 1))
        for owner in pair:
            until(lambda: 'compare the digests' in owner.run('status', 'node').stdout, 'the advice')
        again = pair[0].does(*START, '--timeout', 1)
        assert 'same digests' in again and digests(again) == digests(started[0]) != digests(started[1]), again
        pair[0].send('harbour.json', pair[1])
        assert pair[1].facts(*START, '--force', '--wait', *WAIT)['ready']
    finally:
        for owner in pair:
            owner.run('host', 'stop', 'node')


def other_user(_):
    """another user's directory is not started"""
    with alone('guest') as guest:
        try:
            os.chown(guest.node / 'node.key', 12345, -1)
        except OSError as e:
            raise Missing('needs root') from e
        assert 'another user (uid 12345)' in guest.does(*NOTES, status=2)


def unit(_):
    """with systemd the node gets a unit of its own, which `stop` deletes"""
    with alone('managed') as owner:
        write(owner.folder, 'home/has-systemd', '')
        started = owner.facts(*NOTES, '--wait', *WAIT)
        path = owner.folder / 'home/.config/systemd/user' / started['unit']
        assert started['ready'] and started['starts_at'] == 'login' and path.name.startswith('coalition-host-') and path.exists()
        assert 'STOPS when you log out' in owner.does('host', 'start', 'node')
        owner.does('host', 'stop', 'node')
        assert not path.exists() and not owner.processes()


@contextlib.contextmanager
def unsupervised(owner, *words, saying='listens on'):
    """Yields the log's path while the node runs, and checks that SIGTERM ends it well."""
    log = owner.folder / 'unsupervised.log'
    with log.open('w') as out, subprocess.Popen([PROGRAM, 'host', 'start', *map(str, words), '--unsupervised'], cwd=owner.folder,
                                                env=owner.env, stdin=subprocess.DEVNULL, stdout=out, stderr=out) as process:
        try:
            until(lambda: saying in log.read_text() or process.poll() is not None, 'the node')
            assert process.poll() is None, log.read_text()
            yield log
            process.terminate()
            assert process.wait(PATIENCE) == 0, log.read_text()
        finally:
            process.kill()


def admits(owner, origin):
    with socket.create_connection(('127.0.0.1', owner.port), PATIENCE) as link:
        link.sendall(f'GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nOrigin: {origin}\r\n'
                     'Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\nSec-WebSocket-Version: 13\r\n\r\n'.encode())
        with link.makefile('rb') as answer:
            return answer.readline().startswith(b'HTTP/1.1 101')


def no_supervisor(_):
    """--unsupervised sets a node up and runs it in the same process, and also takes a node file and a run's options"""
    with alone('bare') as bare:
        with unsupervised(bare, 'notes.toml', '--dir', 'node'):
            bare.does('put', 'notes.toml', 'key', 'value', '--key', 'own.key', *WAIT)
            assert 'in the background' in bare.does('host', 'stop', 'node', status=1)
            assert 'node/state' in bare.does('host', 'start', 'node', '--unsupervised', status=1)
        assert not (bare.node / 'host.log').exists()
        before = (bare.node / 'node.toml').rename(bare.node / 'other.toml').read_text()
        port = free_port()
        with unsupervised(bare, 'node/other.toml', '--log', 'json', '--http', port, '--origin', 'https://app.example',
                          saying=f'HTTP on port {port}') as log:
            assert [admits(bare, f'https://{name}.example') for name in ('app', 'other')] == [True, False]
            assert 'value' in bare.does('get', 'notes.toml', 'key', '--key', 'own.key', *WAIT)
            assert 'listening' in [json.loads(line)['event'] for line in log.read_text().splitlines()]
        assert (bare.node / 'other.toml').read_text() == before
        assert 'need --unsupervised' in bare.does('host', 'start', 'node', '--set-aside', status=2)
        assert 'takes none' in bare.does('host', 'start', 'node', '--unsupervised', '--foreground', status=2)


def unsupervised_program(_):
    """--unsupervised runs an organism's own program, and the node file remembers it"""
    owner = Owner('scripted')
    owner.init()
    owner.does('key', 'new', 'own.key')
    owner.does('new', 'organism', 'pledges', '--lang', 'python')
    owner.does('compose', 'organism', 'pledges', './pledges', '--key', 'own.key', '--hosts', 'scripted.host', '-o', 'pledges.toml')
    for words in ('pledges.toml', '--dir', 'node', '--program', 'pledges/pledges.py'), ('node',), ('node/node.toml',):
        with unsupervised(owner, *words):
            owner.does('call', 'node', *ADD[2:], '--key', 'own.key')


def deleted_society(_):
    """`host stop` ends the automatic start of a society's host whose directory is gone, with or without a unit"""
    for name, left in ('listed', '.local/state/coalition/hosts/*'), ('installed', '.config/systemd/user/*.service'):
        owner = Owner(name)
        if name == 'installed':
            write(owner.folder, 'home/has-systemd', '')
        owner.does('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}', '-o', 'node')
        try:
            owner.does('host', 'start', 'node', *WAIT)
        finally:
            owner.node.rename(owner.folder / 'moved')  # the supervisor then ends by itself
        assert list((owner.folder / 'home').glob(left))
        assert 'is stopped' in owner.does('host', 'stop', 'node')
        assert not list((owner.folder / 'home').glob(left))


def stored_unit(_):
    """a society's unit of 0.7.0 starts its host, and is rewritten"""
    owner = Owner('upgraded')
    write(owner.folder, 'home/has-systemd', '')
    owner.does('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}', '-o', 'node')
    try:
        path = owner.folder / 'home/.config/systemd/user' / owner.facts('host', 'start', 'node', *WAIT)['unit']
        today = path.read_text()
        owner.does('host', 'stop', 'node')
        path.write_text(today.replace('host start', 'society start').replace('host stop', 'society stop'))
        subprocess.run(['systemctl', '--user', 'start', path.name], env=owner.env, check=True)
        owner.does('committee', 'node', '--wait', *WAIT)
        assert path.read_text() == today and owner.processes()
    finally:
        owner.does('host', 'stop', 'node')


def society(_):
    """a society's host runs with or without a supervisor"""
    owner = Owner('team')
    owner.does('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}', '-o', 'node')
    for options in (), ('--log', 'json'):
        with unsupervised(owner, 'node', *options, saying='ready: '):
            assert 'without a supervisor' in owner.does('host', 'stop', 'node', status=1)
    try:
        assert owner.facts('host', 'start', 'node', *WAIT)['starts_at'] == 'gateway'
    finally:
        assert 'The host of node is stopped' in owner.does('host', 'stop', 'node')


(TOP / 'bin').mkdir()
write(TOP, 'bin/systemctl', SYSTEMCTL, 0o755)
write(TOP, 'bin/loginctl', '#!/bin/sh\nexit 1\n', 0o755)
try:
    main(founding, edited, uncopied, no_rollback, closed, changed_result, crash, moved, joined, composite, programs, founds_once, refusals, opened_later, forked_modules,
         rotated_open, differing_files, other_user, unit, no_supervisor, unsupervised_program, deleted_society, stored_unit, society)
finally:
    for each in owners:
        each.run('host', 'stop', 'node')
