"""After rotations, commands that are given a node examine what it runs now."""
import json
import shutil
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import WAIT, Harbour, Host, edit, main, member, rotation
from tap import until

NODE = 'hosts/0'


class Configured(Harbour):
    """The first host names one file, as after `host configure`; the second names two."""

    def start(self):
        Path('0.toml').write_text(f'{self.head}instance_name = "harbour"\n{member("log", "log.toml")}'
                                  f'[atlas]\ninstance = "0"\n{self.committee}')
        for host, more in zip(self.hosts, (', coalition = "../../0.toml"', '')):
            host.configure([f'{{ file = "../../log.toml"{more} }}', '{ file = "../../0.toml", component = "atlas" }'])
            host.start('--found')
        checked('committee', '0.toml', '--wait', *WAIT)


def succeeds(*args):
    status, out, err = run(*args, *WAIT)
    assert status == 0, (args, status, out, err)
    return out


def generations(node):
    spanned = json.loads(succeeds('status', node, '--json'))['spanned']
    return [(s['component'], 'retired' if s.get('retired') or s.get('retiring') else 'live') for s in spanned]


def without(host, *releases):
    """Restarts a host that has lost those folders."""
    host.stop()
    for name in releases:
        shutil.rmtree(host.folder / 'releases' / name)
    host.start()


def rotated(h):
    """retired generations are left out, and other commands use the present file"""
    checked(*rotation('0.toml', edit('0.toml', '1.toml', ('"0"', '"1"'))))
    second = rotation(NODE, edit('1.toml', '2.toml', ('"1"', '"2"')), '--grace', '0')
    for _ in range(2):  # it can be repeated although the node has moved on
        checked(*second)
    checked(*rotation('log.toml', edit('log.toml', 'log-2.toml', ('acl = []', 'acl = [{ require = "readers" }]')), '--empty'))
    for node in NODE, 'hosts/1', NODE + '/node.toml':
        assert sorted(generations(node)) == [('atlas', 'live'), ('log', 'live')]
        said = succeeds('doctor', node)
        assert 'every committee is healthy' in said and 'retired' not in said, said
        assert 'retired' not in succeeds('status', node) and 'retired' in succeeds('status', node, '--verbose')
        assert succeeds('committee', node).count('every member votes') == 2
    assert not ask('committee', NODE, '--component', 'log', *WAIT)['retired']
    assert ask('freeze', NODE) == ask('freeze', '2.toml')


def newcomer(h):
    """a host that a rotation brought in has only its releases"""
    host = Host('new')
    host.configure([])
    host.start()
    h.hosts.append(host)
    edit('log-2.toml', 'log-3.toml', ('[{ require = "readers" }]', '[{ require = "readers" }, { require = "readers" }]'),
         (h.hosts[1].address, host.address))
    checked(*rotation('log-2.toml', 'log-3.toml', '--empty'))
    assert generations(str(host.folder)) == [('log', 'live')]
    assert succeeds('committee', str(host.folder)).count('every member votes') == 1


def retired_alone(h):
    """a retired committee that has lost its majority is no problem"""
    without(h.hosts[1], 'to-1')
    until(lambda: run('status', NODE, *WAIT)[0] == 0, 'the host to return')
    until(lambda: run('doctor', NODE, *WAIT)[0] == 0, 'the elections')


def marker_lost(h):
    """nor is it after a crash, when it has no leader to apply its marker again"""
    h.hosts[0].process.kill()
    h.hosts[0].process.wait()
    h.hosts[0].start()

    def lacks_marker():
        nodes = json.loads(run('status', '--node', h.hosts[0].address, '--json', *WAIT).out)['nodes']
        return any(c.get('ended') and not c.get('retired') and 'no majority' in c['why'] for c in nodes[0].get('components', []))

    until(lacks_marker, 'the retired copy to miss its majority')
    for command in 'status', 'doctor':
        until(lambda command=command: run(command, NODE, *WAIT).status == 0, command + ' to find nothing')


def successor_down(h):
    """a retired committee does not stand in for a successor that has no majority"""
    without(h.hosts[1], 'to-2')
    until(lambda: run('committee', '0.toml', '--component', 'atlas', '--timeout', '2')[1].count('2 of 2 members vote'), 'the host')
    for node in NODE, NODE + '/node.toml':
        for command in 'status', 'doctor', 'committee':
            status, out, err = run(command, node, *WAIT)
            assert status == 1 and 'no majority' in out, (command, status, out, err)


def unlisted(h):
    """what the node still runs counts, although its folder was deleted"""
    shutil.rmtree(h.hosts[0].folder / 'releases/to-2')
    for command in 'status', 'doctor':
        status, out, err = run(command, NODE, *WAIT)
        assert status == 1 and 'no majority' in out + err, (command, status, out, err)


def only_predecessor(h):
    """the file of a deployment that nobody runs is not judged by the retired one of its stable id"""
    for host in h.hosts[0], h.hosts[2]:
        without(host, 'to-log-3')
    until(lambda: run('status', 'log-2.toml', *WAIT)[0] == 0, 'the hosts to return')
    assert run('status', 'log-3.toml', *WAIT)[0] == 1


main([rotated, newcomer, retired_alone, marker_lost, successor_down, unlisted, only_predecessor], size=2, bed=Configured)
