"""How long a newcomer waits for `coalition up`."""
import subprocess
import time

from harness import ROOT, Bench
from servers import Up


def rows_first_card(b: Bench) -> None:
    def once() -> float:
        with Up(b, ROOT / 'examples' / 'atlas-only.toml') as up:
            return float(up.ready['first_card_ms'])

    b.limit('`coalition up` to the first committed card (ms)', [once() for _ in range(b.rounds)], 1000)


def rows_first_key(b: Bench) -> None:
    def once() -> float:
        began = time.monotonic()
        with Up(b, ROOT / 'examples' / 'map.toml') as up:
            for words in (['put', str(up.run), 'k', 'v'], ['get', str(up.run), 'k']):
                subprocess.run([b.coalition, *words], check=True, stdout=subprocess.DEVNULL)
            return (time.monotonic() - began) * 1000

    b.limit('`coalition up` of a map to a key written and read (ms)', [once() for _ in range(b.rounds)], 1000)
