#!/usr/bin/env python3
"""A market's price tiers follow the cards of a running reputation.

  live_tiers.py PROGRAM
"""
import sys
import tempfile
from pathlib import Path

import program
from live_bed import ask
from service_bed import Running, organism
from tap import PATIENCE, play, until


def follows(up, folder):
    """a seller is held to the lowest tier until the reputation gives it a card"""
    key = f'{folder}/seller.key'
    seller = ask('key', 'new', key)['peer']

    def post(reserve):
        return program.run('market', 'post', up.file, 'shop', '--for', '1m', '--reserve', reserve, '--key', key, '--timeout', PATIENCE)

    until(lambda: post('0.02').status == 0, 'a cheap lot')
    assert (ran := post('5.00')).status == 1 and 'tier: with a score of 0 ' in ran.err, ran
    ask('reputation', 'staff', up.file, 'scores', '--peers', seller, '--key', f'{up.dir}/scores.operator.key', '--timeout', PATIENCE)
    until(lambda: post('5.00').status == 0, 'the highest tier')


def compose(*words):
    assert (ran := program.run('compose', *words)).status == 0, ran.err


with tempfile.TemporaryDirectory() as home:
    scores, shop, both = organism(home, 'scores', 'reputation', 'enrol = "curated"'), Path(home, 'shop.toml'), Path(home, 'both.toml')
    compose('market', 'shop', f'ranks={scores}', '--operator', ask('key', 'new', f'{home}/operator.key')['peer'], '-o', shop,
            '--set', 'tiers = [{ floor = 0, max_price = "0.02" }, { floor = 0.9 }]')
    both.write_text('schema_version = 1\ninstance_name = "both"\n' + ''.join(
        f'[[organism]]\nrole = "{Path(file).stem}"\nstable_id = "{ask("organism", file)["stable_id"]}"\n' for file in (scores, shop)),
        encoding='utf-8')
    with Running(home, both, '--with', scores, '--with', shop) as running:
        sys.exit(1 if play([follows], running, home) else 0)
