"""Ranges of ordered maps, from Python and from the command line, through members and a replica."""
import json
import pathlib
import subprocess

import test_served as served
from coalition import BadSignature, Refused, Transaction, check_range, read_range, scan
from committee import PATIENCE, free_port, until
from program import PROGRAM, run

TABLES = ''.join(f'[[surface]]\nkind = "{kind}"\nname = "{name}"\nlayout = "{layout}"\n' for kind, name, layout in (
    ('ordered', 'paths', 'str>str'), ('ordered', 'scores', 'i32>str'), ('ordered', 'large', 'u16>str'),
    ('ordered', 'owned', 'Key{owner:str,n:u32}>str'), ('map', 'plain', 'Key{owner:str,n:u32}>str'), ('ordered', 'ids', 'id>u8'),
    ('ordered', 'queue', 'str>str')))
PATHS = {key: key.upper() for key in ('a', 'job', 'job/1', 'job/10', 'job/2', 'job0', 'z')}
OWNED = [({'owner': owner, 'n': n}, f'{owner} {n}') for owner, n in (('al', 5), ('alice', 2), ('alice', 300), ('bob', 1))]


def get(name, *options, status=0):
    ran = run('get', 'work.toml', '-m', name, *options, *served.WAIT, env=served.ENVIRONMENT)
    assert ran.status == status, ran
    return ran


def keys(name, *options):
    return [entry['key'] for entry in json.loads(get(name, *options, '--json').out)['entries']]


class Ranges(served.OnCommittee):
    """The cases run in the order of their names."""
    heading = served.OnCommittee.heading + TABLES

    @classmethod
    def setUpClass(cls):
        super().setUpClass()
        owned = [word for key, value in OWNED for word in (json.dumps(key), value)]
        for name, words in (('paths', [word for pair in PATHS.items() for word in pair]), ('owned', owned), ('plain', owned),
                            ('scores', ['-300', 'a', '-1', 'b', '0', 'c', '9', 'd', '200', 'e']),
                            ('ids', ['ab' * 32, '1', 'ac' * 32, '2'])):
            served.run('put', 'work.toml', '-m', name, *served.WAIT, '--', *words)

    def keys(self, name, **options):
        return [key for key, _ in read_range(self.bond, name, timeout=PATIENCE, **options).entries]

    def test_bounds_from_python(self):
        self.assertEqual(self.keys('paths', prefix='job/'), ['job/1', 'job/10', 'job/2'])
        self.assertEqual(self.keys('paths', prefix='job/', reverse=True, after='job/2'), ['job/10', 'job/1'])
        self.assertEqual(self.keys('paths', prefix='none'), [])
        self.assertEqual(self.keys('scores', start=-1, stop=200), [-1, 0, 9])
        self.assertEqual(self.keys('ids', prefix='ac'), ['ac' * 32])
        self.assertEqual(read_range(self.bond, 'owned', prefix={'owner': 'alice'}, timeout=PATIENCE).entries, OWNED[1:3])
        self.assertEqual(list(scan(self.bond, 'owned', reverse=True, page_size=1, timeout=PATIENCE)), OWNED[::-1])
        self.assertRaisesRegex(ValueError, 'leading fields', self.keys, 'owned', prefix={'n': 2})
        self.assertRaisesRegex(ValueError, 'only an ordered map', self.keys, 'plain')

    def test_bounds_on_the_command_line(self):
        self.assertEqual(get('paths', '--prefix', 'job/').out, 'job/1\tJOB/1\njob/10\tJOB/10\njob/2\tJOB/2\n')
        self.assertEqual(keys('scores'), [-300, -1, 0, 9, 200])
        self.assertEqual(keys('scores', '--from=-1', '--to', '200', '--reverse'), [9, 0, -1])
        self.assertEqual(keys('ids', '--prefix', 'ab'), ['ab' * 32])
        first = json.loads(get('paths', '--limit', '2', '--reverse', '--json').out)
        self.assertEqual((first['more'], first['next']), (True, 'job0'))
        self.assertEqual(keys('paths', '--limit', '2', '--reverse', '--after', first['next']), ['job/2', 'job/10'])
        self.assertIn('--after', get('paths', '--limit', '2').err)
        self.assertIn('--from and --to', get('scores', '--prefix', '1', status=2).err)
        self.assertIn('"ordered"', get('plain', '--limit', '1', status=2).err)

    def test_leading_fields_on_the_command_line(self):
        for name in 'owned', 'plain':
            self.assertEqual(keys(name, '--prefix', '{"owner": "al"}'), [OWNED[0][0]])
            self.assertEqual(keys(name, '--prefix', '{"n": 300, "owner": "alice"}'), [OWNED[2][0]])
            for wrong in 'alice', '{"n": 2}':
                ran = get(name, '--prefix', wrong, status=2 if name == 'owned' else 0)  # 0.4.0 accepts any text
                self.assertIn('leading fields', ran.err)
                self.assertEqual(ran.out, '')
        self.assertEqual(len(keys('plain', '--prefix', '{"owner":"al')), 3)

    def test_a_long_range_comes_in_pages_and_includes_own_writes(self):
        large, value = self.open('large'), 'x' * 50_000
        for n in range(14):
            large.insert(n, value)
            self.assertEqual(self.keys('large', reverse=True, limit=1), [n])
        page = read_range(self.bond, 'large', timeout=PATIENCE)
        self.assertTrue(page.more and len(page.entries) == 6)
        self.assertEqual(list(scan(self.bond, 'large', timeout=PATIENCE)), [(n, value) for n in range(14)])
        self.assertEqual(keys('large', '--from', '1'), list(range(1, 14)))
        self.assertEqual(keys('large', '--limit', '8'), list(range(8)))
        self.assertIn('--limit 6', get('large', '--proof', 'too-long.proof', status=2).err)
        self.assertFalse(pathlib.Path('too-long.proof').exists())

    def test_a_proof_is_verified_offline(self):
        def verdict(*options, status=0):
            return json.loads(served.run('check', 'proof', 'range.proof', '--trust', self.up.file, '--json', *options, status=status))

        self.assertEqual(keys('paths', '--prefix', 'job/', '--limit', '2', '--proof', 'range.proof'), ['job/1', 'job/10'])
        said = verdict('--prefix', 'job/', '--limit', '2', '--max-age', '1h')
        self.assertEqual((said['verdict'], said['lower'], said['higher']), ('partial', 'job', 'job/2'))
        self.assertEqual(said['entries'], [{'key': key, 'value': PATHS[key]} for key in ('job/1', 'job/10')])
        self.assertIn('leaves out further entries', verdict('--prefix', 'job/', status=1)['reason'])
        self.assertIn('another range', verdict('--prefix', 'job', '--limit', '2', status=1)['reason'])
        self.assertIn('not for one key', verdict('--key', 'job/1', status=1)['reason'])
        self.assertIn('another surface', verdict('--surface', 'owned', status=1)['reason'])
        self.assertTrue(check_range(pathlib.Path('range.proof').read_text(), self.up.file).more)
        get('paths', 'job/1', '--proof', 'range.proof')
        self.assertIn('not for a range', verdict('--prefix', 'job/', status=1)['reason'])

        proof = read_range(self.bond, 'owned', prefix={'owner': 'alice'}, proof=True, timeout=PATIENCE).proof
        proven = check_range(proof, self.up.file, surface='owned', prefix={'owner': 'alice'})
        self.assertEqual((proven.entries, proven.more, proven.lower, proven.higher), (OWNED[1:3], False, OWNED[0][0], OWNED[3][0]))
        self.assertRaises(Refused, check_range, proof, self.up.file, prefix={'owner': 'bob'})
        self.assertRaises(Refused, check_range, proof, self.up.file, surface='paths')
        self.assertRaises(BadSignature, check_range, proof.replace(b'alice 300', b'alice 301'), self.up.file)
        pathlib.Path('range.proof').write_bytes(proof)
        self.assertRegex(served.run('check', 'proof', 'range.proof', '--trust', self.up.file), r'(?s)verdict +complete.*value +"alice 300"')

    def test_a_transaction_changes_the_order_whole_or_not_at_all(self):
        queue = self.open('queue')
        queue.extend({'b': '1', 'd': '2'})
        result = (Transaction(self.bond).if_value(queue, 'b', '==', '1').if_absent(queue, 'c')
                  .then(queue).insert('c', '3').then(queue).remove('b').then(queue).insert('aa', '4')
                  .then(queue).get('c').then(queue).get('b')).commit(PATIENCE)
        self.assertEqual([step.value for step in result.steps[3:]], ['3', None])
        before = [('aa', '4'), ('c', '3'), ('d', '2')]
        self.assertEqual(read_range(self.bond, 'queue', timeout=PATIENCE).entries, before)
        for refused in (lambda steps: steps.compare_exchange('d', None, '5')), (lambda steps: steps.insert('x' * 600, '5')):
            begun = Transaction(self.bond).then(queue).remove('aa').then(queue).insert('b', '6').then(queue).insert('c', '7')
            self.assertRaises(Refused, refused(begun.then(queue)).commit, PATIENCE)
        queue.insert('e', '8')
        self.assertEqual(read_range(self.bond, 'queue', timeout=PATIENCE).entries, [*before, ('e', '8')])

    def test_a_replica_serves_ranges(self):
        listen, peer = f'127.0.0.1:{free_port()}', served.run('key', 'new', 'replica.key').split()[0]
        served.write('replica.toml', f'key = "replica.key"\nlisten = "{listen}"\ndir = "replica"\n'
                                     f'components = [{{ file = "{self.up.dir}/work.toml", replica = true }}]\n')
        with subprocess.Popen([PROGRAM, 'host', 'start', '--unsupervised', 'replica.toml'], stderr=subprocess.DEVNULL, env=served.ENVIRONMENT) as replica:
            try:
                until(lambda: run('get', 'work.toml', '-m', 'paths', '--prefix', 'job/1', '--through', f'{peer}@{listen}',
                                  env=served.ENVIRONMENT).out == 'job/1\tJOB/1\njob/10\tJOB/10\n', 'the replica to answer')
            finally:
                replica.terminate()

    def test_z_a_retired_map_answers_no_ranges(self):
        served.run('retire', self.up.file, 'work', '--reason', 'retired', '--key', self.up.key, *served.WAIT)
        until(lambda: 'no more reads' in run('get', 'work.toml', '-m', 'paths', '--prefix', 'job/', env=served.ENVIRONMENT).err, 'the refusal')
