"""The commit check beside the real husky, lefthook and pre-commit. They run only where loopback is the sole interface."""
import json
import os
import re
import shutil
import socket
import subprocess

from owner import Owner
from program import run
from stock import node_modules
from tap import PATIENCE, Missing
from team_bed import play_in_team

OWN_HOOK = 'touch "$HOME/ran"'


class Husky:
    def __init__(self):
        self.command = [shutil.which('node'), node_modules('hooks') / 'husky/bin.js']
        self.settings = '.husky/pre-commit', OWN_HOOK + '\n'


class Lefthook:
    def __init__(self):
        program, = node_modules('hooks').glob('lefthook-*/bin/lefthook')
        self.command = [program, 'install']
        self.settings = 'lefthook.yml', f'pre-commit:\n  commands:\n    own:\n      run: {OWN_HOOK}\n'


class PreCommit:
    def __init__(self):
        if not shutil.which('pre-commit', path=os.defpath):
            raise Missing('needs `tools/setup interop`')
        self.command = ['pre-commit', 'install']
        hook = {'id': 'own', 'name': 'own', 'language': 'system', 'entry': f"sh -c '{OWN_HOOK}'"}
        self.settings = '.pre-commit-config.yaml', json.dumps({'repos': [{'repo': 'local', 'hooks': [hook]}]})


class Project(Owner):
    """Bob's repository, in which Alice has reserved parse.c."""

    def __init__(self, team, manager):
        if [name for _, name in socket.if_nameindex()] != ['lo']:
            raise Missing('needs a network namespace with only loopback')
        super().__init__(team)
        self.manager, self.edits = manager(), 0
        if not (team.folder / 'alice').exists():
            team.join('alice')
            team.join('bob')
        team.does('agent', 'do', 'alice', 'hold', 'parse.c', '--timeout', PATIENCE)

    def install(self, *options, cwd=None):
        subprocess.run([*self.manager.command, *options], cwd=cwd or self.project, env=self.env, check=True,
                       capture_output=True, timeout=PATIENCE)

    def commit_all(self):
        self.git('add', '-A')
        self.commit()

    def adopt(self):
        name, text = self.manager.settings
        self.write(f'project/{name}', text)
        self.install()
        self.commit_all()

    def stage(self, name, cwd):
        self.edits += 1
        (cwd / name).write_text(f'{self.edits}\n')
        self.git('add', name, cwd=cwd)

    def warnings(self):
        findings = json.loads(run('doctor', self.team.folder / 'bob', '--json', env=self.env, cwd=self.home).out)['findings']
        return [f['what'] for f in findings if f['check'] == 'hooks' and str(self.root) in f['what']]

    def refuses(self, cwd=None, installs=False):
        """With `installs`, the manager runs between two attempts to commit the same index."""
        cwd = cwd or self.project
        self.stage('parse.c', cwd)
        assert self.commit(cwd=cwd, status=1).count('"parse.c" is reserved by alice') == 1
        if installs:
            self.install(cwd=cwd)
            assert 'reserved by alice' in self.commit(cwd=cwd, status=1)
        self.git('reset', '-q', '--hard', cwd=cwd)

    def passes(self, name, cwd=None):
        """The manager's own hook still runs."""
        (self.home / 'ran').unlink(missing_ok=True)
        self.stage(name, cwd or self.project)
        self.commit(cwd=cwd)
        assert (self.home / 'ran').exists()

    def undo(self):
        self.setup('git', '--undo', agent='bob')
        left = [path for path in self.root.rglob('*') if path.is_file() and re.search(rb'coalition-(pre|restore)|check-commit', path.read_bytes()) and
                not path.is_relative_to(self.root / 'teammate') and
                (path.parent.name != '.husky' or path.parents[1] == self.project)]  # other worktrees keep committed lines
        assert not left and 'coalition' not in (self.project / '.git/config').read_text(), left
        self.passes('parse.c')


def installed_before(team, manager):
    p = Project(team, manager)
    p.adopt()
    bare, installed = p.worktree('bare'), p.worktree('installed')
    p.install(cwd=installed)
    p.setup('git', agent='bob')
    assert 'Nothing to change' in p.setup('git', agent='bob')
    assert p.git('status', '--porcelain', cwd=bare) == p.git('status', '--porcelain', cwd=installed) == ''
    p.commit_all()
    p.install()
    later = p.worktree('later')
    assert not p.warnings()
    for worktree in bare, later, p.project, installed:
        p.refuses(worktree)
    for worktree in later, p.project, installed:
        p.refuses(worktree, installs=True)
        p.passes('free.c', worktree)
    p.stage('parse.c', later)
    p.git('commit', '-q', '--no-verify', '-m', 'urgent', cwd=later)

    teammate = p.root / 'teammate'
    p.git('clone', '-q', '.', teammate)
    p.install(cwd=teammate)
    p.env['XDG_CONFIG_HOME'] = str(teammate / 'no-settings')
    p.passes('parse.c', teammate)
    assert p.git('checkout', '-q', '-b', 'topic', cwd=teammate) == '' and str(team.folder) not in p.git('log', '-p', cwd=teammate)
    del p.env['XDG_CONFIG_HOME']
    p.undo()


def installed_after(team, manager):
    p = Project(team, manager)
    p.setup('git', agent='bob')
    p.adopt()
    assert not p.warnings()
    p.refuses(installs=True)
    later = p.worktree('later')
    p.refuses(later, installs=True)
    p.passes('free.c', later)
    p.undo()


def husky_before(team):
    """husky, then the setup: all worktrees refuse, also after `npm install`, and a teammate notices nothing"""
    installed_before(team, Husky)


def husky_after(team):
    """the setup, then husky"""
    installed_after(team, Husky)


def husky_without_script(team):
    """husky with no pre-commit script runs nothing of ours, so `doctor` asks for another setup"""
    p = Project(team, Husky)
    p.setup('git', agent='bob')
    p.install()
    assert len(p.warnings()) == 1
    p.setup('git', agent='bob')
    assert not p.warnings()
    p.refuses(installs=True)


def lefthook_before(team):
    """lefthook, then the setup"""
    installed_before(team, Lefthook)


def lefthook_after(team):
    """the setup, then lefthook"""
    installed_after(team, Lefthook)


def lefthook_regenerates(team):
    """lefthook regenerates its hooks during the first commit after its settings have changed"""
    p = Project(team, Lefthook)
    p.adopt()
    p.setup('git', agent='bob')
    name, text = p.manager.settings
    os.utime(p.write(f'project/{name}', text + text.replace('pre-commit', 'prepare-commit-msg')), (1, 1))
    p.commit_all()
    assert 'lefthook' in (p.project / '.git/hooks/prepare-commit-msg').read_text()
    p.refuses()


def pre_commit_before(team):
    """pre-commit, then the setup"""
    installed_before(team, PreCommit)


def pre_commit_after(team):
    """the setup, then pre-commit"""
    installed_after(team, PreCommit)


def pre_commit_keeps_or_drops_others(team):
    """an earlier hook in another language still runs under pre-commit, and the check survives --overwrite"""
    p = Project(team, PreCommit)
    p.write('project/.git/hooks/pre-commit', '#!/usr/bin/env python3\nprint("mine")\n', 0o755)
    p.setup('git', agent='bob')
    p.adopt()
    assert 'mine' in p.commit()
    p.install('--overwrite')
    p.refuses()


play_in_team(husky_before, husky_after, husky_without_script, lefthook_before, lefthook_after, lefthook_regenerates,
             pre_commit_before, pre_commit_after, pre_commit_keeps_or_drops_others)
