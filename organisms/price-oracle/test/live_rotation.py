"""Oracles that change their content or image, and fleets of them: live_rotation.py PROGRAM. Speaks TAP."""
import contextlib
import json
import re
import shutil
import time
from pathlib import Path

from frame import PATIENCE, facts, main, refused, run, until
from node_bed import Node, fetch, toml_lines
from oracle_bed import PAIR, Following, constant, content_file, oracle_file, pair
from service_bed import Running, example


class Member(Node):
    """A committee of one. Members that name the same operator share its key."""

    def __init__(self, folder, name, operator='operator', knows=()):
        super().__init__(folder, name, peers=[node.contact for node in knows])
        self.operator_key = Path(folder, operator + '.key')
        self.operator = facts('key', 'show' if self.operator_key.exists() else 'new', self.operator_key)['peer']

    def head(self, **keys):
        return toml_lines(operator=self.operator, committee=[self.contact], **keys)

    def oracle(self, source, name='prices', scale=2, **keys):
        self.organism = oracle_file(self.folder, pair([source], scale=scale), name=name, keys=self.head(**keys))
        self.ids = facts('organism', self.organism)
        return self

    def fleet(self, oracles, **content):
        span = [dict(role=f'r{i}', stable_id=o.ids['stable_id']) for i, o in enumerate(oracles)]
        sources = [dict(stable_id=o.ids['stable_id'], operator=o.operator) for o in oracles]
        self.organism = content_file(self.folder, 'fleet', 'fleet', self.head(span=dict(organism=span)), sources=sources,
                                     pairs=[dict(base='ETH', quote='USDC', scale=2)], **content)
        return self

    def deployed(self, version=1):
        facts('deploy', self.organism, '-c', Path(self.organism).stem, '--key', self.operator_key, '--version', version,
              '-o', self.folder + '/record')
        return self.running([self.organism], '--found', deployment='record')

    def launch(self, emulator, mr_td, mr_config_id):
        """Makes it a guest with these measurements, under the emulator's root."""
        shutil.copytree(emulator, self.folder + '/tdx', dirs_exist_ok=True)
        facts('emulator', self.folder + '/tdx', '--mr-td', mr_td, '--mr-config-id', mr_config_id)
        self.keys['attest'] = dict(source='emulator', emulator='tdx', root='tdx/root.pem', collateral='tdx/collateral')

    def retire_for(self, successor):
        grace = time.strftime('%Y-%m-%dT%H:%M:%SZ', time.gmtime(time.time() + 3600))
        facts('retire', self.organism, 'prices', '--reason', 'rotation', '--to', f'{successor.organism}:prices',
              '--at', grace, '--key', self.operator_key)
        until(lambda: re.search(r'oracle_source_state\S+ 0', self.metrics()), 'the old reader to stop')

    def await_price(self, price, *options):
        until(lambda: f'{price}.00' in run('get', self.organism, '--stream', PAIR, '-n', 1, *options)[1],
              f'{self.organism} to say {price}')


def hermes(member, *options, status=0):
    return Following('oracle', 'serve', member.organism, '--listen', '127.0.0.1:0', '--json', *options, status=status)


def serves(server, price):
    url = server.wait()['url']
    feed = json.loads(fetch(url + '/v2/price_feeds')[1])[0]['id']
    return f'"price":"{price}00"' in fetch(f'{url}/v2/updates/price/latest?ids[]={feed}')[1]


def content(folder):
    """a Hermes server, a fleet and another oracle follow an oracle to its next content, which a Chronicle records"""
    old = Member(folder, 'old').oracle(constant(100))
    new = Member(folder, 'new', knows=[old]).oracle(constant(200))
    fleet = Member(folder, 'fleet', knows=[old]).fleet([old], max_age='1m')
    second = Member(folder, 'second', knows=[old])
    second.oracle(dict(oracle=old.ids['stable_id'], operator=old.operator), 'second', scale=4)
    with old.deployed(), fleet.deployed(), second.deployed(), hermes(old) as server:
        def all_say(price):
            until(lambda: serves(server, price), f'Hermes to say {price}')
            fleet.await_price(price)
            second.await_price(price)

        all_say(100)
        until(lambda: re.search(r'oracle_quotes_total\S+ [1-9]', old.metrics()), "the reader's counts")
        with new.deployed(version=2):
            all_say(200)
            refused(1, 'rotated', 'oracle', 'explain', old.organism, PAIR)
            old.retire_for(new)
            all_say(200)
    entry = dict(oracle=old.ids['stable_id'], old=old.ids['catalog_digest'], new=new.ids['catalog_digest'])
    with Running(folder, example(folder, 'chronicle')) as up:
        facts('chronicle', 'append', up.dir, 'other:source-catalog', json.dumps(entry), '--key', up.key)
        until(lambda: entry['new'] in run('chronicle', 'list', up.dir, '--json')[1], 'the entry')


def measurements(folder):
    """a consumer follows an oracle to its next image only if it has pinned that image too"""
    emulator = facts('emulator', folder + '/emulator')['dir']
    attest = '--attest', emulator + '/attest.toml'
    first = Member(folder, 'first')
    second, third = (Member(folder, name, knows=[first]) for name in ('second', 'third'))
    images = []
    for i, member in enumerate((first, second, third), 1):
        printed = run('organism', member.oracle(constant(100 * i)).organism)[1]
        images.append(dict(mr_td=f'{i}' * 96, mr_config_id=re.search(r'mr_config_id +(\w+)', printed)[1]))
        member.launch(emulator, **images[-1])
    first.oracle(constant(100), acl=[dict(require='peer-tdx-in', set=images[:2])])
    second.oracle(constant(200), acl=[dict(require='peer-tdx', **images[1])])
    third.oracle(constant(300), acl=[dict(require='peer-tdx', **images[2])])
    with first.deployed(), hermes(first, *attest, status=1) as server:
        until(lambda: serves(server, 100), 'the first image')
        with second.deployed(version=2):
            until(lambda: serves(server, 200), 'the second image')
            first.retire_for(second)
            with third.deployed(version=3):
                third.await_price(300, *attest)
                until(lambda: 'mr_td' in str(run('get', second.organism, '--stream', PAIR, '-n', 1, '--timeout', 2, *attest)[2]),
                      'a consumer of the second image to refuse the third')
                server.process.wait(PATIENCE)


def launch(folder):
    """a guest that was launched for another content reads no source"""
    guest = Member(folder, 'guest').oracle(constant(100))
    guest.launch(facts('emulator', folder + '/emulator')['dir'], '1' * 96, '1' * 64 + '0' * 32)
    with guest.deployed():
        until(lambda: 'no source is read' in guest.log.read_text(), 'the refusal')
        assert re.search(r'oracle_connects_total\S+ 0', guest.metrics())


def operators(folder):
    """a fleet takes the median of three operators, while one lies, one rotates and one falls silent"""
    a, b, liar = (Member(folder, name, operator=name).oracle(constant(price), name)
                  for name, price in (('a', 100), ('b', 101), ('liar', 7777)))
    fleet = Member(folder, 'fleet', knows=[a, b, liar]).fleet([a, b, liar], max_age='3s', quorum=2)
    next_b = Member(folder, 'next', operator='b', knows=[b]).oracle(constant(102), 'b')
    with a.deployed(), b.deployed(), fleet.deployed(), contextlib.ExitStack() as later:
        with liar.deployed():
            fleet.await_price(101)
            later.enter_context(next_b.deployed(version=2))
            fleet.await_price(102)
        fleet.await_price(100)


main(content, measurements, launch, operators)
