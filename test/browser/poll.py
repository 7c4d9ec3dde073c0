"""The README's poll, with an ordered map, a stream and nested values."""
from dataclasses import dataclass

from coalition.organism import Map, OrderedMap, Organism, Peer, Refusal, Stream, command, query, u32, u64


@dataclass
class Sample:
    wide: list[u64]
    maybe: u64 | None
    narrow: u32
    text: str
    data: bytes


class Poll(Organism):
    ballots: Map[Peer, str]
    votes: Map[str, u64]
    notes: OrderedMap[str, str]
    log: Stream[str]

    @command
    def vote(self, option: str) -> u64:
        """This */ must stay inside a comment."""
        if self.sender in self.ballots:
            raise Refusal('you have already voted')
        self.ballots[self.sender] = option
        self.votes[option] = self.votes.get(option, 0) + 1
        self.log.append(option)
        return self.votes[option]

    @command
    def note(self, key: str, text: str) -> str:
        self.notes[key] = text
        return text

    @command
    def forget(self, key: str) -> None:
        del self.notes[key]

    @command
    def fill(self, first: u32, n: u32) -> None:
        for i in range(first, first + n):
            self.notes[f'many/{i:04}'] = ''

    @query
    def echo(self, sample: Sample) -> Sample:
        return sample


if __name__ == '__main__':
    Poll.main()
