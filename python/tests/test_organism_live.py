"""Organisms in Python as programs: real members, `check organism`, the manual's listings and the examples."""
import contextlib
import json
import os
import platform
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from committee import MYPY, PATIENCE, until
import program
from tap import free_ports

from coalition import Agent, MosaikError, Refused, library, lookup, new_key, peer_of, read_key
from coalition.market import Market

ROOT = Path(program.ROOT)
STOCK = program.PROGRAM
PAGE = (ROOT / 'docs/reference/python-organisms.md').read_text()
LISTINGS = {name: next(text for text in re.findall(r'```python\n(.*?)```', PAGE, re.S) if mark in text)
            for name, mark in (('poll', 'class Poll('), ('sensor', 'class Sensor('), ('peak', 'class Peak('), ('test_poll', 'Replica(Poll)'))}
POLL_TOML, = re.findall(r'```toml\n(.*?)```', PAGE, re.S)


def setUpModule():
    """Dozens of interpreters start, so they share a copy of the package that keeps its bytecode."""
    site = unittest.enterModuleContext(tempfile.TemporaryDirectory())
    shutil.copytree(ROOT / 'python/coalition', Path(site, 'coalition'))
    os.environ.pop('PYTHONDONTWRITEBYTECODE', None)
    os.environ.update(PYTHONPATH=site, MOSAIK_LIBRARY=library._c._name)


class Project(unittest.TestCase):
    def setUp(self):
        self.dir = Path(self.enterContext(tempfile.TemporaryDirectory(prefix='an organism ')))
        self.enterContext(contextlib.chdir(self.dir))
        for name, text in LISTINGS.items():
            self.script(name, text)
            Path(f'{name}.toml').write_text('trust = "all"\n' + POLL_TOML.replace('poll', name))

    def script(self, name, text):
        Path(f'{name}.py').write_text(f'#!{sys.executable}\n{text}')
        Path(f'{name}.py').chmod(0o755)

    def poll_with(self, line, head=''):
        """The manual's poll, with one more line at the end of its command."""
        return head + LISTINGS['poll'].replace('        return ', f'        {line}\n        return ')

    def run_command(self, *words, status=0, **options):
        ran = subprocess.run(words, capture_output=True, text=True, timeout=4 * PATIENCE, **options)
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        return ran.stdout + (ran.stderr if status else '')

    def start(self, script, file, *more):
        program.use_program(str(self.dir / script))
        self.addCleanup(program.use_program, STOCK)
        up = program.Up(self.dir, file, more, name='run')
        self.addCleanup(up.stop)
        return up

    def up(self, *words):
        return self.enterContext(self.start(*words))

    def bind(self, up, role=None, key=None):
        return self.enterContext(Agent(key=key)).bind_file(up.dir, role).wait(PATIENCE)

    def wait_for_entry(self, bond, name, key, value):
        with bond.open(name, PATIENCE) as entries:
            until(lambda: entries.get(key) == value, f'{name}[{key}] to be {value}', lambda: bond.agent.run(0.05))

    def wait_for_log(self, up, pattern):
        until(lambda: any(re.search(pattern, log) for _, log in up.logs()), f'"{pattern}" in a log')


class Mistakes(Project):
    @contextlib.contextmanager
    def printing_up(self, *words):
        """Runs `up` as a person does. Yields a function that waits for a text in its output."""
        with tempfile.NamedTemporaryFile() as out, subprocess.Popen([STOCK, 'up', *words], stdout=out, stderr=out) as process:
            def expect(text):
                until(lambda: text in Path(out.name).read_text(), f'`up` to print "{text}"')
            try:
                expect('Ctrl-C stops it')
                yield expect
            finally:
                process.terminate()

    def test_a_script_without_main_fails(self):
        self.script('poll', LISTINGS['poll'].replace('Poll.main()', 'pass'))
        self.assertIn('call Poll.main()', self.run_command(STOCK, 'check', 'organism', 'poll.toml', '--program', 'poll.py', status=2))

    def test_a_script_that_only_imports_the_organism_fails(self):
        Path('test_poll.py').write_text('from poll import Poll\n')
        self.assertIn('name the file that calls Poll.main()',
                      self.run_command(STOCK, 'check', 'organism', 'poll.toml', '--program', 'test_poll.py', status=2))

    def test_a_script_without_an_organism_is_reported(self):
        def run(text, *words):
            Path('other.py').write_text(text)
            return subprocess.run([STOCK, *words, '--program', 'other.py'], capture_output=True, text=True, timeout=4 * PATIENCE)

        for text, status in ('', 0), ('from coalition import Agent\n', 0), ('from coalition.organism import Organism\n', 2):
            for words in ('check', 'organism', 'poll.toml'), ('call', 'poll.toml', 'poll', 'vote'):
                ran = run(text, *words)
                self.assertEqual(ran.returncode, status)
                self.assertIn('subclass of coalition.organism.Organism', ran.stderr)
        for wrapper in ('from poll import Poll\nPoll.main()\n', 'import runpy\nrunpy.run_path("poll.py", run_name="__main__")\n',
                        'import os, sys\nos.execl(sys.executable, sys.executable, "poll.py", *sys.argv[1:])\n'):
            ran = run(wrapper, 'services')
            self.assertIn('poll', ran.stdout)
            self.assertEqual((ran.returncode, ran.stderr), (0, ''))

    def test_up_explains_exceptions_and_edits(self):
        words = 'poll.toml', '--dir', 'run', '--program', 'poll.py'
        self.script('poll', self.poll_with('1 // 0'))
        with self.printing_up(*words) as expect:
            self.run_command(STOCK, 'call', 'run', 'vote', '{"option": "tea"}', status=1)
            expect('warning: the rule Vote failed: ZeroDivisionError')
        with self.printing_up(*words) as expect:
            expect('If you changed a rule')
        self.script('poll', LISTINGS['poll'].replace('u64', 'u32'))
        said = self.run_command(STOCK, 'up', *words, status=3)
        self.assertIn('its types or commands have changed', said)
        self.assertIn('cannot open the data in run', said)

    def test_up_refuses_an_edit_that_would_change_a_certified_result(self):
        words = 'poll.toml', '--dir', 'run', '--program', 'poll.py'
        with self.printing_up(*words):
            self.run_command(STOCK, 'call', 'run', 'vote', '{"option": "tea"}')
        self.script('poll', LISTINGS['poll'].replace(' + 1', ' + 2'))
        said = self.run_command(STOCK, 'up', *words, status=3)
        self.assertRegex(said, r'entry \d+ \(rule Vote\) gives another result than this member has signed: '
                               r'start the program that ran before \(code [0-9a-f]{16}, Python 3\.')
        self.assertIn('use another --dir', said)
        self.assertNotIn('Ctrl-C stops it', said)
        self.assertRegex(self.run_command(STOCK, 'doctor', 'run', status=1), r'has stopped: entry \d+ \(rule Vote\)')
        self.script('poll', LISTINGS['poll'])
        with self.printing_up(*words):
            self.assertEqual(self.run_command(STOCK, 'get', 'run', '--map', 'votes', 'tea'), '1\n')

    def test_up_refuses_code_that_is_older_than_its_data(self):
        words = 'poll.toml', '--dir', 'run', '--program', 'poll.py'
        self.script('poll', LISTINGS['poll'].replace('(Organism)', '(Organism, revision=1)'))
        with self.printing_up(*words):
            self.run_command(STOCK, 'call', 'run', 'vote', '{"option": "tea"}')
        self.script('poll', LISTINGS['poll'])
        said = self.run_command(STOCK, 'up', *words, status=3)
        self.assertIn('has a later revision than this program', said)
        self.assertIn('knows revisions up to 0', ' '.join(self.run_command(STOCK, 'doctor', 'run', status=1).split()))

    def test_up_explains_missing_addresses(self):
        peer = peer_of(new_key())
        self.run_command(STOCK, 'compose', 'market', 'm', 'ranks=poll.toml', '--operator', peer, '-o', 'm.toml', '--program', 'poll.py',
                         '--set', 'clearing="pool"', '--set', 'sealed=false')
        self.assertIn('has no addresses', self.run_command(STOCK, 'up', 'm.toml', '--peers', 'm.toml', status=2))
        with self.printing_up('m.toml') as expect:
            expect('Give its handshake with --peers')
        Path('other.toml').write_text(f'schema_version = 1\ninstance_name = "other"\npeers = ["{peer}@127.0.0.1:1"]\n')
        with self.printing_up('m.toml', '--peers', 'other.toml') as expect:
            expect('--peers applies only to a new directory')


class Tools(Project):
    def check(self, line, head=''):
        self.script('poll', self.poll_with(line, head))
        return self.run_command('./poll.py', 'check', 'organism', 'poll.toml', '--count', '30', status=1)

    def test_a_rule_that_reads_the_clock_fails_the_check(self):
        self.assertRegex(self.check('self.votes["day"] = date.today().year', 'from datetime import date\n'), r'(?s)Vote.*replicas differ')

    def test_a_rule_that_depends_on_set_order_fails_the_check(self):
        self.assertRegex(self.check('self.votes["".join(set("abcdefgh"))] = 1'), r'(?s)Vote.*replicas differ')

    def test_state_in_a_module_fails_the_check(self):
        self.assertRegex(self.check('self.votes["n"] = next(N)', 'import itertools\nN = itertools.count()\n'), r'(?s)Vote.*replicas differ')

    def test_the_example_has_the_state_hash_of_the_one_in_c(self):
        words = 'check', 'organism', ROOT / 'examples/counter.toml', '--seed', '1', '--count', '100'
        python, c = (re.findall(r'state hash \w{64}', self.run_command(*start, *words))[0]
                     for start in ([sys.executable, ROOT / 'examples/counter.py'], [os.environ['COUNTER']]))
        self.assertEqual(python, c)

    def test_a_module_of_a_package_starts_itself_again(self):
        Path('pack').mkdir()
        shutil.move('poll.py', 'pack')
        Path('pack/__main__.py').write_text('from .poll import Poll\nPoll.main()')
        self.run_command(sys.executable, '-m', 'pack', 'check', 'organism', 'poll.toml', '--count', '5')
        self.assertIn('without -O', self.run_command(sys.executable, '-O', '-m', 'pack', status=1))

    def test_ctrl_c_ends_a_command_that_is_inside_a_rule(self):
        os.mkfifo('inside')
        inside = os.open('inside', os.O_RDONLY | os.O_NONBLOCK)
        self.addCleanup(os.close, inside)
        self.script('poll', self.poll_with(f'open("inside", "wb", 0).write(b"x"); time.sleep({2 * PATIENCE})', 'import time\n'))
        with subprocess.Popen(['./poll.py', 'check', 'organism', 'poll.toml'], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              process_group=0, preexec_fn=lambda: signal.signal(signal.SIGINT, signal.SIG_DFL)) as check:
            self.assertTrue(select.select([inside], [], [], PATIENCE)[0])
            os.killpg(check.pid, signal.SIGINT)
            self.assertNotIn(b'KeyboardInterrupt', check.communicate(timeout=PATIENCE)[0])
        self.assertEqual(check.returncode, -signal.SIGINT)

    def new_project(self, name, status=0):
        return self.run_command(STOCK, 'new', 'organism', name, '--lang', 'python', status=status,
                                env={**os.environ, 'HOME': str(self.dir)})

    def test_a_new_project_and_the_manual_pass_their_tests(self):
        self.new_project('vote-board')
        self.assertIn('state hash', self.run_command(sys.executable, '-m', 'unittest', cwd='vote-board'))
        self.run_command('./test_poll.py')
        for name in 'queue', 'threading', 'lambda', 'coalition', 'stream':
            self.assertIn('cannot be named', self.new_project(name, status=2))

    @unittest.skipUnless(MYPY.exists(), 'mypy is not installed (make lint)')
    def test_mypy_accepts_an_author_s_code_and_finds_its_mistakes(self):
        self.new_project('vote-board')
        self.script('wrong', self.poll_with('self.votes[option] = "1"\n        Replica(Poll).client().vote(1)',
                                            'from coalition.organism import Replica\n'))
        said = self.run_command(MYPY, '--strict', '--cache-dir', os.devnull, *Path().glob('**/*.py'), status=1,
                                env={**os.environ, 'LD_PRELOAD': ''})
        self.assertEqual(re.findall(r'^(\S+):\d+: error', said, re.M), ['wrong.py'] * 2, said)


SECOND_REVISION = '''
    voters: Annotated[Map[str, u64], Since(1)]

    def on_upgrade(self) -> None:
        self.voters['before'] = len(self.ballots)

    @command(since=1)
    def close(self, option: str) -> None:
        self.set_timer(option, self.time_ms + 1)

    def on_timer(self, name: str) -> None:
        del self.votes[name]

if __name__'''


class Members(Project):
    def test_refusals_exceptions_a_halt_and_an_upgrade(self):
        marker = self.dir / 'marker'  # lets an error hit one member alone
        first = self.poll_with(f'option[0]\n        if option == "halt" and "poll-2" in str(sys.argv): open("{marker}").close()',
                               'import sys\nfrom typing import Annotated\nfrom coalition.organism import Since\n')
        self.script('poll', first)
        Path('poll.toml').write_text('trust = "majority"\n' + POLL_TOML)
        up = self.up('poll.py', 'poll.toml')
        ann = self.bind(up)
        self.assertRaisesRegex(Refused, 'failed', ann.call, 'vote', option='')
        self.wait_for_log(up, r'IndexError.*\(poll\.py:\d+\)')
        self.assertEqual(ann.call('vote', option='tea'), 1)
        self.assertRaisesRegex(Refused, 'already voted', ann.call, 'vote', option='tea')
        self.assertEqual(lookup(ann, ann.surface('ballots'), ann.agent.peer), 'tea')

        self.assertEqual(self.bind(up).call('vote', option='halt'), 1)
        self.wait_for_log(up, 'FileNotFoundError')
        marker.touch()
        self.assertFalse(up.ended)
        self.assertEqual(up.stop(), 0)

        self.script('poll', first.replace('(Organism)', '(Organism, revision=1)').replace('\nif __name__', SECOND_REVISION))
        up = self.up('poll.py', 'poll.toml')
        ben = self.bind(up)
        self.wait_for_entry(ben, 'voters', 'before', 2)  # a revision needs every member
        self.assertEqual(ben.call('vote', option='tea'), 2)
        ben.call('close', option='tea')
        self.wait_for_entry(ben, 'votes', 'tea', None)
        self.assertEqual(up.stop(), 0)
        self.run_command('./poll.py', 'replay', up.dir)

    def test_a_reader_makes_a_dict_of_a_map_with_struct_keys(self):
        self.script('pairs', '''from dataclasses import dataclass
from coalition.organism import Map, Organism, u64

@dataclass(frozen=True)
class Pair:
    owner: str
    spenders: tuple[str, ...]

class Pairs(Organism):
    limits: Map[Pair, u64]

    def on_start(self) -> None:
        self.limits[Pair('ann', ('bob',))] = 7
        assert dict(self.limits) == {Pair('ann', ('bob',)): 7}

Pairs.main()
''')
        Path('pairs.toml').write_text(POLL_TOML.replace('poll', 'pairs'))
        bond, key = self.bind(self.up('pairs.py', 'pairs.toml')), {'owner': 'ann', 'spenders': ['bob']}
        with bond.open('limits', PATIENCE) as limits:
            until(lambda: key in limits, 'the entry', lambda: bond.agent.run(0.05))
            copy = dict(limits)
            self.assertEqual(list(copy.items()), [(key, 7)])
            self.assertEqual([copy[again] for again in limits], [7])

    def test_members_with_other_code_are_named_and_can_be_corrected(self):
        def restart(*members):
            up.kill([f'poll-{n}' for n in members])
            self.run_command(STOCK, 'committee', up.dir, '--wait', '--timeout', str(int(PATIENCE)))

        def report():
            ran = subprocess.run([STOCK, 'status', up.dir, '--json'], capture_output=True, text=True)
            return ran.returncode == 1 and json.loads(ran.stdout)['spanned'][0].get('results_differ')

        Path('poll.toml').write_text('trust = "majority"\n' + POLL_TOML)
        up = self.up('poll.py', 'poll.toml')
        self.script('poll', LISTINGS['poll'].replace(' + 1', ' + 2'))
        restart(3, 4)
        vote = STOCK, 'call', up.dir, 'vote', '{"option": "tea"}', '--timeout', '2'
        until(lambda: subprocess.run(vote, capture_output=True).returncode != 0 and report(), 'status to report the split')
        members = report()['members']
        self.assertEqual(len({m['code']['hash'] for m in members}), 2)
        self.assertEqual({m['code']['runtime'] for m in members}, {f'Python {platform.python_version()}'})
        for command in 'status', 'doctor':
            said = self.run_command(STOCK, command, up.dir, status=1)
            self.assertRegex(said, r"results differ at entry \d+ \(rule Vote\)")
            self.assertNotRegex(said, 'start the others|two histories')
            for m in members:
                self.assertIn(m['code']['hash'], said)
        self.assertFalse([log for _, log in up.logs() if 'conflict' in log])

        self.script('poll', LISTINGS['poll'])
        restart(3, 4)
        self.assertGreater(self.bind(up).call('vote', option='tea'), 1)
        self.run_command(STOCK, 'status', up.dir)

    def test_a_host_runs_a_bare_script_and_is_told_of_mistakes(self):
        os.environ['PATH'] = f'{Path(sys.executable).parent}:{(path := os.environ["PATH"])}'
        self.addCleanup(os.environ.update, PATH=path)
        Path('a.host').write_text(self.run_command(STOCK, 'host', 'init', f'127.0.0.1:{free_ports(1)}', '--dir', 'node'))
        self.run_command(STOCK, 'key', 'new', 'a.key')
        compose = STOCK, 'compose', 'organism', 'poll', 'poll.py', '--key', 'a.key', '--hosts', 'a.host', '-o', 'ours.toml'
        self.assertIn('takes no further keys', self.run_command(*compose, '--set', 'limit = 1', status=2))
        Path('bin').mkdir()
        Path('bin/python3').write_text(f'#!/bin/sh\nexec "{sys.executable}" -ES "$@"\n')
        Path('bin/python3').chmod(0o755)
        bare = {**os.environ, 'PATH': str(self.dir / 'bin'), 'VIRTUAL_ENV': str(self.dir)}
        self.assertIn('lacks the package', self.run_command(*compose, status=1, env=bare))
        self.run_command(*compose)

        start = STOCK, 'host', 'start', '--no-systemd', '--wait'
        self.addCleanup(subprocess.run, [STOCK, 'host', 'stop', self.dir / 'node'], capture_output=True)
        self.assertIn('program defines sensor', self.run_command(*start, 'ours.toml', '--dir', 'node', '--program', 'sensor.py', status=2))
        said = self.run_command(*start, 'ours.toml', '--dir', 'node', '--program', 'poll.py')
        code = json.loads(self.run_command(STOCK, 'status', 'node', '--json'))['nodes'][0]['code']['hash']
        self.assertIn(f'{code}  program', said)
        Path('poll.py').rename('moved.py')
        self.run_command(STOCK, 'doctor', 'node')
        Path('node/programs').rename('deleted')
        for words, status in (('doctor', 'node'), 1), (('host', 'agree', 'node'), 2):
            self.assertIn('host start node --program NEW', self.run_command(STOCK, *words, status=status))
        self.run_command(*start, 'node', '--program', 'moved.py')
        self.run_command(STOCK, 'doctor', 'node')

    def test_health_after_a_rotation_needs_no_program(self):
        up = self.up('poll.py', 'poll.toml')
        old, new = Path(up.dir, 'poll.toml'), Path(up.dir, 'poll-2.toml')
        new.write_text('acl = [{ require = "readers" }]\n' + re.sub(r'(?m)^(acl |# neutral-form).*\n', '', old.read_text()))
        self.run_command('./poll.py', 'rotate', old, new, '--key', up.key, '-o', Path(up.dir, 'releases/one'), '--window', '0', '--empty', '--yes')
        for target in up.dir, Path(up.dir, 'poll-1'):
            spanned = json.loads(self.run_command(STOCK, 'status', target, '--json'))['spanned']
            self.assertEqual([bool(s.get('retired') or s.get('retiring')) for s in spanned], [False])
        self.assertIn('every committee is healthy', self.run_command(STOCK, 'doctor', up.dir))

    def test_a_composite_observes_what_a_driver_reports(self):
        def stable_id(name):
            return json.loads(self.run_command('./peak.py', 'organism', f'{name}.toml', '--json'))['stable_id']
        reading = self.dir / 'reading'
        Path('sensor.settings.toml').write_text(f'path = "{reading}"\n')
        sensor_id = stable_id('sensor')
        with open('peak.toml', 'a') as file:
            file.write(f'members = [{{ stable_id = "{sensor_id}", operator = "{peer_of(new_key())}", role = "sensor" }}]\n'
                       f'[[span.organism]]\nrole = "sensor"\nstable_id = "{sensor_id}"\n')
        Path('both.toml').write_text('schema_version = 1\ninstance_name = "both"\n' + ''.join(
            f'[[organism]]\nrole = "{name}"\nstable_id = "{stable_id(name)}"\n' for name in ('sensor', 'peak')))
        up = self.up('peak.py', 'both.toml', '--with=sensor.toml', '--with=peak.toml')
        sensor, peak = self.bind(up, 'sensor'), self.bind(up, 'peak')
        self.wait_for_log(up, r'FileNotFoundError.*\(sensor\.py:\d+\)')  # the driver is then started again
        for value in -3, 70:
            reading.write_text(str(value))
            self.wait_for_entry(peak, 'peaks', sensor_id, value)
        self.assertEqual(sensor.call('last'), 70)
        self.assertRaisesRegex(Refused, 'only a driver', sensor.call, 'report', value=1)

    def test_the_built_in_market_admits_and_pays_by_an_author_s_reputation(self):
        shutil.copytree(ROOT / 'examples/reviews', self.dir, dirs_exist_ok=True)
        self.script('reviews', Path('reviews.py').read_text())
        up = self.start('reviews.py', 'coalition.toml', '--with=reviews.toml', '--with=market.toml')
        up.wait(lambda: up.members, 'a member to start')
        self.run_command(STOCK, 'key', 'new', 'ann.key')
        steps, = re.findall(r'```sh\n(.*?)```', Path('README.md').read_text(), re.S)
        env = {**os.environ, 'PATH': os.pathsep.join([os.path.dirname(STOCK), os.environ['PATH']])}
        until(lambda: subprocess.run(['sh', '-ec', steps], env=env, capture_output=True).returncode == 0, "the README's reviews")
        self.enterContext(up)
        operator, good, fair, poor = read_key(up.key), read_key('ann.key'), new_key(), new_key()
        reviews = self.bind(up, 'reviews', read_key('run/reviews.operator.key'))
        for key, stars in (fair, 3), (poor, 2):
            reviews.call('review', subject=peer_of(key), stars=stars)

        def post(key, seconds=1):
            with Agent(key=key) as agent:
                try:
                    return Market(agent.bind_file(up.dir, 'market'), PATIENCE).post(seconds)
                except MosaikError as e:
                    return f'refused: {e}'
        until(lambda: 'refused' not in post(fair), 'the market to admit a score of 0.6')
        until(lambda: re.search('refused.*(4000|0.4)', post(poor)), 'the market to refuse a score of 0.4')
        markets = [Market(self.bind(up, 'market', key), PATIENCE) for key in (good, fair)]
        for seconds in 2, 10, PATIENCE:  # on a slow machine the lot may close before the bids arrive
            with contextlib.suppress(Refused):
                lot = post(operator, seconds)
                bids = [market.bid(lot, [(0, 1000)]) for market in markets]
                break
        self.assertEqual([bid.wait(2 * PATIENCE)['pays'] for bid in bids], [1100, 900])  # by 2.2 against 1.8
