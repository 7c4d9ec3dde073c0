"""examples/agent.py against `coalition up`, whose path is in COALITION; examples/board.py."""
import os
import subprocess
import sys
import tempfile
import unittest

from program import ROOT, Up


class Quickstart(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        feed = '--with', f'{ROOT}/examples/price-feed.toml', '--source', f'price-feed.eur=exec:{ROOT}/examples/prices'
        up = Up(folder.name, more=feed, env={k: v for k, v in os.environ.items() if k != 'LD_PRELOAD'})
        self.state = self.enterContext(up).dir

    def agent(self, *arguments):
        environment = dict(os.environ, PYTHONPATH=os.path.join(ROOT, 'python'))
        return subprocess.run(
            [sys.executable, os.path.join(ROOT, 'examples/agent.py'),
             os.path.join(self.state, 'local.toml'), *arguments],
            capture_output=True, text=True, timeout=120, env=environment)

    def test_quickstart(self):
        for _ in range(10):  # cards are published one after the other
            ran = self.agent('--ticks', '5', '--step', '0')
            if ran.returncode == 0 and 'member  oracle' in ran.stdout:
                break
        self.assertEqual(ran.returncode, 0, ran.stderr)
        self.assertIn('member  oracle', ran.stdout)
        self.assertIn('act     watch', ran.stdout)
        self.assertIn('done    5 ticks; a busy feed', ran.stdout)
        self.assertIn('covers no keys', self.agent('--expect', ran.stdout.split()[1]).stderr)
        wrong = self.agent('--expect', 'ab' * 32)
        self.assertEqual(wrong.returncode, 1)
        self.assertIn('does not have the expected pin', wrong.stderr)


class Board(unittest.TestCase):
    def test_board(self):
        """examples/board.py: a committee of its own, and its client"""
        environment = dict(os.environ, PYTHONPATH=os.path.join(ROOT, 'python'))
        ran = subprocess.run([sys.executable, os.path.join(ROOT, 'examples/board.py')],
                             capture_output=True, text=True, timeout=120, env=environment)
        self.assertEqual((ran.returncode, ran.stderr), (0, ''))
        self.assertEqual(ran.stdout.splitlines(), [
            'wrote   version 1', 'refused notes: another value is there than was expected',
            "copy    {'today': 'sun'}", 'proof   sun'])


if __name__ == '__main__':
    unittest.main(verbosity=2)
