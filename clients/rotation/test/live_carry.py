"""A rotation that keeps the data, on four hosts under majority trust, while an integrator keeps the first file."""
import json
import re
import shlex
import shutil
import threading
from pathlib import Path

import coalition
from live_bed import ask, checked, run
from rotation_bed import WAIT, Harbour, edit, fails, key, main, member, rotation
from tap import PATIENCE, until

WRITER = ('--key', 'writer.key', *WAIT)


class Closed(Harbour):
    """berths.toml, a closed map and stream that 0.toml lists. Host 0 encrypts its store."""

    def start(self):
        peers = json.dumps([key('writer'), key('integrator')])
        edit(self.organism('berths'), 'berths.toml',
             ('"all"', '"majority"'), ('acl = []', f'acl = [{{ require = "peers", peers = {peers} }}]'),
             ('[[surface]]', '[[surface]]\nkind = "map"\nname = "ships"\nlayout = "str>str"\n[[surface]]'))
        Path('0.toml').write_text(f'{self.head}instance_name = "harbour"\n{member("berths", "berths.toml")}')
        key('hosts/0/store')
        for host in self.hosts:
            host.configure(['{ file = "../../berths.toml" }'], 'store_key = "store.key"\n' if host is self.hosts[0] else '')
            host.start('--found')
        checked('committee', 'berths.toml', '--wait', *WAIT)
        checked('put', 'berths.toml', '7', 'Albatross', *WRITER)


class Integrator(threading.Thread):
    """Holds a lease, appends numbers, and reads each one back, with the first file."""

    def __init__(self):
        super().__init__(daemon=True)
        self.count, self.stopped, self.error = 0, threading.Event(), None

    def run(self):
        try:
            with coalition.Agent(key=coalition.read_key('integrator.key')) as agent:
                self.work(agent.bind_file('berths.toml').wait(PATIENCE))
        except BaseException as error:
            self.error = error

    def work(self, bond):
        lines = bond.surface('lines')
        feed, lease = coalition.Feed(bond, lines), coalition.Lease(bond, ttl=60, timeout=PATIENCE)
        while not self.stopped.wait(0.05):
            coalition.append(bond, lines, self.count + 1, timeout=PATIENCE)
            item = feed.next(PATIENCE)
            assert (item.number, item.value, item.lost, item.restarted) == (self.count + 1, self.count + 1, 0, False), item
            self.count += 1
        assert lease.held and lease.info().id

    def goes_on(self):
        count = self.count
        until(lambda: self.error or self.count > count + 2, "the integrator's writes")
        assert not self.error, repr(self.error)


def admit(old, new, name):
    return edit(old, new, ('peers = [', f'peers = ["{key(name)}", '))


def retire_by_hand(hosts, said):
    """Runs the two commands that `rotate` printed."""
    sign, send = (shlex.split(line)[1:] for line in re.findall(r': (coalition retire .*?) --(?:message|signature)', said))
    for host in hosts:
        Path(f'{host.folder}.sig').write_text(checked(*sign, '--message', '--key', f'{host.folder}/node.key'))
    return (*send, *(f'--signature={host.folder}.sig' for host in hosts))


def rotate(hosts, *args):
    status, out, err = run(*args)
    assert status == 3 and 'only its members retire it' in err and 'carried over' not in err, (out, err)
    checked(*retire_by_hand(hosts, out), *WAIT)
    assert 'the rotation is complete' in checked(*args)


def refusals(h):
    """what cannot be kept is refused with the reason"""
    admit('berths.toml', 'june.toml', 'second')
    for change, why in ((('"u64"', '"u32"'), 'its surfaces change'), (('"berths"', '"quays"'), 'its stable id changes'),
                        ((f', "{h.hosts[3].address}"', ''), 'must be the present members')):
        fails(1, why, *rotation('berths.toml', edit('june.toml', 'wrong.toml', change), '--until', 'check'))
    assert not any(Path('hosts').glob('*/releases/*'))


def too_few(h):
    """no marker is committed, also by hand, until a quorum is ready"""
    h.integrator = Integrator()
    h.integrator.start()
    h.integrator.goes_on()
    fails(3, 'and 3 must be', *rotation('berths.toml', 'june.toml', '--timeout', '1',
                                        '--deliver', 'cp -r "$1" hosts/0/releases; cp -r "$1" hosts/1/releases'))
    fails(3, 'and 3 must be', 'retire', 'berths.toml', 'berths', '--reason', 'rotation', '--to', 'june.toml:berths', '--keep-state',
          '--timeout', '1', *(f'--key={host.folder}/node.key' for host in h.hosts))
    h.integrator.goes_on()


def absent_owner(h):
    """three of four owners admit a writer; the data stays, and the first file leads to it"""
    deliver = '; '.join(f'cp -r "$1" {host.folder}/releases' for host in h.hosts[:3])
    rotate(h.hosts[:3], *rotation('berths.toml', 'june.toml', '--deliver', deliver))
    h.integrator.goes_on()
    checked('put', 'june.toml', '8', 'Petrel', '--key', 'second.key', *WAIT)
    assert [checked('get', 'berths.toml', berth, *WAIT).strip() for berth in '78'] == ['Albatross', 'Petrel']
    assert 'Petrel' in checked('get', 'berths.toml', *WAIT)


def late_owner(h):
    """the fourth accepts the release after the others have dropped the old deployment"""
    h.hosts[3].stop()
    for host in h.hosts[:3]:
        edit(host.folder / 'node.toml', host.folder / 'node.toml', ('{ file = "../../berths.toml" }', ''))
        host.stop()
        host.start()
    h.integrator.goes_on()
    assert checked('get', 'berths.toml', '8', *WAIT).strip() == 'Petrel'
    shutil.copytree('to-june', h.hosts[3].folder / 'releases/to-june')
    h.hosts[3].start()
    checked('committee', 'june.toml', '--wait', *WAIT)


def in_a_coalition(h):
    """a second time, as part of a coalition's rotation; an earlier file is refused"""
    admit('june.toml', 'july.toml', 'third')
    edit('0.toml', '1.toml', ('berths.toml', 'june.toml'))
    edit('0.toml', '2.toml', ('berths.toml', 'july.toml'))
    rotate(h.hosts[1:], *rotation('1.toml', '2.toml', '--grace', '1h'))  # keeps the old copy for `replay`
    checked('put', 'berths.toml', '9', 'Skua', '--key', 'third.key', *WAIT)
    fails(1, 'must differ from all earlier ones', *rotation('july.toml', 'berths.toml'))
    h.integrator.goes_on()
    h.integrator.stopped.set()
    h.integrator.join(PATIENCE)
    assert not h.integrator.error and not h.integrator.is_alive(), repr(h.integrator.error)


def tools(h):
    """`committee --check`, `replay`, `backup` and `restore` work on a carried deployment"""
    checked('committee', 'july.toml', '--wait', *WAIT)
    checked('committee', 'july.toml', '--check', '--key', 'operator.key', *WAIT)
    said = checked('replay', 'hosts/0')
    assert 'continued by' in said, said
    checked('replay', 'hosts/1', '--snapshots')
    for host in h.hosts:
        checked('backup', host.folder / 'node.toml', '-o', f'{host.folder}.backup')
    for host in h.hosts:
        host.stop()
        shutil.rmtree(host.folder / 'state')
    for host in reversed(h.hosts):
        checked('restore', f'{host.folder}.backup', host.folder, *(('--accept-loss', *WAIT) if host is h.hosts[0] else ()))
        host.start()
    checked('committee', 'july.toml', '--recover', '--accept-loss', *(f'--key={host.folder}/node.key' for host in h.hosts), *WAIT)
    assert {e['value'] for e in ask('get', 'berths.toml', *WAIT)['entries']} == {'Albatross', 'Petrel', 'Skua'}


main([refusals, too_few, absent_owner, late_owner, in_a_coalition, tools], size=4, bed=Closed)
