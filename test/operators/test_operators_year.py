"""A coalition's year, from the wheels of 0.4.0 and of this build. README.md describes it.

  [MK_SEED=N] test_operators_year.py PROGRAM CLOCK_SHIFT DISHONEST_LIBRARY
"""
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / 'team'))
from year import SEED, live_through, main
import access
import faults
import founding
import revisions
from operators import Operators
from tap import note, until
from users import ORGANISMS


def of(organism, method):
    def event(operators):
        method(operators, organism)
    event.__name__ = f'{method.__name__} ({organism})'
    return event


# The events of one row keep their order. Three of the first four hosts leave at most, since a client needs one address that answers.
ROWS = [[faults.host_dies], [faults.host_lies], [access.operator_joins, access.first_operator_leaves],
        [revisions.native_rules_are_upgraded], [revisions.module_is_upgraded], [revisions.rule_is_edited],
        [faults.disk_fills], [faults.memory_fills], *([of(organism, revisions.bad_inputs_arrive)] for organism in ORGANISMS)]


def began(operators):
    """four owners run an organism on 0.4.0, and upgrade on four days, one at a time"""
    founding.start_books(operators)
    for host in operators.random.sample(operators.present(), 4):
        founding.upgrade(operators, host)
        operators.pass_days(1)
    until(lambda: host.orderings('site') == {'simplex'}, 'the switch to Simplex')


def founded(operators):
    """they add a module, an observer of both, an Atlas and a Chronicle"""
    founding.found_coalition(operators)
    operators.users.check()


def year(operators):
    """users can write and read throughout, whatever happens to one host"""
    joins = operators.random.sample((access.writer_joins, faults.backup_is_restored), 2)
    writers = [[of(organism, join), of(organism, access.writer_leaves)] for organism, join in zip(ORGANISMS, joins)]
    turns = [row for row in map(list, ROWS + writers) for _ in row]
    operators.random.shuffle(turns)
    live_through(operators, [row.pop(0) for row in turns])


def kept(operators):
    """every acknowledged write is there once, every proof verifies, and no former writer gets in"""
    operators.users.check()
    assert operators.anyone().orderings('site') == {'simplex'}
    for log in operators.network.folder.glob('*/node/host.log'):
        assert 'out of memory' not in log.read_text(), log
    note(f'seed {SEED}: {operators.users.summary()}')


main((began, founded, year, kept), Operators, '12b695db')
