"""Events in which machines fail, and later return."""
import re

from access import writer_joins
from host import Hardware
from operators import Operators
from tap import note
from users import ORGANISMS


def two_hosts_fail(ops: Operators) -> None:
    """One loses its data. Before it returns, another loses power or is suspended, and comes back at a new address."""
    with ops.without(ops.anyone()) as first:
        with ops.users.writing(*ORGANISMS, 'bank'):
            first.lose_power()
        second = ops.anyone()
        fault = ops.random.choice((second.lose_power, second.sleep))
        note(f'{second.name}: {fault.__name__}')
        fault()
        assert not ops.users.try_writes(), 'acknowledged without a quorum'
        ops.skip_days(1)
        first.wake()
        first.must('rm', '-r', 'node/state')
        first.start_node()
        second.wake()
        second.move_node()
        second.start_node()
        ops.users.work()
    ops.publish(second)


def gateway_is_killed(ops: Operators) -> None:
    with ops.users.writing(*ORGANISMS):
        ops.users.followers.kill_gateway()
    ops.users.followers.start_gateway()


def relay_fails(ops: Operators) -> None:
    """The other relay carries its links."""
    relay = ops.random.choice(ops.relays)
    with ops.users.writing(*ORGANISMS, 'bank'):
        relay.lose_power()
    ops.pass_days(ops.random.randint(1, 4))
    relay.wake()
    relay.start_relay()


def disk_fills(ops: Operators) -> None:
    with ops.without(ops.anyone()) as host, host.full_disk():
        for _ in range(2):
            ops.pass_days(ops.random.randint(1, 4))


def help_small_hosts(ops: Operators) -> None:
    """A quorum has accepted more data than they can hold. The manual says that they can then run out of memory in a run,
    and that one must be restarted if its heap stays fragmented."""
    small = [host for host in ops.hosts.values() if host.hardware.memory_mb < Hardware().memory_mb]
    health = ops.anyone().run('coalition', 'committee', 'site', '--wait')
    for host in small:
        if health.status != 0 and re.search(rf'member {host.owner} \(\w+\) is short of memory', health.out):
            note(f'{host.name} stays short of memory, and is restarted')
            host.restart_node()
        host.excuse_failed_runs()


def memory_fills(ops: Operators) -> None:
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
        help_small_hosts(ops)


def backup_is_restored(ops: Operators) -> None:
    """A writer has joined since the backup."""
    host = ops.anyone()
    host.coalition('backup', 'node', '-o', 'monday', '--with-key')
    writer_joins(ops)
    with ops.without(host):
        host.lose_power()
        ops.pass_days(2)
        host.wake()
        host.must('rm', '-rf', 'node', '.local', '.cache')
        ops.give_programs(host)
        host.coalition('restore', 'monday', 'node', *ops.program_options())
        host.start_node()
