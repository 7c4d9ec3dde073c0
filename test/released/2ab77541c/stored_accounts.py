"""Accounts, with an invitation, a device link and a recovery key that were all waiting.

  stored_accounts.py PROGRAM

Bob's devices and keys are files. Ann's are those of stored_browser.py.
"""
from archive_bed import HOSTS, call, calling, entries, hosts, later, main, pick, refusal, replayed, same, stored, then
from tap import until


def account(key):
    return call('site', 'my_account', f'{key}.key')


def refuses(command, key, **arguments):
    assert refusal(*calling('site', command, f'{key}.key', **arguments))['applied'] == 'no'


@stored('club', then)
def waiting(facts):
    """the accounts and their private notes are there; a stored invitation and a stored link each admit a device"""
    peers = facts['peers']
    for host in HOSTS:
        same(f'the replay of {host}', replayed(host, '--program', 'club.py'))
    with hosts(*HOSTS):
        same("Bob's account", pick(account('bob')['account'], 'name', 'invitation', 'devices', 'recovery_key'))
        same("Bob's note", call('site', 'own_notes', 'bob.key')['entries'])
        same('the maps', [sorted(entries('site', name)) for name in ('members', 'balances', 'entries')])
        refuses('write_note', 'removed', text='from a removed device')
        refuses('use_recovery_key', 'next-recovery', device=peers['new'])

        call('site', 'use_invitation', 'invitation.key', device=peers['carl'])
        carl = call('site', 'join', 'carl.key', name='Carl', device_name='Laptop', invitation=peers['invitation'])
        assert [carl, 'Carl'] in entries('site', 'members')

        call('site', 'use_link', 'link.key', device=peers['new'])
        call('site', 'accept_link', 'new.key', link=peers['link'], account=facts['bob'], device_name='Tablet')
        same("Bob's note", call('site', 'own_notes', 'new.key')['entries'])


@stored('club', later)
def expired(facts):
    """ten days later those have expired, and the new recovery key has replaced the old one"""
    peers = facts['peers']
    with hosts(*HOSTS):
        call('site', 'write_note', 'bob.key', text='ten days later')
        until(lambda: account('bob')['account']['recovery_key'] == peers['next-recovery'], 'the timer')
        for command, key in ('use_invitation', 'invitation'), ('use_link', 'link'), ('use_recovery_key', 'recovery'):
            refuses(command, key, device=peers['new'])
        call('site', 'use_recovery_key', 'next-recovery.key', device=peers['new'])
        call('site', 'recover', 'new.key', account=facts['bob'], device_name='Tablet', keep_others=False)
        assert [note['value'] for note in call('site', 'own_notes', 'new.key')['entries']] == ['ten days later']
        refuses('write_note', 'bob', text='from the lost device')


main(waiting, expired)
