"""What the tests of living agents share."""
import json
import os
import pathlib
import shutil
import sys
import tempfile

from live_bed import ROOT

from coalition._memory import events_of

PROPHET = pathlib.Path(ROOT, 'examples/agents/prophet')
LONG = os.environ.get('TEST_LONG') == '1'
sys.path.insert(0, str(PROPHET))


def scratch():
    """In memory where that is possible: a day waits for some twenty syncs, and kill -9 needs none."""
    roomy = os.access('/dev/shm', os.W_OK) and shutil.disk_usage('/dev/shm').free > 1 << 30
    return tempfile.TemporaryDirectory(prefix='coalition-live-', dir='/dev/shm' if roomy else None)


def events(home, wanted):
    path = home / 'life.jsonl'
    return [fields for kind, fields in events_of(path) if kind == wanted] if path.exists() else []


def acts(home, tool):
    """The finished acts of one tool."""
    records = map(json.loads, (home / 'acts.jsonl').read_text().splitlines())
    return [record for record in records if record['tool'] == tool and 'outcome' in record]
