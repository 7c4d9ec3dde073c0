"""`host start` and `host stop`, without systemd and under a real `systemd --user`.

  live_start.py PROGRAM

It runs in its own PID and mount namespaces, with an empty /run and a temporary HOME. So it cannot reach
this machine's systemd, and leaves no process behind.
"""
import contextlib
import json
import os
import re
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
from pathlib import Path

from program import PROGRAM, run
from tap import PATIENCE, Missing, free_port, play, skip_all, until

AWKWARD = 'a b %h $HOME "c" \'d\' \\n;é'
SYSTEMD = Path('/lib/systemd/systemd')
UNSHARE = ['unshare', '--map-root-user', '--mount', '--cgroup', '--pid', '--kill-child', '--mount-proc']


def does(*words, status=0):
    ran = run(*words)
    assert ran.status == status, (words, ran)
    return ran.out + ran.err


def new(directory):
    port = free_port()
    does('society', 'new', 'team', '--at', f'127.0.0.1:{port}', '-o', directory)
    return port


def start(directory):
    return json.loads(does('host', 'start', directory, '--json', '--timeout', PATIENCE))


def processes(word):
    found = []
    for path in Path('/proc').glob('[0-9]*/cmdline'):
        with contextlib.suppress(OSError):
            if word.encode() in path.read_bytes().split(b'\0'):
                found.append(int(path.parent.name))
    return found


def await_nothing():
    until(lambda: not processes('--unsupervised') and not processes('--foreground'), 'the host and its supervisor to end')


def installed():
    return [path for path in Path.home().rglob('*') if not path.is_dir()]


def act(agent, *words):
    try:
        return does('agent', 'do', agent, *words, '--timeout', PATIENCE)
    finally:
        run('agent', 'stop', agent)


@contextlib.contextmanager
def becomes_ready_again(directory):
    log = Path(directory, 'host.log')
    before = log.read_text().count('ready: this host')
    yield
    until(lambda: log.read_text().count('ready: this host') > before, 'the restart')


def crash(_):
    """a started host is detached, ignores a hangup, restarts after a crash, and rotates its log"""
    new('team')
    Path('team/host.log').write_text('old\n' * (1 << 18))
    started = start('team')
    assert started['ready'] and started['starts_at'] == 'gateway' and os.getsid(started['pid']) == started['pid']
    assert 'old\n' not in Path('team/host.log').read_text() and Path('team/host.log.1').exists()
    does('agent', 'join', '--no-offline', 'team', '--name', 'alice', '--timeout', PATIENCE)
    act('alice', 'post_task', 'the first task')
    os.killpg(started['pid'], signal.SIGHUP)
    with becomes_ready_again('team'):
        os.kill(*processes('--unsupervised'), signal.SIGKILL)
    assert start('./team/') == started
    assert 'does NOT start at boot' in does('host', 'start', 'team')
    assert 'is restarted if' in run('doctor', 'team').out


def reboot(_):
    """after every process is gone, the owner's gateway starts the host; after `stop` it does not"""
    os.killpg(start('team')['pid'], signal.SIGKILL)
    await_nothing()
    assert 'the first task' in act('alice', 'tasks')
    assert 'is stopped' in does('host', 'stop', 'team')
    run('agent', 'do', 'alice', 'tasks', '--timeout', 1)
    run('agent', 'stop', 'alice')
    assert not processes('--unsupervised') and not installed()
    assert 'was not running' in does('host', 'stop', 'team')


def refusals(_):
    """a host that cannot start is reported with its reason, and leaves nothing installed"""
    with socket.create_server(('127.0.0.1', new('busy'))):
        assert 'in use' in does('host', 'start', 'busy', status=1)
    await_nothing()
    for verb in 'start', 'stop':
        for directory in 'alice', 'missing':
            assert directory in does('host', verb, directory, status=2)
    with subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', 'busy'], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL) as host:
        try:
            host.stdout.readline()
            for verb in 'start', 'stop':
                assert 'Ctrl-C' in does('host', verb, 'busy', status=1)
        finally:
            host.terminate()
    os.rename('busy', 'two\nlines')
    assert 'control characters' in does('host', 'start', 'two\nlines', status=2)
    assert not installed()


def full_disk(_):
    """a host names its full disk, and works again once there is room, without a restart"""
    os.mkdir('disk')
    subprocess.run(['mount', '-t', 'tmpfs', '-o', 'size=96m', 'disk', 'disk'], check=True)
    shutil.move('team', 'disk/team')
    supervisor = start('disk/team')['pid']
    first = processes('--unsupervised')
    Path('disk/filler').write_bytes(bytes(shutil.disk_usage('disk').free - (6 << 20)))
    until(lambda: 'works once the host has room' in run('agent', 'do', 'alice', 'post_task', os.urandom(8).hex()).err,
          'a refusal that says what to do')
    repeated = 'post_task', 'afterwards', '--once', 'refused-first'
    assert 'works once the host has room' in run('agent', 'do', 'alice', *repeated).err
    with contextlib.suppress(OSError):
        Path('disk/filler').write_bytes(bytes(96 << 20))
    until(lambda: run('agent', 'do', 'alice', 'post_task', os.urandom(30000).hex(), '--timeout', 2)
          and 'is full' in run('status', 'disk/team').out, 'the disk to fill')
    until(lambda: run('agent', 'do', 'alice', 'post_task', os.urandom(30000).hex(), '--timeout', 2)
          and run('status', 'disk/team').status == 1, 'the log to be blocked')
    for command in 'status', 'doctor':
        said = does(command, 'disk/team', status=1)
        assert 'is full' in said and 'free some space' in said and '--recover' not in said, said
    run('agent', 'stop', 'alice')
    os.unlink('disk/filler')
    assert start('disk/team')['pid'] == supervisor
    until(lambda: (ran := run('status', 'disk/team')).status == 0 and not re.search('is full|is short of', ran.out),
          'the warnings to end')
    act('alice', *repeated)
    assert 'the first task' in act('alice', 'tasks') and processes('--unsupervised') == first


def deleted(_):
    """deleting the directory ends the host and its supervisor, and `stop` still cleans up"""
    shutil.rmtree('disk/team', ignore_errors=True)
    await_nothing()
    does('host', 'stop', 'disk/team')
    assert not installed()


def wsl(_):
    """under WSL it promises no start at boot, even with lingering; scripts play systemctl and loginctl"""
    new('windows')
    os.mkdir('bin')
    for name, line in (('loginctl', 'echo Linger=yes'), (
            'systemctl', f'[ "$2" != start ] || "{PROGRAM}" host start windows --foreground </dev/null >/dev/null 2>&1 &')):
        Path('bin', name).write_text(f'#!/bin/sh\n{line}\n')
        Path('bin', name).chmod(0o755)
    env = dict(os.environ, PATH=f'{os.getcwd()}/bin:{os.defpath}')
    words = 'host', 'start', 'windows', '--timeout', PATIENCE
    assert json.loads(run(*words, '--json', env=env).out)['starts_at'] == 'boot'
    assert json.loads(run(*words, '--json', env=dict(env, WSL_DISTRO_NAME='Debian')).out)['starts_at'] == 'login'
    os.mkdir('/run/WSL')
    said = run(*words, env=env).out
    os.rmdir('/run/WSL')
    assert run('host', 'stop', 'windows', env=env).status == 0
    assert 'STOPS soon after you close the last terminal' in said and 'default network' in said, said


@contextlib.contextmanager
def user_manager():
    with subprocess.Popen([SYSTEMD, '--user'], stdin=subprocess.DEVNULL, stdout=sys.stderr) as manager:
        try:
            until(lambda: manager.poll() is not None or systemctl('is-active', 'default.target') == 'active', 'systemd')
            if manager.poll() is not None:
                raise Missing('`systemd --user` does not run in a namespace here')
            yield
        finally:
            manager.terminate()


def systemctl(*words):
    return subprocess.run(['systemctl', '--user', *words], capture_output=True, text=True).stdout.strip()


def unit(_):
    """under systemd, with awkward paths: it returns after a kill and with the manager, but not once it is deleted"""
    if not SYSTEMD.exists() or 'OWN_CGROUP' not in os.environ:
        raise Missing('needs systemd, and the right to create a cgroup')
    subprocess.run(['mount', '-t', 'cgroup2', 'own', '/sys/fs/cgroup'], check=True)
    os.makedirs('/run/systemd/system')
    new(AWKWARD)
    with user_manager():
        started = start(AWKWARD)
        assert started['starts_at'] == 'login' and systemctl('is-enabled', started['unit']) == 'enabled'
        assert 'enable-linger' in does('host', 'start', AWKWARD)
        with becomes_ready_again(AWKWARD):
            os.kill(started['pid'], signal.SIGKILL)
    await_nothing()
    with contextlib.ExitStack() as stack:
        with becomes_ready_again(AWKWARD):
            stack.enter_context(user_manager())
        does('host', 'stop', AWKWARD)
        assert not processes('--unsupervised') and not installed()
        start(AWKWARD)
        shutil.rmtree(AWKWARD, ignore_errors=True)
        until(lambda: systemctl('is-active', started['unit']) == 'inactive', 'the unit to end')
        systemctl('start', started['unit'])
        assert systemctl('is-active', started['unit']) == 'inactive'
        does('host', 'stop', AWKWARD)
        assert not installed()


@contextlib.contextmanager
def own_cgroup():
    """A new, empty cgroup below this process's, for systemd to manage; or None."""
    try:
        mount = next(line.split()[1] for line in Path('/proc/mounts').read_text().splitlines() if ' cgroup2 ' in line)
        made = tempfile.mkdtemp(prefix='coalition-', dir=mount + Path('/proc/self/cgroup').read_text().split('0::')[1].strip())
    except (OSError, StopIteration):
        yield None
        return
    try:
        yield made
    finally:
        for directory, _, _ in os.walk(made, topdown=False):
            os.rmdir(directory)


def main():
    cases = [crash, reboot, refusals, full_disk, deleted, wsl, unit]
    if 'START_TEST' in os.environ:
        subprocess.run(['mount', '-t', 'tmpfs', 'run', '/run'], check=True)
        os.mkdir(os.environ['XDG_RUNTIME_DIR'], 0o700)
        os.chdir(os.environ['START_TEST'])
        Path.home().mkdir()
        sys.exit(1 if play(cases, None) else 0)
    if subprocess.run([*UNSHARE, 'true'], capture_output=True).returncode != 0:
        skip_all(cases, Missing('needs user namespaces'))
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder, own_cgroup() as cgroup:
        # systemd runs the machine's generators, and GnuPG's hangs when ASan is preloaded.
        env = {name: value for name, value in os.environ.items() if not name.startswith(('XDG_', 'DBUS_', 'LD_PRELOAD'))}
        env.update(START_TEST=folder, HOME=f'{folder}/home', XDG_RUNTIME_DIR='/run/own', **{'OWN_CGROUP': cgroup} if cgroup else {})
        enter = ['sh', '-c', 'echo 0 >"$OWN_CGROUP/cgroup.procs" || unset OWN_CGROUP; exec "$@"', '-'] if cgroup else []
        sys.exit(subprocess.run([*enter, *UNSHARE, sys.executable, *sys.argv], env=env).returncode)


if __name__ == '__main__':
    main()
