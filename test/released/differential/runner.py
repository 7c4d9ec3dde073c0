"""Plays sequences against two programs at once, and stops each at its first difference."""
import contextlib
import json
import random
import tempfile
import time
from concurrent.futures import ThreadPoolExecutor, wait
from dataclasses import dataclass, field
from pathlib import Path

from builds import built, library
from tap import until

from . import generator, tools
from .clients import Clients
from .compare import differences
from .corrected import correction_of
from .installation import version_of
from .model import Model
from .steps import DRIFT_MINUTES, Step, Turn
from .worlds import Society, WithAgents

STEPS = 40
REAL_SECONDS_MAX = 60 * DRIFT_MINUTES / 2  # the other half is for the seconds that settled_effects() adds
UPGRADE = Step('event', 'upgrade')
LAG_SECONDS = 3  # by which one program's background work may lag behind the other's


def shown(value):
    return json.dumps(value, ensure_ascii=False)


@dataclass
class Sequence:
    seed: int
    version: tuple  # of the older program, whose vocabulary it uses
    world: type
    upgrades: bool  # the older program sets both sides up, and one of them changes to the newer at UPGRADE
    setting: str | None = None  # the `compatibility` of the newer program's agents
    turns: list = field(default_factory=list)
    corrections: list = field(default_factory=list)  # those that it met
    found: list = field(default_factory=list)  # the differences of its last turn that are not listed
    remark: str = ''

    def summary(self):
        corrected = ''.join(f'; corrected: {name}' for name in dict.fromkeys(c.name for c in self.corrections))
        start = f'compatibility = "{self.setting}"' if self.setting else 'upgraded' if self.upgrades else 'new'
        return f'seed {self.seed}: {self.world.__name__}, {start}, {len(self.turns)} steps{corrected}{self.remark}'

    def report(self):
        yield self.summary()
        for number, turn in enumerate(self.turns, 1):
            answer = turn.old.get('answer')
            failure = answer.get('error', {}).get('code') if isinstance(answer, dict) else turn.old.get('status')
            yield f'{number:3} {turn.step}' + (f' -> {failure}' if failure else '')
        for side in 'old', 'new':
            for key, value in getattr(self.turns[-1], side).items():
                yield f'{side} {key}: {shown(value)}'
        for difference in self.found:
            yield f'{difference.path} was {shown(difference.old)}, and is {shown(difference.new)}'


class Pair:
    def __init__(self, stack, sequence, old, new, clock_library):
        self.sequence, self.new_program, self.seconds = sequence, new, 0
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix='coalition-diff-')))
        self.pool = stack.enter_context(ThreadPoolExecutor(2))
        self.sides = [stack.enter_context(contextlib.closing(sequence.world(program, folder / name, clock_library, setting, sequence.version)))
                      for name, program, setting in (('old', old, None), ('new', old if sequence.upgrades else new, sequence.setting))]
        self.both(lambda side: side.set_up())

    def both(self, action):
        futures = [self.pool.submit(action, side) for side in self.sides]
        wait(futures)
        return [future.result() for future in futures]

    def look(self, results):
        for result, effects in zip(results, self.both(lambda side: side.settled_effects()), strict=True):
            result['effects'] = effects
        return list(differences(*results))

    def play(self, step):
        """False: the sequence ends here."""
        began, sequence = time.monotonic(), self.sequence
        if step == UPGRADE:
            results = self.both(lambda side: side.upgrade(self.new_program if side is self.sides[1] else side.program) or {})
        else:
            results = self.both(lambda side: side.play(step))
        found = self.look(results)
        if found and all(difference.path.startswith('effects') for difference in found):
            with contextlib.suppress(AssertionError):
                until(lambda: not self.look(results), 'the same effects', LAG_SECONDS)
            found = self.look(results)
        sequence.turns.append(Turn(step, *results, time.monotonic() - began))
        self.seconds += 0 if step.name == 'work' else time.monotonic() - began
        if self.seconds > REAL_SECONDS_MAX:
            sequence.remark = '; cut short, because on so slow a machine timers run out between steps'
            return False
        listed = [correction_of(sequence, difference) for difference in found]
        sequence.corrections += filter(None, listed)
        sequence.found = [difference for difference, correction in zip(found, listed, strict=True) if not correction]
        return not sequence.found and not any(correction.changes_state for correction in listed)


def generated(pair, rng, steps):
    sequence, first = pair.sequence, pair.sides[0]
    steps = round(steps * first.STEPS_SHARE)
    model = Model(rng, sequence.version, first.schemas() if isinstance(first, WithAgents) else {})
    model.turns = sequence.turns
    if sequence.world is Society:
        assert not tools.missing(model.schemas), f'add to the vocabulary in tools.py: {tools.missing(model.schemas)}'
    if sequence.upgrades:
        yield from generator.first_steps(model, sequence.world)
        for _ in range(rng.randrange(steps // 3 + 1)):
            yield generator.next_step(model, sequence.world)
        yield UPGRADE
    while len(sequence.turns) < steps:
        yield generator.next_step(model, sequence.world)


def built_for_sequences(release):
    """Its program, and beside it the library if a sequence can need that."""
    if version_of(program := built(release)) >= generator.FIRST_RELEASE[Clients]:
        library(release)
    return program


def world_of(seed, old):
    return generator.choose_world(random.Random(seed), version_of(old))


def play(seed, old, new, clock_library, steps=STEPS, setting=None):
    """The sequence of this seed."""
    rng, version = random.Random(seed), version_of(old)
    sequence = Sequence(seed, version, generator.choose_world(rng, version), rng.random() < 0.4, setting)
    with contextlib.ExitStack() as stack:
        pair, step = Pair(stack, sequence, old, new, clock_library), None
        try:
            all(pair.play(step := following) for following in generated(pair, rng, steps))
        except Exception as error:
            error.add_note('\n'.join([*(f'{turn.step}' for turn in sequence.turns), f'{step}', sequence.summary()]))
            raise
    return sequence


def play_all(seed, old, new, clock_library, steps=STEPS):
    """Yields the sequence of this seed, and then its runs with the settings that its corrections name."""
    yield (first := play(seed, old, new, clock_library, steps))
    for setting in sorted({correction.setting for correction in first.corrections} - {None}):
        yield play(seed, old, new, clock_library, steps, setting)


def repeats(sequence, old, new, clock_library):
    """Whether its steps differ again. A gateway works in the background, so one program may differ from itself in a race."""
    again = Sequence(sequence.seed, sequence.version, sequence.world, sequence.upgrades, sequence.setting)
    with contextlib.ExitStack() as stack:
        pair = Pair(stack, again, old, new, clock_library)
        all(pair.play(turn.step) for turn in sequence.turns)
    return bool(again.found)
