"""The bed of test_rows_*.py: the collection tests of mosaik 0.3.18, under their original names, on
a committee of three with readers and writers outside it (test/conformance/).

Here a writer is not a replica: a read waits until its copy has reached the version that
its last write returned. mosaik's "online" is `wait()`: the copy has arrived and is verified.
"""
import tempfile
import unittest

from committee import PATIENCE, Committee
import coalition
from coalition import codec

AGENTS = 5


class Rows(unittest.TestCase):
    """One committee a class; a surface for each of the named types, cleared before each test."""

    shape = None
    types = {'n': (codec.U64, codec.U64)}  # name: (value, key)
    capacities = {}

    @classmethod
    def surface(cls, name):
        value, key = cls.types[name]
        keyed = cls.shape.kind in ('map', 'queue')
        return coalition.Surface(cls.shape.kind, name, value, key if keyed else None,
                              capacity=cls.capacities.get(name, 0))

    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.TemporaryDirectory()
        cls.committee = Committee(cls.folder.name, cls.__name__,
                                  surfaces=[cls.surface(name) for name in cls.types])
        cls.agents = [coalition.Agent() for _ in range(AGENTS)]
        cls.bonds = [cls.committee.bind(agent) for agent in cls.agents]

    @classmethod
    def tearDownClass(cls):
        for agent in cls.agents:
            agent.close()
        cls.committee.stop()
        cls.folder.cleanup()

    def setUp(self):
        self.cleared = {}
        for name in self.types:
            if self.shape is not coalition.Once:
                with self.shape(self.bonds[0], self.surface(name)) as collection:
                    self.cleared[name] = collection.clear().version

    def open(self, i, name='n'):
        """The collection at agent i, online, with nothing of an earlier test in it."""
        collection = self.shape(self.bonds[i], self.surface(name))
        self.addCleanup(collection.close)
        collection.wait(self.cleared.get(name, 0), PATIENCE)
        return collection

    def opened(self, n, name='n'):
        return [self.open(i, name) for i in range(n)]

    def content(self, collection):
        raise NotImplementedError

    def sees(self, written, want, *collections):
        """Each of them, at the version of that write, holds what is wanted."""
        for c in collections:
            c.wait(written.version, PATIENCE)
            self.assertEqual(self.content(c), want)

    def refused(self, text, call, *arguments):
        with self.assertRaisesRegex(coalition.Refused, text):
            call(*arguments)
