"""A shared backlog with /proc hidden and COALITION_PORTABLE=1, which is as near to macOS as Linux gets.

  live_portable.py PROGRAM

It runs in its own PID and mount namespaces with a temporary HOME, so it leaves no process behind.
"""
import asyncio
import http.client
import json
import os
import plistlib
import select
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path
from urllib.parse import urlsplit

from door_bed import Door
from program import PROGRAM, ROOT, Up, run
from service_bed import PYTHON_ENV
from tap import PATIENCE, Missing, free_port, play, skip_all, until

from coalition import aio

UNSHARE = ['unshare', '--map-root-user', '--mount', '--pid', '--kill-child', '--mount-proc']
AWKWARD = 'a b &amp; <c> ]]> -- "$HOME" \'d\' \\%s;é'
WAIT = '--timeout', PATIENCE
# launchd does not run on Linux. This records its commands, and starts what a property list names.
LAUNCHCTL = '''
import os, plistlib, subprocess, sys
print(*sys.argv[1:], file=open('launchctl.log', 'a'))
if sys.argv[1] == 'bootstrap':
    if os.path.exists('refuse'):
        sys.exit('Bootstrap failed')
    plist = plistlib.load(open(sys.argv[3], 'rb'))
    if os.path.exists('deny'):
        plist['ProgramArguments'][6] += '.denied'
    subprocess.Popen(plist['ProgramArguments'], cwd='/', start_new_session=True, stdout=subprocess.DEVNULL,
                     stderr=open(plist['StandardErrorPath'], 'a'))
'''


def does(*words, status=0):
    ran = run(*words)
    assert ran.status == status, (words, ran)
    return ran.out + ran.err


def act(agent, *words):
    ran = run('agent', 'do', agent, *words, '--json', *WAIT)
    assert ran.out, ran
    return json.loads(ran.out)


def readme(_):
    """two owners share a backlog, in a directory that is too long for a socket's address"""
    does('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    started = subprocess.run([os.path.relpath(PROGRAM), 'host', 'start', 'team', *map(str, WAIT)],
                             stdout=subprocess.PIPE, text=True, check=True)
    assert 'Without launchd' in started.stdout, started
    does('agent', 'join', '--no-offline', 'team', '--name', 'alice', *WAIT)
    does('society', 'invite', 'team', '--name', 'bob', '--days', 0, *WAIT)
    does('agent', 'join', '--no-offline', 'bob.invite', '--yes', *WAIT)
    does('agent', 'setup', 'bob', 'codex', '--yes')
    task = act('alice', 'post_task', 'Write the parser', '--review')['task']
    until(lambda: task in str(act('bob', 'take_task')), 'the task')
    assert 'error' not in act('bob', 'hold', 'src/**')
    assert 'error' not in act('bob', 'finish_task', task, '--result', 'See src/parse.c')
    assert Path('bob/door.sock').is_socket()
    does('backup', 'team', '-o', 'copy', '--with-key')


def clients(_):
    """the page, an MCP client and Python share the running gateway"""
    with subprocess.Popen([PROGRAM, 'agent', 'page', 'alice', '--write', '--json'], stdout=subprocess.PIPE) as page:
        try:
            url = urlsplit(json.loads(page.stdout.readline())['url'])
            browser = http.client.HTTPConnection(url.netloc, timeout=PATIENCE)
            browser.request('POST', url.path + 'page_view', '{}', {'Origin': f'http://{url.netloc}'})
            answer = browser.getresponse().read()
            assert b'Write the parser' in answer, answer
        finally:
            page.terminate()

    async def from_python():
        async with aio.Agent('bob/coalition.toml', home='bob', timeout=PATIENCE) as agent:
            return await agent.tasks('all')
    with Door(None, '--home', 'bob', lingers=True) as gateway:
        assert 'Write the parser' in str(gateway.tool('tasks', state='all'))
        assert 'Write the parser' in str(asyncio.run(from_python()))


def attach(_):
    """a file in the outbox is attached; a link is not, nor the agent's directory under another name"""
    os.makedirs('bob/outbox', exist_ok=True)
    Path('bob/outbox/notes.txt').write_text('hello\n')
    assert 'artifact' in act('bob', 'attach', '--path', 'notes.txt')
    os.symlink('..', 'bob/outbox/link')
    assert 'no readable file' in str(act('bob', 'attach', '--path', 'link/mandate.toml'))
    # As BOB is another name for bob on a file system that ignores case.
    os.makedirs('project/BOB')
    subprocess.run(['mount', '--bind', 'bob', 'project/BOB'], check=True)
    Path('bob/mandate.toml').write_text('folders = ["../project"]\n[may]\nattach = "99/h"\n')
    Path('project/plan.txt').write_text('plan\n')
    until(lambda: 'artifact' in act('bob', 'attach', '--path', 'plan.txt'), 'the new mandate')
    assert 'no readable file' in str(act('bob', 'attach', '--path', 'BOB/mandate.toml'))


def terminal(_):
    """control characters are escaped, and a failed write is reported"""
    for ran in run('society', 'new', 'x', '--at', '127.0.0.1', '-o', 'a\x1b[2J').out, run('b\x1b[2J').err:
        assert '[2J' in ran and '\x1b' not in ran, ran
    with open('/dev/full', 'w') as full:
        assert subprocess.run([PROGRAM, 'version'], stdout=full, stderr=subprocess.DEVNULL).returncode > 0


def needs_linux(_):
    """a command that needs Linux says so"""
    for words in ('boot', 'x'), ('build', 'x', '-o', 'y'), ('verify', 'x', 'y'):
        assert 'needs Linux' in does('image', *words, status=2)


def lock(_):
    """a lock's command keeps its exit status, and dies when its holder is killed"""
    with Up('.', f'{ROOT}/examples/map.toml') as up:
        words = 'collection', 'lock', up.file, 'demo', 'map', 'notes', 'deploy', *map(str, WAIT), '--', 'sh', '-c'
        does(*words, 'exit 7', status=7)
        with subprocess.Popen([PROGRAM, *words, 'trap "" TERM; echo held; read never'],
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as holder:
            assert holder.stdout.readline() == b'held\n'
            holder.kill()
            assert select.select([holder.stdout], [], [], PATIENCE)[0], 'the command outlived its lock'


def launchd(_):
    """with awkward paths, the property list starts the host, and `stop` or a refusal removes it"""
    does('host', 'stop', 'team')
    os.rename('team', AWKWARD)
    launchctl, agents = Path.home() / 'launchctl', Path.home() / 'Library/LaunchAgents'
    launchctl.write_text(f'#!{sys.executable}{LAUNCHCTL}')
    launchctl.chmod(0o755)
    started = json.loads(does('host', 'start', AWKWARD, '--json', *WAIT))
    path, service = agents / f'{started["unit"]}.plist', f'gui/0/{started["unit"]}'
    plist = plistlib.loads(path.read_bytes())
    assert started['ready'] and started['starts_at'] == 'login'
    assert (plist['Label'], plist['RunAtLoad'], plist['KeepAlive']) == (started['unit'], True, {'SuccessfulExit': False})
    assert plist['ProgramArguments'][3:] == [os.path.realpath(PROGRAM), 'host', 'start', os.path.abspath(AWKWARD), '--foreground']
    assert 'starts when you log in' in does('host', 'start', AWKWARD)
    assert 'is restarted if' in run('doctor', AWKWARD).out
    assert 'is stopped' in does('host', 'stop', AWKWARD) and not path.exists()
    assert Path('launchctl.log').read_text().splitlines() == [
        'print gui/0', f'bootout {service}', f'enable {service}', f'bootstrap gui/0 {path}', f'bootout {service}']
    Path('deny').touch()
    assert 'launchd cannot run' in does('host', 'start', AWKWARD, '--timeout', 2, status=1)
    assert not path.exists() and not os.path.exists(plist['StandardErrorPath'])
    os.remove('deny')
    Path('refuse').touch()
    assert 'Bootstrap failed' in does('host', 'start', AWKWARD, status=1) and not path.exists()
    shutil.rmtree(AWKWARD)
    subprocess.run(plist['ProgramArguments'], check=True)  # a failure would be repeated for ever


def protected_folder(_):
    """below Documents, which launchd may not read, the host starts without it and says why"""
    team = Path.home() / 'documents/team'
    team.parent.mkdir()
    does('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}', '-o', team)
    said = does('host', 'start', team, *WAIT)
    assert f'launchd may not read files in {Path.home()}/Documents' in said and 'is ready' in said, said
    does('host', 'stop', team)


def local_network(_):
    """the log and `doctor` name macOS's setting if an address of the local network has no route"""
    if not shutil.which('ip'):
        raise Missing('needs iproute2')
    for name, address in ('near', '127.0.0.1'), ('far', '192.168.77.2'):
        Path(f'{name}.host').write_text(run('host', 'init', f'{address}:7701', '--name', name, '--dir', name).out)
    does('key', 'new', 'office.key')
    does('compose', 'coalition', 'office', '--module', 'atlas', '--key', 'office.key', '--hosts', 'near.host', 'far.host',
         '-o', 'office.json')
    script = ('ip link set lo up && ip route add unreachable 192.168.77.0/24 && '
              '"$0" host start office.json --dir near --no-systemd --timeout 3 >/dev/null; '
              'read logged; "$0" doctor near --timeout 1; "$0" host stop near')
    with subprocess.Popen(['unshare', '--net', 'sh', '-c', script, PROGRAM], stdin=subprocess.PIPE,
                          stdout=subprocess.PIPE, text=True) as office:
        log = Path('near/host.log')
        until(lambda: log.exists() and 'Local Network' in log.read_text(), 'the warning')
        said = office.communicate(timeout=PATIENCE)[0]
    assert 'the host has logged' in said and said.count('Privacy & Security > Local Network') == 2, said


def main():
    cases = [readme, clients, attach, terminal, needs_linux, lock, launchd, protected_folder, local_network]
    if 'PORTABLE_TEST' in os.environ:
        if b'san_init' not in Path(PROGRAM).read_bytes():  # the sanitizers need /proc themselves
            subprocess.run(['mount', '-t', 'tmpfs', 'empty', '/proc'], check=True)
        os.mkdir(os.environ['PORTABLE_TEST'])
        os.chdir(os.environ['PORTABLE_TEST'])
        sys.exit(1 if play(cases, None) else 0)
    if subprocess.run([*UNSHARE, 'true'], capture_output=True).returncode != 0:
        skip_all(cases, Missing('needs user namespaces'))
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as home:
        env = {name: value for name, value in PYTHON_ENV.items() if not name.startswith(('XDG_', 'DBUS_', 'CODEX_'))}
        env.update(PORTABLE_TEST=f'{home}/{"long" * 30}', HOME=home, COALITION_PORTABLE='1', PATH=f'{home}:/usr/bin:/bin')
        sys.exit(subprocess.run([*UNSHARE, sys.executable, *sys.argv], env=env).returncode)


if __name__ == '__main__':
    main()
