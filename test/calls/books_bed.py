"""Hosts that run books.py, of which two keep a journal that the key auditor.key may read. It works in the present directory."""
import re
from pathlib import Path

from four_hosts_bed import OPERATOR, OWNERS, WAIT, FourHosts
from hosts_bed import ask, fix_writers, must
from program import run
from service_bed import need_python_library
from tap import until

RULES = '--program', str(Path(__file__).resolve().with_name('books.py'))
KEEPERS = OWNERS[:2]
LARGE = 2**62 + 1


def keep_journal(host: str, reader: str) -> None:
    must('host', 'journal', host, '--on', reader)


def journal_of(host: str) -> Path:
    return next(Path(host).rglob('journal'))


def found(h: FourHosts, *, tolerates_liars: bool = True, keepers: tuple[str, ...] = KEEPERS) -> None:
    need_python_library()
    owners = OWNERS if tolerates_liars else OWNERS[:3]
    auditor = ask('key', 'new', 'auditor.key')['peer']
    must('compose', 'organism', 'books', RULES[1], *OPERATOR, '--admit', h.operator, '--public', '--hosts', *h.contacts[:len(owners)], '-o', 'books.toml')
    fix_writers('books.toml')
    if not tolerates_liars:
        Path('books.toml').write_text(re.sub(r'(?m)^trust.*', 'trust = "all"', Path('books.toml').read_text(encoding='utf-8')), encoding='utf-8')
    for host in owners:
        must('host', 'configure', 'books.toml', '--found', *RULES, *h.place(host), *['--no-journal'] * (host not in keepers))
        if host in keepers:
            must('host', 'journal', host, auditor)
    h.start(*owners)
    must('committee', 'books.toml', '--wait', *WAIT)
    h.publish()


def first_transfer(amount: int) -> None:
    """From ann to bob. Members refuse commands while they start."""
    arguments = f'{{"source": "ann", "target": "bob", "amount": {amount}, "memo": "first"}}'
    until(lambda: 'starting' not in run('call', 'site', 'books', 'transfer', arguments, *OPERATOR, *WAIT).err, 'the first command')
