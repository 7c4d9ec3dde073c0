"""What lets any thread use an agent: its lock, and the calls that are under way on it.

The lock is in C (include/internal/sharing.h), because a call lets go of it while it waits. Every
call that takes a Guarded handle runs under it. This module adds what C cannot know: which handles
each call uses, so that nothing is freed under a call.
"""
from __future__ import annotations

import ctypes
import sys
import threading
from functools import partial
from itertools import starmap
from typing import Any, Callable, Optional, Sequence

from ._library import ERR_ROOM, Bytes, Closed, Guarded, after_call, direct, keeping_gil, library

_CANCELED, _CLOSED = -8, -10
_CLOSE_POLL_MS = 2
_FREED = -1  # as a handle's closer

_leave = keeping_gil('share_leave', None, ctypes.c_void_p, ctypes.py_object, ctypes.py_object, ctypes.py_object)


def _new_lock(share: int) -> Any:
    """`with` calls C directly, so that Ctrl-C cannot come between taking the lock and the block."""
    return type('Lock', (), {'__enter__': staticmethod(partial(direct.share_enter, share)),
                             '__exit__': staticmethod(partial(_leave, share))})()


class Guard:
    """`with guard.lock:` keeps other threads out, except during a call that waits."""

    def __init__(self) -> None:
        self.share: int = direct.share_new()
        self.lock = _new_lock(self.share)
        self.calls: dict[int, tuple[int, Sequence[Guarded]]] = {}  # the thread and the handles of each
        self.inherited = False  # by a fork, and not used in this process yet
        self.unusable = ''      # why this process cannot use it
        self.on_adoption: Callable[[], None] = lambda: None

    def __del__(self, free: Callable[[int], None] = direct.share_free,
                finalizing: Callable[[], bool] = sys.is_finalizing) -> None:
        if not finalizing():  # when a daemon thread may still be in C
            free(self.share)

    def handle(self, value: int) -> Guarded:
        guarded = Guarded(value)
        guarded.guard = self
        return guarded

    def is_stranded(self) -> bool:
        """Has the interpreter's exit stopped a daemon thread in the middle of a call?"""
        if not sys.is_finalizing():
            return False
        me = threading.get_ident()
        return any(thread != me for thread, _ in self.calls.values()) or not direct.share_is_idle(self.share)

    def _make_usable(self) -> None:
        if self.is_stranded():
            raise Closed(_CLOSED, 'the program is ending, and another thread was using this agent')
        with self.lock:
            if self.inherited and not self.unusable:
                err = ctypes.create_string_buffer(ERR_ROOM)
                if direct.share_adopt(self.share, err) == 0:
                    self.inherited = False
                    self.on_adoption()
                else:
                    self.unusable = err.value.decode(errors='replace')
        if self.unusable:
            raise Closed(_CLOSED, f'this agent cannot be used after the fork: {self.unusable}; '
                         'create a new Agent in this process')

    def call(self, handles: Sequence[Guarded], function: Callable[..., Any], arguments: Sequence[Any] = (),
             outputs: Sequence[Bytes] = ()) -> Any:
        """Runs the function under the lock, and keeps the handles open meanwhile. `handles` is a list
        that no other call uses. If it returns 0 or None, the bytes that it lends are copied."""
        if self.inherited or sys.is_finalizing():
            self._make_usable()
        me, key = threading.get_ident(), id(handles)
        try:
            with self.lock:
                try:
                    self.calls[key] = me, handles
                    for handle in handles:
                        if handle.closer and handle.closer != me:
                            raise ValueError('it was closed')
                    # Python runs signal handlers after a call, but not after unpacking. So a handler
                    # that ends a wait finds the call over, and can close things at once.
                    result, = starmap(function, (arguments,))
                    if outputs and not result:
                        for out in outputs:
                            out.keep()
                finally:
                    del self.calls[key]
        finally:
            if after_call.steps:
                after_call.run()
        if result == _CANCELED and any(handle.closer not in (0, me) for handle in handles):
            raise Closed(_CANCELED, 'it was closed by another thread; a write may still be committed')
        return result

    def is_closing_under_call(self) -> bool:
        """Does another thread wait to close something that this thread's call uses?"""
        me = threading.get_ident()
        return any(handle.closer not in (0, me)
                   for thread, handles in list(self.calls.values()) if thread == me for handle in handles)

    def is_in_call(self, handle: Optional[Guarded] = None) -> bool:
        """Is this thread in a callback, or in a call that uses the handle (None: any)? It then is in a
        signal handler, a filter or a finalizer, and must free nothing before that call returns."""
        me = threading.get_ident()
        with self.lock:
            return bool(direct.share_in_callback(self.share)) or any(
                thread == me and (handle is None or any(used is handle for used in handles))
                for thread, handles in list(self.calls.values()))

    def _others_use(self, handle: Optional[Guarded]) -> bool:
        me = threading.get_ident()
        return any(thread != me and (handle is None or any(used is handle for used in handles))
                   for thread, handles in list(self.calls.values()))

    def close(self, handle: Guarded, free: Callable[[], None], *, everything: bool = False) -> None:
        """Ends other threads' calls on the handle, or waits for them, and then calls free(). If another
        thread is doing that already, it waits for that thread. everything: for the calls on any handle."""
        me = threading.get_ident()

        def drain_and_free() -> None:
            try:
                handle.closer = me
                while self._others_use(None if everything else handle):
                    direct.share_yield(self.share, _CLOSE_POLL_MS)
            except BaseException:  # Ctrl-C leaves it open
                handle.closer = 0
                raise
            try:
                free()
            finally:
                handle.closer = _FREED

        with self.lock:
            while handle.closer not in (0, me, _FREED):
                direct.share_yield(self.share, _CLOSE_POLL_MS)
            if not handle.closer:
                self.call([handle], drain_and_free)

    def after_fork(self) -> None:
        """In the child. A call of another thread has left its state half changed, on a stack that is gone."""
        direct.share_forked(self.share)
        self.inherited = True
        if self._others_use(None):
            self.unusable = 'another thread was in one of its calls'
        elif self.calls:
            self.unusable = 'the fork came in the middle of one of its calls'


library.skip_cleanup_at_exit()  # a daemon thread may still be in C when the process ends
