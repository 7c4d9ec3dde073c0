"""A coalition's Chronicle: append entries, prove them, and audit the log.

    with Agent(key=key) as agent:
        log = Chronicle(agent, 'coalition.toml')
        seq = log.append('other:decision', b'ship it')
        assert log.check(log.prove(seq))['author'] == agent.peer
        assert log.verify(archives=['kept'])['verdict'] == 'ok'

Entries and reports are the dicts that `coalition chronicle ... --json` prints.
"""
from __future__ import annotations

import json
import os
import secrets
import threading
from ctypes import byref, c_uint64
from typing import Any, Callable, Optional, Sequence, Union

from ._checked import checked, whole
from ._library import OUT, Bytes, blobs, check, handle, library, text, texts
from .agent import Agent, Bond, Part, Path, milliseconds

__all__ = ['Chronicle']

_NONCE_BITS = 53  # so that JSON shows it as a number


def _encoded(payload: Union[bytes, str, dict[str, Any]]) -> bytes:
    written = json.dumps(payload, default=bytes.hex) if isinstance(payload, dict) else payload
    return written.encode() if isinstance(written, str) else written


class Chronicle(Part):
    """The Chronicle that a coalition file ships. The committee is bound when it is first needed.

    source: an archive's folder or a URL to read instead of the committee. expect: the pin
    that the file must have. deployment: the operator's record, if the file states no committee.
    timeout: seconds for each request.
    """

    @checked
    def __init__(self, agent: Agent, file: Path, *, source: Optional[Path] = None,
                 expect: Optional[str] = None, deployment: bytes = b'', timeout: float = 10) -> None:
        super().__init__(agent, handle(library.chronicle_open, agent.handle, OUT, text(os.fspath(file)),
                                       text(expect), deployment, len(deployment)))
        self._file, self._source, self._expect, self._timeout = file, source, expect, timeout
        self._bond: Optional[Bond] = None
        self._reading = threading.RLock()  # C has room for one answer at a time

    def _free(self, value: int) -> None:
        if self._bond is not None:
            self._bond.close()
        library.chronicle_close(value)

    @property
    def bond(self) -> Bond:
        """The committee; bond.open('entries') follows its stream."""
        if self._bond is None:
            with self._reading:
                self._bond = self._bond or self.agent.bind_file(self._file, 'chronicle', expect=self._expect)
        return self._bond.wait(self._timeout)

    def _read(self, function: Callable[..., int], *arguments: Any) -> None:
        source = (self.bond.handle, None) if self._source is None else (None, text(os.fspath(self._source)))
        with self._reading:
            check(function, self.handle, *source, milliseconds(self._timeout), *arguments)

    @checked
    def append(self, kind: str, payload: Union[bytes, str, dict[str, Any]], *, nonce: Optional[int] = None) -> int:
        """Signs an entry with the agent's key and returns its seq once it is certified.

        kind: "advisory", "member-added", ..., or "other:TAG". A nonce is accepted once, so an append
        that timed out can be repeated with it; Refused then names the entry if it is there.
        """
        data = _encoded(payload)
        number = secrets.randbits(_NONCE_BITS) if nonce is None else whole('append', 'nonce', nonce)
        seq = c_uint64()
        check(library.chronicle_append, self.handle, self.bond.handle, text(kind), data, len(data), number,
              milliseconds(self._timeout), byref(seq))
        return seq.value

    @checked
    def append_batch(self, kind: str, payloads: Sequence[Union[bytes, str, dict[str, Any]]], *,
                     nonce: Optional[int] = None) -> range:
        """Appends an entry for each payload under one signature, all or none, and returns their seqs.

        kind: "other:TAG". A batch holds 128 payloads of up to 7 KiB, and 256 KiB in all. Its entries
        use the nonces from `nonce` on, so it can be repeated as an append can.
        """
        if isinstance(payloads, (str, bytes)):
            raise TypeError('append_batch: payloads must be a list; append() takes a single one')
        data = [_encoded(payload) for payload in payloads]
        number = secrets.randbits(_NONCE_BITS - 1) if nonce is None else whole('append_batch', 'nonce', nonce)
        seq = c_uint64()
        check(library.chronicle_append_batch, self.handle, self.bond.handle, text(kind), blobs(data), len(data), number,
              milliseconds(self._timeout), byref(seq))
        return range(seq.value, seq.value + len(data))

    def entries(self) -> list[dict[str, Any]]:
        """All entries of this segment. BadSignature: the log is forged."""
        out = Bytes()
        self._read(library.chronicle_entries, byref(out))
        return [json.loads(line) for line in out.take().splitlines()]

    @checked
    def prove(self, seq: int) -> str:
        """The text of the entry's .tlog-proof. NotFound: there is no such entry."""
        out = Bytes()
        self._read(library.chronicle_prove, whole('prove', 'seq', seq), byref(out))
        return out.take().decode()

    @checked
    def check(self, proof: str) -> dict[str, Any]:
        """The entry that a proof proves; it needs no network. BadSignature, Malformed."""
        out, data = Bytes(), proof.encode()
        with self._reading:
            check(library.chronicle_check, self.handle, data, len(data), byref(out))
        return dict(json.loads(out.take()))

    @checked
    def archive(self, folder: Path) -> int:
        """Makes or updates an archive, and returns how many entries it has."""
        size = c_uint64()
        self._read(library.chronicle_archive, text(os.fspath(folder)), byref(size))
        return size.value

    @checked
    def verify(self, *, archives: Sequence[Path] = (), earlier: Sequence[Path] = (), anchors: Sequence[Path] = (),
               rpc: Optional[str] = None, proofs: Sequence[Path] = ()) -> dict[str, Any]:
        """The report of `chronicle verify`. Its `verdict` is "ok", "behind", or "convicted" with `findings`."""
        by_kind = (archives, earlier, anchors, [rpc] if rpc else [], proofs)  # as chronicle_witness_kind
        kinds = bytes(kind for kind, places in enumerate(by_kind) for _ in places)
        locations = [os.fspath(place) for places in by_kind for place in places]
        out = Bytes()
        self._read(library.chronicle_verify, kinds, texts(locations), len(kinds), byref(out))
        return dict(json.loads(out.take()))
