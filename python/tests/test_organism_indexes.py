"""Declared indexes, on one replica in this process."""
import collections
import json
import random
import re
import tempfile
import unittest
from pathlib import Path
from typing import Annotated

from assets import Asset, Assets
from build_bed import build, file_for, use_python
from coalition import MosaikError
from coalition.organism import Closed, Index, Map, On, Organism, OwnKey, Peer, Refusal, Replica, Since, Stream, command, u32
from program import Up, run
from tap import PATIENCE, Missing, until


def organism(revision: int = 0, **hints: object) -> type:
    return type('Made', (Organism,), {'__annotations__': hints}, revision=revision)


class Seeded(unittest.TestCase):
    def compare(self, client: Assets, revision: int) -> None:
        assets, shares = dict(client.assets), dict(client.shares)
        self.assertEqual(list(client.by_owner), sorted((a.owner, key) for key, a in assets.items()))
        self.assertEqual(list(client.by_serial), sorted((a.serial, key) for key, a in assets.items() if a.serial is not None))
        self.assertEqual(list(client.holders), sorted((key.asset, key) for key in shares))
        if revision:
            self.assertEqual(list(client.by_size), sorted((((a.colour, a.size), key) for key, a in assets.items()),
                                                          key=lambda row: (row[0][0] or '', row[0][1], row[1])))
            self.assertEqual(list(client.by_amount), sorted((n, key) for key, n in shares.items()))

    def play(self, replica: Replica[Assets], revision: int, steps: int, ends: list[str]) -> set[str]:
        client, chance, seen = replica.client(), random.Random(revision), collections.Counter[str]()
        for _ in range(steps):
            key = f'k{chance.randrange(25)}'
            asset = Asset(chance.choice(['a', 'ab', 'b', '']), chance.randrange(-300, 300), chance.choice([None, *range(12)]),
                          chance.choice([None, 'red', 'blue']) if revision else None)
            try:
                if chance.randrange(5):
                    client.put(key, asset, chance.choice(['', '', '', 'catch', *ends]))
                else:
                    client.remove(key, chance.choice(['pop', 'owner', 'item', 'clear', 'update']))
            except (MosaikError, KeyError, MemoryError) as e:
                seen['unique' if str(e).startswith('unique: ') else type(e).__name__] += 1
            self.compare(client, revision)
        self.assertGreater(len(client.assets), 3)
        return set(seen)


class Native(Seeded):
    def test_an_index_equals_its_map_after_commands_refusals_failures_skips_and_an_upgrade(self) -> None:
        replica, ends = Replica(Assets, revision=0), ['refuse', 'fail', 'skip']
        self.assertEqual(self.play(replica, 0, 300, ends), {'unique', 'Refusal', 'KeyError', 'MemoryError'})
        replica.upgrade()
        self.compare(replica.client(), 1)
        self.assertEqual(len(list(replica.client().by_size.find(('first',)))), 3)  # on_upgrade found it filled
        self.play(replica, 1, 300, ends)

    def test_reads(self) -> None:
        client, owners = Replica(Assets).client(), ['', 'a', 'a', 'a\0', 'ab', 'a\U0010ffff', 'b', '\ud7ff', '\ue000']
        for n, owner in enumerate(owners):
            client.put(f'k{n}', Asset(owner, n - 4, n, 'red' if n % 2 else None), '')
        rows, index = [(owner, f'k{n}') for n, owner in enumerate(owners)], client.by_owner
        for prefix in {*owners, 'c'}:
            self.assertEqual(list(index.range(prefix=prefix)), [row for row in rows if row[0].startswith(prefix)])
        self.assertEqual(list(index.find('a', reverse=True)), ['k2', 'k1'])
        self.assertEqual(list(index.range(start='a', stop='ab')), rows[1:4])
        self.assertEqual(list(index.range(prefix='a', start='', stop='c', after=rows[1], limit=2)), rows[2:4])
        self.assertEqual(list(index.range(after=rows[2], reverse=True)), rows[1::-1])
        self.assertEqual((client.by_serial.get(3), client.by_serial.get(99), 'a' in index, 'c' in index, len(index)),
                         ('k3', None, True, False, 9))
        self.assertEqual(list(client.by_serial.range(after=(7, 'k7'))), [(8, 'k8')])
        self.assertEqual(list(client.by_size.range(prefix=('red',), stop=('red', 1))), [(('red', -3), 'k1'), (('red', -1), 'k3')])
        with self.assertRaisesRegex(TypeError, 'a tuple of the leading fields, of colour, size'):
            client.by_size.find('red')
        with self.assertRaises(TypeError):
            index['a'] = 'k0'

    def test_a_key_that_is_too_long_refuses_the_command(self) -> None:
        client = Replica(Assets).client()
        with self.assertRaises(Refusal):
            client.put('k', Asset('a', 0, 1, 'x' * 600), '')
        self.assertEqual((len(client.assets), len(client.by_owner)), (0, 0))

    def test_an_upgrade_names_duplicates(self) -> None:
        class Names(Organism, revision=1):
            names: Map[str, u32]
            by_number: Annotated[Index[u32, str], On('names', unique=True), Since(1)]

            @command
            def put(self, name: str, number: u32) -> None:
                self.names[name] = number
        replica = Replica(Names, revision=0)
        for name, number in ('ann', 1), ('bob', 2), ('cy', 1):
            replica.client().put(name, number)
        with self.assertRaisesRegex(MosaikError, r"'cy' and 'ann' in names have the same value; remove the duplicates \(1\)"):
            replica.upgrade()

    def test_the_layout_says_what_the_index_is_on(self) -> None:
        def layout(on: On) -> str:
            made = organism(a=Map[str, Asset], b=Map[str, Asset], c=Map[str, str], index=Annotated[Index[str, str], on], revision=1)
            return made._definition.plans[0].shape.layout
        self.assertEqual([layout(on) for on in (On('a', 'owner'), On('b', 'owner'), On('a', 'owner', unique=True), On('c'))],
                         ['IndexOf_a{owner:str,key:str}', 'IndexOf_b{owner:str,key:str}', 'UniqueIndexOf_a{owner:str}',
                          'IndexOf_c{value:str,key:str}'])

    def test_an_index_of_a_closed_map_is_closed(self) -> None:
        def closure(of_map: object, *of_index: object) -> object:
            made = organism(2, owners=Annotated[Map[Peer, Peer], of_map], index=Annotated[(Index[Peer, Peer], On('owners'), *of_index)])
            Replica(made)
            return made._definition.surfaces[1].closed
        self.assertEqual([closure('open'), closure(Closed), closure(OwnKey(1)), closure(Closed(1), OwnKey(1))],
                         [None, Closed(), Closed(1), OwnKey(1)])
        with self.assertRaisesRegex(TypeError, 'it would show what owners hides'):
            closure(Closed(1), OwnKey(2))

    def test_mistakes(self) -> None:
        for hint, text in ((Index[str, str], 'declare an index'), (Annotated[Map[str, str], On('assets')], 'declare an index'),
                           (Annotated[Index[str, str], On('log')], 'not a Map'),
                           (Annotated[Index[str, str], On('assets', 'ownr')], "not 'ownr'; it has owner, size"),
                           (Annotated[Index[Asset, str], On('assets')], 'no key may grow'),
                           (Annotated[Index[str, str], On('assets', 'size')], r'write Index\[the type of size,'),
                           (Annotated[Index[str, str], On('assets', 'owner'), Since(2)], 'it is of revision 2')):
            with self.subTest(text), self.assertRaisesRegex(TypeError, text):
                organism(1, assets=Map[str, Asset], log=Stream[str], index=hint)


class Module(Seeded):
    @classmethod
    def setUpClass(cls) -> None:
        try:
            use_python()
        except Missing as e:
            raise unittest.SkipTest(str(e)) from None
        folder = tempfile.TemporaryDirectory()
        cls.addClassCleanup(folder.cleanup)
        cls.module = build(Path(__file__).with_name('assets.py'), '-o', Path(folder.name, 'assets.wasm'))['file']

    def test_an_index_equals_its_map(self) -> None:
        self.assertEqual(self.play(Replica(Assets, module=self.module), 1, 200, ['refuse', 'fail']), {'unique', 'Refusal', 'MosaikError'})

    def test_a_query_over_20000_rows_has_enough_fuel_only_with_the_index(self) -> None:
        client = Replica(Assets, module=self.module).client()
        for first in range(0, 20000, 250):
            client.load(first, 250)
        self.assertEqual(client.owned('o7'), list(range(7, 20000, 200)))
        with self.assertRaisesRegex(MosaikError, 'fuel'):
            client.scanned('o7')

    def test_an_upgrade_fills_an_index_of_20000_rows(self) -> None:
        source = Path(__file__).with_name('assets.py').read_text(encoding='utf-8')
        first = re.sub(r'.*(Since|AddedIn)\(1\).*\n', '', source).replace('revision=1', 'revision=0')
        with tempfile.TemporaryDirectory() as folder:
            Path(folder, 'first.py').write_text(first, encoding='utf-8')
            Path(folder, 'assets.toml').write_text('schema_version = 1\nkind = "organism"\nname = "assets"\nacl = []\ntrust = "all"\n'
                                                   '[content]\ntype = "assets"\n', encoding='utf-8')
            file = file_for(build(Path(folder, 'first.py'), '-o', Path(folder, 'first.wasm')), Path(folder, 'assets.toml'))
            with Up(folder, file, name='run') as up:
                wait = '--timeout', int(4 * PATIENCE)
                for n in range(0, 20000, 250):
                    self.assertEqual(run('call', up.dir, 'assets', 'load', json.dumps({'first': n, 'n': 250}), *wait).status, 0)
                ran = run('upgrade', up.dir, self.module, '--yes', *wait)
                self.assertEqual(ran.status, 0, ran)
                site = Path(folder, 'site')
                until(lambda: run('handshake', up.dir, '-o', site).status == 0 and
                      'by_size' in (site / 'handshake.json').read_text(encoding='utf-8'), 'a handshake of revision 1')
                ran = run('get', site, '--map', 'by_size', '--to', '{"colour": "first"}', '--reverse', '--limit', 1, *wait)
                self.assertIn('{"colour":null,"size":19999,"key":"k19999"}', ran.out, ran)
