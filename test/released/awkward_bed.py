"""The folders of awkward.tar.gz, for the tests that take one of them elsewhere, and its maps as `Owners`."""
import json
import subprocess
from pathlib import Path

from live_bed import ask, checked
from owners_bed import WAIT, Owners


def unpack(name, folder):
    """Returns its facts."""
    subprocess.run(['tar', '--no-same-owner', '--strip-components=3', '-xpzf', Path(__file__).with_name('awkward.tar.gz'), '-C', folder,
                    f'./stored/{name}'], check=True)
    return json.loads(Path(folder, 'facts.json').read_text())


class StoredOwners(Owners):
    """`entries` are the writes that were acknowledged."""

    def __init__(self, folder, facts):
        self.folder, self.first, self.peer, self.listen, self.running = Path(folder), facts['first'], facts['peers'], facts['listen'], {}
        self.operator, self.file, self.entries = ('--key', self.key('operator')), self.folder / 'notes.toml', dict(facts['entries'])

    def put(self, key, value):
        super().put(key, value)
        self.entries[key] = value

    def keys(self, hosts):
        return [word for host in hosts for word in ('--key', self.key(host))]

    def read(self):
        return {entry['key']: entry['value'] for entry in ask('get', self.file, *WAIT)['entries']}

    def check_entries(self):
        """Old and new proofs verify by the first file. The one write that got no answer may be there or not."""
        assert (found := {key: value for key, value in self.read().items() if key != 'unanswered'}) == self.entries, found
        checked('get', self.file, max(self.entries), '--proof', self.folder / 'new.proof', *WAIT)
        for proof in 'last.proof', 'new.proof':
            checked('check', 'proof', self.folder / proof, '--trust', self.file)
