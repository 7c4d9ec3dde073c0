#!/usr/bin/env python3
"""The Grafana dashboard's queries and the alert rules, in a Prometheus that scrapes real nodes.

The rules run without their `for`, which test/standards/test_alerts.py covers. Speaks TAP.
"""
import contextlib
import json
import re
import shutil
import string
import subprocess
import urllib.parse
from pathlib import Path

from live_bed import ROOT
from monitor_bed import fetch, play_on_scene
from tap import PATIENCE, Unanswered, free_port, skip_all, until
from wire_bed import dies_with_us

RULES = Path(ROOT, 'system/alerts.yml').read_text()
DASHBOARD = json.loads(Path(ROOT, 'system/grafana.json').read_text())
PANELS = {panel['title']: panel['targets'][0] for panel in DASHBOARD['panels'] if panel['type'] != 'row'}
VARIABLES = {variable['name']: '.+' for variable in DASHBOARD['templating']['list']} | {'__rate_interval': '1m'}
ONLY_FOR_NAMESAKES = {'deployment', 'stable_id'}  # labels


@contextlib.contextmanager
def prometheus(scene):
    """A function from a query to its series."""
    def query(text):
        text = string.Template(text).substitute(VARIABLES)
        status, answer = fetch(f'http://{address}/api/v1/query?' + urllib.parse.urlencode({'query': text}))
        if status == 503:
            raise Unanswered(answer)
        assert status == 200, (text, answer)
        return json.loads(answer)['data']['result']

    address = f'127.0.0.1:{free_port()}'
    (scene.folder / 'rules.yml').write_text(re.sub(r' *for: .*\n', '', RULES))
    (scene.folder / 'prometheus.yml').write_text(json.dumps({
        'global': {'scrape_interval': '1s', 'evaluation_interval': '1s'}, 'rule_files': ['rules.yml'],
        'scrape_configs': [{'job_name': 'coalition',
                            'static_configs': [{'targets': [f'127.0.0.1:{node.port}' for node in scene.values()]}]}]}))
    with subprocess.Popen(['prometheus', '--config.file=prometheus.yml', '--storage.tsdb.path=tsdb', '--log.level=error',
                           f'--web.listen-address={address}'], cwd=scene.folder, preexec_fn=dies_with_us) as server:
        try:
            yield query
        finally:
            server.terminate()


def firing(query):
    """Without those that depend on the speed of this machine."""
    return {s['metric']['alertname'] for s in query('ALERTS')} - {'SlowDisk', 'ElectionsOften'}


def fire_alone(query, *names):
    """These fire, and no other one lasts. Without their `for`, a stall raises some for a moment."""
    others = []  # at each look that had these alerts and a scrape of every running node

    def alone():
        now = firing(query)
        if now >= set(names) and len(query('ALERTS{alertname="NodeDown"}')) == names.count('NodeDown'):
            others.append(now - set(names))
        if not others or set.intersection(*others):
            raise Unanswered(now)
        return True
    until(alone, f'the alerts {names} alone', 3 * PATIENCE)


def shows(query, title, value):
    until(lambda: [s['value'][1] for s in query(PANELS[title]['expr'])] == [str(value)], f'{title} to be {value}')


def names(scene, query):
    """real nodes emit every metric of the rules, and raise no alert while healthy"""
    scene.be_refused()
    for name in set(re.findall(r'coalition_\w+', RULES)):
        until(lambda: query(name), name)
    fire_alone(query)


def dashboard(scene, query):
    """every variable and panel of the dashboard has data, with the labels of its legend"""
    for variable in DASHBOARD['templating']['list'][1:]:
        selector, label = re.fullmatch(r'label_values\((.*), (\w+)\)', variable['query']).groups()
        assert label in until(lambda: query(selector), selector)[0]['metric']
    for title, target in PANELS.items():
        labels = set(re.findall(r'{{(\w+)}}', target.get('legendFormat', ''))) - ONLY_FOR_NAMESAKES
        assert all(labels <= set(s['metric']) for s in until(lambda: query(target['expr']), title)), title
    shows(query, 'Members to spare', 1)
    shows(query, 'Nodes down', 0)


def outage(scene, query):
    """alerts fire for a stopped member, a dark feed and a lost majority, and end with them"""
    scene['c'].stop()
    fire_alone(query, 'NodeDown', 'MemberAway')
    shows(query, 'Members to spare', 0)
    scene['west'].stop()
    scene['b'].stop()
    until(lambda: firing(query) >= {'MajorityLost', 'NoLeader', 'NotReady', 'SpannedMemberUnreachable'}, 'more alerts')
    shows(query, 'Members to spare', -1)
    shows(query, 'Nodes down', 3)
    for name in ('b', 'c', 'west'):
        scene[name].start()
    fire_alone(query)


def ticket(scene, query):
    """a ticket that ends tomorrow raises its alert"""
    scene.issue_ticket('a', days=1)
    fire_alone(query, 'TicketEnds')


CASES = [names, dashboard, outage, ticket]
if not shutil.which('prometheus'):
    skip_all(CASES, 'needs the Debian package prometheus')
play_on_scene(CASES, prometheus)
