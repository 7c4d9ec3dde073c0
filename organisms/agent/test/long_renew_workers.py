#!/usr/bin/env python3
"""Each of a broker's three workers tries two models in a provider's sandboxes, and hands its node over.

  long_renew_workers.py PROGRAM
"""
import json
import re
import shutil
import socket
from pathlib import Path

from live_bed import ask, checked, run
from move_bed import main
from service_bed import put_on_raft
from tap import free_port, until
from trial_bed import TrialBed

from lab import HUB

FILE = 'made/coalition.toml'
WORKERS = [f'worker-{i}' for i in range(3)]
POLICY = '''
import os, sys
if len(sys.argv) == 1:  # the model
    while text := os.read(0, 4096):
        os.write(1, text.{method}())
    sys.exit()

from coalition import renewal
from coalition.aio import Successor, live

class Mine(renewal.Worker):
    folder, command = sys.argv[2] + '/node', f'python3 {{os.path.abspath(__file__)}}'

    def candidates(self):
        return [Successor(run=f'python3 /app/{{name}}.py coalition.json home') for name in ('worse', 'better')]

live(Mine, sys.argv[1], home=sys.argv[2])
'''
PROMPTS = 'a', 'b', 'c d', 'one', 'two', 'three'


def configure(folder, name):
    """A host's folder, with no secrets but its own."""
    shutil.copytree('made', folder, ignore=lambda at, names: [n for n in names if at.endswith('seats') and not n.startswith(
        (name, 'mint') if name in WORKERS else name)])
    shutil.copy(f'made/seats/{name}.key', f'{folder}/node.key')
    listen = ('--listen', f'{HUB}:{free_port()}') if name.startswith(('cover', 'aggregator')) else ()
    checked('host', 'configure', f'{folder}/coalition.toml', '--dir', folder, '--found', '--http', str(free_port()), *listen)


def open_broker(bed):
    ask('broker', 'new', 'test', '-o', 'made', '--model', 'exec:false', '--name', 'capitals')
    put_on_raft(*(f'made/{part}.toml' for part in ('zipnet', 'unseal', 'market', 'broker')))
    for file in Path('made').glob('*.toml'):
        file.write_text(file.read_text().replace('@127.0.0.1:', f'@{HUB}:'))
    for role in 'zipnet', 'unseal', 'broker', 'market', *WORKERS:
        ask('deploy', f'made/{role}.toml', '--component', f'test.{role}', '--key', 'made/seats/operator-1.key', '--version', '1',
            '-o', f'made/{role}.deployment')
    for key in Path('made/seats').glob('*.key'):
        if not key.stem.startswith(('operator', 'worker')):
            configure(key.stem, key.stem)
            bed.start(key.stem + '.out', 'coalition', 'host', 'start', '--unsupervised', key.stem)


def listens(name):
    with socket.socket() as probe:
        return probe.connect_ex((HUB, int(re.search(rf'@{HUB}:(\d+)', Path(f'made/{name}.toml').read_text())[1]))) == 0


def buy():
    run('broker', 'sell', FILE, '--price', '0', '--for', '5s', '--key', 'made/seats/operator-1.key')
    return run('broker', 'buy', FILE, '--price', '0', '--count', '32', '--wallet', 'coupons', '--key', 'buyer.key', timeout=200)[0] == 0


def answer():
    return run('broker', 'ask', FILE, 'yellow books', '--wallet', 'coupons', '--timeout', '60', timeout=200)[1].strip()


def wages():
    return ask('broker', 'wages', FILE)


def serve(bed):
    """three agents run the workers, also after kill -9, and a client gets the first model's answer"""
    bed.least = len(PROMPTS)
    image = bed.add_image(worse=POLICY.format(method='lower'), better=POLICY.format(method='upper'))
    bed.open()
    open_broker(bed)
    for name in WORKERS:
        bed.make_tester(name, image, 'carry = ["node"]')
        configure(f'{name}/node', name)
        Path(name, 'node/cases.jsonl').write_text(''.join(json.dumps({'prompt': p, 'answer': p.upper()}) + '\n' for p in PROMPTS))
    bed.agents = [bed.run_policy(name, POLICY.format(method='title')) for name in WORKERS]
    ask('key', 'new', 'buyer.key')
    until(buy, 'coupons', bed.patience)
    for name, agent in zip(WORKERS, bed.agents):
        until(lambda: listens(name), 'the node')
        agent.kill()
        until(lambda: not listens(name), 'the node to end with its agent')
    bed.agents = [bed.run_policy(name, POLICY.format(method='title')) for name in WORKERS]
    assert until(answer, 'an answer', bed.patience) == 'Yellow Books'


def renew(bed):
    """each rejects the worse model and adopts the better, and `check trial` agrees"""
    bed.provide('cheap', 2, '0.02')
    for name, agent in zip(WORKERS, bed.agents):
        assert [bed.report(name, number)['verdict'] for number in (1, 2)] == ['Reject', 'Adopt']
        assert agent.wait(bed.patience) == 0


def serve_there(bed):
    """with its old file and coupons, the client gets the new model's answer from all three sandboxes"""
    def all_agree():
        before = wages()
        if answer() != 'YELLOW BOOKS':
            return False
        after = until(lambda: (now := wages())['totals']['used'] > before['totals']['used'] and now, 'the books')
        return all(a[key] == b[key] for a, b in zip(after['accounts'], before['accounts']) for key in ('missed', 'dissent'))
    until(all_agree, 'three equal answers', bed.patience)
    assert len(bed.running()) == len(WORKERS)


main(TrialBed(), [serve, renew, serve_there])
