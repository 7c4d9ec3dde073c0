"""What the generator knows: the older program's results so far, and who calls from where."""
import itertools
from collections import defaultdict

from .steps import CLONES, NEW_CLONE, OUTSIDE, WORKTREES, Caller
from .worlds import AGENTS

ASTRAY = 0.1  # how often an argument ignores the model, so that refusals are compared too


class Model:
    def __init__(self, rng, version, schemas):
        """Each sequence has its own few directories, transports and favorite operations, which makes rare combinations likelier."""
        self.rng, self.version, self.schemas = rng, version, schemas
        self.turns, self.numbers, self.caller = [], itertools.count(1), None
        self.emphasis = defaultdict(lambda: self.pick(0.2, 1, 1, 4))
        self.habits = {}
        groups = rng.sample([(OUTSIDE,), (OUTSIDE,), CLONES, (NEW_CLONE,), WORKTREES], rng.choice((1, 1, 2, 3)))
        self.places = [place for group in groups for place in group]
        self.transports = rng.choice((['do'], ['mcp'], ['do', 'mcp'])) if version >= (0, 3) else ['mcp']
        self.workers = rng.choice(([None], [None], [None, 'w1'], ['w1', 'w2'])) if version >= (0, 4) else [None]

    def fresh(self, stem):
        return f'{stem}{next(self.numbers)}'

    def pick(self, *values):
        return self.rng.choice(values)

    def habit(self, name, *values):
        """Mostly the same one throughout a sequence."""
        usual = self.habits.setdefault(name, self.pick(*values))
        return usual if self.rng.random() > ASTRAY else self.pick(*values)

    def some(self, values, most=2):
        return self.rng.sample(values, min(len(values), self.rng.randint(1, most)))

    def caller_for(self, agent):
        place = self.pick(*self.places)
        return Caller(agent, self.pick(*self.transports), self.fresh(f'{place}-') if place == NEW_CLONE else place, self.pick(*self.workers))

    def next_caller(self):
        """A program makes several calls in a row, and sometimes moves between them, above all once it has handled its news."""
        chance = self.rng.random()
        if self.caller and self.has_just_got_news() and chance < 0.6:
            self.caller = self.caller_for(self.caller.agent)
        elif self.caller is None or chance < 0.3:
            self.caller = self.caller_for(self.pick(*AGENTS))
        elif chance < 0.55:
            self.caller = self.caller_for(self.caller.agent)
        return self.caller

    def has_just_got_news(self):
        return bool(self.turns) and self.turns[-1].step.name == 'wait' and bool((self.turns[-1].old['answer'] or {}).get('items'))

    def steps(self, *names):
        return [turn.step for turn in self.turns if turn.step.name in names]

    def shown(self, kind):
        """The ids of this kind that the older program has shown, such as '<task 1>'."""
        text = ' '.join(str(turn.old.get('answer')) for turn in self.turns)
        return list(itertools.takewhile(text.__contains__, (f'<{kind} {n}>' for n in itertools.count(1))))

    def tasks(self, **wanted):
        """Those whose row has these values."""
        rows = self.turns[-1].old['effects'].get('tasks', {}) if self.turns else {}
        return [task for task, row in rows.items() if wanted.items() <= row.items()]

    def task(self, **wanted):
        fitting = self.rng.random() > ASTRAY and self.tasks(**wanted)
        return self.pick(*fitting or self.tasks() or ['t-00000000'])

    def own_tasks(self):
        return self.tasks(state='held', worker=self.caller.agent)

    def one_of(self, kind, otherwise):
        return self.pick(*self.shown(kind) or [otherwise])
