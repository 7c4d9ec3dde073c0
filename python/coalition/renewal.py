"""Policies by which a searcher and a broker's worker renew themselves on granted machines (docs/how-to/trials.md).

Each runs its node while the agent lives, and says how a candidate is scored. live() does all the rest.
"""
from __future__ import annotations

import asyncio
import contextlib
import itertools
import json
import pathlib
import re
import socket
import subprocess
import threading
import urllib.parse
from typing import Any, Callable, Iterator

from . import searcher
from ._heir import SETTINGS, _read_toml
from ._library import find_program
from ._memory import BPS, Json
from ._policy import Policy
from .agent import Path

__all__ = ['Searcher', 'Worker']

# The node ends when its standard input does, also after kill -9 of the agent.
_SUPERVISE = 'exec 3<&0; (read -r _ <&3; kill $$) 2>/dev/null & exec "$@" 3<&- </dev/null'
_STOP_S = 30
_SLOTS_MAX, _CASES_MAX = 7200, 256  # that a searcher looks back
_UNREPORTED_SLOTS = 3
_MODEL_S = 600
_WORD = 32


class _Node(Policy):
    folder: Path  # of the node, within the agent directory

    def _path(self, name: str) -> pathlib.Path:
        return pathlib.Path(self.folder, name)

    def _file(self, key: str) -> pathlib.Path:
        components = _read_toml(self._path('node.toml'))['components']
        if len(components) != 1:
            raise ValueError(f'{self._path("node.toml")} must have exactly one component')
        return self._path(components[0][key])

    async def _run(self, me: Any, command: list[str], serve: Callable[[socket.socket], None]) -> None:
        """Runs the node with a socket as its standard input. Once this returns, its files are at rest."""
        settings, folder = pathlib.Path(me._home, SETTINGS), self._path('').resolve()
        if settings.exists() and not any(folder.is_relative_to((settings.parent / entry).resolve())
                                         for entry in _read_toml(settings).get('carry', ())):
            raise ValueError(f'{settings}: `carry` must name {folder}, or a successor would have no node')
        ours, theirs = socket.socketpair()
        with ours:
            with theirs:
                node = await asyncio.create_subprocess_exec(*command, stdin=theirs.fileno())
            try:
                serve(ours)
                raise ChildProcessError(f'the node in {folder} has ended with status {await node.wait()}')
            finally:
                with contextlib.suppress(OSError):
                    ours.shutdown(socket.SHUT_RDWR)
                try:
                    await asyncio.wait_for(node.wait(), _STOP_S)
                except TimeoutError:
                    node.kill()
                    await node.wait()


class Searcher(_Node):
    """Runs the bot in `folder` with a `strategy`. Its cases are the bot's recent views that had a two-pool trade."""

    strategy: type[searcher.Policy] = searcher.TwoPools

    async def act(self, me: Any) -> None:
        def answer_views(link: socket.socket) -> None:
            with contextlib.suppress(OSError), link, link.makefile('r') as views, link.makefile('w') as answers:
                searcher._answer_all(strategy, views, answers)
        strategy = self.strategy()
        await self._run(me, [find_program(), 'searcher', 'run', str(self._path('node.toml')), '--policy', 'fd:0'],
                        lambda link: threading.Thread(target=answer_views, args=[link.dup()], daemon=True).start())

    def _past(self) -> Iterator[tuple[Json, Json]]:
        """Newest first, so that a slot's report is known before its view."""
        archive = self._path(_read_toml(self._path('node.toml'))['dir']) / 'views'
        files = sorted(archive.glob('*/*.jsonl'), key=lambda file: file.stat().st_mtime_ns, reverse=True)
        offers: dict[int, int] = {}
        later = None
        for age, file in enumerate(files[:_SLOTS_MAX]):
            lines = file.read_text().splitlines()
            views = list(map(searcher.View, lines))
            offers.update((report.slot, report.offered) for view in views for report in view.reports)
            trade = searcher.detect(views[-1].pools) if views and age >= _UNREPORTED_SLOTS else None
            if trade and trade != later and trade.bid():  # a trade that nobody takes counts once
                view: Json = {**json.loads(lines[-1]), 'reports': []}  # they would tell the outcomes of other cases
                yield view, {'view': view, 'offered': offers.get(views[-1].slot, 0)}
            later = trade

    def cases(self) -> list[tuple[Json, Json]]:
        host = urllib.parse.urlsplit(_read_toml(self._file('settings'))['rpc_url']).hostname or ''
        if host in ('localhost', '::1') or host.startswith('127.'):
            raise ValueError("the bot's rpc_url is on loopback, which a granted machine cannot reach")
        return list(itertools.islice(self._past(), _CASES_MAX))[::-1]

    def answer(self, given: Json, /) -> Json:
        return searcher._ask(self.strategy(), searcher.View(json.dumps(given)))

    def score(self, answer: Json, expected: Json, /) -> float:
        """What the bid would have kept, as a part of the best trade. The pools decide that, not the bid's claim."""
        view, calls = searcher.View(json.dumps(expected['view'])), answer.get('calls', ())
        best = searcher.detect(view.pools)
        if best is None or len(calls) != 1 or (pay := int(answer['pay'])) < max(expected['offered'], view.reserve, 1):
            return 0
        data, pools = bytes.fromhex(calls[0]['data'][2:]), {int(pool.address, 16): pool for pool in view.pools}
        arguments = data[len(searcher._RUN_SELECTOR):]
        buy, sell, _, _, t, x, y = (int.from_bytes(arguments[i * _WORD:(i + 1) * _WORD], 'big') for i in range(7))
        if buy not in pools or sell not in pools or pools[buy].token != pools[sell].token or t >= pools[buy].amount:
            return 0
        trade = searcher.Trade(pools[buy], pools[sell], t, x, y)
        if x < trade.buy.cost(t) or y > trade.sell.proceeds(t) or \
                [searcher.Call(calls[0]['to'], data, calls[0]['gas'])] != trade.paying(pay).calls:
            return 0
        return max(trade.gross - pay - view.gas * view.base_fee, 0) * BPS // best.gross


class Worker(_Node):
    """Runs the broker's worker in `folder` with the model `command`. Its cases are the lines {"prompt", "answer"} of
    cases.jsonl there, and never the prompts of clients."""

    command: str  # as in the setting `model`, without "exec:"

    async def act(self, me: Any) -> None:
        settings = self._file('settings')
        others = re.sub(r'(?m)^\s*model\s*=.*\n?', '', settings.read_text(encoding='utf-8-sig'))
        draft = settings.with_suffix('.new')
        draft.touch(0o600)
        draft.write_text(f'model = {json.dumps("exec:" + self.command, ensure_ascii=False)}\n{others}', encoding='utf-8')
        draft.replace(settings)
        await self._run(me, ['sh', '-c', _SUPERVISE, 'sh', find_program(), 'host', 'start', '--unsupervised', str(self._path('node.toml'))], lambda _: None)

    def cases(self) -> list[tuple[str, str]]:
        if _read_toml(self._file('file'))['content'].get('files'):
            raise ValueError("the broker pins its model's `files`, so another model needs a new deployment of the broker")
        path, cases = self._path('cases.jsonl'), []
        for number, line in enumerate(path.read_bytes().splitlines(), 1):
            try:
                if line.strip():
                    case = json.loads(line.decode('utf-8-sig'))
                    cases.append((case['prompt'], case['answer']))
            except (ValueError, LookupError, TypeError):
                raise ValueError(f'{path}:{number}: expected one object with "prompt" and "answer", in UTF-8') from None
        return cases

    def answer(self, given: str, /) -> str:
        output = subprocess.run(self.command, shell=True, input=given.encode() + b'\0', stdout=subprocess.PIPE, check=False,
                                timeout=_MODEL_S, cwd=self.folder if self._path('').is_dir() else None).stdout
        if b'\0' not in output:
            raise ChildProcessError('the model has ended without an answer and a zero byte')
        return output.partition(b'\0')[0].decode()
