"""A granted machine, as a moving agent uses it: through `coalition compute shell` and the image's /bin/sh.

Each script may be run again, also while an earlier run that a crash left behind is still under way. Files
go as a tar on the login's standard input, so no command line holds them.
"""
from __future__ import annotations

import asyncio
import contextlib
import io
import os
import pathlib
import re
import shlex
import signal
import tarfile
from typing import Mapping, Optional, Sequence, Union

from ._library import find_program

Files = Mapping[str, Union[bytes, pathlib.Path]]
_OUTPUT_MAX, _SHOWN_MAX = 4 << 20, 400
_END_S = 3
_FOLDER = 'set -e; umask 077; mkdir -p /agent; cd /agent\n'
_ENDED = 'exit status '
# The candidate runs once, so that its end shows. With its inheritance it starts anew, and after each failure.
# Once it has retired, its door serves the marker for the rest of the grant.
_KEEPER = '''
mkdir kept 2>/dev/null || exit
tar -xf start.tar || echo "$?" >status
setsid sh -c 'sh run; echo "$?" >status' &
candidate=$!
until [ -e inheritance.tar ]; do sleep 1; done
kill -KILL "-$candidate"; wait "$candidate"; coalition agent stop home
tar -xf inheritance.tar && : >inheritance.tar
while [ -e invitation ]; do coalition agent join invitation --yes -o home >/dev/null && rm invitation || sleep 5; done
until sh run; do sleep 1; done
exec coalition agent run home --file coalition.json
'''


class Failed(Exception):
    """A program ended badly. Its text is safe to log, whoever wrote it."""

    output = b''  # of a `coalition` that ended with another status than 0


def shown(output: bytes) -> str:
    return ascii(output.decode(errors='replace').strip()[-_SHOWN_MAX:])


async def _tail(stream: Optional[asyncio.StreamReader]) -> bytes:
    """A provider can send without end."""
    kept = b''
    while stream is not None and (more := await stream.read(_OUTPUT_MAX)):
        kept = (kept + more)[-_OUTPUT_MAX:]
    return kept


async def _feed(stream: Optional[asyncio.StreamWriter], data: bytes) -> None:
    if stream is not None:
        with contextlib.suppress(OSError), contextlib.closing(stream):  # its status says more
            stream.write(data)
            await stream.drain()


async def _end(process: asyncio.subprocess.Process) -> None:
    """With its ssh. It gets a moment to remove its login key."""
    for number in signal.SIGTERM, signal.SIGKILL:
        with contextlib.suppress(ProcessLookupError, TimeoutError):
            os.killpg(process.pid, number)
            await asyncio.wait_for(process.wait(), _END_S)
            return


async def program(*words: object, data: bytes = b'', timeout: float = 60, env: Optional[Mapping[str, str]] = None) -> bytes:
    """The output of `coalition WORDS`."""
    what, pipe = 'coalition ' + ' '.join(map(str, words[:2])), asyncio.subprocess.PIPE
    try:
        process = await asyncio.create_subprocess_exec(find_program(), *map(str, words), stdin=pipe, stdout=pipe,
                                                       stderr=pipe, start_new_session=True, env=env)
    except OSError as e:
        raise Failed(f'{what}: {e.strerror}; the program `coalition` must be on PATH') from None
    steps = asyncio.gather(_tail(process.stdout), _tail(process.stderr), _feed(process.stdin, data), process.wait())
    steps.add_done_callback(lambda done: done.cancelled() or done.exception())  # or asyncio logs its cancellation
    try:
        await asyncio.wait([steps], timeout=timeout)
        if not steps.done():
            raise Failed(f'{what}: no end within {timeout:.0f} s')
        out, errors, _, status = steps.result()
    finally:
        steps.cancel()
        if process.returncode is None:
            await _end(process)
    if status != 0:
        failure = Failed(f'{what}: status {status}: {shown(errors)}')
        failure.output = out
        raise failure
    return out


def _tar(files: Files) -> bytes:
    out = io.BytesIO()
    with tarfile.open(fileobj=out, mode='w', format=tarfile.GNU_FORMAT) as tar:
        for name, content in files.items():
            entry = tarfile.TarInfo(name)
            entry.mode = 0o600
            if isinstance(content, pathlib.Path):
                entry.mode |= content.stat().st_mode & 0o100
                entry.type, content = (tarfile.DIRTYPE, b'') if content.is_dir() else (tarfile.REGTYPE, content.read_bytes())
            entry.size = len(content)
            tar.addfile(entry, io.BytesIO(content))
    return out.getvalue()


class Machine:
    def __init__(self, login: Sequence[object], timeout: float) -> None:
        """login: the arguments of `compute shell` that name the grant."""
        self.login, self.timeout = login, timeout

    async def _sh(self, script: str, data: bytes = b'') -> bytes:
        return await program('compute', 'shell', *self.login, '-c', script, data=data, timeout=self.timeout)

    async def _send(self, name: str, files: Files, then: str = '') -> None:
        """The archive appears whole or not at all, and the first one stays."""
        data = _tar(files)
        await self._sh(f'{_FOLDER}cat >in.$$; [ $(wc -c <in.$$) = {len(data)} ]\n'
                       f'[ -e {name} ] || mv in.$$ {name}; rm -f in.$$\n{then}', data)

    async def make_home(self, name: str) -> str:
        """Has the machine draw an agent's keys, once. Returns its agent.toml, which is the machine's word."""
        return (await self._sh(f'{_FOLDER}[ -e home ] || {{ coalition agent new -o new.$$ -- {shlex.quote(name)} '
                               '>/dev/null; mv -T new.$$ home; }\ncat home/agent.toml')).decode(errors='replace')

    async def peer(self) -> str:
        """The peer id of the key that make_home() drew, as the machine states it."""
        found = re.match(rb'[0-9a-f]{64}', await self._sh(f'{_FOLDER}coalition key show home/peer.key'))
        if found is None:
            raise Failed('the machine shows no peer id')
        return found[0].decode()

    async def start(self, files: Mapping[str, bytes]) -> None:
        """Unpacks the files in /agent and runs the one named `run`, once."""
        await self._send('start.tar', files, 'type setsid sleep tar >&2\n'
                                             f'setsid sh -c {shlex.quote(_KEEPER)} </dev/null >>log 2>&1 &')

    async def state(self) -> tuple[bool, str]:
        """Whether the candidate has ended, and the end of its log."""
        out = await self._sh(f'{_FOLDER}echo "$(tail -n 3 log)"; [ ! -s status ] || echo "{_ENDED}$(cat status)"')
        return out.rstrip().rpartition(b'\n')[2].startswith(_ENDED.encode()), shown(out)

    async def fetch(self, path: str, limit: int = _OUTPUT_MAX) -> bytes:
        """The beginning of a file; nothing if there is none."""
        return await self._sh(f'{_FOLDER}[ ! -e {shlex.quote(path)} ] || head -c {limit} {shlex.quote(path)}')

    async def bequeath(self, files: Files) -> None:
        """Starts the candidate again with these files in place, as the successor."""
        await self._send('inheritance.tar', files)

    async def release(self) -> None:
        """Ends the grant early, if the machine can be reached."""
        with contextlib.suppress(Failed):  # the login ends with the machine
            await self._sh('kill 1')
