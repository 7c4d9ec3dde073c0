"""Events in which hosts fail."""
import sys
from pathlib import Path

from access import writer_joins
from host import KEY, PROGRAM
from tap import note, until
from users import ORGANISMS

LIES = 'leads abstains censors', 'raises withholds', 'delays slow_disk slow_pings', 'late', 'mute stalls', 'equivocates'  # ../dishonest/lies.h


def host_dies(ops):
    """Its owner has a copy of the operator's key, and none of the host's."""
    with ops.without(ops.anyone()) as dead:
        dead.lose_power()
        ops.pass_days(ops.random.randint(1, 12))
        host = ops.join(dead.owner, '--replaces', dead.owner)
        host.receive(dead.home / KEY)
    ops.publish()


def host_lies(ops):
    """An intruder replaces its library. Weeks later its owner sets up another host, while the old one keeps lying."""
    with ops.without(ops.anyone()) as liar:
        log = liar.home / 'node/host.log'
        liar.coalition('host', 'stop', 'node')
        liar.receive(Path(sys.argv[3]), 'dishonest.so')
        liar.must('env', f'MISBEHAVIOUR={liar.home}/lies', f'MOSAIK_LIBRARY={liar.home}/dishonest.so', 'coalition', 'host', 'start', 'node')
        ops.wait_for_hosts()
        for lies in ops.random.sample(LIES, len(LIES)):
            note(f'{liar.name}: {lies}')
            liar.write('lies', lies.encode())
            ops.pass_days(ops.random.randint(2, 5))
            until(lambda: ops.users.work() or all(f'misbehaves: {lie}' in log.read_text() for lie in lies.split()), 'the lies')
        liar.write('lies', ' '.join(('stays', *LIES)).encode())
        ops.join(liar.owner, '--replaces', liar.owner).receive(liar.home / KEY)
    ops.publish()
    ops.pass_days(3)
    liar.lose_power()


def disk_fills(ops):
    with ops.without(ops.anyone()) as host, host.full_disk():
        for _ in range(2):
            ops.pass_days(ops.random.randint(1, 4))


def memory_fills(ops):
    """One host is off meanwhile, and another restarts while it is full."""
    with ops.without(ops.anyone()) as host:
        host.coalition('host', 'stop', 'node')
        batches = ops.users.fill_books()
        note(f'books is full after {batches} batches')
        host.start_node()
        ops.anyone().restart_node()
        for organism in ORGANISMS:
            ops.users.prove(organism)
        ops.users.clear_books(batches)


def backup_is_restored(ops, organism):
    """A writer has joined since the backup."""
    host = ops.anyone()
    host.coalition('backup', 'node', '-o', 'monday', '--with-key')
    writer_joins(ops, organism)
    with ops.without(host):
        host.lose_power()
        ops.pass_days(2)
        host.wake()
        host.must('rm', '-rf', 'node', '.local', '.cache')
        host.coalition('restore', 'monday', 'node', *PROGRAM)
        host.start_node()
