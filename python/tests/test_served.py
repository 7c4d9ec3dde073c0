"""A file of surfaces, served by `coalition up`: from the command line and from Python, with proofs."""
import json
import os
import pathlib
import resource
import signal
import subprocess
import tempfile
import time
import unittest

import coalition
from committee import NEVER, PATIENCE, free_port, until
from coalition import reports
from program import PROGRAM, Up, run as run_program

ENVIRONMENT = {k: v for k, v in os.environ.items() if k not in ('LD_PRELOAD', 'ASAN_OPTIONS')}
HEADING = 'schema_version = 1\nkind = "organism"\nname = "work"\n'
TABLES = [f'[[surface]]\nkind = "{kind}"\nname = "{name}"\nlayout = "{layout}"\n{more}' for kind, name, layout, more in (
    ('map', 'notes', 'str>str', ''), ('map', 'jobs', 'i16>Job{title:str,tags:*str,state:(Open=0,Done=1{at:?u32})}', ''),
    ('queue', 'next', 'u8>str', 'capacity = 2\n'), ('set', 'names', 'str', ''), ('cell', 'lead', 'u128', ''),
    ('stream', 'events', 'Event{n:u8}', ''))]
JOB = {'title': 'é "x"', 'tags': ['a'], 'state': {'Done': {'at': None}}}
WAIT = ('--timeout', str(PATIENCE))


def run(*args, status=0):
    """What the program prints, on both of its outputs."""
    ran = run_program(*args, env=ENVIRONMENT)
    assert ran.status == status, (args, ran)
    return ran.out + ran.err


def write(name, text):
    pathlib.Path(name).write_text(text)
    return name


class OnCommittee(unittest.TestCase):
    """The cases of a subclass share one committee."""
    heading = HEADING + 'trust = "all"\n'

    @classmethod
    def start(cls):
        cls.up = Up('.', 'work.toml', name='coalition-work', env=ENVIRONMENT)
        cls.up.wait(lambda: cls.up.ready, '`up` to be ready')
        cls.peers = [member['peer'] for member in cls.up.members.values()]

    @classmethod
    def stop(cls):
        cls.up.stop()

    @classmethod
    def setUpClass(cls):
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.addClassCleanup(os.chdir, os.getcwd())
        os.chdir(folder.name)
        write('work.toml', cls.heading + ''.join(TABLES))
        cls.addClassCleanup(cls.stop)
        cls.start()

    def setUp(self):
        agent = coalition.Agent()
        self.addCleanup(agent.close)
        self.bond = agent.bind_file('work.toml')

    def open(self, name):
        return self.bond.open(name, PATIENCE)


class Served(OnCommittee):
    """The cases run in the order of their names."""

    def prove(self, name, key=None, **more):
        return coalition.prove(self.bond, name, key, timeout=PATIENCE, **more)

    def test_2_health(self):
        """Python and `status -v` name the same members; a short id is enough for --remove."""
        def health():
            return reports.health(self.bond.agent, 'work.toml', timeout=PATIENCE)
        until(lambda: health()['healthy'], 'a healthy committee')
        self.assertEqual([m['peer'] for m in health()['members']], sorted(self.peers))
        peer = self.peers[0]
        self.assertIn(f'node {peer[:16]} at', run('status', 'work.toml', *WAIT))
        self.assertIn(f'member     {peer}  ', run('status', '-v', 'work.toml', *WAIT))
        remove = ('committee', 'work.toml', '-c', 'work', '--message', *WAIT, '--remove')
        self.assertEqual(run(*remove, peer[:16].upper()), run(*remove, peer))
        self.assertIn('matches 0 members', run(*remove, '0' * 16, status=2))

    def test_2_reports(self):
        """Python's reports equal the program's, and both diff and freeze notice an edited committee."""
        operator, port = run('key', 'new', 'reports.key').strip(), free_port()
        old, new = (write(f'{digit}.toml', f'schema_version = 1\ninstance_name = "é/x"\noperator = "{operator}"\n'
                          f'[atlas]\ninstance = "a"\nacl = []\ncommittee = ["{digit * 64}@127.0.0.1:{port}"]')
                    for digit in '12')
        printed = json.loads(run('diff', old, new, '--json', status=1))
        self.assertEqual(reports.diff(old, new) | {'error': printed['error']}, printed)
        self.assertEqual(reports.c_header(new), run('freeze', '--c', new))
        run('handshake', old)
        handshake = reports.handshake(old)
        self.assertEqual(handshake.page, pathlib.Path(handshake.name + '.html').read_text())
        self.assertIn('atlas.description', handshake.facts['missing'])
        self.assertRaisesRegex(coalition.MosaikError, 'give a coalition file', reports.diff, old, 'work.toml')
        self.assertFalse(reports.health(self.bond.agent, old, 'atlas', timeout=0.1)['available'])
        run('deploy', old, '-c', 'atlas', '-k', 'reports.key', '-o', 'atlas.deployment')
        run('freeze', old)
        self.assertIn('stop: `committee` of atlas', run('freeze', new, status=1))

    def test_1_both_sides_read_what_the_other_wrote(self):
        self.assertEqual(len(self.peers), 3)
        jobs, where = self.open('jobs'), ('work.toml', '--map', 'jobs', *WAIT)
        jobs[10] = JOB
        self.assertEqual(jobs[10], JOB)
        printed = run('get', *where, '10')
        self.assertEqual(json.loads(printed), JOB)
        self.assertEqual(run('put', *where, '--', '9', printed, '-1', printed, '-20', printed), 'version 2\n')
        self.assertEqual([line.split('\t')[0] for line in run('get', *where).splitlines()], ['-20', '-1', '9', '10'])
        self.assertEqual(run('del', *where, '9', '10'), 'version 3\n')
        del jobs[-1]
        self.assertEqual(dict(jobs.items()), {-20: JOB})
        self.assertRaises(KeyError, jobs.__delitem__, 9)
        self.assertIn('not there', run('get', *where, '9', status=1))

    def test_2_other_commands_take_the_file(self):
        run('collection', 'write', 'work.toml', 'work', 'stream', 'events', 'append', '{"n": 7}', *WAIT)
        self.assertIn('"n":7', run('get', 'coalition-work', '-c', 'work', '--stream', 'events', '--oldest', '-n', '1', *WAIT))
        self.assertEqual(self.open('events').next(PATIENCE).value, {'n': 7})
        self.assertIn('"title"', run('get', 'coalition-work/work.toml', '-c', 'work', '--map', 'jobs', *WAIT))
        self.assertEqual(run('bind', 'work.toml', *WAIT).count('read: admitted'), len(TABLES))
        run('handshake', 'coalition-work/work.toml')
        self.assertIn('events', pathlib.Path('work.html').read_text())

    def test_3_mistakes_say_what_to_write(self):
        for said, *args in (('choose one: --map notes, --map jobs', 'get', 'work.toml', 'k'),
                            ('has no title', 'put', 'work.toml', '-m', 'jobs', '1', '{"state": "Open"}'),
                            ('-32768 to 32767', 'get', 'work.toml', '-m', 'jobs', '40000'),
                            ('quote a value', 'put', 'work.toml', '-m', 'notes', 'k', 'two', 'words'),
                            ('kind = "organism"', 'up', write('a.toml', 'schema_version = 1\nname = "a"\n' + TABLES[0])),
                            ('`coalition collection txn`', 'txn'),
                            ('did you mean "surface"', 'up', write('d.toml', HEADING + '[[surfaces]]\n')),
                            ('unknown type "string"', 'up', write('e.toml', HEADING + TABLES[0].replace('str>', 'string>'))),
                            ('add [[surface]]', 'up', write('b.toml', HEADING + '[content]\ntype = "collections"\n')),
                            ('coalition up c.toml', 'get', write('c.toml', HEADING.replace('work', 'c') + TABLES[0]))):
            self.assertIn(said, run(*args, status=2))
        self.assertRaisesRegex(KeyError, 'there are: notes, jobs', self.open, 'note')
        self.assertNotIn('wanted wanted', run('retire', 'work.toml', status=2))
        edited = write('f.toml', HEADING + ''.join(TABLES).replace('u128', 'i128'))
        self.assertIn('founded with other surfaces', run('get', edited, '-m', 'notes', *WAIT))

    def test_4_proofs_of_each_shape(self):
        self.open('next').extend([(5, 1, 'dropped'), (7, 2, 'b'), (2**64 - 1, 3, 'c')])
        self.open('names').add('x' * 2000)
        self.open('lead').write(2**100)
        for name, key, value, priority in (('next', 3, 'c', 2**64 - 1), ('next', 1, None, None),
                                           ('names', 'x' * 2000, 'x' * 2000, None), ('names', 'y', None, None),
                                           ('lead', None, 2**100, None)):
            p = coalition.check_proof(self.prove(name, key), 'coalition-work', surface=name, key=key)
            self.assertEqual((p.key, p.present, p.value, p.priority, p.version), (key, value is not None, value, priority, 1))

    def test_5_what_a_judge_refuses(self):
        self.open('notes')['k'] = 'v'
        proof = self.prove('notes', 'k', max_age=3600)
        then = coalition.check_proof(proof, 'coalition-work', max_age=3600).time_ms // 1000
        self.assertEqual(coalition.check_proof(proof.hex(), 'coalition-work').value, 'v')
        self.assertEqual(coalition.lookup(self.bond, 'notes', 'k', timeout=PATIENCE), 'v')
        self.assertTrue(coalition.Transaction(self.bond).then(self.open('events')).append({'n': 1}).commit(PATIENCE).succeeded)
        for ask in (lambda: self.prove('notes', 'k'), lambda: run('get', 'work.toml', '-m', 'notes', 'k', '--proof=-', *WAIT)):
            began = time.time() * 1000
            until(lambda: coalition.check_proof(ask(), 'coalition-work').time_ms > began, 'a proof with a recent time')
        kept = pathlib.Path('coalition-work/work.toml').read_text()
        strangers = HEADING + f'committee = ["{coalition.peer_of(coalition.new_key())}@127.0.0.1:1"]\n'
        pathlib.Path('raw.proof').write_bytes(proof)
        for error, text, asked in ((coalition.Stale, kept, {'max_age': 5, 'now': then + 7}),
                                   (coalition.Refused, kept, {'key': 'j'}), (coalition.Refused, kept, {'surface': 'jobs'}),
                                   (coalition.Refused, kept.replace('"work"', '"other"'), {}),
                                   (coalition.Refused, kept.replace('str>str', 'str>bytes'), {}),
                                   (coalition.BadSignature, strangers, {})):
            self.assertRaises(error, coalition.check_proof, proof, write('trust.toml', text), **asked)
            options = [f'--{dict(max_age="max-age", now="at").get(k, k)}={v}' for k, v in asked.items()]
            self.assertIn('refused', run('check', 'proof', 'raw.proof', '--trust', 'trust.toml', *options, status=1))
        self.assertIn('nobody is trusted', run('check', 'proof', 'raw.proof', '--trust', 'work.toml', status=2))

    def test_5_ctrl_c_ends_a_wait(self):
        notes, feed = self.open('notes'), coalition.Feed(self.bond, self.bond.surface('events'), from_newest=True)
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, signal.default_int_handler))
        for wait in (self.bond.agent.run, feed.next, lambda s: notes.wait(99, s), coalition.when.reaches(notes, 99).wait):
            with self.assertRaises(KeyboardInterrupt):
                signal.setitimer(signal.ITIMER_REAL, 0.05)
                wait(NEVER)
        self.assertRaisesRegex(coalition.TimedOut, 'after 250 ms', notes.wait, 99, 0.25)

    def test_5_an_event_counts_across_the_slices_of_a_wait(self):
        notes = self.open('notes')

        def write_between_slices(*_):
            notes['tick'] = str(notes.version)
            signal.setitimer(signal.ITIMER_REAL, 0.5)  # again, in case the wait had not begun
        self.addCleanup(signal.signal, signal.SIGALRM, signal.signal(signal.SIGALRM, write_between_slices))
        self.addCleanup(signal.setitimer, signal.ITIMER_REAL, 0)
        signal.setitimer(signal.ITIMER_REAL, 0.05)
        coalition.when.updated(notes).wait(PATIENCE)

    def test_6_a_restart_keeps_the_data(self):
        self.open('notes')['kept'] = 'yes'
        self.stop()
        self.assertIn('`coalition up work.toml`', run('get', 'work.toml', '-m', 'notes', '--timeout', '1', status=3))
        self.assertIn('notes', run('replay', 'coalition-work'))
        self.assertIn('other surfaces', run('up', write('fewer.toml', HEADING + TABLES[0]), status=2))
        write('work.toml', HEADING + '[content]\ntype = "collections"\n' + ''.join(reversed(TABLES)))
        self.start()
        self.assertEqual(run('get', 'work.toml', '-m', 'notes', '--prefix', 'ke', *WAIT), 'kept\tyes\n')

    def test_7_a_proof_after_a_roster_change_is_judged_offline(self):
        run('committee', 'work.toml', '-c', 'work', '--remove', self.peers[0], '--key', 'coalition-work/operator.key')
        until(lambda: coalition.check_proof(self.prove('notes', 'k'), 'coalition-work').epoch == 2, 'the next epoch')
        run('put', 'work.toml', '-m', 'notes', 'late', 'news', *WAIT)
        run('get', 'work.toml', '-m', 'notes', 'late', '--proof', 'late.proof', *WAIT)
        self.stop()
        lines = pathlib.Path('coalition-work/work.toml').read_text().splitlines(keepends=True)
        for unknown in ('operator', 'committee'):
            trust = write('trust.toml', ''.join(line for line in lines if not line.startswith(unknown)))
            said = json.loads(run('check', 'proof', 'late.proof', '--trust', trust, '--json'))
            self.assertEqual((said['verdict'], said['key'], said['value'], said['epoch']), ('present', 'late', 'news', 2))
            self.assertEqual(coalition.check_proof(pathlib.Path('late.proof').read_bytes(), trust).version, said['version'])

    def test_7_retirement_is_said(self):
        write('gone.toml', self.heading.replace('work', 'gone') + TABLES[0])
        for retired in False, True:
            with open('up.log', 'w') as log:
                up = subprocess.Popen([PROGRAM, 'up', 'gone.toml'], stdin=subprocess.DEVNULL, stdout=log, env=ENVIRONMENT)
            try:
                until(lambda: 'Ctrl-C' in pathlib.Path('up.log').read_text(), 'the advice')
                self.assertEqual('gone is retired' in pathlib.Path('up.log').read_text(), retired)
                if not retired:
                    run('put', 'gone.toml', 'k', 'v', *WAIT)
                    run('retire', 'gone.toml', 'gone', '-r', 'retired', '-k', 'coalition-gone/operator.key', *WAIT)
                    until(lambda: 'answered, retired' in run('status', 'gone.toml'), 'the summary of status')
                    self.assertRegex(run('bind', 'gone.toml', *WAIT), 'gone +retired')
            finally:
                up.terminate()
                up.wait(PATIENCE)

    def test_8_a_node_of_its_own_with_an_acl(self):
        peer, address = run('key', 'new', 'one.key').strip(), f'127.0.0.1:{free_port()}'
        write('one.toml', f'{HEADING}committee = ["{peer}@{address}"]\n'
              f'acl = [{{ require = "peers", peers = ["{peer}"] }}]\n{TABLES[0]}')
        write('node.toml', f'key = "one.key"\nlisten = "{address}"\ndir = "one"\ncomponents = [{{ file = "one.toml" }}]\n')
        for options, said in (([], 'once with --found'), (['--found'], 'leading')):
            with open('node.log', 'w') as log:
                node = subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', 'node.toml', *options], stderr=log, env=ENVIRONMENT)
            try:
                until(lambda: said in pathlib.Path('node.log').read_text(), said)
                if options:
                    self.assertIn('clause', run('put', 'one.toml', 'k', 'v', *WAIT, status=1))
                    self.assertIn('not there', run('get', 'one.toml', 'k', *WAIT, status=1))
                    self.assertIn('clause', run('bind', 'one.toml', '--write', *WAIT, status=1))
            finally:
                node.terminate()
                node.wait(PATIENCE)

    def test_8_a_member_states_its_choices_and_keeps_a_journal(self):
        key, address = coalition.new_key(), f'127.0.0.1:{free_port()}'
        own, events = f'{coalition.peer_of(key)}@{address}', coalition.Surface('stream', 'events', coalition.codec.STR)

        def add(member, name, members=(own,), surfaces=(events,), **more):
            ids = dict.fromkeys(('stable_id', 'deployment', 'content'), coalition.id_of(name))
            member.add_component(name, members=members, surfaces=surfaces, **ids, **more)

        def recorded(member):
            return {c['component'] for c in member.status()['components'] if 'journal' in c}

        with coalition.Agent(key=key, dir='chosen', listen=address, components=True) as member:
            three = [own, *(f'{coalition.peer_of(coalition.new_key())}@127.0.0.1:{free_port()}' for _ in range(2))]
            self.assertRaisesRegex(coalition.MosaikError, 'state trust', add, member, 'three', three)
            self.assertRaisesRegex(coalition.MosaikError, 'anybody could', add, member, 'far', [own, f'{"5a" * 32}@via-relay.invalid:1'])
            add(member, 'new')
            add(member, 'earlier', journal=False)
            add(member, 'maps', surfaces=[self.bond.surface('notes')])
            self.assertEqual(recorded(member), {'new'})
            until(lambda: member.run(0.05) or all(c['applied'] for c in member.status()['components']), 'the first entries')
        with coalition.Agent(key=key, dir='chosen', listen=address, components=True) as member:
            for name in 'new', 'earlier':
                add(member, name, found=False)
            self.assertEqual(recorded(member), {'new'})

    def test_9_a_member_whose_disk_takes_no_more_raises(self):
        key, address = coalition.new_key(), f'127.0.0.1:{free_port()}'
        ids = dict.fromkeys(('stable_id', 'deployment', 'content'), coalition.id_of('full'))
        limits = resource.getrlimit(resource.RLIMIT_FSIZE)
        with coalition.Agent(key=key, dir='full', listen=address, components=True) as member:
            member.add_component('full', members=[f'{member.peer}@{address}'], surfaces=[self.bond.surface('notes')], **ids)
            resource.setrlimit(resource.RLIMIT_FSIZE, (0, limits[1]))
            try:
                self.assertRaisesRegex(coalition.MosaikError, 'this member has stopped', member.run, PATIENCE)
            finally:
                resource.setrlimit(resource.RLIMIT_FSIZE, limits)
