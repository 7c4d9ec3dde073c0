"""What the operator's commands report, for scripts (coalition/report.h, mosaik/health.h).

    if reports.diff('old.toml', 'new.toml')['fingerprint_changes']: ...
    if reports.health(agent, 'harbour.toml', 'atlas')['healthy']: ...
"""
from __future__ import annotations

import json
import os
from ctypes import byref
from dataclasses import dataclass
from typing import Any, Callable, Optional

from ._checked import checked
from ._library import Bytes, check, library, text
from .agent import Agent, Path, milliseconds

__all__ = ['Handshake', 'c_header', 'diff', 'handshake', 'health']


@dataclass(frozen=True)
class Handshake:
    """Publish page as NAME.html and facts as NAME.json. facts['missing'] lists what the file should state."""
    name: str
    facts: dict[str, Any]
    page: str


def _document(function: Callable[..., int], *paths: Path) -> str:
    out = Bytes()
    check(function, *(text(os.fspath(path)) for path in paths), byref(out))
    document = out.take()
    library.free(out.p)
    return document.decode()


@checked
def diff(before: Path, after: Path) -> dict[str, Any]:
    """Compares two coalition files, as `coalition diff --json` does."""
    return dict(json.loads(_document(library.file_diff, before, after)))


@checked
def c_header(path: Path) -> str:
    """A coalition's config as a C header, as `coalition freeze --c` prints it."""
    return _document(library.file_header, path)


@checked
def handshake(path: Path) -> Handshake:
    """The handshake of a coalition, organism or lattice file."""
    return Handshake(**json.loads(_document(library.file_handshake, path)))


@checked
def health(agent: Agent, path: Path, component: Optional[str] = None, *, timeout: float = 3) -> dict[str, Any]:
    """Asks the present members of a component, which is named as in Agent.bind_file().

    healthy: all answer, vote and hear the leader; otherwise problems says why. available: a majority works.
    Also retired, epoch, commit, and members with peer, votes, leads and applied.
    """
    out = Bytes()
    check(library.file_health, agent.handle, text(os.fspath(path)), text(component), milliseconds(timeout), byref(out))
    return dict(json.loads(out.take()))
