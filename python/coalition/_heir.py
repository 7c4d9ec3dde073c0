"""What a moving agent gives its candidate, and how it checks that candidate by itself.

HOME/move/ has the candidate's agent.toml and the coalition's handshake, as they were sent.
"""
from __future__ import annotations

import dataclasses
import json
import os
import pathlib
import re
import tomllib
from typing import Any, Mapping, Optional, Sequence

from ._carry import Carry
from ._client import Client
from ._door import Setup
from ._floor import scored_key
from ._invitation import Access, modules_file
from ._library import MosaikError, Refused, Unreachable
from ._machine import Failed, Machine, program, shown
from ._memory import GENERATION, Json
from ._transfer import Transfer
from ._wallet_files import WalletFiles
from .agent import hash_of

ARRIVAL = 'arrival.json'
CASES = 'cases.json'
SETTINGS = 'move.toml'
_PINS = '/etc/coalition/successor.json'
_GRANTS = 'compute:grants'
_COALITION, _WORKLOAD, _RENTER = 'coalition.json', 'workload.toml', 'renter.key'


def _toml(value: Any) -> str:
    if isinstance(value, Mapping):
        return '{ ' + ', '.join(f'{_toml(key)} = {_toml(v)}' for key, v in value.items()) + ' }'
    if isinstance(value, (list, tuple)):
        return '[' + ', '.join(map(_toml, value)) + ']'
    if hasattr(value, 'isoformat'):
        return str(value.isoformat())
    return json.dumps(value, ensure_ascii=False).replace('\x7f', r'\u007f')


def toml_of(table: Json) -> str:
    def lines(keys: Json) -> str:
        return ''.join(f'{key if key.isascii() and key.isidentifier() else _toml(key)} = {_toml(value)}\n'
                       for key, value in keys.items())
    sections = {key: value for key, value in table.items() if isinstance(value, dict)}
    return (lines({key: value for key, value in table.items() if key not in sections})
            + ''.join(f'\n[{key}]\n{lines(value)}' for key, value in sections.items()))


def _read_toml(path: pathlib.Path) -> Json:
    return tomllib.loads(path.read_text(encoding='utf-8-sig'))


def arrival_of(home: pathlib.Path) -> Json:
    """What the predecessor says of this agent and its machine; empty where there was none."""
    path = home / ARRIVAL
    return dict(json.loads(path.read_bytes())) if path.exists() else {}


class Heir:
    def __init__(self, me: Client, home: pathlib.Path, workload: str, settings: Json, inputs: Sequence[str] = ()) -> None:
        """inputs: the surfaces that the agent must read."""
        self.me, self.inputs, self.transfer = me, inputs, Transfer(me, home, settings.get('issuers', []))
        self.home, self.folder, self.settings, self.setup = home, home / 'move', settings, me._door._setup
        self.own, self.workload = _read_toml(home / 'agent.toml'), home / workload
        self.access = Access(home, self.own.get('acl', []), (home / ARRIVAL).exists())
        self.wallet = WalletFiles(home, _read_toml) if me.wallet else None
        if 'operator' not in self.own or (settings['keep_name'] and not (home / 'operator.key').exists()):
            raise ValueError(f'live(): {SETTINGS} needs an `operator` in agent.toml, and for keep_name its operator.key')
        if 'public' not in self.own and {'require': 'readers'} not in self.access.clauses:
            raise ValueError('live(): a successor is read through relays, so agent.toml must say who may read; '
                             'put public = "write" at its top to let anybody in, or add an `acl`')
        self.carry = Carry(home, settings['carry'], _read_toml)
        if self.is_attested({}) and self.setup.attest is None:
            raise ValueError('live(): a TDX workload needs attest=FILE, to verify its machine\'s quote')

    async def prepare(self) -> None:
        self.folder.mkdir(exist_ok=True)
        if not (self.home / _RENTER).exists():
            await program('key', 'new', self.home / _RENTER)

    async def check(self, plan: Json, is_urgent: bool) -> Json:
        """Failed unless the successor would be admitted where this agent is. Returns what the plan keeps of that."""
        terms: Json = {}
        if self.access.has_floor:
            terms['scored_key'] = await scored_key(self.me, plan, arrival_of(self.home).get('scored_key'))
        if self.transfer.files and plan['keeps_name']:
            terms.update(tickets=await self.transfer.check(is_urgent), is_urgent=is_urgent)
            if terms['tickets'] and 'operator' in plan and 'peer' not in plan:
                raise Failed(f'`issuers` came into {SETTINGS} after the candidate had started')
        is_same_policy = plan['keeps_name'] or plan['run'] == self.settings['run']
        if is_same_policy and not is_urgent and 'request' not in plan:
            await self.check_inputs({**plan, **terms})
        return terms

    async def check_inputs(self, plan: Json) -> None:
        """An agent with tickets or a card may read what a new key cannot, so it tries with a key that has neither."""
        if (self.access.is_member or _read_toml(self.home / SETTINGS).get('issuers') == []
                or not (self.access.has_floor or await self.transfer.shown())):
            return
        ticketed = {ticket.get('component') for tickets in plan.get('tickets', {}).values() for ticket in tickets
                    if not ticket['needs_more']}
        others = [f'{name}={file}' for name, file in self._other_files().items()]
        async with Client(dataclasses.replace(self.setup, home=None, tickets=(), others=others, key=self.home / _RENTER)) as new:
            for surface in *self.inputs, _GRANTS:
                try:
                    await new.read(surface, limit=1)
                except Refused:
                    if surface == _GRANTS:
                        raise Failed(f'Compute does not let {_RENTER} read its grants, so no login would work') from None
                    if surface.partition(':')[0] not in ticketed:
                        raise Failed(f'a successor could not read {surface}; if a ticket alone admits to it, name its '
                                     f"issuer's coalition file in `issuers` of {SETTINGS}") from None
                    if plan.get('trial') == 'forecasts':
                        raise Failed(f'a candidate has no ticket for {surface}; try it on cases() instead') from None

    def workload_of(self, plan: Json) -> pathlib.Path:
        return self.home / str(plan['workload']) if 'workload' in plan else self.workload

    def is_attested(self, plan: Json) -> bool:
        return any(_read_toml(self.workload_of(plan))['content'].get(key) for key in ('tdx', 'mrtd', 'mr_td'))

    def other_code(self, workload: Mapping[str, Any], run: str) -> tuple[str, str]:
        """Writes the workload with those keys replaced. Returns its path from HOME, and a `policy` for the
        candidate's content, so that other code has another fingerprint."""
        table = _read_toml(self.workload)
        table['content'].update(workload)
        text = toml_of(table).encode()
        path = f'{self.folder.name}/workload.{hash_of(text)[:16]}.toml'
        (self.home / path).write_bytes(text)
        return path, f'image {table["content"].get("image")} run {hash_of(run.encode())}'

    async def contradiction(self, machine: Machine, plan: Json) -> Optional[str]:
        """An image may state its command and content, and then its hash and a guest's registers cover them."""
        if not ('workload' in plan or self.is_attested(plan)) or not (text := await machine.fetch(_PINS)):
            return None
        planned = {**self.own['content'], **plan['content'], 'run': plan['run']}
        planned['params'] = {name: value for name, value in planned['params'].items() if name != GENERATION}
        try:
            differing = [key for key, value in json.loads(text).items() if planned.get(key) != value]
        except (ValueError, AttributeError, RecursionError):
            return f'{_PINS} of its image is no JSON object'
        return f'{_PINS} of its image states another {shown(", ".join(differing).encode())}' if differing else None

    def machine(self, plan: Json) -> Machine:
        login = [modules_file(self.home, self.setup.file), '--workload', self.workload_of(plan), '--grant', plan['request'],
                 '--key', self.home / _RENTER]
        login += ['--attest', self.setup.attest] if self.setup.attest else []
        login += ['--from', self.settings['store']] if self.settings['store'] else []
        return Machine(login, self.settings['boot'] / 1000)

    def constitution(self, plan: Json, operator: str) -> bytes:
        table = {key: value for key, value in self.own.items() if key != 'committee'}
        if 'acl' in plan:
            table['acl'] = plan['acl']
        # The purse is inherited, so the capital is not earned a second time.
        table.update(name=plan['name'], operator=operator, content={**self.own['content'], **plan['content']},
                     life={**self.own['life'], 'workload': _WORKLOAD, 'capital': 0})
        return toml_of(table).encode()

    async def ids(self, plan: Json, operator: Optional[str] = None) -> Json:
        """Writes the candidate's agent.toml. Its ids come from this copy, never from the machine."""
        (self.folder / 'agent.toml').write_bytes(self.constitution(plan, operator or self.own['operator']))
        ids = json.loads(await program('organism', self.folder / 'agent.toml', '--json'))
        return {'stable_id': ids['stable_id'], 'deployment': ids['organism_id'], 'content_hash': ids['content_hash']}

    async def draw_keys(self, machine: Machine, plan: Json) -> Json:
        """For the plan: the candidate's operator, and its `acl` with the ids that follow from that."""
        made = await machine.make_home(plan['name'])
        found = re.search(r'^operator *= *"([0-9a-f]{64})"', made, re.M)
        if found is None or found[1] == self.own['operator']:
            raise Failed('the machine made no agent.toml with a new operator')
        acl = await self.access.acl(made)
        peer = {'peer': await machine.peer()} if self.transfer.files else {}
        return {'operator': found[1], **peer, **acl, **(acl and await self.ids({**plan, **acl}))}

    async def _shared(self, plan: Json, operator: str, arrival: Json) -> dict[str, bytes]:
        await program('handshake', self.setup.file, '-o', self.folder / 'handshake')
        coalition = (self.folder / 'handshake/handshake.json').read_bytes()
        if plan['keeps_name']:  # a coalition that lists the agent may name its operator
            coalition = coalition.replace(self.own['operator'].encode(), operator.encode())
        return {_COALITION: coalition, 'home/agent.toml': self.constitution(plan, operator),
                'home/' + ARRIVAL: json.dumps({**arrival, 'society': self.access.is_member}).encode(),
                **self.access.public_files()}

    def _other_files(self) -> dict[str, pathlib.Path]:
        files = {path.stem: path for path in self.home.glob('with/*.toml')}
        for other in map(os.fsdecode, self.setup.others):
            name, _, path = ('', '', other) if os.path.exists(other) else other.partition('=')
            file = pathlib.Path(path, 'agent.toml') if os.path.isdir(path) else pathlib.Path(path)
            files[name or _read_toml(file)['name']] = file
        return files

    def _others(self) -> dict[str, bytes]:
        return {f'home/with/{name.replace("/", "_")}.toml': file.read_bytes() for name, file in self._other_files().items()}

    async def start(self, machine: Machine, plan: Json, arrival: Json) -> None:
        """The candidate gets no secret and no money."""
        arrival = {**arrival, 'rail_node': self.wallet.node()} if self.wallet else arrival
        arrival = {**arrival, **await self.access.reader(), 'tickets': plan.get('tickets', {}), 'is_urgent': plan.get('is_urgent')}
        issuers = await self.transfer.public_files()
        files = await self._shared(plan, plan['operator'], arrival)
        files.update({'home/' + name: handshake for name, handshake in issuers.items()})
        (self.folder / _COALITION).write_bytes(files[_COALITION])
        await self.ids(plan, plan['operator'])
        settings = toml_of({**_read_toml(self.home / SETTINGS), 'run': plan['run'], **({'issuers': list(issuers)} if issuers else {})})
        if plan.get('trial') == 'cases':
            files['home/' + CASES] = (self.folder / CASES).read_bytes()
        await machine.start({**files, **self._others(), 'run': plan['run'].encode() + b'\n',
                             'home/' + SETTINGS: settings.encode(), 'home/' + _WORKLOAD: self.workload_of(plan).read_bytes(),
                             'home/mandate.toml': (self.home / 'mandate.toml').read_bytes()})

    def reader(self, plan: Json, timeout: float) -> Client:
        """It knows the candidate, which may have this agent's stable id."""
        file = modules_file(self.home, self.folder / _COALITION)  # this reader is a stranger to a society's hosts
        setup = Setup(file, home=None, expect=None, tickets=(), others=[self.folder / 'agent.toml'],
                      key=self.access.key, attest=None, timeout=timeout, proxy=self.setup.proxy)
        return Client(setup)

    async def certified(self, plan: Json, timeout: float) -> Optional[str]:
        """The ref of a commit of the planned deployment, read from the candidate just now with its proof."""
        try:
            async with self.reader(plan, timeout) as reader:
                for stream in plan['content'].get('speaks', self.own['content']['speaks']):
                    page = await reader._call('read', surface=f'{plan["role"]}:{stream.partition(":")[0]}', limit=1)
                    if page['items'] and page['deployment'] == plan['deployment']:
                        return str(page['items'][0]['ref'])
        except Unreachable:
            pass
        except (MosaikError, ValueError) as e:
            raise Failed(f'the candidate cannot be read: {shown(str(e).encode())}') from None
        return None

    async def bequeath(self, machine: Machine, plan: Json, arrival: Json) -> None:
        files = await self._shared(plan, self.own['operator'] if plan['keeps_name'] else plan['operator'], arrival)
        files.update(self.wallet.read() if self.wallet else {})
        files.update(await self.access.invitation())
        files.update(await self.transfer.offers(plan))
        names = ['operator.key', 'agent.deployment', 'shadow.deployment'] if plan['keeps_name'] else []
        names += [_RENTER] if self.is_attested(plan) else []  # a guest lets in only the keys that its archive names
        files.update({'home/' + name: (self.home / name).read_bytes() for name in names if (self.home / name).exists()})
        await machine.bequeath({**self.carry.packed(), **files})
