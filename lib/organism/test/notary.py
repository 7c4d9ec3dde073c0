"""notary.c in Python."""
from dataclasses import dataclass
from typing import Annotated, Optional, Union

from coalition import crypto
from coalition.organism import AddedIn, Id, Map, Organism, Peer, Refusal, Stream, command, i128, u64


@dataclass(frozen=True)
class Content:
    anchor: bytes


@dataclass(frozen=True)
class Always:
    pass


@dataclass(frozen=True)
class Once:
    nonce: u64


@dataclass(frozen=True)
class Permit:
    owner: Peer
    amounts: tuple[i128, ...]
    uses: Union[Always, Once]
    memo: Optional[str]


@dataclass(frozen=True)
class Receipt:
    owner: Peer
    memo: Annotated[Optional[str], AddedIn(1)] = None


@dataclass(frozen=True)
class Fact:
    value: Optional[str]
    version: u64
    time_ms: u64
    epoch: u64
    deployment: Id


class Notary(Organism):
    content: Content
    hashes: Stream[Annotated[str, '[32]u8']]
    verdicts: Stream[bool]
    facts: Map[str, Fact]
    reasons: Stream[str]

    @command
    def hash(self, data: bytes) -> None:
        for function in crypto.blake3, crypto.sha256, crypto.keccak256:
            self.hashes.append(function(data).hex())

    @command
    def check(self, signer: bytes, message: bytes, signature: bytes) -> None:
        self.verdicts.append(crypto.verify_ed25519(signer, message, signature))
        self.verdicts.append(crypto.verify_secp256k1(signer, message, signature))

    @command
    def present(self, permit: Permit, signature: bytes) -> None:
        self.hashes.append(crypto.digest(permit).hex())
        self.hashes.append(crypto.digest(Receipt(permit.owner, permit.memo)).hex())
        self.verdicts.append(crypto.verify(permit.owner, self.deployment, permit, signature))

    @command
    def prove(self, key: str, proof: bytes) -> None:
        try:
            proven = crypto.verify_proof(proof, self.content.anchor, 'notes', Map[str, str], key)
            self.facts[key] = Fact(proven.value, proven.version, proven.time_ms, proven.epoch, proven.deployment)
        except Refusal as why:
            self.reasons.append(str(why))


if __name__ == '__main__':
    Notary.main()
