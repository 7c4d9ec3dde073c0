"""mosaik's tests of Cell and Once (see rows_bed.py)."""
import threading
import unittest

from committee import NEVER, PATIENCE
import coalition
from coalition import codec
from rows_bed import Rows


class TestCell(Rows):
    shape = coalition.Cell
    types = {'n': (codec.U64, None), 's': (codec.STR, None)}

    def content(self, collection):
        return collection.get()

    def test_smoke_no_catchup(self):
        w, r = self.opened(2)
        self.assertEqual((w.get(), len(w)), (None, 0))
        for value in (42, 99, 123):
            self.sees(w.write(value), value, r)
        self.sees(w.clear(), None, r, w)

    def test_catchup_single_reader(self):
        w = self.open(0)
        for i in range(100):
            w.write(i)
        last = w.write(999)
        r = self.open(1)
        self.sees(last, 999, r)
        self.sees(w.write(1000), 1000, r)

    def test_multiple_readers(self):
        w, *readers = self.opened(4)
        self.sees(w.write(42), 42, *readers)
        self.sees(w.write(100), 100, *readers)
        self.sees(w.clear(), None, *readers)

    def test_multiple_writers(self):
        w0, w1, r = self.opened(3)
        w0.write(10)
        w1.write(20)
        self.sees(w0.write(30), 30, w0, w1, r)

    def test_catchup_multiple_readers(self):
        w = self.open(0)
        for i in range(50):
            w.write(i)
        r1 = self.open(1)
        for i in range(50):
            w.write(i)
        last = w.write(1000)
        self.sees(last, 1000, r1, self.open(2))

    def test_overwrite_keeps_latest(self):
        w, r = self.opened(2)
        for value in (1, 2, 3):
            self.sees(w.write(value), value, r)
            self.assertEqual(len(r), 1)

    def test_clear_then_write(self):
        w, r = self.opened(2)
        self.sees(w.write(42), 42, r)
        self.sees(w.clear(), None, r)
        self.sees(w.write(100), 100, r)

    def test_clear_empty(self):
        w, r = self.opened(2)
        self.assertFalse(w.clear().changed)
        self.sees(w.write(1), 1, r)

    def test_many_writers_many_readers(self):
        w0, w1, *readers = self.opened(4)
        self.sees(w0.write(10), 10, w1, *readers)
        self.sees(w1.write(20), 20, w0, *readers)
        self.sees(w0.clear(), None, w1, *readers)
        self.sees(w1.write(30), 30, w0, w1, *readers)

    def test_late_writer_catchup(self):
        w0 = self.open(0)
        first = w0.write(42)
        w1 = self.open(1)
        self.sees(first, 42, w1)
        self.sees(w1.write(99), 99, w0)

    def test_writer_reads_own_writes(self):
        w = self.open(0, 's')
        for value in ('hello', 'world'):
            self.sees(w.write(value), value, w)

    def test_compare_exchange_success(self):
        w = self.open(0)
        w.write(42)
        self.sees(w.compare_exchange(42, 99), 99, w)

    def test_compare_exchange_from_none(self):
        w = self.open(0)
        self.sees(w.compare_exchange(None, 10), 10, w)

    def test_compare_exchange_to_none(self):
        w = self.open(0)
        w.write(42)
        self.sees(w.compare_exchange(42, None), None, w)

    def test_compare_exchange_mismatch_no_change(self):
        w = self.open(0)
        last = w.write(42)
        self.refused('another value', w.compare_exchange, 100, 1)
        self.refused('another value|is there', w.compare_exchange, None, 1)
        self.sees(last, 42, w)

    def test_compare_exchange_mismatch_on_empty(self):
        w = self.open(0)
        self.refused('', w.compare_exchange, 42, 1)
        self.assertIsNone(w.get())

    def test_compare_exchange_replicates_to_readers(self):
        w, *readers = self.opened(3)
        w.write(1)
        self.sees(w.compare_exchange(1, 2), 2, *readers)

    def test_compare_exchange_chained(self):
        w = self.open(0)
        for old, new in ((None, 1), (1, 2), (2, 3), (3, None)):
            self.sees(w.compare_exchange(old, new), new, w)

    def test_compare_exchange_mixed_with_write_clear(self):
        w, r = self.opened(2)
        w.write(1)
        self.sees(w.compare_exchange(1, 2), 2, r)
        self.sees(w.clear(), None, r)
        self.sees(w.compare_exchange(None, 3), 3, r)
        self.sees(w.write(4), 4, r)

    def test_compare_exchange_none_to_none(self):
        w = self.open(0)
        self.assertFalse(w.compare_exchange(None, None).changed)

    def test_compare_exchange_catchup(self):
        w = self.open(0)
        w.write(1)
        w.compare_exchange(1, 2)
        self.sees(w.compare_exchange(2, 3), 3, self.open(1))

    def test_write_clear_cycle(self):
        w, r = self.opened(2)
        for i in range(10):
            w.write(i)
            w.clear()
        self.sees(w.write(999), 999, r)


class TestOnce(Rows):
    shape = coalition.Once
    types = {name: (codec.STR if name == 'own' else codec.U64, None)
             for name in ('smoke', 'late', 'readers', 'writers', 'own', 'awaited', 'latewriter')}

    def content(self, collection):
        return collection.get()

    def test_smoke(self):
        w, r = self.opened(2, 'smoke')
        self.assertIsNone(w.get())
        self.sees(w.write(42), 42, r)
        for value in (99, 123):
            written = w.write(value)
            self.assertFalse(written.changed)
            self.sees(written, 42, w, r)

    def test_catchup_single_reader(self):
        w = self.open(0, 'late')
        for i in range(52):
            written = w.write(999 + i)
        self.sees(written, 999, self.open(1, 'late'))

    def test_multiple_readers(self):
        w, *readers = self.opened(4, 'readers')
        self.sees(w.write(42), 42, *readers)
        self.sees(w.write(43), 42, *readers)

    def test_multiple_writers(self):
        w0, w1 = self.opened(2, 'writers')
        w0.write(10)
        w1.write(20)
        self.sees(w0.write(30), 10, w0, w1)

    def test_writer_reads_own_write(self):
        w = self.open(0, 'own')
        self.sees(w.write('hello'), 'hello', w)
        self.sees(w.write('world'), 'hello', w)

    def test_await_value(self):
        w = self.open(0, 'awaited')
        got, began = [], threading.Event()

        def blocked():
            with coalition.Agent() as agent:
                reader = coalition.Once(self.committee.bind(agent), self.surface('awaited'))
                reader.wait(0, PATIENCE)
                began.set()
                got.append(reader.await_value(PATIENCE))
                got.append(reader.await_value(NEVER))  # the value is there, so this does not wait

        thread = threading.Thread(target=blocked, daemon=True)
        thread.start()
        self.assertTrue(began.wait(PATIENCE))
        self.assertEqual(got, [])
        w.write(42)
        thread.join(PATIENCE)
        self.assertEqual(got, [42, 42])

    def test_late_writer_catchup(self):
        w0 = self.open(0, 'latewriter')
        first = w0.write(42)
        w1 = self.open(1, 'latewriter')
        self.sees(first, 42, w1)
        self.sees(w1.write(99), 42, w0, w1)


if __name__ == '__main__':
    unittest.main(verbosity=2)
