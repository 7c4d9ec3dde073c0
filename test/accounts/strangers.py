"""What a stranger and the holder of an invitation get from three hosts whose readers are gated. Speaks TAP.

  strangers.py PROGRAM

The cases build on each other."""
import contextlib
import json
import subprocess
import sys
import urllib.request
from pathlib import Path

from hosts_bed import ask, must, play_on_hosts
from program import PROGRAM, run
from service_bed import need_python_library
from tap import PATIENCE, free_ports, until

CLUB = str(Path(__file__).with_name('club.py').resolve())
HOSTS = 'north', 'south', 'east'
WAIT = '--timeout', str(int(PATIENCE))
PEERS = {}


def call(user, name, /, **arguments):
    return must('call', 'site', name, json.dumps(arguments), '--key', f'{user}.key', *WAIT)


def may_only_join(user):
    for words in ('get', 'site', '--map', 'members'), ('call', 'site', 'alarm', '{"name": "x"}'), ('call', 'site', 'my_invitations'):
        ran = run(*words, '--key', f'{user}.key', '--json=errors', *WAIT)
        assert ran.status == 1 and '"cause":"not_enrolled"' in ran.out + ran.err and 'can only join' in ran.out + ran.err, (user, ran)


@contextlib.contextmanager
def watching(user):
    with subprocess.Popen([PROGRAM, 'get', 'site', '--map', 'members', '--watch', '--key', f'{user}.key', *WAIT], stdout=subprocess.PIPE,
                          stderr=subprocess.PIPE, text=True) as watch:
        try:
            assert watch.stdout.readline()
            yield watch
        finally:
            watch.kill()


def founded(h):
    """the hosts run a club, and a stranger can tell that it is healthy"""
    need_python_library()
    PEERS.update({name: ask('key', 'new', f'{name}.key')['peer'] for name in ('operator', 'clerk', 'invitation', 'ann', 'link', 'phone', 'printed')})
    h.port = {host: free_ports(2) for host in HOSTS}
    contacts = [ask('host', 'init', f'127.0.0.1:{port}', '--name', host, '--dir', host)['contact'] for host, port in h.port.items()]
    must('compose', 'organism', 'club', CLUB, '--key', 'operator.key', '--listed', '--admit', PEERS['clerk'], '--admit-map', 'account_keys',
         '--readers', '--hosts', *contacts, '-o', 'club.toml')
    for host in HOSTS:
        must('host', 'configure', 'club.toml', '--found', '--program', CLUB, *h.place(host))
    h.start(*HOSTS)
    must('committee', 'club.toml', '--wait', '--program', CLUB, *WAIT)
    must('handshake', 'club.toml', '-o', 'site', '--program', CLUB)
    until(lambda: run('call', 'site', 'alarm', '{"name": "first"}', '--key', 'clerk.key', *WAIT).status == 0, 'the first command')
    assert run('status', 'site', *WAIT).status == run('doctor', 'site', *WAIT).status == 0


def invitation(_):
    """an invitation, and the device that it names, can only join"""
    from coalition import Agent, read_key

    call('operator', 'invite', key=PEERS['invitation'])
    may_only_join('invitation')
    with Agent(key=read_key('invitation.key')) as link:
        club = link.bind_file('site', 'club')
        assert club.call('my_offers', timeout=PATIENCE)['invitation']
        club.call('use_invitation', device=PEERS['ann'], timeout=PATIENCE)
    may_only_join('ann')
    call('ann', 'join', name='Ann', device_name='laptop', invitation=PEERS['invitation'])
    assert 'Ann' in must('get', 'site', '--map', 'members', '--key', 'ann.key', *WAIT)


def other_keys(_):
    """so can a link and a recovery key; naming a writer or a device takes nothing from it"""
    account = json.loads(call('ann', 'whoami'))
    call('ann', 'link_device', key=PEERS['link'])
    may_only_join('link')
    call('link', 'use_link', device=PEERS['phone'])
    call('phone', 'accept_link', link=PEERS['link'], account=account, device_name='phone')
    call('ann', 'propose_recovery_key', key=PEERS['printed'])
    call('printed', 'confirm_recovery_key', account=account)
    may_only_join('printed')
    for user in 'clerk', 'operator', 'phone':
        call('ann', 'invite', key=PEERS[user])
        call(user, 'alarm', name=user)


def removed_device(_):
    """a removed device that is still named as an invitation loses its watch"""
    with watching('phone') as watch:
        call('ann', 'remove_device', key=PEERS['phone'])
        assert watch.wait(PATIENCE) == 1 and 'can only join' in watch.stderr.read()


def status(h):
    """only an owner and the operator learn a client's key and address, and the sizes of the maps"""
    def served(host, **fields):
        request = urllib.request.Request(f'http://127.0.0.1:{h.port[host] + 1}/status', headers=fields)
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request, timeout=PATIENCE) as answer:
            return answer.read().decode()

    def tells(text):
        found = {PEERS['ann'][:16] in text, '"remote"' in text, '"entries"' in text}
        return 'all' if all(found) else 'some' if any(found) else 'nothing'

    with watching('ann'):
        for words in ('site', '--key', 'operator.key'), ('site', '--key', 'south/node.key'), ('north',):
            until(lambda words=words: tells(must('status', *words, '--json', *WAIT)) == 'all', f'the status for {words}')
        for words in (), ('--key', 'clerk.key'):
            assert tells(said := must('status', 'site', *words, '--json', *WAIT)) == 'nothing', said
        assert 'all' in [tells(served(host)) for host in HOSTS]
        assert {tells(served(host, Via='1.1 proxy')) for host in HOSTS} == {'nothing'}


def writers(_):
    """only an owner and the operator get the list of writers"""
    for words in ('north',), ('site', '--key', 'operator.key'):
        assert PEERS['clerk'] in ask('writers', *words, *WAIT)['writers']
    for words in (), ('--key', 'clerk.key'):
        assert (ran := run('writers', 'site', *words, *WAIT)).status == 1 and '--key' in ran.err and not ran.out, ran


sys.exit(1 if play_on_hosts([founded, invitation, other_keys, removed_device, status, writers]) else 0)
