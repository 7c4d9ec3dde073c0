"""The season with a dishonest host."""
import sys
from pathlib import Path

import access
from host import Host
from operators import Operators
from tap import note, until
from users import ORGANISMS

# The words of ../dishonest/lies.h.
TO_HOSTS = 'leads abstains censors', 'raises withholds', 'delays slow_disk slow_pings', 'late', 'equivocates'
TO_CLIENTS = 'mute stalls', 'alters', 'omits', 'replays'
LIES = TO_HOSTS + TO_CLIENTS
SEASON = 90  # days


def honest_host_fails(ops: Operators) -> None:
    """The liar can now stop the committees, but they must lose nothing, and continue when that host returns."""
    host = ops.anyone()
    host.lose_power()
    for organism in ORGANISMS:
        ops.users.try_write(organism)
    host.wake()
    host.start_node()


def ask_the_liar(ops: Operators) -> bool:
    """A client that can dial the others may never meet it."""
    with ops.users.office.cut_off_from(ops.present()):
        return all([ops.users.try_write(ops.listed), ops.users.try_read(ops.listed)])


def tell(ops: Operators, liar: Host, lies: str) -> None:
    def were_told() -> bool:
        if lies in TO_CLIENTS:
            ask_the_liar(ops)
        ops.users.work()
        return all(f'misbehaves: {lie}' in liar.log() for lie in lies.split())
    note(f'{liar.name}: {lies}')
    liar.write('lies', lies.encode())
    ops.pass_days(SEASON // len(LIES))
    until(were_told, 'the lies')


def host_lies(ops: Operators) -> None:
    """An intruder replaces its library. After a season its owner sets up another host, while the old one keeps lying."""
    events = honest_host_fails, access.crowd_changes, access.writer_joins
    during = dict(zip(ops.random.sample(LIES, len(events)), events))
    with ops.without(ops.a_founder()) as liar:
        liar.coalition('host', 'stop', 'node')
        liar.receive(Path(sys.argv[3]), 'dishonest.so')
        liar.must('env', f'MISBEHAVIOUR={liar.home}/lies', f'MOSAIK_LIBRARY={liar.home}/dishonest.so', 'coalition', 'host', 'start', 'node')
        ops.wait_for_hosts()
        until(lambda: ask_the_liar(ops), 'honest answers, which it can replay')
        for lies in ops.random.sample(LIES, len(LIES)):
            tell(ops, liar, lies)
            if lies in during:
                note(f'meanwhile: {during[lies].__name__}')
                during[lies](ops)
        liar.write('lies', ' '.join(('stays', *LIES)).encode())
        ops.replace(liar)
    ops.publish()
    ops.pass_days(3)
    liar.lose_power()
