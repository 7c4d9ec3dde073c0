"""`society init`, and the commands that find their agent or society through the checkout.

  live_init.py PROGRAM
"""
import contextlib
import json
import os
import pathlib
import pty
import shutil
import signal
import socket
import subprocess
import sys
import tempfile
import tomllib
from concurrent.futures import ThreadPoolExecutor

from door_bed import Door
from owner import Owner
from program import PROGRAM, run
from tap import PATIENCE, Missing, free_port, play, until

WAIT = '--timeout', PATIENCE


class User(Owner):
    def __init__(self, bed):
        super().__init__(bed)
        self.env['USER'] = 'Ann Lee'
        self.env['PATH'] = str(self.root / 'bin')  # without this machine's coding agents and service manager
        (self.root / 'bin').mkdir()
        for name in 'git', 'sh', 'grep', 'env', 'mkdir', 'mv':
            (self.root / 'bin' / name).symlink_to(shutil.which(name))
        bed.users.append(self)

    def does(self, *words, cwd=None, status=0):
        ran = run(*words, cwd=cwd or self.project, env=self.env)
        assert ran.status == status, (words, ran)
        return ran.out + ran.err

    def ask(self, *words, cwd=None):
        ran = run(*words, '--json', *WAIT, cwd=cwd or self.project, env=self.env)
        assert ran.status == 0, (words, ran)
        return json.loads(ran.out)

    def init(self, *words, **how):
        return self.ask('society', 'init', *words, **how)

    def titles(self, **how):
        return [task['untrusted']['title'] for task in self.ask('agent', 'do', 'tasks', **how)['items']]

    def client(self, folder):
        """The MCP server that the worktree's settings name."""
        entry = json.loads((folder / '.mcp.json').read_text())['mcpServers']['coalition']
        assert entry['command'] == os.path.realpath(PROGRAM) and entry['args'][0] == 'mcp', entry
        return Door(None, *entry['args'][1:], under=(shutil.which('env'), '-C', folder), env=self.env, lingers=True)

    def processes(self):
        """Only this test's processes have that temporary HOME."""
        found = []
        for path in pathlib.Path('/proc').glob('[0-9]*/environ'):
            with contextlib.suppress(OSError):
                if f'HOME={self.home}'.encode() in path.read_bytes().split(b'\0'):
                    found.append(int(path.parent.name))
        return found

    def power_off(self):
        def all_gone():
            running = self.processes()
            for pid in running:
                with contextlib.suppress(ProcessLookupError):
                    os.kill(pid, signal.SIGKILL)
            return not running

        until(all_gone, 'the processes to end')


class Bed:
    def __init__(self, folder):
        self.folder, self.users = pathlib.Path(folder).resolve(), []
        self.ann = User(self)
        self.facts = None

    def tidy(self):
        for user in self.users[1:]:
            user.power_off()


def three_commands(bed):
    """init, post and take lead to a claimed task, on loopback, and git sees nothing"""
    ann = bed.ann
    said = ann.does('society', 'init', *WAIT)
    ann.does('agent', 'do', 'post_task', 'Write the parser', *WAIT)
    assert 'Write the parser' in ann.does('agent', 'do', 'take_task', *WAIT)
    for part in 'Created the society project', 'agent is ann-lee', f'Created {ann.project}/.mcp.json', 'agent do take_task':
        assert part in said, (part, said)
    before = ann.files()
    bed.facts = ann.init()
    assert bed.facts['changes'] == [] and bed.facts['listen'].startswith('127.0.0.1:'), bed.facts
    assert {k: v for k, v in ann.files().items() if k.startswith('project')} == {k: v for k, v in before.items() if k.startswith('project')}
    assert ann.git('status', '--porcelain') == ''
    ann.git('init', '-q', cwd=ann.home)
    assert 'societies' not in ann.git('status', '--porcelain', '-uall', cwd=ann.home)
    shutil.rmtree(ann.home / '.git')
    mandate = tomllib.loads(pathlib.Path(bed.facts['home'], 'mandate.toml').read_text())
    assert mandate['offline'] and mandate['keep_tasks'] and mandate['answers'] == 'owner', mandate


def worktrees(bed):
    """a later worktree has MCP and the commit check, and commands find their directory in any folder"""
    ann = bed.ann
    web = ann.worktree('web')
    (web / 'src').mkdir()
    assert ann.git('status', '--porcelain', cwd=web) == ''
    ann.ask('agent', 'do', 'post_task', 'Write the page', cwd=web / 'src')
    with ann.client(web) as client:
        assert 'Write the page' in json.dumps(client.tool('take_task'))
        client.tool('hold', names=['page.html'])
        ann.write('project/page.html', 'mine')
        ann.git('add', 'page.html')
        assert 'web' in ann.commit(status=1)
        ann.git('rm', '-qf', 'page.html')
    with Door(None, under=(shutil.which('env'), '-C', web / 'src'), env=ann.env) as client:
        assert client.tool('tasks')['total'] == 2
    for line in 'agent status', 'society members', 'society address', 'status', 'doctor', 'agent do HOME tasks --help', 'agent do bob --help':
        ann.does(*line.split(), cwd=web / 'src')


def explicit(bed):
    """a named directory wins, a mistyped one is an error, and other folders have no default"""
    ann = bed.ann
    ann.does('agent', 'new', 'solo', '-o', ann.root / 'solo')
    assert 'running: false' in ann.does('agent', 'status', ann.root / 'solo')
    assert 'running: false' in run('agent', 'status', cwd=ann.project, env={**ann.env, 'COALITION_AGENT': str(ann.root / 'solo')}).out
    for line in 'agent leave typo', 'agent do typo tasks', 'host stop typo', 'society remove typo ann-lee', 'society invite typo --name x':
        assert 'typo' in ann.does(*line.split(), status=2)
    assert 'NAME' in ann.does('society', 'remove', bed.facts['dir'], status=2)
    for line in 'agent status', 'society members', 'mcp':
        ann.does(*line.split(), cwd=ann.root, status=2)


def host_verbs(bed):
    """`host stop`, `host start` and `host remove` act on the checkout's society, and elsewhere ask for a directory"""
    ann = bed.ann
    assert 'typo' in ann.does('host', 'stop', 'typo', status=2)
    assert 'is stopped' in ann.does('host', 'stop')
    assert 'was not running' in ann.does('host', 'stop', bed.facts['dir'])
    assert ann.ask('host', 'start')['ready']
    assert 'cannot be removed' in ann.does('host', 'remove', 'founder', status=1)
    for verb in 'start', 'stop':
        assert "name the node's directory" in ann.does('host', verb, cwd=ann.root, status=2)


def foreign(bed):
    """another user's records name no default"""
    if os.geteuid() != 0 or '4294967295' not in pathlib.Path('/proc/self/uid_map').read_text():
        raise Missing('needs root')
    records = [bed.ann.project / '.git' / name for name in ('coalition-society.json', 'coalition-pre-commit')]
    try:
        for record in records:
            os.chown(record, 12345, -1)
        assert 'name an agent directory' in bed.ann.does('agent', 'status', status=2)
    finally:
        for record in records:
            os.chown(record, 0, -1)


def terminal(bed):
    """a terminal and a pipe get one line for each task"""
    ours, theirs = pty.openpty()
    with open(ours, 'rb', buffering=0) as screen, open(theirs, 'wb', buffering=0) as tty:
        subprocess.run([PROGRAM, 'agent', 'do', 'tasks'], cwd=bed.ann.project, env=bed.ann.env, stdout=tty, check=True, timeout=PATIENCE)
        tty.write(b'<end>')
        shown = b''
        while b'<end>' not in shown:
            shown += screen.read(4096)
    assert shown.count(b'\n') == 3 and b'2 of 2' in shown, shown
    assert shown.decode().replace('\r', '').removesuffix('<end>') in bed.ann.does('agent', 'do', 'tasks')


def reboot(bed):
    """after a reboot, the next command or MCP call works; init also replaces a port that is now taken"""
    ann = bed.ann
    ann.power_off()
    assert 'queued' not in ann.ask('agent', 'do', 'post_task', 'After a reboot')
    ann.power_off()
    with ann.client(ann.project) as client:
        assert 'After a reboot' in json.dumps(client.tool('take_task'))
    ann.power_off()
    ann.does('society', 'invite', '--name', 'cy', '-o', ann.root / 'cy.invite')
    ann.does('agent', 'join', 'cy.invite', '--yes', *WAIT, cwd=ann.root)
    ann.power_off()
    with socket.create_server(('127.0.0.1', int(bed.facts['listen'].split(':')[1]))):
        assert ann.init()['listen'] != bed.facts['listen']
    assert 'queued' not in ann.ask('agent', 'do', 'post_task', 'On another port')


def repair(bed):
    """a repetition restores hooks and settings, keeps the mandate, and grants nothing that was declined"""
    ann, mandate = bed.ann, pathlib.Path(bed.facts['home'], 'mandate.toml')
    ann.init('codex', '--ask')
    mandate.write_text(edited := mandate.read_text().replace('offline = true', 'offline = false'))
    lost = [ann.project / name for name in ('.mcp.json', '.codex/config.toml', '.git/hooks/pre-commit', '.git/hooks/post-checkout')]
    for path in lost:
        path.unlink()
    assert sorted(ann.init(cwd=ann.root / 'web')['changes']) == sorted(f'Created {path}' for path in lost)
    assert 'approve' not in lost[1].read_text() and mandate.read_text() == edited
    assert 'another name' in ann.does('society', 'init', '--name', 'other', status=2)


def grows(bed):
    """the society takes a second owner and a second host, which get its tasks"""
    ann, bob = bed.ann, User(bed)
    port = ann.init()['listen'].split(':')[1]
    ann.does('society', 'init', '--at', 'http://wrong', status=2)
    if len(socket.if_nameindex()) == 1:  # in a network of its own, so that listening on all addresses exposes nothing
        assert ann.init('--at', 'host.invalid')['listen'] in (f'[::]:{port}', f'0.0.0.0:{port}')
        socket.create_connection(('127.0.0.3', int(port)), PATIENCE).close()
    moved = ann.init('--at', f'127.0.0.2:{free_port()}')
    assert moved['fingerprint'] == bed.facts['fingerprint']
    assert f'dials {moved["listen"]}' in ann.does('society', 'invite', '--name', 'bob', '-o', bob.root / 'bob.invite')
    bob.does('agent', 'join', 'bob.invite', '--yes', *WAIT, cwd=bob.root)
    bob.does('agent', 'setup', bob.root / 'bob', 'git', '--yes')
    assert 'ann-lee' in bob.does('society', 'members') and 'has the agent' in bob.does('society', 'init', status=1)
    bob.ask('agent', 'do', 'post_task', 'From Bob')
    assert 'From Bob' in ann.titles()
    ann.does('society', 'add-host', '--name', 'second', '-o', bob.root / 'second.invite')
    bob.does('society', 'host', 'second.invite', '--at', f'127.0.0.4:{free_port()}', '-o', 'second', '--yes', *WAIT, cwd=bob.root)
    bob.does('host', 'start', 'second', *WAIT, cwd=bob.root)
    until(lambda: any(m['name'] == 'second' and m['state'] == 'seated' for m in json.loads(run('society', 'members', '--json', cwd=ann.project, env=ann.env).out)['members']), 'the seat')
    assert 'Write the parser' in bob.does('agent', 'do', 'tasks', '--query', 'parser', *WAIT)


def undo(bed):
    """--undo removes what git and the clients got, and -o brings the same data back, also after a move"""
    ann = bed.ann
    ann.does('society', 'init', '--undo')
    assert not [name for name in ann.files() if name.startswith(('project', 'web')) and not name.endswith(('.sample', '.lock', 'web/.git'))], ann.files().keys()
    ann.does('agent', 'status', status=2)
    ann.git('worktree', 'remove', ann.root / 'web')
    assert ann.init('-o', pathlib.Path(bed.facts['dir']).parent)['fingerprint'] == bed.facts['fingerprint']
    ann.project = ann.project.rename(ann.root / 'moved')
    assert 'Write the parser' in ann.titles()
    ann.power_off()


def race(bed):
    """three at once, in a repository without a commit, make one society"""
    user = User(bed)
    user.project = user.root / 'Empty One'
    user.git('init', '-q', user.project, cwd=user.root)
    with ThreadPoolExecutor() as pool:
        results = list(pool.map(lambda _: user.init(), range(3)))
    assert len({r['fingerprint'] for r in results}) == 1 and sum(bool(r['changes']) for r in results) == 1, results
    assert len(list(user.home.glob('.local/share/coalition/societies/*'))) == 1 and results[0]['society'] == 'empty-one'
    user.ask('agent', 'do', 'post_task', 'First')
    assert 'First' in user.does('agent', 'do', 'take_task', *WAIT)


def resume(bed):
    """a failed step, a half-written agent and a lost agent are made good by the next run"""
    user = User(bed)
    broken = user.write('project/.mcp.json', '{ not json')
    assert 'part of the society' in user.does('society', 'init', '--name', 'board', '-o', user.root / 'data', *WAIT, status=2)
    user.write('data/agent/peer.key', 'half')
    assert 'not valid' in user.does('society', 'init', '--name', 'ann', *WAIT, status=2)
    broken.unlink()
    assert f'Created {broken}' in user.init()['changes']
    user.ask('agent', 'do', 'post_task', 'Kept')
    user.power_off()
    shutil.rmtree(user.root / 'data/agent')
    assert '--new-key' in user.does('society', 'init', *WAIT, status=1)
    assert user.init('--new-key')['name'] == 'ann' and user.titles() == ['Kept']
    user.power_off()
    (user.root / 'data').rename(user.root / 'away')
    assert 'is missing' in user.does('society', 'init', status=1)
    user.does('society', 'init', '--undo')


def shared_files(bed):
    """neither a tracked file nor the target of a branch's link is written"""
    user = User(bed)
    tracked, outside = user.write('project/.mcp.json', '{}\n'), user.write('elsewhere/config.toml', '# mine\n')
    (user.project / '.codex').symlink_to(outside.parent)
    user.git('add', '-A')
    user.commit()
    said = user.does('society', 'init', 'claude', 'codex', 'gemini', *WAIT)
    assert 'tracked by git' in said and 'symbolic link' in said, said
    later = user.worktree('later')
    assert (later / '.gemini/settings.json').exists() and tracked.read_text() == (later / '.mcp.json').read_text() == '{}\n'
    assert outside.read_text() == '# mine\n' and os.listdir(outside.parent) == ['config.toml']
    assert user.git('status', '--porcelain') == user.git('status', '--porcelain', cwd=later) == ''


def additions(bed):
    """git refuses to overwrite a created file, however the commit arrives, and until then ignores it"""
    user = User(bed)
    colleague = user.root / 'colleague'
    user.git('clone', '-q', user.project, colleague)
    user.git('remote', 'add', 'origin', colleague)
    user.init('claude', 'codex', 'gemini', 'opencode', 'vscode')
    other = user.worktree('other')

    def commit(name, cwd):
        user.write(f'{cwd.name}/{name}', '{}\n')
        user.git('add', '-f', name, cwd=cwd)
        user.git('-c', 'user.name=Bob', '-c', 'user.email=bob@example.org', 'commit', '-qm', name, cwd=cwd)

    def refused(name, *words):
        mine = user.project / name
        mine.write_text(text := mine.read_text() + '\n')
        assert name in user.git(*words, status=1) and mine.read_text() == text

    commit('README', colleague)
    user.git('fetch', '-q')
    assert user.git('status', '--porcelain') == ''
    commit('.mcp.json', colleague)
    user.git('branch', 'first', cwd=colleague)
    assert 'no longer ignores' in user.git('fetch', '-q')
    assert user.git('status', '--porcelain') == '?? .mcp.json\n'
    refused('.mcp.json', 'checkout', 'origin/first')
    (user.project / '.mcp.json').unlink()
    commit('opencode.json', colleague)
    refused('opencode.json', 'pull', '--ff-only', colleague, 'HEAD')
    commit('.gemini/settings.json', other)
    refused('.gemini/settings.json', 'merge', user.git('rev-parse', 'HEAD', cwd=other).strip())
    commit('.vscode/settings.json', colleague)
    user.git('fetch', '-q')
    assert '.vscode' not in user.git('status', '--porcelain')
    user.git('rm', '-qr', '.vscode', cwd=colleague)
    commit('.vscode', colleague)
    user.git('fetch', '-q')
    assert '.vscode' in user.git('status', '--porcelain') and '.codex' not in user.git('status', '--porcelain')

    rules, home = user.project / '.git/info/exclude', pathlib.Path(user.init()['home'])
    rules.write_text('/.mcp.json\n' + rules.read_text().replace('# Created by `coalition society init`:\n', ''))  # as release 0.7.0 left it
    (home / 'client-settings.json').unlink()
    user.init()
    assert '.mcp.json' in user.git('status', '--porcelain') and '.codex' not in user.git('status', '--porcelain')

    hook = user.write('project/.git/hooks/reference-transaction', '#!/bin/sh\n: another program\n', 0o755)
    assert 'git may overwrite' in user.does('doctor')
    user.does('society', 'init', *WAIT)
    assert '.codex' in user.git('status', '--porcelain') and 'another program' in hook.read_text()
    assert 'git may overwrite' not in user.does('doctor')


def own_settings(bed):
    """git overwrites no file that the user had; later additions have a copy; doctor notices a lost entry or hook"""
    user = User(bed)
    user.git('checkout', '-qb', 'colleague')
    for name in '.mcp.json', '.gemini/settings.json':
        user.write(f'project/{name}', '{}\n')
    user.git('add', '-A')
    user.commit()
    user.git('checkout', '-q', '-')
    earlier = user.worktree('earlier')
    mine = user.write('project/.mcp.json', '{"mcpServers": {"mine": {"command": "my-server"}}}\n')
    home = pathlib.Path(user.init('claude', 'gemini', cwd=earlier)['home'])
    user.worktree('later')
    assert 'would be overwritten' in user.git('merge', 'colleague', status=1) and 'my-server' in mine.read_text()
    assert '0 warnings' in user.does('doctor')

    mine.unlink()
    created = user.project / '.gemini/settings.json'
    created.write_text(created.read_text().replace('{', '{"theme": "my-theme",', 1))
    with user.client(earlier) as client:
        client.tool('overview')
    assert 'would be overwritten' in user.git('merge', 'colleague', status=1)
    user.git('reset', '-q', '--hard', 'colleague')
    said = user.does('doctor')
    assert f"gemini has lost this agent's entry in {created}" in said and str(home / 'client-settings') in said, said
    for name in 'claude', 'gemini':
        user.does('agent', 'setup', name, '--yes')
    assert any('my-theme' in path.read_text() for path in (home / 'client-settings').iterdir())

    hook = user.write('project/.git/hooks/post-checkout', '#!/bin/sh\n: git lfs post-checkout "$@"\n', 0o755)
    assert 'Git LFS' in user.does('doctor')
    user.init()
    assert 'git lfs' in hook.read_text() and '0 warnings' in user.does('doctor')
    kept = earlier / '.gemini/settings.json'
    kept.write_text(kept.read_text().replace('{', '{"theme": "last-theme",', 1))
    user.does('society', 'init', '--undo')
    assert '.gemini' not in (user.project / '.git/info/exclude').read_text() and 'last-theme' in kept.read_text()
    assert any('last-theme' in path.read_text() for path in (home / 'client-settings').iterdir())


def refusals(bed):
    """a wrong place or argument creates nothing"""
    user = User(bed)
    user.git('init', '-q', '--bare', user.root / 'bare.git')
    assert 'git init' in user.does('society', 'init', cwd=user.home, status=2)
    assert 'bare' in user.does('society', 'init', cwd=user.root / 'bare.git', status=2)
    assert 'unknown client' in user.does('society', 'init', 'team', status=2)
    assert 'in use' in user.does('society', 'init', '-o', '.', status=1)
    assert 'not been run' in user.does('society', 'init', '--undo', status=1)
    assert not os.listdir(user.home) and os.listdir(user.project) == ['.git']


with tempfile.TemporaryDirectory(prefix='coalition-live-') as temporary:
    BED = Bed(temporary)
    try:
        FAILED = play([three_commands, worktrees, explicit, host_verbs, foreign, terminal, reboot, repair, grows, undo, race, resume,
                       shared_files, additions, own_settings, refusals], BED, between=BED.tidy)
    finally:
        for each in BED.users:
            each.power_off()
sys.exit(1 if FAILED else 0)
