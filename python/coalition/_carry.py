"""`carry` of move.toml: the files of HOME that a successor gets after the marker."""
from __future__ import annotations

import os
import pathlib
import re
from typing import Any, Callable, Iterator, Sequence

from ._machine import Failed, Files

_BYTES_MAX = 256 << 20  # they are sent from memory
# The successor has its own of these.
_AGENTS_OWN = {'agent.toml', 'arrival.json', 'move.toml', 'workload.toml', 'peer.key', 'operator.key', 'life.jsonl',
               'purse.jsonl', 'acts.jsonl', 'deployments.json', 'state', 'move'}


def _texts(value: Any) -> Iterator[str]:
    if isinstance(value, str):
        yield value
    elif isinstance(value, (dict, list)):
        for inner in value.values() if isinstance(value, dict) else value:
            yield from _texts(inner)


def _size(file: pathlib.Path) -> int:
    try:
        return file.stat().st_size
    except FileNotFoundError:  # a running node has removed it
        return 0


def _configures_node(file: pathlib.Path) -> bool:
    return file.suffix == '.toml' and file.with_name('node.toml').exists()


class Carry:
    def __init__(self, home: pathlib.Path, entries: Sequence[str], read_toml: Callable[[pathlib.Path], Any]) -> None:
        for entry in entries:
            parts = pathlib.PurePath(entry.removeprefix('!')).parts
            if not parts or os.path.isabs(parts[0]) or '..' in parts or parts[0] in _AGENTS_OWN:
                raise ValueError(f'live(): move.toml: carry: {entry!r} must be a path within the agent directory, '
                                 "and none of the agent's own files")
        self.home, self.read_toml = home, read_toml
        self.paths = [home / entry for entry in entries if not entry.startswith('!')]
        self.left_out = {home / entry[1:] for entry in entries if entry.startswith('!')}

    def _walk(self, path: pathlib.Path) -> Iterator[pathlib.Path]:
        if path not in self.left_out and (path.is_file() or path.is_dir()):
            yield path
            for inner in sorted(path.iterdir()) if path.is_dir() else ():
                yield from self._walk(inner)

    def files(self) -> dict[str, pathlib.Path]:
        """With their folders, by their names on the machine."""
        return {f'home/{file.relative_to(self.home)}': file for path in self.paths for file in self._walk(path)}

    def _relocated(self, file: pathlib.Path) -> bytes:
        """Commands write absolute paths into a node's files, and an address that the other machine does not have."""
        text = file.read_bytes()
        for home in {os.path.abspath(self.home), os.path.realpath(self.home)}:
            text = re.sub(rb'(["\'])' + re.escape(os.fsencode(home)) + b'/', rb'\1/agent/home/', text)
        return re.sub(rb'(?m)^(listen *= *")[^"]*(:\d+")', rb'\g<1>0.0.0.0\2', text) if file.name == 'node.toml' else text

    def packed(self) -> Files:
        return {name: self._relocated(file) if _configures_node(file) else file for name, file in self.files().items()}

    def _check_nodes(self) -> None:
        carried = {file.resolve() for file in self.files().values()}
        for file in filter(_configures_node, self.files().values()):
            for text in _texts(self.read_toml(file)):
                if os.path.exists(file.parent / text) and (file.parent / text).resolve() not in carried:
                    raise Failed(f'move.toml: carry: {file} names {text}; keep that in the agent directory, and carry it too')

    def check(self) -> None:
        """Before a grant is paid for, since after the marker there is no way back."""
        try:
            for path in self.paths:
                path.stat()
            self._check_nodes()
            size = sum(map(_size, self.files().values()))
        except (OSError, ValueError) as e:
            raise Failed(f'move.toml: carry: {e}') from None
        if size > _BYTES_MAX:
            raise Failed(f'move.toml: carry: it is over {_BYTES_MAX >> 20} MiB; put large files into the image, or leave '
                         'them out with "!PATH"')

    def disable_nodes(self) -> None:
        """A node that ran here again would sign a second history."""
        for file in self.files().values():
            if file.name == 'node.toml':
                file.rename(file.with_name('node.toml.moved'))
