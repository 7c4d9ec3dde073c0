"""Events that change who writes and who operates."""
import json
import re
from collections.abc import Iterable

from host import KEY, Host
from operators import MODULES, Operators
from tap import note, until
from users import ORGANISMS

CROWD, TURNOVER = 100, 10  # writers


def decide(ops: Operators, author: Host, *command: str) -> None:
    """Runs a command that proposes a change in a log, and waits for it."""
    proposed = author.run('coalition', *command, '--detach')
    assert proposed.status == 0, proposed
    ops.quorum_agrees(re.findall(r'host agree \S+ (\w{64})', proposed.out + proposed.err)[0], author if 'node' in command else None)


def change_writers(ops: Operators, organism: str, admit: list[str], exclude: list[str], as_operator: bool = False) -> None:
    def has_changed() -> bool:
        listed = set(json.loads(author.coalition('writers', *source, '--component', organism, '--json'))['writers'])
        return listed.issuperset(admit) and listed.isdisjoint(exclude)
    change = *(f'--admit={peer}' for peer in admit), *(f'--exclude={peer}' for peer in exclude)
    if organism == ops.unlisted:
        ops.rotate(organism, *change)
        return
    author, *source = (ops.operator_of(organism), 'site', '--key', KEY) if as_operator else (ops.anyone(), 'node')
    with ops.users.writing(organism):
        decide(ops, author, 'writers', *source, '--component', organism, *change)
        until(has_changed, 'the new list of writers')


def exchange_writers(ops: Operators, organism: str, joining: int, leaving: int) -> None:
    users, writers = ops.users, ops.users.writers[organism]
    new = [users.new_writer() for _ in range(joining)]
    old = [writers.pop(ops.random.randrange(len(writers))) for _ in range(leaving)]
    if new:
        users.check_refused(organism, new[0])
    change_writers(ops, organism, [writer.peer for writer in new], [writer.peer for writer in old])
    writers += new
    users.write_together(organism, new)
    for writer in old:
        users.has_left(organism, writer)


def crowd_joins(ops: Operators) -> None:
    exchange_writers(ops, ops.listed, CROWD, 0)


def crowd_changes(ops: Operators) -> None:
    exchange_writers(ops, ops.listed, TURNOVER, min(TURNOVER, len(ops.users.writers[ops.listed]) - 1))


def writer_joins(ops: Operators) -> None:
    exchange_writers(ops, ops.unlisted, 1, 0)


def writer_leaves(ops: Operators) -> None:
    exchange_writers(ops, ops.unlisted, 0, 1)


def operator_key_is_lost(ops: Operators) -> None:
    """The owners name a new key for all that the old one operated. Somebody finds the old one."""
    organism = ops.random.choice(ORGANISMS)
    host = ops.operator_of(organism)
    components = [component for component in (organism, *MODULES) if ops.operator_of(component) is host]
    note(f'{host.name} loses the key of {", ".join(components)}')
    finder = ops.users.copy_key(host.home / KEY)
    finder.machine.receive(host.home / 'site')  # it still names the old key
    host.must('rm', KEY)
    peer = host.coalition('key', 'new', KEY).strip()
    for component in components:
        decide(ops, ops.anyone(), 'host', 'operator', 'node', peer, '--component', component)
    ops.publish()
    ran = finder.machine.run('coalition', 'rotate', 'site', '--component', organism, '--admit', ops.users.new_writer().peer,
                             '--key', finder.key, '-o', 'theft', '--detach')
    assert ran.status in (1, 2) and 'operator' in ran.err, ran
    del ops.card_holder[organism]
    writer = ops.users.new_writer()
    change_writers(ops, organism, [writer.peer], [finder.peer] * (organism == ops.unlisted), as_operator=True)
    ops.users.write(organism, writer)
    ops.users.has_left(organism, finder)
    pass_card(ops, organism, host, finder.peer, components[1:] or ['atlas'])


def pass_card(ops: Operators, organism: str, heir: Host, former: str, modules: Iterable[str] = MODULES) -> None:
    for module in modules:
        ops.rotate(module, '--admit', heir.peer(), '--exclude', former)
    ops.card_holder[organism] = heir.owner
    ops.users.publish_card(heir, KEY, organism)


def first_owner_leaves(ops: Operators) -> None:
    """A new owner takes its seat and `books`, and east takes the modules. North's node keeps running."""
    north, east = ops.hosts['north'], ops.hosts['east']
    with ops.users.writing(*ORGANISMS, 'bank'):
        centre = ops.join('centre', '--replaces', 'north')
    del ops.hosts['north']
    centre.coalition('key', 'new', KEY)
    ops.publish()
    north.receive(east.home / 'site')
    for component, heir in ('atlas', east), ('chronicle', east), ('books', centre):
        heir.coalition('deploy', 'node', '--component', component, '--take-over', '--key', KEY, '-o', 'new.deployment')
        north.receive(heir.home / 'new.deployment')
        north.coalition('handover', 'site', component, '--to', 'new.deployment', '--key', KEY)
    ops.operator.update(coalition='east', books='centre')
    ops.wait_for_hosts()
    ops.publish()
    north.coalition('atlas', 'set-operator', 'site', '--member', 'books', '--to', centre.peer(), '--key', KEY)
    del ops.card_holder['books']
    change_writers(ops, 'books', [centre.peer()], [north.peer()], as_operator=True)
    ops.users.has_left('books', ops.users.copy_key(north.home / KEY))
    pass_card(ops, 'books', centre, north.peer())
    north.receive(east.home / 'site')
    ran = north.run('coalition', 'chronicle', 'append', 'site', 'advisory', 'Back again', '--key', KEY)
    assert ran.status == 1, ran
