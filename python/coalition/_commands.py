"""coalition.aio.Agent.call(). With an agent directory, the gateway's journal keeps each `once`. Without one, this does."""
from __future__ import annotations

import asyncio
import secrets
import time
from collections import OrderedDict
from typing import Any, Optional

from . import _calls, _vouching
from ._client import Client
from ._errors import MosaikError, TimedOut, Unanswered, with_cause, with_cause_of
from ._retry import TIMED_OUT, outcome_unknown
from ._vouching import QueryResult, Receipt

_ONCE_S = 24 * 3600  # as in the gateway
_RETRY_S = _ONCE_S / 2


def _too_old(method: str) -> MosaikError:
    return MosaikError(-1, f'the running gateway is too old for {method}(); end it with `coalition agent stop`')


class _Command:
    def __init__(self, agent: Client, call: _calls.Call, request: dict[str, Any], says_who_vouches: bool = False) -> None:
        self.agent, self.call, self.request, self.says_who_vouches = agent, call, request, says_who_vouches
        self.began, self.opening = time.time(), agent._openings
        self.timed_out = False
        self.task: Optional[asyncio.Task[Any]] = None

    async def _send(self) -> Any:
        try:
            answer = await self.agent._exchange('call', self.request, shield=True)
        except Unanswered as e:
            if (e.details or {}).get('final'):
                raise with_cause_of(outcome_unknown('the command is not sent again, because it could be applied twice'), e) from e
            error = TimedOut(TIMED_OUT, str(e)) if self.timed_out else e
            self.timed_out, error._retry, self.task = isinstance(error, TimedOut), self._retry, None
            raise error from None
        except MosaikError as e:
            self._note(e, e.details or {})
            raise
        proof, value = self._note(None, answer), _calls.answer(self.call, bytes.fromhex(answer['answer']))
        if self.call['kind'] != 'query' and self.request['extra'].get('proof'):
            return Receipt(value, proof or b'')
        if not self.says_who_vouches:
            return value
        if 'vouched' not in answer:
            raise _too_old('query_with')
        return QueryResult(value, answer['vouched'], int(answer.get('entry', 0)), int(answer.get('time_ms', 0)), proof)

    def _note(self, refusal: Optional[MosaikError], said: dict[str, Any]) -> Optional[bytes]:
        """Returns the proof."""
        proof = bytes.fromhex(said.get('proof', '')) or None
        _vouching.note(refusal, said.get('vouched'), proof)
        if refusal is not None and proof:
            vars(refusal).update(proof=proof)
        return proof

    async def _retry(self, timeout: Optional[float]) -> Any:
        if timeout is not None:
            raise TypeError('retry(): in asyncio, it waits for the timeout of its Agent')
        if time.time() - self.began > _RETRY_S:
            raise outcome_unknown('the command is too old to be sent again')
        return await self.run()

    async def run(self) -> Any:
        if not self.request['extra']['direct']:
            return await self._send()
        if self.task is None:
            if self.opening != self.agent._openings:
                raise outcome_unknown('the agent has been closed since')
            self.task = asyncio.ensure_future(self._send())
        return await asyncio.shield(self.task)


class Commands:
    def __init__(self, agent: Client, direct: bool) -> None:
        self._agent, self._direct = agent, direct
        self._layouts: dict[tuple[int, str], list[_calls.Call]] = {}
        self._named: OrderedDict[str, _Command] = OrderedDict()

    async def _published(self, role: str) -> list[_calls.Call]:
        key = self._agent._openings, role
        if key not in self._layouts or not self._direct:  # a shared gateway may have read newer files
            listed = await self._agent._call('call', once='list', role=role, extra={'layouts': True})
            if 'calls' not in listed:
                raise _too_old('call')
            self._layouts[key] = listed['calls']
        return self._layouts[key]

    def _remember(self, once: str, command: _Command) -> _Command:
        while self._named and time.time() - next(iter(self._named.values())).began > _ONCE_S:
            self._named.popitem(last=False)
        first = self._named.setdefault(once, command)
        if dict(first.request, once=once) != dict(command.request, once=once):
            raise with_cause(ValueError('once: this idempotency key was used with other arguments; that call may have acted, '
                                        'and another key would act again'), 'key_reused', 'maybe')
        return first

    async def call(self, role: str, name: str, arguments: Any, fields: dict[str, Any], once: Optional[str], proof: bool = False) -> Any:
        calls = await self._published(role)
        call = _calls.find_command(calls, name, arguments) if proof else _calls.find(calls, name)
        assert call is not None
        key = once if once and not self._direct else secrets.token_hex(16)  # so that only one side decides when `once` expires
        command = _Command(self._agent, call, {
            'role': role, 'name': call['name'], 'arguments': _calls.as_json(call, _calls.arguments_of(call, arguments, fields, 'once')),
            'once': key, 'extra': {'encoded': True, 'direct': self._direct, **({'proof': True} if proof else {})}})
        return await (self._remember(once, command) if once and self._direct else command).run()

    async def query_with(self, role: str, name: str, arguments: Any, **options: bool) -> QueryResult[Any]:
        _vouching.options_of(**options)
        call = _calls.find_query(await self._published(role), name, arguments)
        assert call is not None
        wanted = {option: True for option, is_set in options.items() if is_set}
        request = {'role': role, 'name': call['name'], 'arguments': _calls.as_json(call, {} if arguments is None else arguments),
                   'once': secrets.token_hex(16), 'extra': {'encoded': True, 'direct': self._direct, **wanted}}
        result: QueryResult[Any] = await _Command(self._agent, call, request, says_who_vouches=True).run()
        return result
