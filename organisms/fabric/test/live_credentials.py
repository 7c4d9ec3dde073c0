#!/usr/bin/env python3
"""A broker with a take and weights, and a fabric that takes its receipts and an issuer's JWTs.

  live_credentials.py PROGRAM
"""
import re
import sys
import tempfile
import time
from pathlib import Path

from frame import write
from live_bed import ROOT, ask, checked, run
from service_bed import coalition_of, organism
from tap import play

import coalition
from coalition.admission import issue_jwt

sys.path.append(f'{ROOT}/organisms/broker/test')
from broker_bed import Broker  # noqa: E402

ISSUER = coalition.new_key()


def token(b, up):
    """a JWT gives one card"""
    claims = {'iss': 'idp', 'aud': ask('organism', up.organism('fabric'))['stable_id'], 'sub': b.buyer,
              'exp': int(time.time()) + 3600}
    with coalition.Agent() as agent:
        jwt = issue_jwt(agent, ISSUER, claims) + '\n'
    claim = 'fabric', 'claim', up.file, '--key', b.folder / 'buyer.key', '--jwt', write(b.folder, 'jwt', jwt)
    assert ask(*claim)['score_bps'] == 1000
    assert 'repeated:' in run(*claim)[2]


def receipt(b, up):
    """a receipt gives one card, and the books have the take and the liar's weight"""
    b.buy(2)
    b.end(b.ask('10', '--receipt', b.folder / 'receipt'))
    claim = 'fabric', 'claim', up.file, '--key', b.folder / 'buyer.key', '--receipt', b.folder / 'receipt'
    assert ask(*claim)['score_bps'] == 2000
    assert 'repeated:' in run(*claim)[2]
    assert sum(a['microusd'] for a in b.books(1)['accounts']) == 27_000
    assert 'takes $0.003000; weights: 10000 10000 5000' in checked('broker', 'wages', b.file)


def main():
    with tempfile.TemporaryDirectory() as folder, \
            Broker(folder, '--slot', '3s', '--take-bps', '1000', '--forget-bps', '5000') as b:
        broker, home = b.made / 'broker.toml', Path(folder, 'fabric')
        clock = re.search(r'genesis_ms = \d+, slot_ms = \d+', (b.made / 'unseal.toml').read_text())[0]
        home.mkdir()
        content = (f'issuers = [{{ issuer = "idp", algorithm = "EdDSA", key = "{coalition.peer_of(ISSUER)}", score_bps = 1000 }}]\n'
                   f'brokers = [{{ stable_id = "{ask("organism", broker)["stable_id"]}", {clock}, score_bps = 2000, '
                   f'operator = "{ask("key", "show", b.operator)["peer"]}" }}]')
        with coalition_of(home, [organism(home, 'fabric', 'fabric', content)]) as up:
            up.wait_for_clocks()
            return play([token, receipt], b, up)


sys.exit(1 if main() else 0)
