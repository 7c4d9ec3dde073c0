"""Queries and ranges while four hosts with majority trust go from 0.6.0 to this build. Speaks TAP.

  test_upgrade_answers.py PROGRAM

The clients are of 0.5.0, 0.6.0 and this build. The cases build on each other.
"""
import contextlib
import json
import os
import subprocess
import sys
import tempfile
from pathlib import Path

from answers_bed import ACCOUNTS, IDLE, OPENING, SOURCE, WAIT, by, call, listing, total, transfer
from builds import built, date_of, library, must
from program import PROGRAM, ROOT
from tap import PATIENCE, free_port, play, until

FIVE, SIX = Path('40b40474'), Path('95eec5b0')
HOSTS = 'abcd'
OLDER = 'release before 0.7.0'
nodes: dict[str, subprocess.Popen[bytes]] = {}


def environment(is_new: bool) -> dict[str, str]:
    if is_new:
        return os.environ | {'PYTHONPATH': str(Path(ROOT, 'python'))}
    return os.environ | {'PYTHONPATH': str(library(SIX).parents[3] / 'python'), 'MOSAIK_LIBRARY': str(library(SIX))}


def start(host: str, *options: str, is_new: bool) -> None:
    with open(f'{host}.log', 'a', encoding='utf-8') as log:
        nodes[host] = subprocess.Popen([sys.executable, 'bank.py', 'node', f'{host}/node.toml', *options],
                                       env=environment(is_new), stdin=subprocess.DEVNULL, stdout=log, stderr=log)


def upgrade(host: str) -> None:
    nodes[host].terminate()
    assert nodes[host].wait(PATIENCE) == 0
    start(host, is_new=True)
    for file in 'site', 'board.toml':
        must(PROGRAM, 'committee', file, '--wait', *map(str, WAIT))


def old_clients_are_served() -> None:
    for program in built(FIVE), built(SIX):
        ran = call('balance', IDLE, '--json', program=program)
        assert (ran.status, json.loads(ran.out), ran.err) == (0, {'answer': OPENING, 'certified': False}, ''), ran
        assert (ran := call('balance', '{"account": 20000}', program=program)).status == 1 and 'no such account' in ran.err, ran
        assert total(by(program, 'get', 'site', '--map', 'balances', '--from', 0, *WAIT).out) == ACCOUNTS * OPENING


def vouched() -> str:
    """Of an answer to this build, which warns exactly if it is not certified."""
    assert (ran := call('balance', IDLE, '--json')).status == 0, ran
    said = json.loads(ran.out)
    assert said['answer'] == OPENING and (said['vouched'] == 'certified') == (not ran.err) == (OLDER not in ran.err), ran
    refusal = call('balance', '{"account": 20000}')
    assert refusal.status == 1 and 'no such account' in refusal.err, refusal
    return str(said['vouched'])


def service_warns() -> bool:
    """`board claim` sends a query for the next task."""
    assert 'no task is open' in (ran := by(PROGRAM, 'board', 'claim', 'board.toml', '--key', 'operator.key', *WAIT)).err, ran
    return OLDER in ran.err


def listed_during_a_transfer() -> tuple[int, str]:
    """By how much the sum is wrong, and the warnings."""
    with listing() as printed:
        transfer()
    return total(printed[0]) - ACCOUNTS * OPENING, printed[1]


def founded() -> None:
    """0.6.0 founds a bank and a board on four hosts"""
    date_of(FIVE)
    Path('bank.py').write_text(SOURCE, encoding='utf-8')
    operator, *peers = (must(built(SIX), 'key', 'new', f'{name}.key', text=True).strip() for name in ('operator', *HOSTS))
    addresses = [f'127.0.0.1:{free_port()}' for _ in HOSTS]
    for name in 'bank', 'board':
        Path(f'{name}.toml').write_text(
            f'schema_version = 1\nkind = "organism"\nname = "{name}"\nacl = []\ntrust = "majority"\noperator = "{operator}"\n'
            f'committee = {json.dumps([f"{peer}@{address}" for peer, address in zip(peers, addresses)])}\n'
            f'[content]\ntype = "{name}"\n', encoding='utf-8')
    must(sys.executable, 'bank.py', 'handshake', 'bank.toml', '-o', 'site', env=environment(is_new=False))
    for host, address in zip(HOSTS, addresses):
        Path(host).mkdir()
        Path(host, 'node.toml').write_text(f'key = "../{host}.key"\nlisten = "{address}"\ndir = "state"\n'
                                           'components = [{ file = "../bank.toml" }, { file = "../board.toml" }]\n', encoding='utf-8')
        start(host, '--found', is_new=False)
    until(lambda: call('open').status == 0, 'the first command')


def one_member_answers() -> None:
    """a new client gets one member's answer and a warning, no certificate, and pages that say when they differ"""
    assert vouched() == 'older_members' and service_warns()
    assert OLDER in call('balance', '{"account": 20000}').err
    for options in ['--certified'], ['--proof', 'answer.proof']:
        assert (ran := call('balance', IDLE, *options)).status == 1 and OLDER in ran.err and not ran.out, ran
    assert call('balance', IDLE, '--one-member') == (0, f'{OPENING}\n', '')
    error, warning = listed_during_a_transfer()
    assert error == 1 and 'the map changed' in warning and OLDER in warning, warning
    old_clients_are_served()


def one_new_host() -> None:
    """it is the same with one new host"""
    upgrade('a')
    one_member_answers()


def two_new_hosts() -> None:
    """with two new hosts every client is answered, and a sum is right or comes with a warning"""
    upgrade('b')
    assert vouched() in ('certified', 'older_members')
    error, warning = listed_during_a_transfer()
    assert (error != 0) == ('the map changed' in warning), (error, warning)
    old_clients_are_served()


def certified() -> None:
    assert vouched() == 'certified' and not service_warns()
    assert call('balance', IDLE, '--proof', 'answer.proof').status == 0
    assert json.loads(must(PROGRAM, 'check', 'proof', 'answer.proof', '--trust', 'site', '--json'))['answer'] == OPENING
    assert listed_during_a_transfer() == (0, '')
    old_clients_are_served()


def three_new_hosts() -> None:
    """one old host prevents neither certified answers, nor proofs, nor pages of one version"""
    upgrade('c')
    certified()


def all_new() -> None:
    """the clients of both releases get their answers as before from four new hosts, also by a new handshake"""
    upgrade('d')
    certified()
    must(sys.executable, 'bank.py', 'handshake', 'bank.toml', '-o', 'site', env=environment(is_new=True))
    certified()


with tempfile.TemporaryDirectory(prefix='coalition-upgrade-') as folder, contextlib.chdir(folder):
    try:
        failed = play([founded, one_member_answers, one_new_host, two_new_hosts, three_new_hosts, all_new], go_on=False)
    finally:
        for node in nodes.values():
            node.kill()
            node.wait()
sys.exit(1 if failed else 0)
