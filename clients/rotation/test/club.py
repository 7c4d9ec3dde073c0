"""An organism whose rules decide who may use it, for the tests of the ACL clause `map`."""
from dataclasses import dataclass

from coalition import crypto
from coalition.organism import Map, Organism, Peer, Refusal, command, query, u64


@dataclass(frozen=True)
class KeyChange:
    old: Peer


class Club(Organism):
    users: Map[Peer, str]
    visits: Map[str, u64]

    @command
    def enrol(self, key: Peer, name: str) -> None:
        if not self.from_operator:
            raise Refusal('only the operator enrols')
        self.users[key] = name

    @command
    def expel(self, key: Peer) -> None:
        del self.users[key]

    @command
    def change_key(self, key: Peer, consent: bytes) -> str:
        if key in self.users or not crypto.verify(key, self.deployment, KeyChange(self.sender), consent):
            raise Refusal('the new key is enrolled already, or has not signed this change')
        self.users[key] = name = self.users[self.sender]
        del self.users[self.sender]
        return name

    @command
    def visit(self) -> u64:
        name = self.users.get(self.sender, 'guest')
        self.visits[name] = self.visits.get(name, 0) + 1
        return self.visits[name]

    @query
    def size(self) -> u64:
        return len(self.users)


if __name__ == '__main__':
    Club.main()
