"""mosaik's tests of Map and Set (see rows_bed.py)."""
import unittest

from committee import PATIENCE
import coalition
from coalition import codec
from rows_bed import Rows


class TestMap(Rows):
    shape = coalition.Map
    types = {'n': (codec.U64, codec.U64), 's': (codec.STR, codec.STR)}

    def content(self, collection):
        return dict(collection.items())

    def test_smoke_no_catchup(self):
        w, r = self.opened(2)
        self.assertEqual((len(w), w.get(1), 1 in w), (0, None, False))
        w.insert(1, 10)
        w.insert(2, 20)
        self.sees(w.insert(1, 100), {1: 100, 2: 20}, w, r)
        written = w.extend({3: 30, 4: 40, 5: 50})
        want = {1: 100, 2: 20, 3: 30, 4: 40, 5: 50}
        self.sees(written, want, w, r)
        self.assertEqual((sorted(r.keys()), sorted(r.values()), len(r)),
                         (sorted(want), sorted(want.values()), 5))
        del want[3]
        self.sees(w.remove(3), want, r)
        self.sees(w.clear(), {}, r)

    def test_an_agent_reads_its_own_writes(self):
        w = self.open(0)
        other = self.committee.bind(self.agents[0])
        self.addCleanup(other.close)

        def from_a_new_copy():
            with self.shape(other, self.surface('n')) as copy:
                copy.wait(0, PATIENCE)
                return copy[1]
        reads = (lambda: w[1], lambda: dict(w.items())[1], from_a_new_copy,
                 lambda: coalition.lookup(other, self.surface('n'), 1, timeout=PATIENCE))
        for i in range(80):
            w.certified = i >= 40
            w.insert(1, i)
            self.assertEqual(reads[i % len(reads)](), i)

    def test_catchup_single_reader(self):
        w = self.open(0)
        for i in range(100):
            w.insert(i, i)
        written = w.extend({100: 100, 101: 101, 102: 102})
        want = {i: i for i in range(103)}
        r = self.open(1)
        self.sees(written, want, r)
        del want[50]
        self.sees(w.remove(50), want, r)

    def test_multiple_readers(self):
        w, *readers = self.opened(4)
        self.sees(w.extend({i: i for i in range(5)}), {i: i for i in range(5)}, *readers)
        self.sees(w.insert(9, 9), {0: 0, 1: 1, 2: 2, 3: 3, 4: 4, 9: 9}, *readers)
        self.sees(w.remove(0), {1: 1, 2: 2, 3: 3, 4: 4, 9: 9}, *readers)

    def test_multiple_writers(self):
        w0, w1, r = self.opened(3)
        for i in range(4):
            (w0 if i % 2 else w1).insert(i, i)
        self.sees(w1.extend({8: 8, 9: 9}), {0: 0, 1: 1, 2: 2, 3: 3, 8: 8, 9: 9}, w0, w1, r)

    def test_catchup_multiple_readers(self):
        w = self.open(0)
        w.extend({i: i for i in range(51)})
        r1 = self.open(1)
        written = w.extend({i: i for i in range(51, 82)})
        self.sees(written, {i: i for i in range(82)}, r1, self.open(2))

    def test_insert_overwrite(self):
        w, r = self.opened(2)
        for value in (1, 2, 3):
            written = w.insert(7, value)
        self.sees(written, {7: 3}, r)

    def test_extend_overwrite(self):
        w, r = self.opened(2)
        w.extend({1: 1, 2: 2, 3: 3})
        self.sees(w.extend({2: 20, 3: 30, 4: 40}), {1: 1, 2: 20, 3: 30, 4: 40}, r)

    def test_remove_nonexistent(self):
        w, r = self.opened(2)
        w.insert(1, 1)
        written = w.remove(99)
        self.assertFalse(written.changed)
        self.sees(written, {1: 1}, r)

    def test_clear_then_rebuild(self):
        w, r = self.opened(2)
        w.extend({1: 1, 2: 2})
        w.clear()
        self.sees(w.insert(3, 3), {3: 3}, r)

    def test_extend_empty(self):
        w, r = self.opened(2)
        self.assertFalse(w.extend({}).changed)
        self.sees(w.insert(1, 1), {1: 1}, r)

    def test_many_writers_many_readers(self):
        w0, w1, *readers = self.opened(4)
        w0.extend({1: 1, 2: 2})
        w1.extend({3: 3, 4: 4})
        w0.insert(5, 5)
        w1.insert(6, 6)
        self.sees(w0.remove(1), {i: i for i in range(2, 7)}, w0, w1, *readers)

    def test_late_writer_catchup(self):
        w0 = self.open(0)
        first = w0.extend({i: i for i in range(5)})
        w1 = self.open(1)
        self.sees(first, {i: i for i in range(5)}, w1)
        w0.wait(w1.insert(99, 99).version, PATIENCE)
        self.assertEqual(len(w0), 6)

    def test_writer_reads_own_writes(self):
        w = self.open(0, 's')
        w.insert('a', 'x')
        self.sees(w.insert('b', 'y'), {'a': 'x', 'b': 'y'}, w)
        self.assertEqual((w['a'], w.get('c')), ('x', None))

    def test_remove_all_entries(self):
        w, r = self.opened(2)
        w.extend({1: 1, 2: 2})
        w.remove(1)
        self.sees(w.remove(2), {}, r)
        self.sees(w.insert(3, 3), {3: 3}, r)

    def test_remove_many(self):
        w, r = self.opened(2)
        w.extend({i: i for i in range(6)})
        self.sees(w.remove(0, 1, 99), {i: i for i in range(2, 6)}, r)
        self.assertFalse(w.remove().changed)
        self.sees(w.insert(0, 0), {i: i for i in (0, 2, 3, 4, 5)}, r)

    def test_compare_exchange_success(self):
        w = self.open(0)
        w.insert(1, 10)
        self.sees(w.compare_exchange(1, 10, 99), {1: 99}, w)

    def test_compare_exchange_insert_new_key(self):
        w = self.open(0)
        self.sees(w.compare_exchange(1, None, 10), {1: 10}, w)

    def test_compare_exchange_remove_key(self):
        w = self.open(0)
        w.extend({1: 10, 2: 20})
        self.sees(w.compare_exchange(1, 10, None), {2: 20}, w)

    def test_compare_exchange_mismatch_no_change(self):
        w = self.open(0)
        last = w.insert(1, 10)
        self.refused('', w.compare_exchange, 1, 11, 12)
        self.refused('', w.compare_exchange, 1, None, 12)
        self.sees(last, {1: 10}, w)

    def test_compare_exchange_mismatch_on_missing_key(self):
        w = self.open(0)
        self.refused('', w.compare_exchange, 1, 42, 43)
        self.assertNotIn(1, w)

    def test_compare_exchange_replicates_to_readers(self):
        w, *readers = self.opened(3)
        w.insert(1, 1)
        self.sees(w.compare_exchange(1, 1, 2), {1: 2}, *readers)

    def test_compare_exchange_chained(self):
        w = self.open(0)
        for old, new in ((None, 1), (1, 2), (2, 3), (3, None)):
            self.sees(w.compare_exchange(5, old, new), {} if new is None else {5: new}, w)

    def test_compare_exchange_mixed_with_insert_remove(self):
        w, r = self.opened(2)
        w.insert(1, 1)
        w.compare_exchange(1, 1, 2)
        w.remove(1)
        w.compare_exchange(1, None, 3)
        self.sees(w.insert(2, 2), {1: 3, 2: 2}, r)
        w.clear()
        self.sees(w.compare_exchange(1, None, 9), {1: 9}, r)

    def test_compare_exchange_multiple_keys(self):
        w = self.open(0)
        w.extend({1: 1, 2: 2, 4: 4})
        w.compare_exchange(1, 1, 10)
        w.compare_exchange(2, 2, None)
        self.sees(w.compare_exchange(3, None, 3), {1: 10, 3: 3, 4: 4}, w)

    def test_compare_exchange_none_to_none(self):
        w = self.open(0)
        self.assertFalse(w.compare_exchange(1, None, None).changed)

    def test_compare_exchange_catchup(self):
        w = self.open(0)
        w.insert(1, 1)
        w.compare_exchange(1, 1, 2)
        self.sees(w.compare_exchange(2, None, 5), {1: 2, 2: 5}, self.open(1))

    def test_compare_exchange_string_keys(self):
        w = self.open(0, 's')
        w.insert('k', 'old')
        self.sees(w.compare_exchange('k', 'old', 'new'), {'k': 'new'}, w)


class TestSet(Rows):
    shape = coalition.Set
    types = {'n': (codec.U64, None), 's': (codec.STR, None)}

    def content(self, collection):
        return set(collection)

    def test_smoke_no_catchup(self):
        w, r = self.opened(2)
        self.assertEqual((len(w), 1 in w), (0, False))
        w.add(1)
        self.sees(w.add(1), {1}, w, r)
        self.sees(w.add(2, 3), {1, 2, 3}, w, r)
        self.assertTrue(2 in r and 9 not in r and len(r) == 3)
        self.sees(w.remove(2), {1, 3}, r)
        self.sees(w.clear(), set(), r)

    def test_catchup_single_reader(self):
        w = self.open(0)
        for i in range(100):
            w.add(i)
        written = w.add(100, 101, 102)
        r = self.open(1)
        self.sees(written, set(range(103)), r)
        self.sees(w.remove(50), set(range(103)) - {50}, r)

    def test_multiple_readers(self):
        w, *readers = self.opened(4)
        self.sees(w.add(1, 2, 3), {1, 2, 3}, *readers)
        self.sees(w.add(4), {1, 2, 3, 4}, *readers)
        self.sees(w.remove(1), {2, 3, 4}, *readers)

    def test_multiple_writers(self):
        w0, w1 = self.opened(2)
        w0.add(1)
        w1.add(2)
        self.sees(w0.add(3), {1, 2, 3}, w0, w1)

    def test_catchup_multiple_readers(self):
        w = self.open(0)
        w.add(*range(51))
        r1 = self.open(1)
        self.sees(w.add(*range(51, 82)), set(range(82)), r1, self.open(2))

    def test_insert_duplicate(self):
        w, r = self.opened(2)
        first = w.add(7)
        again = w.add(7)
        self.assertEqual((again.version, again.changed), (first.version, False))
        self.sees(again, {7}, r)

    def test_extend_with_duplicates(self):
        w, r = self.opened(2)
        w.add(1, 2, 3)
        self.sees(w.add(2, 3, 4, 5), {1, 2, 3, 4, 5}, r)

    def test_remove_nonexistent(self):
        w, r = self.opened(2)
        w.add(1)
        self.sees(w.remove(99), {1}, r)

    def test_clear_then_rebuild(self):
        w, r = self.opened(2)
        w.add(1, 2)
        w.clear()
        self.sees(w.add(3), {3}, r)

    def test_extend_empty(self):
        w = self.open(0)
        self.assertFalse(w.add().changed)

    def test_subset_check(self):
        w, a, b = self.opened(3)
        written = w.add(1, 2, 3)
        self.sees(written, {1, 2, 3}, a, b)
        self.assertTrue(a.issubset(b) and b.issubset(a))

    def test_many_writers_many_readers(self):
        w0, w1, *readers = self.opened(4)
        w0.add(1, 2, 3)
        w1.add(4, 5)
        w1.add(6)
        self.sees(w0.remove(1), {2, 3, 4, 5, 6}, w0, w1, *readers)

    def test_late_writer_catchup(self):
        w0 = self.open(0)
        first = w0.add(*range(5))
        w1 = self.open(1)
        self.sees(first, set(range(5)), w1)
        self.sees(w1.add(99), set(range(5)) | {99}, w0)

    def test_writer_reads_own_writes(self):
        w = self.open(0, 's')
        w.add('hello')
        self.sees(w.add('world'), {'hello', 'world'}, w)

    def test_remove_all_elements(self):
        w, r = self.opened(2)
        w.add(1, 2)
        self.sees(w.remove(1, 2), set(), r)
        self.sees(w.add(3), {3}, r)

    def test_remove_many(self):
        w, r = self.opened(2)
        w.add(*range(6))
        self.sees(w.remove(0, 1, 99), {2, 3, 4, 5}, r)
        self.assertFalse(w.remove().changed)


if __name__ == '__main__':
    unittest.main(verbosity=2)
