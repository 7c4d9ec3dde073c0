"""mosaik's tests of snapshot synchronisation (see rows_bed.py)."""
import unittest

from committee import PATIENCE
import coalition
from coalition import codec
from rows_bed import Rows


class Sync(Rows):
    """The rows of snapshot synchronisation, the same for each shape that holds many."""

    def put(self, w, numbers):
        """As one write; what the numbers become is a matter of the shape."""
        raise NotImplementedError

    def fill(self, w, numbers, part=1000):
        numbers = list(numbers)
        for i in range(0, len(numbers), part):
            written = self.put(w, numbers[i:i + part])
        return written

    def want(self, numbers):
        raise NotImplementedError

    def test_frozen(self):
        for n in (1, 100, 1000, 10000):
            w, first = self.opened(2)
            w.clear()
            written = self.fill(w, range(n))
            self.sees(written, self.want(range(n)), first, self.open(2))

    def test_writes_during_sync(self):
        w = self.open(0)
        self.fill(w, range(2000))
        newcomer = self.shape(self.bonds[1], self.surface('n'))
        self.addCleanup(newcomer.close)
        for i in range(20):
            written = self.put(w, range(2000 + i * 50, 2050 + i * 50))
        self.sees(written, self.want(range(3000)), newcomer)

    def test_empty(self):
        self.assertEqual(len(self.open(1)), 0)

    def test_single_entry(self):
        written = self.put(self.open(0), [7])
        self.sees(written, self.want([7]), self.open(1))

    def test_reader_before_writer(self):
        r = self.open(1)
        self.sees(self.fill(self.open(0), range(100)), self.want(range(100)), r)

    def test_extreme_batch_sizes(self):
        """Of writes: one of all, and one each; there is no batch size of a snapshot to choose."""
        w = self.open(0)
        for n, part in ((10, 1), (100, 1), (1000, 1000)):
            w.clear()
            self.sees(self.fill(w, range(n), part), self.want(range(n)), self.open(1))

    def test_many_readers(self):
        written = self.fill(self.open(0), range(1000))
        agents = [coalition.Agent() for _ in range(5)]
        for agent in agents:
            self.addCleanup(agent.close)
        readers = [self.shape(self.committee.bind(a), self.surface('n')) for a in agents]
        self.sees(written, self.want(range(1000)), *readers)

    def test_incremental_after_convergence(self):
        w = self.open(0)
        r = self.open(1)
        self.sees(self.fill(w, range(500)), self.want(range(500)), r)
        self.sees(self.fill(w, range(500, 1000), 50), self.want(range(1000)), r)

    def test_concurrent_reads_during_sync(self):
        written = self.fill(self.open(0), range(10000))
        newcomer = self.shape(self.bonds[1], self.surface('n'))
        self.addCleanup(newcomer.close)
        polls = 0
        while not newcomer.online:
            self.assertEqual(len(newcomer), 0)
            newcomer.agent.run(0.001)
            polls += 1
        self.assertGreater(polls, 0)
        self.assertEqual((len(newcomer) > 0, len(newcomer) % 1000), (True, 0), 'a whole version')
        self.sees(written, self.want(range(10000)), newcomer)

    def test_extend_during_snapshot_sync(self):
        w = self.open(0)
        self.fill(w, range(1000))
        newcomer = self.shape(self.bonds[1], self.surface('n'))
        self.addCleanup(newcomer.close)
        self.sees(self.put(w, range(1000, 1500)), self.want(range(1500)), newcomer)

    def test_clear_and_repopulate(self):
        w = self.open(0)
        self.fill(w, range(500))
        w.clear()
        self.sees(self.fill(w, range(1000, 1200)), self.want(range(1000, 1200)), self.open(1))

    def test_large_values(self):
        written = None
        w = self.open(0, 'large')
        for i in range(100):
            written = self.put_large(w, i)
        r = self.open(1, 'large')
        r.wait(written.version, PATIENCE)
        self.assertEqual(len(r), 100)
        self.assertEqual(self.content(r), self.content_after(w, written))

    def content_after(self, w, written):
        w.wait(written.version, PATIENCE)
        return self.content(w)

    def test_recreate_reader(self):
        w, r = self.opened(2)
        self.sees(self.fill(w, range(100)), self.want(range(100)), r)
        r.close()
        written = self.fill(w, range(100, 200))
        self.sees(written, self.want(range(200)), self.open(1))

    def test_mixed_mutations(self):
        w = self.open(0)
        self.fill(w, range(100))
        written = self.mix(w)
        late = self.open(1)
        late.wait(written.version, PATIENCE)
        self.assertEqual(self.content(late), self.content_after(w, written))


LARGE = 'x' * 10240


class TestSyncMap(Sync):
    shape = coalition.Map
    types = {'n': (codec.U64, codec.U64), 'large': (codec.STR, codec.U64),
             's': (codec.STR, codec.STR)}

    def content(self, collection):
        return dict(collection.items())

    def put(self, w, numbers):
        return w.extend({i: i * 7 for i in numbers})

    def want(self, numbers):
        return {i: i * 7 for i in numbers}

    def put_large(self, w, i):
        return w.insert(i, LARGE + str(i))

    def mix(self, w):
        w.remove(*range(0, 100, 3))
        w.insert(200, 1)
        return w.insert(1, 999)

    def test_overwrite_keys(self):
        w = self.open(0)
        self.fill(w, range(100))
        self.sees(w.extend({i: 1 for i in range(100)}), {i: 1 for i in range(100)}, self.open(1))

    def test_extend_with_overlapping_keys(self):
        w = self.open(0)
        w.extend({i: 1 for i in range(100)})
        written = w.extend({i: 2 for i in range(50, 150)})
        self.sees(written, {i: 1 if i < 50 else 2 for i in range(150)}, self.open(1))

    def test_remove_nonexistent_keys(self):
        w = self.open(0)
        self.fill(w, range(10))
        self.sees(w.remove(99, 98), self.want(range(10)), self.open(1))

    def test_string_keys(self):
        w = self.open(0, 's')
        want = {f'key {i}' * (i % 5 + 1): f'v{i}' for i in range(100)}
        self.sees(w.extend(want), want, self.open(1, 's'))


class TestSyncSet(Sync):
    shape = coalition.Set
    types = {'n': (codec.U64, None), 'large': (codec.STR, None), 's': (codec.STR, None)}

    def content(self, collection):
        return set(collection)

    def put(self, w, numbers):
        return w.add(*numbers)

    def want(self, numbers):
        return set(numbers)

    def put_large(self, w, i):
        return w.add(LARGE + str(i))

    def mix(self, w):
        w.remove(*range(0, 100, 3))
        return w.add(1, 2, 200)

    def test_remove_nonexistent_values(self):
        w = self.open(0)
        self.fill(w, range(10))
        self.sees(w.remove(99, 98), set(range(10)), self.open(1))

    def test_insert_duplicates(self):
        w = self.open(0)
        for _ in range(3):
            written = w.add(*range(10))
        self.sees(written, set(range(10)), self.open(1))

    def test_string_elements(self):
        w = self.open(0, 's')
        want = {f'element {i}' * (i % 5 + 1) for i in range(100)}
        self.sees(w.add(*want), want, self.open(1, 's'))


class TestSyncVec(Sync):
    shape = coalition.Vec
    types = {'n': (codec.U64, None), 'large': (codec.STR, None)}

    def content(self, collection):
        return list(collection)

    def put(self, w, numbers):
        return w.push_back(*numbers)

    def want(self, numbers):
        return list(numbers)

    def put_large(self, w, i):
        return w.push_back(LARGE + str(i))

    def mix(self, w):
        w.remove(50)
        w.insert(3, 999)
        w.push_front(5)
        w.swap(1, 90)
        w.pop_back()
        return w.set(10, 77)


class TestSyncQueue(Sync):
    shape = coalition.PriorityQueue
    types = {'n': (codec.U64, codec.U64), 'large': (codec.STR, codec.U64)}

    def content(self, collection):
        return list(collection)

    def put(self, w, numbers):
        return w.extend([(i, i, i) for i in numbers])

    def want(self, numbers):
        return [(i, i, i) for i in numbers]

    def put_large(self, w, i):
        return w.insert(i, i, LARGE + str(i))

    def mix(self, w):
        w.remove(*range(0, 100, 3))
        w.update_priority(1, 1000)
        return w.update_value(2, 999)

    def test_overwrite_keys(self):
        w = self.open(0)
        self.fill(w, range(100))
        written = w.extend([(i + 1, i, 5) for i in range(100)])
        self.sees(written, [(i + 1, i, 5) for i in range(100)], self.open(1))

    def test_remove_range_sync(self):
        w = self.open(0)
        self.fill(w, range(100))
        written = w.remove_range(20, 50)
        r = self.open(1)
        r.wait(written.version, PATIENCE)
        self.assertEqual(len(r), 70)

    def test_min_max_after_sync(self):
        w = self.open(0)
        written = w.extend([(1, 4, 40), (500, 2, 20), (999, 3, 30)])
        r = self.open(1)
        r.wait(written.version, PATIENCE)
        self.assertEqual((r.min(), r.max()), ((1, 4, 40), (999, 3, 30)))


del Sync  # a base, not a test

if __name__ == '__main__':
    unittest.main(verbosity=2)
