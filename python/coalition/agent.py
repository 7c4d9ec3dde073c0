"""Agents and bonds: an identity on the network, and the components that it binds."""
from __future__ import annotations

import ctypes
import functools
import json
import math
import os
import time
import warnings
from ctypes import byref
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Any, Callable, ClassVar, Iterable, Iterator, Optional, Sequence, Union, cast

from . import _calls, _growth, _vouching
from ._background import Background
from ._checked import F, checked, judge, named, whole
from ._errors import with_cause_of
from ._library import (ERR_ROOM, ID_ROOM, OUT, Bytes, Guarded, TimedOut, Unreachable, after_call, blobs, check, direct,
                       failure_in, handle, library, text, texts)
from ._process import hear_signals, new_guard, on_fork
from ._retry import Command, retryable
from ._vouching import QueryResult, Receipt
from .codec import BYTES, Type
from .layout import type_of
from .values import decode

if TYPE_CHECKING:
    from .admission import Acl
    from .history import History
    from .read_transactions import Reading

Path = Union[str, os.PathLike[str]]
_SLICE_MS = 200
_RECORDS_MS = 6000
_OUTCOME = 'Outcome{status:u32,rule:str,commits:*{surface:id,index:u64,commit:id},answer:bytes}'
# What Bond.open() does for each kind of surface. streams.py and collections.py, which are built on this module and
# which the package always imports, each add their kinds.
_OPENERS: dict[str, Callable[[Bond, Surface, float], Any]] = {}

__all__ = ['Agent', 'Bond', 'Surface', 'Trace', 'id_of', 'fingerprint', 'new_key', 'peer_of', 'read_key']


@checked
def id_of(name: str) -> str:
    """The id that a text stands for: 64 hex digits themselves, anything else hashed."""
    out = ctypes.create_string_buffer(ID_ROOM)
    library.id(text(name), out)
    return out.value.decode()


@checked
def hash_of(data: bytes) -> str:
    """BLAKE3, as 64 hex digits."""
    out = ctypes.create_string_buffer(ID_ROOM)
    library.hash(data, len(data), out)
    return out.value.decode()


@checked
def fingerprint(path: Path) -> str:
    """The fingerprint of a coalition file, or the organism id of an organism file. It covers no keys,
    so give `expect` the handshake's pin instead."""
    out = ctypes.create_string_buffer(ID_ROOM)
    check(library.file_id, text(os.fspath(path)), out)
    return out.value.decode()


def new_key() -> bytes:
    """A fresh secret key: 32 bytes, to be kept like any secret."""
    return os.urandom(32)


@checked
def read_key(path: Path) -> bytes:
    """The secret key in a file of `coalition key new`. ValueError: it is no such file, or others may read it."""
    with open(path, 'rb') as file:
        if os.fstat(file.fileno()).st_mode & 0o077:
            raise ValueError(f'{path}: others have access to this key; run `chmod 600` on it')
        content = file.read(4096)
    seed = ctypes.create_string_buffer(32)
    if library.key_parse(content, len(content), seed) != 0:
        raise ValueError(f'{path}: not a key file; `coalition key new` makes one')
    return seed.raw


@checked
def peer_of(key: bytes) -> str:
    """The peer id of a secret key."""
    out = ctypes.create_string_buffer(ID_ROOM)
    library.key_peer(_key(key), out)
    return out.value.decode()


def _key(key: bytes) -> bytes:
    if len(key) != 32:
        raise ValueError('a key has 32 bytes')
    return key


def milliseconds(seconds: float) -> int:
    if math.isnan(seconds):
        raise ValueError('expected a time in seconds, not NaN')
    return int(min(max(seconds * 1000, 0), 0xffffffff))


def slices(seconds: float) -> Iterator[int]:
    """A time as several short ones, in ms. Python handles Ctrl-C only between calls into C."""
    left = milliseconds(seconds)
    end = time.monotonic() + left / 1000
    while left > _SLICE_MS:
        yield _SLICE_MS
        left = max(math.ceil((end - time.monotonic()) * 1000), 0)
    yield left


def wait_in_slices(timeout: float, wait: Callable[[int], None]) -> None:
    """Repeats wait(ms), which must lose nothing by timing out, until the whole time is over."""
    for ms in slices(timeout):
        began = time.monotonic()
        try:
            return wait(ms)
        except (TimedOut, Unreachable) as e:
            if isinstance(e, Unreachable) and time.monotonic() - began < ms / 1000:
                raise  # an answer, not a time-out
            last = with_cause_of(type(e)(e.code, str(e).replace(f' {ms} ms', f' {milliseconds(timeout)} ms', 1)), e)
    raise last


class Surface:
    """A surface of a component: its kind, name and types. The same for writer and reader.

    kind: map, ordered, vec, set, cell, once, queue or stream. key: of a map or a queue. capacity: of a queue.
    retain_commits, retain_bytes: how much of its past the members of one's own component keep for
    readers that come back (0: 65,536 commits, 16 MiB); readers need not say it.
    """
    _skips = False

    @checked
    def __init__(self, kind: str, name: str, value: Type, key: Optional[Type] = None,
                 capacity: int = 0, *, retain_commits: int = 0, retain_bytes: int = 0) -> None:
        self.kind, self.name, self.value, self.key = kind, name, value, key or BYTES
        self.handle: Optional[int] = handle(
            library.surface_new, OUT, text(kind), text(name), text(key.name if key else None),
            text(value.name), whole('Surface', 'capacity', capacity),
            whole('Surface', 'retain_commits', retain_commits, 32),
            whole('Surface', 'retain_bytes', retain_bytes, 32))

    @staticmethod
    @checked
    def of_layout(kind: str, name: str, layout: str, capacity: int = 0) -> Surface:
        """A surface as a file declares it: Surface.of_layout('map', 'stock', 'str>u64')."""
        key, two, value = layout.rpartition('>')
        if bool(two) != (kind in ('map', 'ordered', 'queue')):
            raise ValueError(f'the layout of a {kind} has {"one type" if two else "two types, K>V"}')
        return Surface(kind, name, type_of(value), type_of(key) if two else None, capacity)

    def _skipping_later_fields(self) -> Surface:
        if self._skips:
            return self
        key = _growth.skipping_later_fields(self.key) if self.kind in ('map', 'ordered') else None
        surface = Surface(self.kind, self.name, _growth.skipping_later_fields(self.value), key)
        surface._skips = True
        return surface

    def encode_lookup(self, key: Any) -> bytes:
        """What a look-up asks for: a key, a set's element, and nothing of a cell or once."""
        if self.kind in ('cell', 'once'):
            return b''
        return self.encode_value(key) if self.kind == 'set' else self.encode_key(key)

    def encode_value(self, value: Any) -> bytes:
        """TypeError, ValueError: the value is none of the surface's type."""
        return self._encode('value', self.value, value)

    def encode_key(self, key: Any) -> bytes:
        return self._encode('key', self.key, key)

    def _encode(self, what: str, kind: Type, value: Any) -> bytes:
        try:
            return kind.encode(value)
        except (TypeError, ValueError) as e:
            raise named(e, f'{self.kind} "{self.name}": {what}') from None

    def __del__(self) -> None:
        if getattr(self, 'handle', None):
            library.surface_free(self.handle)
            self.handle = None


def use_proxy(loop: int, url: Optional[str], close: Callable[[], None]) -> None:
    """For a loop that has not turned yet. Its owner is closed if the URL is refused."""
    try:
        if url is not None:
            check(library.loop_proxy, loop, text(url))
    except BaseException:
        close()
        raise


def _trust(trust: Optional[str], quorum: Optional[str], since: int) -> tuple[int, int]:
    """The fields of struct mk_trust."""
    rule = {(None, None): 0, ('all', None): 0, ('majority', None): 1, ('majority', 'majority'): 1,
            ('majority', 'two-thirds'): 2}.get((trust, quorum))
    if rule is None or not 1 <= since < 2**63 or (rule == 0 and since != 1):
        raise ValueError('trust must be "majority" or "all"; with "majority", quorum may be '
                         '"two-thirds" or "majority", and trust_since an epoch')
    return rule, since if rule else 0


class Agent:
    """One identity on the network, with a loop of its own. Threads may share it and all that is opened on it.

    key: the secret key (new_key(), read_key()), or None for a fresh one that is forgotten at the end.
    dir: where memory of what was certified is kept; None: only rosters are kept, per user. listen: "host:port" where
    others may dial. hints: "<peer>@host:port". tickets: shown wherever it binds. tags: labels that
    others see in its entry. components: it may run members of committees (key, listen and dir are then needed).
    proxy: "http://..." or "socks5://..." instead of HTTPS_PROXY and ALL_PROXY, or "none".

    The loop runs in calls that wait, and in run(). A background thread runs it between them while a
    Lease is held, and while a collection is open unless the agent has members, poll() or filters.
    Once run() has been called, only a Lease moves the copies in the ten seconds after each call that waits.
    Use it with `with`.
    """

    @checked
    def __init__(self, *, key: Optional[bytes] = None, dir: Optional[Path] = None,
                 listen: Optional[str] = None, hints: Sequence[str] = (),
                 tickets: Sequence[bytes] = (), tags: Sequence[str] = (),
                 components: bool = False, proxy: Optional[str] = None) -> None:
        self._parts: list[Any] = []  # what hangs on it, closed in reverse order
        self._copies: set[Any] = set()  # the collections that have had a copy
        self._is_resuming = False  # run() found one of them not current, and no read has followed
        for name, given in (('key', key), ('listen', listen), ('dir', dir)):
            if components and given is None:
                raise ValueError(f'Agent(): {name}: components=True needs it: a member keeps its key, '
                                 'its address and its disk')
        shown = blobs(tickets)
        self._guard = new_guard()
        self._background, self._polled = Background(self, self._guard), False
        self._handle: Optional[Guarded] = self._guard.handle(handle(
            library.agent_open, OUT, None if dir is None else text(os.fspath(dir)), None if key is None else _key(key),
            text(listen), texts(hints), len(hints), shown, len(tickets), components))
        self._pid, self._signals = os.getpid(), hear_signals(self.handle, self._guard)
        self._loop = library.agent_loop(self.handle)
        use_proxy(self._loop, proxy, self.close)
        with self._guard.lock:
            direct.share_attach(self._guard.share, self._loop)
        if components:
            on_fork[self] = self._abandon
            self._background.count('manual', +1)
        if tags:
            self.tag(*tags)

    @property
    def handle(self) -> int:
        value = self._handle
        if not value:
            raise ValueError('the agent was closed')
        return value

    def __enter__(self) -> Agent:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _abandon(self) -> None:
        library.loop_abandon(self._loop)
        self._handle = None
        for part in self._parts:
            part._handle = None

    def _may_free(self, close: Callable[[], None], only: Optional[Guarded] = None) -> bool:
        """A forked child would end its parent's leases. A signal handler would pull memory from under
        the call that it interrupted, so it ends that call and closes afterwards. only: the one handle
        that is to be freed."""
        if os.getpid() != self._pid or self._guard.is_stranded():
            return False
        if self._guard.is_in_call(only):
            after_call.steps.append(close)
            return False
        return True

    def _close_parts(self) -> None:
        while last := self._parts[-1:]:
            last[0].close()

    def close(self) -> None:
        """Closes it and all that hangs on it. Other threads' calls on it end with Closed or ValueError."""
        if not self._may_free(self.close):
            return
        on_fork.pop(self, None)
        self._close_parts()
        if value := self._handle:
            self._guard.close(value, self._free, everything=True)

    def _free(self) -> None:
        for part in self._parts[::-1]:  # other threads have opened them while this one waited
            if part._handle:
                self._guard.close(part._handle, part._release)
        value, self._handle = self._handle, None
        self._background.stop()
        library.agent_close(value)

    @property
    def peer(self) -> str:
        """Its peer id."""
        out = ctypes.create_string_buffer(ID_ROOM)
        library.agent_peer(self.handle, out)
        return out.value.decode()

    @property
    def port(self) -> int:
        """The port that it listens on; 0 when it does not."""
        return int(library.agent_port(self.handle))

    @checked
    def renew(self, tickets: Sequence[bytes]) -> None:
        """Shows these tickets in the place of all that were shown, to whoever is linked at once:
        what the old ones admitted to goes on without a gap, as far as the new ones suffice."""
        check(library.agent_renew, self.handle, blobs(tickets), len(tickets))

    @checked
    def tag(self, *tags: str) -> None:
        """Shows these tags in its entry from now on; others see them when it comes to them."""
        check(library.agent_tag, self.handle, texts(tags), len(tags))

    @checked
    def tagged(self, peer: str, tag: str) -> bool:
        """Whether a peer's entry, as far as it is known here, shows this tag."""
        return bool(library.agent_tagged(self.handle, text(peer), text(id_of(tag))))

    @property
    def peers(self) -> int:
        """How many other peers are known."""
        return int(library.agent_peers(self.handle))

    @checked
    def sync(self, address: str, timeout: float = 10) -> None:
        """Compares with "<peer>@host:port" what each knows of others: then both know both."""
        check(library.agent_sync, self.handle, text(address), milliseconds(timeout))

    @checked
    def run(self, seconds: float) -> None:
        """Lets the network happen for so long. Open collections then stand still until the next call that waits,
        or for ten seconds. MosaikError: it is a member whose disk failed."""
        self._guard.call([cast(Guarded, self.handle)], self._take_control)
        self._run(seconds)

    def _take_control(self) -> None:
        self._background.hold_after_calls()
        # After a pause this makes each copy ask its member again, so that the answers can arrive during the run.
        self._is_resuming = not all([direct.collection_ready(copy._handle, None, False) for copy in list(self._copies)])

    def _run(self, seconds: float) -> None:
        for ms in slices(seconds):
            library.agent_run(self.handle, ms)
            check(library.agent_check, self.handle)

    def fileno(self) -> int:
        """A descriptor for select() or an event loop: when it is readable, call poll()."""
        self._note_polling()
        return int(library.loop_fd(library.agent_loop(self.handle)))

    def _note_polling(self) -> None:
        if not self._polled:
            self._polled = True
            self._background.hold_after_calls()
            self._background.count('manual', +1)

    def poll(self) -> Optional[float]:
        """Handles what has happened, without waiting. Returns the seconds until it must be called
        again even if fileno() stays quiet; None: never. Call it last before each wait."""
        self._note_polling()
        check(library.agent_check, self.handle)
        ms: int = self._guard.call([cast(Guarded, self.handle)], self._turn)
        return None if ms < 0 else ms / 1000

    def _turn(self) -> int:
        direct.loop_turn(self._loop)
        return int(direct.loop_timeout(self._loop))

    def status(self) -> dict[str, Any]:
        """What `coalition status` shows: links, bonds, streams, lags, components (docs/reference/cli.md)."""
        out = Bytes()
        library.agent_status(self.handle, byref(out))
        return dict(json.loads(out.take()))

    @checked
    def bind_file(self, path: Path, component: Optional[str] = None, *,
                  expect: Optional[str] = None) -> Bond:
        """Binds a component of a coalition file, an organism file, a handshake or its folder,
        or a directory of `coalition up`. A config that the file lacks is fetched from the member,
        which blocks for up to 5 s.

        component: a module ("atlas"), or an organism by its role; None: the file's only one.
        expect: the pin that the handshake must have, which its operator gives you. Without it, the file is believed.
        """
        with self._guard.lock:  # the agent keeps only the last binding's description
            return self._describe(Bond(self, handle(library.bind_file, self.handle, OUT, text(os.fspath(path)),
                                                    text(component), text(expect))))

    def _describe(self, bond: Bond) -> Bond:
        out = Bytes()
        library.bound_surfaces(self.handle, byref(out))
        for line in out.take().splitlines():
            kind, name, layout = line.decode().split('|', 2)
            if kind == 'member':
                bond._catalogue[name] = layout
            elif kind == 'revised':
                bond._revised[name] = layout
            else:
                bond._declared[name] = kind, layout
        library.bound_grown(self.handle, byref(out))
        bond._grown = _growth.layouts_of(out.take())
        bond._has_code = library.bound_has_code(self.handle)
        library.bound_calls(self.handle, byref(out))
        bond._calls = json.loads(out.take())
        return bond

    @checked
    def bind(self, label: str, *, stable_id: str, deployment: str, content: str,
             members: Sequence[str], trust: Optional[str] = None, quorum: Optional[str] = None,
             trust_since: int = 1) -> Bond:
        """Binds a component by its first roster: "<peer>@host:port" of every member.

        trust, quorum and trust_since are as in a file: "majority", "two-thirds", an epoch.
        """
        return Bond(self, handle(library.bind, self.handle, OUT, text(label), text(stable_id),
                                 text(deployment), text(content),
                                 texts(members), len(members),
                                 *_trust(trust, quorum, trust_since)))

    @checked
    def add_component(self, label: str, *, stable_id: str, deployment: str, content: str,
                      members: Sequence[str], surfaces: Iterable[Surface],
                      acl: Optional[Acl] = None, retention: Optional[str] = None,
                      found: bool = True, trust: Optional[str] = None,
                      quorum: Optional[str] = None, trust_since: int = 1,
                      journal: bool = True) -> None:
        """Runs a member of a committee whose component is these collections and streams.

        Each member is an agent of its own with components=True; `members` names them all,
        with addresses. acl: who may write. found: a first start. retention: to keep more of the
        past than the surfaces declare, as in a node's file: "7d", "200000 commits, 36h, 512MiB".
        trust, quorum and trust_since are as for bind(). journal: a new member with a stream keeps
        every change on its disk; without that, a stream loses its oldest items for good.

        A first start needs `trust` from three members on, and `quorum` for five or seven. Off
        loopback it needs `acl`; `Acl()` admits everybody.
        """
        listed = list(surfaces)
        for i, surface in enumerate(listed):
            judge('add_component', f'surfaces[{i}]', Surface, surface)
        handles = (ctypes.c_void_p * max(len(listed), 1))(*[s.handle for s in listed])
        clauses = acl.encode() if acl is not None else b''
        check(library.component_add, self.handle, text(label), text(stable_id),
              text(deployment), text(content), texts(members), len(members), handles,
              len(listed), clauses, len(clauses), text(retention), found,
              *_trust(trust, quorum, trust_since), trust == 'all', quorum == 'majority', journal)


def opening(init: F) -> F:
    """For the __init__ of a Part whose first argument is an Agent or a Bond. No other thread can close
    that argument between the moment when C opens the part and the moment when the part is listed."""
    @functools.wraps(init)
    def call(self: Part, *args: Any, **named: Any) -> None:
        on = args[0] if args else named.get('agent') or named['bond']
        with (on if isinstance(on, Agent) else on.agent)._guard.lock:
            init(self, *args, **named)
    return cast(F, call)


class Part:
    """Something that hangs on an agent: closed by close(), by `with`, or with the agent."""

    def __init__(self, agent: Agent, value: int) -> None:
        self.agent = agent
        self._handle: Optional[Guarded] = agent._guard.handle(value)
        agent._parts.append(self)

    def __enter__(self) -> Any:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    @property
    def handle(self) -> int:
        value = self._handle
        if not value:
            raise ValueError('it was closed')
        return value

    def _free(self, value: int) -> None:
        raise NotImplementedError

    def close(self) -> None:
        value = self._handle
        if value and self.agent._may_free(self.close, value):
            self.agent._guard.close(value, self._release)

    def _release(self) -> None:
        try:
            self._free(self.handle)
        finally:
            self._handle = None
            self.agent._parts.remove(self)


@dataclass(frozen=True)
class Outcome:
    """A machine's answer, and the commits that the command made: surface, index and commit of each."""
    answer: bytes
    commits: list[dict[str, Any]]


class Bond(Part):
    """A component, bound: what surfaces are opened on, and written through."""

    _reading: ClassVar[type[Reading]]  # read_transactions.py sets it, because it is built on this module
    _history: ClassVar[Callable[..., History]]  # likewise history.py

    def __init__(self, agent: Agent, value: int) -> None:
        super().__init__(agent, value)
        self._on: list[Part] = []
        self._warned = False  # of this host's clock
        self._declared: dict[str, tuple[str, str]] = {}  # name: kind and layout
        self._catalogue: dict[str, str] = {}  # of an Atlas: the members' names by stable id
        self._revised: dict[str, str] = {}  # layouts of maps that older committees lack
        self._grown: dict[str, str] = {}  # of surfaces whose types can grow: the newest layout that is known
        self._calls: list[dict[str, Any]] = []
        self._has_code = False  # its file names a WebAssembly module

    @property
    def surfaces(self) -> list[str]:
        """The names of the surfaces that its file or its service declares."""
        return list(self._declared)

    @property
    def deployment(self) -> str:
        """The id that its rules have as self.deployment, and so the usual domain of crypto.sign()."""
        return str(self.status()['deployment'])

    @checked
    def surface(self, name: str) -> Surface:
        """A declared surface, with its types. KeyError names those that there are."""
        if name not in self._declared:
            raise KeyError(f'no surface "{name}" is declared; there are: {", ".join(self._declared) or "none"}')
        kind, layout = self._declared[name]
        return self._for_reading(Surface.of_layout(kind, name, self._grown.get(name, layout)))

    def _for_reading(self, surface: Surface) -> Surface:
        return surface._skipping_later_fields() if surface.name in self._grown else surface

    @checked
    def open(self, name: str, timeout: float = 10) -> Any:
        """A declared surface, ready to use: a Map, Vec, Set, Cell, Once or PriorityQueue whose
        copy is here, or the Feed of a stream."""
        surface = self.surface(name)
        self.wait(timeout)
        return _OPENERS[surface.kind](self, surface, timeout)

    @checked
    def wait(self, timeout: float = 10) -> Bond:
        """Until a member is linked. Unreachable or Refused say why not."""
        end = time.monotonic() + milliseconds(timeout) / 1000
        wait_in_slices(timeout, lambda ms: check(library.bond_wait, self.handle, ms))
        # A slice may be too short to hear of a newer Deployment.
        check(library.bond_wait, self.handle, min(milliseconds(end - time.monotonic()), _RECORDS_MS))
        return self

    @checked
    def execute(self, command: bytes, timeout: float = 10, *, certified: bool = True) -> Outcome:
        """Sends an encoded command to the component's machine. Refused names the rule; after
        TimedOut it is not known whether the command was applied, and its retry() finds out."""
        return retryable(self._command(bytes(command), certified).run, timeout)

    def _command(self, data: bytes, certified: bool = True) -> Command[Outcome]:
        return Command(self.wait, lambda attempt, timeout: self._call(library.execute_once, data, certified, timeout, attempt))

    @checked
    def query(self, query: bytes, timeout: float = 10, *, linear: bool = True) -> Outcome:
        """Sends an encoded query. The answer reflects every command that was answered before, and is certified as
        that of call() is. With linear=False one member answers from its own state, under either trust: that answer
        may be old or false."""
        if not linear:
            return self.wait(timeout)._call(library.query, query, False, timeout)
        return Outcome(self._ask(query, 0, timeout).value, [])

    def _ask(self, query: bytes, options: int, timeout: float) -> QueryResult[bytes]:
        out = Bytes()
        check(library.query_ask, self.agent.handle, self.wait(timeout).handle, query, len(query), options,
              milliseconds(timeout), byref(out))
        return _vouching.result_of(out.take())

    @checked
    def query_with(self, query: Union[str, bytes], arguments: Any = None, *, certified: bool = False,
                   one_member: bool = False, proof: bool = False, timeout: float = 10) -> QueryResult[Any]:
        """A query whose result says who vouches for it: query_with('balance', {'account': 'ann'}, proof=True).

        query: a published name, or an encoded query, whose value is then bytes. certified: have several members
        answer under either trust, or raise an error with the cause 'not_certified'. proof: the same, with a proof for
        check_answer(). one_member: ask only one, which is faster. A refusal has `certified`, `vouched` and `proof` too."""
        options, call = _vouching.options_of(certified, one_member, proof), _calls.find_query(self._calls, query, arguments)
        if call is None:
            return retryable(lambda seconds: self._ask(cast(bytes, query), options, seconds), timeout)
        make = _calls.prepare(call, {} if arguments is None else arguments)

        def run(seconds: float) -> QueryResult[Any]:
            results = []

            def send(data: bytes) -> bytes:
                results.append(self._ask(data, options, seconds))
                return results[-1].value
            value = make(send)
            return replace(results[-1], value=value)
        return retryable(run, timeout)

    @checked
    def watch_query(self, query: str, arguments: Any = None, *, every: float = 1, timeout: float = 10) -> Iterator[Any]:
        """The query's answer, and then each one that differs from the last. It asks again after `every` seconds.

        Only the first answer must come within the timeout; later it goes on through outages. A refusal is raised."""
        shown = self.query_with(query, arguments, timeout=timeout).value
        yield shown
        while True:
            self.agent.run(every)
            try:
                answer = self.query_with(query, arguments, timeout=timeout).value
            except (TimedOut, Unreachable):
                continue
            if answer != shown:
                shown = answer
                yield answer

    @checked
    def read(self, *, proof: bool = False, timeout: float = 10) -> Reading:
        """`with bond.read() as r:`, or `async with`, reads several keys, ranges and maps at one entry of the log.
        That entry includes every write that was acknowledged before.

        proof: keep r.proof, for check_read(). timeout: seconds for the beginning, and for each read."""
        return self._reading(self, proof, timeout)

    @checked
    def history(self, surface: Optional[str] = None, key: Any = None, *, after: Optional[str] = None, follow: bool = False,
                complete: bool = False, runtime: bool = False, timeout: float = 10) -> History:
        """Its past commands with their changes, oldest first, for `for` or `async for`. A host must keep a journal.

        surface, key: only the changes of this map or stream, or of this key. after: a cursor. follow: wait for new
        records, also through outages. complete: prove that nothing is missing up to now, or raise Incomplete.
        runtime: include the members' own commands. timeout: seconds for each page."""
        return Bond._history(self, surface, key, after, follow, complete, runtime, timeout)

    def calls(self) -> list[dict[str, Any]]:
        """Its published commands and queries: kind, name, and the layouts `arguments` and `answer`."""
        return [dict(call) for call in self._calls]

    @checked
    def call(self, operation: str, arguments: Any = None, timeout: float = 10, **fields: Any) -> Any:
        """Sends a command or query by name: call('add', amount=5), or call('add', {'amount': 5}).

        Values are as for layout.type_of(). An answer without a fitting layout is bytes, or None if empty.
        Under majority trust a query's answer is certified. One that reads a clock or a file fails; see query_with().
        After KeyError, TypeError and ValueError nothing was sent; the other errors are those of execute()."""
        call = _calls.find(self._calls, operation)
        make = _calls.prepare(call, _calls.arguments_of(call, arguments, fields))
        commands: dict[bytes, Command[Outcome]] = {}

        def run(seconds: float) -> Any:
            if call['kind'] == 'query':
                return make(lambda data: self._ask(data, 0, seconds).value)
            return make(lambda data: commands.setdefault(data, self._command(data)).run(seconds).answer)
        return retryable(run, timeout)

    @checked
    def call_with_receipt(self, command: Union[str, bytes], arguments: Any = None, *, timeout: float = 10) -> Receipt[Any]:
        """A command whose result has a proof for check_receipt(): call_with_receipt('pay', {'amount': 5}).

        command: a published name, or an encoded command, whose value is then bytes. A rule's refusal has `proof` too, and
        so has the result of TimedOut.retry(). Without majority trust nothing is sent, and the cause is 'not_certified'."""
        call = _calls.find_command(self._calls, command, arguments)
        if call is None:
            return retryable(self._proven_command(cast(bytes, command)).run, timeout)
        make = _calls.prepare(call, {} if arguments is None else arguments)
        commands: dict[bytes, Command[Receipt[bytes]]] = {}

        def run(seconds: float) -> Receipt[Any]:
            receipts = []

            def send(data: bytes) -> bytes:
                receipts.append(commands.setdefault(data, self._proven_command(data)).run(seconds))
                return receipts[-1].value
            value = make(send)
            return Receipt(value, receipts[-1].proof)
        return retryable(run, timeout)

    def _proven_command(self, data: bytes) -> Command[Receipt[bytes]]:
        def send(attempt: Any, timeout: float) -> Receipt[bytes]:
            out = Bytes()
            check(library.execute_proven, self.agent.handle, self.handle, attempt, data, len(data), milliseconds(timeout), byref(out))
            return _vouching.receipt_of(out.take())
        return Command(self.wait, send)

    def _call(self, function: Callable[..., int], data: bytes, strong: bool, timeout: float, *attempt: Any) -> Outcome:
        out = Bytes()
        check(function, self.agent.handle, self.handle, *attempt, data, len(data), strong, milliseconds(timeout), byref(out))
        outcome = decode(self.agent, type_of(_OUTCOME), out.take())
        return Outcome(outcome['answer'], outcome['commits'])

    @checked
    def time_ms(self, surface: Optional[Surface] = None, timeout: float = 10) -> int:
        """The committee's time in unix ms: compare deadlines with this, not with time.time(). With one of
        its surfaces, it follows that until it is sure; without, it answers at once from what was read so
        far. A RuntimeWarning names a clock of this host that is far off."""
        now, said = ctypes.c_uint64(), ctypes.create_string_buffer(ERR_ROOM)
        code = library.bond_time(self.handle, surface.handle if surface else None, milliseconds(timeout), byref(now), said)
        if code:
            raise failure_in(code, said)
        if said.value and not self._warned:
            self._warned = True
            warnings.warn(said.value.decode(errors='replace'), RuntimeWarning, stacklevel=3)
        return now.value

    def said(self) -> list[str]:
        """What was said about members that refused, lied or fell silent, newest first."""
        return [str(line) for line in self.status()['said']]

    def status(self) -> dict[str, Any]:
        """How it stands, as in Agent.status()['bonds']."""
        out = Bytes()
        library.bond_status(self.agent.handle, self.handle, byref(out))
        return dict(json.loads(out.take()))

    @checked
    def trace(self, timeout: float = 2) -> Trace:
        """`with bond.trace() as trace:` one write, then trace.members says when each member
        had it logged, durable, committed, applied, certified."""
        return Trace(self, timeout)

    def close(self) -> None:
        if not self._handle or not self.agent._may_free(self.close):
            return
        for part in self._on[::-1]:
            part.close()
        super().close()

    def _free(self, value: int) -> None:
        for part in self._on[::-1]:  # other threads have opened them while this one waited
            if part._handle:
                self.agent._guard.close(part._handle, part._release)
        library.bond_close(value)


class Trace:
    """The trace of the last write inside `with bond.trace()`.

    members: after it, one dict a member: peer, index (of the log entry; 0: it saw none), leads,
    steps (name to microseconds of its own clock); or peer and error.
    """

    @checked
    def __init__(self, bond: Bond, timeout: float) -> None:
        self._bond, self._timeout = bond, milliseconds(timeout)
        self.members: list[dict[str, Any]] = []

    def __enter__(self) -> Trace:
        library.bond_trace_begin(self._bond.handle, self._timeout)
        return self

    def __exit__(self, *_: object) -> None:
        out = Bytes()
        library.bond_trace_end(self._bond.agent.handle, self._bond.handle, self._timeout, byref(out))
        self.members = list(json.loads(out.take()))
