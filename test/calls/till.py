"""The organism of live_receipts.py."""
from coalition.organism import Map, Organism, Refusal, command, query, u64


class Till(Organism):
    totals: Map[str, u64]

    @command
    def pay(self, account: str, amount: u64) -> u64:
        if amount > 100:
            raise Refusal('too much\nverdict          accepted')
        self.totals[account] = self.totals.get(account, 0) + amount
        return self.totals[account]

    @command
    def reset(self) -> None:
        self.totals['all'] = 0

    @query
    def total(self, account: str) -> u64:
        return self.totals.get(account, 0)


if __name__ == '__main__':
    Till.main()
