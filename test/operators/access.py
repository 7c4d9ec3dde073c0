"""Events that change who writes and who operates."""
from host import KEY
from operators import MODULES
from users import FIRST, Writer


def writer_joins(ops, organism):
    writer = ops.users.new_writer()
    ops.users.check_refused(organism, writer)
    ops.rotate(organism, '--admit', writer.peer)
    ops.users.writers[organism].append(writer)
    ops.users.write(organism, writer)


def writer_leaves(ops, organism):
    writers = ops.users.writers[organism]
    writer = writers.pop(ops.random.randrange(len(writers)))
    ops.rotate(organism, '--exclude', writer.peer)
    ops.users.has_left(organism, writer)


def operator_joins(ops):
    ops.join('centre').coalition('key', 'new', KEY)
    ops.wait_for_hosts()
    ops.publish()


def hand_over(ops, component, heir):
    north = ops.hosts['north']
    heir.coalition('deploy', 'node', '--component', component, '--take-over', '--key', KEY, '-o', 'new.deployment')
    north.receive(heir.home / 'new.deployment')
    north.coalition('handover', 'node', component, '--to', 'new.deployment', '--key', KEY)


def first_operator_leaves(ops):
    """South takes the modules, and the newcomer takes `books`. North's node keeps running."""
    north, south, centre = (ops.hosts[owner] for owner in ('north', 'south', 'centre'))
    for component, heir in ('atlas', south), ('chronicle', south), ('books', centre):
        hand_over(ops, component, heir)
    ops.operator.update(coalition='south', books='centre')
    proposal = ops.anyone().ask('host', 'remove', 'node', 'north')['hash']
    del ops.hosts['north']
    for host in ops.present():
        host.agree(proposal)
    ops.wait_for_hosts()
    ops.publish()
    north.coalition('atlas', 'set-operator', 'site', '--member', 'books', '--to', centre.peer(), '--key', KEY)
    del ops.card_holder['books']
    ops.rotate('books', '--admit', centre.peer(), *(f'--exclude={peer}' for peer in ops.first_keys))
    north.receive(ops.users.office.home / FIRST)
    ops.users.has_left('books', Writer(north, KEY, north.peer()))
    for module in MODULES:
        ops.rotate(module, '--admit', centre.peer(), '--exclude', north.peer())
    ops.card_holder['books'] = 'centre'
    ops.users.publish_card(centre, KEY, 'books')
    north.receive(south.home / 'site')
    ran = north.run('coalition', 'chronicle', 'append', 'site', 'advisory', 'Back again', '--key', KEY)
    assert ran.status == 1, ran
