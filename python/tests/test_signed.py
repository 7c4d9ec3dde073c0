"""Writers and readers of a committee with `trust`. The cases of transactions and leases run here unchanged."""
import pathlib
import re

import coalition
import test_transactions
from committee import PATIENCE
from test_served import HEADING, WAIT, run, write


class Signed(test_transactions.Transactions):
    heading = HEADING + 'trust = "majority"\n'

    def test_a_fresh_read_has_the_last_write(self):
        where = ('work.toml', '--map', 'notes', *WAIT)
        for value in 'one', 'two':
            run('put', *where, 'fresh', value)
            self.assertEqual(coalition.lookup(self.bond.wait(PATIENCE), 'notes', 'fresh', linear=True, timeout=PATIENCE),
                             value)
            self.notes['fresh'] = value.upper()
            self.assertEqual(run('get', *where, 'fresh'), value.upper() + '\n')
            self.assertIn(value.upper(), run('get', *where))

    def test_a_file_without_the_key_is_told_what_to_do(self):
        served = pathlib.Path('coalition-work/work.toml').read_text()
        plain = write('plain.toml', re.sub(r'(?m)^(trust|quorum|operator) = .*\n', '', served))
        self.assertIn('add its `trust` line', run('put', plain, '--map', 'notes', 'k', 'v', *WAIT, status=1))
