#!/usr/bin/env python3
"""`git add -A` stages no secret, and all of the user's own files.

  live_git.py PROGRAM
"""
import os
import shutil
import subprocess
from pathlib import Path

import frame
from frame import ROOT, run, write
from program import Up
from team_bed import Team


def git(folder, *words):
    env = {'PATH': os.environ['PATH'], 'GIT_CONFIG_NOSYSTEM': '1'}
    return subprocess.run(['git', '-c', 'user.name=test', '-c', 'user.email=test@example.org', *words], cwd=folder, env=env,
                          check=True, capture_output=True).stdout.decode()


def addable(folder):
    return set(git(folder, 'ls-files', '-z', '--others', '--exclude-standard').split('\0')[:-1])


def does(folder, *words):
    ran = run(*words, cwd=folder)
    assert ran[0] == 0, (words, ran)


def single_files(folder):
    """a secret is ignored by its exact name, and the user's rules stay as they are"""
    git(folder, 'init')
    write(folder, '.gitignore', '*.o')
    write(folder, '.git/info/exclude', 'scratch')
    Path(folder, 'a [b]').mkdir()
    mine = {'.gitignore', 'mine.key', 'a [b]/plain', 'x'}
    for name in mine - {'.gitignore'} | {'scratch'}:
        write(folder, name, 'mine', 0o600)
    for name in 'plain', '*.key', '?', '#1', '!x', 'space ', 'back\\slash', 'two\nlines', 'a [b]/caf\xe9':
        does(folder, 'key', 'new', name)
    does(folder, 'broker', 'seat', 'mint', '-o', 'mint.seat')
    assert addable(folder) == mine, addable(folder)
    assert Path(folder, '.gitignore').read_text() == '*.o'
    rules = Path(folder, '.git/info/exclude').read_text()
    Path(folder, '*.key').unlink()
    does(folder, 'key', 'new', '*.key')
    assert Path(folder, '.git/info/exclude').read_text() == rules


def other_layouts(folder):
    """it works in a linked working tree, and where .git/info/exclude cannot be written"""
    main, linked = Path(folder, 'main'), Path(folder, 'linked')
    git(folder, 'init', 'main')
    git(main, 'commit', '--allow-empty', '-m', 'first')
    git(main, 'worktree', 'add', linked)
    shutil.rmtree(main / '.git/info', ignore_errors=True)
    does(linked, 'key', 'new', 'a.key')
    assert not addable(linked) and not (linked / '.gitignore').exists()
    shutil.rmtree(main / '.git/info')
    write(main, '.git/info', '')
    does(main, 'key', 'new', 'b.key')
    write(main, 'mine', '')
    assert addable(main) == {'mine'}
    write(main, '.gitignore', '*.o\n')
    does(main, 'key', 'new', 'c.key')
    assert 'c.key' not in addable(main)
    (main / '.gitignore').unlink()
    (main / '.gitignore').mkdir()
    assert 'git would take' in frame.program.run('key', 'new', 'd.key', cwd=main).err and not (main / 'd.key').exists()


def later_repositories(folder):
    """a secret is ignored by a repository that is created later, at any level, and despite a rule with `!`"""
    does(folder, 'new', 'organism', 'pledges', '--lang', 'python')
    for name in 'plain/keys', 'own', 'outer/inner':
        Path(folder, name).mkdir(parents=True)
    write(folder, 'own/.gitignore', '/*\n!*.pem')
    git(folder, 'init', 'outer')
    write(folder, 'outer/.gitignore', '!*.pem\n')
    for name in 'a.pem', 'pledges/operator.key', 'pledges/b.pem', 'plain/keys/c', 'own/d.pem', 'outer/e.pem', 'outer/inner/f':
        does(folder, 'key', 'new', name)
    for name in 'outer', 'outer/inner', 'pledges', 'plain', 'plain/keys', 'own', '.':
        top = Path(folder, name)
        git(top, 'init')
        write(top, 'mine.pem', '')
        taken = addable(top)
        assert 'mine.pem' in taken and all(Path(top, path).stat().st_mode & 0o077 for path in taken), (name, taken)
    assert Path(folder, 'own/.gitignore').read_text().startswith('/*\n!*.pem\n')


def generators(folder):
    """the public files of a generated directory can be committed, and its private ones cannot"""
    does(folder, 'lattice', 'new', 'demo', '--only', 'zipnet,unseal', '-o', 'before-init')
    git(folder, 'init')
    does(folder, 'broker', 'new', 'demo', '-o', 'broker')
    does(folder, 'bridge', 'new', '-o', 'bridge')
    public = {str(path.relative_to(folder)) for path in Path(folder).glob('b*/**/*')
              if path.is_file() and path.stat().st_mode & 0o077 and (path.name != '.gitignore' or 'before-init' in path.parts)}
    assert public and addable(folder) == public, addable(folder) ^ public
    with Up(folder, f'{ROOT}/organisms/board/example.toml'):
        assert addable(folder) == public | {'up.stderr'}


def society(folder):
    """new directories ignore themselves; older ones lose only their secrets, at the next start"""
    git(folder, 'init')
    team = Team(Path(folder))
    with team.stack:
        team.founder.says('ready')
        team.join('bob')
        assert team.invite('carol').exists()
        assert addable(folder) == {'team.log'}, addable(folder)
        team.founder.stop()
        for name in 'team/.gitignore', 'bob/.gitignore', '.git/info/exclude':
            Path(folder, name).unlink()
        Path(folder, 'agents').mkdir()
        Path(folder, 'bob').rename(Path(folder, 'agents/bob'))
        write(folder, 'team/tls.key', '-----BEGIN PRIVATE KEY-----', 0o600)
        assert 'team/operator.key' in addable(folder)
        team.founder.start()
        team.founder.says('ready')
        with team.door('agents/bob') as bob:
            bob.tool('overview')
    assert {name for name in addable(folder) if name.endswith(('.key', '.invite', '.seg'))} == {'team/tls.key'}


def users_directory(folder):
    """an agent that is created in an existing directory hides nothing else there"""
    git(folder, 'init')
    does(folder, 'agent', 'new', 'ann', '-o', '.')
    write(folder, 'mine', '')
    assert 'mine' in addable(folder) and not [name for name in addable(folder) if name.endswith('.key')]


if __name__ == '__main__':
    os.umask(0o022)
    if shutil.which('git'):
        frame.main(single_files, other_layouts, later_repositories, generators, society, users_directory)
    else:
        print('1..0 # SKIP git is not installed')
