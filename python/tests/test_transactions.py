"""Transactions, leases and locks on three member processes, from Python and from the command line."""
import json
import signal
import subprocess
from concurrent.futures import ThreadPoolExecutor

import coalition
from committee import PATIENCE
from coalition import Entry, Lease, Lock, Transaction, read
from test_served import ENVIRONMENT, JOB, PROGRAM, WAIT, OnCommittee, run

WHERE = ('work.toml', 'work', *WAIT)
LONG = 10 * PATIENCE  # a ttl that no test outlasts


def txn(words, *more, status=0):
    return run('collection', 'txn', *WHERE, *words.split(), *more, status=status)


def lease(verb, *more, status=0):
    return run('collection', 'lease', verb, *WHERE, *more, status=status)


def lock(key, *more):
    return ('collection', 'lock', *WHERE, 'map', 'notes', key, '--ttl', str(int(LONG)), *more)


class Transactions(OnCommittee):
    def setUp(self):
        super().setUp()
        self.notes = self.open('notes')

    def spawn(self, *args):
        """Returns when it has printed a line."""
        p = subprocess.Popen([PROGRAM, *args], stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                             env=ENVIRONMENT)
        self.addCleanup(p.communicate)
        self.addCleanup(p.kill)
        return p, p.stdout.readline()

    def test_one_branch_runs_whole(self):
        notes, jobs, names = self.notes, self.open('jobs'), self.open('names')
        t = (Transaction(self.bond).if_absent(notes, 'a').if_count(jobs, '<', 9)
             .then(notes).insert('a', 'one').then(jobs).insert(1, JOB).then(names).add('a')
             .then(self.bond.surface('events')).append({'n': 1})
             .otherwise(jobs).get(1).otherwise(notes).get('none'))
        first, second = t.commit(PATIENCE), t.commit(PATIENCE)
        self.assertEqual((bool(first), [s.changed for s in first.steps]), (True, [True] * 4))
        self.assertEqual(second, coalition.Result(False, (Entry(JOB, first.steps[1].version, 0), Entry(None, 0, 0))))
        seen = read(notes, 'a')
        version = notes.insert('beside', 'x').version
        t = (Transaction(self.bond).if_version(notes, 'a', '==', seen.version).if_value(notes, 'a', '!=', 'two')
             .if_surface_version(notes, '>=', version).if_present(names, 'a')
             .then(notes).remove('a').then(jobs).compare_exchange(1, None, JOB))
        self.assertRaisesRegex(coalition.Refused, 'another value', t.commit, PATIENCE)
        self.assertEqual(read(notes, 'a'), seen)
        self.assertRaisesRegex(AttributeError, 'a map has no step', getattr, t.then(notes), 'push_back')
        self.assertRaisesRegex(ValueError, 'none of', t.if_count, notes, '=<', 1)

    def test_entries_end_with_their_lease(self):
        names, lead, queue = self.open('names'), self.open('lead'), self.open('next')
        with Lease(self.bond, LONG, timeout=PATIENCE) as held:
            self.notes.extend({'goes': '1', 'stays': '1'}, lease=held)
            self.notes.insert('stays', '1')
            names.add('goes', lease=held.id)
            lead.write(7, lease=held)
            queue.insert(1, 2, 'goes', lease=held)
            info = held.info()
            self.assertEqual((info.holder, info.ttl, info.entries), (self.bond.agent.peer, LONG, 4))
            self.assertTrue(held.held and 0 < info.remaining <= LONG)
        self.assertFalse(held.held or read(self.notes, 'goes') or read(names, 'goes') or read(lead) or read(queue, 2))
        self.assertTrue(read(self.notes, 'stays'))
        self.assertRaisesRegex(coalition.NotFound, 'was revoked', self.notes.insert, 'late', '1', lease=held)
        self.assertRaisesRegex(coalition.Refused, '1 second', Lease, self.bond, 0.5, timeout=PATIENCE)

    def test_a_lease_lives_while_the_program_does_something_else(self):
        """It outlives a later lease of the same ttl, though this thread leaves the library alone."""
        with Lease(self.bond, 10, timeout=PATIENCE) as kept:
            self.notes.insert('kept', '1', lease=kept)
            with Lease(self.bond, 10, timeout=PATIENCE) as left:
                self.notes.insert('left', '1', lease=left)
                left.detach()
            run(*lock('left', '--', 'true'))
            self.assertEqual(read(self.notes, 'kept').lease, kept.id)

    def test_a_lock_has_one_holder_at_a_time(self):
        def count(_):
            with coalition.Agent() as agent:
                notes, seen = agent.bind_file('work.toml').open('notes', PATIENCE), []
                for _ in range(3):
                    with Lock(notes, 'mutex', ttl=LONG, timeout=PATIENCE) as mutex:
                        n = int(read(notes, 'count').value or 0)
                        self.assertTrue(mutex.transaction().then(notes).insert('count', str(n + 1)).commit(PATIENCE))
                        seen.append((mutex.token, n))
                return seen
        with ThreadPoolExecutor(3) as pool:
            self.assertEqual([n for _, n in sorted(sum(pool.map(count, range(3)), []))], list(range(9)))

    def test_a_former_holder_is_fenced_off(self):
        shared = Lease(self.bond, LONG, timeout=PATIENCE)
        first, second = Lock(self.notes, 'fence', lease=shared), Lock(self.notes, 'fence', 'second', ttl=LONG)
        with first:
            self.assertFalse(second.acquire(0.1))
        self.assertFalse(read(self.notes, 'fence'))
        with first:
            self.notes.remove('fence')
            self.assertTrue(second.acquire(0) and second.held)
            self.assertFalse(first.transaction().commit(PATIENCE))
        self.assertEqual(read(self.notes, 'fence').value, 'second')

    def test_leases_and_versions_outlive_all_members(self):
        with Lease(self.bond, LONG, timeout=PATIENCE) as held:
            version = self.notes.insert('durable', '1', lease=held).version
            self.stop()
            self.start()
            self.assertEqual(read(self.notes, 'durable'), Entry('1', version, held.id))
        self.assertFalse(read(self.notes, 'durable'))

    def test_command_txn(self):
        words = ('--if map notes absent -5 --if map notes count ge 0 --then map notes put -5 --word=--else '
                 '--then set names add then --else map notes get -5 --else map jobs version -7')
        self.assertRegex(txn(words), r'^then\nnotes: version \d+\nnames: version \d+\n$')
        version = read(self.notes, '-5').version
        printed = json.loads(txn(words, '--json', status=1))
        self.assertEqual(printed.pop('error')['applied'], 'yes')
        self.assertEqual(printed, {'succeeded': False, 'steps': [
            {'surface': 'notes', 'version': version, 'lease': 0, 'value': '--else'},
            {'surface': 'jobs', 'version': 0, 'lease': 0}]})
        txn(f'--if map notes version -5 = {version} --if map notes value -5 != x --if map notes lease -5 lt 1')
        self.assertIn('no such comparison', txn('--if map notes value a < b', status=2))
        self.assertIn('need SHAPE, NAME', txn('--if map --then map notes clear', status=2))
        self.assertIn('can have a lease', txn('--then stream events append {"n":1} --lease 1', status=1))

    def test_command_lease(self):
        run('key', 'new', 'holder.key')
        granted = lease('grant', '1h', '--key', 'holder.key').strip()
        run('put', 'work.toml', '--map', 'notes', 'leased', '1', '--lease', granted, *WAIT)
        self.assertRaisesRegex(coalition.Refused, 'its holder', Lease, self.bond, id=int(granted), timeout=PATIENCE)
        keeper, line = self.spawn('collection', 'lease', 'keep-alive', *WHERE, granted, '--key', 'holder.key')
        self.assertIn('3600.0 of 3600.0 s left, 1 entry', line)
        keeper.terminate()
        self.assertEqual(keeper.wait(PATIENCE), 0)
        self.assertIn(int(granted), [x['id'] for x in json.loads(lease('list', '--json'))['leases']])
        lease('revoke', granted)
        self.assertFalse(read(self.notes, 'leased'))
        self.assertIn('was revoked', lease('ttl', granted, status=1))
        self.assertIn('from 1s to 30d', lease('grant', '-1', status=2))

    def test_command_lock(self):
        holder, line = self.spawn(*lock('job', '--json'))
        self.assertIn('somebody else', run(*lock('job', '--wait', '0'), status=1))
        holder.send_signal(signal.SIGINT)
        token = run(*lock('job', 'sh', '-c', 'echo $COALITION_LOCK_TOKEN; exit 7'), status=7)
        self.assertGreater(int(token), json.loads(line)['token'])
        self.assertEqual(holder.wait(PATIENCE), 0)
        holder, line = self.spawn(*lock('job', '--ttl', '10', '--', 'sh', '-c', 'echo $COALITION_LEASE; exec sleep 999'))
        coalition.revoke_lease(self.bond, int(line), PATIENCE)
        self.assertIn('the lock is lost', holder.communicate(timeout=PATIENCE)[0])

    def test_command_words_stay_what_they_are(self):
        run('collection', 'write', *WHERE, 'map', 'notes', 'put', '-1', '-.5', '-2', 'x' * 65537)
        version = self.notes.insert('-3', 'a\0b').version
        entries = json.loads(run('get', 'work.toml', '--map', 'notes', *WAIT, '--reaches', str(version), '--json'))
        for key, value in ('-1', '-.5'), ('-2', 'x' * 65537), ('-3', 'a\0b'):
            self.assertTrue({'key': key, 'value': value} in entries['entries'], key)
        self.assertIn(coalition.id_of('-5'), run('id', '-5'))
