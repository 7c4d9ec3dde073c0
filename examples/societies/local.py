"""What both societies need: their committees under `coalition up`, and agents as processes."""
from __future__ import annotations

import json
import multiprocessing
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
from contextlib import contextmanager
from multiprocessing.process import BaseProcess
from pathlib import Path
from typing import Any, Callable, Iterator

from coalition import MosaikError

ROOT = Path(__file__).resolve().parents[2]
PROGRAM = os.environ.get('COALITION') or shutil.which('coalition') or str(ROOT / 'build/programs/coalition/coalition')
PATIENCE = 60  # seconds

# Agents start from a process that has loaded the package but opened nothing.
PROCESSES = multiprocessing.get_context('forkserver')
PROCESSES.set_forkserver_preload(['coalition'])


def coalition(*args: object) -> Any:
    """Runs a command of the program and returns what it prints with --json."""
    return json.loads(subprocess.check_output([PROGRAM, *map(str, args), '--json']))


def _leave_with_parent(parent: BaseProcess) -> None:
    parent.join()
    os._exit(1)


def _run_agent(function: Callable[..., None], *args: Any) -> None:
    signal.signal(signal.SIGINT, signal.SIG_IGN)
    threading.Thread(target=_leave_with_parent, args=(multiprocessing.parent_process(),), daemon=True).start()
    function(*args)


def spawn(function: Callable[..., None], *args: Any) -> BaseProcess:
    """Starts an agent that ends with this process."""
    process = PROCESSES.Process(target=_run_agent, args=(function, *args), daemon=True)
    process.start()
    return process


@contextmanager
def up(*args: object) -> Iterator[Path]:
    """Runs `coalition up` in a temporary directory, and gives that once a member has started."""
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with tempfile.TemporaryDirectory(prefix='society-') as folder:
        process = subprocess.Popen([PROGRAM, 'up', *map(str, args), '--dir', f'{folder}/up', '--http', '--json'],
                                   stdin=subprocess.DEVNULL, stdout=subprocess.PIPE)
        try:
            started = next((e for e in map(json.loads, process.stdout or []) if e.get('event') == 'started'), None)
            if started is None:
                sys.exit(process.wait())
            print(f'Watch it at {started["http"]}/society', file=sys.stderr, flush=True)
            yield Path(folder, 'up')
        except KeyboardInterrupt:
            sys.exit(128 + signal.SIGINT)
        except (MosaikError, subprocess.CalledProcessError) as e:
            sys.exit(f'{Path(sys.argv[0]).name}: {e}')
        finally:
            for agent in multiprocessing.active_children():
                agent.kill()
                agent.join()
            process.terminate()
            process.communicate()
