#!/usr/bin/env python3
"""A market whose committee cheats (liar.c), judged by an honest build.

  live_liar.py LIAR PROGRAM
"""
import json
import subprocess
import sys
import tempfile

from frame import write
from live_bed import ask, checked, nodes, run
from program import results
from service_bed import Running
from tap import PATIENCE, play, until

WAIT = ('--timeout', str(int(PATIENCE) // 2))


def honest(*args):
    return subprocess.run([sys.argv[2], *args, '--json'], capture_output=True, text=True, timeout=PATIENCE)


def sell(up, units):
    """A cleared lot with one winner. A slow machine gets longer lots."""
    for seconds in (1, 4, 16):
        status, out, _ = run('market', 'post', up.file, '--for', f'{seconds}s', '--units', str(units),
                             '--reserve', '0.01', '--key', up.seller, '--json', *WAIT)
        lot = status == 0 and json.loads(out)['lot']
        if lot and run('market', 'bid', up.file, '--lot', lot, '--entries', '1:0.04', '--key', up.buyer, *WAIT)[0] == 0:
            return ask('market', 'records', up.file, '--lot', lot, *WAIT)
    raise AssertionError('no bid was taken')


def audit(up):
    def whole():
        ran = honest('replay', up.dir, '--live', up.file)
        found = json.loads(ran.stdout)['certified']
        return all(f['verdict'] != 'unknown' for f in found) and (ran, *found[:2])
    return until(whole, 'an audit of all surfaces')


def fair(up):
    """while the committee keeps the rules, replay agrees with it"""
    assert sell(up, 1)['cleared']['awards'][0]['pays'] == 10000
    ran, rounds, cards = audit(up)
    assert (ran.returncode, rounds['verdict'], cards['verdict']) == (0, 'follows', 'follows'), ran


def caught(up):
    """check clearing names the lot (cheat 31), and replay the first false commit and who signed it"""
    record = sell(up, 2)
    ran = honest('check', 'clearing', write(up.dir, 'lots', checked('market', 'records', up.file, *WAIT)))
    verdicts = results(ran.stdout)
    assert ran.returncode == 1 and [v['lot'] for v in verdicts if v['verdict'] != 'ok'] == [record['lot']], ran
    ask('market', 'settle', up.file, '--lot', record['lot'], '--with', record['cleared']['awards'][0]['peer'],
        '--key', up.seller, *WAIT)
    ran, rounds, cards = until(lambda: (found := audit(up))[2]['index'] and found, 'the card')
    assert ran.returncode == 1 and rounds['verdict'] == cards['verdict'] == 'false', ran
    events = checked('get', up.file, '--stream', 'rounds', '--oldest', '-n', str(rounds['index']), '--json', *WAIT)
    assert record['cleared']['draw'] in events.splitlines()[-1], (rounds, events)
    assert len(set(rounds['signers']) & {n['peer'] for n in nodes(up)}) >= 2 and rounds['signers'][0][:16] in ran.stderr


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    payee = ask('key', 'new', folder + '/seller.key')['peer']
    with Running(folder, write(folder, 'm.toml', checked('services', 'market', '--example') + f'sealed = false\npayees = ["{payee}"]\n')) as market:
        market.seller = folder + '/seller.key'
        market.wait_for_clocks()
        market.buyer = folder + '/buyer.key'
        checked('key', 'new', market.buyer)
        sys.exit(1 if play([fair, caught], market) else 0)
