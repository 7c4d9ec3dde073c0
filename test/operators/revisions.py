"""Events in which the rules change or fail."""
from host import Host
from operators import Operators, edited
from program import Ran
from tap import note, until
from users import ORGANISMS


def restart_with(ops: Operators, host: Host, rules: bytes) -> Ran:
    ops.give_programs(host)
    host.write('rules.py', rules)
    host.coalition('host', 'stop', 'node')
    return host.run('coalition', 'host', 'start', 'node', *ops.program_options())


def roll_out(ops: Operators, rules: bytes) -> None:
    ops.programs['books']['rules.py'] = rules
    for host in ops.random.sample(ops.present(), len(ops.hosts)):
        assert (ran := restart_with(ops, host, rules)).status == 0, ran
        ops.wait_for_hosts()


def has_begun(ops: Operators, organism: str) -> None:
    ops.users.revisions[organism] += 1
    until(lambda: ops.users.write(organism) == ops.users.revisions[organism], f'the next revision of {organism}')


def native_rules_are_upgraded(ops: Operators) -> None:
    if ops.failing == 'books':
        roll_out(ops, edited('rules.py', REVISION=1, UPGRADE_FAILS=True))
        until(lambda: 'ended with an error' in ops.anyone().run('coalition', 'status', 'site').out, 'status to name the failure')
        ops.pass_days(2)
    roll_out(ops, edited('rules.py', REVISION=1))
    has_begun(ops, 'books')


def propose_module(ops: Operators) -> tuple[str, Host, list[Ran]]:
    """Returns the proposal, the owner who is late, and the last owner's result."""
    author = ops.operator_of('visits')
    proposal = author.ask('upgrade', 'node', 'visits.wasm', '--component', 'visits')['hash']
    late, *voters = ops.random.sample([host for host in ops.present() if host is not author], len(ops.hosts) - 1)
    return proposal, late, [voter.run('coalition', 'host', 'agree', 'node', proposal) for voter in voters]


def module_is_upgraded(ops: Operators) -> None:
    if ops.failing == 'visits':
        ops.build(1, fails=True)
        _, _, results = propose_module(ops)
        assert any('`upgrade` rule failed' in ran.err for ran in results), results
        ops.pass_days(2)
    module = ops.build(1)
    proposal, late, results = propose_module(ops)
    assert all(ran.status == 0 for ran in results), results
    ops.modules.append(module)
    has_begun(ops, 'visits')
    ops.pass_days(ops.random.randint(0, 5))
    late.agree(proposal)
    ops.wait_for_hosts()


def rule_is_edited(ops: Operators) -> None:
    """An owner changes a rule without a revision, and restarts with it."""
    with ops.without(ops.anyone()) as host:
        rules, before = ops.programs['books']['rules.py'], host.log().count('another result')
        restart_with(ops, host, rules.replace(b'+ amount', b'+ 2 + amount'))
        ops.pass_days(1)
        until(lambda: host.log().count('another result') > before, 'the log to name the mistake')
        ops.pass_days(1)
        assert (ran := restart_with(ops, host, rules)).status == 0, ran


def bad_inputs_arrive(ops: Operators) -> None:
    for organism in ORGANISMS:
        for name in ops.random.sample(('fail', 'crash', 'loop'), 3):
            note(f'{organism}: {name}')
            ops.users.send_bad_input(organism, name)
            ops.wait_for_hosts()
            ops.pass_days(1)
        ops.users.send_malformed(organism)
