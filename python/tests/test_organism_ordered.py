"""OrderedMap of coalition.organism, on one replica in this process."""
import enum
import random
import unittest
from dataclasses import dataclass

from coalition.organism import OrderedMap, Organism, Refusal, Replica, added, command, i32, observe, u32


@dataclass(frozen=True, order=True)
class Cell:
    row: i32
    name: str


class Grid(Organism):
    cells: OrderedMap[Cell, u32]
    texts: OrderedMap[str, u32]

    @command
    def put(self, cell: Cell, n: u32) -> None:
        self.cells[cell] = self.texts[cell.name] = n

    @command
    def drain(self, n: u32) -> list[i32]:
        """Takes the first entry again and again, from a map that this rule has filled."""
        for row in range(n, 0, -1):
            self.cells[Cell(row, '')] = 0
        return [self.cells.popitem()[0].row for _ in range(len(self.cells))][-2:]

    @observe('other', 'texts', ordered=True)
    def copy(self, key: str, n: u32) -> None:
        self.texts[key] = n


class Ranges(unittest.TestCase):
    def setUp(self):
        self.grid, self.model, chance = Replica(Grid).client(), {}, random.Random(1)
        for n in range(60):
            cell = Cell(chance.randrange(-3, 3) * 100, ''.join(chance.choices('ab\0', k=chance.randrange(3))))
            self.grid.put(cell, n)
            self.model[cell] = n
        self.items = sorted(self.model.items())

    def test_iteration_is_in_the_order_of_the_keys(self):
        self.assertEqual(list(self.grid.cells.items()), self.items)
        self.assertEqual(list(reversed(self.grid.cells)), sorted(self.model, reverse=True))

    def test_bounds(self):
        cells, middle = self.grid.cells, self.items[9][0]
        self.assertEqual(list(cells.range(prefix={'row': -100})), [i for i in self.items if i[0].row == -100])
        self.assertEqual(list(cells.range(start={'row': -150}, stop={'row': 100})),
                         [i for i in self.items if -150 <= i[0].row < 100])
        self.assertEqual(list(cells.range(start=middle, limit=3)), self.items[9:12])
        self.assertEqual(list(cells.range(after=middle, limit=3)), self.items[10:13])
        self.assertEqual(list(cells.range(after=middle, reverse=True)), self.items[8::-1])
        self.assertEqual([name for name, _ in self.grid.texts.range(prefix='a')],
                         sorted({cell.name for cell in self.model if cell.name.startswith('a')}))

    def test_a_rule_empties_a_large_map(self):
        self.assertEqual(self.grid.drain(5000), [4999, 5000])
        self.assertEqual(len(self.grid.cells), 0)

    def test_an_observer(self):
        self.grid.copy('zz', 7)
        self.assertEqual(next(self.grid.texts.range(reverse=True)), ('zz', 7))

    def test_mistakes(self):
        with self.assertRaisesRegex(ValueError, 'leading fields, of row, name'):
            self.grid.cells.range(prefix={'name': 'a'})
        with self.assertRaisesRegex(TypeError, 'a key of cells'):
            self.grid.cells.range(prefix=5)
        with self.assertRaisesRegex(Refusal, 'size: a key of an ordered map'):
            self.grid.put(Cell(0, 'x' * 600), 0)
        with self.assertRaisesRegex(TypeError, 'cannot add `NEW`'):
            grown = added('NEW', since=1)(enum.Enum('Grown', ['OLD', 'NEW']))
            type('Growing', (Organism,), {'__annotations__': {'m': OrderedMap[grown, u32]}}, revision=1)
