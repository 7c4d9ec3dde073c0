"""The broker's smoke test: 25 clients, with slots of 2 s."""
import json
import subprocess

from harness import Bench
from servers import Up


def rows_broker(b: Bench) -> None:
    made = json.loads(subprocess.check_output([b.coalition, 'broker', 'new', 'bench', '-o', b.dir / 'broker', '--json']))
    for file in (b.dir / 'broker').glob('*.toml'):
        file.write_text(file.read_text().replace('\ncommittee =', '\ntrust = "all"\ncommittee ='))
    with Up(b, made['file']):
        figures = json.loads(subprocess.check_output([b.coalition, 'broker', 'smoke', made['file'], '--model', made['model'],
                                                      '--requests', '125', '--no-timing', '--json']))
    b.limit('a sealed prompt to its agreed answer, 25 clients, p50 in ms', [figures['p50_ms']], 2500)
    b.limit('a sealed prompt to its agreed answer, 25 clients, p99 in ms', [figures['p99_ms']], 4500)
