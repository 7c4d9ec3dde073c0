"""Unit tests of an organism: the real state machine, without network, disk or driver."""
from __future__ import annotations

import ctypes
import dataclasses
import functools
import weakref
from pathlib import Path
from typing import Any, Callable, Generic, Optional, TypeVar

from .._checked import whole
from .._library import Bytes, MosaikError, Refused, check, text
from ._base import Organism
from ._kinds import Refusal
from ._native import native
from ._service import Service
from ._state import Context

T = TypeVar('T', bound=Organism)


def _free(test: ctypes.c_void_p, service: Service) -> None:
    native.test_close(test)
    service.close()


def _use_module(service: Service, path: Path) -> None:
    module, named = path.read_bytes(), ctypes.create_string_buffer(32)
    check(native.module_interpreter, named, module, len(module))
    interpreter = (path.parent / 'code' / f'{named.raw.hex()}.wasm').read_bytes() if any(named.raw) else b''
    check(native.test_use_module, service.organism, module, len(module), interpreter, len(interpreter))


class _Test(Context):
    """A struct coa_test, which lives as long as any client or map refers to it."""

    def __init__(self, service: Service, content: Optional[bytes], revision: int, module: str | Path | None) -> None:
        self._service, self.handle = service, ctypes.c_void_p()
        weakref.finalize(self, _free, self.handle, service)
        if module is not None:
            _use_module(service, Path(module))
        self.run(native.test_open, service.organism, ctypes.byref(self.handle), content, revision)

    def run(self, function: Callable[..., int], *arguments: Any) -> None:
        """A rule's exception is raised as it is, with its traceback."""
        error: Optional[BaseException] = None
        try:
            check(function, *arguments)
        except MosaikError as e:
            error = Refusal(str(e)) if isinstance(e, Refused) else e
        error, self._service.error = self._service.error or error, None
        if error is not None:
            raise error

    def send(self, sender: bytes, kind: int, index: int, data: bytes) -> bytes:
        answer = Bytes()
        self.run(native.test_call, self.handle, ctypes.byref(answer), kind, index, sender, data, len(data))
        return answer.take()

    def address(self) -> int:
        return int(native.test_state(self.handle))

    def items(self, stream: int) -> list[bytes]:
        item = Bytes()
        return [item.take() for index in range(native.rule_count(self.address(), stream))
                if native.test_item(self.handle, ctypes.byref(item), stream, index + 1)]


class Replica(Generic[T]):
    """One replica in this process, for one thread.

    content: a value of the organism's `content` class; None takes the defaults.
    revision: the one to start at; None takes the newest.
    module: a WebAssembly module that was built from the class. Its rules then run in place of the methods.
    """

    def __init__(self, organism: type[T], content: Any = None, *, revision: Optional[int] = None,
                 module: str | Path | None = None) -> None:
        self._definition = definition = organism._definition
        keys = None
        if content is not None:
            if 'content' not in definition.forms:
                raise TypeError(f'{organism.__name__} has no content')
            form = definition.forms['content']
            form.shape.codec.put(content)  # checks its type
            keys = form.json({field.name: getattr(content, field.name) for field in dataclasses.fields(content)})
        first = definition.revision if revision is None else whole('Replica', 'revision', revision, 16)
        if module is not None and first != definition.revision:
            raise ValueError('a module runs only its own revision; leave `revision` out')
        self._test = _Test(Service(definition), keys, first, module)

    @staticmethod
    def peer(name: str) -> str:
        """The peer id of a client. 'member' is on the committee, and 'operator' is the operator."""
        out = ctypes.create_string_buffer(32)
        native.test_peer(out, text(name))
        return out.raw.hex()

    @staticmethod
    def key(name: str) -> bytes:
        """The secret key of peer(name), for crypto.sign(). Anybody can compute it."""
        out = ctypes.create_string_buffer(32)
        native.blake3(out, name.encode(), len(name.encode()))
        return out.raw

    def client(self, name: str = 'client') -> T:
        """An object whose commands, queries and observers run on the replica, with peer(name) as
        their sender or source. Its maps and streams can be read."""
        client: T = self._definition.instance(self._test, functools.partial(self._test.send, bytes.fromhex(self.peer(name))))
        return client

    def advance(self, ms: int) -> None:
        """Moves time forward in one step, and runs the timers that are due."""
        self._test.run(native.test_advance, self._test.handle, whole('advance', 'ms', ms))

    def upgrade(self) -> None:
        """Puts the next revision in force."""
        self._test.run(native.test_upgrade, self._test.handle)

    def state_hash(self) -> str:
        """The hash of the whole state. Pin it in a test to notice a change of released rules."""
        out = ctypes.create_string_buffer(32)
        native.test_hash(self._test.handle, out)
        return out.raw.hex()
