from coalition.organism import Map, Organism, Peer, Refusal, command, u64


class Poll(Organism):
    ballots: Map[Peer, str]
    votes: Map[str, u64]

    @command
    def vote(self, option: str) -> u64:
        if self.sender in self.ballots:
            raise Refusal('you have already voted')
        self.ballots[self.sender] = option
        self.votes[option] = self.votes.get(option, 0) + 1
        return self.votes[option]


if __name__ == '__main__':
    Poll.main()
