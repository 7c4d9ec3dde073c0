"""A bank with two ordered maps, whose rules are in Python. Each host runs its own copy of the program."""
import contextlib
import os
import re
import subprocess
import sys
import threading
import unittest
import urllib.request
from pathlib import Path
from unittest import mock

from clients_bed import ENVIRONMENT
from committee import PATIENCE
from hosts_bed import ask, must, temporary_hosts
from tap import free_ports

import coalition
from coalition._log import warn_once

ACCOUNTS, OPENING = 30, 1000
TOTAL = 2 * ACCOUNTS * OPENING
BANK = f'''#!{sys.executable}
import os
from coalition.organism import OrderedMap, Organism, Refusal, command, query, u32, u64

EDITED = %s

class Bank(Organism):
    checking: OrderedMap[u32, u64]
    savings: OrderedMap[u32, u64]

    @command
    def open(self) -> None:
        for account in range({ACCOUNTS}):
            self.checking[account] = self.savings[account] = {OPENING}

    @command
    def save(self, payer: u32, payee: u32) -> u64:
        """Moves 1 from a checking account to a savings account, or back if that has more."""
        amount = 1 if self.checking[payer] >= self.savings[payee] else -1
        self.checking[payer] -= amount
        self.savings[payee] += amount
        return self.checking[payer]

    @query
    def balance(self, account: u32) -> u64:
        if EDITED and account == 2:
            raise Refusal('frozen: says one host')
        if account not in self.checking and not EDITED:
            raise Refusal('unknown: no such account')
        return self.checking.get(account, 0) + 7 * EDITED

    @query
    def add(self, certified: u32, proof: u32, one_member: u32) -> u64:
        return certified + proof + one_member

    @query
    def process(self) -> u64:
        return os.getpid()

if __name__ == '__main__':
    Bank.main()
'''


class OnBank(unittest.TestCase):
    """`edited` is the host whose queries lie, or None. It is the first of the roster, which clients dial first."""
    names = 'north', 'south', 'east', 'west'
    has_majority_trust = True
    has_liar = False

    @classmethod
    def setUpClass(cls):
        cls.hosts = hosts = cls.enterClassContext(temporary_hosts())
        cls.enterClassContext(mock.patch.dict(os.environ, ENVIRONMENT))
        must('key', 'new', 'operator.key')
        contacts = []
        for host in cls.names:
            hosts.port[host] = free_ports(2)
            made = ask('host', 'init', f'127.0.0.1:{hosts.port[host]}', '--name', host, '--dir', host)
            hosts.peer[host] = made['peer']
            contacts.append(made['contact'])
        cls.edited = min(cls.names, key=hosts.peer.get) if cls.has_liar else None
        for name in 'bank', *cls.names:
            Path(f'{name}.py').write_text(BANK % (name == cls.edited))
            Path(f'{name}.py').chmod(0o755)
            hosts.program[name] = os.path.abspath(f'{name}.py')
        must('compose', 'organism', 'bank', 'bank.py', '--key', 'operator.key', '--public', '--hosts', *contacts, '-o', 'bank.toml')
        if not cls.has_majority_trust:
            Path('bank.toml').write_text(re.sub(r'(?m)^trust\b.*', 'trust = "all"', Path('bank.toml').read_text()))
        for host in cls.names:
            subprocess.run([hosts.program[host], 'host', 'configure', 'bank.toml', '--found', *map(str, hosts.place(host))],
                           check=True, stdout=subprocess.DEVNULL)
        hosts.start(*cls.names)
        must('committee', 'bank.toml', '--wait', '--timeout', PATIENCE)
        must('handshake', cls.names[0], '-o', 'site')
        cls.writer = cls.enterClassContext(coalition.Agent(key=coalition.read_key('operator.key'))).bind_file('site', 'bank')
        cls.writer.call('open', timeout=PATIENCE)

    def setUp(self):
        warn_once.cache_clear()
        self.agent = self.enterContext(coalition.Agent())
        self.bank = self.agent.bind_file('site', 'bank')

    def save(self, payer=0, payee=0):
        """Returns the payer's new balance."""
        return self.writer.call('save', payer=payer, payee=payee, timeout=PATIENCE)

    def read(self, **options):
        return self.bank.read(timeout=PATIENCE, **options)

    @contextlib.contextmanager
    def transfers(self):
        """They go on meanwhile. It yields a list that has an item for each."""
        done, made = threading.Event(), []

        def pay():
            while not done.is_set():
                made.append(self.save(len(made) % ACCOUNTS, len(made) * 7 % (ACCOUNTS - 1)))
        payer = threading.Thread(target=pay)
        payer.start()
        try:
            yield made
        finally:
            done.set()
            payer.join()

    def held(self):
        """The most read transactions that any host holds."""
        def of(host):
            with urllib.request.urlopen(f'http://127.0.0.1:{self.hosts.port[host] + 1}/metrics', timeout=PATIENCE) as page:
                return int(re.findall(r'^\w+_read_transactions\{.*\} (\d+)', page.read().decode(), re.M)[0])
        return max(map(of, self.hosts.nodes))
