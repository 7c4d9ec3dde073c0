"""A host's key sends the reports of its organism's driver, and no other command."""
import json
import re
import subprocess
import tomllib
from pathlib import Path

from hosts_bed import fix_writers
from live_bed import ask, checked, run
from rotation_bed import WAIT, edit, fails, key
from service_bed import PYTHON, PYTHON_ENV
from started_bed import address, agree, init, main, start, start_all
from tap import until

SENSOR = '''
import os
from coalition import MosaikError
from coalition.organism import Driver, Map, Organism, Peer, command

class Sensor(Organism):
    notes: Map[Peer, str]

    @command
    def wipe(self) -> None:
        self.notes[self.sender] = 'wiped'

    @command
    def report(self, note: str) -> None:
        self.notes[self.sender] = note

    @Driver.reports('report')
    def drive(self, io: Driver) -> None:
        try:
            self.wipe()
        except MosaikError as error:
            self.report(str(error))
        while io.sleep(0.1):
            if os.path.exists(BROKEN) and io.leads:
                raise RuntimeError('the secret 42')

Sensor.main()
'''
DECLARATION = "    @Driver.reports('report')\n"
OWNERS = 'north', 'south', 'east'
OPERATOR = '--key', 'operator.key'
HOSTS = '--hosts', *(f'{name}.host' for name in OWNERS)


def peer(name):
    return ask('key', 'show', f'{name}.key')['peer']


def sends(name, command, **arguments):
    status, _, err = run('call', 'site', command, json.dumps(arguments), '--key', f'{name}.key', *WAIT)
    assert status == 0 or (status == 1 and 'not among the writers' in err), (name, status, err)
    return status == 0


def await_report(host):
    """Its driver reports why it could not send a command that it has not declared."""
    words = 'get', 'site', peer(f'{host}/node'), '--map', 'notes', *OPERATOR, *WAIT
    until(lambda: 'add that to its reports' in run(*words)[1], f'the report of {host}')


def undeclared():
    """no committee starts whose list would refuse its driver, unless the owners list a host"""
    init(*OWNERS)
    operator = key('operator')
    key('stranger')
    Path('sensor.py').write_text(SENSOR.replace('BROKEN', repr(str(Path('broken').resolve()))), encoding='utf-8')
    compose = 'compose', 'organism', 'sensor', edit('sensor.py', 'undeclared.py', (DECLARATION, '')), *OPERATOR
    fails(2, '@Driver.reports', *compose, *HOSTS)
    listed = tomllib.loads(checked(*compose, *HOSTS, '--admit', peer('north/node')))['acl'][0]['peers']
    assert set(listed) == {operator, peer('north/node')}
    checked(*compose, '--listed', '-o', 'trial.toml')
    ran = run('up', 'trial.toml', '--program', 'undeclared.py', '--dir', 'trial')
    assert ran.status != 0 and '@Driver.reports' in ran[1] + ran[2], ran


def conversion():
    """nor does a rotation to such a list begin"""
    init('lone')
    checked('compose', 'organism', 'sensor', 'sensor.py', *OPERATOR, '--hosts', 'lone.host', '-o', 'fixed.toml')
    fix_writers('fixed.toml')
    start('fixed.toml', '--dir', 'lone', '--program', 'undeclared.py')
    words = 'undeclared.py', 'rotate', 'lone', '--listed', *OPERATOR, '-o', 'next', '--detach', *WAIT
    ran = subprocess.run([*PYTHON, *words], env=PYTHON_ENV, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    assert ran.returncode != 0 and '@Driver.reports' in ran.stderr, ran
    checked('host', 'stop', 'lone')


def only_reports():
    """no host is listed, each driver reports, and a host's key sends nothing else"""
    checked('compose', 'organism', 'sensor', 'sensor.py', *OPERATOR, *HOSTS, '-o', 'sensor.toml')
    assert tomllib.loads(Path('sensor.toml').read_text(encoding='utf-8'))['acl'][0]['peers'] == [peer('operator')]
    start_all(OWNERS, 'sensor.toml', '--program', 'sensor.py', '--dir')
    checked('handshake', 'north', '-o', 'site', '--program', 'sensor.py')
    for host in OWNERS:
        await_report(host)
    assert sends('east/node', 'report', note='by hand') and not sends('east/node', 'wipe')
    assert not sends('stranger', 'report', note='forged')
    assert sends('operator', 'wipe')


def stranger():
    """a refusal that all hosts share is said once, and never as a missing majority"""
    for words in ('get', 'site', peer('north/node'), '--map', 'notes'), ('bind', 'site'):
        _, out, err = run(*words, '--key', 'stranger.key', *WAIT)
        said = out + err
        assert 'access denied' in said and said.count('clause 0') == 1 and 'majority' not in said, said


def failing_driver():
    """owners see the error of a driver until it recovers, even if only the leader has it, and strangers do not"""
    def reports():
        return [run(*words, *WAIT)[1] for words in (('doctor', 'north'), ('status', 'north'), ('status', '--node', 'north/node.toml', '--json'))]

    Path('broken').touch()
    until(lambda: all('the secret 42' in said for said in reports()[:2]), 'the error to be shown')
    assert re.search('(?m)^problem .* the driver fails on .*the secret 42', reports()[0])
    told = run('status', 'site', '--json', *WAIT)[1]
    assert '"driver"' in told and 'secret' not in told, told
    Path('broken').unlink()
    until(lambda: not any('secret' in said for said in reports()), 'the driver to recover')


def roster():
    """a new host reports without being admitted, and the one that it replaces cannot"""
    checked('host', 'stop', 'east')
    said = checked('host', 'join', 'site', '--at', address(), '--name', 'west', '--replaces', 'east', '--dir', 'west', '--program', 'sensor.py')
    start('west')
    for host in 'north', 'south':
        agree(host, re.findall(r'agree \S+ ([0-9a-f]{64})', said)[-1])
    await_report('west')
    assert not sends('east/node', 'report', note='too late')


def revision():
    """another command becomes a report only by a revision, so the stored refusal replays"""
    check = 'check', 'upgrade', 'north', '--program'
    fails(1, 'give the report since = 1', *check, edit('sensor.py', 'edited.py', ("reports('report')", "reports('report', 'wipe')")))
    fails(1, 'had the mark Report@0', *check, 'undeclared.py')
    edit('sensor.py', 'revised.py', ('(Organism)', '(Organism, revision=1)'),
         (DECLARATION, DECLARATION + "    @Driver.reports('wipe', since=1)\n"))
    start('north', '--program', 'revised.py')
    assert not sends('north/node', 'wipe')
    for host in 'south', 'west':
        start(host, '--program', 'revised.py')
    until(lambda: sends('north/node', 'wipe'), 'the revision')
    checked('replay', 'north')


main([undeclared, conversion, only_reports, stranger, failing_driver, roster, revision])
