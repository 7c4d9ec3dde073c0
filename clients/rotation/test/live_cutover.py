"""Rotations of five gated modules and under an absent follower, on hosts that `host configure` set up.

The committees have two members, so nothing commits unless each admits the other.
"""
import json
import subprocess
import time
from pathlib import Path

import coalition
from live_bed import PROGRAM, ask, checked
from rotation_bed import WAIT, Harbour, edit, fails, main, member, rotation
from tap import PATIENCE, until

MODULES = ('atlas', 'almanac', 'chronicle', 'compute', 'randomness')
SIGNERS = ('--key', 'hosts/0/node.key', '--key', 'hosts/1/node.key')


def issue(file, host, module, path, *more):
    return ask('tickets', 'issue', file, *SIGNERS, '--scope', 'read write', '--sub', host.peer, '--aud', module, '-o', path, *more)


class Gated(Harbour):
    def start(self):
        gated = ''.join(f'[{m}]\ninstance = "i"\nacl = [{{ require = "own-issuer" }}]\n{self.committee}' for m in MODULES)
        Path('0.toml').write_text(f'{self.head}instance_name = "five"\n{member("log", "log.toml")}{gated}'
                                  f'[ticket_issuer]\nname = "one"\n{self.committee}')
        for host in self.hosts:
            (host.folder / 'releases').rmdir()
            for module in MODULES:
                issue('0.toml', host, module, f'{host.folder}/{module}.ticket')
            checked('host', 'configure', '0.toml', '--dir', str(host.folder), '--found',
                    '--listen', f'127.0.0.1:{host.port}', '--http', '127.0.0.1:0')
            host.start()
        checked('committee', '0.toml', '--wait', *WAIT)


def five_modules(h):
    """five gated modules run in two generations on the same nodes, also after a restart"""
    args = rotation('0.toml', edit('0.toml', '1.toml', ('"one"', '"two"')), '--empty')
    checked(*args, '--until', 'publish')
    h.hosts[0].stop()
    h.hosts[0].start()
    for file in '0.toml', '1.toml':
        checked('committee', file, '--wait', *WAIT)
    checked(*args, '--force')


def renewal(h):
    """a member that holds ten tickets outlives one of them"""
    host = h.hosts[0]
    audience = ask('freeze', '1.toml')['modules']['chronicle']['module_root']
    ticket, operators = (f'{host.folder}/releases/to-1/tickets/{peer}/{audience[:16]}.ticket'
                         for peer in (host.peer, ask('key', 'show', 'operator.key')['peer']))
    host.stop()
    end = issue('1.toml', host, 'chronicle', ticket, '--seconds', '5')['claims']['exp']
    host.start()
    checked('committee', 'log.toml', '--wait', *WAIT)
    issue('1.toml', host, 'chronicle', ticket)
    until(lambda: time.time() > end, 'the end of the first ticket')
    checked('advise', '1.toml', 'Still here.', '--key', 'operator.key', '--ticket', operators, *WAIT)


def too_many(h):
    """a node refuses more tickets than it can hold or show"""
    folder = h.hosts[0].folder
    for n, why in (8, 'at most 8 tickets'), (40, 'more than 32'):
        fails(2, why, 'host', 'start', '--unsupervised', edit(folder / 'node.toml', f'{folder}/many.toml', ('"atlas.ticket"', '"atlas.ticket", ' * n + '"atlas.ticket"')))


def append(file, *values):
    for value in values:
        checked('collection', 'write', file, 'log', 'stream', 'lines', 'append', str(value), *WAIT)


def next_item(file, cursor):
    """What a new process reads first, and its cursor after that."""
    with coalition.Agent() as agent:
        bond = agent.bind_file(file)
        feed = coalition.Feed(bond, bond.surface('lines'), after=cursor)
        item = feed.next(PATIENCE)
        return item.value, item.restarted, feed.cursor


def absent_follower(h):
    """a follower that missed a cutover is told so, can read the rest of the old log, and resumes in the new one"""
    append('log.toml', 1, 2)
    cursor = next_item('log.toml', None)[2]
    tail = subprocess.Popen([PROGRAM, 'get', 'log.toml', '--stream', 'lines', '--oldest', '--count', '3', '--json', *WAIT],
                            stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True)
    h.others.append(tail)
    assert json.loads(tail.stdout.readline())['value'] == 1
    edit('log.toml', 'log-2.toml', ('acl = []', 'acl = [{ require = "readers" }]'))
    checked(*rotation('log.toml', 'log-2.toml', '--empty', '--grace', '0'))
    append('log-2.toml', 3, 4)
    assert 'new deployment: the old one was read up to item 2' in tail.communicate(timeout=PATIENCE)[1]
    value, restarted, later = next_item('log-2.toml', cursor)
    assert (value, restarted) == (3, True)
    assert next_item(edit('log.toml', 'only-old.toml', ('operator', '# operator')), cursor)[:2] == (2, False)
    for _ in range(5):  # the old file names the old deployment, until gossip brings the new one
        assert (got := next_item('log.toml', later)[:2]) == (4, False), got


main([five_modules, renewal, too_many, absent_follower], size=2, bed=Gated)
