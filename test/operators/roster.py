"""Events in which hosts join, move and are replaced. With access.py and liar.py, they leave none of the first four."""
from host import KEY
from operators import Operators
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
    with ops.users.writing(*ORGANISMS), ops.without(ops.a_founder()) as old:
        ops.replace(old)
        old.lose_power()
    ops.publish()


def host_moves(ops: Operators, address: str | None = None) -> None:
    with ops.users.writing(*ORGANISMS), ops.without(ops.anyone()) as host:
        host.move_node(address)
    ops.publish(host)


def owner_joins(ops: Operators) -> None:
    """With a majority as the quorum, one liar of five could fork the history, so they raise it first."""
    author = ops.anyone()
    ops.quorum_agrees(author.ask('host', 'quorum', 'node', 'two-thirds')['hash'], author)
    ops.join('centre').coalition('key', 'new', KEY)
    ops.wait_for_hosts()
    ops.publish()
