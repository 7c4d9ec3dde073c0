"""The package against real members, over real sockets.

  python3 python/tests/run.py test_mosaik
"""
import os
import re
import sys
import tempfile
import threading
import time
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.dirname(HERE), HERE]

import coalition  # noqa: E402
from committee import NEVER, PATIENCE, Committee, Thread, free_port, surface, until  # noqa: E402
from coalition import when  # noqa: E402


class Codec(unittest.TestCase):
    def test_values(self):
        codec = coalition.codec
        for kind, values in ((codec.U64, [0, 127, 128, 2**64 - 1]), (codec.STR, ['', 'ä']),
                             (codec.I64, [0, -1, 2**63 - 1, -2**63]), (codec.BOOL, [True, False]),
                             (codec.BYTES, [b'', b'\0' * 300]), (codec.F64, [0.5]),
                             (codec.ID, ['ab' * 32])):
            for value in values:
                self.assertEqual(kind.decode(kind.encode(value)), value)
        for kind, data in ((codec.U64, b'\x80\x00'), (codec.U64, b''), (codec.U64, b'\0\0'),
                           (codec.STR, b'\x02a'), (codec.BOOL, b'\2'),
                           (codec.U64, b'\xff' * 9 + b'\x7f')):
            with self.assertRaises(ValueError):
                kind.decode(data)

    def test_ids(self):
        self.assertEqual(coalition.id_of('ab' * 32), 'ab' * 32)
        self.assertEqual(len(coalition.id_of('a text')), 64)
        self.assertEqual(len(coalition.peer_of(bytes(32))), 64)
        with self.assertRaises(ValueError):
            coalition.peer_of(b'short')
        with self.assertRaises(coalition.MosaikError):
            coalition.Surface('tree', 'x', coalition.codec.STR)
        with self.assertRaises(coalition.MosaikError):
            coalition.Surface('map', 'x', coalition.codec.Type('nothing', bytes, bytes))


class Tokens(unittest.TestCase):
    def test_judge(self):
        with coalition.Agent() as agent:
            key, secret = coalition.new_key(), bytes(range(32))
            claims = {'iss': 'me', 'aud': 'you', 'sub': 'ab' * 32, 'exp': 2000}
            keys = coalition.JwtKeys(agent).add('HS256', secret)
            keys.add('EdDSA', bytes.fromhex(coalition.peer_of(key)))
            for token in (coalition.issue_jwt_secret(agent, 'HS256', secret, claims),
                          coalition.issue_jwt(agent, key, claims)):
                got = keys.judge(token, issuer='me', audience='you', peer='ab' * 32, at=1999)
                self.assertEqual(got, claims)
                with self.assertRaisesRegex(coalition.Refused, 'expired'):
                    keys.judge(token, at=2000)
                with self.assertRaisesRegex(coalition.Refused, 'aud'):
                    keys.judge(token, audience='them', at=1)
                with self.assertRaisesRegex(coalition.Refused, 'any_audience'):
                    keys.judge(token, at=1)
                self.assertEqual(keys.judge(token, any_audience=True, at=1), claims)
                with self.assertRaises(coalition.BadSignature):
                    keys.judge(token[:-2] + ('A' if token[-2] != 'A' else 'B') + 'A', at=1)
            jwk = {'kty': 'oct', 'k': 'AAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAA'}
            keys.add_jwk(jwk)
            with self.assertRaises(coalition.MosaikError):
                keys.add_jwk({'kty': 'oct', 'k': 'AA'})
            with self.assertRaises(coalition.MosaikError):
                coalition.issue_jwt_secret(agent, 'none', secret, claims)

    def test_acl(self):
        with coalition.Agent() as agent:
            acl = coalition.Acl().peers(['cd' * 32, 'ab' * 32]).attestation(0).readers()
            self.assertEqual(len(acl.check(agent)['clauses']), 3)
            with self.assertRaises(coalition.MosaikError):
                coalition.Acl().jwt('x', 'HS256', bytes(32)).check(agent)


class Strange(unittest.TestCase):
    """Who has another idea of a component's surfaces than its members."""

    def test_other_types(self):
        with tempfile.TemporaryDirectory() as folder:
            committee = Committee(folder, 'strange', n=1)
            try:
                with coalition.Agent() as agent:
                    bond = committee.bind(agent)
                    wrong = coalition.Map(bond, coalition.Surface('map', 'words', coalition.codec.U64,
                                                            coalition.codec.STR))
                    with self.assertRaisesRegex(coalition.NotFound,
                                                '^no map "words" of these types: .*not one of this'):
                        wrong.insert('k', 1)  # nothing is written
                    feed = coalition.Feed(bond, coalition.Surface('stream', 'words', coalition.codec.STR))
                    with self.assertRaisesRegex(coalition.NotFound, 'not one of this component'):
                        feed.next(60)  # at once: the only member said so
                    words = coalition.Map(bond, surface('words'))
                    words.wait()
                    self.assertEqual(words.version, 0)
                    with self.assertRaisesRegex(coalition.NotFound, '"words": proven not to be there'):
                        coalition.lookup(bond, surface('words'), 'k')
            finally:
                committee.stop()


class Shelf(unittest.TestCase):
    """One committee for all of these; names are used by one test each."""

    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory()
        cls.committee = Committee(cls.folder.name)
        cls.agent = coalition.Agent()
        cls.bond = cls.committee.bind(cls.agent)

    @classmethod
    def tearDownClass(cls):
        cls.agent.close()
        cls.committee.stop()
        cls.folder.cleanup()

    def open(self, shape, name):
        c = shape(self.bond, surface(name))
        self.addCleanup(c.close)
        c.wait(0, PATIENCE)
        return c

    def test_map(self):
        words = self.open(coalition.Map, 'words')
        with self.assertRaises(ValueError):
            coalition.Set(self.bond, surface('words'))
        words.wait(words.clear().version)
        written = words.insert('a', '1')
        self.assertTrue(written.changed)
        self.assertEqual(words.insert('a', '1'), coalition.Written(written.version, False))
        words.wait(words.extend({'b': '2', 'c': '3'}).version)
        self.assertEqual(dict(words.items()), {'a': '1', 'b': '2', 'c': '3'})
        self.assertTrue('a' in words and 'z' not in words and len(words) == 3)
        words.compare_exchange('a', '1', '9')
        words.compare_exchange('d', None, '4')
        with self.assertRaisesRegex(coalition.Refused, 'another value'):
            words.compare_exchange('a', '1', '8')
        words.wait(words.compare_exchange('d', '4', None).version)
        self.assertEqual((words['a'], words.get('d')), ('9', None))
        with self.assertRaises(KeyError):
            words['d']
        self.assertEqual(coalition.lookup(self.bond, words.surface, 'b', timeout=PATIENCE), '2')
        with self.assertRaises(coalition.NotFound):
            coalition.lookup(self.bond, words.surface, 'nothing', timeout=PATIENCE)
        words.wait(words.remove('a', 'b', 'nothing').version)
        self.assertEqual(sorted(words), ['c'])
        words.wait(words.clear().version)
        self.assertFalse(words.clear().changed)
        self.assertEqual(len(words), 0)

    def test_vec(self):
        jobs = self.open(coalition.Vec, 'jobs')
        jobs.push_back('b', 'c')
        jobs.push_front('a')
        jobs.insert(3, 'd')
        with self.assertRaisesRegex(coalition.Refused, 'past the end'):
            jobs.insert(9, 'x')
        jobs.wait(jobs.swap(0, 3).version)
        self.assertEqual(list(jobs), ['d', 'b', 'c', 'a'])
        jobs.set(1, 'B')
        jobs.pop_front()
        jobs.wait(jobs.pop_back().version)
        self.assertEqual((list(jobs), jobs[-1]), (['B', 'c'], 'c'))
        with self.assertRaises(IndexError):
            jobs[2]
        self.assertFalse(jobs.remove(7).changed)
        jobs.remove(0)
        jobs.wait(jobs.truncate(0).version)
        self.assertEqual(list(jobs), [])

    def test_set_cell_once(self):
        names = self.open(coalition.Set, 'names')
        names.add('x', 'y')
        self.assertFalse(names.add('x').changed)
        names.wait(names.remove('y', 'z').version)
        self.assertTrue('x' in names and 'y' not in names and names.issubset(names))
        self.assertEqual(list(names), ['x'])
        self.assertEqual(coalition.lookup(self.bond, names.surface, 'x', timeout=PATIENCE), 'x')
        with self.assertRaises(coalition.NotFound):
            coalition.lookup(self.bond, names.surface, 'y', timeout=PATIENCE)
        leader = self.open(coalition.Cell, 'leader')
        leader.write(7)
        leader.wait(leader.compare_exchange(7, 8).version)
        self.assertEqual(leader.get(), 8)
        self.assertEqual(coalition.lookup(self.bond, leader.surface, timeout=PATIENCE), 8)
        with self.assertRaises(coalition.Refused):
            leader.compare_exchange(None, 1)
        genesis = self.open(coalition.Once, 'genesis')
        self.assertIsNone(genesis.get())
        self.assertTrue(genesis.write(b'first').changed)
        self.assertFalse(genesis.write(b'second').changed)
        self.assertEqual(genesis.await_value(PATIENCE), b'first')
        with self.assertRaises(TypeError):
            genesis.clear()

    def test_queue(self):
        queue = self.open(coalition.PriorityQueue, 'queue')
        queue.insert(5, 7, 'five')
        queue.extend([(1, 1, 'one'), (9, 9, 'nine')])
        queue.wait(queue.insert(4, 4, 'four').version)  # the capacity is three: 1 goes
        self.assertEqual(list(queue), [(4, 4, 'four'), (5, 7, 'five'), (9, 9, 'nine')])
        self.assertEqual((queue.min(), queue.max()), ((4, 4, 'four'), (9, 9, 'nine')))
        queue.update_priority(9, 3)
        queue.update_value(9, 'NINE')
        queue.wait(queue.compare_exchange(4, 'four', None).version)
        self.assertEqual(list(queue), [(3, 9, 'NINE'), (5, 7, 'five')])
        self.assertEqual((queue.priority(9), queue.get(7), queue.priority(4)), (3, 'five', None))
        self.assertEqual(coalition.lookup(self.bond, queue.surface, 7, timeout=PATIENCE), 'five')
        queue.wait(queue.remove_range(end=5).version)
        self.assertTrue(7 in queue and 9 not in queue)
        queue.wait(queue.remove(7).version)
        self.assertIsNone(queue.min())

    def test_stream_and_conditions(self):
        events = surface('events')
        feed = coalition.Feed(self.bond, events)
        self.addCleanup(feed.close)
        with self.assertRaises(coalition.MosaikError):
            coalition.Feed(self.bond, surface('words'))
        big = when.appended(feed, lambda v: v > 10)
        burst = when.window(feed, 300, 3, lambda v: v < 0)
        coalition.append(self.bond, events, 1, -1)
        self.assertEqual(feed.next(PATIENCE), coalition.Item(1, 1))
        self.assertEqual(feed.next(PATIENCE).value, -1)
        with self.assertRaisesRegex(coalition.TimedOut, 'a matching item arrives'):
            big.wait(0.2)
        coalition.append(self.bond, events, 11, -2, -3)
        burst.wait(PATIENCE)
        self.assertIn('(3 did)', burst.explain())
        self.assertEqual([i.value for i in feed.items(1)], [11, -2, -3])
        feed.close()
        with self.assertRaises(coalition.Closed):
            big.wait(1)
        with self.assertRaises(ValueError):
            feed.next(1)

    def test_conditions_on_a_backlog(self):
        events = surface('backlog')
        for i in range(0, 1600, 50):
            coalition.append(self.bond, events, *range(i, i + 50))
        with coalition.Feed(self.bond, events) as feed:
            self.assertEqual(feed.next(PATIENCE).value, 0)
            when.all(when.appended(feed, lambda v: v == 900), when.window(feed, 300, 3)).wait(PATIENCE)
            for _ in range(PATIENCE):  # those behind the 900th are on their way
                with self.assertRaises(coalition.TimedOut) as full:
                    when.appended(feed, lambda v: v == 1599).wait(0.5)
                if re.search('; 10[0-9][0-9] items', str(full.exception)):
                    break
            self.assertRegex(str(full.exception), r'; 10\d\d items wait on the feed to be taken')
            each = when.appended(feed)
            for _ in range(3):  # each waiting item once
                each.wait(0)
            for _ in range(600):
                feed.next(PATIENCE)
            when.appended(feed, lambda v: v == 1599).wait(PATIENCE)

    def test_a_producer_that_is_not_there(self):
        with coalition.Consumer(self.agent, '07' * 32, 'aa' * 32, address='127.0.0.1:1') as consumer:
            with self.assertRaisesRegex(coalition.TimedOut, 'no connection to 127.0.0.1:1'):
                consumer.next(3)

    def test_what_a_filter_raises(self):
        events = surface('raises')
        with coalition.Feed(self.bond, events) as feed:
            bad = when.all(when.bound(self.bond), when.appended(feed, lambda v: 1 // (v - 5) > 0))
            coalition.append(self.bond, events, 5)
            with self.assertRaises(ZeroDivisionError):
                bad.wait(NEVER)
            coalition.append(self.bond, events, 6)
            bad.wait(PATIENCE)
            with self.assertRaises(ZeroDivisionError):
                when.window(feed, 60, 1, lambda v: 1 // 0 > 0).wait(PATIENCE)

    def test_conditions_of_collections(self):
        other = coalition.Agent()
        self.addCleanup(other.close)
        words = coalition.Map(self.committee.bind(other), surface('words'))
        ready = when.online(words) & when.bound(words.bond)
        ready.wait(PATIENCE)
        self.assertTrue(ready)
        written = coalition.Map(self.bond, surface('words')).insert('condition', str(time.time()))
        when.all(when.reaches(words, written.version), when.online(words)).wait(PATIENCE)
        self.assertIn('condition', words)
        self.assertFalse(~when.online(words))
        never = when.any(when.reaches(words, 10**9), when.tagged(other, 'no such id'))
        with self.assertRaisesRegex(coalition.TimedOut, 'reaches version 1000000000'):
            never.wait(0.1)


class Tags(unittest.TestCase):
    def test_tags_and_sync(self):
        key, address = coalition.new_key(), f'127.0.0.1:{free_port()}'
        peer, over = coalition.peer_of(key), threading.Event()

        def serve():
            with coalition.Agent(key=key, listen=address, tags=['gpu']) as agent:
                while not over.is_set():
                    agent.run(0.05)

        thread = threading.Thread(target=serve)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(over.set)
        with coalition.Agent(tags=['cpu']) as agent:
            self.assertFalse(agent.tagged(peer, 'gpu'))
            agent.sync(f'{peer}@{address}', PATIENCE)
            when.tagged(agent, 'gpu').wait(PATIENCE)
            self.assertTrue(agent.tagged(peer, 'gpu'))
            self.assertFalse(agent.tagged(peer, 'cpu'))
            self.assertEqual(agent.peers, 1)
            with self.assertRaisesRegex(coalition.MosaikError, 'another peer answered'):
                agent.sync(f'{coalition.peer_of(coalition.new_key())}@{address}', 5)


class Peers(unittest.TestCase):
    def stream(self, acl):
        """(a thread that produces "prices", its peer, its address)."""
        key, address = coalition.new_key(), f'127.0.0.1:{free_port()}'

        def produce(agent):
            producer = coalition.Producer(agent, 'prices', coalition.codec.U64, acl=acl)
            for i in range(5):
                producer.send(i)

        thread = Thread({'key': key, 'listen': address}, produce).wait()
        self.addCleanup(thread.stop)
        return coalition.peer_of(key), address

    def test_stream(self):
        peer, address = self.stream(None)
        with coalition.Agent() as agent:
            consumer = coalition.Consumer(agent, 'prices', peer, coalition.codec.U64, address=address)
            when.consuming(consumer).wait(PATIENCE)
            self.assertEqual([i.value for i in (consumer.next(PATIENCE) for _ in range(5))],
                             list(range(5)))
            with self.assertRaises(coalition.TimedOut):
                consumer.next(0.1)

    def test_refusal_names_the_clause(self):
        peer, address = self.stream(coalition.Acl().peers(['ab' * 32]).readers())
        with coalition.Agent() as agent:
            consumer = coalition.Consumer(agent, 'prices', peer, coalition.codec.U64, address=address)
            with self.assertRaisesRegex(coalition.Refused, 'clause 0 PeerList'):
                consumer.next(PATIENCE)
            told = agent.status()['consumers'][0]
            self.assertEqual((told['subscribed'], told['refusals'] > 0), (False, True))
            self.assertIn('clause 0 PeerList', told['why'])

    def test_status_of_a_producer(self):
        """Who is subscribed, who lags, and whom which clause refused."""
        key, address = coalition.new_key(), f'127.0.0.1:{free_port()}'
        mine, done = coalition.new_key(), threading.Event()
        acl = coalition.Acl().peers([coalition.peer_of(mine)]).readers()

        def consume(agent):
            consumer = coalition.Consumer(agent, 'prices', coalition.peer_of(key), coalition.codec.U64,
                                       address=address)
            with self.assertRaises(coalition.Refused):
                consumer.next(PATIENCE)
            done.set()

        with coalition.Agent(key=key, listen=address) as agent:
            producer = coalition.Producer(agent, 'prices', coalition.codec.U64, acl=acl)
            stranger = Thread({}, consume)
            friend = Thread({'key': mine}, lambda a: coalition.Consumer(
                a, 'prices', coalition.peer_of(key), coalition.codec.U64, address=address))
            for thread in (stranger, friend):
                self.addCleanup(thread.stop)
            when.subscribed(producer, 1).wait(PATIENCE)
            while not done.is_set():
                agent.run(0.02)
            stranger.wait()
            producer.send(1)
            until(lambda: agent.status()['producers'][0]['subscribed'] == 1, 'the friend alone',
                  lambda: agent.run(0.02))
            told = agent.status()['producers'][0]
            self.assertEqual((told['sent'], told['subscribed'], told['online']), (1, 1, True))
            self.assertEqual([s['peer'] for s in told['subscribers']], [coalition.peer_of(mine)])
            self.assertEqual([(r['clause'], r['count'] > 0) for r in told['refused']], [(0, True)])
            self.assertIn('clause 0 PeerList', told['refused'][0]['reason'])

    def test_subscribed(self):
        address, seen = f'127.0.0.1:{free_port()}', []
        key, stop = coalition.new_key(), threading.Event()

        def consume(agent):
            consumer = coalition.Consumer(agent, 'prices', coalition.peer_of(key), coalition.codec.U64,
                                       address=address)
            seen.append(consumer.next(PATIENCE).value)
            stop.set()

        with coalition.Agent(key=key, listen=address) as agent:
            producer = coalition.Producer(agent, 'prices', coalition.codec.U64)
            thread = Thread({}, consume)
            self.addCleanup(thread.stop)
            when.subscribed(producer, 1).wait(PATIENCE)
            self.assertEqual(producer.subscribers, 1)
            producer.send(42)
            while not stop.is_set():
                agent.run(0.02)
        self.assertEqual(seen, [42])


class Admission(unittest.TestCase):
    def test_a_token_admits(self):
        """A component that wants a JWT: refused without, admitted with one."""
        issuer, mine = coalition.new_key(), coalition.new_key()
        acl = coalition.Acl().jwt('the issuer', 'EdDSA', bytes.fromhex(coalition.peer_of(issuer)))
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        committee = Committee(folder.name, 'gated', acl, n=1)
        self.addCleanup(committee.stop)
        with coalition.Agent(key=mine) as agent:
            token = coalition.issue_jwt(agent, issuer, {
                'iss': 'the issuer', 'aud': committee.ids['stable_id'],
                'sub': coalition.peer_of(mine), 'exp': int(time.time()) + 3600})
            ticket = coalition.jwt_ticket(agent, token)
            words = coalition.Map(committee.bind(agent), surface('words'))
            with self.assertRaisesRegex(coalition.Refused, 'RequireJwt'):
                words.insert('a', '1')
        with coalition.Agent(key=mine, tickets=[ticket]) as agent:
            words = coalition.Map(committee.bind(agent), surface('words'))
            words.wait(words.insert('a', '1').version, PATIENCE)
            self.assertEqual(words['a'], '1')
            refused = agent.status()['bonds'][0]
            self.assertEqual((refused['state'], refused['linked']), ('ready', 1))

    def test_a_majority_that_refuses_is_enough(self):
        """One member is down, the others refuse: told at once, not when the time is over."""
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        committee = Committee(folder.name, 'shut', coalition.Acl().peers(['ab' * 32]).readers())
        self.addCleanup(committee.stop)
        committee.threads.pop().stop()
        with coalition.Agent() as agent:
            bond = committee.bind(agent)
            words = surface('words')
            for what in (lambda: coalition.lookup(bond, words, 'k', timeout=NEVER),
                         lambda: coalition.Map(bond, words).wait(0, NEVER),
                         lambda: coalition.Map(bond, words, timeout=NEVER).insert('k', 'v'),
                         lambda: coalition.Feed(bond, surface('events')).next(NEVER)):
                with self.assertRaisesRegex(coalition.Refused, 'no majority: 2 members refused; .*PeerList'):
                    what()

    def test_tickets_are_renewed_in_place(self):
        """Readers and writers go on over the end of a ticket, and are let go when it is withdrawn."""
        issuer, mine = coalition.new_key(), coalition.new_key()
        acl = coalition.Acl().jwt('the issuer', 'EdDSA',
                               bytes.fromhex(coalition.peer_of(issuer))).readers()
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        committee = Committee(folder.name, 'renewed', acl, n=1)
        self.addCleanup(committee.stop)

        def ticket(agent, seconds):
            return coalition.jwt_ticket(agent, coalition.issue_jwt(agent, issuer, {
                'iss': 'the issuer', 'aud': committee.ids['stable_id'],
                'sub': coalition.peer_of(mine), 'exp': int(time.time()) + seconds}))

        def renewed_in_time(agent, bond, seconds):
            """What it follows with a ticket for so long, renewed by one for an hour, and the end of
            the first; None: it ended first."""
            first, ends = ticket(agent, seconds), int(time.time()) + seconds
            agent.renew([first])
            followed = coalition.Map(bond, surface('words'))  # one that was refused has ended
            try:
                followed.wait(followed.insert('a', '1').version, PATIENCE)
            except coalition.Refused:
                pass
            agent.renew([ticket(agent, 3600)])
            agent.run(0.1)
            if time.time() < ends - 1 and when.online(followed):
                return followed, ends
            followed.close()
            return None

        with coalition.Agent(key=mine) as agent:
            bond = committee.bind(agent)
            words = coalition.Map(bond, surface('words'))
            with self.assertRaisesRegex(coalition.Refused, 'shows no'):
                words.insert('a', '0')
            with self.assertRaisesRegex(coalition.Malformed, 'ticket 0 is none'):
                agent.renew([b'no ticket'])
            for seconds in (5, 15, 45):  # a busy machine needs longer
                there = renewed_in_time(agent, bond, seconds)
                if there:
                    break
            self.assertTrue(there, 'not renewed within 45 s')
            followed, ends = there
            said = bond.said()
            while time.time() < ends + 3:
                agent.run(0.2)
                self.assertTrue(when.online(followed))
                version = followed.insert('a', str(time.time())).version
                followed.wait(version, PATIENCE)
            self.assertEqual(bond.said(), said, 'nobody ended anything in between')
            agent.renew([])
            (~when.online(followed)).wait(PATIENCE)
            with self.assertRaisesRegex(coalition.Refused, 'RequireJwt'):
                followed.insert('a', '2')

    def test_a_subscription_over_the_end_of_a_ticket(self):
        """Both ends of a stream renew: the consumer's ticket to the producer, and back."""
        for seconds in (5, 15, 45):  # a busy machine needs longer
            told = self.over_the_end(seconds)
            if told:
                break
        self.assertTrue(told, 'not renewed within 45 s')
        produced, consumed, got = told
        self.assertEqual(got, list(range(len(got))))
        self.assertEqual((consumed['subscribed'], consumed['refusals'], consumed['lost']),
                         (True, 0, 0))
        self.assertEqual((produced['subscribed'], produced['expired'], produced['refused']),
                         (1, 0, []))

    def over_the_end(self, seconds):
        """What the producer and the consumer say, and what came, when both renew tickets of so many
        seconds; None: they did not come to it in time."""
        issuer, keys = coalition.new_key(), (coalition.new_key(), coalition.new_key())
        acl = coalition.Acl().jwt('the issuer', 'EdDSA', bytes.fromhex(coalition.peer_of(issuer)))
        address, over, renewed = f'127.0.0.1:{free_port()}', threading.Event(), []
        stable_id = coalition.id_of('prices')

        def ticket(agent, key, lasts):
            return coalition.jwt_ticket(agent, coalition.issue_jwt(agent, issuer, {
                'iss': 'the issuer', 'aud': stable_id, 'sub': coalition.peer_of(key),
                'exp': int(time.time()) + lasts}))

        with coalition.Agent() as maker:
            tickets = [[ticket(maker, key, s) for s in (seconds, 3600)] for key in keys]
        ends, states = int(time.time()) + seconds, []

        def produce(agent):
            agent.renew([tickets[0][0]])
            producer = coalition.Producer(agent, 'prices', coalition.codec.U64, acl=acl.readers())
            until(lambda: producer.subscribers == 1 or time.time() > ends + 1, 'a subscriber',
                  lambda: agent.run(0.02))
            agent.renew([tickets[0][1]])
            renewed.append(time.time())
            n = 0
            while not over.is_set():
                producer.send(n)
                n += 1
                agent.run(0.05)
            states.append(agent.status()['producers'][0])

        thread = Thread({'key': keys[0], 'listen': address}, produce)
        try:
            with coalition.Agent(key=keys[1], tickets=[tickets[1][0]]) as agent:
                consumer = coalition.Consumer(agent, 'prices', coalition.peer_of(keys[0]),
                                           coalition.codec.U64, address=address, acl=acl)
                try:
                    got = [consumer.next(PATIENCE).value]
                except coalition.Refused:
                    return None
                agent.renew([tickets[1][1]])
                if max(renewed[0], time.time()) > ends - 1:
                    return None
                while time.time() < ends + 3:
                    got.append(consumer.next(PATIENCE).value)
                consumed = agent.status()['consumers'][0]
                over.set()
                thread.wait()
                return states[0], consumed, got
        finally:
            over.set()
            thread.stop()


if __name__ == '__main__':
    unittest.main(verbosity=2)
