"""coalition.organism on one replica in this process: types, mistakes in a definition, and rules."""
import enum
import functools
import gc
import random
import signal
import sys
import unittest
from dataclasses import dataclass, field, replace
from pathlib import Path
from typing import Annotated, ClassVar, NamedTuple, NewType, Optional, Sequence, Union

from coalition import MosaikError, type_of
from coalition.organism import (Map, Organism, Peer, Refusal, Replica, Since, Stream, command, i8, observe, observe_gap,
                                query, u8, u64, u128)
from coalition.organism._hints import shape_of

EXAMPLES = Path(__file__).resolve().parents[2] / 'examples'
sys.path += [str(EXAMPLES), str(EXAMPLES / 'reviews')]
from counter import DAY_MS, Change, Counter, CounterContent
from reviews import SUBJECTS_MAX, Reviews

SEEN = {}


class Colour(enum.Enum):
    RED = 'r'
    DARK_BLUE = 'b'


class Code(enum.IntEnum):
    Gone = 410


class Point(NamedTuple):
    x: i8
    y: int


@dataclass(frozen=True)
class Open:
    pass


@dataclass(frozen=True)
class Done:
    at: u64


@dataclass(frozen=True)
class Job:
    title: str = 'a "b" é\n'
    colour: Colour = Colour.DARK_BLUE
    state: Union[Open, Done] = Done(2**64 - 1)
    owner: Optional[Peer] = None
    path: tuple[Point, ...] = (Point(-128, -2**63),)
    blob: bytes = b'\0\xff'
    big: u128 = 2**128 - 1
    urgent: bool = True


@dataclass
class Mutable:
    n: int


@dataclass(frozen=True)
class Priced:
    price: float


@dataclass(frozen=True)
class Tree:
    children: 'tuple[Tree, ...]'


@dataclass(frozen=True)
class Derived:
    n: int = field(init=False)


@dataclass(frozen=True)
class Unhinted:
    n: int
    forgotten = 5


def define(hints=(), **members):
    return type('Sample', (Organism,), {'__annotations__': {'m': Map[str, u8], **dict(hints)}, **members})


def client_that(body):
    """A client whose command run() writes an entry and then calls body(self); its query ask() only calls it."""
    class Sample(Organism):
        LIMIT: ClassVar[int] = 1
        settings: Done
        m: Map[str, u8]
        jobs: Map[Point, Job]
        log: Stream[str]

        @command
        def run(self) -> None:
            self.m['before'] = 1
            self.jobs[Point(0, 0)] = Job()
            return body(self)

        @query
        def ask(self) -> bool:
            return body(self)
    return Replica(Sample).client()


class Types(unittest.TestCase):
    def test_hints_give_the_layouts_and_bytes_that_readers_know(self):
        for hint, layout, value, plain in [
            (int, 'i64', -5, -5),
            (NewType('Cents', u64), 'u64', 300, 300),
            (Annotated[str, '[2]u8'], '[2]u8', 'abcd', 'abcd'),
            (Colour, 'Colour(RED=0,DARK_BLUE=1)', Colour.DARK_BLUE, 'DARK_BLUE'),
            (Code, 'Code(Gone=410)', Code.Gone, 'Gone'),
            (list[Point], '*Point{x:i8,y:i64}', [Point(-1, 2)], [{'x': -1, 'y': 2}]),
            (Sequence[Optional[str]], '*?str', ('é' * 99, None), ['é' * 99, None]),
            (Annotated[Union[Open, Done], 'State'], 'State(Open=0,Done=1{at:u64})', Done(7), {'Done': {'at': 7}}),
            (Union[Open, Done, None], '?OpenOrDone(Open=0,Done=1{at:u64})', Open(), 'Open'),
        ]:
            shape, raw = shape_of(hint, 'it'), type_of(layout).encode(plain)
            self.assertEqual((shape.layout, shape.codec.put(value), shape.decode(raw)), (layout, raw, value))

    def test_every_type_passes_through_content_arguments_maps_and_answers(self):
        class Jobs(Organism):
            content: Job
            jobs: Map[Point, Job]

            @command
            def put_job(self, at: Point, job: Optional[Job] = None) -> list[Job]:
                self.jobs[at] = job or self.content
                return list(self.jobs.values())
        other = Job('', Colour.RED, Open(), Replica.peer('ann'), (), b'', 0, False)
        self.assertEqual(Replica(Jobs).client().put_job(Point(1, 2)), [Job()])
        self.assertEqual(Replica(Jobs).client().put_job(Point(1, 2), job=other), [other])
        self.assertEqual(Replica(Jobs, other).client().put_job(Point(1, 2)), [other])


class Mistakes(unittest.TestCase):
    def test_in_annotations(self):
        for hint, message in [
            (Map[str, Priced], r'Sample\.x: Priced\.price: float .* use an int'),
            (Map[str, Mutable], r'frozen=True'),
            (Map[str, list[int]], r'would be lost; use tuple'),
            (Map[str, set[int]], 'a set has no order'),
            (Map[tuple[str, str], int], 'NamedTuple'),
            (Stream[dict[str, int]], 'a dict has no layout'),
            (Stream[Union[int, str]], 'must be a dataclass'),
            (Stream[Tree], 'contains itself'),
            (Stream[Open], 'no fields'),
            (Stream[Derived], 'init=False'),
            (Stream[Unhinted], 'Unhinted.forgotten needs a type hint'),
            (Stream[Annotated[int, 'u7']], 'not a layout of int'),
            ('Missing', "'Missing' is not defined"),
            (Map, r'state is a Map\[K, V\]'),
            (int, r'state is a Map\[K, V\]'),
            (Annotated[Stream[int], Since(1)], 'revision=1'),
        ]:
            with self.assertRaisesRegex(TypeError, message):
                define({'x': hint})

    def test_in_rules(self):
        def no_hint(self, a) -> None:
            ...

        def no_return(self):
            ...

        def no_self(a: int) -> None:
            ...

        def real(self, a: float) -> None:
            ...

        def default(self, a: int = 'one') -> None:
            ...

        def many(self, *a: int) -> None:
            ...

        async def waits(self) -> None:
            ...

        def remembers(self) -> None:
            SEEN[1] = 1

        def counts(self) -> None:
            global COUNT
            COUNT = 1
        for method, message in [(no_hint, 'a: it needs a type hint'), (no_return, '-> None'), (no_self, 'must be self'),
                                (real, 'a: float'), (default, 'default does not fit'), (many, r'\*args'), (waits, 'async'),
                                (remembers, 'global variable SEEN'), (counts, 'global variable COUNT')]:
            with self.assertRaisesRegex(TypeError, r'^Sample\.rule: .*' + message):
                define(rule=command(method))

    def test_in_the_class(self):
        for name, member, message in [
            ('__init__', lambda self: None, 'on_start'), ('seen', [], 'neither replicated'),
            ('total', functools.cached_property(len), 'a cache'), ('total', functools.cache(len), 'a cache'),
            ('sender', 1, 'Organism uses this name'), ('on_timer', lambda self: None, r'on_timer\(self, name\)'),
        ]:
            with self.assertRaisesRegex(TypeError, message):
                define(**{name: member})
        with self.assertRaisesRegex(TypeError, 'the same decorator'):
            type('Next', (Counter,), {'add': lambda self: None})
        with self.assertRaisesRegex(TypeError, '^Empty: .*(surface|map)'):
            type('Empty', (Organism,), {})
        with self.assertRaisesRegex(TypeError, r'Replica\(Counter\)'):
            Counter()

    def test_at_run_time_they_raise_and_change_nothing(self):
        for body, error, message in [
            (lambda o: setattr(o, 'count', 1), AttributeError, 'neither replicated'),
            (lambda o: setattr(o, 'm', {}), AttributeError, 'neither replicated'),
            (lambda o: setattr(type(o), 'LIMIT', 2), AttributeError, 'neither replicated'),
            (lambda o: setattr(o.jobs[Point(0, 0)], 'title', ''), AttributeError, 'cannot assign'),
            (lambda o: o.jobs[Point(0, 0)].path.append(1), AttributeError, 'append'),
            (lambda o: o.m.update(a=256), ValueError, 'a value of m: 256'),
            (lambda o: o.m.update(a=-1), ValueError, 'a value of m: -1'),
            (lambda o: o.m.update(a=4 / 2), TypeError, 'expected int, got float'),
            (lambda o: o.m.get(1), TypeError, 'a key of m: expected str'),
            (lambda o: o.jobs.update({Point(1, 1): replace(Job(), state=Done(-1))}), ValueError, 'jobs: state: at: -1'),
            (lambda o: o.m.update({'k' * 2000: 1}), Refusal, '1024'),
            (lambda o: list(o.log), RuntimeError, 'its own stream'),
            (lambda o: o.settings, RuntimeError, 'only drive'),
            (lambda o: o.source, RuntimeError, '@observe'),
            (lambda o: o.set_timer('t', 1), TypeError, 'on_timer'),
            (lambda o: Refusal('not raised'), TypeError, 'returned Refusal'),
        ]:
            client = client_that(body)
            with self.assertRaisesRegex(error, message):
                client.run()
            self.assertEqual(client.m, {})
        self.assertRaisesRegex(RuntimeError, 'make it a @command', client_that(lambda o: o.log.append('')).ask)
        self.assertRaisesRegex(TypeError, r'answer of ask\(\): expected bool, got None', client_that(lambda o: None).ask)

    def test_state_that_leaves_a_rule_is_unusable(self):
        kept = []
        client = client_that(lambda o: kept.append(o.m))
        client.run()
        self.assertRaisesRegex(RuntimeError, 'only a rule', len, kept[0])
        self.assertRaisesRegex(RuntimeError, 'only a rule', kept[0].update, a=1)
        self.assertRaisesRegex(RuntimeError, 'only a rule', client.m.update, a=1)

    def test_ctrl_c_in_a_rule_ends_a_test(self):
        self.addCleanup(signal.signal, signal.SIGINT, signal.signal(signal.SIGINT, signal.default_int_handler))
        self.assertRaises(KeyboardInterrupt, client_that(lambda o: signal.raise_signal(signal.SIGINT)).run)


class Rules(unittest.TestCase):
    def test_a_map_behaves_as_a_dict_and_a_refusal_undoes_all(self):
        rng, committed = random.Random(1), {}

        def steps(organism):
            model = {**committed, 'before': 1}
            for _ in range(rng.randrange(12)):
                name, = rng.choices(['__setitem__', 'setdefault', 'pop', 'get', 'clear'], [9, 4, 6, 4, 1])
                args = () if name == 'clear' else (rng.choice('abcdefg'), rng.randrange(256))
                self.assertEqual(getattr(organism.m, name)(*args), getattr(model, name)(*args))
                self.assertEqual((len(organism.m), sorted(organism.m.items())), (len(model), sorted(model.items())))
            if rng.random() < 0.3:
                raise Refusal('dice: \0\ud800' + 'é' * 500)
            committed.clear()
            committed.update(model)
        client = client_that(steps)
        gc.collect()  # the client keeps its replica alive
        for _ in range(200):
            try:
                client.run()
            except Refusal as e:
                self.assertEqual(e.rule, 'dice')
            self.assertEqual(client.m, committed)

    def test_content_senders_timers_and_revisions(self):
        replica = Replica(Counter, CounterContent(limit=5), revision=0)
        ann, empty = replica.client('ann'), replica.state_hash()
        self.assertEqual(ann.add('a', 5), 5)
        self.assertNotEqual(replica.state_hash(), empty)
        self.assertEqual(list(ann.changes), [Change('a', 5, replica.peer('ann'), ann.time_ms)])
        self.assertRaisesRegex(Refusal, 'at most 5', ann.add, 'a', 1)
        self.assertRaises(Refusal, ann.reset, 'a')
        replica.upgrade()
        self.assertRaises(MosaikError, replica.upgrade)
        ann.reset('a')  # its timer would now raise KeyError
        ann.add('b', 1)
        replica.advance(DAY_MS - 1)
        self.assertEqual(ann.totals, {'b': 1})
        replica.advance(1)
        self.assertEqual(ann.totals, {})

    def test_commands_and_queries_know_their_caller(self):
        class Notes(Organism):
            notes: Map[Peer, str]

            @command
            def write(self, text: str) -> None:
                self.notes[self.caller] = text

            @query
            def mine(self) -> Optional[str]:
                return self.notes.get(self.caller)

        replica = Replica(Notes)
        replica.client('alice').write('hello')
        self.assertEqual([replica.client(name).mine() for name in ('alice', 'bob')], ['hello', None])
        self.assertIn(replica.peer('alice'), replica.client().notes)

    def test_a_class_may_have_its_own_caller(self):
        class Calls(Organism):
            caller: Map[str, u64]

            @command
            def ring(self, name: str) -> None:
                self.caller[name] = 1

        client = Replica(Calls).client()
        client.ring('alice')
        self.assertEqual(dict(client.caller), {'alice': 1})

    def test_a_revision_adds_to_the_state_and_keeps_the_old_hashes(self):
        class Next(Counter, type='counter', revision=2):
            sums: Annotated[Stream[u64], Since(2)]

            def on_upgrade(self) -> None:
                if self.revision == 2:
                    self.sums.append(sum(self.totals.values()))
        old, new = Replica(Counter), Replica(Next, revision=1)
        for replica in old, new:
            replica.client().add('a', 7)
        self.assertEqual(old.state_hash(), new.state_hash())
        new.upgrade()
        self.assertEqual(list(new.client().sums), [7])

    def test_an_observer_gets_key_value_and_source(self):
        class Mirror(Organism):
            seen: Map[str, str]

            @observe('counter', 'totals')
            def total(self, name: str, total: u64) -> None:
                self.seen[name] = f'{total} {self.source}'
        client = Replica(Mirror).client('east')
        client.total('a', 300)
        self.assertEqual(client.seen, {'a': f'300 {Replica.peer("east")}'})

    def test_a_revision_adds_the_first_source_and_keeps_the_old_hashes(self):
        class Next(Counter, type='counter', revision=2):
            @observe('council', 'approved', since=2)
            def approved(self, name: str) -> None:
                self.totals[name] = 1
        old, new = Replica(Counter), Replica(Next, revision=1)
        for replica in old, new:
            replica.client().add('a', 7)
        self.assertEqual(old.state_hash(), new.state_hash())
        self.assertRaisesRegex(Refusal, 'not observed at revision 1', new.client().approved, 'b')
        new.upgrade()
        new.client().approved('b')
        self.assertEqual(new.client().totals, {'a': 7, 'b': 1})

    def test_a_gap_reaches_the_method_of_its_source(self):
        class Books(Organism):
            lost: Stream[str]

            @observe('payer', 'notes')
            def noted(self, note: str) -> None:
                pass

            @observe('payer', 'payments')
            def paid(self, amount: u64) -> None:
                pass

            @observe_gap('payer', 'payments')
            def missed(self, first: u64, last: u64) -> None:
                self.lost.append(f'{first} {last} {self.source}')
        client = Replica(Books).client('east')
        client.missed(2, 476)
        self.assertEqual(list(client.lost), [f'2 476 {Replica.peer("east")}'])
        with self.assertRaisesRegex(TypeError, "no method has @observe"):
            class Misspelt(Books):
                @observe_gap('payer', 'note')
                def missed_notes(self, first: u64, last: u64) -> None:
                    pass
        with self.assertRaisesRegex(TypeError, 'first: u64, last: u64'):
            class Mistyped(Books):
                @observe_gap('payer', 'notes')
                def missed_notes(self, count: u64) -> None:
                    pass

    def test_reviews_score_by_the_median_up_to_their_limit(self):
        replica = Replica(Reviews)
        operator, subject = replica.client('operator'), replica.peer('subject')
        self.assertRaisesRegex(Refusal, '^reviewer', replica.client('a').review, subject, 5)
        self.assertRaisesRegex(Refusal, '^operator', replica.client('a').appoint, subject)
        for name, stars in ('a', 0), ('a', 0), ('b', 4), ('c', 5):
            operator.appoint(replica.peer(name))
            replica.client(name).review(subject, stars)
        for i in range(1, SUBJECTS_MAX):
            operator.review(replica.peer(str(i)), 1)
        self.assertRaisesRegex(Refusal, '^full', operator.review, replica.peer('one more'), 1)
        replica.advance(60_000)
        (ranks,) = operator.ranks
        self.assertEqual((len(ranks.entries), ranks.entries[0].key, ranks.entries[0].score_bps), (SUBJECTS_MAX, subject, 8000))
        operator.forget(subject)
        self.assertNotIn(subject, operator.scores)
