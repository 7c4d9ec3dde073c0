"""Every view and state of the club's page: at two widths, in two themes, by keyboard, and with awkward names. Then its README."""
import sys

from club_bed import CLUB, HOSTS, Bed, play_on_bed
from devices import Device
from tap import until

ARABIC, MARKUP, LONG = 'ليلى الحسن', '<img src=x onerror=alert(1)>\u2069\u202e', 'Wolfeschlegelsteinhausenbergerdorff-Featherstone'
RECOVERY_KEYS: dict[str, str] = {}


def published(bed: Bed) -> None:
    """the guide publishes the club"""
    bed.publish()


def joining(bed: Bed) -> None:
    """a visitor, an invitation and an empty club; joining needs only the keyboard"""
    ann = Device(bed, 'laptop')
    ann('open', bed.origin)
    ann('sees', 'Nobody has joined yet')
    ann('look', 'empty')
    ann('open', bed.invitation())
    ann('sees', 'Join the club')
    ann('look', 'join')
    [RECOVERY_KEYS['ann']] = ann('texts', '.secret')
    ann('keyboard', 'Your name', 'Ann Okafor')
    ann('keyboard', 'I have printed it or written it down', ' ')
    ann('keyboard', 'Join', '\n')
    ann('sees', 'You are settled up')
    ann('keyboard', 'Account', '\n')
    ann('sees', 'This browser may delete your key')
    ann('keyboard', 'Create an invitation', '\n')
    link = ann('value', 'Link')
    ann('look', 'invitation')
    ann('keyboard', 'Withdraw', '\n')
    ann.shows('dialog')
    assert ann('focused') == 'Create an invitation'
    ann('keyboard', 'Expenses', '\n')
    guest = Device(bed, 'guest')
    guest('open', link)
    guest('sees', 'This link does not work')
    guest('look', 'used-link')
    guest('close')


def awkward_text(bed: Bed) -> None:
    """long names, markup and right-to-left text stay text; a refused expense says why"""
    ann = Device(bed, 'laptop')
    for name, what, amount in (LONG, 'W' * 80, '1234.56'), (MARKUP, '\u202eShuttlecocks', '18.90'), (ARABIC, 'عشاء الفريق (12)', '86.40'):
        member = Device(bed, f'of {name[:9]}')
        member.join(ann.make_link('Create an invitation'), name)
        member.spend(what, amount)
        member.shows('.pending')
        member('close')
    ann('keyboard', 'What for', 'Court hire')
    ann('keyboard', 'You paid', '48\n')
    until(lambda: len(ann.rows()) == 4, 'four entries')
    assert {LONG, MARKUP, ARABIC} < set(ann('texts', '[aria-label=Balances] bdi'))
    ann('look', 'expenses')
    ann('keyboard', f'Settle up with {LONG}', '\n')
    ann('look', 'settle')
    ann('press', 'Escape')
    ann.spend('  ', '1')
    ann('sees', 'Say what it was for')
    ann('look', 'refused')
    ann('click', 'Dismiss')


def outage(bed: Bed) -> None:
    """without hosts the page is stale, and a command whose outcome is unknown acts once"""
    ann, guest = Device(bed, 'laptop'), Device(bed, 'guest')
    with bed.hosts_suspended():  # they get the first attempt when they continue
        ann.spend('Net repair', '20')
        ann('sees', 'Saving…')
        guest('open', bed.origin)
        guest('look', 'loading')
        guest('close')
        ann('sees', 'No answer came')
        ann.shows('.state', 'Offline')
        ann('look', 'stale')
        ann('click', 'Try again')
    ann.shows('.state', 'Verified')
    ann.spend('String', '8')
    ann.shows('.pending')
    assert ann.rows().count('Net repair') == 1


def older(bed: Bed) -> None:
    """older entries come on request, and none is missing when new ones follow"""
    ann = Device(bed, 'laptop')
    for number in range(16):
        ann.spend(f'Round {number}', '1')
    ann.shows('.pending')
    everything = ann.rows()
    assert len(everything) == len(set(everything)) == 22
    ann('open', bed.origin)
    until(lambda: ann.rows() == everything[:20], 'the newest 20')
    ann('click', 'Show older')
    until(lambda: ann.rows() == everything, 'all entries')
    ann.spend('One more', '1')
    until(lambda: ann.rows() == ['One more', *everything], 'one more entry')


def account(bed: Bed) -> None:
    """adding and removing a device, and the printed key, which recovers the account and its note"""
    ann, phone, spare = Device(bed, 'laptop'), Device(bed, 'Phone'), Device(bed, 'spare')
    ann.has_note('')
    ann('keyboard', 'Private note', 'Locker 17, code 4821')
    ann('keyboard', 'Save the note', '\n')
    ann('keyboard', 'Add a device', '\n')
    phone('open', ann('value', 'Link'))
    ann('look', 'device-link')
    phone('sees', 'It will belong to the account of Ann Okafor')
    phone('look', 'accept')
    phone('fill', 'Name of this device', 'Phone')
    phone('keyboard', 'Add this device', '\n')
    ann('sees', 'Phone now belongs to your account')
    ann('press', 'Escape')
    phone('close')
    ann('look', 'account')
    ann('click', 'Ask it to keep the key')
    ann('sees', 'It has declined')
    ann('keyboard', 'Remove Phone', '\n')
    ann('look', 'remove')
    ann('press', 'Escape')
    ann('keyboard', 'Replace the key', '\n')
    [printed] = ann('texts', '.secret')
    ann('look', 'recovery-key')
    assert printed in (paper := ann('print')) and 'Locker' not in paper and 'Your devices' not in paper, paper
    ann('keyboard', 'Activate this key', '\n')
    ann('sees', 'replaces your recovery key')
    ann('look', 'new-recovery-key')
    ann('click', 'Keep the present key')
    ann.shows('[role=alert]')

    spare('open', bed.origin)
    spare('click', 'Use a recovery key')
    spare('fill', 'Recovery key', RECOVERY_KEYS['ann'][:-1])
    spare('click', 'Recover')
    until(lambda: spare('texts', 'dialog [role=alert]'), 'the typo to be named')
    spare('look', 'recover')
    spare('fill', 'Recovery key', RECOVERY_KEYS['ann'])
    spare('click', 'Recover')
    spare.has_note('Locker 17, code 4821')
    ann('sees', 'This device has no account')
    ann('close')
    spare('close')


def other_states(bed: Bed) -> None:
    """a visitor without storage reads; an old page offers to reload, and one without a handshake says so"""
    guest = Device(bed, 'no storage')
    guest('blockStorage')
    guest('open', bed.origin)
    guest('sees', 'you can only read')
    guest('sees', 'One more')
    guest('look', 'no-storage')
    bed.run('cp www/club/index.html www/club/cached.html')
    bed.follow_guide('## Upgrade')
    guest('open', bed.origin + '/cached.html')
    guest('sees', 'There is a newer version')
    guest('look', 'outdated')
    bed.run('rm www/club/site/handshake.json')
    guest('open', bed.origin)
    guest('sees', 'cannot load the handshake')
    guest('look', 'failed')
    for host in HOSTS:
        bed.run('coalition host stop node', host)


def readme(bed: Bed) -> None:
    """the README runs the page in Vite's development server, on four hosts with majority trust"""
    place, ann = 'trial', Device(bed, 'developer')
    bed.follow((CLUB / 'README.md').read_text(encoding='utf-8'), place)
    bed.run('curl -fsS http://localhost:5173/site/handshake.json | grep -q majority', place, 'eventually')
    bed.origin = 'http://localhost:5173'
    ann.join(bed.invitation(place), 'Ann')
    ann.spend('Balls', '10')
    until(lambda: ann.rows() == ['Balls'], 'the entry')
    ann.has_note('')
    assert not (logged := ann('logged')), logged
    assert len([url for url in ann('dialed') if url.startswith('ws://127.')]) == 4


if __name__ == '__main__':
    sys.exit(play_on_bed(published, joining, awkward_text, outage, older, account, other_states, readme))
