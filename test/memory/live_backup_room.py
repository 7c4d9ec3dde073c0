"""A backup beside a node that has the memory of docs/how-to/sizing.md. Speaks TAP.

  live_backup_room.py PROGRAM
"""
import json
import os
import re
import subprocess
import sys
from pathlib import Path

import coalition
from hosts_bed import ask
from limited import KEY, MB, control_group, temporary_hosts, ulimit
from program import PROGRAM
from tap import PATIENCE, Missing, play

ROWS, BATCH, KEY_BYTES, VALUE_BYTES = 400_000, 1000, 16, 84
MEMORY = 60 * MB + (ROWS * (KEY_BYTES + VALUE_BYTES + 200) + 20 * MB) * 3 // 2


def write(agent, batches):
    bond = agent.bind_file('notes.toml')
    for batch in batches:
        entries = dict.fromkeys((f'{batch:08}{i:08}' for i in range(BATCH)), os.urandom(VALUE_BYTES))
        coalition.Transaction(bond).then(bond.surface('notes')).extend(entries).commit(PATIENCE)


def limited(enter, *words):
    ran = subprocess.run([PROGRAM, *words, '--json'], preexec_fn=enter, capture_output=True, text=True, timeout=4 * PATIENCE, check=False)
    assert ran.returncode == 0 and 'out of memory' not in ran.stderr, ran
    return json.loads(ran.stdout), ran.stderr


def assert_copied_without_load(enter, folder):
    made, said = limited(enter, 'backup', 'a', '-o', folder)
    assert not made['loaded'] and list(made['not_loaded']) == ['notes'] and 'was not loaded' in said, (made, said)
    checked, said = limited(enter, 'restore', folder, '--check')
    assert list(checked['not_loaded']) == ['notes'] and 'was not loaded' in said, (checked, said)


def filled(hosts):
    """a node holds what the rule promises"""
    Path('map.toml').write_text('schema_version = 1\nkind = "organism"\nname = "notes"\n'
                                'surface = [{ kind = "map", name = "notes", layout = "str>bytes" }]\n', encoding='utf-8')
    try:
        hosts.limit('a', control_group, MEMORY)
    except Missing:
        pass
    hosts.compose('a', 'notes', 'map.toml', simplex=False)
    hosts.found('a', hosts.file)
    hosts.wait_for_all()
    with coalition.Agent(key=coalition.read_key(KEY)) as agent:
        write(agent, range(ROWS // BATCH))


def under_ulimit(hosts):
    """with what the node leaves as `ulimit`, the copy is made and checked; with room it loads"""
    status = Path(f'/proc/{hosts.nodes["a"].pid}/status').read_text(encoding='utf-8')
    with ulimit(min(MEMORY - 1024 * int(re.findall(r'RssAnon:\s*(\d+)', status)[0]), 60 * MB)) as enter:
        assert_copied_without_load(enter, 'monday')
        limited(enter, 'restore', 'monday', '--check', '--no-load')
    assert ask('restore', 'monday', '--check')['not_loaded'] == {}


def on_request(_):
    """--no-load skips the load, and says so"""
    made, said = limited(None, 'backup', 'a', '-o', 'tuesday', '--no-load')
    assert list(made['not_loaded']) == ['notes'] and 'warning' not in said, (made, said)
    assert list(ask('restore', 'tuesday', '--check', '--no-load')['not_loaded']) == ['notes']
    assert ask('backup', 'a', '-o', 'friday')['loaded']


def in_its_group(hosts):
    """in the node's control group, the node goes on and accepts writes"""
    if 'a' not in hosts.enter:
        raise Missing('needs to create a control group with a memory limit')
    assert_copied_without_load(hosts.enter['a'], 'sunday')
    hosts.assert_running()
    with coalition.Agent(key=coalition.read_key(KEY)) as agent:
        write(agent, [0])


def restored(hosts):
    """a restore needs no more memory than that"""
    hosts.kill('a')
    hosts.wipe('a')
    with ulimit(60 * MB) as enter:
        limited(enter, 'restore', 'monday', 'a', '--accept-loss')
    hosts.start('a')
    hosts.wait_for_all()


with temporary_hosts('notes.toml') as all_hosts:
    failed = play([filled, under_ulimit, on_request, restored, in_its_group], all_hosts, go_on=False)
sys.exit(1 if failed else 0)
