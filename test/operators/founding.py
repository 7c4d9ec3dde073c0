"""The first days: the owners found the coalition on release 0.5.0, and upgrade their hosts."""
from host import KEY, PROGRAM
from operators import Operators
from tap import until
from users import ORGANISMS


def compose(ops: Operators) -> None:
    north, south, east = (ops.hosts[owner] for owner in ('north', 'south', 'east'))
    ours = '--key', KEY, '--hosts', *(f'{owner}.host' for owner in ops.hosts), '-o'
    for host, name in (north, 'books'), (east, 'totals'):
        host.write('example.toml', f'schema_version = 1\nkind = "organism"\nname = "{name}"\n[content]\ntype = "{name}"\n'.encode())
    ops.modules.append(ops.build(0))
    for host, name, *source in (north, 'books', 'example.toml', *PROGRAM), (south, 'visits', 'visits.wasm'):
        writers = ops.users.writers[name] = [ops.users.new_writer() for _ in range(2)]
        host.coalition('compose', 'organism', name, *source, *(f'--admit={writer.peer}' for writer in writers), *ours, f'{name}.toml')
        host.coalition('deploy', f'{name}.toml', '--component', name, '--key', KEY, '-o', f'{name}.deployment')
        ops.send(host, f'{name}.toml', f'{name}.deployment')
    east.coalition('compose', 'organism', 'totals', 'example.toml', 'books=books.toml', 'visits=visits.toml', *PROGRAM, *ours, 'totals.toml')
    ops.send(east, 'totals.toml')
    north.coalition('compose', 'coalition', 'harbour', 'books.toml', 'visits.toml', 'totals.toml', '--module', 'atlas', '--module', 'chronicle',
                    *PROGRAM, *ours, 'harbour.toml')
    ops.send(north, 'harbour.toml')


def found_coalition(ops: Operators) -> None:
    for owner, host in ops.hosts.items():
        host.install_engine(ops.old_engine)
        host.coalition('key', 'new', KEY)
        host.write('rules.py', ops.rules)
        host.write(f'{owner}.host', host.coalition('host', 'init', host.address, '--name', owner, '--dir', 'node').encode())
        ops.send(host, f'{owner}.host')
    compose(ops)
    for host in ops.hosts.values():
        host.coalition('host', 'start', 'harbour.toml', '--dir', 'node', *PROGRAM, '--accept-code', ops.modules[0])
    north = ops.hosts['north']
    north.coalition('committee', 'node', '--wait')
    ops.publish(north)
    ops.users.get_first_handshake(north.home / 'site')
    ops.pass_days(1)


def upgrade_hosts(ops: Operators) -> None:
    """The writers stay on 0.5.0 until the switch is over."""
    def orderings() -> set[str]:
        return ops.users.integrator.orderings(ops.users.handshake)
    hosts = ops.random.sample(ops.present(), len(ops.hosts))
    for host in hosts:
        assert orderings() == {'raft'}
        with ops.users.writing(*ORGANISMS):
            host.upgrade(ops.wheel)
            host.install_engine()
            host.restart_node()
            ops.wait_for_hosts()
            if host is hosts[-1]:
                until(lambda: orderings() == {'simplex'}, 'the switch to Simplex')
        ops.pass_days(1)
    ops.users.office.upgrade(ops.wheel)
