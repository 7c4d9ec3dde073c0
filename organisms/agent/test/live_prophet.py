#!/usr/bin/env python3
"""prophet: its figures from the rules alone, and the same from a process that is killed.

  live_prophet.py PROGRAM      TEST_LONG=1: whole lives, and a hundred invented series
"""
import asyncio
import functools
import json
import os
import pathlib
import random
import subprocess
import sys
import threading

from life_bed import LONG, PROPHET, acts, events, scratch
from live_bed import ROOT, ask, run
from prophet import Rain
from seattle import YEAR, Card, Seattle, series
from service_bed import PYTHON_ENV, Running
from tap import PATIENCE, Missing, note, play, until

import coalition
from coalition import aio
from coalition._door import rule
from coalition._variants import staged
from coalition._memory import word_of
from coalition.replay import replay

VARIANTS = [(order, half) for order in range(4) for half in (8, 15, 30, 60, 120, 365)]
LIMITS = {'over': 30, 'floor': 5200, 'author': 5000, 'grace': 365, 'patience': 60, 'fresh': 0, 'unread': 2}
BAR = {'least': 60, 'margin': 50, 'strength': 270}
FIGURES = ('questions', 'better_bps', 'strength', 'verdict')
BURN, TRIAL_COST = 1000, 18_000
SEATTLE = tuple(series())


def splitmix(state, below):
    mask = (1 << 64) - 1
    while True:
        mixed = state = state + 0x9E3779B97F4A7C15 & mask
        for shift, factor in (30, 0xBF58476D1CE4E5B9), (27, 0x94D049BB133111EB), (31, 1):
            mixed = (mixed ^ mixed >> shift) * factor & mask
        yield mixed * below >> 64


def invented(seed):
    by_season = {False: (36, 25, 13, 35), True: (74, 54, 45, 76)}  # percent of rain after such a day
    days = [False]
    for day, roll in zip(range(1, len(SEATTLE)), splitmix(seed, 100)):
        days.append(roll < by_season[days[-1]][day % YEAR // 92])
    return tuple(days)


def mean(scores):
    return sum(scores) // len(scores)


@functools.lru_cache(4)
def scores_by_variant(days):
    policies, rows = [Rain(*variant) for variant in VARIANTS], []
    question = aio.Item('', '', 0, {'event': {'Ask': {'outcomes': 2}}})
    for today, tomorrow in zip(days, days[1:]):
        item = aio.Item('', '', 0, {'rain': today})
        for policy in policies:
            policy.see(item)
        rows.append(rule('scores', forecasts=[word_of(p, question)['p'] for p in policies], outcome=int(tomorrow)))
    return dict(zip(VARIANTS, zip(*rows)))


def summary(scores, **more):
    return {'score': mean(scores), 'years': [mean(scores[y:y + YEAR]) for y in range(0, len(scores) - 300, YEAR)], **more}


@functools.lru_cache(4)
def model(days, renews):
    """A life by the product's policy and rules, without processes."""
    table, card, variant, window = scores_by_variant(days), Card(), (0, 30), {'state': {}}
    balances, experiment, scores, reports, trial = [240_000], 60_000, [], [], None
    for day in range(len(days) - 1):
        window = rule('window', life=LIMITS, state=window['state'],
                      seen={'score': card.score(), 'purse': balances[-1], 'burn': BURN})
        if window['retire']:
            break
        if renews and not trial and 'experiment' in window['may'] and experiment >= TRIAL_COST:
            if best := staged({v: s[max(day - 90, 0):day] for v, s in table.items()}, variant, 90, BAR['margin']):
                trial = {'from': day, 'to': day + BAR['least'] - 1, 'own': list(variant), 'other': list(best)}
                experiment -= TRIAL_COST
        experiment += card.price() // 5
        balances.append(balances[-1] - BURN * (balances[-1] >= BURN) + card.price() - card.price() // 5)
        scores.append(table[variant][day])
        card.add(scores[-1])
        if trial and trial['to'] == day:
            report = rule('verdict', own=scores[trial['from']:], candidate=table[best][trial['from']:day + 1], **BAR)
            reports.append({**trial, **{key: report[key] for key in FIGURES}})
            variant, trial = best if report['verdict'] == 'Adopt' else variant, None
    return summary(scores, ended=window['retire'] and {'day': day, 'why': window['retire']}, reports=reports,
                   operating=balances[-1], experiment=experiment, fewest=min(balances))


def renewals(life):
    return [report['to'] for report in life['reports'] if report['verdict'] == 'Adopt']


def figures():
    """the stated figures; 37: a variant that was lucky on 90 questions is Inconclusive"""
    life, never = model(SEATTLE, True), model(SEATTLE, False)
    assert (life['score'], life['years'], life['ended']) == (6002, [6122, 5768, 6079, 6037], None)
    assert (life['operating'], life['experiment'], life['fewest']) == (858_766, 219_060, 85_861)
    assert (renewals(life), life['reports'][0]['better_bps'], len(life['reports'])) == ([149], 1152, 20)
    assert life['reports'][1]['verdict'] == 'Inconclusive' and life['reports'][1]['better_bps'] < 0
    assert (never['score'], never['ended']) == (5490, {'day': 461, 'why': 'low'})
    life, never = model(invented(46), True), model(invented(46), False)
    assert (life['score'], renewals(life), never['score'], never['ended']['day']) == (5929, [149, 261, 543, 1436], 5357, 424)


def make_home(folder):
    home = pathlib.Path(folder, 'home')
    made = ask('agent', 'new', 'example.prophet', '-o', str(home), '--public', '--mission', 'says each evening whether it will rain',
               '--speaks', 'forecasts', '--speaks', 'acts', '--judge', 'example.weather')
    (home / 'agent.toml').write_text((home / 'agent.toml').read_text() + (PROPHET / 'life.part').read_text())
    (home / 'mandate.toml').write_text((PROPHET / 'mandate.toml').read_text())
    return home, made['peer']


def agrees_with(path, name, days):
    stated, table = json.loads(path.read_text())['prophet'][name], scores_by_variant(days)
    assert stated['alone'] == {str(variant): mean(scores) for variant, scores in table.items()}
    assert stated['first ten scores'] == list(table[0, 30][:10])
    assert (stated['renewing'], stated['never renewing']) == (model(days, True), model(days, False))
    with scratch() as folder:
        file = make_home(folder)[0] / 'agent.toml'
        # The vectors' agent has no ACL. A new one lists its random key there, and the id covers that.
        text = ''.join(line for line in file.read_text().splitlines(True) if not line.startswith(('acl = ', 'public = ')))
        for step in stated['chain']['deployments']:
            file.write_text(text.replace('half = 30, order = 0', 'order = {order}, half = {half}'.format(**step)))
            assert coalition.fingerprint(file) == step['organism_id']


def vectors():
    """the section `prophet` of agents.json, with invented weather"""
    agrees_with(pathlib.Path(ROOT, 'test/vectors/data/agents.json'), 'invented 46', invented(46))


def public_vectors():
    """the same with Seattle's weather"""
    path = pathlib.Path(os.environ['MK_VECTORS'], 'agents.json')
    if not path.exists():
        raise Missing('agents.json is not in MK_VECTORS')
    agrees_with(path, 'Seattle', SEATTLE)


# prophet.py, but it dies before the marker of the first renewal that it has made itself.
DOOMED = '''
import os, runpy, sys
from coalition.aio import Agent
call, tools = Agent._call, set()
async def fatal(self, tool, **arguments):
    tools.add(tool)
    if tool == 'retire' and 'renew' in tools:
        os.kill(os.getpid(), 9)
    return await call(self, tool, **arguments)
Agent._call = fatal
del sys.argv[0]
runpy.run_path(sys.argv[0], run_name='__main__')
'''


class Supervisor(threading.Thread):
    """Starts the agent again after each kill -9."""

    def __init__(self, *arguments):
        super().__init__()
        self.spawn = lambda: subprocess.Popen([sys.executable, '-c', DOOMED, PROPHET / 'prophet.py', *arguments], env=PYTHON_ENV)
        self.process, self.kills, self.wanted, self.lock = self.spawn(), 0, True, threading.Lock()

    def run(self):
        while self.process.wait() == -9:
            with self.lock:
                if not self.wanted:
                    return
                self.process, self.kills = self.spawn(), self.kills + 1

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        with self.lock:
            self.wanted = False
            self.process.kill()
        self.join()


async def purse_of(file, home):
    async with aio.Agent(file, home=home) as me:
        return await me.purse.free()


def lived(file, home, scores):
    purse, windows, reports, own = asyncio.run(purse_of(file, home)), events(home, 'window'), [], [0, 30]
    for trial, verdict in zip(events(home, 'trial'), events(home, 'verdict')):
        other, report = [json.loads(trial['variant'])[key] for key in ('order', 'half')], verdict['report']
        reports.append({'from': trial['window'], 'to': trial['window'] + report['questions'] - 1, 'own': own,
                        'other': other, **{key: report[key] for key in FIGURES}})
        own = other if report['verdict'] == 'Adopt' else own
    return summary(scores, ended=windows[-1]['retire'] and {'day': windows[-1]['number'], 'why': windows[-1]['retire']},
                   reports=reports, fewest=min(purse['operating'], *(w['seen']['purse'] for w in windows)), **purse)


def audit(up, home, expected):
    """Each report holds, whichever deployment has it."""
    refs = [act['outcome']['ref'] for act in acts(home, 'say') if ' trial ' in act['once']]
    assert len(refs) == len(expected['reports'])
    for ref, report in zip(refs, expected['reports']):
        status, out, err = run('check', 'trial', ref, '--file', up.file, '--with', str(home), '--json', '--timeout', str(PATIENCE))
        assert status == 0 and json.loads(out)['better_bps'] == report['better_bps'], err


def live(days, renews, kills):
    expected, scores = model(days, renews), []
    length = expected['ended']['day'] if expected['ended'] else len(days) - 1
    doomed = random.sample(range(1, length - 1), kills)
    note(f'kills after the days {sorted(doomed)}')
    with scratch() as folder:
        home, peer = make_home(folder)
        if not renews:
            (home / 'agent.toml').write_text((home / 'agent.toml').read_text().replace('variants', '# variants'))
        with Running(folder, str(PROPHET / 'coalition.toml'), f'--with={PROPHET}/seattle.toml') as up, coalition.Agent() as world:
            with Supervisor(up.file, home) as agent:
                for score in Seattle(world, up.file, str(home), peer).play(days, PATIENCE):
                    scores.append(score)
                    if len(scores) in doomed:
                        threading.Timer(random.uniform(0, 0.1), agent.process.kill).start()
                until(lambda: len(events(home, 'read')) == length, 'the last sale')
                audit(up, home, expected)
                assert not expected['ended'] or agent.process.wait(PATIENCE) == 0
                assert agent.kills >= max(len(renewals(expected)), 1)
            assert (got := lived(up.file, home, scores)) == expected, got
        assert sum(not d['shadow'] for d in json.loads((home / 'deployments.json').read_text() if renews else '[]')) == len(renewals(expected))
        said = subprocess.run([sys.executable, '-m', 'coalition.replay', home, '--json'], env=PYTHON_ENV, stdout=subprocess.PIPE, check=True)
        assert json.loads(said.stdout)['alike'] == len(acts(home, 'forecast'))
        assert replay(home, lambda order, half: Rain(order, half + 1))[1]['question'].startswith('weather:questions#')


def renewing():
    """prophet lives by those figures under kill -9, its reports hold, and it replays;
    41: killed between the new Deployment and the old marker, it renews once"""
    live(SEATTLE if LONG else SEATTLE[:153], True, 30 if LONG else 1)


def never_renewing():
    """without variants it retires on day 461, under kill -9"""
    live(SEATTLE, False, 10)


def five_deployments():
    """on the invented series 46 it renews four times, under kill -9"""
    live(invented(46), True, 10)


def hundred_series():
    """58 of a hundred live to the end, and none without renewals"""
    rows = [(model(days, True), model(days, False), max(map(mean, scores_by_variant(days).values())))
            for days in map(invented, range(1, 101))]
    lives, nevers, best = zip(*rows)
    assert sum(not life['ended'] for life in lives) == 58 and all(life['ended'] for life in nevers)
    assert (sorted(life['score'] for life in lives)[50], sorted(best)[50]) == (5804, 5993)


sys.exit(1 if play([figures, vectors, public_vectors, renewing]
                   + LONG * [never_renewing, five_deployments, hundred_series]) else 0)
