"""The first days: the owners found the coalition on the last release, and upgrade their hosts and relays."""
import signer
from host import KEY
from operators import Operators
from users import ORGANISMS


def compose(ops: Operators) -> None:
    north, south, east, west = ops.hosts.values()
    ours, program = ('--key', KEY, '--hosts', *(f'{owner}.host' for owner in ops.hosts), '-o'), ops.program_options()
    for host, name in (north, 'books'), (east, 'totals'):
        host.write('example.toml', f'schema_version = 1\nkind = "organism"\nname = "{name}"\n[content]\ntype = "{name}"\n'.encode())
    ops.modules.append(ops.build(0))
    for host, name, *source in (north, 'books', 'example.toml', *program), (south, 'visits', 'visits.wasm'):
        writers = ops.users.writers[name] = [ops.users.new_writer() for _ in range(2)]
        host.coalition('compose', 'organism', name, *source, *(f'--admit={writer.peer}' for writer in writers), *ours, f'{name}.toml')
        host.coalition('deploy', f'{name}.toml', '--component', name, '--key', KEY, '-o', f'{name}.deployment')
        ops.send(host, f'{name}.toml', f'{name}.deployment')
    east.coalition('compose', 'organism', 'totals', 'example.toml', 'books=books.toml', 'visits=visits.toml', *program, *ours, 'totals.toml')
    ops.send(east, 'totals.toml')
    west.write('draft.toml', signer.DRAFT)
    west.coalition('compose', 'organism', 'vault', 'draft.toml', '--listed', '--admit', ops.users.teller.peer, *ours, 'vault.toml')
    ops.send(west, 'vault.toml')
    north.coalition('compose', 'coalition', 'harbour', 'books.toml', 'visits.toml', 'totals.toml', 'vault.toml', '--module', 'atlas',
                    '--module', 'chronicle', *program, *ours, 'harbour.toml')
    ops.send(north, 'harbour.toml')


def found_coalition(ops: Operators) -> None:
    for relay in ops.relays:
        relay.start_relay()
    for owner, host in ops.hosts.items():
        host.install_engine()
        host.coalition('key', 'new', KEY)
        ops.give_programs(host)
        contact = host.coalition('host', 'init', *[host.address] * (not host.behind_nat), *ops.relay_options(), '--name', owner, '--dir', 'node')
        host.write(f'{owner}.host', contact.encode())
        ops.send(host, f'{owner}.host')
        for relay in ops.relays:
            relay.coalition('relay', '--allow', host.coalition('key', 'show', 'node/node.key').strip())
    compose(ops)
    for host in ops.hosts.values():
        host.coalition('host', 'start', 'harbour.toml', '--dir', 'node', *ops.program_options(), '--accept-code', ops.modules[0])
    north = ops.hosts['north']
    north.coalition('committee', 'node', '--wait')
    ops.users.signer_key = ops.operator_of('vault').ask('signer', 'create', 'vault.toml', '--key', KEY, '--timeout', 60)['key']
    ops.users.office.receive(ops.operator_of('vault').home / 'vault.toml')
    ops.publish(north)
    ops.users.get_first_handshake(north.home / 'site')
    ops.pass_days(1)


def upgrade_hosts(ops: Operators) -> None:
    """The writers stay on the release until the last host has restarted."""
    for relay in ops.relays:
        with ops.users.writing(*ORGANISMS):
            relay.upgrade(ops.wheel)
            relay.stop_relay()
            relay.start_relay()
            ops.wait_for_hosts()
    for host in ops.random.sample(ops.present(), len(ops.hosts)):
        with ops.users.writing(*ORGANISMS):
            host.upgrade(ops.wheel)
            host.restart_node()
            ops.wait_for_hosts()
        ops.pass_days(1)
    ops.users.office.upgrade(ops.wheel)
    ops.publish()
    for relay in ops.relays:
        relay.receive(ops.anyone().home / 'site')
        relay.coalition('relay', '--allow', 'site')
        for host in ops.present():
            relay.coalition('relay', '--deny', host.coalition('key', 'show', 'node/node.key').strip())
