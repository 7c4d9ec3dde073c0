#!/usr/bin/env python3
"""A Chronicle with more entries than an auditor holds: readers, the feed, a backup and lost files.

  live_history.py PROGRAM
"""
import json
import os
import shutil
import sys
import tempfile
import urllib.error
import urllib.request
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from frame import facts, run, write
from live_bed import answered, ask, checked
from service_bed import Running, example
from tap import PATIENCE, play, until

import coalition
from coalition.chronicle import Chronicle

WRITERS = 8
EACH = 135  # of 8 KiB: the 4 MiB that an auditor holds, and two bundles more
WAIT = ('--timeout', str(PATIENCE))
NOTICE = 'run \u202egnp.exe\u2066 \u009b'


def history(up, member):
    return sorted(Path(up.dir, member, 'state/history').glob('*/*/*-????????????????'))


def served_feed(up):
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with direct.open(up.members['chronicle-2']['http'] + '/chronicle/feed.atom', timeout=PATIENCE) as answer:
            return answer.read().decode()
    except urllib.error.URLError:
        return ''


def write_some(up, n):
    with coalition.Agent(key=coalition.new_key()) as agent:
        log = Chronicle(agent, up.file, timeout=PATIENCE)
        return [log.append('other:n', os.urandom(8192)) for _ in range(n)]


def grow(up, each):
    """Writes a notice and so many entries for each writer, and audits them. Returns their number."""
    size = WRITERS * each + 2  # with the publication
    ask('advise', up.file, NOTICE, '--key', up.key, *WAIT)
    early = write('.', 'early', checked('chronicle', 'prove', up.file, '1', *WAIT))
    with ThreadPoolExecutor(WRITERS) as pool:
        assert sorted(sum(pool.map(write_some, [up] * WRITERS, [each] * WRITERS), [])) == list(range(3, size + 1))
    until(lambda: {d['archived'] for d in up.drivers('chronicle')} == {size}, 'the archives')
    until(lambda: all(len(history(up, member)) == size // 256 for member in up.members), 'the files')
    late = write('.', 'late', checked('chronicle', 'prove', up.file, '300', *WAIT))
    assert facts('chronicle', 'archive', up.file, 'kept', *WAIT)['entries'] == size
    anchors = next(Path(up.dir, 'chronicle-1/state/anchors').glob('?' * 64))
    report = facts('chronicle', 'verify', up.file, '--archive', 'kept', '--proof', early, '--proof', late,
                   '--anchors', str(anchors), *WAIT)
    assert report['verdict'] == 'ok' and report['size'] == size and report['anchors'] > 0, report
    return size


def outgrows(up):
    """old entries are listed, proven, archived and verified"""
    size = grow(up, EACH)
    listed = checked('chronicle', 'list', up.file, '--from', 'kept', '--json').splitlines()
    assert [json.loads(line)['seq'] for line in listed] == list(range(1, size + 1))


def backs_up(up):
    """within one segment, a backup needs no `history`"""
    first = history(up, 'chronicle-1')[0]
    first.rename('aside')
    assert 'verified' in checked('backup', f'{up.dir}/chronicle-1', '-o', 'whole')
    os.rename('aside', first)
    with open('whole/manifest.json', 'a') as manifest:  # as long as that of 100,000 files
        manifest.write(' ' * (17 << 20))
    assert 'verified' in checked('restore', 'whole', '--check')


def waits(up):
    """`committee --wait` waits for a member whose `history` lacks entries"""
    committee = ('committee', up.file, '--component', 'chronicle')
    checked(*committee, '--wait', *WAIT)
    files = len(history(up, 'chronicle-3'))
    folder = Path(up.dir, 'chronicle-3/state/history')
    shutil.rmtree(folder)
    folder.touch()  # so that it cannot write them again
    up.kill(['chronicle-3'])
    until(lambda: 'has not caught up' in answered(*committee)[1], 'the verdict')
    status, _, said = run(*committee, '--wait', '--timeout', '1')
    assert status == 3, said
    folder.unlink()
    checked(*committee, '--wait', *WAIT)
    assert len(history(up, 'chronicle-3')) == files


def feeds(up):
    """after a restart the feed has an old notice, without the characters that reorder it"""
    shutil.rmtree(Path(up.dir, 'chronicle-2/state/history'))
    shutil.rmtree(Path(up.dir, 'chronicle-2/state/chronicle'))
    up.kill(['chronicle-2'])
    until(lambda: 'gnp.exe' in served_feed(up), 'the notice')
    checked('chronicle', 'feed', up.file, '-o', 'feed.atom', *WAIT)
    for feed in served_feed(up), Path('feed.atom').read_text():
        assert 'gnp.exe' in feed and not set(feed) & set('\u202e\u2066\u009b'), feed


def tell(*steps):
    with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
        os.chdir(folder)
        with Running(folder, example(folder, 'chronicle'), '--http') as running:
            sys.exit(1 if play(steps, running) else 0)


if __name__ == '__main__':
    tell(outgrows, backs_up, waits, feeds)
