"""How an agent with private streams, or a member of a society, moves.

A candidate is no member, so a provider whose candidate is rejected never reads the society. After the marker, the
successor's key replaces the agent's in the member list, and gets its own tickets from the hosts.
"""
from __future__ import annotations

import json
import pathlib
import re
from typing import Optional

from ._machine import Failed, program
from ._memory import Json
from .agent import Path, peer_of

_MODULES, _MEMBERSHIP = 'modules.json', 'membership.json'
_OWN_PEERS = 2  # `agent new` lists the agent's key, and the one with which its gateway reads


def modules_file(home: Path, coalition: Optional[Path]) -> Optional[Path]:
    """The file for the agent's `compute` commands."""
    path = pathlib.Path(home, _MODULES)
    return path if path.exists() else coalition


class Access:
    def __init__(self, home: pathlib.Path, acl: list[Json], has_moved: bool) -> None:
        kinds = [clause.get('require') for clause in acl if clause.get('require') != 'reputation']
        self.clauses, self.has_floor, self.is_private = acl, len(kinds) < len(acl), kinds == ['peers', 'readers']
        # `agent new --public` lists only the agent's key.
        self.lists_keys = self.is_private or (kinds == ['peers'] and sum(len(clause.get('peers', [])) for clause in acl) == 1)
        if kinds and not self.lists_keys and not (self.has_floor and kinds == ['readers']):
            raise ValueError('live(): an agent with an `acl` cannot move, unless that has only a reputation floor, the '
                             'clauses that `agent join` or `agent new` writes, or both; remove the other clauses or move.toml')
        self.home, self.is_member = home, (home / _MEMBERSHIP).exists()
        self.key = home / 'move/reader.key' if kinds else None  # with which the agent reads its candidate
        # Those that the owner added. After a move, the predecessor's reader comes before them.
        self.readers: list[str] = [peer for clause in acl for peer in clause.get('peers', [])[_OWN_PEERS + has_moved:]]

    async def reader(self) -> Json:
        """For the candidate's arrival.json: the key that may read it."""
        if self.key is None:
            return {}
        if not self.key.exists():
            await program('key', 'new', self.key)
        return {'reader': peer_of(bytes.fromhex(self.key.read_text().split()[-1]))}

    async def acl(self, made: str) -> Json:
        """For the plan of a move. made: the agent.toml that the machine wrote."""
        if not self.lists_keys:
            return {}
        found = re.search(r'^acl = .*?peers = \["([0-9a-f]{64})", "([0-9a-f]{64})"\]', made, re.M)
        if found is None:
            raise Failed('the machine made no agent.toml with an `acl`')
        peers = [*found.groups(), (await self.reader())['reader'], *self.readers] if self.is_private else [found[1]]
        return {'acl': [{**clause, 'peers': peers} if 'peers' in clause else clause for clause in self.clauses]}

    def public_files(self) -> dict[str, bytes]:
        path = self.home / _MODULES
        return {'home/' + _MODULES: path.read_bytes()} if path.exists() else {}

    async def invitation(self) -> dict[str, bytes]:
        """Always the same one, since a second would withdraw the one that the successor may already have."""
        if not self.is_member:
            return {}
        path, draft = self.home / 'move/successor.invite', self.home / 'move/draft.invite'
        if not path.exists():
            draft.unlink(missing_ok=True)  # the hosts may never have heard of it
            name = json.loads((self.home / _MEMBERSHIP).read_bytes())['name']
            await program('society', 'invite', self.home, '--name', name, '--new-key', '-o', draft)
            draft.replace(path)
        return {'invitation': path.read_bytes()}
