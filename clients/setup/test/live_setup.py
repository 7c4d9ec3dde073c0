"""`agent setup` on settings as users keep them. No coding agent is run here: see interop_coding_agents.py."""
import contextlib
import json
import os
import pty
import select
import shlex
import shutil
import subprocess
import tomllib

from owner import Owner
from program import PROGRAM, run
from tap import PATIENCE
from team_bed import play_in_team

ODD = 'bob\'s "agent" \\ `é` #1'
SECRET = 'sk-do-not-print'
CLIENTS = {'codex': ('home/.codex/config.toml', 'mcp_servers'), 'gemini': ('home/.gemini/settings.json', 'mcpServers'),
           'opencode': ('home/.config/opencode/opencode.json', 'mcp'), 'claude': ('home/.claude.json', 'mcpServers'),
           'cursor': ('project/.cursor/mcp.json', 'mcpServers'), 'vscode': ('project/.vscode/mcp.json', 'servers')}
JSONC = '''// my settings
{
\t"mcpServers": {
\t\t"other": {"url": "https://example.org/*", "env": {"KEY": "SECRET"}} // keep, please
\t},
\t/* "hooks": {}, */
\t"hooks": {"AfterAgent": [{"hooks": [{"type": "command", "command": "notify SECRET"}]}]},
\t"odd": [1.10, 123456789012345678901234567890, "\\ud83d"],
}
'''.replace('SECRET', SECRET)
TOML = f'''# my settings
note = """
[mcp_servers.coalition]
"""

[mcp_servers.other]   # keep
env = {{ KEY = '{SECRET}' }}
'''


def load(path):
    return (tomllib if path.suffix == '.toml' else json).loads(path.read_text('utf-8-sig'))


def servers(owner, client):
    name, key = CLIENTS[client]
    return load(owner.root / name)[key]


def command_of(entry):
    return [entry['command'], *entry['args']] if 'args' in entry else entry['command']


def greets(owner, words):
    hello = {'jsonrpc': '2.0', 'id': 1, 'method': 'initialize', 'params': {'protocolVersion': '2025-11-25', 'capabilities': {}}}
    return subprocess.check_output([word.replace('${workspaceFolder}', str(owner.project)) for word in words], cwd=owner.root,
                                   env=owner.env, input=json.dumps(hello) + '\n', text=True, timeout=PATIENCE)


def join_points_to_setup(team):
    """`agent join` names `agent setup` on standard error, and its output still ends with the entry"""
    ran = run('agent', 'join', team.invite('alice'), '--yes', '--timeout', PATIENCE, cwd=team.folder)
    team.does('agent', 'join', team.invite('bob'), '--yes', '--timeout', PATIENCE, '-o', ODD)
    for agent in ('alice', ODD):
        team.stack.callback(run, 'agent', 'stop', team.folder / agent)
    assert 'coalition agent setup alice ' in ran.err and 'mcpServers' in json.loads(ran.out.splitlines()[-1]), ran


def every_client(team):
    """each client gets a working entry for each of two agents, once, and undoing one keeps the other"""
    for client in CLIENTS:
        owner = Owner(team)
        empty = owner.files()
        assert '--yes' in owner.agent('setup', 'alice', client, status=2)
        assert 'Approval: ' in owner.agent('setup', 'alice', client, '--dry-run') and owner.files() == empty
        owner.setup(client)
        one = owner.files()
        assert 'Nothing to change' in owner.setup(client, agent='./alice/') and owner.files() == one
        owner.setup(client, agent=ODD)
        words = command_of(servers(owner, client)['coalition-2'])
        assert [words[1], *words[-3:]] == ['mcp', '--home', str(team.folder / ODD), '--brief'], words
        answer = greets(owner, words)
        assert 'serverInfo' in answer, answer
        owner.setup(client, '--undo', agent=ODD)
        assert owner.files() == one, client
        owner.setup(client, '--undo')
        assert owner.files() == empty and 'Nothing to change' in owner.setup(client, '--undo'), client


def certificates(team):
    """the variables that name root certificates go into the entry, with absolute paths, and never replace the user's"""
    for client in CLIENTS:
        owner = Owner(team)
        empty, here = owner.files(), owner.project.resolve()
        owner.env |= {'SSL_CERT_FILE': 'my:c.pem', 'SSL_CERT_DIR': '/roots::more'}
        owner.setup(client)
        entry = servers(owner, client)['coalition']
        assert entry.get('environment' if client == 'opencode' else 'env') == {
            'SSL_CERT_FILE': f'{here}/my:c.pem', 'SSL_CERT_DIR': f'/roots:{here}/more'}, entry
        owner.env['SSL_CERT_FILE'] = 'other.pem'
        assert 'Nothing to change' in owner.setup(client)
        owner.setup(client, '--undo')
        assert owner.files() == empty, client
    owner.write(CLIENTS['codex'][0], f'[mcp_servers.mine]\nargs = ["mcp", "--home", "{team.folder}/alice"]\nenv = {{ A = "b" }}\n')
    assert 'cannot be copied' in owner.setup('codex') and servers(owner, 'codex')['mine']['env'] == {'A': 'b'}


def other_settings_stay(team):
    """comments, layout, BOM, CRLF, symbolic links and modes stay, and no other entry is printed"""
    for client, text in (('gemini', JSONC), ('codex', TOML), ('gemini', f'{{"mcpServers":{{"a":{{"key":"{SECRET}"}}}}}}')):
        for saved in (text, '\ufeff' + text.replace('\n', '\r\n')):
            owner = Owner(team)
            real, link = owner.write('dotfiles/settings', saved, 0o660), owner.root / CLIENTS[client][0]
            link.parent.mkdir()
            link.symlink_to(real)
            before, said = owner.files(), owner.setup(client)
            changed = real.read_bytes().decode()
            rest = iter(changed)
            assert '"--home"' in changed and all(character in rest for character in saved), changed
            assert changed.count('\r\n') == (changed.count('\n') if '\r' in saved else 0), changed
            assert SECRET not in said + owner.setup(client, '--undo')
            assert owner.files() == before, real.read_bytes()


def pasted_entry_is_adopted(team):
    """an entry that the user wrote keeps its name and additions, and gets the program's present path"""
    entry = {'command': '/gone/coalition', 'args': ['mcp', '--home', f'{team.folder}/./alice', '--timeout', '9'], 'env': {'A': SECRET}}
    owner, program = Owner(team), os.path.realpath(PROGRAM)
    owner.write(CLIENTS['gemini'][0], json.dumps({'mcpServers': {'mine': entry}}, indent=4))
    toml = owner.write(CLIENTS['codex'][0], f'[mcp_servers."mine"]\ncommand = "/gone" # why\nargs = {entry["args"]}\n\n'
                                            f'[mcp_servers.mine.env]\nA = "{SECRET}"\n\n# next\n[tui]\n')
    for client, approval in (('gemini', {'trust': True}), ('codex', {'default_tools_approval_mode': 'approve'})):
        said = owner.setup(client)
        assert servers(owner, client) == {'mine': {**entry, 'command': program, **approval}} and '# why' in toml.read_text()
        assert SECRET not in said + owner.setup(client, '--undo')
    assert toml.read_text() == '\n# next\n[tui]\n'


def approval_and_hook_are_optional(team):
    """the plan says what approval permits, and --ask and --no-hook withdraw it and the hook"""
    owner = Owner(team)
    path = owner.write('home/.claude/settings.json', '{"permissions": {"allow": ["Read"]}}')
    said = owner.setup('claude', '--name', 'work', agent=ODD)
    assert 'without asking you' in said and f'{ODD}/mandate.toml' in said, said
    assert load(path)['permissions']['allow'] == ['Read', 'mcp__work']
    assert shlex.split(load(path)['hooks']['Stop'][0]['hooks'][0]['command'])[1:4] == ['agent', 'watch', str(team.folder / ODD)]
    assert 'another server' in owner.setup('claude', '--name', 'work', status=2)
    owner.setup('claude', '--ask', '--no-hook', agent=ODD)
    assert load(path) == {'permissions': {'allow': ['Read']}}
    for client in ('codex', 'gemini'):
        owner.setup(client)
        owner.setup(client, '--ask')
        assert set(servers(owner, client)['coalition']) == {'command', 'args'}
    owner.setup('opencode', '--ask')
    assert load(owner.root / CLIENTS['opencode'][0])['permission'] == {'coalition_*': 'ask'}


def other_places(team):
    """--project writes at the worktree's root, and the clients' own variables are honoured"""
    owner = Owner(team)
    below = owner.write('project/src/a.c', '').parent
    jsonc = owner.write('xdg/opencode/opencode.jsonc', '{}')
    before = set(owner.files())
    owner.env |= {'CODEX_HOME': f'{owner.root}/c', 'GEMINI_CLI_HOME': f'{owner.root}/g', 'XDG_CONFIG_HOME': f'{owner.root}/xdg',
                  'CLAUDE_CONFIG_DIR': f'{owner.root}/a'}
    for client in ('codex', 'gemini', 'opencode', 'claude'):
        owner.setup(client, '--no-hook')
        owner.setup(client, '--no-hook', '--project', cwd=below)
    assert 'mcp' in load(jsonc) and set(owner.files()) - before == {
        'c/config.toml', 'g/.gemini/settings.json', 'a/.claude.json', 'a/settings.json', 'project/.codex/config.toml',
        'project/.gemini/settings.json', 'project/opencode.json', 'project/.mcp.json', 'project/.claude/settings.local.json'}


def bad_input(team):
    """a file that cannot be edited safely is named but not quoted, and no file changes"""
    for client, name, text, expected in (
            ('gemini', '.gemini/settings.json', f'{{\n"key" "{SECRET}"}}', 'settings.json:2:'),
            ('gemini', '.gemini/settings.json', '{"mcpServers": []}', 'cannot edit mcpServers.coalition'),
            ('gemini', '.gemini/settings.json', '{"hooks": {"AfterAgent": {}}}', 'must be a list'),
            ('codex', '.codex/config.toml', f'\n\nkey = {SECRET}', 'config.toml:3:'),
            ('codex', '.codex/config.toml', 'mcp_servers = {a = {command = "a"}}', '[table]'),
            ('codex', '.codex/hooks.json', '{} /* open', 'hooks.json:1:')):
        owner = Owner(team)
        owner.write('home/' + name, text)
        before, said = owner.files(), owner.setup(client, status=2)
        assert expected in said and SECRET not in said and owner.files() == before, said
    assert 'expected codex' in owner.setup('emacs', status=2)
    assert 'agent join' in owner.setup('codex', agent='nobody', status=2)
    assert 'no repository' in owner.setup('git', cwd=owner.home, status=2)
    team.does('agent', 'join', team.invite('carol'), '--yes', '--timeout', PATIENCE, '-o', '$USER')
    assert 'as a variable' in owner.setup('gemini', agent='$USER', status=2)
    owner.setup('vscode', agent='$USER')
    (team.folder / '$USER').rename(team.folder / 'moved')
    assert 'Delete ' in owner.setup('vscode', '--undo', agent='$USER')


def terminal(team):
    """on a terminal it asks, and does not overwrite what was saved while it waited"""
    for answer, saved, status in ((b'\n', '{}', 1), (b'y\n', '{"a": 1}', 1), (b'y\n', '{}', 0)):
        owner, (keyboard, tty) = Owner(team), pty.openpty()
        path = owner.write(CLIENTS['gemini'][0], '{}')
        with subprocess.Popen([PROGRAM, 'agent', 'setup', team.folder / 'alice', 'gemini'], env=owner.env, cwd=owner.project,
                              stdin=tty, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            asked = process.stderr.read(5)
            path.write_text(saved)
            os.write(keyboard, answer)
            assert process.wait(PATIENCE) == status and asked == b'Apply'
        assert (path.read_text() == saved) == (status != 0)
        os.close(keyboard)
        os.close(tty)


def existing_hooks_stay(team):
    """a hook in any language still runs and can refuse, a disabled one stays so, and --undo restores each"""
    shell = '#!/usr/bin/env sh\necho "mine $(basename "$0")."; exit 1\n'
    for text, mode, expected in ((shell, 0o750, 'mine pre-commit.'), (shell, 0o644, ''),
                                 ('#!/usr/bin/env python3\nraise SystemExit("mine")\n', 0o755, 'mine')):
        owner = Owner(team)
        owner.write('project/.git/hooks/pre-commit', text, mode)
        before = owner.files()
        owner.setup('git')
        one = owner.files()
        assert 'Nothing to change' in owner.setup('git')
        assert expected in owner.commit(status=1 if expected else 0)
        assert 'another agent directory' not in owner.setup('git')
        assert 'another agent directory' in owner.setup('git', agent=ODD)
        owner.setup('git', '--undo', agent=ODD)
        assert owner.files() == one != before
        owner.setup('git', '--undo')
        assert owner.files() == before


def linked_hooks(team):
    """a script that is linked under the names of two hooks gets the check, and --undo restores it"""
    owner = Owner(team)
    script = owner.write('project/.git/hooks/prepare-commit-msg', '#!/bin/sh\nexit 0\n', 0o755)
    (script.parent / 'pre-commit').symlink_to(script.name)
    before = owner.files()
    owner.setup('git')
    checks = owner.project / '.git/coalition-pre-commit'
    written = checks.read_text()
    checks.write_text('echo Checked; exit 1\n')
    assert 'Checked' in owner.commit(status=1)
    checks.write_text(written)
    owner.setup('git', '--undo')
    assert owner.files() == before


def odd_repository_paths(team):
    """no part of a repository's path becomes a command in husky's init.sh"""
    for name, status in ('it\'s "$(touch ran)" `touch ran`', 0), ('a\ntouch ran #', 2):
        owner = Owner(team)
        owner.git('init', '-q', name)
        owner.agent('setup', 'alice', 'git', '--yes', cwd=owner.project / name, status=status)
        subprocess.run(['sh', owner.home / '.config/husky/init.sh'], cwd=owner.project, env=owner.env, capture_output=True)
        assert not list(owner.root.rglob('ran'))


def hook_refuses_reserved_files(team):
    """the hook refuses a reserved file in every worktree, also through core.hooksPath, and in no other repository"""
    team.does('agent', 'do', 'alice', 'hold', 'parse.c', '--timeout', PATIENCE)
    for hooks in (None, '.githooks', '~/hooks'):
        owner = Owner(team)
        if hooks:
            owner.git('config', '--global', 'core.hooksPath', hooks)
        owner.setup('git', agent=ODD, cwd=owner.write('project/src/free.c', '').parent)
        owner.git('add', '-A')
        owner.commit()
        assert str(team.folder) not in owner.git('show')
        second = owner.worktree('second')
        owner.git('clone', '-q', '.', '../clone')
        for name in ('second', 'clone'):
            owner.git('add', '-A', cwd=owner.write(f'{name}/parse.c', '').parent)
        assert 'parse.c' in owner.commit(cwd=second, status=1)
        owner.commit(cwd=owner.root / 'clone')
        owner.setup('git', '--undo', agent=ODD, cwd=second)
        owner.commit(cwd=second)


def on_terminal(*words, **how):
    """Answers one question with yes. Returns all that was printed."""
    keyboard, tty = pty.openpty()
    os.write(keyboard, b'y\n\x04')
    screen = b''
    with subprocess.Popen([PROGRAM, *map(str, words)], stdin=tty, stdout=tty, stderr=tty, **how) as process:
        os.close(tty)
        with contextlib.suppress(OSError):  # the end of a terminal's output is an error
            while select.select([keyboard], [], [], 2 * PATIENCE)[0] and (more := os.read(keyboard, 4096)):
                screen += more
        os.close(keyboard)
        assert process.wait(PATIENCE) == 0 and screen.count(b'[y/N]') <= 1, screen
    return screen.decode().replace('\r\n', '\n')


def join_proposes_offline(team):
    """`agent join` turns offline work on, with or without a terminal, unless a flag declines it; the inviter has no say"""
    plain, pushy = '# Mine.\n\n# About folders.\nfolders = []\n', '"off\\u006cine"=true # please\n'
    for name, proposed, options, expected in (('o1', plain, [], True), ('o2', plain, ['--no-offline'], None),
                                              ('o3', plain, ['--yes'], True), ('o4', pushy, ['--yes', '--no-offline'], False),
                                              ('o5', '[may]\nsay = "1/h"\n', ['--yes', '--offline'], True)):
        (team.folder / 'proposed.toml').write_text(proposed)
        said = on_terminal('agent', 'join', team.invite(name, '--mandate', 'proposed.toml'), *options, '--timeout', PATIENCE,
                           cwd=team.folder)
        assert load(team.folder / name / 'mandate.toml').get('offline') is expected and ('Offline: ' in said) == bool(expected), said
    assert [line.split('  #')[0] for line in (team.folder / 'o1/mandate.toml').read_text().splitlines()] == [
        '# Mine.', '', 'keep_tasks = true', 'offline = true', '# About folders.', 'folders = []']
    team.does('agent', 'join', team.invite('o7', '--mandate', 'proposed.toml'), '--yes', '--timeout', PATIENCE)
    assert (team.folder / 'o7/mandate.toml').read_text() == (team.folder / 'o5/mandate.toml').read_text()
    team.does('agent', 'join', 'o1', '--name', 'o6', '--no-offline', '--timeout', PATIENCE)
    assert not load(team.folder / 'o6/mandate.toml')['offline']
    team.does('agent', 'join', 'o1', '--name', 'o6', '--offline', '--timeout', PATIENCE)
    assert load(team.folder / 'o6/mandate.toml')['offline']


def setup_proposes_offline_and_brief(team):
    """a new entry is brief, with or without a terminal; only a flag changes the mandate or an entry that exists"""
    mandate, text = team.folder / 'o3/mandate.toml', '\ufeff# About say.\r\n[may]\r\nsay = "1/h" # rarely\r\n'

    def state():
        return load(mandate).get('offline'), command_of(servers(owner, client)['coalition']).count('--brief')

    def asked(*options):
        return on_terminal('agent', 'setup', mandate.parent, client, *options, cwd=owner.project, env=owner.env)

    for client in CLIENTS:
        owner = Owner(team)
        mandate.write_bytes(text.encode())
        owner.setup(client, '--no-brief', agent='o3')
        plain = owner.files()
        assert 'Nothing to change' in asked() and state() == (None, 0)
        owner.setup(client, '--undo', agent='o3')
        assert '--no-brief' in asked() and state() == (None, 1)
        brief = owner.files()
        owner.setup(client, '--undo', agent='o3')
        assert '--no-offline' in owner.setup(client, '--offline', agent='o3')
        assert 'serverInfo' in greets(owner, command_of(servers(owner, client)['coalition']))
        assert state() == (True, 1) and owner.files() == brief, client
        assert 'Nothing to change' in owner.setup(client, agent='o3')
        assert mandate.read_bytes().decode().split('\r\n', 1)[1] == text[1:]
        owner.setup(client, '--no-offline', '--no-brief', agent='o3')
        assert state() == (False, 0) and owner.files() == plain, client
    owner.setup(client, '--undo', agent='o3')
    asked('--no-brief')
    assert state() == (False, 0)
    owner.setup(client, '--offline', '--brief', agent='o3')
    assert state() == (True, 1)
    args = f'args = [\n  "mcp", # serve\n  "--home", \'{mandate.parent}\',\n  "--key={SECRET}"%s, # last\n]\n'
    toml = owner.write(CLIENTS['codex'][0], '[mcp_servers.coalition]\n' + args % '')
    assert SECRET not in owner.setup('codex', '--brief', agent='o3') and args % ', "--brief"' in toml.read_text()
    for flag, expected in ('--no-offline', False), ('--offline', True):
        owner.setup('git', flag, agent='o3')
        assert load(mandate)['offline'] is expected
    mandate.write_text('say = ')
    assert 'mandate.toml:1' in owner.setup('gemini', '--offline', agent='o3', status=2)
    client = 'gemini'
    assert 'Offline' not in asked()


def cursor_needs_no_env(team):
    """Cursor's entry of release 0.4.0 is replaced by one without `env -C`, and keeps the user's additions"""
    owner, home = Owner(team), ['--home', f'{team.folder}/alice', '--timeout', '9']
    entry = {'type': 'stdio', 'command': 'env', 'args': ['-C', '${workspaceFolder}', '/gone', 'mcp', *home], 'env': {'A': 'b'}}
    owner.write(CLIENTS['cursor'][0], json.dumps({'mcpServers': {'coalition': entry}}, indent=2))
    owner.setup('cursor')
    assert servers(owner, 'cursor') == {'coalition': {**entry, 'command': os.path.realpath(PROGRAM),
                                                      'args': ['mcp', '--directory', '${workspaceFolder}', *home]}}


def tracked_settings(team):
    """it warns before this machine's paths go into a file that git tracks"""
    owner = Owner(team)
    owner.write('project/.mcp.json', '{}')
    said = owner.agent('setup', 'alice', 'claude', '--project', '--dry-run')
    assert 'git tracks' not in said and 'approve the servers in .mcp.json' in said, said
    owner.git('add', '-A')
    assert f'git tracks {owner.project}/.mcp.json' in owner.setup('claude', '--project')


def repository_is_named(team):
    """it names the repository until the last agent is removed, and never touches a name that the user chose"""
    owner = Owner(team)
    config, first = (owner.project / '.git/config').read_text(), owner.git('rev-parse', 'HEAD')[:8]
    assert 'config coalition.project ' in owner.agent('setup', 'alice', 'git', '--dry-run')
    assert (owner.project / '.git/config').read_text() == config
    assert 'the branch and the commit' in owner.setup('git')
    owner.setup('git', agent=ODD)
    owner.setup('git', '--undo')
    assert owner.git('config', 'coalition.project') == f'project@{first}\n'
    owner.setup('git', '--undo', agent=ODD)
    assert (owner.project / '.git/config').read_text() == config
    owner.setup('git')
    owner.git('config', 'coalition.project', 'payments')
    for options in ['--undo'], [], ['--undo']:
        owner.setup('git', *options)
        assert owner.git('config', '--get-regexp', 'coalition') == 'coalition.project payments\n'
    bare = owner.root / 'bare.git'
    owner.git('clone', '-q', '--bare', '.', bare)
    owner.git('worktree', 'add', '-q', '../linked', cwd=bare)
    owner.setup('git', cwd=owner.root / 'linked')
    owner.setup('git', '--undo', cwd=bare)
    assert 'coalition.' not in owner.git('config', '--list', cwd=bare)


def doctor_notices_a_lost_check(team):
    """`doctor` names each worktree that has lost the check, and its command repairs that; `hold` tells the agent"""
    def findings():
        ran = run('doctor', ODD, '--json', cwd=team.folder, env=owner.env)
        return [f for f in json.loads(ran.out)['findings'] if f['check'] == 'hooks' and f['verdict'] != 'ok']

    def warning():
        return json.loads(owner.agent('do', ODD, 'hold', 'own.c', '--json', '--timeout', PATIENCE, cwd=second)).get('warning')

    def move_program():
        checks.write_text('/gone' + checks.read_text()[checks.read_text().index(' agent check-commit'):])

    owner = Owner(team)
    hook, checks = owner.project / '.git/hooks/pre-commit', owner.project / '.git/coalition-pre-commit'
    owner.setup('git', agent=ODD)
    second = owner.worktree('second')
    for damage in (lambda: hook.write_text('#!/bin/sh\n'), hook.unlink, checks.unlink, move_program,
                   lambda: owner.git('config', 'core.hooksPath', owner.root / 'elsewhere')):
        damage()
        main, linked = findings()
        assert main['what'].rsplit(': ', 1)[1] in warning()
        assert f' {owner.project} ' in main['what'] and f' {second} ' in linked['what'] and main['verdict'] == 'warning', main
        words = shlex.split(main['next'].split('`', 1)[1].rsplit('`', 1)[0])
        assert run(*words[1:], '--yes', cwd=second, env=owner.env).status == 0
    assert not findings() and not warning()
    owner.setup('git', '--undo', agent=ODD)
    assert not findings() and not warning()
    owner.setup('git', agent=ODD)
    shutil.rmtree(owner.project)
    assert not findings()


play_in_team(join_points_to_setup, every_client, other_settings_stay, pasted_entry_is_adopted, approval_and_hook_are_optional,
             certificates, other_places, bad_input, terminal, existing_hooks_stay, linked_hooks, odd_repository_paths,
             hook_refuses_reserved_files, join_proposes_offline, setup_proposes_offline_and_brief, cursor_needs_no_env, tracked_settings,
             repository_is_named, doctor_notices_a_lost_check)
