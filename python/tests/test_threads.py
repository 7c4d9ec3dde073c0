"""Threads, signals, garbage collection, exit and fork() with a shared agent.

To test an installed package instead of the checkout's, run this file with the Python that has it:

    COALITION=VENV/bin/coalition VENV/bin/python python/tests/test_threads.py
"""
import gc
import os
import signal
import sys
import tempfile
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import coalition
from clients_bed import ENVIRONMENT, Caller, OnCommittee
from committee import NEVER, PATIENCE, until
import program  # noqa: I001 (committee.py has put it on the path)

THREADS = 16
BIRDS = f'''#!{sys.executable}
from coalition.organism import Map, Organism, command, query, u64

class Birds(Organism):
    counts: Map[str, u64]

    @command
    def add(self, name: str) -> str:
        self.counts[name] = self.counts.get(name, 0) + 1
        return f'{{name}} {{self.counts[name]}}'

    @query
    def total(self, name: str) -> str:
        return f'{{name}} {{self.counts[name]}}'

if __name__ == '__main__':
    Birds.main()
'''


def in_threads(work, n=THREADS):
    with ThreadPoolExecutor(n) as pool:
        return list(pool.map(work, range(n)))


def background_threads():
    return [thread for thread in threading.enumerate() if thread.name == 'coalition agent']


class Calls(unittest.TestCase):
    def setUp(self):
        self.addCleanup(os.chdir, os.getcwd())
        os.chdir(self.enterContext(tempfile.TemporaryDirectory()))
        with open('birds.py', 'w', opener=lambda path, flags: os.open(path, flags, 0o700)) as file:
            file.write(BIRDS)
        with open('birds.toml', 'w') as file:
            file.write('schema_version = 1\nkind = "organism"\nname = "birds"\nacl = []\ntrust = "majority"\n'
                       '[content]\ntype = "birds"\n')
        self.addCleanup(program.use_program, program.PROGRAM)
        program.use_program(os.path.abspath('birds.py'))
        self.enterContext(program.Up('.', 'birds.toml', name='run', env=ENVIRONMENT))
        ran = program.run('handshake', 'run', '-o', 'site', env=ENVIRONMENT)
        self.assertEqual(ran.status, 0, ran)

    def test_sixteen_threads_make_10000_calls_on_one_bond(self):
        bond = self.enterContext(coalition.Agent()).bind_file('site', 'birds')

        def work(n):
            name, count = 'w' * n + 'ren', 0
            for i in range(10000 // THREADS):
                count += i % 5 == 0
                self.assertEqual(bond.call('total' if i % 5 else 'add', name=name, timeout=PATIENCE), f'{name} {count}')
            return name, count
        self.assertEqual(dict(in_threads(work)), dict(bond.open('counts', PATIENCE).items()))


class Sharing(OnCommittee):
    def setUp(self):
        super().setUp()
        self.agent = self.bond.agent
        self.pool = self.enterContext(ThreadPoolExecutor(THREADS))
        self.addCleanup(self.agent.close)  # which ends the pool's calls

    def waiting(self, *calls):
        """Their futures, once all of them are in C."""
        futures = [self.pool.submit(call) for call in calls]
        until(lambda: len(self.agent._guard.calls) >= len(calls), 'the calls to wait')
        return futures

    def use_everything(self, bond, key, copy):
        caller = Caller(bond, key, copy)
        for write in Caller.WRITES:
            for name in write, *Caller.READS:
                getattr(caller, name)()

    def test_every_kind_of_call_on_several_agents(self):
        bonds = [self.bond, self.enterContext(coalition.Agent()).bind_file('work.toml')]
        copies = [bond.open('sorted', PATIENCE) for bond in bonds]
        in_threads(lambda n: self.use_everything(bonds[n % 2], f'kinds {n}.', copies[n % 2]), 8)

    def test_threads_that_wait_hold_up_nobody(self):
        notes, watch = self.open('notes'), coalition.Watch(self.bond, 'notes', 'overlap', timeout=PATIENCE)
        feed = coalition.Feed(self.bond, self.bond.surface('events'))
        change, item, version = self.waiting(lambda: watch.next(NEVER), lambda: feed.next(NEVER),
                                             lambda: notes.wait(notes.version + 1, NEVER))
        began = time.monotonic()
        for _ in range(500):
            self.assertNotIn('overlap', notes)
        self.assertLess(time.monotonic() - began, 500 * 0.2 / 10)  # a wait under the lock would take 0.2 s each time
        self.assertFalse(change.done() or item.done() or version.done())
        notes['overlap'] = 'yes'
        coalition.append(self.bond, feed.surface, {'n': 7}, timeout=PATIENCE)
        self.assertEqual((change.result(PATIENCE).value, item.result(PATIENCE).value), ('yes', {'n': 7}))
        version.result(PATIENCE)

    def test_threads_take_each_change_of_one_watch_once(self):
        watch = coalition.Watch(self.bond, 'notes', prefix='share ', timeout=PATIENCE)
        takers = self.waiting(*[lambda: watch.next(NEVER).key] * 8)
        self.open('notes').extend({f'share {n}': '' for n in range(8)})
        self.assertEqual(sorted(taker.result(PATIENCE) for taker in takers), [f'share {n}' for n in range(8)])

    def test_a_lock_excludes_the_threads_of_one_agent(self):
        notes, inside = self.open('notes'), threading.Lock()

        def work(_):
            with coalition.Lock(notes, 'lock', timeout=4 * PATIENCE):
                self.assertTrue(inside.acquire(blocking=False))
                coalition.lookup(self.bond, 'notes', 'lock', timeout=PATIENCE)
                inside.release()
        in_threads(work, 4)

    def test_closing_ends_the_calls_of_other_threads(self):
        notes, watch = self.open('notes'), coalition.Watch(self.bond, 'notes', 'never', timeout=PATIENCE)
        notes['closing'], notes.timeout = 'a', NEVER
        self.addCleanup(self.signal_members, signal.SIGCONT)
        self.signal_members(signal.SIGSTOP)
        watching, writing, looking, running = self.waiting(
            lambda: watch.next(NEVER), lambda: notes.insert('closing', 'b'),
            lambda: coalition.lookup(self.bond, 'notes', 'closing', timeout=NEVER), lambda: self.agent.run(NEVER))
        watch.close()
        self.assertRaisesRegex(ValueError, 'closed', watching.result, PATIENCE)
        self.assertFalse(writing.done())
        in_threads(lambda n: (self.agent if n % 2 else self.bond).close(), 4)
        self.assertRaisesRegex(coalition.Closed, 'may still be committed', writing.result, PATIENCE)
        self.assertRaises(coalition.Closed, looking.result, PATIENCE)
        self.assertRaisesRegex(ValueError, 'closed', running.result, PATIENCE)

    def test_closing_in_the_middle_of_busy_threads(self):
        def work(bond, copy, n):
            with self.assertRaises((ValueError, coalition.Closed)):
                while True:
                    self.use_everything(bond, f'busy {n}.', copy)
        for turn in range(5):
            agent = coalition.Agent()
            bond = agent.bind_file('work.toml')
            copy = bond.open('sorted', PATIENCE)
            version = copy.version
            workers = [self.pool.submit(work, bond, copy, f'{turn} {n}') for n in range(4)]
            copy.wait(version + 1 + 2 * turn, PATIENCE)
            agent.close()
            for worker in workers:
                worker.result(PATIENCE)

    def test_a_dropped_agent_is_collected_on_another_thread(self):
        class Owner:
            def __init__(self, part):
                self.part, self.cycle = part, self

            def __del__(self):
                self.part.close()
        until(lambda: not background_threads(), 'earlier threads to end')
        coalition.Agent().bind_file('work.toml').open('notes', PATIENCE)
        owner = Owner(self.open('notes'))
        notes = owner.part
        waits, = self.waiting(lambda: notes.wait(2**60, NEVER))
        del owner
        self.pool.submit(gc.collect).result(PATIENCE)
        self.assertRaises(ValueError, waits.result, PATIENCE)
        until(lambda: gc.collect() >= 0 and not background_threads(), 'the background threads to end')

    def test_polling_and_filters_keep_the_loop_to_the_program(self):
        until(lambda: not background_threads(), 'earlier threads to end')
        self.open('notes')
        self.assertEqual(len(background_threads()), 1)
        with coalition.when.appended(self.open('events'), lambda item: False):
            until(lambda: not background_threads(), 'a filter to end the thread')
        self.assertEqual(len(background_threads()), 1)
        self.agent.poll()
        until(lambda: not background_threads(), 'poll() to end the thread')

    def test_an_idle_agent_sleeps(self):
        used, = self.output_of('began = time.process_time(); time.sleep(2); print(time.process_time() - began)')
        self.assertLess(float(used), 0.1)

    def test_ctrl_c_ends_a_write_while_other_threads_wait(self):
        client = self.program(f'''
notes['ctrl-c'], notes.timeout = 'a', {NEVER}
threading.Thread(target=agent.run, args=[{NEVER}], daemon=True).start()
print('ready')
input()
try:
    threading.Timer(0.3, os.kill, [os.getpid(), signal.SIGINT]).start()
    notes.insert('ctrl-c', 'b')
except KeyboardInterrupt:
    print('interrupted')
input()
notes['after'] = 'c'
print(notes['after'])
''')
        self.assertEqual(client.stdout.readline(), 'ready\n')
        self.addCleanup(self.signal_members, signal.SIGCONT)
        self.signal_members(signal.SIGSTOP)
        print(file=client.stdin, flush=True)
        self.assertEqual(client.stdout.readline(), 'interrupted\n')
        self.signal_members(signal.SIGCONT)
        self.assertEqual((client.communicate('\n', PATIENCE)[0], client.returncode), ('c\n', 0))

    def test_a_program_ends_with_an_open_agent_and_busy_threads(self):
        self.assertEqual(self.output_of('''
class Closes:
    def __del__(self):
        agent.close()
closes, lease = Closes(), coalition.Lease(bond)
def work(n):
    while True:
        notes[f'exit {n}'] = str(len(notes))
for n in range(4):
    threading.Thread(target=work, args=[n], daemon=True).start()
notes.wait(notes.version + 3)
print('done')
'''), ['done'])

    def test_a_forked_child_and_its_parent_get_their_own_answers(self):
        self.assertEqual(self.output_of(f'''
import multiprocessing
notes.timeout = {PATIENCE}
def write(key):
    written = notes.insert(key, key)
    return written.changed and coalition.lookup(bond, 'notes', key, timeout={PATIENCE}) == notes[key] == key
def fresh(key):
    with coalition.Agent() as own:
        return own.bind_file('work.toml').open('notes', {PATIENCE})[key]
print(write('fork 1'))
with multiprocessing.get_context('fork').Pool(2) as pool:
    print(pool.map(fresh, ['fork 1'] * 2), write('fork 2'))
with multiprocessing.get_context('fork').Pool(1) as pool:
    print(pool.apply(write, ['fork 3']))
print(write('fork 4'), notes['fork 3'])
'''), ['True', "['fork 1', 'fork 1'] True", 'True', 'True fork 3'])

    def test_a_daemon_goes_on_after_its_parent_has_closed_the_agent(self):
        self.assertEqual(self.output_of(f'''
notes['daemon'], notes.timeout = 'parent', {PATIENCE}
gone, alive = os.pipe()
if os.fork():
    agent.close()
    sys.exit()
os.close(alive)
os.read(gone, 1)
notes['daemon'] += ' and child'
print(notes['daemon'])
'''), ['parent and child'])

    def test_a_fork_during_another_threads_call_fails_clearly_in_the_child(self):
        child, parent = self.output_of(f'''
threading.Thread(target=agent.run, args=[{NEVER}], daemon=True).start()
while True:
    with agent._guard.lock:
        if agent._guard.calls:
            pid = os.fork()
            break
if pid == 0:
    try:
        len(notes)
    except coalition.Closed as error:
        print(error)
    agent.close()
    sys.exit()
os.wait()
notes['busy fork'] = 'parent'
print(notes['busy fork'])
''')
        self.assertIn('create a new Agent', child)
        self.assertEqual(parent, 'parent')


if __name__ == '__main__':
    print('testing', coalition.__file__)
    unittest.main(verbosity=2)
