"""Events in the life of the bank."""
import time
from pathlib import Path

import signer
from access import decide
from bank.devices import HttpDevice, NodeDevice
from bank.people import People
from host import KEY
from operators import Operators, edited
from program import ROOT
from tap import note

EXAMPLE = Path(ROOT, 'examples/bank.py')


def bank_opens(ops: Operators) -> None:
    """Its author composes the example as the tutorial does, and the coalition's operator adds it."""
    people, author, operator = People(ops.network, ops.users.random, ops.wheel), ops.operator_of('bank'), ops.operator_of('coalition')
    ops.programs['bank'] = {'bank0/bank.py': EXAMPLE.read_bytes()}
    for host in ops.present():
        ops.give_programs(host)
    clerks = ', '.join(f"'{clerk.devices[0].peer}'" for clerk in people.clerks)
    author.coalition('compose', 'organism', 'bank', 'bank0/bank.py', '--admit-map', 'users', '--set', f"auditor = '{people.auditor.peer}'",
                     '--set', f'clerks = [{clerks}]', '--key', KEY, '--public', '--quorum', 'majority',
                     '--hosts', *(f'{owner}.host' for owner in ops.hosts), '-o', 'bank.toml')
    operator.receive(author.home / 'bank.toml')

    def all_agree(proposal: str) -> None:
        for host in ops.present():
            host.agree(proposal, *ops.program_options())
    ops.carry_out_rotation(operator, all_agree, '--add', 'bank=bank.toml', '--window', 0)
    for host in ops.present():
        host.coalition('host', 'journal', 'node', people.auditor.peer, '--component', 'bank', '--yes')
    people.get_handshake(operator.home / 'site')
    people.customers += [people.enrol(1, NodeDevice), people.enrol(1, HttpDevice), people.enrol(2, NodeDevice), people.enrol(3, HttpDevice)]
    ops.users.bank = people
    people.pry()


def customer_changes_key(ops: Operators) -> None:
    people = ops.users.bank
    person = ops.random.choice(people.customers)
    old, = person.devices
    person.devices = [people.new_device(person.account, type(old))]
    new, = person.devices
    people.command(old, 'change_key', key=new.peer, consent=people.consent(new, 'KeyChange', old.peer))
    people.check_refused(old)
    person.former.append(old)
    old.close()


def propose_rules(ops: Operators, revision: int) -> None:
    """One owner proposes the program, the others agree, and the hosts restart in turn while customers pay."""
    author, script = ops.anyone(), f'bank{revision}/bank.py'
    ops.programs['bank'] = {script: edited('bank/revised.py', REVISION=revision), f'bank{revision}/example.py': EXAMPLE.read_bytes()}
    ops.give_programs(author)
    with ops.users.writing('bank'):
        proposal = author.ask('upgrade', 'node', script, '--component', 'bank')['hash']
        for host in ops.present():
            if host is not author:
                host.agree(proposal)
        assert author.ask('upgrade', 'node', script, '--component', 'bank', '--wait')['in_force']
    ops.wait_for_hosts()


def bank_gets_accounts(ops: Operators) -> None:
    """Everybody joins with their enrolled key. The ACL then admits the accounts' keys, and two customers add a phone."""
    people = ops.users.bank
    propose_rules(ops, 1)
    ops.publish()
    people.get_handshake(ops.anyone().home / 'site')
    for person in people.everybody():
        people.command(person.devices[0], 'join', name='Me', device_name='Laptop')
    people.has_accounts = True
    host = ops.anyone()
    assert 'Join' in host.coalition('history', 'node', '--component', 'bank', '--key', 'node/node.key')
    ops.rotate('bank', '--admit-map', 'account_keys')
    for person in people.customers:
        if isinstance(person.devices[0], NodeDevice):
            link = people.accounts(person.devices[0], 'linkDevice')['url']
            phone = people.new_device(person.account, NodeDevice)
            people.accounts(phone, 'acceptLink', {'link': link, 'deviceName': 'Phone'})
            person.devices.append(phone)


def customer_is_invited(ops: Operators) -> None:
    people = ops.users.bank
    person = people.enrol(3, NodeDevice)
    link = people.accounts(people.clerks[2].devices[0], 'invite', {})['url']
    people.accounts(person.devices[0], 'join', {'link': link, 'name': 'Me', 'deviceName': 'Laptop', 'printed': False})
    people.customers.append(person)


def phone_is_stolen(ops: Operators) -> None:
    """The thief pays, and locks the owner out, who recovers with a printed key."""
    people = ops.users.bank
    person = ops.random.choice([person for person in people.customers if len(person.devices) == 2])
    laptop, phone = person.devices
    printed = laptop.ask('recovery_key')['value']
    people.accounts(laptop, 'setRecoveryKey', printed)
    people.accounts(phone, 'removeDevice', laptop.peer)
    people.check_refused(laptop)
    person.devices = [phone]
    ops.pass_days(2)
    people.accounts(laptop, 'recover', {'printed': printed, 'deviceName': 'Laptop'})
    person.devices, person.former = [laptop], [*person.former, phone]
    people.check_refused(phone)
    phone.close()


def bank_charges_a_fee(ops: Operators) -> None:
    """The calls stay the same, so nobody gets a new handshake."""
    before = time.monotonic()
    propose_rules(ops, 2)
    ops.users.bank.fee_began = before, time.monotonic()


def mirror_is_killed(ops: Operators) -> None:
    with ops.users.writing('bank'):
        ops.users.bank.auditor.follow()


def operator_key_is_stolen(ops: Operators) -> None:
    """The thief tries all that an operator can do alone, and hands the bank over to a key of its own. The owners then name another."""
    people, host, office = ops.users.bank, ops.operator_of('bank'), ops.users.office
    stolen, own = ops.users.copy_key(host.home / KEY), ops.users.new_writer()
    office.receive(host.home / 'site', 'stolen')

    def thief(*words: object, key: str = stolen.key) -> int:
        ran = office.run('coalition', *words, '--key', key)
        note(f'the thief: {words[0]}: {ran.status}: {(ran.err or ran.out).strip().splitlines()[-1:]}')
        return ran.status
    with ops.users.writing('bank'):
        assert thief('history', 'stolen', '--component', 'bank') == 1
        assert thief('retire', 'stolen', 'bank', '--reason', 'emergency', '--yes') in (1, 2)
        assert thief('rotate', 'stolen', '--component', 'bank', '--admit', 'all', '-o', 'stolen-rotation', '--detach') == 0
        assert thief('writers', 'stolen', '--component', 'vault', '--exclude', ops.users.teller.peer, '--detach') == 0
        assert thief('deploy', 'stolen', '--component', 'bank', '--take-over', '-o', 'stolen.deployment', key=own.key) == 0
        assert thief('handover', 'stolen', 'bank', '--to', 'stolen.deployment', '--yes') == 0
    ops.pass_days(3)
    with ops.users.writing('bank'):
        host.must('rm', KEY)
        peer = host.coalition('key', 'new', KEY).strip()
        for component in 'bank', 'vault':
            decide(ops, ops.anyone(), 'host', 'operator', 'node', peer, '--component', component)
    for key in stolen.key, own.key:
        assert thief('history', 'stolen', '--component', 'bank', key=key) == 1
        assert signer.request(office, 'stolen', key, 'stolen').status == 1
    ops.publish()
    people.pry()
