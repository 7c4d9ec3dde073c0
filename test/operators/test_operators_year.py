"""An application's year among four owners, from the packages of the last release and of this build. README.md describes it.

  [MK_SEED=N] [YEAR_EVENTS='NAME...'] test_operators_year.py PROGRAM CLOCK_SHIFT SLOW_SYNC LIAR_LIBRARY
"""
import os
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'team'))
from year import DAYS, SEED, main, spent
import access
import faults
import founding
import liar
import revisions
import roster
from bank import events as bank
from host import Host
from operators import Operators
from tap import note

# The events of one row keep their order.
ROWS = [[roster.host_dies], [roster.host_retires], [roster.host_moves] * 3, [roster.fifth_host_visits], [access.first_owner_leaves],
        [liar.host_lies], [faults.two_hosts_fail], [faults.disk_fills], [faults.memory_fills], [faults.gateway_is_killed], [faults.relay_fails],
        [faults.backup_is_restored, access.writer_leaves], [access.crowd_joins, access.crowd_changes], [access.operator_key_is_lost],
        [revisions.native_rules_are_upgraded], [revisions.module_is_upgraded], [revisions.rule_is_edited], [revisions.bad_inputs_arrive],
        [bank.customer_changes_key, bank.bank_gets_accounts, bank.customer_is_invited, bank.phone_is_stolen, bank.bank_charges_a_fee],
        [bank.operator_key_is_stolen], [bank.mirror_is_killed]]
EVENTS = {event.__name__: event for row in ROWS for event in row}
CHOSEN = [EVENTS[name] for name in os.environ.get('YEAR_EVENTS', '').split()]
QUIET_DAYS = 6  # before each event


def founded(ops: Operators) -> None:
    """four owners, three of them behind NAT, found a coalition with a signer on the last release, and clients in Python, HTTP and Node follow it"""
    founding.found_coalition(ops)
    ops.users.check_data()


def upgraded(ops: Operators) -> None:
    """while writers work, they upgrade one at a time, an organism becomes listed, and the bank opens"""
    founding.upgrade_hosts(ops)
    ops.rotate(ops.listed, '--listed')
    bank.bank_opens(ops)
    ops.users.check_data()


def check_memory(ops: Operators) -> None:
    for machine in ops.network.machines:
        if isinstance(machine, Host):
            machine.check_memory()


def year(ops: Operators) -> None:
    """users can write and read whenever at most one host fails or lies, and two faults lose nothing"""
    turns = [row for row in map(list, ROWS) for _ in row]
    ops.random.shuffle(turns)
    played = []
    for event in CHOSEN or [row.pop(0) for row in turns]:
        played.append(event)
        ops.random.seed(f'{SEED} {event.__name__} {played.count(event)}')  # so it draws the same when others are left out
        ops.pass_days(QUIET_DAYS)
        note(f'day {ops.day}, {spent()}: {event.__name__}')
        event(ops)
        check_memory(ops)
        ops.users.check_data()
    ops.pass_days(DAYS - ops.day)
    assert CHOSEN or not any(host in ops.founders for host in ops.present())


def kept(ops: Operators) -> None:
    """every acknowledged command is there once and no refused one, every answer was true and private, and the signer signs"""
    ops.users.check()
    assert ops.anyone().orderings('site') == {'simplex'}
    check_memory(ops)


def found_again(ops: Operators) -> None:
    """while the first public address is served, new clients read the whole year with the first handshake"""
    if all(host.address != ops.first_public_address for host in ops.founders):
        ops.hosts['centre'].move_node(ops.first_public_address)
        ops.wait_for_hosts()
    ops.users.replace_followers(ops.wheel)
    ops.users.check_writes()
    note(f'seed {SEED}, {ops.day} days, {spent()}: {ops.users.summary()}')


main((founded, upgraded, year, kept, found_again), Operators)
