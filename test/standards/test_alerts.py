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
from frame import PATIENCE, Missing, main, write

RULES = ROOT / 'system/alerts.yml'
STEP, STEPS = 15, 20  # five minutes of scrapes
TOLD = set()  # the alerts that some story expects
HEALTHY = dict(up=1, bond_ready=1, span_lag_seconds=0, ticket_end_seconds=90 * 86400,
               component_members=3, component_members_linked=2, component_on_roster=1, component_has_leader=1,
               component_members_refused=0, component_failed=0, component_term=7, node_ready=1, store_healthy=1,
               node_up_seconds=f'1000+{STEP}x{STEPS}', issuer_list_fresh=0, issuer_list_timestamp_seconds=0)


def promtool(*args):
    if not shutil.which('promtool'):
        raise Missing('no promtool: run tools/setup interop')
    ran = subprocess.run(['promtool', *args], capture_output=True, text=True, timeout=PATIENCE)
    assert ran.returncode == 0, ran.stdout + ran.stderr


def selector(metric):
    """A keyword of story() as a series. sync_le_X is a bucket of the syncs' histogram; cap_X_Y has at_limit=Y."""
    if metric.startswith('sync_le_'):
        return f'coalition_store_sync_seconds_bucket{{instance="a",le="{metric.removeprefix("sync_le_")}"}}'
    if metric == 'span_flood':
        return 'coalition_span_data_total{instance="a",outcome="flood"}'
    if metric.startswith('cap_'):
        name, _, at_limit = metric.rpartition('_')
        return f'coalition_{name}{{instance="a",cap="c",at_limit="{at_limit}"}}'
    return 'up{instance="a",job="coalition"}' if metric == 'up' else f'coalition_{metric}{{instance="a"}}'


def story(name, *alerts, steps=STEPS, **changes):
    """With these changes to a healthy member's series, exactly these alerts fire at the end."""
    TOLD.update(alerts)
    series = [{'series': selector(metric), 'values': v if isinstance(v, str) else f'{v}+0x{steps}'}
              for metric, v in {**HEALTHY, **changes}.items()]
    return {'name': name, 'interval': f'{STEP}s', 'input_series': series, 'promql_expr_test': [{
        'expr': 'count by (alertname) (ALERTS{alertstate="firing"})', 'eval_time': f'{STEP * steps}s',
        'exp_samples': [{'labels': f'{{alertname="{alert}"}}', 'value': 1} for alert in alerts]}]}


def syncs(slow):
    """Of a hundred syncs in each step, so many take over 100 ms."""
    return {'sync_le_0.1': f'0+{100 - slow}x60', 'sync_le_1': '0+100x60', 'sync_le_+Inf': '0+100x60'}


def uptimes(kills, within):
    starts = [-1000] + [(i + 1) * within / kills for i in range(kills)]
    return ' '.join(str(int(t - max(s for s in starts if s <= t))) for t in range(0, STEP * STEPS + 1, STEP))


def names(folder):
    """the rules use only documented metrics, and every alert is documented"""
    manual = ''.join((ROOT / page).read_text() for page in ('docs/reference/metrics.md', 'lib/span/README.md'))
    for name in re.findall(r'(?:coalition_|alert: )(\w+)', RULES.read_text()):
        assert f'`{name.removesuffix("_bucket")}`' in manual, name


def valid(folder):
    """promtool accepts the rules and the runbook's configuration"""
    config = re.search(r'```yaml\n(.*?)```', (ROOT / 'docs/how-to/monitoring.md').read_text(), re.S)[1]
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
        story('the last member of a retired component', component_retired=1, **{**alone, 'node_ready': 1}),
        story('one of three is away', 'MemberAway', component_members_linked=1),
        story('a lost majority', 'MajorityLost', 'MemberAway', 'NoLeader', 'NotReady', **alone),
        story('a right clock', component_clock_seconds=f'3+{STEP}x{STEPS}'),
        story('a clock an hour fast', 'ClockWrong', component_clock_seconds=f'3600+{STEP}x{STEPS}'),
        story('machine time lags', 'WritesBlocked', component_writes_blocked=1),
        story('two of four', 'MajorityLost', 'MemberAway', component_members=4, component_members_linked=1),
        story('21 kills in 170 s', 'NodeRestartsOften', node_up_seconds=uptimes(21, 170)),
        story('the same, spread over three members', 'NodeRestartsOften', node_up_seconds=uptimes(7, 170)),
        story('damage that was found at the start', 'DiskCorrupt', component_damages_total=1),
        story("a member's ticket expired", 'MemberRefused', component_members_refused=1),
        story('a ticket ends tomorrow', 'TicketEnds', ticket_end_seconds=86400),
        story('a ticket has ended', 'TicketExpired', ticket_end_seconds=60),
        story('a full disk', 'MemberFailed', store_healthy=0),
        story('little memory', 'MemberShort', component_short_of_room=1),
        story('a stopped node', 'NodeDown', up=0),
        story('two missed scrapes', up='1+0x18 0 0'),
        story('no certificates', 'CommitsUncertified', surface_uncertified_seconds=f'0+{STEP}x{STEPS}'),
        story('an old copy was restored', 'LogWentBack', component_forgot_total='0+0x9 1+0x10'),
        story('a member misses its turns', 'MemberMissesTurns', component_member_failing=1),
        story('a member does not sign', 'MemberDoesNotSign', component_member_not_signing=1),
        story('a member floods', 'MemberFloods', component_member_floods=1),
        story('a member is slow', 'MemberSlow', component_member_slow=1),
        story('a switch is under way', component_awaits_switch=1),
        story('it does not switch', 'StillOnRaft', steps=250, component_awaits_switch=1),
        story('one transfer on Simplex', component_simplex=1, component_term='1+0x9 9+0x10'),
        story('two histories were signed', 'Conflict', component_conflicts=1),
        story('a member that never gets a file', 'FilesMissing', steps=250, component_files_missing=1),
        story('a fast disk', steps=60, **syncs(0)),
        story('a slow disk', 'SlowDisk', steps=60, **syncs(5)),
        story('a member that catches up', component_member_lag='20000-1000x20'),
        story('a member that does not', 'MemberBehind', component_member_lag=20000),
        story('an election at each scrape', 'ElectionsOften', component_term=f'7+1x{STEPS}'),
        story('a list is not renewed', 'RevocationsStale', steps=250, issuer_list_timestamp_seconds=1),
        story('an issuer that never revoked', steps=250),
        story('a cap with room', cap_used_refuses=79, cap_allowed_refuses=100),
        story('a cap at 80 %', 'CapNearlyFull', cap_used_refuses=80, cap_allowed_refuses=100),
        story("a full cap, with the operator's reserve", 'CapFull', cap_used_refuses=105, cap_allowed_refuses=100),
        story('a cap that drops its oldest', cap_used_rolls=100, cap_allowed_rolls=100),
        story('a full cap of a retired component', component_retired=1, cap_used_refuses=9, cap_allowed_refuses=9),
        story('a spanned member restarts', bond_ready='1+0x15 0+0x4'),
        story('a spanned member goes dark', 'SpannedMemberUnreachable', bond_ready=0),
        story('observing stalls', 'SpannedMemberLate', span_lag_seconds=f'0+{STEP}x{STEPS}'),
        story('too short a retention', 'SpannedCommitsLost', span_lost_total='0+0x9 5+0x10'),
        story('a member is dropped for lack of room', 'SpannedCommitsDropped', span_flood='0+0x9 5+0x10'),
        story('a restart replays an old loss', span_lost_total='5+0x9 0 5+0x9'),
    ]})))
    assert TOLD == set(re.findall(r'alert: (\w+)', RULES.read_text())), 'every alert needs a story'


def severities(_):
    """each section of the runbook of failures begins with a severity of the alerts"""
    sections = re.split(r'^## ', (ROOT / 'docs/how-to/failures.md').read_text(), flags=re.M)[1:]
    assert {re.match(r'.*\n\n\W*(\w+)', s)[1].lower() for s in sections} == set(re.findall(r'severity: (\w+)', RULES.read_text()))


main(names, valid, stories, severities)
