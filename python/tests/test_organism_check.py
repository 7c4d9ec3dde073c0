"""Mistakes that an author learns of before deploying: `check organism`, changed layouts, and a `start` that fails."""
import json
import os
import platform
import re
import shutil
import signal
import subprocess
import sys
import unittest
from pathlib import Path
from unittest import mock

from committee import PATIENCE, until
from test_organism_live import POLL_TOML, STOCK, Project, setUpModule  # noqa: F401

OWN = '%d.%d' % sys.version_info[:2]
HEAD = '''import json, sys
from dataclasses import dataclass
from enum import Enum
from typing import Annotated, Optional, Union
from coalition.organism import *
'''


class Demo(Project):
    def define(self, source):
        self.script('demo', f'{HEAD}{source}\nDemo.main()\n')
        Path('demo.toml').write_text(POLL_TOML.replace('poll', 'demo'))

    def check(self, *words, status=0, **options):
        ran = subprocess.run(['./demo.py', 'check', 'organism', 'demo.toml', *words], capture_output=True, text=True,
                             timeout=4 * PATIENCE, **options)
        self.assertEqual(ran.returncode, status, ran.stdout + ran.stderr)
        if status != 0:
            return ran.stdout + ran.stderr
        if '--json' in words:
            return ran.stdout
        self.assertRegex(ran.stdout, r'\A7 replicas agree .*\na snapshot restores at every step\n(.+\n)*state hash \w{64}\n\Z')
        return ran.stdout + ran.stderr


class Inputs(Demo):
    def finds(self, source, cause, *lines, repeat=True):
        """The report must end with samples that match `lines`, and that fail again."""
        self.define(source)
        said = self.check('--count', '200', '--python', OWN, status=1)
        self.assertRegex(said, cause)
        samples = said.partition('--commands FILE`:\n')[2]
        self.assertRegex(samples, r'\A' + ''.join(rf'  (\w+ )?{line}\n' for line in lines) + r'\Z', said)
        if repeat:
            Path('samples').write_text(samples)
            self.assertRegex(self.check('--count', '0', '--commands', 'samples', status=1), cause)

    def test_nested_json_in_a_command(self):
        self.finds('''
class Demo(Organism):
    notes: Map[str, str]

    @command
    def note(self, text: str) -> None:
        try:
            json.loads(text)
        except ValueError:
            raise Refusal('invalid')
''', 'the rule Note .*(RecursionError|stack)', r'\{"Note":\{"text":"\["\*65536\}\}')

    def test_a_size_that_the_caller_gives(self):
        self.finds('''
class Demo(Organism):
    sizes: Map[str, u64]

    @command
    def make(self, n: u64) -> None:
        if n % 1000 or n > 10**9:
            raise Refusal('whole thousands, up to a billion')
        self.sizes['n'] = len([0] * n)
''', 'the rule Make .*(MiB of memory|MemoryError)', r'\{"Make":\{"n":1000000000\}\}', repeat=False)

    def test_a_query_that_never_ends_for_a_long_list(self):
        self.finds('''
class Demo(Organism):
    unused: Map[str, u64]

    @query
    def pairs(self, items: tuple[u8, ...]) -> u64:
        return sum(a < b for a in items for b in items)
''', 'the rule Pairs did not return within 2 s', r'\{"Pairs":\{"items":\[1\]\*65536\}\}', repeat=False)

    def test_an_upgrade_that_fails_on_a_stored_value(self):
        self.finds('''
class Demo(Organism, revision=1):
    names: Map[u64, str]
    ids: Annotated[Map[str, u64], Since(1)]

    @command
    def add(self, name: str) -> None:
        if not self.from_operator:
            raise Refusal('only the operator')
        self.names[len(self.names)] = name

    def on_upgrade(self) -> None:
        for id, name in self.names.items():
            self.ids[name] = id
''', r'the rule upgrade failed: size: a key.*; it was reading names\[0\]', 'revision 0', r'\{"Add":\{"name":"a"\*65536\}\}', 'revision 1')

    def test_a_field_and_a_variant_are_tried_from_their_revision_on(self):
        self.finds('''
@dataclass(frozen=True)
class Old:
    n: u8

@dataclass(frozen=True)
class New:
    n: u8

class Demo(Organism, revision=1):
    memos: Map[u8, str]

    @command
    def note(self, kind: Union[Old, Annotated[New, AddedIn(1)]], memo: Annotated[Optional[str], AddedIn(1)] = None) -> None:
        if isinstance(kind, New) and memo:
            self.memos[kind.n] = memo + '!'
''', 'the rule Note failed', 'revision 0', 'revision 1', r'\{"Note":\{"kind":\{"New":\{"n":\d+\}\},"memo":"a"\*65536\}\}')
        steps = self.check('--count', '40', '--verbose', '--python', OWN, status=1).partition('the upgrade to revision 1')[0]
        self.assertIn('"memo":null', steps)
        self.assertNotRegex(steps, 'New|"memo":"|refused')

    def test_since_where_it_has_no_effect_is_a_warning(self):
        self.define('''
@dataclass(frozen=True)
class Account:
    memo: Annotated[Optional[str], Since(1)] = None

@dataclass(frozen=True)
class Content:
    fee: Annotated[u64, Since(1)] = 0

class Demo(Organism, revision=1):
    content: Content
    accounts: Annotated[Map[str, tuple[Account, ...]], Since(1)]

    @command
    def touch(self, account: Account, note: Optional[Annotated[str, Since(1)]] = None) -> None:
        pass
''')
        said = self.check('--count', '10', '--python', OWN)
        self.assertEqual(re.findall(r'warning: (.*): Since\(1\) has no effect.*AddedIn\(1\)', said), ['Account.memo', 'Demo.touch: note'])

    def test_a_timer_that_fails_on_an_observed_value(self):
        self.finds('''
class Demo(Organism):
    last: Map[str, bytes]

    @observe('feed', 'blobs')
    def blob(self, key: u8, value: bytes) -> None:
        self.last['blob'] = value
        self.set_timer('blob', self.time_ms + 1000)

    def on_timer(self, name: str) -> None:
        self.last[name].decode()
''', 'the rule timer failed: UnicodeDecodeError', r'observe feed blobs \{"key":\d+,"value":"80"\}', r'wait \d+ms')

    def test_a_start_that_refuses_ends_the_check_and_up(self):
        self.define('''
class Demo(Organism):
    unused: Map[str, u64]

    def on_start(self) -> None:
        raise Refusal('the limit is zero')
''')
        self.assertIn('the rule start failed: the limit is zero', self.check(status=1))
        said = self.run_command('./demo.py', 'up', 'demo.toml', '--dir', 'run', status=1)
        self.assertIn('the rule start failed: the limit is zero; fix that rule', said)
        self.assertNotRegex(said, '(?m)^ready')


COLORS = '''
class Color(str, Enum):
    RED = 'red'

class Demo(Organism):
    seen: Map[str, u64]

    @command
    def add(self, color: Color) -> None:
        self.seen[%s] = 1
'''


class Versions(Demo):
    def test_an_installed_version_that_is_too_old_is_named_and_not_run(self):
        Path('bin').mkdir()
        Path('bin/python3.14').write_text('#!/bin/sh\necho cpython 3.14.99 True\n')
        Path('bin/python3.14').chmod(0o755)
        self.define(COLORS % 'color.value')
        with mock.patch.dict(os.environ, PATH=f'{Path("bin").resolve()}:{os.environ["PATH"]}'):
            python = json.loads(self.check('--count', '5', '--json'))['python']
        self.assertEqual(python['ran'][0], platform.python_version())
        reasons = {entry['version']: entry['reason'] for entry in python['not_run']}
        self.assertEqual(reasons['3.14.99'], 'the package needs 3.15 or later')

    def test_a_chosen_interpreter_needs_no_package_and_must_agree(self):
        Path('bare').write_text(f'#!/bin/sh\nunset PYTHONPATH MOSAIK_LIBRARY\nexec "{sys.executable}" -S "$@"\n')
        Path('bare').chmod(0o755)
        self.define(COLORS % 'str(sys.flags.no_site)')
        self.assertIn('gives another result', self.check('--count', '5', '--python', './bare', status=1))
        self.assertIn('no such Python was found', self.check('--python', '3.999', status=2))
        self.define('assert not sys.flags.no_site, "it needs site"\n' + COLORS % 'color.value')
        self.assertRegex(self.check('--count', '0', '--python', './bare', status=1), 'does not start under Python .*it needs site')
        self.assertIn('only for organisms written in Python', self.run_command(
            os.environ['COUNTER'], 'check', 'organism', Path(__file__).parents[2] / 'examples/counter.toml', '--python', OWN, status=2))


BANK = '''
@dataclass(frozen=True)
class Account:
    balance: u64

class Demo(Organism, revision=1):
    accounts: Map[str, Account]
    later: Annotated[Map[str, u64], Since(1)]

    @command
    def pay(self, name: str, amount: u64) -> None:
        self.accounts[name] = Account(amount)

    @query
    def count(self) -> u32:
        return len(self.accounts)
'''
SECOND = BANK.replace('revision=1', 'revision=2').replace('\n\n    @command', '\n    third: Annotated[Map[str, %s], Since(2)]\n\n    @command')


class Layouts(Demo):
    def serve(self, revision):
        """Runs the members until they have certified a command, and returns their logs."""
        with self.start('demo.py', 'demo.toml') as up:
            status = STOCK, 'status', up.dir, '--json'
            until(lambda: f'"in_force":{revision}' in subprocess.run(status, capture_output=True, text=True).stdout, 'the revision')
            self.bind(up).call('pay', name='ann', amount=1)
            self.run_command(STOCK, 'committee', up.dir, '--wait', '--timeout', str(int(PATIENCE)))
            doctor = subprocess.run([STOCK, 'doctor', Path(up.dir, 'local.toml')], capture_output=True, text=True).stdout
            self.assertIn('answers', doctor)
            self.assertNotIn('another build', doctor)
            return ''.join(log for _, log in up.logs())

    def test_members_and_the_check_name_what_has_changed(self):
        self.define(BANK)
        self.serve(1)
        self.run_command('./demo.py', 'handshake', 'run', '-o', 'site')
        handshake = json.loads(Path('site/handshake.json').read_text())
        del handshake['organisms'][0]['machine']['layouts']  # as 0.4.0 wrote it
        Path('old.json').write_text(json.dumps(handshake))
        quick = '--count', '0', '--python', OWN, '--against'

        retyped = BANK.replace('[Map[str, u64]', '[Map[str, str]')
        for source, change in ((retyped, 'in the map later, the value was u64, and is now str'),
                               (BANK.replace('amount: u64', 'amount: i64'), "in the command Pay, the input's field amount was u64"),
                               (BANK.replace('balance: u64', 'balance: u64\n    memo: Optional[str] = None'),
                                "in the map accounts, the value's field memo (?str) is new")):
            self.define(source)
            for earlier in 'run', 'site', 'old.json':
                self.assertIn(change, self.check(*quick, earlier, status=1))
        self.assertIn('mark it AddedIn(2)', self.run_command('./demo.py', 'up', 'demo.toml', '--dir', 'run', status=3))
        self.assertIn('it has no organism of the type demo', self.check(*quick, '.', status=2))

        self.define(retyped)
        self.assertIn('in the map later', self.run_command('./demo.py', 'replay', 'run', status=1))
        self.check(*quick, 'run', env={**os.environ, 'COALITION_ACCEPT_LAYOUTS': '1'})

        self.define(SECOND % 'u8')  # one member alone cannot put it in force, so it may still change
        with subprocess.Popen(['./demo.py', 'host', 'start', '--unsupervised', 'run/demo-1/node.toml'], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True) as node:
            self.assertTrue(any('following' in line for line in node.stdout))
            node.terminate()
        self.define((SECOND % 'str').replace('-> u32', '-> i64'))
        self.assertIn('compatible with old.json', self.check(*quick, 'old.json'))
        self.assertIn('in the query Count, the answer was u32, and is now i64', self.serve(2))
        self.define(SECOND % 'u8')
        self.assertIn('in the map third', self.check(*quick, 'run', status=1))

    def test_layouts_that_are_too_long_to_store_give_a_warning(self):
        fields = ''.join(f'    {"f" * 50}{i}: u8\n' for i in range(60))
        commands = ''.join(f'    @command\n    def put{i}(self, wide: Wide) -> None: ...\n' for i in range(80))
        source = f'@dataclass(frozen=True)\nclass Wide:\n{fields}\nclass Demo(Organism):\n    notes: Map[str, %s]\n{commands}'
        warning = r'layouts are too long to be stored \(2\d\d KiB, the limit is 256\).*--against HANDSHAKE'
        quick = '--count', '0', '--python', OWN
        self.define(source % 'str')
        self.assertRegex(self.check(*quick), warning)
        with self.start('demo.py', 'demo.toml') as up:
            self.wait_for_log(up, warning)
        self.run_command('./demo.py', 'handshake', 'run', '-o', 'site')
        self.define(source % 'u8')
        self.assertIn('in the map notes', self.check(*quick, '--against', 'site', status=1))

    def test_a_member_with_other_layouts_is_told_how_to_find_them(self):
        self.define(BANK)
        with self.start('demo.py', 'demo.toml') as up:
            up.signal('demo-1', signal.SIGSTOP)
            shutil.rmtree(Path(up.dir, 'demo-1/state'))
            self.define(BANK.replace('balance: u64', 'balance: str'))
            up.kill(['demo-1'])
            status = STOCK, 'status', up.dir, '--json'
            said = until(lambda: re.search('runs machine demo [^"]*', subprocess.run(status, capture_output=True, text=True).stdout), 'the refusal')
            self.assertIn('`check organism --against` names what differs', said[0])


if __name__ == '__main__':
    unittest.main()
