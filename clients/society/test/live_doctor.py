"""`coalition doctor` finds each fault that is planted in a society, and none in a healthy one.

  live_doctor.py PROGRAM
"""
import contextlib
import json
import os
import re
import signal

from clocks import DAY, clock_variables
from program import Up, run
from tap import PATIENCE
from team_bed import play_in_team

CHOICES = {'reads', 'writes', 'liars'}


def doctor(team, directory, timeout=PATIENCE, **variables):
    env = {name: value for name, value in os.environ.items() if not name.lower().endswith('_proxy')}
    ran = run('doctor', directory, '--json', '--timeout', timeout, cwd=team.folder, env=env | variables)
    report = json.loads(ran.out)
    assert ran.status == (report['problems'] > 0) and not ran.err, ran
    return report['findings']


def finds(findings, verdict, check, *texts):
    assert any((f['verdict'], f['check']) == (verdict, check) and all(text in f'{f["what"]} {f["next"]}' for text in texts)
               for f in findings), findings


def shifted(team, seconds):
    return clock_variables(team.folder / 'shift', seconds)


@contextlib.contextmanager
def replaced(path, text):
    before = path.read_bytes()
    path.write_text(text)
    try:
        yield
    finally:
        path.write_bytes(before)


def healthy(team):
    """every check passes in a healthy society, and the agent's directory is unchanged"""
    def contents():
        return {path: path.is_file() and path.read_bytes() for path in (team.folder / 'alice').rglob('*')}
    team.join('alice')
    before = contents()
    for directory in 'alice', 'team':
        findings = doctor(team, directory)
        checks = {f['check'] for f in findings}
        assert checks >= CHOICES and len(checks - CHOICES - {'keeps'}) == 11, findings
        assert all(f['verdict'] == 'ok' or f['check'] == 'disk' for f in findings), findings
    assert contents() == before
    finds(doctor(team, 'team/node.toml'), 'ok', 'process', 'is running')


def files(team):
    """it reports a readable key, each damaged file, an expired mandate and a damaged backup"""
    key, mandate = team.folder / 'alice/peer.key', team.folder / 'alice/mandate.toml'
    key.chmod(0o644)
    finds(doctor(team, 'alice'), 'problem', 'permissions', 'chmod 600 alice/peer.key')
    key.chmod(0o600)
    for name in ('alice/mandate.toml', 'alice/agent.toml', 'alice/coalition.toml', 'alice/membership.json', 'alice/peer.key',
                 'team/node.toml', 'team/node.key'):
        with replaced(team.folder / name, '[[broken'):
            finds(doctor(team, os.path.dirname(name)), 'problem', 'files', name)
    with replaced(mandate, 'until = 2020-01-01T00:00:00Z\n' + re.sub(r'(?m)^until.*', '', mandate.read_text())):
        finds(doctor(team, 'alice'), 'problem', 'files', 'the mandate ended at 2020')
    team.does('backup', 'team', '-o', 'copy')
    finds(doctor(team, 'copy'), 'warning', 'files', 'node.key', '--with-key')
    with replaced(team.folder / 'copy/files/node.toml', ''):
        finds(doctor(team, 'copy'), 'problem', 'files', 'differs from the manifest')


def proxy(team):
    """it reports an invalid proxy, and prints no password"""
    for scheme, verdict in ('ftp', 'problem'), ('http', 'ok'):
        findings = doctor(team, 'alice', HTTPS_PROXY=f'{scheme}://ann:sesame@127.0.0.1:1')
        finds(findings, verdict, 'proxy', 'HTTPS_PROXY')
        assert 'sesame' not in str(findings)


def clock_and_tickets(team):
    """it reports a wrong clock, expired tickets, and a removal that the agent has not heard of"""
    finds(doctor(team, 'alice', **shifted(team, -3600)), 'problem', 'clock', 'behind')
    findings = doctor(team, 'alice', **shifted(team, 28 * DAY))
    finds(findings, 'problem', 'clock', 'ahead of')
    finds(findings, 'warning', 'tickets', 'expired')
    finds(findings, 'warning', 'tickets', '--name alice --extend')
    team.join('bob')
    team.does('society', 'remove', 'team', 'bob')
    finds(doctor(team, 'bob'), 'problem', 'tickets', 'was removed')


def gateway(team):
    """it tells a running gateway from one that hangs"""
    team.does('agent', 'run', 'alice', '--background')
    pid = team.ask('agent', 'status', 'alice')['pid']
    try:
        finds(doctor(team, 'alice'), 'ok', 'process', str(pid))
        os.kill(pid, signal.SIGSTOP)
        finds(doctor(team, 'alice', 1), 'problem', 'process', str(pid), 'does not answer')
    finally:
        os.kill(pid, signal.SIGCONT)
        team.does('agent', 'stop', 'alice')


def committee(team):
    """it reports a committee without a majority"""
    with Up(team.folder, name='local') as up:
        for member in sorted(up.members)[1:]:
            up.signal(member, signal.SIGSTOP)
        findings = doctor(team, 'local', 3)
        finds(findings, 'problem', 'committees', 'no majority')
        finds(findings, 'problem', 'reachability', 'the port is open')


def host_down(team):
    """while the host is down it names the address and the command, and still checks the clock"""
    team.founder.stop()
    findings = doctor(team, 'alice', 1, **shifted(team, -DAY))
    finds(findings, 'problem', 'reachability', '127.0.0.1:', 'nothing listens', 'host start')
    finds(findings, 'problem', 'clock', 'in the future')
    finds(findings, 'skipped', 'caps')
    assert 'next: start it with `coalition host start team`' in team.does('doctor', 'team', '--timeout', 1, status=1)


play_in_team(healthy, files, proxy, clock_and_tickets, gateway, committee, host_down)
