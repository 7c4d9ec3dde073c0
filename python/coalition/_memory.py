"""What a living agent remembers: HOME/life.jsonl, and the state that follows from its events.

The agent writes a decision down before it acts on it, and writes again when it is done. Each act may
be repeated, so after a crash it only has to finish whatever this state shows as begun.

A long journal begins again with the last `started`, the newest `seen`, and the whole `state`.
"""
from __future__ import annotations

import inspect
import json
import os
import pathlib
from collections import Counter, defaultdict, deque
from dataclasses import asdict, dataclass, field
from typing import Any, Callable, Collection, Iterator, Optional

from ._os import sync
from ._policy import Item, Policy, _items, defines

Json = dict[str, Any]
JOURNAL = 'life.jsonl'
BPS = 10000
GENERATION = 'generation'  # a param that only tells two deployments of the same variant apart
_OPEN_MAX = 4096
_SPARE_BYTES = 16 << 20  # by which a journal may outgrow twice what it began with
# The attributes of Memory that are JSON as they are.
_PLAIN = ('variant', 'newest', 'window', 'paid', 'report', 'partner', 'shadow', 'adopted', 'deployed', 'beat',
          'rentals', 'misses', 'rent_after', 'farewell', 'move', 'stays', 'tried')
_SLACK_BPS = 10  # by which rounding may be off, for each outcome


def variant_of(params: dict[str, int]) -> str:
    return json.dumps(params, sort_keys=True)


def policy_of(factory: Callable[..., Policy], variant: str, seed: int) -> Policy:
    params = json.loads(variant)
    try:
        inspect.signature(factory, follow_wrapped=False).bind(**params)
    except TypeError as e:
        raise ValueError(f'the policy does not fit `params` {variant} in [content] of agent.toml: {e}') from None
    policy = factory(**params)
    policy.seed = seed
    return policy


def show(page: Json, policies: Collection[Policy]) -> None:
    for item in _items(page):
        surface = item.ref.partition('#')[0]
        for policy in policies:
            if surface in policy.follows:
                policy.see(item)


def word_of(policy: Policy, question: Item) -> Optional[Json]:
    """The policy's forecast as it is published: in basis points that add up."""
    forecast = policy.forecast(question) if defines(policy, 'forecast') else None
    if forecast is None:
        return None
    p = [int(percent * BPS / 100 + 0.5) for percent in forecast[0]]
    if len(p) != question.value['event']['Ask']['outcomes'] or min(p) < 0 or abs(sum(p) - BPS) > _SLACK_BPS * len(p):
        raise ValueError(f'forecast(): {question.ref} needs one percentage for each outcome, together 100, '
                         f'not {list(forecast[0])}')
    p[p.index(max(p))] += BPS - sum(p)
    return {'p': p, 'cites': list(forecast[1])}


def events_of(path: pathlib.Path) -> Iterator[tuple[str, Json]]:
    """A last line that a crash tore is left out."""
    with open(path, 'rb') as lines:
        for number, line in enumerate(lines, 1):
            if not line.endswith(b'\n'):
                return
            try:
                (kind, fields), = json.loads(line).items()
            except (ValueError, AttributeError):
                raise ValueError(f'{path}:{number}: damaged; restore the HOME from a backup') from None
            yield kind, fields


def _line(kind: str, fields: Json) -> bytes:
    return json.dumps({kind: fields}, separators=(',', ':')).encode() + b'\n'


def _sync_folder(path: pathlib.Path) -> None:
    folder = os.open(path.parent, os.O_RDONLY)
    sync(folder)
    os.close(folder)


@dataclass
class Question:
    item: Item
    window: int  # how many had begun when it came
    decided: bool = False
    unsaid: Json = field(default_factory=dict)  # words by speaker: 'shadow', 'own'
    p: dict[str, list[int]] = field(default_factory=dict)  # by variant
    said: dict[str, str] = field(default_factory=dict)  # deployments by speaker

    @property
    def ask(self) -> Any:
        return self.item.value['event']['Ask']


@dataclass
class Trial:
    window: int
    variant: str
    cost: int
    deployment: str  # the agent's
    own: list[int] = field(default_factory=list)
    candidate: list[int] = field(default_factory=list)
    answer: str = ''  # the ref of the last one that counted
    report: Optional[Json] = None
    cites: list[str] = field(default_factory=list)


class Memory:
    def __init__(self, home: pathlib.Path, origin: str, variant: str, staged: int) -> None:
        self.path, self.variant = home / JOURNAL, variant
        self.places: dict[str, tuple[str, str]] = {}  # by surface: the last ref read, and its deployment
        self.open: dict[str, Question] = {}
        self.scores: dict[str, deque[int]] = defaultdict(lambda: deque(maxlen=staged))
        self.newest: dict[str, str] = {}  # forecasts by speaker
        self.window: Json = {'number': -1, 'at_ms': 0, 'tick': None, 'state': {}, 'may': [], 'retire': None}
        self.paid = True  # the window's burn
        self.report: Optional[str] = None  # the watchdog's, since the last window
        self.partner: Optional[Json] = None
        self.trial: Optional[Trial] = None
        self.shadow: Optional[str] = None  # the variant that speaks as the shadow
        self.adopted: Optional[str] = None  # the last variant that won without being deployed
        self.deployed = [variant]
        self.verdicts: Counter[str] = Counter()
        self.beat: Json = {'at_ms': 0, 'end': None}
        self.rentals: dict[str, Json] = {}
        self.misses = self.rent_after = 0
        self.farewell: Optional[Json] = None
        self.move: Optional[Json] = None  # the attempt that is under way: its plan, and how far it has come
        self.stays: Json = {'count': 0, 'window': 0}  # the attempts that failed, and when the last one did
        self.tried: dict[str, int] = {}  # by candidate: how many of its attempts are used up
        self._started: Json = {'origin': origin}
        self._carried = 0  # bytes that the journal began with
        self._open(origin)

    def _open(self, origin: str) -> None:
        self.path.touch(0o600)
        earlier = next(events_of(self.path), ('', {'origin': origin}))[1]['origin']
        if earlier != origin:  # another constitution is another life
            self.path.rename(self.path.with_suffix(f'.{earlier}.jsonl'))
        if (resumed := self.path.with_suffix(f'.{origin}.jsonl')).exists():
            resumed.rename(self.path)
        self._file = open(self.path, 'a+b')
        self._file.seek(0)
        self._file.truncate(sum(len(line) for line in self._file if line.endswith(b'\n')))
        _sync_folder(self.path)
        for kind, fields in events_of(self.path):
            self._apply(kind, fields)

    def close(self) -> None:
        self._file.close()

    def note(self, kind: str, **fields: Any) -> None:
        """Records an event that can be learned again if a power cut loses it."""
        self._file.write(_line(kind, fields))
        self._file.flush()
        self._apply(kind, fields)

    def commit(self, kind: str, **fields: Any) -> None:
        """Records a decision, durably."""
        self.note(kind, **fields)
        sync(self._file.fileno())

    def compact(self, history_bytes: Optional[int]) -> bool:
        """Begins a long journal again, with that much of each surface that the policy saw (None: all).
        The old one stays as life.jsonl.1. Returns whether the policy's past is shorter now."""
        if os.fstat(self._file.fileno()).st_size <= 2 * self._carried + _SPARE_BYTES:
            return False
        fresh, old = (self.path.with_name(f'{JOURNAL}.{end}') for end in ('new', '1'))
        kept, shorter = self._newest_seen(history_bytes)
        with open(fresh, 'wb', opener=lambda path, flags: os.open(path, flags, 0o600)) as out:
            out.write(_line('started', self._started))
            for offset, length in kept:
                out.write(os.pread(self._file.fileno(), length, offset))
            carried = out.tell() + len(_line('state', self._state()))
            out.write(_line('state', {**self._state(), 'carried': carried}))
            out.flush()
            sync(out.fileno())
        old.unlink(missing_ok=True)
        os.link(self.path, old)
        fresh.replace(self.path)
        self._file.close()
        self._file, self._carried = open(self.path, 'a+b'), carried
        _sync_folder(self.path)
        return shorter

    def _newest_seen(self, history_bytes: Optional[int]) -> tuple[list[tuple[int, int]], bool]:
        """The offsets and lengths of the lines to keep, and whether there are others."""
        lines: dict[str, deque[tuple[int, int]]] = defaultdict(deque)
        sizes: Counter[str] = Counter()
        offset, shorter = self._file.seek(0), False
        for line in self._file:
            if line.startswith(b'{"seen"'):
                surface = json.loads(line)['seen']['place'][0]
                lines[surface].append((offset, len(line)))
                sizes[surface] += len(line)
                while history_bytes is not None and sizes[surface] > history_bytes:
                    sizes[surface] -= lines[surface].popleft()[1]
                    shorter = True
            offset += len(line)
        return sorted(line for of_surface in lines.values() for line in of_surface), shorter

    def _state(self) -> Json:
        return {**{name: getattr(self, name) for name in _PLAIN}, 'places': self.places, 'verdicts': self.verdicts,
                'open': {id: asdict(question) for id, question in self.open.items()},
                'scores': {variant: list(last) for variant, last in self.scores.items()},
                'trial': self.trial and asdict(self.trial)}

    def _apply(self, kind: str, fields: Json) -> None:
        if 'place' in fields:
            reader, ref, deployment = fields['place']
            self.places[reader] = ref, deployment
        if kind not in ('seen', 'read'):
            getattr(self, '_on_' + kind)(fields)

    def _on_started(self, e: Json) -> None:
        self._started = e

    def _on_state(self, e: Json) -> None:
        for name in _PLAIN:
            setattr(self, name, e.get(name, getattr(self, name)))  # an earlier release knew fewer
        self.places = {reader: (ref, deployment) for reader, (ref, deployment) in e['places'].items()}
        self.open = {id: Question(Item(**q.pop('item')), **q) for id, q in e['open'].items()}
        for variant, last in e['scores'].items():
            self.scores[variant].extend(last)
        self.trial, self.verdicts = e['trial'] and Trial(**e['trial']), Counter(e['verdicts'])
        self._carried = e['carried']

    def _on_asked(self, e: Json) -> None:
        self.open[e['id']] = Question(Item(**e['item']), self.window['number'] + 1)
        if len(self.open) > _OPEN_MAX:
            del self.open[next(iter(self.open))]

    def _on_decided(self, e: Json) -> None:
        question = self.open[e['id']]
        question.decided, question.unsaid, question.p = True, dict(e['words']), e['p']

    def _on_said(self, e: Json) -> None:
        question = self.open[e['id']]
        del question.unsaid[e['speaker']]
        if e['ref'] is not None:
            question.said[e['speaker']], self.newest[e['speaker']] = e['deployment'], e['ref']

    def _on_answered(self, e: Json) -> None:
        scores = dict(zip(self.open.pop(e['id']).p, e['scores']))
        for variant, score in scores.items():
            self.scores[variant].append(score)
        if e['in_trial'] and self.trial is not None:
            self.trial.own.append(scores[self.variant])
            self.trial.candidate.append(scores[self.trial.variant])
            self.trial.answer = e['place'][1]

    def _on_watched(self, e: Json) -> None:
        if e['verdict'] != 'Silent' or self.report is None:  # the watchdog's windows may be shorter
            self.report = e['verdict']

    def _on_partner(self, e: Json) -> None:
        self.partner = e

    def _on_window(self, e: Json) -> None:
        self.window, self.paid, self.report = e, False, None

    def _on_paid(self, _: Json) -> None:
        self.paid = True

    def _on_trial(self, e: Json) -> None:
        self.trial, self.shadow = Trial(**e), e['variant']

    def _on_verdict(self, e: Json) -> None:
        assert self.trial is not None
        self.trial.report, self.trial.cites = e['report'], e['cites']
        self.verdicts[e['report']['verdict']] += 1

    def _on_concluded(self, e: Json) -> None:
        assert self.trial is not None
        if e['renewed']:
            self.variant, self.newest = self.trial.variant, {}
            self.deployed.append(self.variant)
        self.shadow = self.adopted = self.trial.variant if e['adopted'] and not e['renewed'] else None
        self.trial = None

    def _on_beat(self, e: Json) -> None:
        self.beat = e

    def _on_rental(self, e: Json) -> None:
        self.rentals.setdefault(e['request'], {}).update(e)
        if self.move is not None and 'login' in e.get('terms', ()):
            self.move['request'] = e['request']

    def _on_rented(self, e: Json) -> None:
        if self.move is not None and self.move.get('request') == e['request']:
            self.move['lost'] = e['failure'] or 'its provider closed it'
        del self.rentals[e['request']]
        self.rent_after = self.window['number'] + 2 ** self.misses if e['failure'] else 0
        self.misses = self.misses + 1 if e['failure'] else 0

    def _on_move(self, e: Json) -> None:
        self.move = self.move or {}
        self.move.update(e)
        if 'report' in e:
            self.verdicts[e['report']['verdict']] += 1

    def _on_stayed(self, e: Json) -> None:
        self.move, self.tried = None, {**self.tried, **e.get('tried', {})}
        self.stays = {**self.stays, 'count': self.stays['count'] + 1, 'window': self.window['number']}
        if e.get('went_well'):
            self.stays['went_well'] = self.stays['count']  # the pauses double only for the attempts after this one

    def _on_leaving(self, e: Json) -> None:
        self.window = {**self.window, 'may': [], 'retire': e['why']}

    def _on_retiring(self, e: Json) -> None:
        self.farewell = e
