"""Images, and guests under software emulation (docs/how-to/guests.md).

A boot takes seconds of processor time, so let one guest show many things. A guest reaches whatever
its host does, so these run only in a network without a route: start the test with apart.py.
"""
import json
import os
import platform
import shutil
import subprocess
import threading
from collections.abc import Iterable, Mapping
from pathlib import Path
from typing import NamedTuple, Self

import program
from node_bed import toml_lines
from program import Where, run
from tap import PATIENCE, Missing, note

BOOT_PATIENCE = 10 * PATIENCE  # an emulated guest on a busy machine is very slow
HOST = '10.0.2.2'  # the host's loopback, as a guest sees it
KERNEL = Path(os.environ.get('XDG_CACHE_HOME') or Path.home() / '.cache', 'coalition/kernels/default')


def missing() -> str | None:
    """Why no guest can boot here, if that is so."""
    if platform.machine() != 'x86_64':
        return 'guests need x86-64'
    if not all(map(shutil.which, ('qemu-system-x86_64', 'swtpm', '/usr/bin/busybox'))) or not os.path.exists('/usr/share/ovmf/OVMF.fd'):
        return 'needs `tools/setup images`'
    if not KERNEL.exists():  # a test cannot download it
        return 'needs `coalition image kernel`'
    with open('/proc/net/route', encoding='ascii') as routes:
        if any(line.split()[1] == '00000000' for line in routes):
            return 'needs a network namespace without a route (harness/apart.py)'
    return None


def inside(text: str) -> str:
    """The text with the host's loopback addresses as a guest must dial them."""
    return text.replace('127.0.0.1', HOST)


class Image(NamedTuple):
    dir: str
    published: str  # a file of published measurements
    pins: dict[str, str]  # mr_td, rtmr1, rtmr2
    clause: str


def build(folder: Where, command: Iterable[str], files: Mapping[str, Where] | None = None, name: str = 'image',
          workload: Where | None = None, **recipe: object) -> Image:
    """Builds folder/name. `files` maps paths in the guest to ours; further keys go into the recipe."""
    if why := missing():
        raise Missing(why)
    out = os.path.join(folder, name)
    if files:
        recipe['files'] = [{'from': os.path.abspath(source), 'to': to} for to, source in files.items()]
    if workload:
        recipe['workload'] = os.path.abspath(workload)
    with open(out + '.toml', 'w', encoding='utf-8') as f:
        f.write(toml_lines(command=list(command), **recipe))
    status, text, err = run('image', 'build', out + '.toml', '-o', out, '--json', timeout=BOOT_PATIENCE)
    assert status == 0, err
    said = json.loads(text)
    return Image(out, os.path.join(out, 'published.json'), {k: said[k] for k in ('mr_td', 'rtmr1', 'rtmr2')}, said['clause'])


class Guest:
    """`coalition image boot --emulate`, from now until the end of a `with` block."""

    def __init__(self, image: Image | Where, emulator: Where | None = None, input: Where | None = None,
                 forward: Iterable[int | str] = (), workload: Where | None = None, more: Iterable[Where] = ()) -> None:
        if why := missing():
            raise Missing(why)
        words = ['image', 'boot', image.dir if isinstance(image, Image) else image, '--emulate', '--grace', PATIENCE, *more]
        for option, value in ('--emulator', emulator), ('--input', input), ('--workload', workload), *(('--forward', p) for p in forward):
            if value is not None:
                words += [option, value]
        self.output = ''  # the guest's, and the command's errors
        self.ended = False
        self.changed = threading.Condition()
        self.process = subprocess.Popen([program.PROGRAM, *map(str, words)], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                                        stderr=subprocess.STDOUT, text=True, errors='replace')
        threading.Thread(target=self.follow, daemon=True).start()

    def follow(self) -> None:
        assert self.process.stdout
        with self.process.stdout as lines:
            for line in lines:
                with self.changed:
                    self.output += line
                    self.changed.notify_all()
        with self.changed:
            self.ended = True
            self.changed.notify_all()

    def wait_for(self, text: str, seconds: float = BOOT_PATIENCE) -> str:
        """Waits until the guest has printed the text, and returns the rest of that line."""
        with self.changed:
            self.changed.wait_for(lambda: text in self.output or self.ended, seconds)
            assert text in self.output, f'the guest did not print {text!r}:\n{self.output[-4000:]}'
            return self.output.split(text, 1)[1].split('\n', 1)[0]

    def wait(self, seconds: float = BOOT_PATIENCE) -> int:
        """The exit status, once all output is there."""
        with self.changed:
            assert self.changed.wait_for(lambda: self.ended, seconds), f'the guest did not end:\n{self.output[-4000:]}'
        assert 'Sanitizer' not in self.output, self.output
        return self.process.wait(PATIENCE)

    def stop(self) -> int:
        """Sends its command SIGTERM, and returns the exit status."""
        self.process.terminate()
        return self.wait()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, failure: object, *_: object) -> None:
        self.process.kill()  # QEMU and swtpm die with it
        self.process.wait()
        for line in self.output.splitlines()[-30:] if failure else ():
            note(f'guest: {line[:300]}')
