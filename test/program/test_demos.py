#!/usr/bin/env python3
"""The installed demonstrations, run outside the tree with nothing but the installation.

  test_demos.py PROGRAM BUILD SANITIZERS CC...

Speaks TAP.
"""
import os
import re
import shlex
import signal
import subprocess
import sys
from pathlib import Path

from demo_bed import MISSING
from evm_bed import find_anvil
from frame import PATIENCE, Missing, main, until
from installation import only, prefix
from trial import slot_seconds


def user(folder):
    """The environment of somebody who has no checkout, and keeps further programs in the folder."""
    return {'PATH': f'{prefix()}/bin:{folder}:/usr/bin:/bin', 'TMPDIR': folder, 'SLOT': str(slot_seconds(4))}


def demo(name):
    return only('share/coalition/demos/' + name)


def lacking(folder):
    """without the program or anvil, a demonstration says what to do"""
    for name in 'market/practice.py', 'lattice.py':
        for path, advice in (folder, 'add its folder to PATH'), (prefix() + '/bin', 'npm install -g @foundry-rs/anvil'):
            p = subprocess.run([sys.executable, demo(name)], env={'PATH': path}, cwd=folder, capture_output=True, text=True)
            assert p.returncode and advice in p.stderr and p.stderr.count('\n') == 1 and 'tools/' not in p.stderr, p


def basics(folder):
    """the first demonstration finds its files"""
    p = subprocess.run([demo('basics.py')], env=user(folder), cwd=folder, capture_output=True, text=True)
    assert p.returncode == 0 and 'all steps done' in p.stdout, p


def distance(folder):
    """four members with trust outlive their leader at a distance, one of them behind NAT; Ctrl-C ends it quietly"""
    env = user(folder)
    env['PATH'] += ':/usr/sbin:/sbin'
    p = subprocess.run([demo('distance.py'), '--rtt=40', '--nat'], env=env, cwd=folder, capture_output=True, text=True)
    if p.returncode == MISSING and 'came without' not in p.stderr:
        raise Missing(p.stderr.strip())
    assert p.returncode == 0 and '3 of 4 sign' in p.stdout, p
    with subprocess.Popen([demo('distance.py')], env=env, cwd=folder, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                          process_group=0) as run:
        assert any(line.startswith('$ coalition') for line in run.stdout)
        os.killpg(run.pid, signal.SIGINT)
        said = run.stdout.read()
    assert run.returncode == 128 + signal.SIGINT and 'Traceback' not in said, said


def practice(folder):
    """the bot that the practice market proposes lands a trade there, and Ctrl-C leaves nothing"""
    os.symlink(find_anvil(), folder + '/anvil')
    how = {'env': user(folder), 'cwd': folder, 'stdin': subprocess.DEVNULL, 'stderr': subprocess.STDOUT}
    market_log, bot_log = Path(folder, 'market.log'), Path(folder, 'bot.log')
    with market_log.open('w') as log, subprocess.Popen(['coalition', 'searcher', 'practice'], stdout=log, process_group=0, **how) as market:
        try:
            until(lambda: '--pool' in market_log.read_text() or market.poll() is not None, 'the invitation', 4 * PATIENCE)
            assert market.poll() is None, market_log.read_text()
            command = re.search(r'coalition searcher new.*--pool \w+', market_log.read_text(), re.S)[0]
            subprocess.run(shlex.split(command.replace('\\\n', '')), stdout=subprocess.DEVNULL, check=True, **how)
            with bot_log.open('w') as log, subprocess.Popen(['coalition', 'searcher', 'run', 'bot'], stdout=log, **how) as bot:
                try:
                    until(lambda: 'Landed, gain' in bot_log.read_text(), 'a trade', 4 * PATIENCE)
                finally:
                    bot.terminate()
        finally:
            if market.poll() is None:
                os.killpg(market.pid, signal.SIGINT)
    assert market.returncode == 128 + signal.SIGINT and 'Traceback' not in market_log.read_text(), market_log.read_text()
    assert not list(Path(folder).glob('coalition-market-*'))


main(lacking, basics, distance, practice)
