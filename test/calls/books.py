"""The organism of the tests of history. A transfer changes three keys and a stream."""
from coalition.organism import Map, Organism, Refusal, Stream, command, i64, u64


class Books(Organism):
    balances: Map[str, i64]
    counts: Map[u64, u64]
    memos: Stream[str]

    @command
    def transfer(self, source: str, target: str, amount: i64, memo: str) -> i64:
        if amount == 13:
            raise Refusal('<b>unlucky</b>')
        for account, change in (source, -amount), (target, amount):
            if balance := self.balances.get(account, 0) + change:
                self.balances[account] = balance
            else:
                del self.balances[account]
        self.counts[2**64 - 1] = self.counts.get(2**64 - 1, 0) + 1
        self.memos.append(memo)
        return self.balances.get(target, 0)


if __name__ == '__main__':
    Books.main()
