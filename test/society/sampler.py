"""Measures every process of a society at intervals, into a file with one JSON object for each process and time."""
import collections
import contextlib
import json
import os
import re
import threading
import time
from pathlib import Path

from growth import DAY_S
from node_bed import fetch

RETAINED_COMMITS = 65_536  # of a surface, unless it declares fewer
JOURNAL = re.compile(r'(^|/)log$|\.jsonl(\.1)?$|/chronicle/')  # text that only grows, and the Chronicle's archive


def children(pid):
    return [int(child) for task in Path(f'/proc/{pid}/task').iterdir() for child in (task / 'children').read_text().split()]


def of_process(pid):
    """`heap` is the anonymous part of `rss`; the rest is code, which the kernel drops and loads as it likes."""
    status = Path(f'/proc/{pid}/status').read_text()
    kib = collections.Counter({key: int(n) for key, n in re.findall(r'(\w+):\s*(\d+) kB', status)})
    ticks = Path(f'/proc/{pid}/stat').read_text().rpartition(')')[2].split()[11:13]
    return {'pid': pid, 'rss': 1024 * kib['VmRSS'], 'heap': 1024 * (kib['RssAnon'] + kib['VmSwap']),
            'descriptors': len(os.listdir(f'/proc/{pid}/fd')), 'cpu_s': sum(map(int, ticks)) / os.sysconf('SC_CLK_TCK')}


def of_folder(folder):
    sizes = {'store': 0, 'journals': 0}
    for path in folder.rglob('*') if folder else ():
        with contextlib.suppress(FileNotFoundError):
            if path.is_file():
                sizes['journals' if JOURNAL.search(str(path.relative_to(folder))) else 'store'] += path.stat().st_size
    return sizes


def of_home(home):
    """The finished acts of the last day, which an agent keeps so that it can answer a repeated call."""
    records = map(json.loads, re.findall(r'(?m)^.*"outcome":.*\n', (home / 'acts.jsonl').read_text()))
    return {'acts': sum(record['at'] / 1000 > time.time() - DAY_S for record in records)}


def of_node(url):
    """What a node says that it has to keep, and each component's commits."""
    series, commits = collections.defaultdict(list), collections.Counter()
    for name, labels, value in re.findall(r'(?m)^coalition_(\w+)(\S*) (\d+)$', fetch(url + '/metrics')[1]):
        series[name].append(int(value))
        if name == 'surface_commits_total':
            commits[re.search('component="(.*?)"', labels)[1]] += int(value)
    return {'entries': sum(series['component_last_index']) - sum(series['component_snapshot_index']),
            'retained': sum(min(n, RETAINED_COMMITS) for n in series['surface_commits_total']),
            'written': sum(series['store_written_bytes_total']), 'commits': commits}


class Sampler(threading.Thread):
    """Samples for the time of a block."""

    def __init__(self, story, path, every_s):
        super().__init__(daemon=True)
        self.story, self.path, self.every_s, self.stopping = story, path, every_s, threading.Event()

    def processes(self):
        """Name, process id, folder and URL of each. Anvil and the rented machine's host are not the product's."""
        s = self.story.s
        for member, started in list(s.up.members.items()):
            name = s.names[started['peer']]
            yield name, started['pid'], s.state / member, started['http']
            with contextlib.suppress(OSError):
                for child in children(started['pid']):
                    if os.path.samefile(f'/proc/{child}/exe', f'/proc/{started["pid"]}/exe'):
                        yield f'{name}/reader', child, None, None
        for role in self.story.forecasters:
            yield role, s.agents[role].process.pid, s.home / role, None
        yield 'searcher', s.bot.process.pid, s.bot.dir, f'http://{s.bot.http}'
        yield 'door', self.story.auditor.door.process.pid, None, None
        yield 'proposer', s.trial.proposer.pid, None, None
        yield 'up', s.up.process.pid, None, None

    def run(self):
        began = time.monotonic()
        with open(self.path, 'w', buffering=1, encoding='utf-8') as file:
            while not self.stopping.is_set():
                at = round(time.monotonic() - began)
                for name, pid, folder, url in self.processes():
                    with contextlib.suppress(OSError):  # the verdict notices a process whose samples end
                        sample = {**of_process(pid), **of_folder(folder), **(of_node(url) if url else {})}
                        sample.update(of_home(folder) if name in self.story.forecasters else {})
                        print(json.dumps({'at_s': at, 'name': name, **sample}), file=file)
                self.stopping.wait(self.every_s)

    def __enter__(self):
        self.start()

    def __exit__(self, *_):
        self.stopping.set()
        self.join()
