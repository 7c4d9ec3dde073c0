"""A node's directory gives the hosts' names, and leads to the present hosts and members."""
import json
import re
import shutil
from pathlib import Path

from live_bed import ask, checked, run
from rotation_bed import WAIT, Host, edit, key, main, member, rotation
from tap import free_port, until

LINES = ('--map', 'lines', *WAIT)
QUICK = ('--timeout', '1')
COMPONENTS = ['{ file = "../../0.toml", component = "atlas" }', '{ file = "../../log.toml", coalition = "../../0.toml" }']


def contact(name, host):
    return f'{name}={host.address}'


class Named:
    """North, South and East run an Atlas and a map."""

    def __init__(self, _):
        self.named = {name: Host(name) for name in ('north', 'south', 'east')}
        self.hosts, self.others = list(self.named.values()), []
        head = f'schema_version = 1\noperator = "{key("operator")}"\n'
        committee = f'committee = {json.dumps([contact(*pair) for pair in self.named.items()])}\ntrust = "all"\n'
        Path('log.toml').write_text(f'{head}kind = "organism"\nname = "log"\nacl = []\n{committee}'
                                    'surface = [{ kind = "map", name = "lines", layout = "str>str" }]\n')
        Path('0.toml').write_text(f'{head}instance_name = "harbour"\n{member("log", "log.toml")}[atlas]\ninstance = "0"\n{committee}')

    def start(self):
        for host in self.hosts:
            host.configure(COMPONENTS)
            host.start('--found')
        checked('committee', '0.toml', '--wait', *WAIT)

    def node(self, name):
        return str(self.named[name].folder)

    def replace(self, old, name):
        """A quorum seats a new host, and its name is written into each node's `hosts`."""
        leaver, host = self.named[old], Host(name + '-2')
        host.configure(COMPONENTS)
        del self.named[old]
        stayers = list(self.named.values())
        self.named[name] = host
        for each in self.named.values():
            (each.folder / 'hosts').write_text(''.join(contact(*pair) + '\n' for pair in self.named.items()))
        host.start()
        self.hosts.append(host)
        for component in 'atlas', 'log':
            signers = [word for signer in stayers for word in ('--key', signer.folder / 'node.key')]
            succeeds('committee', stayers[0].folder, '--component', component, '--add', contact(name, host), '--remove', leaver.address,
                     *signers, '--wait', *WAIT)
        leaver.stop()
        self.hosts.remove(leaver)


def succeeds(*args):
    status, out, err = run(*args)
    assert status == 0, (args, status, out, err)
    return out


def roll_call(folder):
    return {host.get('name'): host for host in json.loads(Path(folder, 'handshake.json').read_text())['hosts']}


def names(h):
    """status, committee, doctor and the log name an absent host"""
    north, east = h.named['north'], h.named['east']
    assert {node['host_name'] for node in ask('status', '0.toml', *WAIT)['nodes']} == set(h.named)
    assert succeeds('status', h.node('north'), '--node', 'east', *WAIT).startswith('node east (')
    east.stop()
    absent = f'east ({east.peer[:16]})'
    until(lambda: f'member {absent} is ' in north.log(), 'the warning')
    until(lambda: f'{absent} does not answer' in run('committee', h.node('north'), '--component', 'log', *QUICK)[1], 'the committee')
    assert re.search(f'{east.peer} .*away.*; east at 127.0.0.1:{east.port}', run('committee', '0.toml', '--component', 'log', *QUICK)[1])
    assert f'{absent} does not answer' in run('status', h.node('north'), *QUICK)[1]
    assert f'east (127.0.0.1:{east.port}) does not answer' in run('doctor', h.node('north'), *QUICK)[1]
    east.start()
    succeeds('committee', '0.toml', '--wait', *WAIT)


def own_names(h):
    """a host cannot name itself for others, and a broken `hosts` is reported with its line"""
    lines = h.named['east'].folder / 'hosts'
    lines.write_text(contact('admin', h.named['east']) + '\n')
    assert 'node admin (' in succeeds('status', h.node('east'), *WAIT)
    assert 'admin' not in succeeds('status', h.node('north'), '--json', *WAIT)
    lines.write_text('# a comment\n' + contact('<b>', h.named['east']) + '\n')
    status, out, _ = run('doctor', h.node('east'), *WAIT)
    assert status == 1 and 'hosts:2: a host\'s name' in out, out
    lines.unlink()


def replaced(h):
    """after every first host was replaced and all restarted, a new handshake is all that an integrator needs"""
    succeeds('put', h.node('north'), 'ship', 'Albatross', *LINES)
    for old, new in ('east', 'east'), ('south', 'west'), ('north', 'north'):
        h.replace(old, new)
    for host in h.hosts:
        host.stop()
    assert ask('handshake', h.node('west'), '-o', 'doubtful', *QUICK)['unconfirmed'] == ['atlas', 'log']
    moved = h.named['east']
    moved.port = free_port()  # the others' files keep its old address
    moved.configure(COMPONENTS)
    for host in h.hosts:
        host.start()
    succeeds('committee', h.node('west'), '--wait', *WAIT)
    assert 'unconfirmed' not in ask('handshake', h.node('west'), '-o', 'site', *WAIT)
    assert {name: (host['peer'], host['address'], host['roles']) for name, host in roll_call('site').items()} == {
        name: (host.peer, f'127.0.0.1:{host.port}', ['organism log', 'module atlas']) for name, host in h.named.items()}
    assert '<b>west</b>' in Path('site/harbour.html').read_text()
    assert ask('freeze', 'site') == ask('freeze', '0.toml')  # which includes the digest of the first rosters
    assert succeeds('get', 'site', 'ship', *LINES) == 'Albatross\n'
    succeeds('put', 'site', 'boat', 'Petrel', *LINES)
    assert {node['host_name'] for node in ask('status', 'site', *WAIT)['nodes']} == set(h.named)


def backed_up(h):
    """a backup has the later hosts"""
    succeeds('backup', h.node('west'), '-o', 'saved')
    assert any(path.is_file() for path in Path('saved').glob('**/hosts'))


def rotated_member(h):
    """a member that was rotated by itself, twice, is read and published in its present form"""
    committee = json.dumps([f'{name}={host.peer}@127.0.0.1:{host.port}' for name, host in h.named.items()])
    old = edit('log.toml', 'log-1.toml', ('acl = []', f'acl = []\npeers = {committee}'))
    first = re.search('committee = (.*)', Path(old).read_text())[1]
    new = edit('log.toml', 'log-2.toml', (first, committee), ('acl = []', 'acl = [{ require = "readers" }]'))
    succeeds(*rotation(old, new, '--empty'))
    assert succeeds('status', 'to-log-2/handshake', *WAIT).count('3 of 3 members answered') == 1
    newest = edit(new, 'log-3.toml', ('{ require = "readers" }', '{ require = "readers" }, { require = "readers" }'))
    succeeds(*rotation(new, newest, '--empty'))
    node, ids = h.node('west'), ask('organism', newest)
    assert ask('organism', node) == ids
    assert [(s['component'], s['available']) for s in ask('status', node, *WAIT)['spanned']] == [('atlas', True), ('log', True)]
    shutil.rmtree('site')
    succeeds('handshake', node, '-o', 'site', *WAIT)
    assert json.loads(Path('site/handshake.json').read_text())['organisms'][0]['organism_id'] == ids['organism_id']
    succeeds('put', 'site', 'ship', 'Tern', *LINES)
    assert succeeds('get', node, 'ship', *LINES) == 'Tern\n'


def rotated_coalition(h):
    """`rotate` reaches the later hosts of a node, and the member stays rotated although the new file names its first one"""
    node = h.node('west')
    first, present = (re.search('committee = (.*)', Path(file).read_text())[1] for file in ('0.toml', 'log-3.toml'))
    new = edit('0.toml', '1.toml', (first, present), ('instance = "0"', 'instance = "1"'))
    succeeds(*rotation(node, new, '--force'))
    assert ask('freeze', node) == ask('freeze', new)
    assert [(s['component'], s['available']) for s in ask('status', node, *WAIT)['spanned']] == [('atlas', True), ('log', True)]
    assert succeeds('get', node, 'ship', *LINES) == 'Tern\n'


def during_rotation(h):
    """during a rotation's window, status tells the two deployments apart, and handshake warns"""
    new = edit('log-3.toml', 'log-4.toml', ('{ require = "readers" }, ', '{ require = "readers" }, ' * 2))
    assert 'the window is open' in run(*rotation('log-3.toml', new, '--empty', '--window', '1d'))[2]
    listed = re.findall(r'(?m)^organism (\S+)', succeeds('status', h.node('west'), *WAIT))
    assert listed == [f'log@{ask("organism", file)["organism_id"][:16]}' for file in ('log-3.toml', new)], listed
    assert 'a rotation is replacing log' in run('handshake', h.node('west'), '-o', 'site', *WAIT)[2]


main([names, own_names, replaced, backed_up, rotated_member, rotated_coalition, during_rotation], size=3, bed=Named)
