"""What the tests of upgrades share: an `up` whose program is replaced."""
import json
import os
import shutil
import signal

from live_bed import run


def put(up, program):
    """What members are of from their next start on."""
    shutil.copy2(program, up.program + '.new')
    os.replace(up.program + '.new', up.program)


def nodes(up):
    status, out, _ = run('status', up.file, '--json')
    return json.loads(out)['nodes'] if status in (0, 1) else []


def said(node):
    return next((c for c in node.get('components', []) if c['component'] == 'atlas'), {})


def levels(up):
    return [said(n).get('protocol') for n in nodes(up)]


def protocols(up):
    return [(n['oldest_protocol'], n['newest_protocol']) for n in nodes(up)]


def restart(up, member):
    starts = up.members[member]['starts']
    up.signal(member, signal.SIGTERM)
    up.wait(lambda: up.members[member]['starts'] > starts, f'{member} to be started again')
