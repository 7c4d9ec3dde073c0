"""When open collections stand still and when they follow, their snapshots, and reading them in an outage."""
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

import coalition
from clients_bed import ENVIRONMENT, OnCommittee
from committee import PATIENCE, until

MORE = ''.join(f'[[surface]]\nkind = "{kind}"\nname = "{kind}"\nlayout = "str"\n' for kind in ('vec', 'once'))
SHAPES = 'notes', 'sorted', 'names', 'lead', 'next', 'vec'
PAUSE = 3.5  # after which a copy must ask its member again; its length is what is tested


def content(c):
    """Of a collection or its snapshot."""
    if hasattr(c, 'items'):
        return {key: c[key] for key in list(c)}
    return sorted(c) if hasattr(c, '__iter__') else c.get()


class Copies(OnCommittee):
    heading = OnCommittee.heading + MORE
    count = 0

    def setUp(self):
        super().setUp()
        self.agent, self.theirs = self.bond.agent, self.open_all()
        self.change()
        self.ours = {name: self.open(name) for name in SHAPES}

    def open_all(self):
        bond = self.enterContext(coalition.Agent()).bind_file('work.toml')
        return {name: bond.open(name, PATIENCE) for name in SHAPES}

    def change(self):
        """Another agent replaces the content of each collection. Returns once a new reader has all that."""
        Copies.count += 1
        text, c = f'change {self.count}', self.theirs
        for name in SHAPES:
            c[name].clear()
        c['notes'].extend({text: text, 'same': text})
        c['sorted'].insert(text, text)
        c['names'].add(text)
        c['lead'].write(self.count)
        c['next'].insert(self.count, 1, text)
        c['vec'].push_back(text)
        until(lambda witness=self.open_all(): self.read(witness) == self.read(c), 'a new reader')

    def read(self, collections=None):
        return {name: content(c) for name, c in (collections or self.ours).items()}

    def is_new(self):
        return self.read() == self.read(self.theirs)

    def check_still(self, meanwhile=lambda: None):
        before, versions = self.read(), [c.version for c in self.ours.values()]
        self.change()
        meanwhile()
        self.assertTrue(all(c.online for c in self.ours.values()))
        self.assertEqual((self.read(), [c.version for c in self.ours.values()]), (before, versions))

    def run_until_new(self):
        until(self.is_new, 'the changes', turn=lambda: self.agent.run(0.05))

    def test_every_shape_stands_still_between_calls_after_run(self):
        self.agent.run(0.05)
        self.check_still(lambda: time.sleep(PAUSE))
        self.run_until_new()
        self.ours['names'].add('own')
        self.check_still()

    def test_they_stand_still_between_calls_of_poll(self):
        self.agent.poll()
        self.check_still(lambda: time.sleep(PAUSE))
        until(self.is_new, 'the changes', turn=self.agent.poll)

    def test_after_a_pause_reading_one_copy_does_not_move_another(self):
        self.agent.run(0.05)
        time.sleep(PAUSE)
        self.agent.run(0.001)
        before = content(self.ours['notes'])
        self.change()
        self.read()
        self.assertEqual(content(self.ours['notes']), before)

    def test_other_threads_reads_do_not_move_them(self):
        self.agent.run(0.05)
        with ThreadPoolExecutor(2) as pool:
            self.check_still(lambda: list(pool.map(lambda _: self.read(), range(20))))

    def test_they_follow_again_in_a_program_that_only_reads(self):
        self.agent.run(0.05)
        self.change()
        until(self.is_new, 'the hold to end')
        began = time.monotonic()
        self.change()
        until(self.is_new, 'the next change', seconds=max(5, 2 * (time.monotonic() - began)))
        self.ours['names'].add('own')
        self.check_still()

    def test_a_lease_is_renewed_after_run(self):
        self.agent.run(0.05)
        with coalition.Lease(self.bond, ttl=3, timeout=PATIENCE) as lease:
            self.ours['notes'].insert('leased', 'yes', lease=lease)
            time.sleep(2 * 3)
            self.assertEqual(self.theirs['notes'].get('leased'), 'yes')

    def test_a_snapshot_keeps_its_version(self):
        before = self.read()
        snapshots = {name: c.snapshot() for name, c in self.ours.items()}
        self.assertEqual([s.version for s in snapshots.values()], [c.version for c in self.ours.values()])
        some, text = self.ours['notes'].snapshot(['same', 'absent']), before['notes']['same']
        self.assertRaises(TypeError, self.ours['notes'].snapshot, 'same')
        self.assertRaises(ValueError, some.get, 'other')
        self.change()
        until(self.is_new, 'the changes')
        self.agent.close()
        self.assertEqual(self.read(snapshots), before)
        self.assertEqual((dict(some.items()), list(some.values()), some.get('absent')), ({'same': text}, [text], None))
        self.assertEqual((snapshots['names'] & {text, 'x'}, snapshots['vec'][-1]), ({text}, text))
        queue = snapshots['next']
        self.assertEqual((queue.min(), queue.at(-1), queue.get(1), 2 in queue), (before['next'][0], queue.max(), text, False))
        self.assertEqual(queue.priority(1), before['lead'])
        with self.assertRaises(TypeError):
            snapshots['notes']['same'] = 'x'
        self.assertEqual(self.theirs['notes'].bond.open('once', PATIENCE).snapshot().get('none'), 'none')

    def test_snapshots_are_whole_while_another_thread_runs_the_loop(self):
        def write():
            for n in range(40):
                self.ours['notes'].extend({'a': str(n), 'b': str(n)})
        with ThreadPoolExecutor(1) as pool:
            writing = pool.submit(write)
            while not writing.done():
                seen = self.ours['notes'].snapshot(['a', *map(str, range(200)), 'b'])
                self.assertEqual(seen.get('a'), seen.get('b'))
            writing.result()

    def test_the_environment_allows_stale_reads(self):
        text = ("notes.timeout = 0.3; print('ready'); input()\n"
                "while notes.online: agent.run(0.05)\n"
                "print(notes['same'])")
        strict = self.program(text)
        with mock.patch.dict(ENVIRONMENT, COALITION_ALLOW_STALE='1'):
            lenient = self.program(text)
        self.assertEqual([p.stdout.readline() for p in (strict, lenient)], ['ready\n'] * 2)
        value = self.ours['notes']['same']
        self.stop()
        self.addCleanup(self.start)
        self.assertIn('Stale', strict.communicate('\n', PATIENCE)[0])
        self.assertEqual(lenient.communicate('\n', PATIENCE)[0], value + '\n')


if __name__ == '__main__':
    unittest.main(verbosity=2)
