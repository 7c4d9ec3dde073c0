"""The thread that runs an agent's loop between the program's calls, while something needs that."""
from __future__ import annotations

import atexit
import signal
import threading
import weakref
from contextlib import suppress
from typing import Optional

from ._guard import Guard
from ._library import direct

_EXIT_PATIENCE = 5.0  # seconds; a filter may be running on the thread
_HOLD_MS = 10_000  # less than a copy stays current without a new certificate


def _serve(guard: Guard, term: int) -> None:
    signal.pthread_sigmask(signal.SIG_BLOCK, signal.valid_signals() - {signal.SIGSEGV, signal.SIGBUS, signal.SIGABRT})
    direct.share_serve(guard.share, term)


class Background:
    """It runs while there is a duty, or while there is a copy and the program has not taken control.

    duties: leases and whatever else others rely on. copies: open collections. manual: reasons for which the
    program expects the loop to run only in its calls: members, poll(), and conditions with filters.

    A program that has run the loop itself expects its copies to stand still between its calls. It may also never
    call again, so the loop is only put on hold for a while after each call. A duty cannot wait that long.
    """

    _running: dict[Background, threading.Thread] = {}
    _ending = False

    def __init__(self, agent: object, guard: Guard) -> None:
        self._guard, self._counts = guard, {'duties': 0, 'copies': 0, 'manual': 0}
        self._agent = weakref.ref(agent)
        self._kept: Optional[object] = None  # a duty keeps the agent, also if the program drops it
        self._inherited_duties = 0
        self.holds = False
        guard.on_adoption = self._restart_in_child
        weakref.finalize(agent, self.stop).atexit = False  # before the surfaces that its copies use are freed

    def count(self, what: str, more: int) -> None:
        with self._guard.lock:
            self._counts[what] += more
            has_duty = self._counts['duties'] > self._inherited_duties
            self._kept = self._agent() if has_duty else None
            direct.share_set_hold(self._guard.share, _HOLD_MS if self.holds and not has_duty else 0)
            if has_duty or (self._counts['copies'] > 0 and self._counts['manual'] == 0):
                self._start()
            else:
                self.stop()

    def hold_after_calls(self) -> None:
        if not self.holds:
            self.holds = True
            self.count('copies', 0)

    def _start(self) -> None:
        if self in self._running or Background._ending or self._guard.inherited:
            return
        thread = threading.Thread(target=_serve, args=(self._guard, direct.share_next_term(self._guard.share)),
                                  name='coalition agent', daemon=True)
        try:
            thread.start()
        except RuntimeError:  # no thread is to be had; a read then catches up by itself
            if self._kept is not None:
                raise
        else:
            self._running[self] = thread

    def stop(self) -> None:
        """The thread starts no further turn, and ends a moment later."""
        if self._running.pop(self, None) is not None and not self._guard.is_stranded():
            with self._guard.lock:
                direct.share_next_term(self._guard.share)

    def _restart_in_child(self) -> None:
        self._running.pop(self, None)
        self._inherited_duties = self._counts['duties']
        self.count('copies', 0)

    @classmethod
    def stop_all(cls) -> None:
        """At exit, so that no thread calls into an interpreter that is gone."""
        cls._ending = True
        for background, thread in list(cls._running.items()):
            background.stop()
            with suppress(RuntimeError):
                thread.join(_EXIT_PATIENCE)


atexit.register(Background.stop_all)
