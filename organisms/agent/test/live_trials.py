#!/usr/bin/env python3
"""A forecaster tries two candidates with other code in a provider's sandboxes.

  live_trials.py PROGRAM
"""
import asyncio
import concurrent.futures
import json
import re
import threading
from pathlib import Path

from life_bed import events
from move_bed import main
from tap import until
from trial_bed import LEAST, TrialBed

from coalition import aio
from coalition._door import rule
from coalition._scoring import digest_of_answers, proof_of
from coalition._variants import TRIAL, TRIAL_TAG

POLICY = '''
import sys
from coalition.aio import Policy, Successor, live

class Mine(Policy):
    def forecast(self, question):
        return [100 - {wet}, {wet}], []

    def candidates(self):
        return [Successor(run=f'python3 /app/{{name}}.py coalition.json home', workload={{'image': image}})
                for name, image in {candidates}]

live(Mine, sys.argv[1], home=sys.argv[2])
'''


def draft():
    return json.loads(Path('nomad/move/trial.json').read_text())


def rain(bed, number, days):
    until(lambda: bed.plan().get('record') == number and 'places' in draft(), f'trial {number}', bed.patience)
    questions = [bed.ask() for _ in range(days)]
    until(lambda: all(len(draft()['open'].get(q, ())) == 2 for q in questions), 'both forecasts', bed.patience)
    for question in questions:
        bed.publish('questions', question=question, event={'Answer': {'outcome': 1}})


def follow(bed):
    """One reader for the whole test, with the agent's first file. It ends at a forecast of the better code."""
    def read():
        bed.followed.set_result(bed.find('nomad', 'nomad:forecasts', lambda f: bed.seen.append(f['p'][1]) or f['p'][1] == 9000))
    bed.seen, bed.followed = [], concurrent.futures.Future()
    threading.Thread(target=read, daemon=True).start()


def rejects(bed):
    """the worse candidate is rejected, also across kill -9, and its grant ends"""
    bed.image = bed.add_image(worse=POLICY.format(wet=20, candidates=[]), better=POLICY.format(wet=90, candidates=[]))
    bed.open()
    bed.provide('cheap', 2, '0.02')
    bed.make_tester('nomad', 'ab' * 32)  # no provider has the agent's own image
    policy = POLICY.format(wet=60, candidates=[('worse', bed.image), ('better', bed.image)])
    agent = bed.run_policy('nomad', policy)
    rain(bed, 1, 1)
    until(lambda: draft()['rows'], 'a scored question')
    grant = bed.plan()['request']
    agent.kill()
    agent.wait()
    bed.agent = bed.run_policy('nomad', policy)
    follow(bed)
    rain(bed, 1, LEAST - 1)
    bed.first = bed.report('nomad', 1)
    assert (bed.first['verdict'], bed.first['questions']) == ('Reject', LEAST), bed.first
    until(lambda: events(bed.home, 'rented') and grant not in bed.running(), 'the end of the grant', bed.patience)


def false_records(bed):
    """`check trial` refuses a changed record, and a false one that the agent has certified"""
    record = json.loads(Path('nomad/trials/1.json').read_text())
    trial, (one, two, three) = record['trial'], record['trial']['rows']

    def refusal(text):
        Path('false.json').write_text(text)
        status, _, err = bed.check('nomad', 'false.json')
        return err if status else None

    async def lie():
        async with aio.Agent('coalition.json', home='nomad', timeout=60) as me:
            async def say(body, thread):
                return await proof_of(me, await me._act('say', None, text=body.hex(), extra={'hex': True, 'thread': thread}))

            async def reported(false, **figures):
                body = TRIAL_TAG + TRIAL.encode({**bed.first, **figures})
                return refusal(json.dumps({'trial': false, 'report': await say(body, rule('digest', value=false))}))
            assert 'verdict is "Reject"' in await reported(trial, verdict='Adopt')
            assert 'another content' in await reported(trial, candidate='00' * 32)
            for why, row in (('twice', one), ('do not belong', {**three, 'own': one['own']}),
                             ('do not belong', {**three, 'candidate': one['candidate']}),
                             ('candidate: ', {**three, 'candidate': three['own']}), ('own: ', {**three, 'own': three['candidate']}),
                             ('judges', {**three, 'answer': three['own']})):
                assert why in await reported({**trial, 'rows': [one, two, row]}), why
            # For cases, the agent stands in as its own candidate.
            own = await me._call('self')
            case = {'input': '1', 'expected': '2', 'own': '0', 'candidate': '2', 'own_bps': 0, 'candidate_bps': 10000}
            cases = {**trial, 'operator': re.search(r'(?m)^operator *= "(\w+)', Path('nomad/agent.toml').read_text())[1],
                     'score': 'equal', 'rows': [case], 'answers': await say(b'arrived', digest_of_answers(['1'], ['2']))}
            figures = {**rule('verdict', own=[0], candidate=[10000], least=LEAST), 'candidate': own['content_hash']}
            assert await reported(cases, **figures) is None
            assert 'other answers' in await reported({**cases, 'rows': [{**case, 'expected': '3', 'candidate': '3'}]}, **figures)
            assert 'candidate_bps is 0' in await reported({**cases, 'rows': [{**case, 'expected': '3'}]}, **figures)
    assert refusal('\ufeff' + json.dumps(record, indent=2, sort_keys=True).replace('\n', '\r\n')) is None
    assert 'not the trial' in refusal(json.dumps({**record, 'trial': {**trial, 'rows': [one, two]}}))
    assert 'report: ' in refusal(json.dumps({**record, 'report': one['own']}))
    assert 'not the record' in refusal('[]')
    asyncio.run(lie())


def adopts(bed):
    """the better one is adopted, a follower goes over unaided, and both records verify without their machines"""
    rain(bed, 2, LEAST)
    assert bed.agent.wait(bed.patience) == 0
    assert [bed.report('nomad', number)['verdict'] for number in (1, 2)] == ['Reject', 'Adopt']
    bed.followed.result(bed.patience)
    assert set(bed.seen) == {6000, 9000}, bed.seen
    plan, question = bed.plan(), bed.ask()
    assert bed.find('nomad', 'nomad:forecasts', lambda forecast: forecast['question'] == question).value['p'][1] == 9000
    assert bed.running() == [plan['request']] and bed.image in plan['content']['policy']
    assert plan['purse'] == {'operating': 500_000, 'experiment': 500_000 - sum(e['paid'] for e in events(bed.home, 'rented'))}


main(TrialBed(), [rejects, false_records, adopts])
