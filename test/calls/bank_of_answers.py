"""The organism of live_answers.py."""
import os
import time

from coalition.organism import Map, OrderedMap, Organism, Refusal, command, query, u32, u64

FORGED = 0  # one owner changes this in their copy
ACCOUNTS, OPENING = 10_000, 1000


class Bank(Organism):
    balances: OrderedMap[u32, u64]
    notes: Map[str, str]

    @command
    def open(self) -> None:
        for account in range(ACCOUNTS):
            self.balances[account] = OPENING

    @command
    def move(self, payer: u32, payee: u32) -> None:
        self.balances[payer] -= 1
        self.balances[payee] += 1

    @query
    def balance(self, account: u32) -> u64:
        if account not in self.balances and not FORGED:
            raise Refusal('no such account\nanswer           5')
        return self.balances.get(account, 0) + FORGED

    @query
    def slow(self) -> u64:
        time.sleep(0.7)
        return 1

    @query
    def pid(self) -> u64:
        return os.getpid()

    @query
    def refuse_with_pid(self) -> u64:
        raise Refusal(f'process {os.getpid()} refuses')


if __name__ == '__main__':
    Bank.main()
