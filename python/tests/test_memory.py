"""A living agent's journal levels off, and a start from it finds the same state."""
import pathlib
import tempfile
import unittest
from unittest import mock

from coalition import _memory
from coalition._memory import Memory, events_of

KEPT = 4000


def state_of(memory):
    return {name: value for name, value in vars(memory).items() if not name.startswith('_')}


def live_a_window(m, number):
    id, place = f'question {number}', ['life judge', f'judge:questions#{number}', 'd']
    for surface in ('days', 'news')[:1 + (number == 0)]:
        m.note('seen', items=[number], layout='u64', place=[f'policy {surface}', f'{surface}#{number}', 'd'])
    m.commit('window', number=number, at_ms=number, tick=None, state={'age': number}, may=['speak'], retire=None)
    m.note('asked', id=id, item={'ref': place[1], 'by': 'judge', 'at_ms': number, 'value': {}, 'cites': []},
           place=place)
    m.note('decided', id=id, p={'a': [1, 9], 'b': [2, 8]}, speakers={}, words={'own': {'p': [1, 9]}, 'shadow': {}})
    m.note('said', id=id, speaker='own', ref=f'me#{number}', deployment='d')
    if number > 2:
        m.note('answered', id=f'question {number - 3}', scores=[number, -number], in_trial=True, place=place)
    if number % 50 == 10:
        m.note('trial', window=number, variant='ab'[m.variant == 'a'], cost=5, deployment='d')
        m.note('rental', request=str(number), terms={})
    elif number % 50 == 30:
        m.note('verdict', report={'verdict': 'Adopt'}, cites=['x'])
    elif number % 50 == 40:
        m.note('concluded', adopted=True, renewed=True)
        m.note('rented', request=str(number - 30), failure='none came')


@mock.patch.object(_memory, '_SPARE_BYTES', 10_000)
@mock.patch('os.fdatasync', lambda fd: None)
class Compaction(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.home = pathlib.Path(folder.name)

    def opened(self, name):
        (self.home / name).mkdir(exist_ok=True)
        memory = Memory(self.home / name, 'origin', 'a', 7)
        self.addCleanup(memory.close)
        return memory

    def lived(self, kept):
        whole, short = self.opened('whole'), self.opened('short')
        for memory in whole, short:
            memory.commit('started', origin='origin', seed=1, policy=None)
        for number in range(400):
            for memory in whole, short:
                live_a_window(memory, number)
            short.compact(kept)
            if number % 7 == 0:
                short.close()
                short = self.opened('short')
            self.assertEqual(state_of(short), {**state_of(whole), 'path': short.path})
        return whole, short, [e['place'][1] for kind, e in events_of(short.path) if kind == 'seen']

    def test_the_journal_levels_off_and_keeps_the_newest_of_each_surface(self):
        whole, short, seen = self.lived(KEPT)
        self.assertLess(short.path.stat().st_size, min(8 * KEPT, whole.path.stat().st_size / 8))
        self.assertEqual(seen, ['news#0', *(f'days#{n}' for n in range(401 - len(seen), 400))])
        self.assertGreater(len(seen), KEPT / 100)
        self.assertEqual(short.path.stat().st_mode & 0o077, 0)

    def test_a_policy_may_keep_all_that_it_saw(self):
        whole, short, seen = self.lived(None)
        self.assertEqual(len(seen), 401)
        self.assertLess(short.path.stat().st_size, whole.path.stat().st_size / 2)
