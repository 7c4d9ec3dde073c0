#!/usr/bin/env python3
"""An owner's control of the journal, and `coalition history`, on real processes.

  live_journal.py PROGRAM

The cases build on each other. North keeps a journal by default, south begins late, and east encrypts its own.
"""
import contextlib
import json
import re
import select
import shutil
import subprocess
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any

from hosts_bed import Hosts, ask, fix_writers, must, on_terminal, play_on_hosts
from program import PROGRAM, Up, run
from tap import PATIENCE, free_port, free_ports, until
from wire_bed import tmpfs

SURFACES = '''schema_version = 1
kind = "organism"
name = "notes"
surface = [{ kind = "map", name = "notes", layout = "str>str" }, { kind = "stream", name = "events", layout = "str" }]
'''
HOSTS = 'north', 'south', 'east'
OPERATOR = '--key', 'operator.key'
CLOSED = 'only the listed keys, and the hosts'
WRITTEN: list[str] = []  # the values of the key `k`


def put(value: str, file: str = 'site') -> None:
    must('put', file, 'k', value, *OPERATOR, '--timeout', PATIENCE)
    if file == 'site':
        WRITTEN.append(value)


def history(*words: object, file: str = 'site') -> list[Any]:
    done = run('history', file, *words, '--json')
    return [json.loads(line) for line in done.out.splitlines()] if done.status == 0 else []


def values(*words: object, file: str = 'site') -> list[str]:
    return [change['value'] for record in history(*words, file=file) for change in record['changes']]


def journal(host: str) -> Any:
    """That of the node's newest member."""
    return ask('host', 'journal', host)['components'][-1]['journal']


def recorded_by(host: str) -> set[str]:
    return {row['component'] for row in ask('host', 'journal', host)['components'] if row['journal']}


def refused(*words: object, saying: str) -> None:
    done = run(*words)
    assert done.status != 0 and saying in done.err, (words, done)


def stored(folder: str) -> bytes:
    return b''.join(path.read_bytes() for path in Path(folder).glob('state/journal/*/*'))


def stop(hosts: Hosts, *names: str) -> None:
    for name in names:
        hosts.nodes[name].terminate()
        assert hosts.nodes.pop(name).wait(PATIENCE) == 0


def initialise(hosts: Hosts, name: str) -> str:
    hosts.port[name] = free_ports(2)
    made = ask('host', 'init', f'127.0.0.1:{hosts.port[name]}', '--name', name, '--dir', name)
    hosts.peer[name] = made['peer']
    return str(made['contact'])


@contextlib.contextmanager
def started(folder: str, *words: object) -> Iterator[None]:
    try:
        must('host', 'start', *words, '--no-systemd', '--wait')
        yield
    finally:
        must('host', 'stop', folder)


def recorded(hosts: Hosts) -> None:
    """a new host records every command unless its owner opts out, and status, the handshake and a new node file say so"""
    Path('author.toml').write_text(SURFACES, encoding='utf-8')
    for key in 'operator', 'auditor', 'stranger', 'store':
        must('key', 'new', f'{key}.key')
    must('compose', 'organism', 'notes', 'author.toml', *OPERATOR, '--public', '--quorum', 'two-thirds',
         '--hosts', *(initialise(hosts, host) for host in HOSTS), '-o', 'notes.toml')
    fix_writers('notes.toml')
    for host in HOSTS:
        must('host', 'configure', 'notes.toml', '--found', *hosts.place(host), *['--no-journal'] * (host == 'south'))
    east = Path('east/node.toml')
    east.write_text('store_key = "../store.key"\n' + east.read_text(encoding='utf-8'), encoding='utf-8')
    hosts.start(*HOSTS)
    must('committee', 'notes.toml', '--wait')
    must('handshake', 'north', '-o', 'site')
    for value in 'first value', 'second value', 'third value':
        put(value)
    must('put', 'site', 'other', 'unrelated', *OPERATOR)
    must('collection', 'write', 'site', 'notes', 'stream', 'events', 'append', 'an event', *OPERATOR)
    assert values('k', *OPERATOR, '--complete') == WRITTEN

    listed = json.loads(Path('site/notes.json').read_text(encoding='utf-8'))['hosts']
    assert {host['name'] for host in listed if 'journals' in host} == {'north', 'east'}, listed
    assert Path('site/notes.html').read_text(encoding='utf-8').count('Keeps a journal of') == 2
    assert 'from the first command' in must('status', '--node', 'north/node.toml')
    assert 'journal' not in must('status', '--node', 'south/node.toml')


def selections(hosts: Hosts) -> None:
    """history selects by stream, cursor, count and host, and follows"""
    assert values('--stream', 'events', *OPERATOR) == ['an event']
    first = history('k', *OPERATOR, '--count', 1)
    assert len(first) == 1 and values('k', *OPERATOR, '--after', first[0]['cursor']) == WRITTEN[1:]
    assert values('k', *OPERATOR, '--host', hosts.peer['east']) == WRITTEN
    refused('history', 'site', *OPERATOR, '--host', hosts.peer['south'], saying='journal')
    assert "one host's word" in run('history', 'site', 'unused', *OPERATOR).err
    proven = run('history', 'site', 'unused', *OPERATOR, '--complete').err
    assert 'has no changes' in proven and "one host's word" not in proven, proven
    words = [PROGRAM, 'history', 'site', 'k', *OPERATOR, '--watch', '--json', '--after', history('k', *OPERATOR)[-2]['cursor']]
    must('host', 'journal', 'north', 'auditor.key')
    words[words.index('operator.key')] = 'auditor.key'  # two links cannot share a key
    with subprocess.Popen(words, stdout=subprocess.PIPE, bufsize=0) as watcher:
        try:
            for value in None, 'watched value':
                if value:
                    put(value)
                assert watcher.stdout and select.select([watcher.stdout], [], [], PATIENCE)[0]
                assert json.loads(watcher.stdout.readline())['changes'][0]['value'] == WRITTEN[-1]
        finally:
            watcher.terminate()


def readers(hosts: Hosts) -> None:
    """a change of readers holds when the command returns, and survives a new node file"""
    auditor = ask('key', 'show', 'auditor.key')['peer']
    assert values('k', '--key', 'auditor.key') == WRITTEN
    refused('history', 'site', '--key', 'stranger.key', saying='reader')
    must('host', 'configure', 'notes.toml', *hosts.place('north'), '--force')
    shown = ask('host', 'journal', 'north')
    assert shown['kept'] and shown['readers'] == [auditor], shown
    must('host', 'journal', 'north', auditor, '--remove')
    refused('history', 'site', '--key', 'auditor.key', saying='reader')
    assert 'Anybody' in on_terminal('y\n', 'host', 'journal', 'north', '--everyone')
    assert values('k') == WRITTEN
    refused('host', 'journal', 'north', auditor, '--remove', saying='--remove --everyone')
    must('host', 'journal', 'north', '--everyone', '--remove')
    refused('history', 'site', saying='reader')
    refused('host', 'journal', 'north', auditor, '--remove', saying='not among the readers')
    refused('host', 'journal', 'north', 'author.toml', saying='no peer id')
    refused('host', 'journal', 'south', auditor, saying='--on')


def late_host(hosts: Hosts) -> None:
    """a host that begins late has the whole history"""
    stop(hosts, 'south')
    assert 'restart the node' in must('host', 'journal', 'south', '--on')
    hosts.start('south')
    put('after the restart')
    until(lambda: values('k', *OPERATOR, '--host', hosts.peer['south'], '--complete') == WRITTEN, 'the history at south')


def copies(hosts: Hosts) -> None:
    """a copy verifies with every host off, and a store key leaves no plain text"""
    stop(hosts, *HOSTS)
    shutil.copytree('north/state/journal', 'copy/journal')
    assert values('k', '--journal', 'copy', '--complete') == WRITTEN
    assert b'first value' in stored('north') and stored('east') and b'first value' not in stored('east')
    assert values('k', '--journal', 'east', '--complete') == WRITTEN
    shutil.copytree('copy/journal', 'archive/renamed')
    refused('history', 'site', '--journal', 'archive/renamed', saying='keep that name')
    refused('history', 'site', '--journal', 'east/state', saying='store key')
    assert ask('host', 'journal', 'north')['components'] is None
    refused('host', 'journal', 'north', '--drop-before', 'now', saying='does not answer')
    hosts.start(*HOSTS)


def rotation(hosts: Hosts) -> None:
    """the history goes on through a rotation, and outlasts the retired deployment's data"""
    old = hosts.own('north')['deployment']
    must('rotate', 'north', '--admit', ask('key', 'show', 'stranger.key')['peer'], *OPERATOR, '-o', 'june', '--grace', '1s', '--detach')
    for host in HOSTS:
        until(lambda: run('host', 'agree', host, '--yes').status == 0, f'{host} to agree')  # noqa: B023
    until(lambda: old in ask('status', '--node', 'north/node.toml')['nodes'][0]['freed'], 'the old data to be deleted')
    put('after the rotation')
    assert values('k', *OPERATOR, '--host', hosts.peer['north'], '--complete') == WRITTEN
    assert len(list(Path('north/state/journal').iterdir())) == 2


def dropping(hosts: Hosts) -> None:
    """only the owner drops; readers are told, and the host does not fetch it again, as one does that has lost it"""
    for wrong in 'yesterday', '2020-02-30', '2999-01-01', '90':
        assert run('host', 'journal', 'north', '--drop-before', wrong).status == 2, wrong
    for early in '2020-01-31', '2020-01-31T12:00:00Z', '90d':
        assert 'dropped nothing' in must('host', 'journal', 'north', '--drop-before', early)
    assert b'first value' in stored('north')
    assert 'This deletes' in on_terminal('y\n', 'host', 'journal', 'north', '--drop-before', 'now')
    assert b'value' not in stored('north')
    stop(hosts, 'north', 'south')
    shutil.rmtree('south/state/journal')
    hosts.start('north', 'south')
    put('after the drop')
    # North would have fetched by the time that south has.
    until(lambda: b'first value' in stored('south'), 'south to fetch from east')
    assert b'first value' not in stored('north')
    done = run('history', 'site', 'k', *OPERATOR, '--host', hosts.peer['north'])
    assert 'after the drop' in done.out and 'first value' not in done.out and 'in no journal' in done.err, done
    assert done.status == 1, done
    for option in ['--watch'], ['--count', 1]:
        assert 'has a gap' in (cut := run('history', 'site', 'k', *OPERATOR, '--host', hosts.peer['north'], *option)).err and cut.status == 1, cut
    must('history', 'site', 'k', *OPERATOR, '--host', hosts.peer['north'], *done.err.split('`')[1].split())
    assert run('history', 'site', *OPERATOR, '--host', hosts.peer['north'], '--complete').status == 1
    assert 'were dropped' in must('host', 'journal', 'north')
    assert values('k', *OPERATOR, '--complete') == WRITTEN


def backup(hosts: Hosts) -> None:
    """a lone host's history survives a backup and a restore, and its modules keep no journal"""
    stop(hosts, *HOSTS)
    contact = initialise(hosts, 'lone')
    must('compose', 'organism', 'notes', 'author.toml', *OPERATOR, '--hosts', contact, '-o', 'one.toml')
    must('compose', 'coalition', 'solo', 'one.toml', '--module', 'atlas', *OPERATOR, '--hosts', contact, '-o', 'solo.toml')
    with started('lone', 'solo.toml', '--dir', 'lone'):
        put('saved', 'one.toml')
        assert values('k', *OPERATOR, file='one.toml') == ['saved']
        assert recorded_by('lone') == {'notes'}
        Path('lone/state/journal/00.part').mkdir()
        Path('lone/state/journal/00.part/0-0.seg').write_bytes(b'unfinished')
        must('backup', 'lone', '-o', 'monday', '--with-key')
    assert list(Path('monday').rglob('*.seg')) and not list(Path('monday').rglob('*.part'))
    shutil.rmtree('lone')
    must('restore', 'monday', 'lone', '--accept-loss')
    with started('lone', 'lone'):
        put('restored', 'one.toml')
        assert values('k', *OPERATOR, '--complete', file='one.toml') == ['saved', 'restored']
        must('host', 'journal', 'lone', '--off')
        refused('history', 'one.toml', *OPERATOR, saying='journal')
        must('host', 'start', 'lone', '--journal', '--no-systemd', '--wait')
        assert recorded_by('lone') == {'notes'}
        assert values('k', *OPERATOR, '--complete', file='one.toml') == ['saved', 'restored']


def reads(name: str) -> bool:
    return values('k', '--key', 'auditor.key', file=f'{name}.toml') == [name]


def who_reads(host: str) -> dict[str, str]:
    lines = (f['what'].split(': ', 1) for f in json.loads(run('doctor', host, '--json').out)['findings'] if f['check'] == 'reads')
    return {name: text for names, text in lines for name in names.split(', ')}


def several(hosts: Hosts) -> None:
    """a reader, a drop and --off concern one organism, and a file without a stream has no journal by default"""
    contact = initialise(hosts, 'town')
    Path('maps.toml').write_text(SURFACES.replace(', { kind = "stream", name = "events", layout = "str" }', ''), encoding='utf-8')
    for name, source in ('poll', 'author.toml'), ('payroll', 'author.toml'), ('plain', 'maps.toml'), ('later', 'author.toml'):
        must('compose', 'organism', name, source, *OPERATOR, '--hosts', contact, '-o', f'{name}.toml')
    must('host', 'configure', 'poll.toml', 'payroll.toml', 'plain.toml', '--found', *hosts.place('town'))
    with started('town', 'town'):
        for name in 'poll', 'payroll':
            put(name, f'{name}.toml')
        assert recorded_by('town') == {'poll', 'payroll'}
        for change in ['auditor.key'], ['--everyone'], ['--off'], ['--drop-before', 'now']:
            refused('host', 'journal', 'town', *change, '--yes', saying='name the organism with --component')
            refused('host', 'journal', 'town', *change, '--yes', '-c', 'pol', saying='it runs poll, payroll, plain')
        refused('host', 'journal', 'town', 'auditor.key', '--all', saying='one organism')
        must('host', 'journal', 'town', 'auditor.key', '-c', 'poll')
        assert reads('poll')
        assert who_reads('town') == {'poll': CLOSED + "; this host's journal is also open to 1 key", 'payroll': CLOSED, 'plain': CLOSED}
        refused('history', 'payroll.toml', '--key', 'auditor.key', saying='--component payroll')
        must('host', 'journal', 'town', 'auditor.key', '--remove', '--all')
        must('host', 'journal', 'town', '--everyone', '-c', 'payroll', '--yes')
        assert reads('payroll') and not reads('poll')
        assert who_reads('town') == {'poll': CLOSED, 'payroll': "anybody; this host's journal is open to everyone", 'plain': CLOSED}
        must('host', 'journal', 'town', '--everyone', '--remove', '-c', 'payroll')
        assert ask('host', 'journal', 'town', '--drop-before', 'now', '-c', 'plain', '--yes')['dropped']['segments'] == 0
        must('host', 'journal', 'town', '--off', '-c', 'poll')
        assert recorded_by('town') == {'payroll'}
        assert must('host', 'journal', 'town', '-c', 'poll').strip() == (
            'poll: no journal; only the present data, and the stream events (the newest 65536 items, within 16 MiB)')
        assert ask('host', 'journal', 'town', '--drop-before', 'now', '-c', 'poll', '--yes')['dropped']['segments'] > 0
        must('host', 'journal', 'town', '--on', '-c', 'payroll')
        until(lambda: 'only the owner deletes it' in Path('town/host.log').read_text(encoding='utf-8'),
              'the running node to protect its default journal')
        assert values('k', *OPERATOR, '--complete', file='payroll.toml') == ['payroll']


def from_0_7(_: Hosts) -> None:
    """an older directory keeps its setting and its readers for the organisms that it has, and a later one gets the defaults"""
    file, mark = Path('town/node.toml'), Path('town/state/earlier-organisms')
    bare = re.sub(r'(?m)^journal.*\n', '', file.read_text(encoding='utf-8'))
    with_later = bare.replace('components = [', 'components = [{ file = "../later.toml" },')
    auditor = ask('key', 'show', 'auditor.key')['peer']
    mark.unlink()
    file.write_text(with_later, encoding='utf-8')
    Path('town/state/found-once').touch()
    with started('town', 'town'):
        put('later', 'later.toml')
        assert recorded_by('town') == {'later'}
    file.write_text(f'journal = true\njournal_readers = ["{auditor}"]\n{with_later}', encoding='utf-8')
    with started('town', 'town'):
        assert recorded_by('town') == {'poll', 'payroll', 'plain', 'later'}
        assert reads('payroll') and values('k', *OPERATOR, file='later.toml') == ['later'] and not reads('later')
        shown = ask('host', 'journal', 'town', auditor, '--remove', '-c', 'poll')
        assert shown['readers'] == [] and 'journal_readers = []' in file.read_text(encoding='utf-8') and reads('payroll'), shown
    file.write_text(re.sub(r'(?m)^journal = .*\n', '', file.read_text(encoding='utf-8')), encoding='utf-8')
    must('fork', 'town', '-o', 'village', '--at', f'127.0.0.1:{free_port()}', '--force', '--yes')
    assert {(x['name'].partition('.')[0], x['kept'], len(x['readers'])) for x in ask('host', 'journal', 'village')['organisms']} == {
        ('poll', True, 0), ('payroll', True, 1), ('plain', False, 1), ('later', True, 0)}
    with started('village', 'village'):
        assert {name.partition('.')[0] for name in recorded_by('village')} == {'poll', 'payroll', 'later'}
    shutil.rmtree('town/state')  # as after the loss of a disk
    file.write_text(f'journal = true\njournal_readers = ["{auditor}"]\n{bare}', encoding='utf-8')
    before = file.read_text(encoding='utf-8')
    Path('payroll.toml').rename('away.toml')
    for words in (('journal', 'town', '--off', '-c', 'poll'), ('start', 'town', '--no-journal', '--no-systemd'),
                  ('configure', 'poll.toml', 'away.toml', '--dir', 'town', '--force')):
        refused('host', *words, saying='`journal_readers`')
    assert file.read_text(encoding='utf-8') == before
    Path('away.toml').rename('payroll.toml')
    Path('town/state').mkdir(0o700)
    Path('town/state/found-once').touch()
    with started('town', 'town'):
        put('payroll', 'payroll.toml')
        assert reads('payroll') and set(mark.read_text(encoding='utf-8').split()) == {'poll', 'payroll', 'plain'}


def with_up(_: Hosts) -> None:
    """`up` keeps a journal that its operator can read, until it is told not to"""
    with Up('.', 'author.toml', name='run') as up:
        must('put', 'run', 'k', 'local', '--key', up.key)
        assert values('k', '--complete', file='run') == ['local']
    with Up('.', 'author.toml', ['--no-journal'], name='run'):
        refused('history', 'run', saying='no host keeps a journal')


def society(_: Hosts) -> None:
    """a society's organisms have no journal, even if its node file asks for one, and another organism on its node has one"""
    at = f'127.0.0.1:{free_port()}'
    must('society', 'new', 'team', '--at', at)
    refused('host', 'start', 'team', '--journal', saying='society keeps no journal')
    own = [x['name'] for x in ask('host', 'journal', 'team')['organisms']]
    assert len(own) == 4, own
    for name in own:
        refused('host', 'journal', 'team', '--on', '-c', name, saying='can have no journal')
    must('compose', 'organism', 'guest', 'author.toml', *OPERATOR, '--hosts', f'{ask("key", "show", "team/node.key")["peer"]}@{at}',
         '-o', 'guest.toml')
    file, log = Path('team/node.toml'), Path('team.log')
    text = file.read_text(encoding='utf-8').replace('components = [', 'components = [{ file = "../guest.toml" },')
    for keys in '', 'journal = true\n':
        file.write_text(keys + text, encoding='utf-8')
        with log.open('w', encoding='utf-8') as out, subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', file, '--found'], stdout=out, stderr=out) as node:
            try:
                until(lambda: 'listens on' in log.read_text(encoding='utf-8'), 'the society to start')
                assert recorded_by('team') == {'guest'}
            finally:
                node.terminate()
    must('host', 'journal', 'team', '--off', '-c', 'guest')
    assert not any(x['kept'] for x in ask('host', 'journal', 'team')['organisms'])


def full_disk(hosts: Hosts) -> None:
    """on a disk that is nearly full the committee goes on, the owner is warned, and the gap is filled later"""
    disk = Path(tmpfs('disk', '400m'))
    try:
        shutil.move('south/state', disk)
        Path('south/state').symlink_to(disk.resolve() / 'state')
        hosts.start(*HOSTS)
        put('before the disk fills')
        until(lambda: b'before the disk fills' in stored('south'), 'south to record')
        with (disk / 'filler').open('wb', buffering=0) as filler:
            while journal('south').get('error') != 'full':
                assert shutil.disk_usage(disk).free > 16 << 20, 'the journal left no room for the log'
                filler.write(bytes(min(shutil.disk_usage(disk).free // 4, 64 << 20)))
                put(f'filling {len(WRITTEN)}')
                values('k', *OPERATOR, '--host', hosts.peer['south'])
        put('while it is full')  # it needs all three members
        assert 'the log needs the remaining disk space' in must('status', '--node', 'south/node.toml')
        assert 'the journal of the node' in run('doctor', 'south').out
        assert b'while it is full' not in stored('south')
        (disk / 'filler').unlink()
        until(lambda: put(f'with room {len(WRITTEN)}') or 'error' not in journal('south'), 'the journal to be written again')  # type: ignore[func-returns-value]
        until(lambda: values('k', *OPERATOR, '--host', hosts.peer['south'], '--complete') == WRITTEN, 'the gap to be filled')
    finally:
        hosts.kill(*hosts.nodes)
        subprocess.run(['umount', '-l', disk], check=True)


if __name__ == '__main__':
    sys.exit(play_on_hosts([recorded, selections, readers, late_host, copies, rotation, dropping, backup, several, from_0_7, with_up, society, full_disk]))
