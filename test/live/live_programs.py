#!/usr/bin/env python3
"""Four owners change a Python organism's rules by proposals, while a client writes. Speaks TAP.

  live_programs.py PROGRAM
"""
import json
import re
import signal
import sys
import threading
import tomllib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

sys.dont_write_bytecode = True
from four_hosts_bed import OPERATOR, OWNERS, WAIT, FourHosts, four_hosts
from hosts_bed import ask, must
from program import run
from tap import play, until

RULES = '''
import os
import sys
from coalition.organism import Map, Organism, Since, command, u64
from typing import Annotated
{first}

class Counts(Organism, type='counts', revision={revision}):
    totals: Map[str, u64]
{maps}
    @command
    def add(self, name: str) -> None:
        self.totals[name] = self.totals.get(name, 0) + {step}
{more}

Counts.main()
'''
MAPS = '    labels: Annotated[Map[str, u64], Since(1)]\n'
MORE = '''
    @command(since=1)
    def label(self, name: str) -> u64:
        from helpers import LABEL
        self.labels[name] = LABEL
        return LABEL
'''
# It leaves a trace wherever it runs, and does not start as a node that has a file `broken`.
FIRST = '''
open(os.path.join({folder!r}, 'ran'), 'a').write(__file__ + '\\n')
if '--unsupervised' in sys.argv and any(os.path.exists(os.path.join(word, 'broken')) for word in sys.argv):
    sys.exit('it is broken here')
'''


class Writer(threading.Thread):
    def __init__(self) -> None:
        super().__init__(daemon=True)
        self.acknowledged: list[str] = []
        self.failed: list[Any] = []
        self.stops = threading.Event()

    def run(self) -> None:
        while not self.stops.wait(0.1):
            name = f'n{len(self.acknowledged) + len(self.failed)}'
            done = run('call', 'site', 'add', json.dumps({'name': name}), *OPERATOR, '--timeout', 20)
            if done.status == 0:
                self.acknowledged.append(name)
            else:
                self.failed.append(done)


writer = Writer()
hashes: dict[str, str] = {}


def write(folder: str, revision: int, step: int = 1, more: str = '', label: int = 7) -> str:
    Path(folder).mkdir()
    Path(folder, 'helpers.py').write_text(f'LABEL = {label}\n', encoding='utf-8')
    Path(folder, 'counts.py').write_text(RULES.format(
        revision=revision, step=step, first=FIRST.format(folder=str(Path.cwd())) if revision else '', maps=MAPS if revision else '',
        more=(MORE if revision else '') + more), encoding='utf-8')
    return f'{folder}/counts.py'


def refused(text: str, *words: object) -> None:
    done = run(*words)
    assert done.status == 1 and text in done.err, (words, done)


def node(host: str) -> Any:
    return ask('status', '--node', f'{host}/node.toml')['nodes'][0]


def program_of(host: str) -> Path:
    return Path(host, tomllib.loads(Path(host, 'node.toml').read_text(encoding='utf-8'))['program'][-1])


def runs(host: str) -> str:
    """The digest of the proposed program with which the host has come up, 'starting', or 'first'."""
    program = node(host).get('program', {})
    return 'starting' if program.get('restarts') else str(program.get('digest', 'first'))


def note(host: str, name: str) -> str:
    return str(ask('host', 'agree', host, hashes[name], '--list')['proposals'][0]['note'])


def propose(host: str, name: str) -> str:
    made = ask('upgrade', host, f'{name}/counts.py', '--yes')
    hashes[name] = made['hash']
    return str(made['program'])


def agree(name: str, *hosts: str) -> None:
    with ThreadPoolExecutor() as pool:
        list(pool.map(lambda host: must('host', 'agree', host, hashes[name]), hosts))


def found(h: FourHosts) -> None:
    """four hosts run the first program"""
    h.compose('organism', 'counts', write('first', 0), '-o', 'counts.toml')
    for host in OWNERS:
        must('host', 'configure', 'counts.toml', '--found', '--program', 'first/counts.py', *h.place(host))
        h.start(host)
    h.await_health('counts.toml')
    h.publish()
    writer.start()
    until(lambda: len(writer.acknowledged) > 1, 'the first writes')


def unfit(_: FourHosts) -> None:
    """a rule that was changed without a revision, and an upgrade that fails, are not proposed"""
    edited = write('edited', 0, step=2)
    refused('another result than this member has signed', 'check', 'upgrade', 'north', '--program', edited)
    refused('another result than this member has signed', 'upgrade', 'north', edited, '--yes')
    refused('fails `check upgrade`', 'upgrade', 'north', write('fails', 1, more='\n    def on_upgrade(self) -> None:\n        raise ValueError\n'), '--yes')
    assert not node('north')['proposals']


def consent(_: FourHosts) -> None:
    """an owner can read all of the source, none of which runs before that owner agrees, and then only unchanged"""
    write('a', 1)
    hashes['a.digest'] = propose('north', 'a')
    shown = must('host', 'agree', 'south', hashes['a'], '--list')
    files = [Path(path) for path in re.findall(r'^ +(/\S+\.py)$', shown, re.M)]
    assert [f.read_bytes() for f in files] == [Path('a', name).read_bytes() for name in ('counts.py', 'helpers.py')], shown
    assert {f.parent.name for f in files} == {hashes['a.digest']}, files
    assert '/south/' not in Path('ran').read_text(encoding='utf-8')
    refused('other source', 'host', 'agree', 'south', hashes['a'], '--program', 'first/counts.py')
    agree('a', 'south')
    until(lambda: 'once a quorum agrees' in note('south', 'a'), 'south to wait for a quorum')
    files[1].write_text('LABEL = 8\n', encoding='utf-8')
    Path('east/broken').touch()
    agree('a', 'east')
    until(lambda: 'has changed' in node('south')['proposals'][0]['note'], 'south to refuse its edited copy')
    assert runs('south') != hashes['a.digest']


def fallback(_: FourHosts) -> None:
    """a host whose new program does not start returns to the old one"""
    until(lambda: 'did not start here' in note('east', 'a'), 'east to give up')
    assert runs('east') == 'first' and program_of('east').read_bytes() == Path('first/counts.py').read_bytes()
    Path('east/broken').unlink()
    until(lambda: runs('north') == hashes['a.digest'], 'north to restart')
    assert '/west/' not in Path('ran').read_text(encoding='utf-8')
    for host in 'north', 'west':
        assert re.search(r'revision 1 is missing from the program of .*west', run('doctor', host).out), host


def withdraw(_: FourHosts) -> None:
    """a host returns to its program when its owner withdraws, or the proposal is cancelled"""
    agree('a', 'south')
    until(lambda: runs('south') == hashes['a.digest'], 'south to restart')
    must('host', 'agree', 'south', hashes['a'], '--refuse')
    until(lambda: runs('south') == 'first', 'south to return')
    must('upgrade', 'north', '--cancel')
    until(lambda: runs('north') == 'first', 'north to return')


def absent(h: FourHosts) -> None:
    """of two proposals an owner backs one, and nobody restarts beside a host that does not answer"""
    write('b', 1, label=5)
    write('c', 1, label=9)
    propose('east', 'b')
    hashes['c.digest'] = propose('north', 'c')
    h.nodes['west'].send_signal(signal.SIGSTOP)
    try:
        agree('c', 'south', 'east')
        assert ask('host', 'agree', 'east', hashes['b'], '--list')['proposals'][0]['decision'] == 'refused'
        for host in 'north', 'south', 'east':
            until(lambda host=host: re.search('west.* does not answer', note(host, 'c')), f'{host} to wait for west')
            assert runs(host) == 'first'
    finally:
        h.nodes['west'].send_signal(signal.SIGCONT)


def upgrade(_: FourHosts) -> None:
    """all hosts want to restart at once, take turns, and begin the revision"""
    agree('c', 'west')
    assert ask('upgrade', 'north', 'c/counts.py', '--yes', '--wait', *WAIT)['in_force']
    until(lambda: all(runs(host) == hashes['c.digest'] for host in OWNERS), 'every host to run the program')
    assert must('call', 'west', 'label', '{"name": "x"}', *OPERATOR, *WAIT).strip() == '9'
    assert must('get', 'west', 'x', '--map', 'labels', *WAIT).strip() == '9'
    assert ask('upgrade', 'north', 'c/counts.py', '--yes')['in_force']
    until(lambda: 'another program' in note('east', 'b'), 'the competing proposal to end')


def by_hand(h: FourHosts) -> None:
    """a host that is started by hand with other source is named, and its node shows its new commands"""
    h.await_health('north')
    h.nodes['west'].terminate()
    assert h.nodes.pop('west').wait() == 0
    config = Path('west/node.toml')
    config.write_text(re.sub(r'/west/programs/\w+/', '/other/', config.read_text(encoding='utf-8')), encoding='utf-8')
    write('other', 1, more='# edited', label=9)
    h.start('west')
    for host in 'north', 'west':
        for command in 'status', 'doctor':
            until(lambda words=(command, host): re.search('different programs of one revision.*west', run(*words).out), f'{command} to name west')
    until(lambda: not Path('west/programs/switch').exists(), 'west to forget its copy')
    assert 'label' in must('call', 'west', 'counts').lower()


def first_file(h: FourHosts) -> None:
    """`host start` accepts the first file after a revision has added a map"""
    contact = h.init('alone')
    must('compose', 'organism', 'counts', 'first/counts.py', *OPERATOR, '--hosts', contact, '-o', 'alone.toml')
    try:
        must('host', 'start', 'alone.toml', *h.place('alone'), '--program', 'first/counts.py', '--no-systemd', '--wait', *WAIT)
        assert ask('upgrade', 'alone', 'c/counts.py', '--yes', '--wait', *WAIT)['in_force']
        must('host', 'stop', 'alone')
        must('host', 'start', 'alone.toml', '--dir', 'alone', '--program', 'c/counts.py', '--no-systemd', '--wait', *WAIT)
    finally:
        run('host', 'stop', 'alone')


def writes(_: FourHosts) -> None:
    """no write has failed, and each is there once"""
    writer.stops.set()
    writer.join()
    assert not writer.failed, writer.failed
    rows = must('get', 'site', '--map', 'totals', '--csv', *WAIT).split()[1:]
    assert sorted(rows) == sorted(f'{name},1' for name in writer.acknowledged), rows
    print(f'# {len(rows)} writes')


def main() -> int:
    with four_hosts() as hosts:
        failed = play([found, unfit, consent, fallback, withdraw, absent, upgrade, by_hand, writes, first_file], hosts, go_on=False)
        writer.stops.set()
        for host in OWNERS if failed else ():
            for line in Path(f'{host}.log').read_text(encoding='utf-8').splitlines()[-12:]:
                print(f'# {host}: {line}')
        return int(failed)


if __name__ == '__main__':
    sys.exit(main())
