#!/usr/bin/env python3
"""The Grafana dashboard's queries and the alert rules, in a Prometheus that scrapes real nodes.

The rules run without their `for`, which test/standards/test_alerts.py covers. Speaks TAP.
"""
import re
import shutil

from monitor_bed import play_on_scene
from prometheus_bed import DASHBOARD, PANELS, RULES, prometheus
from tap import PATIENCE, Unanswered, skip_all, until

ONLY_FOR_NAMESAKES = {'deployment', 'stable_id'}  # labels
OF_OTHER_SERVICES = {'Grants per request', 'Age of the last scores'}  # live_served.py has these panels
OF_OTHER_SERVICES |= {'Missed turns', 'Conflicting signatures'}  # these need Simplex: test/dishonest/live_reports.py
# Only committees with majority trust have these, and the tests of test/dishonest read them.
OF_MAJORITY_TRUST = {f'coalition_component_member_{name}' for name in ('failing', 'awaited', 'floods', 'not_signing', 'slow')}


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
    for name in set(re.findall(r'coalition_\w+', RULES)) - OF_MAJORITY_TRUST:
        until(lambda: query(name), name)
    fire_alone(query)


def dashboard(scene, query):
    """every variable and panel of the dashboard has data, with the labels of its legend"""
    for variable in DASHBOARD['templating']['list'][1:]:
        selector, label = re.fullmatch(r'label_values\((.*), (\w+)\)', variable['query']).groups()
        assert label in until(lambda: query(selector), selector)[0]['metric']
    for title, target in PANELS.items():
        labels = set(re.findall(r'{{(\w+)}}', target.get('legendFormat', ''))) - ONLY_FOR_NAMESAKES
        assert title in OF_OTHER_SERVICES or all(labels <= set(s['metric']) for s in until(lambda: query(target['expr']), title)), title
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
play_on_scene(CASES, lambda scene: prometheus(scene.folder, [f'127.0.0.1:{node.port}' for node in scene.values()]))
