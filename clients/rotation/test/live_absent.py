"""Four hosts whose modules list only the operator: a rotation while an owner is absent, and a new host."""
import json
import shutil
import signal
import subprocess
from pathlib import Path

from live_bed import PROGRAM, ask, checked, run
from rotation_bed import WAIT, Harbour, Host, edit, entries, fails, main, member, rotation
from tap import until


class Closed(Harbour):
    def __init__(self, size):
        super().__init__(size)
        self.hosts.sort(key=lambda host: host.peer)  # the first would draw up an ordinary Founding
        acl = f'acl = [{{ require = "peers", peers = ["{ask("key", "show", "operator.key")["peer"]}"] }}]\n'
        edit('0.toml', '0.toml', ('[atlas]\n', '[atlas]\n' + acl), ('[chronicle]\n', '[chronicle]\n' + acl))


def note(text):
    checked('chronicle', 'append', '1.toml', 'other:note', text, '--key', 'operator.key', *WAIT)


def read_while_only_the_absent_answers(h, present):
    """That node says that it does not run the deployment. The client must still ask the others."""
    for host in present:
        host.process.send_signal(signal.SIGSTOP)
    reader = subprocess.Popen([PROGRAM, 'atlas', 'list', '1.toml', *WAIT], stdout=subprocess.DEVNULL, stderr=subprocess.PIPE)
    h.others.append(reader)
    run('atlas', 'list', '1.toml', '--timeout', '300ms')  # the reader has got at least as far as this one
    for host in present:
        host.process.send_signal(signal.SIGCONT)
    said = reader.communicate()[1]
    assert reader.returncode == 0, said


def absent_owner(h):
    """the founder's host is off at first, then runs without the release; it joins from the last copy"""
    absent, *present = h.hosts
    edit('0.toml', '1.toml', ('[atlas]', member('tides', h.organism('tides')) + '[atlas]'))
    deliver = '; '.join(f'cp -r "$1" {host.folder}/releases' for host in present)
    args = rotation('0.toml', '1.toml', '--grace', '0', '--deliver', deliver)
    absent.stop()
    assert 'a quorum is enough' in checked(*args, '--until', 'check')
    absent.start()
    assert 'runs with 3 of 4 members' in checked(*args)
    note('three')
    read_while_only_the_absent_answers(h, present)
    assert 'Complete' in Path('to-1/release.json').read_text()
    present[0].stop()  # so the late members get their seats without a leader
    shutil.copytree('to-1', absent.folder / 'releases/to-1')
    until(lambda: 'tides: member' in absent.log(), 'the release to start')
    note('another three')
    present[0].start()
    checked('committee', '1.toml', '--wait', *WAIT)


def unlisted_host(h):
    """three members seat a host that the ACL does not list, which the operator cannot; its driver works"""
    new, old = Host('new'), h.hosts.pop()
    old.stop()
    new.configure(['{ file = "../../to-1/coalition.toml", component = "chronicle" }'],
                  f'peers = {json.dumps([host.address for host in h.hosts])}\n')
    new.start()
    change = ('committee', '1.toml', '-c', 'chronicle', '--add', new.address, '--remove', old.peer, '--yes', *WAIT)
    keys = [word for host in h.hosts for word in ('--key', f'{host.folder}/node.key')]
    h.hosts.append(new)
    fails(1, '3 of the 4 members must sign', *change, '--key', 'operator.key')
    checked(*change, *keys)
    h.hosts.pop(0).stop()
    note('with the new host')
    checked('chronicle', 'prove', '1.toml', str(entries('1.toml')[-1]['seq']), *WAIT)  # needs the new host's cosignature
    fails(1, 'not listed', 'chronicle', 'append', '1.toml', 'other:note', 'no', '--key', f'{old.folder}/node.key', *WAIT)


main((absent_owner, unlisted_host), 4, Closed)
