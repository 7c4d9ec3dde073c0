"""Read transactions, scans and certified queries, on real hosts. SUMS sets how many sums are made beside transfers."""
import asyncio
import gc
import itertools
import os
import signal
import subprocess
import sys
import threading
import time
import warnings
from concurrent.futures import ThreadPoolExecutor

from bank_bed import ACCOUNTS, TOTAL, OnBank
from committee import NEVER, PATIENCE, until
from hosts_bed import must

import coalition
from coalition import (BadSignature, Closed, MosaikError, NotFound, Refused, Stale, aio, check_answer, check_proof, check_range,
                       check_read, read_range, scan, scan_async)

SUMS = int(os.environ.get('SUMS', 100))
MAPS = 'checking', 'savings'
HELD_MAX = 64


def total_of(r):
    return sum(value for name in MAPS for _, value in r.scan(name, page_size=12))


class Basics:
    """They hold under either trust, and on one host."""
    usual = 'certified'

    def test_a_transaction_has_earlier_writes_and_no_later_ones(self):
        for _ in range(10):
            balance = self.save(3)
            with self.read() as r:
                self.assertNotEqual(self.save(3), balance)
                self.assertEqual(r.lookup('checking', 3), balance)
                page = r.read_range('checking', start=3, limit=1)
                self.assertEqual((page.entries, page.more, page.version), ([(3, balance)], True, r.version('checking')))
                self.assertEqual([key for key, _ in r.scan('savings', stop=5, reverse=True, page_size=2)], [4, 3, 2, 1, 0])
                self.assertEqual((total_of(r), r.proof), (TOTAL, None))
                self.assertRaises(NotFound, r.lookup, 'savings', ACCOUNTS)

    def test_reads_are_proven_to_be_of_one_moment(self):
        with self.read(proof=True) as r:
            self.save()
            key, absent, page = r.prove('checking', 0), r.prove('checking', ACCOUNTS), r.read_range('savings', limit=3, proof=True)
            value, versions = r.lookup('checking', 0), {name: r.version(name) for name in MAPS}
        moment = check_read(r.proof.hex(), 'site', max_age=3600)
        self.assertEqual((moment.entry, moment.time_ms, moment.versions), (r.entry, r.time_ms, versions))
        proven = check_proof(key, 'site'), check_proof(absent, 'site'), check_range(page.proof, 'site', limit=3)
        self.assertEqual((proven[0].value, proven[1].present, proven[2].entries), (value, False, page.entries))
        self.assertTrue(all(map(moment.includes, proven)))
        with self.read() as later:
            self.assertFalse(moment.includes(check_proof(later.prove('checking', 0), 'site')))
        self.assertRaises(Stale, check_read, r.proof, 'site', max_age=1, now=time.time() + 3600)

    def test_a_result_and_a_refusal_say_who_vouches(self):
        for options, vouched in ({}, self.usual), ({'certified': True}, 'certified'), ({'one_member': True}, 'one_member'):
            with self.subTest(vouched), self.assertNoLogs('coalition'):
                result = self.bank.query_with('add', dict(certified=1, proof=2, one_member=4), timeout=PATIENCE, **options)
                self.assertEqual((result.value, result.vouched, result.proof), (7, vouched, None))
                self.assertEqual((result.certified, result.entry > 0), (vouched == 'certified',) * 2)
                with self.assertRaises(Refused) as refused:
                    self.bank.query_with(b'\x7f', timeout=PATIENCE, **options)
                self.assertEqual((refused.exception.vouched, refused.exception.certified), (vouched, result.certified))
        self.assertEqual(self.bank.call('add', certified=1, proof=2, one_member=4), 7)

    def test_an_answer_and_a_refusal_are_verified_offline(self):
        balance = self.save(1)
        result = self.bank.query_with('balance', {'account': 1}, proof=True, timeout=PATIENCE)
        proven = check_answer(result.proof, 'site', 'balance', {'account': 1}, caller=self.agent.peer)
        self.assertEqual((result.value, proven.value, proven.entry, proven.refusal), (balance, balance, result.entry, None))
        self.assertRaisesRegex(Refused, 'another query', check_answer, result.proof, 'site', 'balance', {'account': 2})
        self.assertRaisesRegex(Refused, 'another caller', check_answer, result.proof, 'site', 'balance', {'account': 1}, caller='ab' * 32)
        self.assertRaisesRegex(Refused, 'check_answer', check_read, result.proof, 'site')
        forged = result.proof[:-1] + bytes([result.proof[-1] ^ 1])
        self.assertRaises(BadSignature, check_answer, forged, 'site', 'balance', {'account': 1})

        with self.assertRaises(Refused) as refused:
            self.bank.query_with('balance', {'account': ACCOUNTS}, proof=True, timeout=PATIENCE)
        proven = check_answer(refused.exception.proof, 'site', 'balance', {'account': ACCOUNTS})
        self.assertEqual((refused.exception.certified, proven.refusal.words), (True, 'unknown: no such account'))
        self.assertRaisesRegex(Refused, 'no such account', lambda: proven.value)


class DefaultTrust(Basics, OnBank):
    names, has_majority_trust, usual = ('north', 'south', 'east'), False, 'trusted'


class OneHost(Basics, OnBank):
    names, has_majority_trust, usual = ('north',), False, 'trusted'

    def test_mistakes_are_named(self):
        self.assertRaisesRegex(ValueError, 'is a command', self.bank.query_with, 'open')
        self.assertRaisesRegex(ValueError, 'leave one_member out', self.bank.query_with, 'process', one_member=True, proof=True)
        self.assertRaisesRegex(TypeError, 'contains its arguments', self.bank.query_with, b'', {})
        reading = self.read()
        with reading as r:
            self.assertRaisesRegex(KeyError, 'checking, savings', r.lookup, 'loans', 1)
            other = coalition.Surface.of_layout('ordered', 'checking', 'u32>str')
            for read in r.version, r.read_range, lambda surface: r.lookup(surface, 1):
                self.assertRaisesRegex(Refused, 'with these types', read, other)
            unfinished = r.scan('checking', page_size=1)
            next(unfinished)
        for late in lambda: r.lookup('checking', 1), lambda: r.version('checking'), lambda: next(unfinished):
            self.assertRaisesRegex(ValueError, 'has ended', late)
        self.assertRaisesRegex(ValueError, 'only once', reading.__enter__)

    def test_too_many_transactions_end_the_oldest(self):
        entries = scan(self.bank, 'checking', page_size=4, timeout=PATIENCE)
        next(entries)
        with self.read() as r:
            kept = []
            for _ in range(HELD_MAX + 8):
                self.save()
                kept.append(self.read().__enter__())
            with self.assertRaises(Stale) as ended:
                r.lookup('checking', 0)
            self.assertEqual(ended.exception.cause, 'transaction_ended')
            self.assertEqual(total_of(kept[-1]), TOTAL)
        with warnings.catch_warnings(record=True, action='always') as warned:
            self.assertEqual(len(list(entries)), ACCOUNTS - 1)
        self.assertEqual([(w.category, w.filename) for w in warned], [(RuntimeWarning, __file__)])
        self.assertRegex(str(warned[0].message), r'"checking" changed from version \d+ to \d+ .*: \w')

    def test_closing_the_agent_ends_transactions_and_scans(self):
        entries = scan(self.bank, 'checking', page_size=1, timeout=PATIENCE)
        next(entries)
        with self.read() as r:
            self.agent.close()
            self.assertRaisesRegex(ValueError, 'has ended', r.lookup, 'checking', 1)
        self.assertRaisesRegex(ValueError, 'closed', next, entries)
        self.assertRaisesRegex(ValueError, 'closed', self.read().__enter__)

    def test_what_is_dropped_ends_on_the_host(self):
        def in_a_cycle():
            cycle = [self.read().__enter__()]
            cycle.append(cycle)
            return cycle

        def begun_scan():
            entries = scan(self.bank, 'checking', page_size=1, timeout=PATIENCE)
            next(entries)
            return entries
        self.hosts.kill('north')  # it may hold those of clients that have gone
        self.hosts.start('north')
        for begin in in_a_cycle, begun_scan:
            self.save()
            kept = begin()
            self.assertEqual(self.held(), 1)
            del kept
            gc.collect()
            self.assertEqual(self.bank._on, [])
            until(lambda: self.held() == 0, 'its end', lambda: self.agent.run(0.02), seconds=30)  # it would expire after 60 s

    def test_one_that_is_dropped_during_another_call_ends_later(self):
        dropped, node = [self.read().__enter__()], self.hosts.nodes['north']

        def collect(*_):
            dropped.clear()
            threading.Timer(0.5, node.send_signal, [signal.SIGCONT]).start()  # an interruption would come within 0.2 s
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, collect))
        node.send_signal(signal.SIGSTOP)
        signal.setitimer(signal.ITIMER_REAL, 0.1)
        with self.read() as r:
            self.assertEqual((dropped, total_of(r)), ([], TOTAL))
        with self.read() as r:
            self.assertEqual(self.bank._on, [r._part])

    def test_ending_it_interrupts_reads_that_wait(self):
        async def cancelled():
            async with self.bank.read(timeout=NEVER) as r:
                node.send_signal(signal.SIGSTOP)
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(r.lookup('checking', 1), 0.05)
            with self.assertRaises(TimeoutError):
                await asyncio.wait_for(self.bank.read(timeout=NEVER).__aenter__(), 0.05)
            self.assertEqual(self.bank._on, [])

        node = self.hosts.nodes['north']
        self.addCleanup(node.send_signal, signal.SIGCONT)
        with ThreadPoolExecutor(1) as pool:
            with self.bank.read(timeout=NEVER) as r:
                node.send_signal(signal.SIGSTOP)
                waiting = pool.submit(r.lookup, 'checking', 1)
                until(lambda: self.agent._guard.calls, 'the read to wait')
            self.assertIsInstance(waiting.exception(PATIENCE), (Closed, ValueError))
        node.send_signal(signal.SIGCONT)
        asyncio.run(cancelled())

    def test_a_program_may_exit_with_a_transaction_and_a_scan(self):
        text = ("import coalition; bank = coalition.Agent().bind_file('site'); r = bank.read().__enter__()\n"
                "entries = coalition.scan(bank, 'checking', page_size=1); print(next(entries)[0])")
        ran = subprocess.run([sys.executable, '-c', text], capture_output=True, text=True, timeout=PATIENCE)
        self.assertEqual((ran.returncode, ran.stdout, ran.stderr), (0, '0\n', ''))


class BesideALiar(Basics, OnBank):
    has_liar = True

    def test_paged_sums_are_right_while_transfers_run(self):
        began, entries = time.monotonic(), set()
        with self.transfers() as made:
            for _ in range(SUMS):
                with self.read() as r:
                    self.assertEqual(total_of(r), TOTAL)
                    entries.add(r.entry)
        print(f'# {SUMS} sums at {len(entries)} entries beside {len(made)} transfers took {time.monotonic() - began:.1f} s')
        self.assertGreater(len(entries), SUMS // 20)

    def test_sums_without_a_transaction_go_wrong(self):
        def total():
            return sum(value for name in MAPS for start in range(0, ACCOUNTS, 12)
                       for _, value in read_range(self.bank, name, start=start, limit=12, timeout=PATIENCE).entries)
        self.save()
        until(lambda: total() == TOTAL, 'a right sum at rest')
        with self.transfers():
            until(lambda: total() != TOTAL, 'a wrong sum', turn=lambda: None)

    def test_threads_share_a_transaction(self):
        with self.transfers(), ThreadPoolExecutor(4) as pool, self.read() as r:
            self.assertEqual(set(pool.map(total_of, [r] * 20)), {TOTAL})

    def test_asyncio_reads_in_a_transaction(self):
        async def total():
            async with self.read(proof=True) as r:
                saved = await asyncio.gather(*(r.lookup('savings', account) for account in range(ACCOUNTS)))
                moment = check_read(r.proof, 'site')
                self.assertTrue(moment.includes(check_proof(await r.prove('savings', 1), 'site')))
                self.assertEqual((await r.read_range('savings')).version, moment.versions['savings'])
                return sum(saved) + sum([value async for _, value in r.scan('checking', page_size=7)])

        async def totals():
            return await asyncio.gather(*(total() for _ in range(5)))
        with self.transfers():
            self.assertEqual(asyncio.run(totals()), [TOTAL] * 5)

    def test_a_scan_stays_at_one_version(self):
        async def in_asyncio():
            entries = scan_async(self.bank, 'checking', page_size=4, timeout=PATIENCE)
            first = await anext(entries)
            self.save(last)
            return dict([first] + [entry async for entry in entries])

        def blocking():
            entries = scan(self.bank, 'checking', page_size=4, timeout=PATIENCE)
            first = next(entries)
            self.save(last)
            return dict([first, *entries])
        last = ACCOUNTS - 1
        for run in blocking, lambda: asyncio.run(in_asyncio()):
            balance = self.save(last)
            with warnings.catch_warnings(action='error', category=RuntimeWarning):
                found = run()
            self.assertEqual((len(found), found[last], self.bank._on), (ACCOUNTS, balance, []))

    def test_a_transaction_ends_when_all_hosts_restart(self):
        with self.read() as r:
            r.lookup('checking', 0)
            self.save()
            self.hosts.kill(*self.names)
            self.hosts.start(*self.names)
            must('committee', 'bank.toml', '--wait', '--timeout', PATIENCE)
            for read in lambda: r.lookup('checking', 0), lambda: total_of(r):
                with self.assertRaises(Stale) as ended:
                    read()
                self.assertEqual(ended.exception.cause, 'transaction_ended')

    def test_transactions_survive_the_stop_of_a_host(self):
        for host in self.names:
            with self.read() as r:
                balance = r.lookup('checking', 0)
                self.save()
                self.hosts.kill(host)
                try:
                    self.assertEqual((r.lookup('checking', 0), total_of(r)), (balance, TOTAL))
                finally:
                    self.hosts.start(host)
            must('committee', 'bank.toml', '--wait', '--timeout', PATIENCE)

    def test_forged_answers_and_refusals_are_never_returned(self):
        balances = {1: self.save(1), 2: self.save(2)}

        def lies_if_asked_alone():
            with coalition.Agent() as agent:
                asked = agent.bind_file('site', 'bank').query_with('balance', {'account': 1}, one_member=True, timeout=PATIENCE)
                return asked.value == balances[1] + 7
        until(lies_if_asked_alone, 'the forged balance')
        for _, (account, balance) in itertools.product(range(10), balances.items()):
            with coalition.Agent() as agent, self.assertNoLogs('coalition'):
                bank = agent.bind_file('site', 'bank')
                self.assertEqual(bank.call('balance', account=account, timeout=PATIENCE), balance)
                self.assertEqual(bank.query(bytes([0, account]), PATIENCE).answer, coalition.type_of('u64').encode(balance))
                with self.assertRaises(Refused) as refused:
                    bank.call('balance', account=ACCOUNTS, timeout=PATIENCE)
                self.assertEqual((refused.exception.words, refused.exception.certified), ('unknown: no such account', True))

    def test_a_query_that_members_answer_differently_fails(self):
        with self.assertRaisesRegex(MosaikError, 'reads a clock') as failed:
            self.bank.call('process', timeout=PATIENCE)
        self.assertEqual(failed.exception.cause, 'not_certified')
        self.assertGreater(self.bank.query_with('process', one_member=True, timeout=PATIENCE).value, 0)
        for option in 'certified', 'proof':
            with self.assertRaises(MosaikError) as failed:
                self.bank.query_with('process', timeout=PATIENCE, **{option: True})
            self.assertEqual((failed.exception.cause, failed.exception.vouched), ('not_certified', None))

    def test_queries_of_an_asyncio_agent(self):
        async def main():
            async with aio.Agent('site', timeout=PATIENCE) as me:
                self.assertEqual(await me.call('bank', 'balance', account=2), balance)
                result = await me.query_with('bank', 'balance', {'account': 2}, proof=True)
                proven = check_answer(result.proof, 'site', 'balance', {'account': 2})
                self.assertEqual((result.value, result.certified, result.entry), (proven.value, True, proven.entry))
                alone = await me.query_with('bank', 'add', dict(certified=1, proof=2, one_member=4), one_member=True)
                self.assertEqual((alone.value, alone.vouched), (7, 'one_member'))
                with self.assertRaises(Refused) as refused:
                    await me.query_with('bank', 'balance', {'account': ACCOUNTS}, proof=True)
                self.assertTrue(refused.exception.certified)
                self.assertIsNotNone(check_answer(refused.exception.proof, 'site', 'balance', {'account': ACCOUNTS}).refusal)
                with self.assertRaises(MosaikError) as failed:
                    await me.call('bank', 'process')
                self.assertEqual(failed.exception.cause, 'not_certified')
        balance = self.save(2)
        asyncio.run(main())
