"""Relays, open proposals, a reshared signer, a market with tiers, and what starts a host at boot.

  stored_hosts.py PROGRAM
"""
import configparser
import contextlib
import shlex
import tomllib
from pathlib import Path

from archive_bed import (HOSTS, WAIT, ask, call, does, entries, hosts, main, must, proposal, refusal, replayed, same, started, stored, then,
                         today)
from program import PROGRAM, run
from tap import PATIENCE, until

OPERATOR = '--key', 'operator.key', *WAIT


def check_replays(*names, options=()):
    for host in names:
        same(f'the replay of {host}', replayed(host, *options))


def check_notes(site):
    same('the notes', entries(site, 'notes'))
    does('put', site, 'new', 'written today', *OPERATOR)
    assert ['new', 'written today'] in entries(site, 'notes')


def through(relay, port, site):
    """No host has an address, and nobody tells the relay again whom it serves."""
    with started(PROGRAM, 'relay', relay, '--at', f'127.0.0.1:{port}'), hosts('west', 'north', 'south', healthy=False):
        until(lambda: run('committee', site, '--wait').status == 0, 'every host', 3 * PATIENCE)
        check_notes(site)


@stored('relay', today)
def relay_by_roster(_):
    """a relay that follows a roster links the hosts, also West, which came after the file that the relay was given"""
    check_replays('north', 'south', 'west')
    through('first', 28721, 'first-site')


@stored('relay', today)
def relay_by_keys(_):
    """so does a relay that lists their keys, and that the hosts added later"""
    through('second', 28722, 'site')


def add(amount):
    """Revision 0 adds the amount, 1 ten times and 2 a hundred times as much."""
    return call('site', 'add', 'operator.key', name='ann', amount=amount)


@stored('upgrade', then)
def upgrade(facts):
    """the hosts run their copies of an agreed program; after two more consents to the next, they restart with that"""
    check_replays(*HOSTS, options=('--program', tomllib.loads(Path('north/node.toml').read_text(encoding='utf-8'))['program'][-1]))
    with hosts(*HOSTS):
        same('the proposal', [proposal(host, facts['proposal']) for host in ('south', 'east')])
        assert add(1) == 31
        for host in 'east', 'west':
            does('host', 'agree', host, facts['proposal'], *WAIT)
        until(lambda: '"in_force":2' in run('status', 'site', '--json').out, 'revision 2', 3 * PATIENCE)
        assert add(1) == 131


@stored('upgrade', today)
def upgrade_expired(facts):
    """today that proposal has expired, and the hosts keep their program"""
    with hosts(*HOSTS):
        assert proposal('east', facts['proposal']) is None
        assert add(1) == 31


@stored('recovery', then)
def recovery(facts):
    """three of four disks were lost; one more consent finishes the proposed recovery, with the survivor's data"""
    check_replays('north')
    with hosts(*HOSTS, healthy=False):
        same('the proposal', until(lambda: run('host', 'agree', 'east', '--list').status == 0 and proposal('east', facts['proposal']), 'East'))
        does('host', 'agree', 'east', facts['proposal'], *WAIT)
        until(lambda: run('committee', 'site', '--wait').status == 0, 'the recovery', 3 * PATIENCE)
        check_notes('site')


@stored('signer', today)
def signer(_):
    """a signer whose host was replaced signs under its first key, with the share of the new host"""
    check_replays(*HOSTS)
    with hosts('south', 'east', 'west', healthy=False):
        signed = ask('signer', 'request', 'site', '--text', 'today', *OPERATOR)
    same('the key', signed['key'])
    does('signer', 'verify', 'vault.toml', '--text', 'today', '--signature', signed['signature'])


@stored('market', today)
def market(_):
    """a market keeps its price tiers"""
    check_replays('north')
    with hosts('north'):
        post = 'market', 'post', 'fair.json', '--for', '1d', '--key', 'seller.key', *WAIT, '--reserve'
        does(*post, '0.02')
        assert refusal(*post, '0.03')['cause'] == 'rule'


def command_of(unit):
    parser = configparser.ConfigParser(interpolation=None)
    parser.read(unit, encoding='utf-8')
    return shlex.split(parser['Service']['ExecStart'].removeprefix(':'))


@stored('units', today)
def units(_):
    """the command lines of two systemd units and of a crontab start their hosts"""
    with contextlib.ExitStack() as stack:
        logs = [stack.enter_context(started(*command_of(unit))) for unit in Path('home/.config/systemd/user').glob('*.service')]
        stack.callback(run, 'host', 'stop', 'south')
        stack.callback(run, 'agent', 'stop', 'bob')
        must('sh', '-c', Path('crontab').read_text(encoding='utf-8').removeprefix('@reboot'))
        for host in 'north', 'south':
            assert entries(f'{host}.toml', 'notes') == [['greeting', f'größe {host}']]
            does('put', f'{host}.toml', 'new', 'written today', *OPERATOR)
        assert 'Write the parser' in does('agent', 'do', 'bob', 'take_task', *WAIT)
        assert len([said() for said in logs]) == 2


main(relay_by_roster, relay_by_keys, upgrade, upgrade_expired, recovery, signer, market, units)
