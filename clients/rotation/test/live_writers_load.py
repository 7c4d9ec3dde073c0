"""A listed organism with 100 MB admits 100 writers, one at a time, while a client writes."""
import os
import re
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import coalition
from live_bed import ask, checked
from rotation_bed import WAIT, key
from started_bed import agree, main
from tap import PATIENCE, until
from writers_bed import OPERATOR, OWNERS, found, propose, writes


def use(name):
    """The memory and the disk of that host, in bytes."""
    log = str(Path(name, 'state').resolve())
    for process in Path('/proc').glob('[0-9]*'):
        try:
            if any(os.readlink(fd).startswith(log) for fd in process.glob('fd/*')):
                memory = int(re.search(r'RssAnon:\s+(\d+)', (process / 'status').read_text())[1]) * 1024
                return memory, sum(p.stat().st_size for p in Path(name).rglob('*') if p.is_file())
        except OSError:
            continue
    return None


def put(bond, entries):
    began = time.monotonic()
    coalition.Transaction(bond).then(bond.surface('ships')).extend(entries).commit(PATIENCE)
    return time.monotonic() - began


def write_until(bond, done):
    waits = []
    while not done.wait(0.05):
        waits.append(put(bond, {8: 'Petrel'}))
    return waits


def hundred_writers():
    """the hosts grow by under 5 %, no write fails, and the first proof and handshake work"""
    found('--listed')
    checked('get', 'site', '7', '--proof', 'first.proof', *WAIT)
    with coalition.Agent(key=coalition.read_key('ann.key')) as agent, ThreadPoolExecutor() as pool:
        bond, done = agent.bind_file('berths.toml'), threading.Event()
        for first in range(100, 5100, 10):
            put(bond, {i: os.urandom(10000).hex() for i in range(first, first + 10)})
        checked('committee', 'north', '--wait', *WAIT)
        before = [until(lambda name=name: use(name), 'its process') for name in OWNERS]
        writing = pool.submit(write_until, bond, done)
        try:
            for i in range(100):
                proposal = propose('writers', 'north', '--admit', key(f'writer{i}'), *OPERATOR)
                agree('north', proposal)
                agree('south', proposal)
        finally:
            done.set()
        waits = writing.result()
    after = [until(lambda name=name: use(name), 'its process') for name in OWNERS]
    print(f'# memory and disk: {before} -> {after}; the longest of {len(waits)} writes took {max(waits):.3f} s')
    assert all(new < 1.05 * old for host in zip(before, after, strict=True) for old, new in zip(*host, strict=True))
    assert len(ask('writers', 'site', *OPERATOR, *WAIT)['writers']) == 102 and writes('writer0') and writes('writer99')
    checked('handshake', 'east', '-o', 'later')
    checked('check', 'proof', 'first.proof', '--trust', 'later')


main([hundred_writers])
