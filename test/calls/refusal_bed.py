"""An organism that refuses with the words that it is given, and the property that every client must have."""
import contextlib
import json
import os
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

import refusal_texts
from coalition import _calls
from hosts_bed import ask, must
from program import Up
from tap import PATIENCE, note

SEED = int(os.environ.get('SEED', 1))
TRUSTS = {'all': 'trust = "all"\n', 'majority': 'trust = "majority"\n'}  # each names a handshake folder
CALLS = 'refuse', 'doubt'
PLAIN = 'the shop is closed today'
RULES = """from coalition.organism import Map, Organism, Refusal, command, query, u64


class Shop(Organism):
    stock: Map[str, u64]

    @command
    def refuse(self, why: str) -> None:
        raise Refusal(why)

    @query
    def doubt(self, why: str) -> u64:
        raise Refusal(why)


Shop.main()
"""
Report = dict[str, Any]  # all that a client says about an error
Ask = Callable[[str, str], Report]  # of the call's name and the words
Client = Callable[[str], contextlib.AbstractContextManager[Ask]]  # of the handshake folder


@contextlib.contextmanager
def committees() -> Iterator[None]:
    """Runs the organism under each trust, in a new working directory."""
    with tempfile.TemporaryDirectory(prefix='refusals-') as top, contextlib.chdir(top), contextlib.ExitStack() as running:
        os.environ['XDG_STATE_HOME'] = top
        Path('shop.py').write_text(RULES, encoding='utf-8')
        for site, trust in TRUSTS.items():
            Path(f'{site}.toml').write_text(f'schema_version = 1\nkind = "organism"\nname = "shop"\nacl = []\n{trust}[content]\ntype = "shop"\n',
                                            encoding='utf-8')
            up = running.enter_context(Up('.', f'{site}.toml', ('--program', 'shop.py'), name=f'{site}-run'))
            must('handshake', up.dir, '-o', site, '--program', 'shop.py')
        yield


@contextlib.contextmanager
def line_client(command: list[Any], request: Callable[[str, str], str], parse: Callable[[str], Report]) -> Iterator[Ask]:
    """A program that answers each line of its input with one line."""
    with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding='utf-8') as child:
        def call(name: str, why: str) -> Report:
            print(request(name, why), file=child.stdin, flush=True)
            return parse(child.stdout.readline().removesuffix('\n'))
        yield call
        child.stdin.close()
        assert child.wait(PATIENCE) == 0


def compiled_client(program: Any, site: str) -> contextlib.AbstractContextManager[Ask]:
    """It reads `command HEX` or `query HEX`, and prints the fields below with tabs between them."""
    listed = ask('call', site, 'shop')
    calls = listed['calls'] if isinstance(listed, dict) else listed

    def request(name: str, why: str) -> str:
        call = _calls.find(calls, name)
        return f'{call["kind"]} {_calls.encode(call, {"why": why}).hex()}'
    fields = 'status', 'cause', 'applied', 'words', 'message'
    return line_client([program, site], request, lambda line: dict(zip(fields, line.split('\t'), strict=True)))


def with_words(plain: Any, why: str) -> Any:
    if isinstance(plain, dict):
        return {key: with_words(value, why) for key, value in plain.items()}
    return plain.replace(PLAIN, why) if isinstance(plain, str) else plain


def timeless(report: Any) -> Any:
    """Without the moment at which a query was answered."""
    return {key: timeless(value) for key, value in report.items() if key not in ('entry', 'time_ms')} if isinstance(report, dict) else report


def check(client: Client, status: Any, everything: bool, share: int = 1) -> None:
    """The report for any words is that for ordinary ones, in which only the words differ. So it has no advice.

    share: for a slow client, each text is tried in only one of that many pairs of a trust and a call."""
    texts = refusal_texts.collect(SEED, everything)

    def play(first_pair: int, site: str) -> list[str]:
        wrong = []
        with client(site) as call:
            for pair, name in enumerate(CALLS, first_pair):
                plain = timeless(call(name, PLAIN))
                assert [plain.get(key) for key in ('status', 'cause', 'applied', 'words')] == [status, 'rule', 'no', PLAIN], plain
                wrong += [f'{site} {name} {why!r}: {json.dumps(got)}' for why in texts[(pair + SEED) % share::share]
                          if (got := timeless(call(name, why))) != with_words(plain, why)]
        return wrong
    with ThreadPoolExecutor() as pool:
        wrong = [line for lines in pool.map(play, range(0, 2 * len(CALLS), len(CALLS)), TRUSTS) for line in lines]
    note(f'{len(texts)} texts with SEED={SEED}')
    assert not wrong, f'{len(wrong)} are misreported:\n' + '\n'.join(wrong[:10])
