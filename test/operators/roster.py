"""Events in which hosts join, move and are replaced. With access.py and liar.py, they leave none of the first four."""
from operators import MODULES, Operators
from users import ORGANISMS


def host_dies(ops: Operators) -> None:
    """Its owner has a copy of the operator's key, and none of the host's."""
    with ops.without(ops.a_founder()) as dead:
        dead.lose_power()
        ops.pass_days(ops.random.randint(1, 12))
        ops.replace(dead)
    ops.publish()


def host_retires(ops: Operators) -> None:
    """It works until its successor votes, and so do the writers."""
    with ops.users.writing(*ORGANISMS, 'bank'), ops.without(ops.a_founder()) as old:
        ops.replace(old)
        old.lose_power()
    ops.publish()


def host_moves(ops: Operators) -> None:
    with ops.users.writing(*ORGANISMS, 'bank'), ops.without(ops.anyone()) as host:
        host.move_node()
    ops.publish(host)


def fifth_host_visits(ops: Operators) -> None:
    """With a majority as the quorum, one liar of five could fork the history, so they raise it first. The signer keeps its size."""
    author, components = ops.anyone(), [f'--component={name}' for name in (*MODULES, *ORGANISMS, 'totals', 'bank')]
    ops.quorum_agrees(author.ask('host', 'quorum', 'node', 'two-thirds')['hash'], author)
    guest = ops.join('guest', *components)
    ops.wait_for_hosts()
    ops.pass_days(5)
    del ops.hosts['guest']
    proposal = author.ask('host', 'remove', 'node', 'guest')['hash']
    for host in ops.present():
        host.agree(proposal)
    guest.lose_power()
    ops.wait_for_hosts()
    ops.publish()
