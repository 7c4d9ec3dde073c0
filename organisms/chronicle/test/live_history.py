#!/usr/bin/env python3
"""A Chronicle whose oldest entries have left memory: readers, the feed, a backup and a lost disk.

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

from frame import facts, refused, write
from live_bed import ask, checked
from service_bed import Running, example
from tap import PATIENCE, play, until

import mosaik
from mosaik.chronicle import Chronicle

WRITERS, EACH = 8, 135  # of 8 KiB: the 4 MiB that stay in memory, and two bundles more
SIZE = WRITERS * EACH + 1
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


def write_some(up):
    with mosaik.Agent(key=mosaik.new_key()) as agent:
        log = Chronicle(agent, up.file, timeout=PATIENCE)
        return [log.append('other:n', os.urandom(8192)) for _ in range(EACH)]


def outgrows(up):
    """old entries leave memory, and are still listed, proven, archived and verified"""
    ask('advise', up.file, NOTICE, '--key', up.key, *WAIT)
    early = write('.', 'early', checked('chronicle', 'prove', up.file, '1', *WAIT))
    with ThreadPoolExecutor(WRITERS) as pool:
        assert sorted(sum(pool.map(write_some, [up] * WRITERS), [])) == list(range(2, SIZE + 1))
    until(lambda: {(d['dropped'], d['archived']) for d in up.drivers('chronicle')} == {(512, SIZE)}, 'files')
    late = write('.', 'late', checked('chronicle', 'prove', up.file, '300', *WAIT))
    assert facts('chronicle', 'archive', up.file, 'kept', *WAIT)['entries'] == SIZE
    anchors = next(Path(up.dir, 'chronicle-1/state/anchors').glob('?' * 64))
    report = facts('chronicle', 'verify', up.file, '--archive', 'kept', '--proof', early, '--proof', late,
                   '--anchors', str(anchors), *WAIT)
    assert report['verdict'] == 'ok' and report['size'] == SIZE and report['anchors'] > 0, report
    listed = checked('chronicle', 'list', up.file, '--from', 'kept', '--json').splitlines()
    assert [json.loads(line)['seq'] for line in listed] == list(range(1, SIZE + 1))


def backs_up(up):
    """a backup is verified only with all that its state rests on"""
    assert 'verified' in checked('backup', f'{up.dir}/chronicle-1', '-o', 'whole')
    assert 'verified' in checked('restore', 'whole', '--check')
    with open('whole/manifest.json', 'a') as manifest:  # as long as that of 100,000 files
        manifest.write(' ' * (17 << 20))
    assert 'verified' in checked('restore', 'whole', '--check')
    first = history(up, 'chronicle-1')[0]
    manifest = json.loads(Path('whole/manifest.json').read_text())
    del manifest['files'][name := 'data/' + str(first.relative_to(Path(up.dir, 'chronicle-1/state')))]
    Path('whole/manifest.json').write_text(json.dumps(manifest))
    os.remove('whole/' + name)
    for named in Path('whole/outside').glob(str(Path(up.dir).resolve())[1:] + '/*.*'):  # to where the node file's `../` leads
        shutil.copy(named, 'whole')
    refused(1, 'does not load', 'restore', 'whole', '--check')
    first.rename('aside')
    refused(1, 'the entries from 1 on', 'backup', f'{up.dir}/chronicle-1', '-o', 'partial')
    assert not os.path.exists('partial')
    os.rename('aside', first)


def feeds(up):
    """after a restart the feed has an old notice, without the characters that reorder it"""
    shutil.rmtree(Path(up.dir, 'chronicle-2/state/history'))
    shutil.rmtree(Path(up.dir, 'chronicle-2/state/chronicle'))
    up.kill(['chronicle-2'])
    until(lambda: 'gnp.exe' in served_feed(up), 'the notice')
    checked('chronicle', 'feed', up.file, '-o', 'feed.atom', *WAIT)
    for feed in served_feed(up), Path('feed.atom').read_text():
        assert 'gnp.exe' in feed and not set(feed) & set('\u202e\u2066\u009b'), feed


with tempfile.TemporaryDirectory(prefix='coalition-live-') as folder:
    os.chdir(folder)
    with Running(folder, example(folder, 'chronicle'), '--http') as running:
        sys.exit(1 if play([outgrows, backs_up, feeds], running) else 0)
