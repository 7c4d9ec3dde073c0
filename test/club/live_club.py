"""docs/how-to/publish.md from nothing to four hosts behind nginx, and the club's page on them in Chromium."""
import sys
import uuid

from club_bed import CLUB, HOSTS, HTTPS, Bed, play_on_bed
from devices import Device


def published(bed: Bed) -> None:
    """the guide publishes the club, and the committed types are those of its handshake"""
    bed.publish()
    assert (bed.folder / 'north/page/src/organisms.d.ts').read_bytes() == (CLUB / 'src/organisms.d.ts').read_bytes(), 'run `npm run types`'


def joining(bed: Bed) -> None:
    """invitations work once, over wss:// alone and with nothing in the console"""
    ann, bob = Device(bed, 'laptop'), Device(bed, 'desktop')
    ann.join(bed.invitation(), 'Ann')
    assert ann('url') == bed.origin + '/'
    bob('open', bed.invitation())
    bob('sees', 'This link does not work')
    bob.join(ann.make_link('Create an invitation'), 'Bob')
    assert set(ann('dialed')) == {f'wss://{bed.address(host)}:{HTTPS}/club' for host in HOSTS}
    assert not (logged := ann('logged') + bob('logged')), logged


def spending(bed: Bed) -> None:
    """an expense and its settlement appear for both members"""
    ann, bob = Device(bed, 'laptop'), Device(bed, 'desktop')
    ann.has_balances('€0.00', '€0.00')
    ann.spend('<b>Court</b> hire', '24,5')
    for device in ann, bob:
        device.has_balances('+€12.25', '-€12.25')
        assert device.rows() == ['<b>Court</b> hire']
    bob('click', 'Settle up with Ann')
    bob('click', 'I have paid')
    ann.has_balances('€0.00', '€0.00')


def second_device(bed: Bed) -> None:
    """the note follows the account to a phone, and neither another member nor the removed laptop has it"""
    laptop, phone, bob = Device(bed, 'laptop'), Device(bed, 'phone'), Device(bed, 'desktop')
    laptop.has_note('')
    laptop('fill', 'Private note', 'Locker 17')
    laptop('click', 'Save the note')
    laptop.shows('form [role=status]', 'Saved')
    phone.accept(laptop.make_link('Add a device'))
    phone.has_note('Locker 17')
    bob.has_note('')
    bob('close')
    laptop.has_note('Locker 17')
    phone('click', 'Remove laptop')
    phone('click', 'Remove it')
    laptop('sees', 'This device has no account')
    assert laptop('texts', 'textarea') == []
    phone('click', 'Expenses')


def upgrade(bed: Bed) -> None:
    """an open page works through the guide's upgrade, and offers to reload once a row has a new variant"""
    phone, laptop = Device(bed, 'phone'), Device(bed, 'laptop')
    laptop('close')
    bed.run('cp www/club/index.html www/club/cached.html')
    bed.follow_guide('## Upgrade')
    phone.spend('Balls', '10')
    phone.has_balances('+€5.00', '-€5.00')
    phone.shows('.state', 'Verified')

    # The page has no form for the new command, so another device of the account sends it.
    secret, account = phone.make_link('Add a device').split('#device=')[1].split('.')
    bed.run(f'''echo mosaik-ed25519-key-v1 {secret} >link.key; chmod 600 link.key
        call() {{ coalition call page/public/site "$@"; }}
        call use_link '{{"device": "'$(coalition key new shell.key)'"}}' --key link.key
        call accept_link '{{"link": "'$(coalition key show link.key)'", "account": "{account}", "device_name": "shell"}}' --key shell.key
        call give '{{"what": "Cake", "cents": 900, "ref": "{uuid.uuid4()}"}}' --key shell.key''')
    phone('sees', 'There is a newer version')
    assert phone.rows() == ['Balls', 'Settled up', '<b>Court</b> hire']
    phone('click', 'Reload')
    phone('sees', 'Cake')
    phone('sees', 'You are owed')
    laptop('open', bed.origin + '/cached.html')
    laptop('sees', 'There is a newer version')


if __name__ == '__main__':
    sys.exit(play_on_bed(published, joining, spending, second_device, upgrade))
