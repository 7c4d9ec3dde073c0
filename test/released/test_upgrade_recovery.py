"""A recovery while one of three hosts runs 0.6.0. Speaks TAP.

  test_upgrade_recovery.py PROGRAM

The cases build on each other.
"""
import contextlib
import json
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from builds import built, date_of, must
from program import PROGRAM, run
from tap import PATIENCE, free_port, play, until

SIX = Path('95eec5b0')
HOSTS = 'abc'
nodes: dict[str, subprocess.Popen[bytes]] = {}


def start(host: str, *options: str) -> None:
    with open(f'{host}.log', 'a', encoding='utf-8') as log:
        nodes[host] = subprocess.Popen([built(SIX) if host == 'c' else PROGRAM, 'node', f'{host}/node.toml', *options],
                                       stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def refused() -> None:
    """after two hosts lose their data, `host recover` names the old one and the alternative"""
    date_of(SIX)
    operator, *peers = (must(PROGRAM, 'key', 'new', f'{name}.key', text=True).strip() for name in ('operator', *HOSTS))
    addresses = [f'127.0.0.1:{free_port()}' for _ in HOSTS]
    Path('board.toml').write_text(
        f'schema_version = 1\nkind = "organism"\nname = "board"\nacl = []\ntrust = "majority"\noperator = "{operator}"\n'
        f'committee = {json.dumps([f"{peer}@{address}" for peer, address in zip(peers, addresses)])}\n'
        '[content]\ntype = "board"\n', encoding='utf-8')
    for host, address in zip(HOSTS, addresses):
        Path(host).mkdir()
        Path(host, 'node.toml').write_text(f'key = "../{host}.key"\nlisten = "{address}"\ndir = "state"\n'
                                           'components = [{ file = "../board.toml" }]\n', encoding='utf-8')
        start(host, '--found')
    must(PROGRAM, 'board', 'post', 'board.toml', '--body', 'kept', '--key', 'operator.key', '--timeout', str(PATIENCE))
    must(PROGRAM, 'committee', 'board.toml', '--wait', '--timeout', str(PATIENCE))
    for host in 'bc':
        nodes[host].terminate()
        nodes[host].wait(PATIENCE)
        shutil.rmtree(f'{host}/state')
    for host in 'bc':
        start(host)
    ran = run('host', 'recover', 'a', '--yes')
    assert ran.status == 1 and f'{peers[2][:8]}' in ran.err and 'release 0.6.0' in ran.err and 'manual-consent.md' in ran.err, ran


def by_hand() -> None:
    """the owners' signatures still recover it"""
    words = 'committee', 'board.toml', '--recover'
    for host in 'ab':
        signed = until(lambda host=host: (ran := run(*words, '--message', '--key', f'{host}.key')).status == 0 and ran, 'a signature')
        Path(f'{host}.sig').write_text(signed.out, encoding='utf-8')
    must(PROGRAM, *words, '--accept-loss', '--signature', 'a.sig', '--signature', 'b.sig', '--timeout', str(PATIENCE))
    assert 'kept' in must(PROGRAM, 'board', 'list', 'board.toml', text=True)


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as folder, contextlib.chdir(folder):
    try:
        failed = play([refused, by_hand], go_on=False)
    finally:
        for node in nodes.values():
            node.kill()
            node.wait()
sys.exit(1 if failed else 0)
