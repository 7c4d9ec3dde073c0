"""Hosts whose nodes have a memory limit, and no supervisor that would hide their end."""
import contextlib
import os
import re
import resource
import shutil
import subprocess
import tempfile
import urllib.request
from collections.abc import Callable, Iterator, Sequence
from pathlib import Path
from typing import Any

import program
from hosts_bed import ask, fix_writers, must
from tap import PATIENCE, Missing, Unanswered, free_ports, note, until

MB = 1_000_000
KEY = 'operator.key'
Enter = Callable[[], object]  # puts the calling process under a limit
Limit = Callable[[int], contextlib.AbstractContextManager[Enter]]


@contextlib.contextmanager
def ulimit(size: int) -> Iterator[Enter]:
    yield lambda: resource.setrlimit(resource.RLIMIT_DATA, (size, size))


@contextlib.contextmanager
def control_group(size: int) -> Iterator[Enter]:
    """A new child of this process's own group, without swap."""
    own = dict(line.split(':', 2)[1:] for line in Path('/proc/self/cgroup').read_text(encoding='utf-8').splitlines())
    parent, limit, swap = ((f'memory{own["memory"]}', 'memory.limit_in_bytes', 'memory.swappiness') if 'memory' in own else
                           (own.get('', ''), 'memory.max', 'memory.swap.max'))
    with contextlib.ExitStack() as stack:
        try:
            group = Path(tempfile.mkdtemp(prefix='coalition-test-', dir=f'/sys/fs/cgroup/{parent}'))
            stack.callback(until, lambda: group.rmdir() or True, 'the control group to be empty')  # type: ignore[func-returns-value]
            with (group / limit).open('r+') as file:
                file.write(str(size))
            if (group / swap).exists():
                (group / swap).write_text('0')
        except OSError as error:
            raise Missing(f'needs to create a control group with a memory limit below its own: {error.strerror}') from error
        yield lambda: (group / 'cgroup.procs').write_text('0')


class Hosts:
    """Each has the directory of its name. The committee under test is that of `file`."""

    def __init__(self, stack: contextlib.ExitStack, file: str) -> None:
        self.stack, self.file = stack, file
        self.nodes: dict[str, subprocess.Popen[bytes]] = {}
        self.enter: dict[str, Enter] = {}
        self.port: dict[str, int] = {}
        must('key', 'new', KEY)

    def limit(self, hosts: str, limit: Limit, size: int) -> None:
        """From their next start on."""
        self.enter.update({host: self.stack.enter_context(limit(size)) for host in hosts})

    def compose(self, hosts: str, name: str, *words: object, simplex: bool) -> None:
        self.port.update({host: free_ports(2) for host in hosts})
        contacts = [ask('host', 'init', f'127.0.0.1:{self.port[host]}', '--name', host, '--dir', host)['contact'] for host in hosts]
        file = Path(f'{name}.toml')
        must('compose', 'organism', name, *words, '--key', KEY, '--public', '--hosts', *contacts, '-o', file)
        fix_writers(file)
        if not simplex:
            file.write_text(re.sub(r'(?m)^trust *=.*', 'trust = "all"', file.read_text(encoding='utf-8')), encoding='utf-8')

    def found(self, hosts: str, file: str, options: Sequence[object] = ()) -> None:
        for host in hosts:
            must('host', 'configure', file, '--found', '--dir', host, '--listen', f'127.0.0.1:{self.port[host]}',
                 '--http', self.port[host] + 1, '--no-journal', *options)
        self.start(hosts)

    def start(self, hosts: str) -> None:
        for host in hosts:
            with open(f'{host}.log', 'a', encoding='utf-8') as log:
                self.nodes[host] = subprocess.Popen([program.PROGRAM, 'host', 'start', '--unsupervised', host], stdin=subprocess.DEVNULL, stdout=log, stderr=log,
                                                    preexec_fn=self.enter.get(host))

    def kill(self, hosts: str) -> None:
        self.assert_running()
        for host in hosts:
            self.nodes[host].kill()
            self.nodes.pop(host).wait()

    def wipe(self, host: str) -> None:
        shutil.rmtree(f'{host}/state')

    def assert_running(self) -> None:
        for host, node in self.nodes.items():
            assert node.poll() is None, f'{host} ended with {node.returncode}'

    def until(self, condition: Callable[[], Any], what: str) -> Any:
        def holds() -> Any:
            self.assert_running()
            return condition()
        return until(holds, what, 2 * PATIENCE)

    def wait_for_all(self) -> None:
        """Until each votes, and has applied what any had before. A full committee does not count as healthy."""
        def all_vote() -> bool:
            ran = program.run('committee', self.file, '--timeout', 5)
            if ran.status != 0 and not re.search(r'(\d) of \1 members vote', ran.out + ran.err):
                raise Unanswered(ran.out + ran.err)
            return True

        def applied() -> list[tuple[str, int]]:
            return [pair for host in self.nodes for pair in self.metric(host, 'component_applied_index').items()]
        self.until(all_vote, 'all members')
        highest = dict(sorted(self.until(applied, 'the metrics')))
        self.until(lambda: all(index >= highest.get(labels, 0) for labels, index in applied()), f'all to reach {highest}')

    def metric(self, host: str, name: str) -> dict[str, int]:
        with urllib.request.urlopen(f'http://127.0.0.1:{self.port[host] + 1}/metrics', timeout=PATIENCE) as page:
            return {labels: int(value) for labels, value in re.findall(name + r'\{(.*)\} (\d+)', page.read().decode())}

    def snapshot(self, host: str) -> int:
        """The index of its newest snapshot. During a rotation, it is the sum for both deployments."""
        return sum(self.metric(host, 'component_snapshot_index').values())

    def peak(self, host: str) -> int:
        return int(re.findall(r'VmHWM:\s*(\d+)', Path(f'/proc/{self.nodes[host].pid}/status').read_text(encoding='utf-8'))[0]) * 1024

    def log(self, host: str) -> str:
        return Path(f'{host}.log').read_text(encoding='utf-8')


@contextlib.contextmanager
def temporary_hosts(file: str) -> Iterator[Hosts]:
    """Changes to a new directory meanwhile."""
    resource.setrlimit(resource.RLIMIT_CORE, (0, 0))
    with tempfile.TemporaryDirectory(prefix='coalition-memory-') as folder, contextlib.chdir(folder), contextlib.ExitStack() as stack:
        os.environ['XDG_STATE_HOME'] = folder
        hosts = Hosts(stack, file)
        try:
            yield hosts
            hosts.assert_running()
        except BaseException:
            for host, node in hosts.nodes.items():
                for line in [*hosts.log(host).splitlines()[-5:], f'exit status: {node.poll()}']:
                    note(f'{host}: {line}')
            raise
        finally:
            for node in hosts.nodes.values():
                node.kill()
                node.wait()
