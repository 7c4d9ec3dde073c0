#!/usr/bin/env python3
"""Policies without a chain: `searcher decide`, `searcher backtest`, and the Python package against the program.

  live_policies.py PROGRAM
"""
import json
import os
import random
import subprocess
import sys
import tempfile
from pathlib import Path

from live_bed import PROGRAM, ROOT, checked, run
from tap import PATIENCE, Missing, play

PYTHON = f"exec:{sys.executable} -c 'from coalition import searcher; searcher.serve(searcher.TwoPools())'"
BARE = {'slot': 5, 'number': 9, 'time': 60, 'base_fee': '1000000000', 'reserve': '0', 'left_ms': 1800, 'orders': [], 'pools': [
    ['0x' + '01' * 20, '0x' + '0a' * 20, '1000000000000000000000', '4000000000000', 30],
    ['0x' + '02' * 20, '0x' + '0a' * 20, '1010000000000000000000', '3960513678625', 30]]}


def decide(text, policy='two-pools'):
    return subprocess.run([PROGRAM, 'searcher', 'decide', '--policy', policy], input=text, capture_output=True, text=True,
                          timeout=PATIENCE)


def drawn_view(draw):
    def address():
        return draw.randbytes(20).hex()
    tokens, units = [address(), address()], 10**draw.choice((0, 6, 8, 18))
    terms = {'contract': address(), 'wrapped': address(), 'settlement': address(), 'gas': 200_000,
             'share_bps': draw.randrange(10_001), 'least': str(draw.choice((0, 10**16)))}
    pools = [['0x' + address(), '0x' + draw.choice(tokens), str(draw.randrange(98 * 10**18, 102 * 10**18)),
              str(draw.choice((0, 1, 1, 1)) * 400_000 * units), draw.choice((5, 30, 100))] for _ in range(6)]
    desk = {'token': tokens[0], 'decimals': len(str(units)) - 1, 'coin': str(draw.randrange(3) * draw.randrange(10**20)),
            'amount': str(draw.randrange(3) * draw.randrange(400_000 * units)), 'half_bps': 10, 'skew_bps': 20, 'size_bps': 1000,
            'price': {'mantissa': str(draw.randrange(1, 10**12)), 'scale': 8}}
    return {**BARE, 'reserve': str(draw.choice((0, 10**15))), 'pools': pools, 'terms': terms, 'desk': draw.choice((None, None, desk))}


def languages_agree():
    """the reference gives the same bids and quotes in C and in Python, for tokens of 0, 6, 8 and 18 decimals"""
    draw = random.Random(1)
    text = ''.join(json.dumps(view) + '\n' for view in [BARE, *(drawn_view(draw) for _ in range(300))])
    in_c, in_python = ([json.loads(line) for line in decide(text, p).stdout.splitlines()] for p in ('two-pools', PYTHON))
    assert len(in_c) == 301 and in_c[0]['pay'] == '21577691638907633' and in_c == in_python
    assert all(sum(key in answer for answer in in_c) > 30 for key in ('calls', 'quotes')) and {} in in_c


def bad_lines():
    """a mark, CRLF and empty lines change nothing; a bad view or answer is named"""
    line = json.dumps(BARE)
    assert decide(f'\ufeff{line}\r\n\r\n{line}').stdout == 2 * decide(line + '\n').stdout != ''
    for text, policy, status, why in (
            (line + '\n' + json.dumps({**BARE, 'base_fee': 1.5}), 'two-pools', 2, 'line 2: base_fee'),
            (json.dumps({**BARE, 'orders': [['00' * 32, [2]]]}), 'two-pools', 2, 'orders'),
            (json.dumps({**BARE, 'pools': BARE['pools'] * 513}), 'two-pools', 2, 'too many'),
            (line, PYTHON.replace('searcher.TwoPools()', 'None'), 1, 'AttributeError'),
            (line, 'mine', 2, 'exec:COMMAND'), (line, 'exec:true', 1, 'gave no answer'),
            (line, '''exec:read view; echo '{"slot":4}' ''', 1, 'for slot 4')):
        p = decide(text, policy)
        assert p.returncode == status and why in p.stderr, p


def kept_views():
    """backtest sums what the last bid of each slot keeps, also at another share or base fee"""
    with tempfile.TemporaryDirectory() as folder:
        Path(folder, 'views.jsonl').write_text(''.join(json.dumps({**BARE, 'slot': slot}) + '\n' for slot in (5, 5, 6)))
        for kept, *options in (('0.00479504258642392',), ('0.023975212932119594', '--share', '0.5', '--policy', PYTHON),
                               ('0.024175212932119594', '--share', '0.5', '--base-fee', '0')):
            assert f'keep {kept} coins' in (said := checked('searcher', 'backtest', folder, *options)), said
    code = 'p = searcher.TwoPools(); p.decide = lambda v: searcher.detect(v.pools).bid(1.5); searcher.serve(p)'
    assert 'from 0 to 1' in decide(json.dumps(BARE), PYTHON.replace('searcher.serve(searcher.TwoPools())', code)).stderr


def real_swaps():
    """9: backtest finds the trades of real blocks, and asks the example about them"""
    folder = Path(os.environ['MK_VECTORS'], 'open/defi/mainnet-v2-swaps')
    if not folder.exists():
        raise Missing('needs the open swaps')
    policy = f'exec:{sys.executable} {ROOT}/examples/searcher/adaptive.py'
    rows = [json.loads(line) for line in checked('searcher', 'backtest', str(folder), '--policy', policy, '--json').splitlines()]
    assert [(r['block'], r['best'], r['after_swap']) for r in rows if r['trade']] == [
        (12483198, '717640940579123366', 0), (12914944, '3259289692970644', 18), (13207907, '13067971293193360', 6)]
    assert len(rows) == 5 and all(int(r['pay']) == int(r['best']) * 85 // 100 for r in rows)
    assert '717640940579123366 wei behind swap 0' in checked('searcher', 'backtest', str(folder))
    assert run('searcher', 'backtest', str(folder / 'none'))[0] == 2


sys.exit(play([languages_agree, bad_lines, kept_views, real_swaps]))
