"""A user with an empty home directory, a clean environment and a git repository."""
import os
import pathlib
import subprocess
import tempfile

from program import run
from tap import PATIENCE


class Owner:
    def __init__(self, team):
        self.team, self.root = team, pathlib.Path(tempfile.mkdtemp(dir=team.folder))
        self.home, self.project = self.root / 'home', self.root / 'project'
        self.home.mkdir()
        self.project.mkdir()
        self.env = {'HOME': str(self.home), 'PATH': os.defpath, 'GIT_CONFIG_NOSYSTEM': '1',
                    **{name: os.environ[name] for name in ('ASAN_OPTIONS', 'UBSAN_OPTIONS') if name in os.environ}}
        self.git('init', '-q')
        self.commit()

    def git(self, *words, cwd=None, status=0):
        ran = subprocess.run(['git', '-c', 'user.name=test', '-c', 'user.email=test@example.org', *words], env=self.env,
                             cwd=cwd or self.project, capture_output=True, text=True, timeout=2 * PATIENCE)
        assert ran.returncode == status, ran
        return ran.stdout + ran.stderr

    def commit(self, **how):
        return self.git('commit', '-q', '--allow-empty', '-m', 'change', **how)

    def worktree(self, name):
        self.git('worktree', 'add', '-q', '--detach', self.root / name)
        return self.root / name

    def agent(self, verb, agent, *words, cwd=None, status=0):
        ran = run('agent', verb, self.team.folder / agent, *words, cwd=cwd or self.project, env=self.env)
        assert ran.status == status, (words, ran)
        return ran.out + ran.err

    def setup(self, client, *options, agent='alice', **how):
        return self.agent('setup', agent, client, '--yes', *options, **how)

    def write(self, name, text, mode=0o644):
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_bytes(text.encode())
        path.chmod(mode)
        return path

    def files(self):
        return {str(p.relative_to(self.root)): (p.read_bytes(), p.stat().st_mode, p.is_symlink()) for p in self.root.rglob('*')
                if p.is_file() and ('.git' not in p.parts or 'hooks' in p.parts or 'coalition' in p.name)}
