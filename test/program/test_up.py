#!/usr/bin/env python3
"""What `coalition up` says of a member that ends: why, what helps, and ever less often.

  test_up.py PROGRAM

Real processes on loopback. Speaks TAP.
"""
import json
import os
import re
import shutil
import signal
import struct
import subprocess
from pathlib import Path

import apart
import frame
from frame import PATIENCE, Missing, facts, refused, run, until, write
from program import Up

FILE = 'schema_version = 1\ninstance_name = "up"\n[atlas]\ninstance = "default"\ntrust = "all"\nacl = []\n'


def start(folder, *options):
    return Up(folder, write(folder, 'c.toml', FILE), options)


def ended(up, member, part, times=1):
    """The events that say so of the member, once there are that many."""
    def found():
        return [e for e in up.events if e['event'] == 'ended' and e['member'] == member and part in e['reason']]
    up.wait(lambda: len(found()) >= times, f'{member} to end with {part!r}')
    return found()[:times]


def reasons(folder):
    """a member that ends is said with its reason and, when it goes on so, with a longer pause"""
    up = start(folder)
    try:
        up.wait(lambda: up.ready, '`up` to be ready')
        write(os.path.join(up.dir, 'atlas-1'), 'node.toml', 'x = 1\n')
        up.signal('atlas-1', signal.SIGKILL)
        ended(up, 'atlas-1', 'killed by signal 9')
        pauses = [e['again_ms'] for e in ended(up, 'atlas-1', 'node.toml:1:1: unknown key "x"', 5)]
        assert pauses[0] < 1000 < 1500 < pauses[-1], pauses
        os.rename(os.path.join(up.dir, 'atlas-2'), os.path.join(folder, 'gone'))  # at once: it may be making files
        up.signal('atlas-2', signal.SIGKILL)
        e = ended(up, 'atlas-2', 'atlas-2/log: No such file or directory', 2)[-1]
        assert 'put its node.key and node.toml back' in e['remedy'], e
    finally:
        status = up.stop()
    assert status == 0, status
    refused(2, 'atlas-2/node.key: No such file or directory; the folder of a member is incomplete',
            'up', folder + '/c.toml', '--dir', up.dir)


def ports(folder):
    """members listen where the kernel sends no client: nobody takes a port while its member restarts"""
    with start(folder) as up:
        pass
    with open('/proc/sys/net/ipv4/ip_local_port_range', encoding='ascii') as f:
        first = int(f.read().split()[0])
    members = [m for m in os.listdir(up.dir) if m.startswith('atlas-') and '.' not in m]
    found = []
    for member in members:
        with open(os.path.join(up.dir, member, 'node.toml'), encoding='utf-8') as f:
            found.append(int(re.search(r'listen = "127\.0\.0\.1:(\d+)"', f.read()).group(1)))
    assert len(set(found)) == len(members) == 3 and max(found) < first, (found, first)


def bare(folder, state):
    """Makes a state directory as that of a node without components."""
    facts('key', 'new', os.path.join(folder, 'k'))
    node = write(folder, 'node.toml', 'key = "k"\nlisten = "127.0.0.1:0"\n'
                 f'dir = "{state}"\ncomponents = []\n')
    os.mkdir(state)
    process = subprocess.Popen([frame.PROGRAM, 'host', 'start', '--unsupervised', node], stderr=subprocess.DEVNULL)
    until(lambda: os.path.exists(os.path.join(state, 'log', 'key')), 'it to make a log')
    process.terminate()
    process.wait(PATIENCE)


def entry_runs(log):
    """(where its frame begins, where it begins) of each run that holds entries: src/store/frame.h."""
    found, at = [], 0
    while log[at:at + 4] == b'MKF2':
        size, = struct.unpack_from('<I', log, at + 4)
        run, runs = at + 48, []
        while log[run:run + 4] == b'MKRN':
            runs.append(run)
            run += 32 + struct.unpack_from('<I', log, run + 4)[0] + 7 & ~7
        assert log[run:run + 4] == b'MKIX', 'no index behind the runs'
        entry = run + 48
        for run in runs:
            _, _, greatest, named = struct.unpack_from('<IQQB', log, entry)
            entry += 53 if named else 21
            if greatest > 0:
                found.append((at, run))
        at += 48 + size
    assert found, 'no entry is stored'
    return found


def inside_entry(log):
    """Where the records of a run of entries begin; that frame is not the last one."""
    return entry_runs(log)[0][1] + 32


def last_entry(log):
    """The frame that holds the last entry."""
    return entry_runs(log)[-1][0]


def bit(folder):
    """replay names a log with a turned bit, or with nothing in it, the others all the same; a torn tail is no damage"""
    with start(folder) as up:
        until(lambda: run('replay', up.dir)[0] == 0, 'all members to have entries')
    whole = facts('replay', up.dir)
    assert whole['ok'] and whole['unread'] == [] and len(whole['replays']) > 1, whole
    members = [r['member'] for r in whole['replays']]
    empty = os.path.join(folder, 'empty')
    shutil.copytree(up.dir, empty)
    torn = os.path.join(folder, 'torn')
    shutil.copytree(up.dir, torn)
    segment = os.path.join('atlas-1', 'state', 'log', '000001.seg')
    with open(os.path.join(up.dir, segment), 'r+b') as f:
        at = inside_entry(f.read())
        f.seek(at)
        byte = f.read(1)[0]
        f.seek(at)
        f.write(bytes([byte ^ 1]))
    found = facts('replay', up.dir, status=1)
    assert not found['ok'] and [u['member'] for u in found['unread']] == members[:1], found
    assert re.search(r'log/000001\.seg: .* at offset \d+', found['unread'][0]['reason']), found
    assert [r['member'] for r in found['replays']] == members[1:], found
    assert all(r['entries'] > 0 for r in found['replays']), found
    status, _, lines = run('replay', up.dir)
    assert status == 1 and len(lines) == 1 and found['unread'][0]['reason'] in lines[0], lines
    with open(os.path.join(torn, segment), 'r+b') as f:  # as after a crash: no damage
        f.truncate(last_entry(f.read()) + 48)
    found = facts('replay', torn)
    last = {r['member']: r['last'] for r in found['replays']}
    before = next(r['last'] for r in whole['replays'] if r['member'].endswith('/atlas-1'))
    assert found['ok'] and found['unread'] == [] and len(last) == len(members), found
    assert last[os.path.join(torn, 'atlas-1')] < before, (found, before)
    state = os.path.join(empty, 'atlas-1', 'state')
    shutil.rmtree(state)
    bare(folder, state)
    found = facts('replay', empty, status=1)
    assert not found['ok'] and [u['empty'] for u in found['unread']] == [True], found
    assert re.match(r'0 entries are stored here, and \d+ in ', found['unread'][0]['reason']), found


def odd_texts(folder):
    """a source and a path with quotes, backslashes, newlines and other letters reach the member as given"""
    feed = write(folder, 'feed.toml', run('services', 'price-feed', '--example')[1])
    name = re.search(r'^name *= "(.*?)"', Path(feed).read_text(), re.M)[1]
    for turn in ('first', 'second'):  # the second replaces the source in the node file
        mark = os.path.join(folder, f'{turn} "\\\n ü')
        quoted = mark.replace('\\', '\\\\').replace('"', '\\"')
        with start(folder, '--with', feed, '--source', f'{name}=exec:touch "{quoted}"; cat'):
            until(lambda: os.path.exists(mark), 'the source runs')


def outside(folder):
    """`up` warns of a member that was removed or has another key, and its log says what to do"""
    def warns(up, member):
        until(lambda: f'warning: {member} is not on the roster' in up.said(), f'the warning of {member}')
    with start(folder) as up:
        until(lambda: run('committee', up.file, '-c', 'atlas')[0] == 0, 'all members to vote')
        assert 'warning' not in up.said(), up.said()
        facts('committee', up.file, '-c', 'atlas', '--remove', up.members['atlas-3']['peer'], '--key', up.key, '--wait')
        warns(up, 'atlas-3')
    with start(folder) as up:
        warns(up, 'atlas-3')
        assert up.said().count('warning') == 1, up.said()
        home = Path(up.dir, 'atlas-2')
        (home / 'node.key').unlink()
        facts('key', 'new', home / 'node.key')
        up.kill(['atlas-2'])
        warns(up, 'atlas-2')
        assert 'If the key file was replaced, put the old one back' in (home / 'log').read_text()


def late(folder):
    """while a late member holds a new committee at its first rules, `up` is not ready, or warns"""
    def protocols():
        said = json.loads(run('status', up.file, '--json', '-t', '1')[1] or '{}')
        return [c['protocol'] for n in said.get('nodes', []) for c in n.get('components', [])]

    up = start(folder)
    try:
        up.wait(lambda: 'atlas-3' in up.members, 'the last member')
        up.signal('atlas-3', signal.SIGSTOP)
        until(lambda: len(protocols()) == 2, 'a majority to answer')
        was_ready, held = up.ready, max(until(protocols, 'their answer'))
        up.signal('atlas-3', signal.SIGCONT)
        up.wait(lambda: up.ready, '`up` to be ready')
        if 'until all of its members are linked' not in up.said():
            assert held > 1 or not was_ready
            assert max(until(protocols, 'their answer')) > 1
    finally:
        up.stop()


def stated(folder):
    """a port that a file states for one member is not drawn for another, even if only five are left"""
    if not apart.leave():  # for good, so this test is the last
        raise Missing('no network namespace')
    apart.loopback_up()
    try:
        Path('/proc/sys/net/ipv4/ip_local_port_range').write_text('10245 60999')  # `up` draws from 10240
    except OSError as e:
        raise Missing(e) from e
    os.mkdir(os.path.join(folder, 'seats'))
    seats = [f'{facts("key", "new", f"{folder}/seats/{port}.key")["peer"]}@127.0.0.1:{port}' for port in (10240, 10242)]
    notes = write(folder, 'notes.toml', f'schema_version = 1\nkind = "organism"\nname = "notes"\ncommittee = {seats}\n'
                                        '[[surface]]\nkind = "map"\nname = "notes"\nlayout = "str>str"\n')
    with start(folder, '--with', notes) as up:
        assert 'is taken' not in up.said(), up.said()
        assert all(seat in Path(up.dir, 'notes.toml').read_text() for seat in seats)


frame.main(reasons, ports, bit, odd_texts, outside, late, stated)
