"""The first days: the owners found the coalition, and upgrade their hosts."""
import json

from host import KEY, PROGRAM
from tap import PATIENCE


def start_books(ops):
    """As the manual of 0.4.0 says, whose ACLs must list the hosts."""
    north, writer = ops.hosts['north'], ops.users.new_writer()
    contacts = []
    for host in ops.hosts.values():
        host.coalition('key', 'new', KEY)
        host.must('mkdir', 'node')
        contacts.append(host.coalition('host', 'init', host.address, '--dir', 'node').strip())
        host.write('rules.py', ops.rules)
    ops.first_keys = north.peer(), north.peer('node/node.key')
    admitted = [*(contact[:64] for contact in contacts), north.peer(), writer.peer]
    north.write('books.toml', f'schema_version = 1\nkind = "organism"\nname = "books"\noperator = "{north.peer()}"\n'
                f'committee = {json.dumps(contacts)}\ntrust = "majority"\nacl = [{{ require = "peers", peers = {json.dumps(admitted)} }}]\n'
                '[content]\ntype = "books"\n'.encode())
    north.coalition('handshake', 'books.toml', '-o', 'site', *PROGRAM)
    ops.send(north, 'books.toml', 'site')
    for host in ops.hosts.values():
        host.coalition('host', 'configure', 'books.toml', '--dir', 'node', '--found', *PROGRAM)
        host.old_node = host.start('old-node.log', 'node', 'node/node.toml')
    ops.wait_for_hosts()
    ops.users.get_first_handshake(north.home / 'site')
    ops.users.writers['books'].append(writer)
    ops.pass_days(1)


def upgrade(ops, host):
    host.old_node.terminate()
    assert host.old_node.wait(PATIENCE) == 0
    host.pip('uninstall', '--yes', 'coalition-agents')
    host.pip('install', '--no-index', '--no-compile', ops.wheel)
    host.install_engine()
    host.start_node()
    ops.wait_for_hosts()


def found_coalition(ops):
    north, south, east = (ops.hosts[owner] for owner in ('north', 'south', 'east'))
    writer, contacts = ops.users.new_writer(), [f'{owner}.host' for owner in ops.hosts]
    for owner, host in ops.hosts.items():
        host.write(f'{owner}.host', host.coalition('host', 'init', host.address, '--name', owner, '--dir', 'node').encode())
        ops.send(host, f'{owner}.host')
    ours = '--key', KEY, '--hosts', *contacts, '-o'
    ops.modules.append(ops.build(0))
    south.coalition('compose', 'organism', 'visits', 'visits.wasm', '--admit', writer.peer, *ours, 'visits.toml')
    south.coalition('deploy', 'visits.toml', '--component', 'visits', '--key', KEY, '-o', 'visits.deployment')
    ops.send(south, 'visits.toml', 'visits.deployment')
    north.coalition('deploy', 'site', '--component', 'books', '--key', KEY, '-o', 'books.deployment')
    ops.send(north, 'books.deployment')
    east.write('example.toml', b'schema_version = 1\nkind = "organism"\nname = "totals"\n[content]\ntype = "totals"\n')
    east.coalition('compose', 'organism', 'totals', 'example.toml', 'books=books.toml', 'visits=visits.toml', *PROGRAM, *ours, 'totals.toml')
    ops.send(east, 'totals.toml')
    north.coalition('compose', 'coalition', 'harbour', 'books.toml', 'visits.toml', 'totals.toml', '--module', 'atlas', '--module', 'chronicle',
                    *PROGRAM, *ours, 'harbour.toml')
    ops.send(north, 'harbour.toml')
    for host in ops.hosts.values():
        host.coalition('committee', 'site', '--wait')
        host.coalition('host', 'configure', 'harbour.toml', '--dir', 'node', '--found', '--force', *PROGRAM, '--accept-code', ops.modules[0])
        host.restart_node()
    north.coalition('committee', 'node', '--wait')
    ops.publish(north)
    ops.users.get_first_handshake(north.home / 'site')
    ops.users.writers['visits'].append(writer)
    ops.users.follow()
    ops.pass_days(1)
