"""Runs senders of transactions behind faulty_node.py, many seeds side by side, and checks what must hold for all of them.

SEEDS=N runs seeds 0 to N-1, SEED="7 12" only those, SENDER=NAME only that scenario, and JOBS=N so many at once."""
from __future__ import annotations

import contextlib
import os
import random
import signal
import subprocess
import tempfile
import threading
import time
import traceback
from collections import Counter
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from evm_bed import Anvil, find_anvil
from faulty_node import ANVIL_OPTIONS, GWEI, FaultyNode
from program import PROGRAM, Ran
from tap import PATIENCE, Missing, note, skip_all


class Seed(contextlib.ExitStack):
    """What a scenario is given: a folder, a chain of its own, and the faulty node in front of that."""

    def __init__(self, number: int) -> None:
        super().__init__()
        self.random = random.Random(number)
        self.ceiling = 50 * GWEI  # per gas; the scenario gives it to its senders
        self.repeatable: set[str] = set()  # signatures of functions that may succeed twice with the same arguments
        self.folder = self.enter_context(tempfile.TemporaryDirectory(prefix='coalition-seed-'))
        self.chain = self.enter_context(Anvil(*ANVIL_OPTIONS))
        self.node = self.enter_context(FaultyNode(self.chain, number))

    def _start(self, words: Sequence[object], path: str, errors: int) -> subprocess.Popen[str]:
        process = subprocess.Popen(['setpriv', '--pdeathsig', 'KILL', PROGRAM, *map(str, words)], cwd=self.folder, text=True,
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=errors)
        self.node.victims[path] = process
        return process

    def run(self, *words: object, path: str = '') -> Ran:
        """Runs a command that uses the URL node.url/path, and runs it again whenever the node has killed it."""
        while True:
            with self._start(words, path, subprocess.PIPE) as process:
                try:
                    out, err = process.communicate(timeout=4 * PATIENCE)
                finally:
                    process.kill()
            self.node.log(f'{words[:2]} ended with {process.returncode}: {err.strip()}')
            if process.returncode != -signal.SIGKILL:
                assert process.returncode >= 0 and 'Sanitizer' not in err, err
                return Ran(process.returncode, out, err)

    def daemon(self, *words: object, path: str = '') -> list[str]:
        """The same in the background, until the seed ends. The list grows by the lines that it prints."""
        lines: list[str] = []
        statuses: list[int] = []
        ending = threading.Event()

        def keep_running() -> None:
            while not ending.is_set() and set(statuses) <= {-signal.SIGKILL}:
                with self._start(words, path, subprocess.STDOUT) as process:
                    for line in process.stdout or ():
                        lines.append(line)
                        self.node.log(f'{path}: {line.strip()}')
                statuses.append(process.returncode)

        def stop() -> None:
            ending.set()
            while thread.is_alive():
                if path in self.node.victims:
                    self.node.victims[path].kill()
                thread.join(0.1)
            assert set(statuses) <= {-signal.SIGKILL}, f'{words[:2]} ended with {statuses}'

        thread = threading.Thread(target=keep_running, daemon=True)
        thread.start()
        self.callback(stop)
        return lines

    def succeeded(self, signature: str = '') -> list[dict[str, Any]]:
        """The transactions that came through the node and succeeded on the chain, or only the calls of one function."""
        start = self.chain.calldata(signature) if signature else ''
        with self.node.lock:
            receipts = [self.chain.rpc('eth_getTransactionReceipt', sent.hash) for sent in self.node.sent.values()]
            found = [{**self.chain.rpc('eth_getTransactionByHash', r['transactionHash']), **r} for r in receipts if r]
        return [tx for tx in found if tx['status'] == '0x1' and tx['input'].startswith(start)]

    def check(self) -> None:
        """No transaction offered more than the ceiling, and none took effect twice."""
        self.node.calm()
        assert self.node.sent, 'nothing was sent through the faulty node'
        highest = max(sent.max_fee for sent in list(self.node.sent.values()))
        assert highest <= self.ceiling, f'{highest} wei per gas were offered, and the ceiling is {self.ceiling}'
        exempt = tuple(map(self.chain.calldata, self.repeatable))
        effects = Counter((tx['from'], tx['to'], tx['value'], tx['input']) for tx in self.succeeded()
                          if tx['from'] != tx['to'] and not tx['input'].startswith(exempt))
        assert set(effects.values()) <= {1}, f'it took effect twice: {str(effects.most_common(1))[:300]}'


def play_seeds(scenarios: Sequence[Callable[[Seed], None]], seeds: int) -> int:
    """Prints TAP with a line for each seed, and returns an exit status. The scenarios take turns."""
    try:
        find_anvil()
    except Missing as e:
        skip_all(scenarios, e)
    scenarios = [s for s in scenarios if os.environ.get('SENDER', s.__name__) == s.__name__]
    numbers = [*map(int, os.environ.get('SEED', '').split())] or range(int(os.environ.get('SEEDS', seeds)))

    def play(number: int) -> tuple[str, list[str], Counter[str]]:
        scenario, seed, began, failure = scenarios[number % len(scenarios)], Seed(number), time.monotonic(), []
        try:
            with seed:
                scenario(seed)
                seed.check()
        except Exception:  # reported, and the other seeds go on
            failure = '\n'.join([*seed.node.history[-100:], traceback.format_exc()]).splitlines()
        return f'seed {number}: {scenario.__name__} ({time.monotonic() - began:.0f} s)', failure, seed.node.happened

    print(f'1..{len(numbers)}', flush=True)
    failed, faults = False, Counter[str]()
    with ThreadPoolExecutor(int(os.environ.get('JOBS', 8))) as pool:
        for i, (name, failure, happened) in enumerate(pool.map(play, numbers), 1):
            for line in failure:
                note(line)
            print(f'{"not ok" if failure else "ok"} {i} - {name}', flush=True)
            failed |= bool(failure)
            faults += happened
    note(f'faults: {dict(faults)}; {sum(os.times()[:4]):.0f} s of processor time')
    return int(failed)
