#!/usr/bin/env python3
"""A Chronicle that goes on past a whole segment: memory, a backup, a refill and lost files.

  long_segment.py PROGRAM
"""
import json
import os
import shutil
import signal
from pathlib import Path

from frame import refused
from live_bed import checked
from live_history import WAIT, feeds, grow, history, tell
from tap import until

SEGMENT = 512 << 20
EACH = 8192  # for eight writers, as many payloads as fill a segment; the entries are larger


def assert_peaks(up):
    peaks = [up.peak(member) for member in up.members]
    print('# peaks in MiB:', *(peak >> 20 for peak in peaks))
    assert max(peaks) < 2 * SEGMENT or up.instrumented('chronicle-1')  # a sanitizer's memory is not the member's


def outgrows(up):
    """entries past the segment leave the state, and a member stays under twice its size"""
    grow(up, EACH)
    until(lambda: all(0 < d['dropped'] < 4096 for d in up.drivers('chronicle')), 'the oldest entries to go')
    assert_peaks(up)


def refills(up):
    """a member is refilled, and has all entries when `committee --wait` ends"""
    up.signal('chronicle-2', signal.SIGSTOP)
    shutil.rmtree(Path(up.dir, 'chronicle-2/state'))
    up.kill(['chronicle-2'])
    checked('committee', up.file, '--component', 'chronicle', '--wait', *WAIT)
    dropped = up.drivers('chronicle')[0]['dropped'] // 256
    assert {int(file.name.split('-')[0]) for file in history(up, 'chronicle-2')} >= set(range(dropped))
    assert_peaks(up)


def backs_up(up):
    """a backup is verified only with all that its state rests on"""
    assert 'verified' in checked('backup', f'{up.dir}/chronicle-1', '-o', 'whole')
    first = history(up, 'chronicle-1')[0]
    manifest = json.loads(Path('whole/manifest.json').read_text())
    del manifest['files'][name := 'data/' + str(first.relative_to(Path(up.dir, 'chronicle-1/state')))]
    Path('whole/manifest.json').write_text(json.dumps(manifest))
    os.remove('whole/' + name)
    for named in Path('whole/outside').glob(str(Path(up.dir).resolve())[1:] + '/*.*'):  # to where the node file's `../` leads
        shutil.copy(named, 'whole')
    refused(1, 'does not load', 'restore', 'whole', '--check')
    shutil.rmtree('whole')
    first.rename('aside')
    refused(1, 'the entries from 1 on', 'backup', f'{up.dir}/chronicle-1', '-o', 'partial')
    assert not os.path.exists('partial')
    os.rename('aside', first)


tell(outgrows, refills, backs_up, feeds)
