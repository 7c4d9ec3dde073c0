#!/usr/bin/env python3
"""Random coalitions, each written as a file and as Rust constants: the compiler must arrive at the
fingerprint that `coalition freeze` prints. SEED in the environment gives others. Speaks TAP."""
import json
import os
import random
import sys
import tempfile
from collections.abc import Callable
from pathlib import Path
from typing import NamedTuple

import program
import tap
from cargo_bed import compile_source

COALITIONS = 100
SEED = int(os.environ.get('SEED', 1))
LEVELS = ['Software', 'TdxLocal', 'TdxRemote', 'TdxRaTlsBidirectional', 'TdxPlusReproducibleBuild']
REGISTERS = ['mr_config_id', 'mr_owner', 'mr_owner_config', 'rtmr0', 'rtmr1', 'rtmr2', 'rtmr3']
CLAUSE_KINDS = 17


class Both(NamedTuple):
    toml: str
    rust: str


def varint(n: int) -> bytes:
    return bytes([n]) if n < 0x80 else bytes([n & 0x7f | 0x80]) + varint(n >> 7)


def sized(text: str) -> bytes:
    return varint(len(text.encode())) + text.encode()


def listed(items: list[Both]) -> Both:
    return Both(f'[{", ".join(i.toml for i in items)}]', f'&[{", ".join(i.rust for i in items)}]')


def hexed(data: bytes, type_: str = 'UniqueId') -> Both:
    return Both(f'"{data.hex()}"', f'{type_}::from_hex("{data.hex()}")')


class Generator(random.Random):
    def __init__(self) -> None:
        super().__init__(SEED)
        self.kinds: set[int] = set()  # of the clauses so far

    def name(self) -> str:
        return ''.join(self.choices('abcxyz019.-αδ語', k=self.choice([1, 5, 20, 42])))

    def id(self, type_: str = 'UniqueId') -> Both:
        return hexed(self.randbytes(32), type_)

    def some(self, make: Callable[[], Both]) -> Both:
        """Sorted, as a constant must have them."""
        return listed(sorted(make() for _ in range(self.randint(1, 3))))

    def measurements(self) -> Both:
        given = {r: hexed(self.randbytes(48), 'Mrtd') for r in ['mr_td', *self.sample(REGISTERS, self.randint(0, 7))]}
        rust = [f'Some({given[r].rust})' if r in given else 'None' for r in REGISTERS]
        named = ', '.join(f'{r}: {value}' for r, value in zip(REGISTERS[:3], rust))
        return Both('{' + ', '.join(f'{r} = {value.toml}' for r, value in given.items()) + '}',
                    f'Measurements {{ mr_td: {given["mr_td"].rust}, {named}, rtmr: [{", ".join(rust[3:])}] }}')

    def clause(self, kind: int) -> Both:
        one, m, bps, level = self.id(), self.measurements(), self.randint(0, 10000), self.randrange(len(LEVELS))
        ms, roots, peers = self.some(self.measurements), self.some(self.id), self.some(lambda: self.id('PeerId'))
        key = bytes.fromhex('d75a980182b10ab7d54bfed3c964073a0ee172f3daa62325af021a68f707511a')  # RFC 8032, test 1
        toml, rust = [
            (f'"issuer", root = {one.toml}', f'RecogniseIssuer({one.rust})'),
            (f'"tdx", {m.toml[1:-1]}', f'RequireTdx({m.rust})'),
            (f'"peer-tdx", {m.toml[1:-1]}', f'VerifyPeerTdx({m.rust})'),
            (f'"tdx-in", set = {ms.toml}', f'TdxInSet({ms.rust})'),
            (f'"jwt", issuer = "i{bps}", algorithm = "EdDSA", key = "{key.hex()}"',
             f'RequireJwt {{ issuer: "i{bps}", algorithm: "EdDSA", key: &{list(key)} }}'),
            (f'"reputation", organism = {one.toml}, floor = {bps / 10000:.4f}',
             f'tickets::ReputationFloor::from({one.rust}, {bps / 10000:.4f})'),
            (f'"settlement", organism = {one.toml}', f'MarketSettlement({one.rust})'),
            (f'"compute-module", module = {one.toml}', f'ComputeModulePin({one.rust})'),
            (f'"requester-acl", module = {one.toml}', f'RequesterAcl({one.rust})'),
            (f'"attestation", level = {level}', f'AttestationFloor(AttestationLevel::{LEVELS[level]})'),
            (f'"peers", peers = {peers.toml}', f'PeerList({peers.rust})'),
            ('"own-issuer"', 'RecogniseOwnIssuer'),
            ('"own-compute"', 'OwnComputeModule'),
            ('"own-requesters"', 'OwnRequesterAcl'),
            ('"readers"', 'GateReaders'),
            (f'"any-issuer", roots = {roots.toml}', f'RecogniseAnyIssuer({roots.rust})'),
            (f'"peer-tdx-in", set = {ms.toml}', f'PeerTdxInSet({ms.rust})')][kind]
        self.kinds.add(kind)
        return Both(f'{{ require = {toml} }}', rust)

    def acl(self, without: set[int]) -> Both:
        kinds = self.sample(sorted(set(range(CLAUSE_KINDS)) - without), self.randint(0, 2))
        clauses = listed([self.clause(kind) for kind in kinds])
        return Both(clauses.toml, f'AclComposition({clauses.rust})')

    def modules(self, catalogue: list[bytes]) -> dict[str, tuple[str, bytes]]:
        """Each one's keys in a file, and their encoding by docs/spec/services.md."""
        ms, every, provider, key = self.randint(100, 60000), self.randint(1, 1000), self.randbytes(20), self.randbytes(32)
        source = f'sources = [{{ scheme = "vrf", provider = "{provider.hex()}", params = "{key.hex()}" }}]'
        return {'atlas': ('', varint(len(catalogue)) + b''.join(catalogue) + b'\0'),
                'almanac': (f'cadence_ms = {ms}', varint(ms) + b'\1\0'),
                'chronicle': (f'anchor_every = {every}', b'\1' + sized('none') + varint(every) + b'\0\0'),
                'compute': (f'card_max_age = {ms}', b'\0\0\0' + varint(ms) + b'\0\0'),
                'randomness': (f'period_ms = {ms}\n{source}',
                               b'\1' + sized('vrf') + provider + b'\x20' + key + varint(ms) + b'\1\0')}

    def coalition(self) -> Both:
        name, toml, rust = self.name(), [], []
        lattices = [self.randbytes(32) for _ in range(self.choice([0, 1, 2, 3] * 5 + [40]))]
        toml += [f'[[lattice]]\nname = "l{i}"\nstable_id = "{id_.hex()}"' for i, id_ in enumerate(lattices)]
        catalogue, organisms = [id_ + b'\0' + sized('lattice') for id_ in lattices], []
        for _ in range(self.randint(0, 4)):
            role, id_, pin = self.name(), self.randbytes(32), self.choice([None, self.id()])
            toml += [f'[[organism]]\nrole = "{role}"\nstable_id = "{id_.hex()}"', f'content_hash = {pin.toml}' if pin else '']
            organisms.append(f'OrganismRef::by_stable_id("{role}", {hexed(id_).rust})' + (f'.pinned({pin.rust})' if pin else ''))
            catalogue.append(id_ + b'\1' + sized(role))
        shipped = {kind: module for kind, module in self.modules(catalogue).items() if self.random() < 0.4}
        has_issuer = self.random() < 0.5
        lacking = (set() if has_issuer else {11}) | (set() if 'compute' in shipped else {12, 13})
        for kind, (keys, content) in shipped.items():
            instance, acl = self.name(), self.acl(lacking | ({12, 13} if kind == 'compute' else set()))
            toml.append(f'[{kind}]\ninstance = "{instance}"\nacl = {acl.toml}\n{keys}')
            body = f'ModuleConfig::new("{instance}", ContentParams::new(&{list(content)}), {acl.rust})'
            rust.append(f'{kind}: Some({kind.capitalize()}Config::new({body}).reference()),')
        if has_issuer:
            issuer, acl = self.name(), self.acl(lacking | {11})
            toml.append(f'[ticket_issuer]\nname = "{issuer}"\nacl = {acl.toml}')
            rust.append(f'ticket_issuer: Some(TicketIssuerConfig::new("{issuer}", {acl.rust})),')
        return Both(f'schema_version = 1\ninstance_name = "{name}"\n' + '\n'.join(toml),
                    f'CoalitionConfig {{ lattices: {listed([hexed(id_) for id_ in lattices]).rust}, '
                    f'organisms: &[{", ".join(organisms)}], {" ".join(rust)} ..CoalitionConfig::new("{name}") }}')


def constants() -> None:
    """constants give the fingerprints of `freeze` for 100 random coalitions, with every kind of clause"""
    generator, source = Generator(), ['use coalition::{AclClause::*, *};']
    with tempfile.TemporaryDirectory() as folder:
        for n in range(COALITIONS):
            both, file = generator.coalition(), Path(folder, f'{n}.toml')
            file.write_text(both.toml, encoding='utf-8')
            ran = program.run('freeze', '--json', file)
            assert ran.status == 0, (SEED, ran.err, both.toml)
            expected = hexed(bytes.fromhex(json.loads(ran.out)['coalition_id'])).rust
            source += [f'const C{n}: CoalitionConfig = {both.rust};',
                       f'const _: () = assert!(C{n}.stable_id().const_eq(&{expected}), "seed {SEED}, coalition {n}");']
        assert len(generator.kinds) == CLAUSE_KINDS, generator.kinds
        Path(folder, 'constants.rs').write_text('\n'.join(source), encoding='utf-8')
        compile_source(Path(folder, 'constants.rs'))


if __name__ == '__main__':
    sys.exit(1 if tap.play([constants]) else 0)
