#!/usr/bin/env python3
"""Each way of starting something, with no optional argument, gives exactly what `doctor` states.

  live_starts.py PROGRAM own|services
"""
import contextlib
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

import coalition
import frame
from hosts_bed import MAP, ask, must
from market_bed import Practice
from program import PROGRAM, ROOT, Up, run
from tap import PATIENCE, free_port, until

NOT_ADMITTED = {'no_ticket', 'not_listed', 'not_writer'}
NOT_UNDERSTOOD = {'bad_arguments', 'invalid', 'refused', 'unsupported'}
CLOSED = 'only the listed keys, and the hosts', 'only the listed keys'
REPORTS = CLOSED[0], CLOSED[1] + '; any host may send the reports that a driver declares'
OPEN = 'anybody', 'anybody'
TICKETS = ('only keys with a ticket, and the hosts',) * 2
CHAIN = '--chain', 1, '--rpc', 'http://127.0.0.1:1', '--settlement', '0x' + '11' * 20, '--proposer', '0x' + '22' * 20
WAYS = {'own': {}, 'services': {}}


def way(group, command):
    def enter(case):
        def in_own_home(folder):
            with contextlib.chdir(folder):
                os.environ.update(HOME=folder)
                case()
        in_own_home.__doc__ = case.__doc__
        WAYS[group][command] = in_own_home
    return enter


def stated(path):
    """doctor's four lines, by component."""
    report, lines = until(lambda: (r := ask('doctor', path))['problems'] == 0 and r, 'doctor to find no problem'), {}
    for f in report['findings']:
        if f['check'] in ('reads', 'writes', 'liars', 'keeps'):
            names, text = f['what'].split(': ', 1)
            for name in names.split(', '):
                lines.setdefault(name, {})[f['check']] = text
    assert lines and all(len(of_one) == 4 for of_one in lines.values()), report
    return lines


def may_be_down(lines):
    return int(m[1]) if (m := re.search(r'(\d+)(?: of \d+ hosts may lie or| may) be down', lines['liars'])) else 0


def is_admitted(send, file, component, key=None):
    """The request is empty, so whatever answers it has let its sender in."""
    with coalition.Agent(key=coalition.read_key(key) if key else None) as agent:
        try:
            send(agent.bind_file(file, component), b'', PATIENCE)
        except coalition.MosaikError as error:
            assert error.cause in NOT_ADMITTED | NOT_UNDERSTOOD, (error.cause, error)
            return error.cause not in NOT_ADMITTED
    return True


def meets_stranger(file, component, lines):
    assert is_admitted(coalition.Bond.query, file, component) == (lines['reads'] == 'anybody'), (component, lines)
    assert is_admitted(coalition.Bond.execute, file, component) == (lines['writes'] == 'anybody'), (component, lines)


def meets_outage(lines, hosts, stop, write, operator):
    """hosts has each one's key. write(key, seconds) returns the exit status of a real command."""
    assert write(operator, PATIENCE) == 0
    *_, last = down = list(hosts)[:may_be_down(lines) + 1]
    for host in down[:-1]:
        stop(host)
        assert write(operator, PATIENCE) == 0
        assert write(hosts[host], PATIENCE) == (0 if lines['writes'].endswith(('anybody', 'hosts')) else 1), lines
    stop(last)
    assert write(operator, 1) == 3


def putter(file):
    return lambda key, seconds: run('put', file, 'k', 'v', '--key', key, '--timeout', int(seconds)).status


def caller(file, *call):
    return lambda key, seconds: run('call', file, *call, '--key', key, '--timeout', int(seconds)).status


def trial(file, write, access, liars):
    with Up('.', file) as up:
        (name, lines), = stated(up.dir).items()
        assert (lines['reads'], lines['writes'], lines['liars']) == (*access, liars), lines
        meets_stranger(up.file, name, lines)
        meets_outage(lines, {m: f'{up.dir}/{m}/node.key' for m in up.members}, lambda m: up.signal(m, signal.SIGSTOP), write(up.dir), up.key)
        return lines


def contacts(count, address='127.0.0.1'):
    must('key', 'new', 'operator.key')
    return {f'n{i}': ask('host', 'init', f'{address}:{free_port()}', '--dir', f'n{i}')['contact'] for i in range(count)}


def hosted(file, hosts, write, liars, *program):
    with contextlib.ExitStack() as running:
        nodes = {}
        for host in hosts:
            nodes[host] = running.enter_context(subprocess.Popen([PROGRAM, 'host', 'start', file, '--dir', host, *program, '--unsupervised'],
                                                                 stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
            running.callback(nodes[host].kill)
        must('committee', file, '--wait', '--timeout', int(PATIENCE))
        (name, lines), = stated('n0').items()
        assert (lines['reads'], lines['writes'], lines['liars']) == (*(REPORTS if program else CLOSED), liars), lines
        must('handshake', 'n0', '-o', 'site')
        page = next(Path('site').glob('*.html')).read_text()
        assert all(lines[line] in page for line in ('reads', 'writes', 'liars')), lines
        meets_stranger('site', name, lines)
        meets_outage(lines, {host: f'{host}/node.key' for host in hosts}, lambda host: (nodes[host].kill(), nodes[host].wait()), write, 'operator.key')
        return lines


@way('own', 'up')
def _():
    """`up` with a file that states nothing is open on loopback, and no host can forge"""
    Path('notes.toml').write_text(MAP)
    trial('notes.toml', putter, OPEN, '0 of 3 hosts may lie, and 1 may be down')


@way('own', 'compose')
def _():
    """five composed hosts admit only the operator, and four of them must sign"""
    Path('author.toml').write_text(MAP)
    hosts = contacts(5)
    must('compose', 'organism', 'notes', 'author.toml', '--key', 'operator.key', '--hosts', *hosts.values(), '-o', 'notes.toml')
    hosted('notes.toml', hosts, putter('site'), '1 of 5 hosts may lie or be down')


@way('own', 'host start')
def _():
    """a file that is written by hand is refused for each omission, and then gives what it states"""
    hosts = contacts(4)
    operator = ask('key', 'show', 'operator.key')['peer']
    text = MAP + f'operator = "{operator}"\ncommittee = {list(hosts.values())}\n'
    for line, complaint in (('', 'could forge'), ('trust = "majority"', 'anybody could read and write'),
                            (f'trust = "majority"\nacl = [{{ require = "peers", peers = ["{operator}"] }}]', 'each host could write'),
                            (f'trust = "majority"\nacl = [{{ require = "listed", peers = ["{operator}"] }}]', 'anybody could read;')):
        Path('notes.toml').write_text(text + line)
        frame.refused(2, complaint, 'host', 'start', 'notes.toml', '--dir', 'n0', '--listen', '0.0.0.0:1')
    Path('notes.toml').write_text(text + line.removesuffix(']') + ', { require = "readers" }]')
    hosted('notes.toml', hosts, putter('site'), '1 of 4 hosts may lie or be down')


@way('own', 'new organism')
def _():
    """the project's template is closed on real hosts, which keep its history"""
    must('new', 'organism', 'pledges', '--lang', 'python')
    script = str(next(p for p in Path('pledges').glob('*.py') if not p.name.startswith('test')))
    hosts = contacts(3)
    must('compose', 'organism', 'pledges', './pledges', '--key', 'operator.key', '--hosts', *hosts.values(), '-o', 'pledges.toml')
    write = caller('site', 'pledges', 'add', '{"name": "ann", "amount": 1}')
    assert 'journal' in hosted('pledges.toml', hosts, write, '0 of 3 hosts may lie, and 1 may be down', '--program', script)['keeps']


def society(folder):
    for name, lines in stated(folder).items():
        assert (lines['reads'], lines['writes'], may_be_down(lines)) == (*TICKETS, 0), lines
        meets_stranger(f'{folder}/coalition.toml', name, lines)


@way('own', 'society init')
def _():
    """`society init` admits only the holders of a ticket"""
    subprocess.run(['git', 'init', '-q', 'work'], check=True)
    with contextlib.chdir('work'):
        try:
            must('society', 'init', 'codex', '--name', 'ann', '--no-systemd')
            society(next(Path('..').rglob('node.toml')).parent)
        finally:
            run('agent', 'stop')
            run('society', 'init', '--undo')


@way('services', 'society new')
def _():
    """`society new` admits only the holders of a ticket"""
    must('society', 'new', 'team', '--at', f'127.0.0.1:{free_port()}')
    try:
        must('host', 'start', 'team', '--no-systemd')
        society('team')
    finally:
        run('host', 'stop', 'team')


def services(file):
    """Returns who reads and who writes, by component."""
    with Up('.', file) as up:
        all_lines = stated(up.dir)
        for name, lines in all_lines.items():
            meets_stranger(up.file, name, lines)
        for name, lines in all_lines.items():
            if may_be_down(lines):
                roster = ask('committee', up.file, '--component', name)['roster']
                paused = next(m for m, started in up.members.items() if started['peer'] in roster)
                up.signal(paused, signal.SIGSTOP)
                assert is_admitted(coalition.Bond.execute, up.file, name, f'{up.dir}/{paused}/node.key'), (name, lines)
                assert lines['writes'].endswith(('anybody', 'hosts')), lines
                up.signal(paused, signal.SIGCONT)
        return {name.rpartition('.')[2]: (lines['reads'] == 'anybody', lines['writes'] == 'anybody') for name, lines in all_lines.items()}


@way('services', 'lattice new')
def _():
    """of a lattice, strangers write only to zipnet and offer"""
    must('lattice', 'new', 'dev', *CHAIN, '-o', 'dev')
    assert {name for name, (_, writes) in services('dev/lattice.toml').items() if writes} == {'zipnet', 'offer'}


@way('services', 'broker new')
def _():
    """a broker is as doctor states"""
    must('broker', 'new', 'shop', '-o', 'shop')
    services('shop/coalition.toml')


@way('services', 'bridge new')
def _():
    """no stranger orders a bridge's machines"""
    must('bridge', 'new', '-o', 'market')
    assert services('market/coalition.toml')['compute'] == (True, False)


@way('services', 'ledger new')
def _():
    """a ledger is as doctor states"""
    must('ledger', 'new', f'{ROOT}/organisms/ledger/example.toml', '-o', 'ledger')
    services('ledger/ledger.toml')


@way('services', 'searcher new')
def _():
    """a bot is as doctor states"""
    with Practice() as market:
        market.open()
        services(market.new('bot').file)


@way('services', 'agent new')
def _():
    """no stranger reads a new agent"""
    must('agent', 'new', 'ann', '-o', 'ann')
    assert services('ann/agent.toml') == {'ann': (False, False)}


def no_way_is_missing(_):
    """each command that creates a service has a case here"""
    names = re.findall(r'(?m)^ *((?:[a-z]+ )?(?:new|init)|new organism)  ', must('help', '--all'))
    start_nothing = {'account new', 'host init', 'key new', 'new'}  # the last writes source code into our tree
    assert len(names) > len(start_nothing) and set(names) - start_nothing <= WAYS['own'].keys() | WAYS['services'].keys(), names


if __name__ == '__main__':
    for variable in [name for name in os.environ if name.startswith('XDG_')]:
        del os.environ[variable]
    frame.main(no_way_is_missing, *WAYS[sys.argv[2]].values())
