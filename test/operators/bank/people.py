"""The bank's clerks and customers work through this, and it remembers what they were told."""
import itertools
import json
import math
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from decimal import Decimal
from pathlib import Path
from random import Random
from typing import Any

import consent_bed
from bank import verdict
from bank.auditor import Auditor
from bank.devices import Device, HttpDevice, NodeDevice
from bank.verdict import Account, Answered, Sent
from followers import install_clients
from machines import Machine
from tap import PATIENCE, note, until

QUERIES = 'my_account', 'my_offers', 'my_invitations'  # of those that `Accounts` sends
CLOSED_MAPS = 'users', 'balances'
Reply = dict[str, Any]


@dataclass
class Person:
    account: Account  # a clerk's number is 0
    name: str  # a secret, which only its organisation's clerk and the auditor may learn
    devices: list[Device]  # the first has the enrolled key
    former: list[Device]

    def may_see(self, other: 'Person') -> bool:
        return other is self or self.account == (other.account[0], 0)


def account_in(value: dict[str, int]) -> Account:
    return value['organisation'], value['number']


class People:
    def __init__(self, network, random: Random, wheel: Path) -> None:
        self.random, self.numbers, self.cents = random, itertools.count(1), itertools.count(101)
        self.machine = Machine(network, 'customers', wheel, behind_nat=True)
        install_clients(self.machine)
        self.auditor = Auditor(Machine(network, 'auditor', wheel))
        self.handshake, self.has_accounts, self.fee_began = '', False, (math.inf, math.inf)
        self.account_of: dict[str, Account] = {}
        self.sent: list[Sent] = []
        self.queries: list[Answered] = []
        self.clerks = [self.new_person((organisation, 0), kind) for organisation, kind in enumerate((NodeDevice, HttpDevice) * 2, 1)]
        self.customers: list[Person] = []
        self.repeated = 0

    def new_device(self, account: Account, kind: type[Device]) -> Device:
        device = kind(self.machine, next(self.numbers))
        self.account_of[device.peer] = account
        if self.handshake:
            device.open(self.handshake)
        return device

    def new_person(self, account: Account, kind: type[Device]) -> Person:
        return Person(account, f'secret-{self.random.getrandbits(64):016x}', [self.new_device(account, kind)], [])

    def everybody(self) -> list[Person]:
        return self.clerks + self.customers

    def offer_handshake(self, site: Path) -> None:
        """A program that starts later uses it, as it would fetch the present one from the bank's web site."""
        self.machine.receive(site, handshake := f'site{next(self.numbers)}')
        self.handshake = handshake

    def get_handshake(self, site: Path) -> None:
        """Running programs need one only when the bank has new calls."""
        self.offer_handshake(site)
        self.auditor.follow(site)
        for person in self.everybody():
            for device in person.devices:
                device.open(self.handshake)

    # --- calls ---

    def amount(self, plus: int = 0) -> str:
        return f'{plus + Decimal(next(self.cents)) / 100:.2f}'

    def record(self, sender: str, name: str, reply: Reply, amount: str | None = None, began: float = -math.inf) -> None:
        error = reply.get('error', {'applied': 'yes'})
        self.sent.append(Sent(sender, name, amount, error['applied'], error.get('words'), reply.get('value'), began,
                              math.inf if error['applied'] == 'maybe' else time.monotonic()))

    def send(self, device: Device, name: str, /, retries: int = 5, seconds: int = 10, **args: Any) -> Reply:
        """While the outcome is unknown, it retries the same command."""
        with device.turn:
            began, reply = time.monotonic(), device.ask('call', name=name, args=args, seconds=seconds)
            for _ in range(retries):
                if reply.get('error', {}).get('can_retry'):
                    note(f'retrying {name}: {reply["error"]["message"]}')
                    reply = device.ask('retry')
        self.record(device.peer, name, reply, args.get('amount'), began)
        return reply

    def soon(self, what: str, attempt, *causes: str) -> Reply:
        """A call may fail, if repeating it soon succeeds or gives one of these causes. No other rule may refuse it."""
        def is_final() -> Reply | None:
            reply = attempt()
            if 'error' not in reply or reply['error'].get('cause') in causes:
                return reply
            assert reply['error'].get('cause') != 'rule', (what, reply)
            if (message := reply['error']['message']) not in errors:
                errors.add(message)
                note(f'repeating {what}: {message}')
            return None
        errors: set[str] = set()
        reply = until(is_final, what, PATIENCE)
        self.repeated += bool(errors)
        assert ('error' in reply) == bool(causes), (what, reply)
        return reply

    def command(self, device: Device, name: str, /, **args: Any) -> Any:
        return self.soon(name, lambda: self.send(device, name, **args)).get('value')

    def query(self, device: Device, name: str, *causes: str) -> Any:
        reply = self.soon(name, lambda: device.ask('call', name=name, args={}, seconds=10), *causes)
        assert causes or reply['certified'], reply
        return reply.get('value')

    def accounts(self, device: Device, method: str, args: Any = None) -> Any:
        """Calls a method of the package's class `Accounts`."""
        def attempt() -> Reply:
            reply = device.ask('accounts', method=method, args=args)
            for call in reply['calls']:
                if call['name'] not in QUERIES:
                    self.record(call['sender'], call['name'], call)
            return reply
        return self.soon(method, attempt).get('value')

    # --- work ---

    def consent(self, device: Device, name: str, *fields: object) -> str:
        signed = self.machine.run('python3', '-c', consent_bed.SCRIPT, self.handshake, 'bank', device.key, name, *map(str, fields))
        assert signed.status == 0, signed
        return signed.out.strip()

    def enrol(self, organisation: int, kind: type[Device]) -> Person:
        clerk, number = self.clerks[organisation - 1].devices[0], next(self.numbers)
        person = self.new_person((organisation, number), kind)
        self.command(clerk, 'enrol', key=person.devices[0].peer, number=number, name=person.name,
                     consent=self.consent(person.devices[0], 'Enrolment', organisation, number))
        self.soon('a deposit', lambda: self.send(clerk, 'deposit', number=number, amount=self.amount(100_000)))
        return person

    def try_payment(self, device: Device, plus: int = 0, **options: Any) -> Reply:
        organisation, number = self.random.choice(self.customers).account
        return self.send(device, 'pay' if self.has_accounts else 'transfer', **options,
                         to={'organisation': organisation, 'number': number}, amount=self.amount(plus))

    def check_balance(self, person: Person, device: Device) -> None:
        began = time.monotonic()
        if self.has_accounts:
            statement = self.query(device, 'my_statement')
            assert (account_in(statement['account']), statement['name']) == (person.account, person.name), statement
            balance = statement['balance']
        else:
            (key, balance), = ((entry['key'], entry['value']) for entry in self.query(device, 'own_balances')['entries'])
            assert key == device.peer
        self.queries.append(Answered({person.account: Decimal(balance)}, began, time.monotonic()))

    def customer_works(self, person: Person) -> None:
        device = self.random.choice(person.devices)
        self.soon('a payment', lambda: self.try_payment(device))
        self.check_balance(person, device)
        if self.random.random() < 0.25:
            refusal = self.soon('an overdraft', lambda: self.try_payment(device, 10**9), 'rule')
            assert refusal['error']['words'] == 'balance: you have less than that', refusal

    def clerk_works(self, clerk: Person) -> None:
        began, listed = time.monotonic(), self.query(clerk.devices[0], 'customers')
        balances = {account_in(statement['account']): Decimal(statement['balance']) for statement in listed}
        self.queries.append(Answered(balances, began, time.monotonic(), clerk.account[0]))

    def work(self) -> None:
        """All at once, so that the queries overlap the payments."""
        with ThreadPoolExecutor(16) as pool:
            for result in pool.map(self.customer_works, self.customers), pool.map(self.clerk_works, self.clerks):
                list(result)

    def pry(self) -> None:
        """Each customer asks for another's data in every way that its client offers."""
        def pries(person: Person) -> None:
            device, other = person.devices[-1], self.random.choice([other for other in self.customers if other is not person])
            for operation in 'get', 'read':
                name = self.random.choice(CLOSED_MAPS)
                self.soon(f'a forbidden {operation}', lambda: device.ask(operation, map=name, key=other.devices[0].peer), 'private', 'no_surface')  # noqa: B023
            self.soon('a forbidden range', lambda: device.ask('range', map='by_balance'), 'private')
            for operation in 'watch', 'history':
                assert 'error' in (reply := device.ask(operation, map='balances')), reply
            for name in 'customers', 'largest':
                self.query(device, name, 'rule')
        with ThreadPoolExecutor() as pool:
            list(pool.map(pries, self.customers))

    def check_refused(self, device: Device) -> None:
        self.soon("a former key's payment", lambda: self.try_payment(device), 'not_enrolled', 'rule')

    # --- checks ---

    def check_privacy(self) -> None:
        for person in self.everybody():
            received = ''.join(line for device in person.devices + person.former for line in device.received)
            seen = [other for other in self.customers if other.name in received]
            assert all(map(person.may_see, seen)), (person.account, [other.account for other in seen])
            assert person in self.customers or len(seen) == sum(map(person.may_see, self.customers)), 'this search finds no name'

    def check_history(self) -> None:
        def has_all() -> bool:
            self.auditor.check_running()
            return not verdict.missing(self.auditor.commands(), self.sent)
        self.work()
        until(has_all, "every acknowledged command in the auditor's mirror")
        balances = verdict.judge(self.auditor.commands(), self.sent, self.queries, self.account_of, self.fee_began)
        mirrored = {self.account_of[json.loads(key)]: Decimal(value) for key, value in self.auditor.entries()['balances'].items()}
        assert mirrored == balances, (mirrored, balances)
        self.check_privacy()

    def check(self) -> None:
        for person in self.customers:
            for device in person.former:
                device.open(self.handshake)
                self.check_refused(device)
        self.pry()
        self.check_history()
        self.auditor.mirror_again('again.db')
        assert (self.auditor.commands('again.db'), self.auditor.entries('again.db')) == (self.auditor.commands(), self.auditor.entries())

    def summary(self) -> str:
        yes, no, maybe = (sum(sent.applied == applied for sent in self.sent) for applied in ('yes', 'no', 'maybe'))
        return f'the bank applied {yes} commands, refused {no}, left {maybe} unknown, and answered {len(self.queries)} queries; {self.repeated} calls repeated'
