"""How a moving agent's tickets pass to its successor (docs/tutorials/moving.md).

Before the marker the agent only asks whether its issuers would agree. After it, the agent signs an offer for the
successor's key, and the successor presents that. So an issuer that is down delays the tickets, but not the move.

HOME/move/tickets/ROOT.json has what a successor keeps for one issuer: the offer, its certificate, and the tickets
that it asks for, each with the time at which to ask again.
"""
from __future__ import annotations

import contextlib
import json
import os
import pathlib
import time
from typing import Sequence

from ._client import Client
from ._library import MosaikError, Refused
from ._machine import Failed, program
from ._memory import Json, _sync_folder
from ._os import sync
from ._senses import log

_KEPT, _ISSUERS = 'move/tickets', 'move/issuers'
_SOON_S = 5  # a ticket that expires within this time is of use only if it can be renewed
_RETRY_PARTS, _RETRY_S = 50, 600  # after a refusal it waits for that part of the ticket's lifetime, or this long


def _write(path: pathlib.Path, data: bytes, draft: pathlib.Path) -> None:
    with open(draft, 'wb', opener=lambda name, flags: os.open(name, flags, 0o600)) as out:
        out.write(data)
        out.flush()
        sync(out.fileno())
    draft.replace(path)
    _sync_folder(path)


class Transfer:
    def __init__(self, me: Client, home: pathlib.Path, files: Sequence[str]) -> None:
        """files: `issuers` of move.toml."""
        self.me, self.home, self.files = me, home, [home / file for file in files]

    async def roots(self) -> list[str]:
        """It tells the gateway each time, since that may have restarted."""
        try:
            return [(await self.me._call('issuer', file=os.path.abspath(file)))['root'] for file in self.files]
        except ValueError as e:
            raise Failed(f'move.toml: issuers: {e}') from None

    def path(self, root: str) -> pathlib.Path:
        return self.home / _KEPT / f'{root}.json'

    def kept(self, root: str) -> Json:
        """Empty for the first holder."""
        return dict(json.loads(self.path(root).read_bytes())) if self.path(root).exists() else {}

    # --- the agent that moves

    async def shown(self) -> list[Json]:
        return list((await self.me._call('tickets'))['tickets'])

    async def check(self, is_urgent: bool) -> Json:
        """The tickets that would pass on, by issuer. An agent whose grant ends moves whatever the issuers say."""
        passing = {}
        for root in await self.roots():
            kept = self.kept(root)
            if kept and 'certificate' not in kept:
                if not is_urgent:
                    raise Failed(f'it waits for its tickets from the issuer {root[:16]}')
                continue
            tickets = kept.get('tickets') or [ticket for ticket in await self.shown() if ticket.get('root') == root]
            for ticket in tickets:
                if not is_urgent and ticket['exp'] > time.time():
                    await self.check_ticket(root, kept.get('certificate', ''), ticket)
            if kept or any(ticket['exp'] > time.time() for ticket in tickets):
                passing[root] = [{key: value for key, value in ticket.items() if key != 'due_s'} for ticket in tickets]
        return passing

    async def check_ticket(self, root: str, certificate: str, ticket: Json) -> None:
        try:
            await self.me._call('ask_issuer', root=root, certificate=certificate, ticket=ticket['ticket'], check=True,
                                renew=ticket['exp'] < time.time() + _SOON_S)
        except Refused as e:
            raise Failed(f'its ticket for {ticket.get("component", "another service")} cannot pass on: {e}') from None

    async def public_files(self) -> dict[str, bytes]:
        """The issuers' handshakes, by their paths in the successor's HOME."""
        files, folder = {}, self.home / 'move/handshake'
        for number, file in enumerate(self.files):
            await program('handshake', file, '-o', folder)
            files[f'{_ISSUERS}/{number}.json'] = (folder / 'handshake.json').read_bytes()
        return files

    async def offers(self, plan: Json) -> dict[str, bytes]:
        """Always the same ones, for the key that the plan names."""
        files = {}
        for root, tickets in plan.get('tickets', {}).items():
            signed = await self.me._call('offer_tickets', root=root, certificate=self.kept(root).get('certificate', ''),
                                         to=plan['peer'])
            files[f'home/{_KEPT}/{root}.json'] = json.dumps({**signed, 'tickets': tickets}).encode()
        return files

    # --- its candidate and successor

    async def reach(self, promised: Json) -> None:
        """Unreachable unless this machine reaches the issuers. A refusal shows that it does."""
        await self.roots()
        for root, tickets in promised.items():
            with contextlib.suppress(Refused):
                await self.me._call('ask_issuer', root=root, ticket=tickets[0]['ticket'], check=True)

    def save(self, root: str, kept: Json) -> None:
        _write(self.path(root), json.dumps(kept).encode(), self.path(root).with_suffix('.new'))

    async def fetch(self, root: str, kept: Json, number: int) -> None:
        """First the ticket that it inherited, and from two thirds of its lifetime on a new one."""
        ticket, path = kept['tickets'][number], self.home / 'tickets' / f'{root[:16]}-{number}.ticket'
        renew = time.time() >= ticket['renew_s' if path.exists() else 'exp']
        try:
            got = await self.me._call('ask_issuer', root=root, certificate=kept['certificate'], ticket=ticket['ticket'],
                                      renew=renew)
        except Refused:
            ticket['due_s'] = time.time() + min((ticket['exp'] - ticket['iat']) / _RETRY_PARTS, _RETRY_S)
            self.save(root, kept)
            raise
        _write(path, bytes.fromhex(got['ticket']), self.path(root).with_suffix('.new'))
        kept['tickets'][number] = {**(got if renew else ticket), 'due_s': got['renew_s']}
        self.save(root, kept)
        log.info('its ticket for %s is %s', got.get('component', 'another service'), 'renewed' if renew else 'transferred')

    async def keep_one(self, root: str) -> None:
        kept = self.kept(root)
        due = [number for number, ticket in enumerate(kept['tickets']) if time.time() >= ticket.get('due_s', 0)]
        if due:
            await self.roots()
        if 'certificate' not in kept:
            kept.update(await self.me._call('ask_issuer', root=root, offer=kept['offer']))
            self.save(root, kept)
        for number in due:
            await self.fetch(root, kept, number)

    async def keep(self) -> None:
        """Gets and renews the inherited tickets. One issuer's failure does not hold up the others."""
        failures: list[MosaikError] = []
        for path in sorted((self.home / _KEPT).glob('*.json')):
            try:
                await self.keep_one(path.stem)
            except MosaikError as e:
                failures.append(e)
            except Failed as e:
                raise ValueError(f'live(): {e}') from None
        if failures:
            raise failures[0]
