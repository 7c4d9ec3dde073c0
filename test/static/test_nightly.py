#!/usr/bin/env python3
"""tools/nightly, tools/run-tests, tools/costs and .ci/run on a tiny project with real meson and git. Speaks TAP.

Its tests are one script, which notes each call, and fails, hangs or "takes time" as files in state/ say.
The budget's clock is the size of a file, a byte for a minute, so nothing depends on this machine's speed.
"""
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
from pathlib import Path

from tap import Missing, play, until

ROOT = Path(__file__).resolve().parents[2]
ENV = {'PATH': os.environ['PATH'], 'PYTHONDONTWRITEBYTECODE': '1', 'LC_ALL': 'C.UTF-8'}
PLAY = '''#!/bin/sh
cd "$(dirname "$0")/state" || exit 1
name=$1
shift
echo "$name$(for variable; do printf ' %s' "$(printenv "$variable")"; done)" >>calls
echo $$ >"$name.pid"
[ ! -e "$name.ends_meson" ] || kill -KILL "$PPID"
[ ! -e "$name.skips" ] || { echo "$name: skipped, a tool is missing"; exit 77; }
[ ! -e "$name.takes" ] || truncate -s "+$(cat "$name.takes")" clock
[ ! -e "$name.hangs" ] || exec sleep 600
[ ! -e "$name.fails" ] || [ "$(cat "$name.fails")" != "$(grep -c "^$name" calls)" ] || { echo "$name broke"; exit 1; }
'''
FUZZ = '''#!/bin/sh
case $1 in
--decoders) echo hex json url ;;
--seed) touch "$3/seed" ;;
*) test -e "$1/seed" && SHARE=$2 exec ./play "$FUZZ_TARGET" SHARE ;;
esac
'''
FILES = {
    'play': PLAY,
    'meson.build': '''project('coalition')
play = find_program('play')
if meson.project_build_root().endswith('san')
  add_languages('c', native: false) # only a project with a compiler has a sanitizer
endif
foreach name : ['a', 'b', 'c']
  test(name, play, args: name, suite: 'unit')
endforeach
test('year', play, args: 'year', suite: 'long')
test('swarm', play, args: 'swarm', suite: 'swarm')
foreach name : ['geth', 'ollama']
  test(name, play, args: name, suite: 'interop')
endforeach
if get_option('ci')
  test('lint', play, args: ['lint', 'SIM_SEEDS'], suite: ['static', 'lint'])
endif
subdir('test/fuzz')
''',
    'meson_options.txt': ''.join(f"option('{name}', type: 'boolean', value: false)\n" for name in ('fuzz', 'ci', 'units')),
    'test/fuzz/meson.build': '''foreach name : ['fuzz', 'fuzz_replay']
  custom_target(name, input: 'both', output: name, command: ['cp', '@INPUT@', '@OUTPUT@'])
endforeach
''',
    'test/fuzz/both': FUZZ,
    **dict.fromkeys(['tools/setup', 'tools/check-toolchain', 'tools/deps', 'tools/npm', 'tools/outside', 'tools/client-wasm'], '#!/bin/sh\n'),
}
WITH_OUR_CLOCK = '''import os, runpy, sys
sys.path.insert(0, 'tools')
from testing import budget
budget.now = lambda: 60 * os.path.getsize('state/clock')
runpy.run_path(sys.argv.pop(1), run_name='__main__')
'''


class Project:
    def __init__(self, root: Path) -> None:
        self.root, self.state = root, root / 'state'
        for name, text in FILES.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(text)
            (root / name).chmod(0o755)
        for name in 'Makefile', '.ci/run', 'tools/build', 'tools/costs', 'tools/nightly', 'tools/run-tests':
            (root / name).parent.mkdir(exist_ok=True)
            shutil.copy(ROOT / name, root / name)
        shutil.copytree(ROOT / 'tools/testing', root / 'tools/testing')
        self.reset()

    def reset(self) -> None:
        for folder in self.state, *self.root.glob('build*/nightly'):
            shutil.rmtree(folder, ignore_errors=True)
        self.state.mkdir()
        self.costs('')
        (self.root / 'build/failed.json').unlink(missing_ok=True)
        self.set('clock')
        self.set('calls')
        self.seen = 0

    def set(self, name: str, value: object = '') -> None:
        (self.state / name).write_text(str(value))

    def costs(self, table: str) -> None:
        (self.root / 'test/costs.txt').write_text(table)

    def unset(self, *names: str) -> None:
        for name in names:
            (self.state / name).unlink()

    def git(self, *words: str) -> None:
        subprocess.run(['git', '-c', 'user.name=test', '-c', 'user.email=test@example.org', *words], cwd=self.root,
                       env=ENV, check=True, capture_output=True)

    def start(self, *command: str, **env: str) -> subprocess.Popen[str]:
        return subprocess.Popen(command, cwd=self.root, env={**ENV, **env}, stdout=subprocess.PIPE,
                                stderr=subprocess.STDOUT, text=True, start_new_session=True,
                                preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL))

    def nightly(self, words: str, **env: str) -> subprocess.Popen[str]:
        return self.start(sys.executable, '-c', WITH_OUR_CLOCK, 'tools/nightly', '--jobs', '1', *words.split(), **env)

    def expect(self, process: subprocess.Popen[str], status: int, calls: list[str], last: str, *said: str) -> None:
        """It ends with this status and last line, after these calls of tests."""
        out = process.communicate()[0]
        called = (self.state / 'calls').read_text().splitlines()
        assert (process.returncode, called[self.seen:]) == (status, calls), (process.returncode, called, out)
        assert out.splitlines()[-1].endswith(last) and all(text in out for text in said), out
        self.seen = len(called)

    def has_ended(self, name: str) -> bool:
        stat = ['cat', f'/proc/{int((self.state / f"{name}.pid").read_text())}/stat']
        return bool(until(lambda: b') S ' not in subprocess.run(stat, capture_output=True).stdout, f'{name} to end'))


def budget(p: Project) -> None:
    """the budget ends the piece under way, which is no failure, and the next run goes on there"""
    p.set('a.takes', 50)
    p.set('b.takes', 10)
    p.set('b.hangs')
    p.expect(p.nightly('plain asan --minutes 60'), 75, ['a', 'b'], '1 passed, 0 failed, 2 pieces left, 1 stage not begun',
             "to go on: make nightly STAGE='plain asan' MINUTES=60\n")
    assert p.has_ended('b')
    p.unset('b.hangs')
    p.expect(p.nightly('plain --minutes 60'), 0, ['b', 'c'], '3 passed, 0 failed')
    p.expect(p.nightly('plain'), 0, [], '3 passed, 0 failed', '0 of 3 pieces to run')


def ctrl_c(p: Project) -> None:
    """Ctrl-C loses only the piece under way, and two pieces run side by side"""
    p.set('a.hangs')
    process = p.start('tools/nightly', 'plain', '--jobs', '2')
    until(lambda: (p.state / 'a.pid').read_text() and '"c"' in next(p.root.glob('build/nightly/*'), p.state).read_text(),
          'the other tests to pass beside the first')
    os.killpg(process.pid, signal.SIGINT)
    out = process.communicate()[0]
    assert process.returncode == 75 and out.endswith('\n2 passed, 0 failed, 1 piece left\n') and p.has_ended('a'), out
    p.unset('a.hangs')
    p.seen = 3
    p.expect(p.nightly('plain'), 0, ['a'], '3 passed, 0 failed')


def failure(p: Project) -> None:
    """a piece that failed runs again and is still named; a torn line of the record does no harm"""
    p.set('b.fails', 1)
    p.expect(p.nightly('plain'), 1, ['a', 'b', 'c'], '2 passed, 1 failed', 'b broke', 'plain     FAILED')
    with next(p.root.glob('build/nightly/*')).open('a') as record:
        record.write('\n{"piece": "b", "sec')
    p.expect(p.nightly('plain'), 0, ['b'], '3 passed, 0 failed', 'b failed once')
    p.expect(p.nightly('plain'), 0, [], '3 passed, 0 failed')


def afresh(p: Project) -> None:
    """another commit, an edit, other variables and --afresh each start afresh"""
    def runs(calls: list[str], words: str = '', **env: str) -> None:
        p.expect(p.nightly('plain --only a ' + words, **env), 0, calls, '1 passed, 0 failed')

    if not shutil.which('git'):
        raise Missing('needs git')
    p.git('init')
    p.git('add', 'play')
    p.git('commit', '-m', 'first')
    runs(['a'])
    runs(['a'], SIM_SEEDS='2')
    runs([])
    runs(['a'], '--afresh')
    p.git('commit', '--allow-empty', '-m', 'second')
    runs(['a'])
    (p.root / 'play').write_text(PLAY + '\n')
    runs(['a'])


def too_long(p: Project) -> None:
    """a piece that cannot fit is said and not started, and one that passes the hour fails"""
    p.expect(p.nightly('fuzz --only hex --minutes 30', FUZZ_SECONDS='2400'), 75, [], '1 piece left', 'hex for 2400 s can never fit this budget')
    p.set('a.takes', 10)
    p.set('a.hangs')
    p.expect(p.nightly('plain --minutes 10'), 75, ['a'], '3 pieces left', 'a can never fit this budget: give it MINUTES=13')
    p.expect(p.nightly('plain --minutes 10'), 75, ['b', 'c'], '2 passed, 0 failed, 1 piece left', 'a can never fit')
    p.set('a.takes', 61)
    p.expect(p.nightly('plain'), 1, ['a'], '2 passed, 1 failed', 'a has run for more than an hour')
    assert p.has_ended('a')


def long_runs(p: Project) -> None:
    """the long runs and the swarm are in their own stages, and in no other"""
    p.expect(p.nightly('long swarm plain'), 0, ['year', 'swarm', 'a', 'b', 'c'], '5 passed, 0 failed')


def shards(p: Project) -> None:
    """machines share a stage's pieces, and a shard that does not exist is refused"""
    p.expect(p.nightly('plain --shard 1/2'), 0, ['a', 'c'], '2 passed, 0 failed')
    p.expect(p.start('make', 'nightly', 'STAGE=plain', 'SHARD=2/2'), 0, ['b'], '1 passed, 0 failed')
    p.expect(p.nightly('plain --shard 3/2'), 2, [], "invalid shard value: '3/2'")


def fuzzers(p: Project) -> None:
    """the fuzz targets share an hour, or the budget"""
    def shares(seconds: int) -> list[str]:
        return [f'{name} -max_total_time={seconds}' for name in ('hex', 'json', 'url')]

    p.expect(p.nightly('fuzz'), 0, shares(1192), '3 passed, 0 failed')
    p.set('json.fails', 2)
    p.expect(p.nightly('fuzz --minutes 3'), 1, shares(52), '2 passed, 1 failed', 'json broke')
    p.expect(p.nightly('fuzz', FUZZ_SECONDS='7', FUZZ_TARGETS='hex'), 0, shares(7)[:1], '1 passed, 0 failed')


def repeat(p: Project) -> None:
    """`repeat` names a test that failed in one of its runs, and no second try hides it"""
    p.set('b.fails', 2)
    for calls in ['b'] * 3, []:
        p.expect(p.nightly('repeat --only b', REPEAT_RUNS='3'), 1, calls, '2 passed, 1 failed', 'b failed once: b 2\n')
    out = p.nightly('repeat', REPEAT_RUNS='2').communicate()[0]
    assert '2/2 quick 2: 3 passed' in out and out.endswith('\n6 passed, 0 failed\n'), out


def make(p: Project) -> None:
    """make passes its variables on; a stop by the real clock is no error, and a failure is one"""
    p.expect(p.start('make', 'nightly', 'STAGE=plain', 'MINUTES=1e-12'), 0, [], '0 passed, 0 failed, 1 stage not begun')
    p.set('b.fails', 1)
    p.expect(p.start('make', 'nightly', 'STAGE=plain', 'ONLY=[b] x*', 'AFRESH=1'), 2, ['b'], 'Error 1', '0 passed, 1 failed')


def interop(p: Project) -> None:
    """interop continues with the test that failed, and a run with fewer programs does not count for it"""
    p.set('geth.skips')
    p.expect(p.nightly('interop', INTEROP_PROGRAMS='ollama'), 0, ['geth', 'ollama'], '1 passed, 0 failed')
    p.unset('geth.skips')
    p.set('ollama.fails', 2)
    p.expect(p.nightly('interop'), 1, ['geth', 'ollama'], '1 passed, 1 failed')
    p.expect(p.nightly('interop'), 0, ['ollama'], '2 passed, 0 failed', 'ollama failed once')


def mistakes(p: Project) -> None:
    """a wrong stage, number or pattern is said, and is no pass"""
    p.expect(p.nightly('asam'), 2, [], 'repeat', 'no stage asam')
    p.expect(p.nightly('--minutes 0'), 2, [], "invalid minutes value: '0'")
    p.expect(p.nightly('repeat', REPEAT_RUNS='10k'), 2, [], 'REPEAT_RUNS=10k: give a whole number above 0')
    p.expect(p.nightly('plain --only d'), 1, [], '0 passed, 0 failed', 'no test or target of these stages is called d')


def unsanitized(p: Project) -> None:
    """a sanitizer's stage refuses a build directory that was configured without it"""
    p.expect(p.start('tools/build', 'build-tsan'), 0, [], 'no work to do.')
    p.expect(p.nightly('tsan'), 1, [], 'delete that directory and try again', '-Db_sanitize=thread')
    shutil.rmtree(p.root / 'build-tsan')
    p.expect(p.nightly('tsan'), 0, ['a', 'b', 'c'], '3 passed, 0 failed')


def unfinished(p: Project) -> None:
    """a test without a result fails, and is named"""
    p.set('b.ends_meson')
    p.expect(p.start('tools/run-tests', '--jobs=1'), 1, ['a', 'b'], ' failed', '--- b: ERROR\n    it did not finish', '--- c: ERROR')


def by_cost(p: Project) -> None:
    """the table decides where a test runs, a ruling overrides it, and a bad row is named"""
    def listed(stage: str) -> list[str]:
        return subprocess.check_output(['tools/run-tests', '--list', stage], cwd=p.root, env=ENV, text=True, stderr=subprocess.DEVNULL).split()

    p.costs('a 0.1 0.1\nb 3 3\nc 99 99\n')
    assert list(map(listed, ('quick', 'sanitized', 'ci', 'slow'))) == [['a'], ['a'], ['b'], ['c']]
    p.costs('a 0.1 0.1 slow: it needs a tool\nb 0.1 60\nc 99 99 ci: it guards a promise\n')
    assert list(map(listed, ('quick', 'sanitized', 'ci', 'slow'))) == [[], ['b'], ['c'], ['a']]
    p.costs('a 0.1 0.1 never: why not\n')
    p.expect(p.start('tools/run-tests'), 1, [], '`slow: REASON`', 'costs.txt:1: ')


def measuring(p: Project) -> None:
    """tools/costs measures what has no figures, drops what is gone, and records no failed or skipped test"""
    p.costs('a 50 60 ci: it guards a promise\nb inf inf\ngone 1 1\n')
    p.set('c.skips')
    assert p.start('tools/costs').communicate()[0].endswith('these failed or were skipped: c\n')
    rows = [line.split() for line in (p.root / 'test/costs.txt').read_text().splitlines() if line[0] != '#']
    assert rows[0] == 'a 50.0 60.0 ci: it guards a promise'.split() and [row[0] for row in rows] == ['a', 'b'], rows
    assert float(rows[1][1]) < 50, rows
    assert p.start('tools/costs', 'a').wait() == 0
    assert re.search(r'(?m)^a +\d\.\d .* ci: it guards a promise$', (p.root / 'test/costs.txt').read_text())


def only_failed(p: Project) -> None:
    """`make test-failed` repeats what failed until it passes, and then has nothing to do"""
    p.set('b.fails', 1)
    p.expect(p.start('tools/run-tests', '--jobs=1'), 1, ['a', 'b', 'c'], '2 passed, 1 failed', '`make test-failed` repeats')
    p.set('b.fails', 2)
    p.expect(p.start('tools/run-tests', '--only', 'a'), 0, ['a'], '1 passed, 0 failed')
    p.expect(p.start('make', 'test-failed'), 2, ['b'], 'Error 1', '0 passed, 1 failed')
    p.expect(p.start('make', 'test-failed'), 0, ['b'], '1 passed, 0 failed')
    p.expect(p.start('make', 'test-failed'), 0, [], 'no test has failed in its last run')


def ci(p: Project) -> None:
    """CI stops after a mistake of lint, adds up its stages, and fails on an empty stage or a skip; a variable shrinks no test"""
    def run() -> subprocess.Popen[str]:
        return p.start('.ci/run', SIM_SEEDS='1')

    p.costs('a 1 1\nb 3 3\nc 99 99\n')
    p.expect(run(), 2, [], '0 passed, 1 failed', 'the stage has no tests')
    subprocess.run(['meson', 'configure', 'build', '-Dci=true'], cwd=p.root, env=ENV, check=True, capture_output=True)
    p.set('lint.fails', 1)
    p.expect(run(), 2, ['lint 24'], '0 passed, 1 failed', 'lint broke')
    p.expect(run(), 0, ['lint 24', 'a', 'b'], '3 passed, 0 failed')
    p.set('b.skips')
    p.expect(run(), 2, ['lint 24', 'a', 'b'], '2 passed, 1 failed', 'it skipped a case that must run: b: skipped, a tool is missing')
    p.expect(p.start('tools/run-tests', '--failed'), 1, ['b'], '0 passed, 1 failed', 'it skipped a case that must run')


with tempfile.TemporaryDirectory(prefix='coalition-nightly-') as home:
    project = Project(Path(home))
    sys.exit(1 if play([budget, ctrl_c, failure, afresh, too_long, long_runs, shards, fuzzers, repeat, make, interop, mistakes, unsanitized,
                        unfinished, by_cost, measuring, only_failed, ci], project, between=project.reset) else 0)
