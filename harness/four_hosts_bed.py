"""Four owners who run included services with majority trust, by the commands of docs/how-to/services.md. It works in the present directory."""
import re
import shutil
from collections.abc import Iterator
from contextlib import chdir, contextmanager
from pathlib import Path
from tempfile import TemporaryDirectory
from typing import Any

from hosts_bed import Hosts, ask, must
from node_bed import toml_lines
from program import run
from tap import PATIENCE, free_ports, until

OWNERS = 'north', 'south', 'east', 'west'
OPERATOR = '--key', 'operator.key'
WAIT = '--timeout', int(PATIENCE)


def draft(name: str, service: str, **content: object) -> str:
    """Writes an author's file, which says nothing of hosts, and returns its path."""
    Path(f'{name}.draft').write_text(f'schema_version = 1\nkind = "organism"\nname = "{name}"\n\n[content]\n'
                                     + toml_lines(type=service, **content), encoding='utf-8')
    return f'{name}.draft'


class FourHosts(Hosts):
    """`settings` has the files that each host puts into its directory, by name. `present` lists the hosts of the roster."""

    def __init__(self) -> None:
        super().__init__()
        self.settings: dict[str, str] = {}
        self.present = list(OWNERS)
        self.operator = ask('key', 'new', 'operator.key')['peer']
        self.contacts = [self.init(host) for host in OWNERS]

    def init(self, host: str) -> str:
        self.port[host] = free_ports(2)
        made = ask('host', 'init', f'127.0.0.1:{self.port[host]}', '--name', host, '--dir', host)
        self.peer[host] = made['peer']
        return str(made['contact'])

    def compose(self, *words: object) -> str:
        """`compose WORDS` for the four hosts. Returns what it printed. Anybody may read, unless a word is --readers."""
        public = () if words[0] == 'coalition' or '--readers' in words else ('--public',)
        return must('compose', *words, *public, *OPERATOR, '--hosts', *self.contacts)

    def put_settings(self, host: str) -> None:
        Path(host).mkdir(mode=0o700, exist_ok=True)
        for name, text in self.settings.items():
            Path(host, name).write_text(text, encoding='utf-8')

    def run_all(self, file: str) -> None:
        for host in OWNERS:
            self.put_settings(host)
            must('host', 'configure', file, '--found', *self.place(host))
            self.start(host)
        self.await_health(file)

    def await_health(self, path: str) -> None:
        def all_vote() -> bool:
            return all(c['available'] and c['voting'] == len(OWNERS) for c in ask('status', path, *WAIT).get('spanned', [{'available': False}]))
        until(all_vote, 'every host to vote in every committee')

    def publish(self) -> None:
        """Writes the folder `site`."""
        shutil.rmtree('site', ignore_errors=True)
        must('handshake', self.present[0], '-o', 'site')

    def lose(self, host: str) -> None:
        self.kill(host)
        shutil.rmtree(host)
        self.present.remove(host)

    def propose_replacement(self, lost: str, new: str) -> tuple[str, str]:
        """Returns what `host join` printed, and the proposal's hash."""
        self.publish()
        self.put_settings(new)
        said = self.join(new, '--replaces', lost)
        return said, re.findall(r'host agree NODE (\w+)', said)[-1]

    def replace(self, lost: str, new: str) -> str:
        """Returns what `host join` and the last `host agree` printed."""
        said, proposal = self.propose_replacement(lost, new)
        answers = [run('host', 'agree', host, proposal, *WAIT) for host in self.present]
        assert answers[-1].status == 0, answers
        self.present.append(new)
        self.await_health(new)
        return said + answers[-1].out

    def findings(self, path: str) -> list[Any]:
        """The warnings and problems that `doctor` finds in the committees."""
        return [f for f in ask('doctor', path)['findings'] if f['check'] == 'committees' and f['verdict'] in ('warning', 'problem')]


@contextmanager
def four_hosts() -> Iterator[FourHosts]:
    """Changes to a new directory meanwhile."""
    with TemporaryDirectory(prefix='coalition-hosts-') as folder, chdir(folder):
        hosts = FourHosts()
        try:
            yield hosts
        finally:
            hosts.kill(*hosts.nodes)
