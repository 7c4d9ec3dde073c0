"""mosaik's tests of collections that require tickets (see rows_bed.py)."""
import tempfile
import time
import unittest

from committee import PATIENCE, Committee
import coalition
from coalition import codec


class TestAuth(unittest.TestCase):
    """A ticketed writer and a ticketed reader replicate a value; an unticketed reader of the same
    collection is refused by the clause, and stays empty."""

    SHAPES = {'map': (coalition.Map, codec.U64, codec.U64, lambda c: c.insert(1, 1)),
              'vec': (coalition.Vec, codec.U64, None, lambda c: c.push_back(1)),
              'set': (coalition.Set, codec.U64, None, lambda c: c.add(1)),
              'cell': (coalition.Cell, codec.U64, None, lambda c: c.write(1)),
              'once': (coalition.Once, codec.U64, None, lambda c: c.write(1)),
              'queue': (coalition.PriorityQueue, codec.U64, codec.U64, lambda c: c.insert(1, 1, 1))}

    @staticmethod
    def issued(agent, issuer, name, peer, aud):
        return coalition.jwt_ticket(agent, coalition.issue_jwt(agent, issuer, {
            'iss': name, 'aud': aud, 'sub': peer, 'exp': int(time.time()) + 3600}))

    def replicated(self, n_issuers):
        issuers = [(coalition.new_key(), f'issuer {i}') for i in range(n_issuers)]
        acl = coalition.Acl()
        for key, name in issuers:
            acl = acl.jwt(name, 'EdDSA', bytes.fromhex(coalition.peer_of(key)))
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        surfaces = {kind: coalition.Surface(kind, kind, value, key)
                    for kind, (_, value, key, _) in self.SHAPES.items()}
        committee = Committee(folder.name, f'gated {n_issuers}', acl.readers(), n=1,
                              surfaces=list(surfaces.values()))
        self.addCleanup(committee.stop)
        aud = committee.ids['stable_id']
        agents = []
        for shown in (n_issuers, n_issuers, n_issuers - 1):
            key = coalition.new_key()
            with coalition.Agent() as maker:
                tickets = [self.issued(maker, k, name, coalition.peer_of(key), aud)
                           for k, name in issuers[:shown]]
            agents.append(coalition.Agent(key=key, tickets=tickets))
            self.addCleanup(agents[-1].close)
        bonds = [committee.bind(agent) for agent in agents]
        for kind, (shape, _, _, put) in self.SHAPES.items():
            with self.subTest(kind):
                w, r, stranger = (shape(b, surfaces[kind]) for b in bonds)
                r.wait(put(w).version, PATIENCE)
                self.assertEqual(len(r), 1)
                with self.assertRaisesRegex(coalition.Refused, f'clause {n_issuers - 1} RequireJwt'):
                    stranger.wait(0, PATIENCE)
                with self.assertRaisesRegex(coalition.Refused, f'clause {n_issuers - 1} RequireJwt'):
                    put(stranger)
                self.assertEqual(len(stranger), 0)

    def test_auth_tickets(self):
        self.replicated(1)

    def test_multiple_tickets(self):
        self.replicated(2)


if __name__ == '__main__':
    unittest.main(verbosity=2)
