#!/usr/bin/env python3
"""An agent moves house, through a real Compute module, two providers and their sandboxes.

  live_move.py PROGRAM
"""
import re
import unittest
from pathlib import Path

from life_bed import events
from move_bed import EXAMPLE, Bed, main
from tap import until

from image import pack
from lab import output
from coalition import MosaikError

PROVIDERS = 'cheap', 'dear'


def running(bed):
    return [(name, w['grant']) for name in PROVIDERS for w in bed.workloads(name) if w['state'] == 'running']


def inside(bed, command):
    """On the machine of the last attempt, whose agent has ended."""
    return output('coalition', 'compute', 'shell', 'coalition.json', '--workload', 'nomad/workload.toml',
                  '--grant', bed.plan()['request'], '--key', 'nomad/renter.key', '-c', command)


def stays(bed):
    """a candidate that fails is given up: the agent says why, frees the machine and forecasts on"""
    pack(Path('image.tar'), {'app/nomad.py': EXAMPLE / 'nomad.py'})
    bed.open()
    bed.provide('cheap', 2, '0.02')
    bed.provide('dear', 3, '0.05')
    bed.make_agent('nomad', output('coalition-run', 'add', 'image.tar', 'store').strip(), career=1, grant='1h',
                   move='keep_name = true')
    bed.settings, bed.mandate = (Path('nomad', name).read_text() for name in ('move.toml', 'mandate.toml'))
    Path('nomad/move.toml').write_text(bed.settings.replace('/app/nomad.py', '/app/absent.py'))
    Path('nomad/mandate.toml').write_text(bed.mandate.replace('20/h', '1/h'))
    until(lambda: len(output('coalition', 'compute', 'list', 'coalition.json', 'providers', '--json').splitlines()) == 2, 'cards')
    bed.live()
    until(lambda: re.search('attempt 1 .* candidate ended: .*absent.py', Path('nomad.log').read_text()), 'a reason', bed.patience)
    until(lambda: events(bed.home, 'rented') and not running(bed), 'the final log', bed.patience)
    question = bed.ask()
    bed.find('nomad', 'nomad:forecasts', lambda forecast: forecast['question'] == question)
    bed.agent.terminate()
    assert bed.agent.wait() == 0


def moves(bed):
    """killed again and again, it has one successor, which has its name, purse and followers, and a key of its own"""
    Path('nomad/move.toml').write_text(bed.settings)
    Path('nomad/mandate.toml').write_text(bed.mandate)
    for key in 'ends_ms', 'started_ms':
        bed.kill_after(lambda: key in bed.plan())
    bed.kill_after(lambda: events(bed.home, 'leaving'))
    journal = Path('nomad/life.jsonl')  # as if it had died between the marker and the journal
    if 'purse' not in bed.plan():
        journal.write_text(journal.read_text().partition('{"leaving"')[0])
    for _ in range(2):
        bed.live()
        assert bed.agent.wait(bed.patience) == 0
    plan, question = bed.plan(), bed.ask()
    assert running(bed) == [('cheap', plan['request'])]
    bed.find('nomad', 'nomad:forecasts', lambda forecast: forecast['question'] == question)
    there = inside(bed, 'cd /agent; cat home/purse.jsonl home/*.key log')
    assert f'"amount":{plan["purse"]["operating"]}' in there and 700_000 < plan['purse']['operating'] < 800_000, plan
    own = {name: Path('nomad', name + '.key').read_text().split()[-1] for name in ('peer', 'renter', 'operator')}
    assert [name for name, key in own.items() if key in there] == ['operator']
    assert not any(own['operator'] in path.read_text() for path in (journal, *Path().glob('*.log')))


def succeeds(bed):
    """there its policy asks for an agent of another role, which starts at the other provider"""
    bed.publish('days', rain=True)
    act = bed.find('nomad', 'nomad:acts', lambda act: act['body'].startswith(b'successor:'))
    Path('clerk.toml').write_bytes(act.value['body'].partition(b'\n')[2])
    bed.find('clerk.toml', 'clerk:acts', lambda act: act['body'] == b'At your service.')
    with unittest.TestCase().assertRaisesRegex(MosaikError, 'replacement clerk'):
        bed.find('nomad', 'nomad:acts', lambda _: False)
    assert [name for name, _ in running(bed)] == list(PROVIDERS)


main(Bed(), [stays, moves, succeeds])
