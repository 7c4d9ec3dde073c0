"""Four hosts of bank_organism.py with majority trust, in the present directory. Host d forges the answers of queries."""
import contextlib
import itertools
import os
import threading
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import coalition
from hosts_bed import Hosts, ask, must
from tap import PATIENCE, free_ports

SOURCE = Path(__file__).resolve().with_name('bank_organism.py')
SUMS = int(os.environ.get('SUMS', '20'))
QUERIES = 'balance', 'audit', 'loan'


def found(h: Hosts, *options: str) -> None:
    text = SOURCE.read_text(encoding='utf-8')
    Path('bank.py').write_text(text, encoding='utf-8')
    Path('edited.py').write_text(text.replace('FORGES = False', 'FORGES = True').replace("MARKS = '.'", f'MARKS = {os.getcwd()!r}'),
                                 encoding='utf-8')
    h.port = {host: free_ports(2) for host in 'abcd'}
    contacts = [ask('host', 'init', f'127.0.0.1:{port}', '--name', host, '--dir', host)['contact'] for host, port in h.port.items()]
    must('key', 'new', 'operator.key')
    must('compose', 'organism', 'bank', 'bank.py', '--key', 'operator.key', '--admit', 'all', '--quorum', 'two-thirds', '--hosts', *contacts,
         '-o', 'bank.toml')
    for host in h.port:
        must('host', 'configure', 'bank.toml', '--found', '--program', 'edited.py' if host == 'd' else 'bank.py', *options, *h.place(host))
    h.start(*h.port)
    must('committee', 'bank.toml', '--wait', '--timeout', PATIENCE, '--program', 'bank.py')
    must('handshake', 'bank.toml', '-o', 'site', '--program', 'bank.py')
    must('call', 'site', 'bank', 'open', '--timeout', PATIENCE)


def until_the_liar_is_asked(query: str, ask_as_new_client: Callable[[str], None]) -> None:
    """A client begins with two members at random, and then keeps to those that agreed."""
    mark = Path(f'{query}.forged')
    mark.unlink(missing_ok=True)
    for _ in range(40):
        ask_as_new_client(query)
        if mark.exists():
            return
    raise AssertionError(f'the liar was never asked for {query}')


@contextlib.contextmanager
def transfers() -> Iterator[list[int]]:
    """They run one after the other meanwhile. Yields their numbers, which grow."""
    done: list[int] = []
    stop = threading.Event()

    def pay() -> None:
        with coalition.Agent() as agent:
            bank = agent.bind_file('site', 'bank')
            for n in itertools.takewhile(lambda _: not stop.is_set(), itertools.count()):
                bank.call('transfer', n=n, timeout=PATIENCE)
                done.append(n)

    with ThreadPoolExecutor(1) as pool:
        payer = pool.submit(pay)
        try:
            yield done
        finally:
            stop.set()
            payer.result()
