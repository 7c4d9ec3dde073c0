#!/usr/bin/env python3
"""The alert rules, judged by Prometheus's own promtool. Speaks TAP."""
import json
import pathlib
import re
import shutil
import subprocess
import sys

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path.append(str(ROOT / 'test/program'))
from frame import PATIENCE, Missing, main, write  # noqa: E402

RULES = ROOT / 'system/alerts.yml'
STEP, STEPS = 15, 20  # five minutes of scrapes
HEALTHY = dict(component_members=3, component_members_linked=2, component_on_roster=1, component_has_leader=1,
               component_members_refused=0, component_failed=0, component_term=7, node_ready=1, store_healthy=1,
               node_up_seconds=f'1000+{STEP}x{STEPS}', issuer_list_fresh=0, issuer_list_timestamp_seconds=0)


def promtool(*args):
    if not shutil.which('promtool'):
        raise Missing('no promtool: run tools/setup interop')
    ran = subprocess.run(['promtool', *args], capture_output=True, text=True, timeout=PATIENCE)
    assert ran.returncode == 0, ran.stdout + ran.stderr


def story(name, *alerts, **changes):
    """With these changes to a healthy member's series, exactly these alerts fire at the end."""
    series = [{'series': f'coalition_{metric}{{instance="a"}}', 'values': v if isinstance(v, str) else f'{v}+0x{STEPS}'}
              for metric, v in {**HEALTHY, **changes}.items()]
    return {'name': name, 'interval': f'{STEP}s', 'input_series': series, 'promql_expr_test': [{
        'expr': 'count by (alertname) (ALERTS{alertstate="firing"})', 'eval_time': f'{STEP * STEPS}s',
        'exp_samples': [{'labels': f'{{alertname="{alert}"}}', 'value': 1} for alert in alerts]}]}


def uptimes(kills, within):
    starts = [-1000] + [(i + 1) * within / kills for i in range(kills)]
    return ' '.join(str(int(t - max(s for s in starts if s <= t))) for t in range(0, STEP * STEPS + 1, STEP))


def names(folder):
    """the rules use only documented metrics, and every alert is documented"""
    manual = (ROOT / 'docs/metrics.md').read_text()
    for name in re.findall(r'(?:coalition_|alert: )(\w+)', RULES.read_text()):
        assert f'`{name.removesuffix("_bucket")}`' in manual, name


def valid(folder):
    """promtool accepts the rules and the runbook's configuration"""
    config = re.search(r'```yaml\n(.*?)```', (ROOT / 'docs/operators.md').read_text(), re.S)[1]
    promtool('check', 'rules', RULES)
    promtool('check', 'config', write(folder, 'c.yml', config.replace('/usr/share/coalition', str(RULES.parent))))


def stories(folder):
    """alerts fire on trouble, and stay silent on what is normal"""
    alone = dict(component_members_linked=0, component_has_leader=0, node_ready=0)
    promtool('test', 'rules', write(folder, 't.yml', json.dumps({'rule_files': [str(RULES)], 'tests': [
        story('healthy'),
        story('a feed of one member', component_members=1, component_members_linked=0),
        story('anonymous readers are refused', component_refused_total=f'0+9x{STEPS}'),
        story('an upgrade', node_up_seconds=uptimes(1, 60), component_term='7+0x5 8 9 10+0x12'),
        story('a removed member', 'NotReady', component_on_roster=0, **alone),
        story('one of three is away', 'MemberAway', component_members_linked=1),
        story('a lost majority', 'MajorityLost', 'MemberAway', 'NoLeader', 'NotReady', **alone),
        story('two of four', 'MajorityLost', 'MemberAway', component_members=4, component_members_linked=1),
        story('21 kills in 170 s', 'NodeRestartsOften', node_up_seconds=uptimes(21, 170)),
        story('the same, spread over three members', 'NodeRestartsOften', node_up_seconds=uptimes(7, 170)),
        story('damage that was found at the start', 'DiskCorrupt', component_damages_total=1),
        story("a member's ticket expired", 'MemberRefused', component_members_refused=1),
        story('a ticket ends tomorrow', 'TicketEnds', ticket_end_seconds=86400),
    ]})))


main(names, valid, stories)
