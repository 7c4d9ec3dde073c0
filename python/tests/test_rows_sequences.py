"""mosaik's tests of Vec and PriorityQueue (see rows_bed.py)."""
import unittest

from committee import PATIENCE
import coalition
from coalition import codec
from rows_bed import Rows


class TestVec(Rows):
    shape = coalition.Vec
    types = {'n': (codec.U64, None), 's': (codec.STR, None)}

    def content(self, collection):
        return list(collection)

    def test_smoke_no_catchup(self):
        w, r = self.opened(2)
        w.push_back(10)
        w.push_front(5)
        w.push_back(20, 30, 40)
        self.sees(w.insert(2, 15), [5, 10, 15, 20, 30, 40], w, r)
        self.assertEqual((r[0], r[-1], 15 in list(r), list(r).index(20), len(r)),
                         (5, 40, True, 3, 6))
        self.sees(w.swap(0, 5), [40, 10, 15, 20, 30, 5], r)
        self.sees(w.pop_back(), [40, 10, 15, 20, 30], r)
        self.sees(w.pop_front(), [10, 15, 20, 30], r)
        self.sees(w.remove(1), [10, 20, 30], r)
        self.sees(w.truncate(2), [10, 20], r)
        self.sees(w.clear(), [], r)

    def test_catchup_single_reader(self):
        w = self.open(0)
        w.push_back(5)
        w.push_front(4, 3, 2, 1, 0)
        for i in range(6, 100):
            w.push_back(i)
        written = w.push_back(*range(100, 107))
        r = self.open(1)
        self.sees(written, list(range(107)), r)
        r.wait(w.remove(50).version, PATIENCE)
        self.assertEqual(r[50], 51)

    def test_multiple_readers(self):
        w, *readers = self.opened(4)
        self.sees(w.push_back(1, 2), [1, 2], *readers)
        self.sees(w.push_front(0), [0, 1, 2], *readers)
        self.sees(w.pop_back(), [0, 1], *readers)

    def test_multiple_writers(self):
        w0, w1, r = self.opened(3)
        for i in range(6):
            written = (w0 if i % 2 else w1).push_back(i)
        self.sees(written, [0, 1, 2, 3, 4, 5], w0, w1, r)

    def test_catchup_multiple_readers(self):
        w = self.open(0)
        w.push_back(*range(51))
        r1 = self.open(1)
        self.sees(w.push_back(*range(51, 82)), list(range(82)), r1, self.open(2))

    def test_push_front_back_ordering(self):
        w, r = self.opened(2)
        w.push_back(3)
        w.push_front(2)
        w.push_back(4)
        w.push_front(1)
        self.sees(w.push_back(5), [1, 2, 3, 4, 5], r)

    def test_pop_until_empty(self):
        w, r = self.opened(2)
        w.push_back(1, 2)
        w.pop_back()
        w.pop_front()
        for pop in (w.pop_back, w.pop_front):
            written = pop()
            self.assertFalse(written.changed)
        self.sees(written, [], r)

    def test_swap_variations(self):
        w, r = self.opened(2)
        w.push_back(1, 2, 3, 4)
        self.sees(w.swap(0, 3), [4, 2, 3, 1], r)
        self.sees(w.swap(1, 2), [4, 3, 2, 1], r)
        self.assertFalse(w.swap(2, 2).changed)
        self.assertFalse(w.swap(0, 9).changed)

    def test_insert_at_positions(self):
        w, r = self.opened(2)
        w.insert(0, 2)
        w.insert(0, 1)
        w.insert(2, 4)
        self.sees(w.insert(2, 3), [1, 2, 3, 4], r)
        self.refused('past the end|index', w.insert, 9, 9)
        self.assertEqual(list(r), [1, 2, 3, 4])

    def test_truncate_edge_cases(self):
        w, r = self.opened(2)
        w.push_back(1, 2, 3, 4, 5)
        self.assertFalse(w.truncate(100).changed)
        self.assertFalse(w.truncate(5).changed)
        self.sees(w.truncate(3), [1, 2, 3], r)
        self.sees(w.truncate(0), [], r)

    def test_clear_then_rebuild(self):
        w, r = self.opened(2)
        w.push_back(1, 2)
        w.clear()
        self.sees(w.push_back(3), [3], r)

    def test_extend_empty(self):
        self.assertFalse(self.open(0).push_back().changed)

    def test_remove_out_of_bounds(self):
        w, r = self.opened(2)
        w.push_back(1)
        self.sees(w.remove(5), [1], r)

    def test_many_writers_many_readers(self):
        w0, w1, *readers = self.opened(4)
        w0.push_back(10, 20)
        w1.push_back(30, 40)
        w0.push_back(50)
        w1.push_back(60)
        self.sees(w0.pop_front(), [20, 30, 40, 50, 60], w0, w1, *readers)

    def test_late_writer_catchup(self):
        w0 = self.open(0)
        first = w0.push_back(1, 2)
        w1 = self.open(1)
        self.sees(first, [1, 2], w1)
        self.sees(w1.push_back(3), [1, 2, 3], w0)

    def test_writer_reads_own_writes(self):
        w = self.open(0, 's')
        self.sees(w.push_back('a', 'b'), ['a', 'b'], w)


class TestQueue(Rows):
    shape = coalition.PriorityQueue
    types = {'n': (codec.U64, codec.U64), 's': (codec.STR, codec.STR),
             'two': (codec.U64, codec.U64), 'three': (codec.U64, codec.U64),
             'five': (codec.U64, codec.STR)}
    capacities = {'two': 2, 'three': 3, 'five': 5}

    def content(self, collection):
        return list(collection)

    def extremes(self, q):
        return (q.min()[0], q.max()[0]) if len(q) else None

    def test_smoke_no_catchup(self):
        w, r = self.opened(2)
        self.assertEqual((len(w), w.min(), w.max(), w.get(1)), (0, None, None, None))
        w.insert(10, 1, 100)
        self.sees(w.insert(5, 2, 200), [(5, 2, 200), (10, 1, 100)], r)
        self.sees(w.insert(1, 1, 999), [(1, 1, 999), (5, 2, 200)], r)
        written = w.extend([(7, 3, 300), (3, 4, 400)])
        r.wait(written.version, PATIENCE)
        up = [p for p, _, _ in r]
        self.assertEqual((up, r.priority(3), len(r)), (sorted(up), 7, 4))
        self.assertEqual([p for p, _, _ in reversed(list(r))], sorted(up, reverse=True))
        r.wait(w.remove(3).version, PATIENCE)
        self.assertNotIn(3, r)
        self.sees(w.clear(), [], r)

    def test_catchup_single_reader(self):
        w = self.open(0)
        w.extend([(i * 10, i, i) for i in range(100)])
        written = w.extend([(i * 10, i, i) for i in range(100, 103)])
        r = self.open(1)
        r.wait(written.version, PATIENCE)
        self.assertEqual((len(r), self.extremes(r)), (103, (0, 1020)))
        r.wait(w.remove(50).version, PATIENCE)
        self.assertEqual((len(r), 50 in r), (102, False))

    def test_multiple_readers(self):
        w, *readers = self.opened(4)
        for written, want in ((w.extend([(5, 1, 1), (9, 2, 2)]), (5, 9)), (w.insert(1, 3, 3), (1, 9)),
                              (w.remove(2), (1, 5))):
            for r in readers:
                r.wait(written.version, PATIENCE)
        for r in readers:
            self.assertEqual(self.extremes(r), want)

    def test_multiple_writers(self):
        w0, w1 = self.opened(2)
        w0.insert(1, 1, 1)
        self.sees(w1.insert(2, 2, 2), [(1, 1, 1), (2, 2, 2)], w0, w1)

    def test_catchup_multiple_readers(self):
        w = self.open(0)
        w.extend([(i, i, i) for i in range(51)])
        r1 = self.open(1)
        self.sees(w.extend([(i, i, i) for i in range(51, 82)]), [(i, i, i) for i in range(82)], r1,
                  self.open(2))

    def test_insert_overwrite(self):
        w, r = self.opened(2)
        w.insert(10, 1, 100)
        self.sees(w.insert(99, 1, 999), [(99, 1, 999)], r)
        self.assertEqual(r.min(), r.max())

    def test_update_priority(self):
        w, r = self.opened(2)
        w.extend([(10, 1, 100), (20, 2, 200)])
        self.sees(w.update_priority(1, 30), [(20, 2, 200), (30, 1, 100)], r)
        self.assertFalse(w.update_priority(9, 1).changed)

    def test_update_value(self):
        w, r = self.opened(2)
        w.insert(10, 1, 100)
        self.sees(w.update_value(1, 101), [(10, 1, 101)], r)
        self.assertFalse(w.update_value(9, 1).changed)

    def test_remove_range(self):
        w, r = self.opened(2)
        w.extend([(i * 10, i, i) for i in range(7)])
        self.sees(w.remove_range(end=25), [(i * 10, i, i) for i in range(3, 7)], r)
        self.sees(w.remove_range(start=45), [(30, 3, 3), (40, 4, 4)], r)
        self.sees(w.remove_range(20, 41), [], r)
        w.extend([(1, 1, 1), (2, 2, 2)])
        self.sees(w.remove_range(), [], r)

    def test_remove_nonexistent(self):
        w, r = self.opened(2)
        w.insert(1, 1, 1)
        self.sees(w.remove(9), [(1, 1, 1)], r)

    def test_clear_then_rebuild(self):
        w, r = self.opened(2)
        w.insert(1, 1, 1)
        w.clear()
        self.sees(w.insert(2, 2, 2), [(2, 2, 2)], r)

    def test_extend_empty(self):
        w, r = self.opened(2)
        self.assertFalse(w.extend([]).changed)
        self.sees(w.insert(1, 1, 1), [(1, 1, 1)], r)

    def test_extend_overwrite(self):
        w, r = self.opened(2)
        w.extend([(1, 1, 1), (2, 2, 2)])
        self.sees(w.extend([(5, 1, 10), (3, 3, 3)]), [(2, 2, 2), (3, 3, 3), (5, 1, 10)], r)

    def test_same_priority_bucket(self):
        w, r = self.opened(2)
        written = w.extend([(10, 1, 1), (10, 2, 2), (10, 3, 3), (20, 4, 4)])
        r.wait(written.version, PATIENCE)
        self.assertEqual(r.min(), (10, 1, 1))  # of equal ones the lesser key
        self.sees(w.remove(1), [(10, 2, 2), (10, 3, 3), (20, 4, 4)], r)
        self.sees(w.remove(2, 3), [(20, 4, 4)], r)

    def test_many_writers_many_readers(self):
        w0, w1, *readers = self.opened(4)
        w0.extend([(1, 1, 1), (2, 2, 2), (3, 3, 3)])
        w1.extend([(4, 4, 4), (5, 5, 5), (6, 6, 6)])
        self.sees(w0.remove(1), [(i, i, i) for i in range(2, 7)], w0, w1, *readers)

    def test_late_writer_catchup(self):
        w0 = self.open(0)
        first = w0.insert(1, 1, 1)
        w1 = self.open(1)
        self.sees(first, [(1, 1, 1)], w1)
        self.sees(w1.insert(2, 2, 2), [(1, 1, 1), (2, 2, 2)], w0)

    def test_writer_reads_own_writes(self):
        w = self.open(0, 's')
        self.sees(w.insert(5, 'k', 'v'), [(5, 'k', 'v')], w)
        self.assertEqual(w.get('k'), 'v')

    def test_remove_all_entries(self):
        w, r = self.opened(2)
        w.extend([(1, 1, 1), (2, 2, 2)])
        self.sees(w.remove(1, 2), [], r)
        self.assertEqual((r.min(), r.max()), (None, None))
        self.sees(w.insert(3, 3, 3), [(3, 3, 3)], r)

    def test_remove_keys(self):
        w, r = self.opened(2)
        w.extend([(i, i, i) for i in range(5)])
        self.sees(w.remove(0, 1, 99), [(i, i, i) for i in range(2, 5)], r)
        self.assertFalse(w.remove().changed)

    def test_remove_range_empty(self):
        self.assertFalse(self.open(0).remove_range().changed)

    def test_iter_ordering_after_mutations(self):
        w, r = self.opened(2)
        w.extend([(10, 1, 1), (20, 2, 2), (30, 3, 3), (40, 4, 4)])
        w.remove(2)
        self.sees(w.update_priority(4, 5), [(5, 4, 4), (10, 1, 1), (30, 3, 3)], r)

    def test_compare_exchange_value_success(self):
        w = self.open(0)
        w.insert(5, 1, 100)
        self.sees(w.compare_exchange(1, 100, 200), [(5, 1, 200)], w)

    def test_compare_exchange_value_remove(self):
        w = self.open(0)
        w.insert(5, 1, 100)
        self.sees(w.compare_exchange(1, 100, None), [], w)

    def test_compare_exchange_value_mismatch(self):
        w = self.open(0)
        last = w.insert(5, 1, 100)
        self.refused('', w.compare_exchange, 1, 9, 200)
        self.refused('', w.compare_exchange, 1, 9, None)
        self.sees(last, [(5, 1, 100)], w)

    def test_compare_exchange_value_missing_key(self):
        w = self.open(0)
        self.refused('', w.compare_exchange, 1, 9, 10)
        self.assertEqual(len(w), 0)

    def test_compare_exchange_value_replicates_to_readers(self):
        w, *readers = self.opened(3)
        w.insert(5, 1, 100)
        self.sees(w.compare_exchange(1, 100, 200), [(5, 1, 200)], *readers)

    def test_compare_exchange_value_chained(self):
        w = self.open(0)
        w.insert(5, 1, 100)
        w.compare_exchange(1, 100, 200)
        self.sees(w.compare_exchange(1, 200, 300), [(5, 1, 300)], w)
        self.sees(w.compare_exchange(1, 300, None), [], w)

    def test_compare_exchange_value_preserves_priority(self):
        w = self.open(0)
        w.extend([(1, 1, 1), (2, 2, 2), (3, 3, 3)])
        self.sees(w.compare_exchange(2, 2, 9), [(1, 1, 1), (2, 2, 9), (3, 3, 3)], w)

    def test_compare_exchange_value_mixed_with_mutations(self):
        w, r = self.opened(2)
        w.insert(5, 1, 1)
        w.update_value(1, 2)
        w.compare_exchange(1, 2, 3)
        w.update_priority(1, 7)
        w.compare_exchange(1, 3, 4)
        w.remove(1)
        self.sees(w.insert(9, 1, 5), [(9, 1, 5)], r)

    def test_compare_exchange_value_catchup(self):
        w = self.open(0)
        w.insert(5, 1, 1)
        self.sees(w.compare_exchange(1, 1, 2), [(5, 1, 2)], self.open(1))

    def test_compare_exchange_value_remove_affects_minmax(self):
        w, r = self.opened(2)
        w.extend([(1, 1, 1), (2, 2, 2), (3, 3, 3)])
        r.wait(w.compare_exchange(1, 1, None).version, PATIENCE)
        self.assertEqual(self.extremes(r), (2, 3))
        r.wait(w.compare_exchange(3, 3, None).version, PATIENCE)
        self.assertEqual(self.extremes(r), (2, 2))

    def test_bounded_evicts_lowest_priority(self):
        w, r = self.opened(2, 'three')
        w.extend([(10, 1, 1), (20, 2, 2), (30, 3, 3)])
        self.sees(w.insert(40, 4, 4), [(20, 2, 2), (30, 3, 3), (40, 4, 4)], r)

    def test_bounded_insert_lower_than_all(self):
        w, r = self.opened(2, 'two')
        w.extend([(10, 1, 1), (20, 2, 2)])
        self.sees(w.insert(5, 3, 3), [(10, 1, 1), (20, 2, 2)], r)

    def test_bounded_extend_evicts_multiple(self):
        w, r = self.opened(2, 'three')
        written = w.extend([(i * 10, i, i) for i in range(1, 6)])
        self.sees(written, [(30, 3, 3), (40, 4, 4), (50, 5, 5)], r)

    def test_bounded_update_priority_no_eviction(self):
        w, r = self.opened(2, 'two')
        w.extend([(10, 1, 1), (20, 2, 2)])
        self.sees(w.update_priority(1, 30), [(20, 2, 2), (30, 1, 1)], r)

    def test_bounded_upsert_no_eviction(self):
        w, r = self.opened(2, 'two')
        w.extend([(10, 1, 1), (20, 2, 2)])
        self.sees(w.insert(15, 1, 9), [(15, 1, 9), (20, 2, 2)], r)

    def test_bounded_collection_macro(self):
        w, r = self.opened(2, 'five')
        for i in range(6):
            written = w.insert(i, f'k{i}', i)
        self.sees(written, [(i, f'k{i}', i) for i in range(1, 6)], r)


if __name__ == '__main__':
    unittest.main(verbosity=2)
