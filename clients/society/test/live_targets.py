"""Directories as arguments, the default agent, confirmation, and the messages for ordinary mistakes.

  live_targets.py PROGRAM
"""
import os
import pty
import subprocess

from program import FILE, PROGRAM, Up, run
from tap import PATIENCE
from team_bed import play_in_team

WAIT = '--timeout', PATIENCE
FOREGROUND = 'setsid', '--ctty', '--wait'


def says(team, status, text, *words, agent=''):
    ran = run(*words, cwd=team.folder, env={**os.environ, 'COALITION_AGENT': agent})
    assert ran.status == status and text in (ran.err if status else ran.out), (words, ran)
    return ran


def credentials(team):
    """an agent directory lends its key and tickets to reads, and never to writes"""
    team.join('alice')
    team.does('agent', 'do', 'alice', 'post_task', 'Write the parser', '--file', 'team', *WAIT)
    team.does('agent', 'stop', 'alice')
    says(team, 0, 'Write the parser', 'board', 'list', 'alice', 'board', *WAIT)
    says(team, 0, 'alice', 'get', 'alice', '--map', 'names', *WAIT)
    team.does('collection', 'lease', 'list', 'alice', 'memory', *WAIT)
    for write in ('board', 'post', 'alice', 'board', '--body', 'Second'), ('put', 'alice', 'k', 'v', '--map', 'notes'):
        says(team, 1, 'access denied', *write, *WAIT)
        team.does(*write, '--key', 'alice/peer.key', *WAIT)
    refusal = says(team, 1, 'agent directory', 'board', 'list', 'team', 'board', *WAIT).err
    assert refusal.startswith('access denied') and 'majority' not in refusal, refusal


def matrix(team):
    """each command takes each kind of directory, or says what it is and names a command"""
    for line in ('agent new solo -o solo', 'backup team -o copy', 'backup alice -o agent-copy', 'handshake team -o published',
                 'emulator tdx', 'bridge new -o project'):
        team.does(*line.split())
    (team.folder / 'fresh').mkdir()
    team.does('host', 'init', '127.0.0.1', '--dir', 'fresh')
    with Up(team.folder, FILE, name='local') as up:
        node = f'local/{min(up.members)}'
        running = {'team', 'alice', 'published', 'local', node}
        described = running | {'project'}
        everything = described | {'solo', 'copy', 'agent-copy', 'tdx', 'fresh', 'team/state'}
        for line, takes, untried in (
                ('freeze @', described, ()), ('diff @ @', described, ()), ('handshake @ -o out', described, {'published'}),
                ('status @', running, {'project'}), ('committee @ --wait', running, {'project'}),
                ('status --node @', {'team', node}, ()), ('page @', {'team', node}, ()),
                ('atlas list @', {'local', node}, described - {'local', node}),
                ('agent status @', {'alice', 'solo'}, ()), ('agent do @', {'alice', 'solo'}, ()),
                ('mcp @', described - {'team'}, {'solo'}), ('society members @', {'team', 'alice'}, ()),
                ('restore @ --check', {'copy', 'agent-copy'}, ()), ('doctor @', everything, {'project', 'fresh'}),
                ('up @', (), {'project', 'local', 'published'}), ('host start --unsupervised @', (), {'team', node}),
                ('replay @', (), {'team', 'local', node}), ('tickets show @', (), ()),
                ('organism @', {'alice', 'solo'}, ()), ('key show @', {'alice', 'solo', 'team', 'fresh'}, {node}),
                ('lattice check @', (), described), ('signer keys @', (), described), ('bridge sweep @', (), {'team', node})):
            for directory in sorted(everything - set(untried)):
                ran = run(*line.replace('@', directory).split(), cwd=team.folder)
                if directory in takes:
                    assert ran.status == 0, (line, directory, ran)
                else:
                    assert ran.status == 2 and f'{directory} is ' in ran.err and '`coalition ' in ran.err, (line, directory, ran)
    team.does('agent', 'stop', 'alice')


def default_agent(team):
    """COALITION_AGENT stands for a directory that is left out, and never for a mistyped one"""
    says(team, 0, 'Write the parser', 'agent', 'do', 'tasks', *WAIT, agent='alice')
    says(team, 0, '"items"', 'agent', 'do', *WAIT, '--json', 'tasks', agent='alice')
    says(team, 0, '"items"', 'agent', 'do', *WAIT, '--json', 'alice', 'tasks', agent='solo')
    says(team, 0, 'post_task', 'agent', 'do', agent='alice')
    says(team, 0, 'running: false', 'agent', 'status', 'solo', agent='alice')
    says(team, 0, 'alice is an agent directory', 'doctor', *WAIT, agent='alice')
    for line in 'mcp', 'status', 'agent status', 'agent stop':
        says(team, 0, '', *line.split(), agent='alice')
    for line in 'mcp', 'agent leave', 'agent page', 'agent run', 'agent resync', 'agent do tasks', 'artifact get a-12345678':
        says(team, 2, 'COALITION_AGENT is gone', *line.split(), agent='gone')
    says(team, 0, '', 'mcp', 'published', agent='gone')
    says(team, 2, 'alcie', 'agent', 'leave', 'alcie', agent='alice')
    says(team, 2, 'alcie', 'agent', 'do', 'alcie', 'tasks', agent='alice')
    assert team.states()['alice'] == 'member'


def on_terminal(team, typed, line, through=(), with_output=False):
    ours, theirs = pty.openpty()
    try:
        os.write(ours, typed.encode())
        status = subprocess.run([*through, PROGRAM, *line.split()], cwd=team.folder, stdin=theirs, stderr=theirs,
                                stdout=theirs if with_output else subprocess.DEVNULL, timeout=2 * PATIENCE).returncode
        os.write(theirs, b'<end>')
        shown = b''
        while b'<end>' not in shown:
            shown += os.read(ours, 4096)
        return status, shown.decode()
    finally:
        os.close(ours)
        os.close(theirs)


def confirmation(team):
    """destructive commands ask on a terminal, and not with --yes or in a script"""
    peer = team.join('bob')['peer']
    key = '--key team/operator.key'
    for line in ('agent leave bob', 'agent resync bob', 'society remove team bob', 'artifact rm a-12345678 --home bob',
                 f'workspace evict team {peer} {key}', f'board cancel team --author {peer} {key}',
                 f'retire team board --reason retired {key}', f'rotate team --end -o rotation {key}',
                 f'committee team -c board --remove {peer} {key}', f'tickets revoke team --sub {peer} {key}',
                 f'signer rotate team {key}', f'signer carry team team {key}', f'signer guard free team x {key}',
                 'bridge retire team', f'chronicle seal team x {key}', f'market withdraw team --poster {peer} {key}',
                 f'atlas set-operator team --member {peer} --to {peer} {key}'):
        status, shown = on_terminal(team, '\n', line)
        assert status == 1 and 'Continue? [y/N]' in shown and 'nothing was changed' in shown, (line, shown)
    assert team.states()['bob'] == 'member'
    status, shown = on_terminal(team, 'y\n', 'agent leave bob', FOREGROUND)
    assert status == 0 and 'membership of bob' in shown and 'agent stop' in shown, shown
    team.join('carol')
    team.join('dave')
    assert on_terminal(team, '', 'agent leave carol --yes') == (0, '<end>')
    team.does('agent', 'leave', 'dave')
    team.join('erin')
    assert on_terminal(team, '', 'agent leave erin', (*FOREGROUND, 'sh', '-c', '"$@"; exit', 'script')) == (0, '<end>')
    assert [team.states()[name] for name in ('bob', 'carol', 'dave', 'erin')] == ['left'] * 4


def removal_is_said_once(team):
    """a removed member gets the error once, with the admin's reason, on a terminal and in a pipe"""
    team.join('gone')
    team.does('society', 'remove', 'team', 'gone', '--reason', 'The job is done')
    piped = run('agent', 'do', 'gone', 'post_task', 'More', cwd=team.folder)
    assert piped.status == 1 and (piped.out + piped.err).count('was removed') == 1 and 'untrusted: The job is done' in piped.out, piped
    status, shown = on_terminal(team, '', 'agent do gone post_task More', with_output=True)
    assert status == 1 and shown.count('was removed') == 1 and 'untrusted: The job is done' in shown, shown
    team.does('agent', 'stop', 'gone')
    assert 'no gateway is running' in team.does('agent', 'stop', 'gone')


def refused_restore(team):
    """a refused restore removes the files that it wrote, and no others"""
    team.founder.stop()
    team.does('backup', 'team', '-o', 'whole', '--with-key')
    says(team, 1, '--accept-loss', 'restore', 'whole', 'back')
    back = team.folder / 'back'
    assert not back.exists()
    back.mkdir()
    (back / 'mandate.toml').write_text('# mine\n')
    says(team, 1, '--accept-loss', 'restore', 'whole', 'back')
    assert [path.name for path in back.iterdir() if path.name != '.gitignore'] == ['mandate.toml']
    ran = says(team, 0, 'kept 1\n', 'restore', 'whole', 'back', '--accept-loss')
    assert '`coalition host start back`' in ran.err


def mistakes(team):
    """an error gives its cause and the next command"""
    do = 'agent', 'do', 'alice', *WAIT
    says(team, 2, 'in quotes', *do, 'post_task', 'Write', 'the', 'parser')
    says(team, 1, '`coalition agent do alice tasks`', *do, 'finish_task', 't-12345678')
    for typed, meant in ('taks', 'tasks'), ('take', 'take_task'), ('search', 'tasks --query TEXT'):
        says(team, 2, f'did you mean `{meant}`', *do, typed)
    says(team, 2, '--query', *do, 'tasks', 'login')
    for folder in '.git', 'src':
        (team.folder / 'repo' / folder).mkdir(parents=True)
    held = run('agent', 'do', team.folder / 'alice', 'hold', 'a.c', 'src/b.c', *WAIT, cwd=team.folder / 'repo/src')
    assert held.status == 0 and 'write src/a.c' in held.err and 'b.c' not in held.err, held
    says(team, 2, '"t-1234"', *do, 'finish_task', 't-1234')
    says(team, 2, '`coalition agent do DIR tasks`', 'agent', 'do', 'tasks')
    says(team, 2, 'no agent is set up here', 'agent', 'do', 'post_task', 'Text')
    says(team, 2, 'COALITION_AGENT', 'mcp')
    says(team, 2, 'COALITION_AGENT', 'agent', 'status')
    says(team, 0, 'post_task <text>', 'agent', 'do', 'post_task', '--help')
    says(team, 2, 'agent join', 'mcp', 'solo')
    for url in 'http://127.0.0.1', '127.0.0.1:7700/team':
        says(team, 2, 'leave out http://', 'society', 'new', 'other', '--at', url)
    says(team, 2, '`coalition agent page alice`', 'page', 'alice')
    assert 'serves no page' in says(team, 0, '', 'page', 'team').err
    team.does('agent', 'stop', 'alice')
    team.founder.stop()
    for call in ['tasks'], ['post_task', 'Later']:
        error = says(team, 3, 'the host at 127.0.0.1:', 'agent', 'do', 'alice', *call, '--timeout', 2).err
        assert 'host start' in error and 'untrusted' not in error, error
        assert 'society address' in error and '--follow' in error and 'doctor alice' in error, error
    says(team, 3, '`coalition host start team`', 'status', 'team', '--timeout', 1)
    team.does('agent', 'stop', 'alice')


play_in_team(credentials, matrix, default_agent, removal_is_said_once, confirmation, mistakes, refused_restore)
