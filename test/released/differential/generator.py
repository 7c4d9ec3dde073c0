"""Chooses the next step of a sequence, from the vocabulary of its world."""
from . import commands, expressions, operations, tools
from .clients import Clients
from .operators import HOSTS, ListedWriters, Operators
from .steps import SLEEP_MINUTES, SLEEPS_MAX, WORK_MINUTES, Step
from .worlds import AGENTS, Atlas, Board, Collections, Society

FIRST_RELEASE = {Society: (0, 3), Board: (0, 2), Collections: (0, 2), Atlas: (0, 1), Clients: (0, 5), Operators: (0, 5), ListedWriters: (0, 6)}
SHARES = {Society: 9, Board: 1, Collections: 1, Atlas: 0.5, Clients: 3, Operators: 3, ListedWriters: 1}
VOCABULARY = {Society: (tools.TOOLS, commands.SOCIETY), Board: (tools.BOARD_TOOLS, []),
              Collections: ({}, commands.COLLECTIONS), Atlas: ({}, commands.ATLAS),
              Clients: ({}, []), Operators: ({}, operations.COMMANDS), ListedWriters: ({}, operations.COMMANDS)}


def choose_world(rng, version):
    worlds = [world for world, since in FIRST_RELEASE.items() if since <= version]
    return rng.choices(worlds, [SHARES[world] for world in worlds])[0]


def events(m, world):
    def event(name, weight, *words):
        return name, weight, lambda: Step('event', name, words=words)

    agent = m.caller.agent
    # A board's three members catch up one by one, and a claim made meanwhile may or may not survive.
    # How far a client's copies move after a sleep is chance too.
    if world not in (Board, Clients):
        how = m.pick('asleep', 'awake')  # before 0.4.0 a committee took a suspend for a wrong clock, and followed it at no fixed time
        yield event('sleep', 0.5 * (len(m.steps('sleep')) < SLEEPS_MAX), SLEEP_MINUTES, how if m.version >= (0, 4) else 'awake')
    yield event('restart', 0.15)
    if issubclass(world, Operators):
        yield event('restart_host', 0.4, m.pick(*HOSTS))
    if world in (Society, Board):
        yield event('hang_up', 0.5 * ('mcp' in m.transports), agent)
    if world is Society:
        yield event('restart_gateway', 0.3, agent)
        yield event('work', 1 * bool(m.tasks(state='held') and not m.steps('work')), WORK_MINUTES)


def first_steps(m, world):
    """Before an upgrade each agent acts once, as it has in any directory that a release has served."""
    for agent in AGENTS if world in (Society, Board) else ():
        yield Step('tool', 'post_task', m.caller_for(agent), {'text': m.fresh('Text '), 'once': m.fresh('key-')})


def next_step(m, world):
    m.next_caller()
    its_tools, its_commands = VOCABULARY[world]
    options = [*tools.choices(m, its_tools), *commands.choices(m, its_commands), *events(m, world)]
    if world is Clients:
        options += expressions.choices(m)
    elif issubclass(world, Operators):
        options += operations.choices(m, world is ListedWriters)
    return m.rng.choices([make for _, _, make in options], [weight * m.emphasis[name] for name, weight, _ in options])[0]()
