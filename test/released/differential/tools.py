"""The vocabulary of an agent's tools. A release's own schemas say which of these tools and arguments it has."""
from collections.abc import Callable
from typing import NamedTuple

from .steps import MINUTES, Step
from .worlds import AGENTS

FILES = 'src/**', 'src/parse.c', 'src/api/*.h', 'docs/index.md'
KEYS = 'plan', 'plan/api', 'status'
TAGS = 'c', 'docs'
CHECKLIST = '\n- [ ] First\n- [x] Second'
STATES = 'open', 'ready', 'blocked', 'held', 'review', 'done', 'failed', 'cancelled', 'mine', 'posted', 'all'


class Tool(NamedTuple):
    weight: Callable  # of the model
    arguments: dict  # each has its chance, and a function of the model for its value, which may be None


def constant(*values):
    return lambda m: m.pick(*values)


def text(m):
    return m.fresh('Text ') + m.pick('', '', '\nA second line', ' with "quotes" and ümlauts', *(2 * [CHECKLIST] if m.version >= (0, 5) else []))


def attachments(m):
    return m.shown('artifact')[-1:] or None


def messages(m):
    return m.shown('message')[-1:] or None


def any_task(m):
    return m.task()


def blockers(m):
    return m.some(m.tasks()) or None


def tags(m):
    return m.some(TAGS)


def items(m):
    return m.some((1, 2, 3))


def place(m):
    """A directory of this sequence. The installation turns it into a path."""
    return m.caller_for(m.caller.agent).place


def unread(m):
    """Rises with each message, and falls a little with each look. A program waits again after it got news."""
    return 15 if m.has_just_got_news() else max(0.5, min(4, 3 * len(m.steps('say')) - len(m.steps('wait'))))


kind = constant('say', 'handoff', 'delegate', 'accept', 'done', 'retract', 'reconcile')
member, priority, no_wait = constant(*AGENTS), constant(0, 1, 2, 4), constant(0)
TASK_FIELDS = {'priority': (0.15, priority), 'parent': (0.08, any_task), 'assignee': (0.08, member), 'reviewer': (0.08, member),
               'after': (0.12, blockers), 'tags': (0.25, tags)}
WORKTREE = {'worktree': (0.08, place)}
TOOLS = {
    'overview': Tool(lambda m: 0.7, {}),
    'read': Tool(lambda m: 1, {
        'surface': (1, constant('memory:notes', 'memory:notes', 'workspace:holds', 'workspace:mail', 'memory:missing')),
        'key': (0.2, constant(*KEYS)), 'prefix': (0.2, constant('plan')), 'limit': (0.2, constant(20, 50)), 'history': (0.15, constant(True))}),
    'verify': Tool(lambda m: 0.3 * bool(m.shown('message')), {'ref': (1, lambda m: m.one_of('message', None))}),
    'say': Tool(lambda m: 2, {
        'text': (1, text), 'to': (0.6, constant(*AGENTS, *AGENTS, 'nobody')), 'kind': (0.15, kind), 'private': (0.15, constant(True)),
        'attachments': (0.3, attachments), 'cites': (0.2, messages)}),
    'wait': Tool(unread, {'wait_s': (1, no_wait), 'after': (0.05, constant('0.0.0')), **WORKTREE}),
    'write': Tool(lambda m: 1.5, {'key': (1, constant(*KEYS)), 'value': (0.85, text), 'if_version': (0.4, constant(0, 1, 2, 3))}),
    'hold': Tool(lambda m: 4 if m.own_tasks() else 1.5, {
        'names': (1, lambda m: m.some(FILES) if m.rng.random() > 0.05 else ['**']), 'minutes': (0.7, constant(0, *MINUTES)),
        **WORKTREE}),
    'attach': Tool(lambda m: 0.4, {'path': (1, lambda m: m.pick('report.txt', 'patch.diff', 'missing.txt', *2 * ['shared.txt'] * (m.version >= (0, 5))))}),
    'fetch': Tool(lambda m: 0.5 * bool(m.shown('artifact')), {'artifact': (1, lambda m: m.one_of('artifact', None))}),
    'tasks': Tool(lambda m: 1.2, {
        'state': (0.5, constant(*STATES)), 'tag': (0.15, constant(*TAGS)), 'task': (0.3, any_task), 'query': (0.1, constant('text', 'second')),
        'parent': (0.05, any_task), 'assignee': (0.05, member), 'archive': (0.05, constant(True)), 'priority': (0.1, priority),
        'since': (0.08, constant('2001-01-01', '2099-01-01'))}),
    'post_task': Tool(lambda m: 1 if m.tasks(state='ready') else 5, {
        'text': (1, text), 'review': (0.3, constant(True)), 'attachments': (0.3, attachments), 'cites': (0.1, messages), **TASK_FIELDS,
        **WORKTREE}),
    'update_task': Tool(lambda m: 1 * bool(m.tasks()), {
        'task': (1, any_task), 'note': (0.5, text), 'text': (0.3, text), 'if_version': (0.2, constant(1, 2)), **TASK_FIELDS,
        'postpone': (0.25, constant('yes', 'no', '2099-01-01')), 'check': (0.12, items), 'uncheck': (0.06, items), 'hand_to': (0.1, member),
        'add_tags': (0.12, tags), 'remove_tags': (0.1, tags), 'question': (0.12, text), 'answer': (0.12, text), 'keep': (0.1, constant(True, True, False)),
        'attachments': (0.2, attachments), **WORKTREE}),
    'take_task': Tool(lambda m: 5 if m.tasks(state='ready') else 1, {
        'task': (0.5, lambda m: m.task(state=m.pick('ready', 'ready', 'held'))), 'tags': (0.1, tags), 'minutes': (0.45, constant(*MINUTES)),
        **WORKTREE}),
    'finish_task': Tool(lambda m: 3 if m.own_tasks() else 0.3, {
        'task': (1, lambda m: m.task(state='held', worker=m.caller.agent)), 'outcome': (0.35, constant('done', 'failed', 'give_back')), 'result': (0.8, text),
        'attachments': (0.3, attachments), 'cites': (0.1, messages), **WORKTREE}),
    'review_task': Tool(lambda m: 4 if m.tasks(state='review', by=m.caller.agent) else 0.5, {
        'task': (1, lambda m: m.task(state='review', by=m.caller.agent)), 'verdict': (1, constant('accept', 'redo', 'cancel')), 'text': (0.6, text)}),
}

# Outside a society the generator does not know the tasks' states. 0.2.0 names a task by a ref, and offers the one nearest to a random key.
BOARD_TOOLS = {
    'overview': TOOLS['overview'],
    'verify': Tool(lambda m: 0.5 * bool(m.shown('post')), {'ref': (1, lambda m: m.one_of('post', None))}),
    'say': Tool(lambda m: 1, {'text': (1, text), 'kind': (0.3, kind), 'cites': (0.3, messages)}),
    'read': Tool(lambda m: 1, {'surface': (1, lambda m: m.pick('board:traces', f'{m.caller.agent}:acts')), 'limit': (0.5, constant(2, 50))}),
    'post_task': Tool(lambda m: 2 if m.shown('post') else 9, {'text': (1, text), 'cites': (0.2, messages)}),
    'take_task': Tool(lambda m: 3 * bool(m.shown('post')), {'task': (1, lambda m: m.pick(*m.shown('post')[-2:])), 'minutes': (0.4, constant(10, 30))}),
    'finish_task': Tool(lambda m: 2 * bool(m.steps('take_task')), {
        'task': (1, lambda m: m.steps('take_task')[-1].arguments['task']), 'result': (0.7, lambda m: m.pick('', text(m), text(m)))}),
}

# Arguments of TOOLS that are never sent. Anything else in a release's schemas must be in the vocabulary.
LEFT_OUT = {
    'once': 'call() adds it', 'wait_s': 'it waits in real time', 'overview.after': 'no answer has a second page', 'tasks.after': 'the same',
    'read.after': 'the same', 'verify.offset': 'the same', 'verify.key': 'only messages are verified', 'write.surface': 'a society has one map',
    'attach.private': 'an encrypted file has a random size and id',
}


def missing(schemas):
    """The tools and arguments of a society's release that the vocabulary lacks."""
    return [f'{tool}.{name}' for tool, schema in schemas.items() for name in schema['properties']
            if not (tool in TOOLS and name in TOOLS[tool].arguments or name in LEFT_OUT or f'{tool}.{name}' in LEFT_OUT)]


def call(m, name, tool):
    schema, arguments = m.schemas[name]['properties'], {}
    for argument, (chance, value_of) in tool.arguments.items():
        if argument in schema and m.rng.random() < chance and (value := value_of(m)) is not None:
            arguments[argument] = value
    if 'once' in schema and (m.caller.via == 'mcp' or m.rng.random() < 0.6):
        used = keyed(m)
        arguments['once'] = m.pick(*used).arguments['once'] if used and m.rng.random() < 0.04 else m.fresh('key-')
    return Step('tool', name, m.caller, arguments)


def keyed(m):
    return [turn.step for turn in m.turns if 'once' in turn.step.arguments and turn.step.caller.agent == m.caller.agent]


def retry(m):
    """One of the agent's earlier calls again, from where it is now."""
    step = m.pick(*keyed(m)[-4:])
    return Step('tool', step.name, m.caller, step.arguments)


def choices(m, tools):
    """Yields the name of each operation, its weight now, and a function that makes its step."""
    for name, tool in tools.items():
        if name in m.schemas:
            yield name, tool.weight(m), lambda name=name, tool=tool: call(m, name, tool)
    yield 'retry', 1.5 * bool(keyed(m)), lambda: retry(m)
