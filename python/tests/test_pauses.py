"""Calls after a pause, and copies that are kept open, in the blocking package, asyncio and the gateway."""
import asyncio
import json
import signal
import subprocess
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

import coalition
import coalition.aio
import test_served as served
from clients_bed import Caller, OnCommittee
from committee import PATIENCE, until
from program import PROGRAM

TIMEOUT = 6.0
PAUSE = TIMEOUT + 1  # its length is what is tested, so these tests sleep


class Pauses(OnCommittee):
    def callers(self, group):
        """An agent for each kind of call, so that each kind is the first after the pause."""
        callers = {name: Caller(self.enterContext(coalition.Agent()).bind_file('work.toml'), f'{group} {name}.')
                   for name in Caller.WRITES + Caller.READS}
        for caller in callers.values():
            caller.timeout = TIMEOUT
        return callers

    def call_all(self, callers):
        for name, caller in callers.items():
            with self.subTest(name):
                getattr(caller, name)()

    def gateway(self):
        """A process, and a function that reads a note through it."""
        process = self.enterContext(subprocess.Popen(
            [PROGRAM, 'mcp', self.up.file, '--timeout', str(int(TIMEOUT))], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.DEVNULL, text=True, env=served.ENVIRONMENT))
        self.addCleanup(process.kill)

        def ask(method, meanwhile=lambda: None, **params):
            print(json.dumps({'jsonrpc': '2.0', 'id': 1, 'method': method, 'params': params}), file=process.stdin, flush=True)
            meanwhile()
            while 'id' not in (answer := json.loads(process.stdout.readline())):
                pass
            return answer['result']

        def read(meanwhile=lambda: None):
            return json.dumps(ask('tools/call', meanwhile, name='coalition_read', arguments={'surface': 'work:names'}))
        ask('initialize', protocolVersion='2025-06-18', capabilities={}, clientInfo={'name': 'test', 'version': '1'})
        return process, read

    def flood(self, collection):
        """More changes than a socket holds, so that the last ones wait at the member."""
        for n in range(32):
            collection.extend({f'flood {i}': f'{n:2}' * 30_000 for i in range(3)})
        collection.clear()

    def test_every_kind_of_call_after_a_pause(self):
        callers = self.callers('pause')
        time.sleep(PAUSE)
        self.call_all(callers)

    def test_every_kind_of_call_after_the_members_have_closed_the_links(self):
        callers, began = self.callers('restart'), time.monotonic()
        self.up.kill(list(self.up.members))
        Caller(self.bond, 'restarted.')
        time.sleep(max(0, began + PAUSE - time.monotonic()))
        self.call_all(callers)

    def test_a_stopped_process_reads_what_was_written_meanwhile(self):
        client = self.program(f"notes.timeout = {TIMEOUT}; print('ready'); input(); print(notes.online, notes.get('stopped')); "
                              "notes['stopped'] = 'seen'")
        gateway, read = self.gateway()
        self.assertEqual(client.stdout.readline(), 'ready\n')
        self.assertNotIn('"error"', read())
        for process in client, gateway:
            process.send_signal(signal.SIGSTOP)
        began, notes = time.monotonic(), self.open('notes')
        self.flood(notes)
        notes['stopped'] = 'new'
        self.open('names').add('while stopped')
        time.sleep(max(0, began + PAUSE - time.monotonic()))
        print(file=client.stdin, flush=True)
        client.send_signal(signal.SIGCONT)
        out = client.communicate(timeout=PATIENCE)[0]
        self.assertEqual((out.split()[-1], client.returncode), ('new', 0), out)
        self.assertIn('while stopped', read(lambda: gateway.send_signal(signal.SIGCONT)))

    def test_asyncio_after_its_loop_was_blocked(self):
        async def main():
            async with coalition.aio.Agent(self.up.file, timeout=TIMEOUT) as me:
                await me.read('work:names')
                self.open('names').add('while blocked')
                self.open('notes')['blocked'] = 'yes'
                time.sleep(PAUSE)
                self.assertIn('while blocked', str(await me.read('work:names')))
                self.assertIn('yes', str(await me.read('work:notes', key='blocked')))
        asyncio.run(main())


class Copies(OnCommittee):
    def other(self, name):
        return self.enterContext(coalition.Agent()).bind_file('work.toml').open(name, PATIENCE)

    def test_kept_collections_follow_the_writes_of_others(self):
        notes, names, lead, queue = map(self.open, ('notes', 'names', 'lead', 'next'))
        self.other('notes')['kept'] = 'new'
        self.other('names').add('kept')
        self.other('lead').write(7)
        self.other('next').insert(1, 2, 'kept')
        until(lambda: notes.get('kept') == 'new' and 'kept' in names and lead.get() == 7 and queue.min() == (1, 2, 'kept'),
              'the copies to change')

    def test_a_read_catches_up_where_no_thread_runs_the_loop(self):
        notes = self.open('notes')
        self.enterContext(coalition.when.appended(self.open('events'), lambda item: False))
        self.other('notes')['manual'] = 'new'
        until(lambda: notes.get('manual') == 'new', 'the copy to change')

    def test_a_copy_that_has_not_arrived_is_not_empty(self):
        self.other('notes')['early'] = 'there'
        self.assertEqual(coalition.Map(self.bond, self.bond.surface('notes'), timeout=PATIENCE).get('early'), 'there')

    def check_outage(self, begin, end):
        notes, names, watch = self.open('notes'), self.open('names'), coalition.Watch(self.bond, 'notes', 'x', timeout=PATIENCE)
        notes['outage'] = 'before'
        until(lambda: notes.online and names.online and watch.online, 'the copies to be current')
        begin()
        try:
            until(lambda: not (notes.online or names.online or watch.online), 'the copies to notice')
            notes.timeout = names.timeout = 0.3
            for read in (lambda: dict(notes.items()), lambda: notes['outage'], lambda: 'outage' in notes,
                         lambda: len(names), lambda: list(names)):
                self.assertRaisesRegex(coalition.Stale, 'no member has confirmed .* 300 ms', read)
            names.allow_stale = notes.allow_stale = True
            self.assertEqual(notes['outage'], 'before')
            notes.allow_stale, notes.timeout = False, PATIENCE
            pool = self.enterContext(ThreadPoolExecutor(1))
            waiting = pool.submit(notes.get, 'outage')
        finally:
            end()
        self.assertEqual(waiting.result(PATIENCE), 'before')
        until(lambda: watch.online, 'the watch to be served again')

    def test_hosts_that_have_stopped(self):
        self.check_outage(self.stop, self.start)

    def test_a_host_that_is_cut_off_from_the_others(self):
        """It answers pings and welcomes readers, but renews no certificate."""
        def signal_two(signo):
            for member in list(self.up.members)[1:]:
                self.up.signal(member, signo)
        notes = self.open('notes')
        self.addCleanup(signal_two, signal.SIGCONT)
        signal_two(signal.SIGSTOP)
        stopped = time.monotonic()
        until(lambda: not notes.online and time.monotonic() > stopped + 16, 'the last certificate to be too old')
        notes.timeout = 1
        self.assertRaises(coalition.Stale, len, notes)


if __name__ == '__main__':
    unittest.main(verbosity=2)
