"""The C library, loaded once: the functions of bindings/ffi/ffi.h with their types, and errors.

The library is looked for in MOSAIK_LIBRARY (a path), beside this package, in the build
folder of a source tree, below the prefix that it is installed in, where the system keeps
libraries, and where pkg-config says that `coalition` is.
"""
from __future__ import annotations

import ctypes
import ctypes.util
import os
import subprocess
import sysconfig
import threading
from ctypes import (POINTER, byref, c_bool, c_char_p, c_int, c_size_t, c_uint, c_uint16,
                    c_uint8, c_uint32, c_uint64, c_void_p)
from typing import TYPE_CHECKING, Any, Callable, Iterator, Optional, Sequence, cast

from ._errors import (USUAL, BadSignature as BadSignature, Closed as Closed, Malformed as Malformed, MosaikError as MosaikError,
                      NotFound as NotFound, OutcomeUnknown as OutcomeUnknown, Refused as Refused, Stale as Stale,
                      TimedOut as TimedOut, Unreachable as Unreachable, with_cause)
from ._os import LIBRARY

if TYPE_CHECKING:
    from ._guard import Guard

ERR_ROOM = 400  # MK_FAULT_MAX
ID_ROOM = 65    # MK_ID_HEX


class Bytes(ctypes.Structure):
    """struct mkf_bytes: lent by the agent until its next call."""
    _fields_ = [('p', c_void_p), ('n', c_size_t)]
    p: Any
    kept: Optional[bytes] = None

    def take(self) -> bytes:
        if self.kept is not None:
            return self.kept
        return ctypes.string_at(self.p, self.n) if self.n else b''

    def keep(self) -> None:
        """Copies the bytes for take(). From now on p only tells whether it was NULL, which can mean "absent"."""
        self.kept = ctypes.string_at(self.p, self.n) if self.n else b''


class Guarded(int):
    """The handle of an agent or of something on it. closer: the thread that closes it; 0 while it is open."""
    guard: Guard
    closer = 0


class Handles:
    """An array of handles, as an argument."""

    def __init__(self, handles: Sequence[int]) -> None:
        self.guarded = [handle for handle in handles if isinstance(handle, Guarded)]
        self._as_parameter_ = ctypes.cast((c_void_p * max(len(handles), 1))(*handles), POINTER(c_void_p))


def _guarding(function: Callable[..., Any], types: Sequence[Any]) -> Callable[..., Any]:
    """The function, under the guard of the agent whose handles it is given."""
    singles = [i for i, kind in enumerate(types) if kind is c_void_p]
    arrays = [i for i, kind in enumerate(types) if kind is POINTER(c_void_p)]
    lent = [i for i, kind in enumerate(types) if kind is POINTER(Bytes)]

    def call(*arguments: Any) -> Any:
        handles, outputs = [], []
        for i in singles:
            if type(arguments[i]) is Guarded:
                handles.append(arguments[i])
        for i in arrays:
            if type(arguments[i]) is Handles:
                handles += arguments[i].guarded
        if not handles:
            return function(*arguments)
        guard = handles[0].guard
        if handles[-1].guard is not guard:
            raise ValueError('these objects belong to different agents')
        for i in lent:
            if isinstance(out := getattr(arguments[i], '_obj', None), Bytes):  # byref(Bytes())
                out.p, out.n, out.kept = None, 0, None
                outputs.append(out)
        return guard.call(handles, function, arguments, outputs)
    if singles or arrays:
        return call
    return function


class Limits(ctypes.Structure):
    """struct mkf_limits."""
    _fields_ = [('retain_items', c_uint32), ('retain_bytes', c_uint32), ('retain_ms', c_uint32),
                ('subscribers_max', c_uint32), ('online_at', c_uint32), ('slow', c_char_p)]


FILTER = ctypes.CFUNCTYPE(c_bool, c_void_p, c_size_t)

_A = c_void_p   # any handle
_S = c_char_p
_SIGNATURES = {
    'version': (_S, []),
    'error': (_S, [c_int]),
    'error_cause': (_S, [c_int, _S]),
    'error_applied': (_S, [c_int, _S]),
    'error_words': (c_bool, [c_int, _S, POINTER(Bytes)]),
    'agent_open': (c_int, [POINTER(_A), _S, _S, _S, POINTER(_S), c_size_t, POINTER(Bytes),
                           c_size_t, c_bool, _S]),
    'agent_close': (None, [_A]),
    'agent_check': (c_int, [_A, _S]),
    'agent_peer': (None, [_A, _S]),
    'agent_tag': (c_int, [_A, POINTER(_S), c_size_t, _S]),
    'agent_tagged': (c_bool, [_A, _S, _S]),
    'agent_peers': (c_uint, [_A]),
    'agent_sync': (c_int, [_A, _S, c_uint32, _S]),
    'agent_port': (c_uint16, [_A]),
    'agent_run': (None, [_A, c_uint32]),
    'agent_renew': (c_int, [_A, POINTER(Bytes), c_size_t, _S]),
    'agent_status': (None, [_A, POINTER(Bytes)]),
    'agent_loop': (_A, [_A]),
    'agent_on_wait': (None, [_A, c_void_p]),
    'skip_cleanup_at_exit': (None, []),
    'share_new': (_A, []),
    'share_free': (None, [_A]),
    'share_attach': (None, [_A, _A]),
    'share_enter': (None, [_A]),
    'share_yield': (None, [_A, c_uint32]),
    'share_in_callback': (c_bool, [_A]),
    'share_is_idle': (c_bool, [_A]),
    'share_set_hold': (None, [_A, c_uint32]),
    'share_next_term': (c_uint64, [_A]),
    'share_serve': (None, [_A, c_uint64]),
    'share_before_fork': (None, [_A]),
    'share_forked': (None, [_A]),
    'share_adopt': (c_int, [_A, _S]),
    'loop_fd': (c_int, [_A]),
    'loop_timeout': (c_int, [_A]),
    'loop_turn': (None, [_A]),
    'loop_proxy': (c_int, [_A, _S, _S]),
    'loop_abandon': (None, [_A]),
    'door_open': (c_int, [POINTER(_A), _S, _S, _S, POINTER(_S), POINTER(_S), _S, _S, c_uint32, _S]),
    'door_close': (None, [_A, _S]),
    'door_rule': (None, [_S, _S, POINTER(Bytes)]),
    'door_loop': (_A, [_A]),
    'door_set_worker': (c_int, [_A, _S, _S, _S]),
    'door_call': (None, [_A, c_uint64, _S, _S, _S, c_bool]),
    'door_cancel': (None, [_A, c_uint64]),
    'door_turn': (None, [_A, POINTER(Bytes)]),
    'id': (None, [_S, _S]),
    'key_peer': (None, [_S, _S]),
    'key_parse': (c_int, [_S, c_size_t, _S]),
    'atlas_publish': (c_int, [_A, _S, _S, c_size_t, c_uint32, _S]),
    'atlas_set_operator': (c_int, [_A, _S, _S, _S, c_uint32, _S]),
    'atlas_directory_check': (c_int, [_S, c_size_t, _S, POINTER(Bytes), _S]),
    'ticket_request': (c_int, [_A, _S, _S, _S, _S, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'bind_file': (c_int, [_A, POINTER(_A), _S, _S, _S, _S]),
    'bind': (c_int, [_A, POINTER(_A), _S, _S, _S, _S, POINTER(_S), c_size_t, c_uint8, c_uint64,
                     _S]),
    'bond_wait': (c_int, [_A, c_uint32, _S]),
    'bond_time': (c_int, [_A, _A, c_uint32, POINTER(c_uint64), _S]),
    'bond_close': (None, [_A]),
    'bond_status': (None, [_A, _A, POINTER(Bytes)]),
    'bond_trace_begin': (None, [_A, c_uint32]),
    'bond_trace_end': (None, [_A, _A, c_uint32, POINTER(Bytes)]),
    'file_diff': (c_int, [_S, _S, POINTER(Bytes), _S]),
    'file_header': (c_int, [_S, POINTER(Bytes), _S]),
    'file_handshake': (c_int, [_S, POINTER(Bytes), _S]),
    'file_health': (c_int, [_A, _S, _S, c_uint32, POINTER(Bytes), _S]),
    'file_id': (c_int, [_S, _S, _S]),
    'bound_surfaces': (None, [_A, POINTER(Bytes)]),
    'bound_calls': (None, [_A, POINTER(Bytes)]),
    'bound_grown': (None, [_A, POINTER(Bytes)]),
    'file_new': (c_int, [POINTER(_A), _S, _S]),
    'file_free': (None, [_A]),
    'file_grown': (None, [_A, _S, POINTER(Bytes)]),
    'layout_check': (c_int, [_S, _S]),
    'prove': (c_int, [_A, _A, _A, _S, c_size_t, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'bound_has_code': (c_bool, [_A]),
    'code_history': (c_int, [_A, _A, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'code_prove': (c_int, [_A, _A, _A, _S, c_size_t, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'code_proof_check': (c_int, [_S, c_size_t, _S, _S, c_uint64, c_uint64, POINTER(Bytes), _S]),
    'proof_check': (c_int, [_S, c_size_t, _S, _S, c_uint64, c_uint64, POINTER(Bytes), _S]),
    'range_read': (c_int, [_A, _A, _A, _S, c_size_t, c_bool, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'file_check_range': (c_int, [_A, _S, c_size_t, _S, _S, c_size_t, c_uint64, c_uint64, POINTER(Bytes), _S]),
    'scan_new': (_A, [_A, _A]),
    'scan_close': (None, [_A]),
    'scan_read': (c_int, [_A, _A, _S, c_size_t, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'read_new': (_A, [_A]),
    'read_close': (None, [_A]),
    'read_wait': (c_int, [_A, _A, c_bool, c_uint32, POINTER(Bytes), _S]),
    'read_version': (c_int, [_A, _A, POINTER(c_uint64), _S]),
    'read_lookup': (c_int, [_A, _A, _A, _S, c_size_t, c_bool, c_uint32, POINTER(Bytes), _S]),
    'read_range': (c_int, [_A, _A, _A, _S, c_size_t, c_bool, c_uint32, POINTER(Bytes), _S]),
    'query_ask': (c_int, [_A, _A, _S, c_size_t, c_uint, c_uint32, POINTER(Bytes), _S]),
    'history_new': (_A, [_A, _S, _S]),
    'history_new_folder': (c_int, [POINTER(_A), _S, _S, _S, _S, _S]),
    'history_describe': (None, [_A, POINTER(Bytes)]),
    'history_select': (c_int, [_A, _S, _S, _S, c_size_t, c_bool, _S]),
    'history_wait': (c_int, [_A, c_uint32, c_uint32, POINTER(Bytes), _S]),
    'history_close': (None, [_A]),
    'execute_proven': (c_int, [_A, _A, POINTER(c_uint64), _S, c_size_t, c_uint32, POINTER(Bytes), _S]),
    'file_check_receipt': (c_int, [_A, _S, c_size_t, _S, c_uint64, c_uint64, POINTER(Bytes), _S]),
    'file_check_answer': (c_int, [_A, _S, c_size_t, _S, c_uint64, c_uint64, POINTER(Bytes), _S]),
    'free': (None, [_A]),
    'surface_new': (c_int, [POINTER(_A), _S, _S, _S, _S, c_uint64, c_uint32, c_uint32, _S]),
    'surface_free': (None, [_A]),
    'json': (c_int, [_A, _S, _S, c_size_t, POINTER(Bytes), _S]),
    'component_add': (c_int, [_A, _S, _S, _S, _S, POINTER(_S), c_size_t, POINTER(_A), c_size_t,
                              _S, c_size_t, _S, c_bool, c_uint8, c_uint64, c_bool, c_bool, c_bool, _S]),
    'write': (c_int, [_A, _A, _S, c_size_t, c_int, c_uint32, POINTER(c_uint64), POINTER(c_bool),
                      _S]),
    'collection_open': (c_int, [_A, POINTER(_A), _A, _S]),
    'collection_close': (None, [_A]),
    'collection_ready': (c_bool, [_A, _A, c_bool]),
    'collection_wait_current': (c_int, [_A, _A, c_uint32, _S]),
    'collection_online': (c_bool, [_A]),
    'collection_version': (c_uint64, [_A]),
    'collection_wait': (c_int, [_A, c_uint64, c_uint32, _S]),
    'collection_count': (c_size_t, [_A]),
    'collection_get': (c_int, [_A, _S, c_size_t, POINTER(Bytes)]),
    'collection_next': (c_bool, [_A, _S, POINTER(Bytes), POINTER(Bytes)]),
    'vec_at': (c_int, [_A, c_uint64, POINTER(Bytes)]),
    'queue_at': (c_int, [_A, c_uint64, POINTER(c_uint64), POINTER(Bytes), POINTER(Bytes)]),
    'queue_priority': (c_int, [_A, _S, c_size_t, POINTER(c_uint64)]),
    'watch_open': (c_int, [_A, POINTER(_A), _A, c_bool, _S, c_size_t, _S]),
    'watch_wait': (c_int, [_A, c_uint32, _S]),
    'watch_next': (c_int, [_A, _A, c_uint32, POINTER(c_uint64), POINTER(Bytes), POINTER(Bytes), _S]),
    'watch_current': (c_bool, [_A, _A]),
    'watch_close': (None, [_A]),
    'collection_lags': (c_bool, [_A]),
    'expect_newest': (c_bool, [_A, _A, c_uint32]),
    'barrier': (c_int, [_A, _A, c_uint32, _S]),
    'lookup': (c_int, [_A, _A, _A, _S, c_size_t, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'txn_new': (_A, []),
    'txn_free': (None, [_A]),
    'txn_if': (None, [_A, _A, _S, c_size_t, c_uint, c_uint, c_uint64]),
    'txn_if_value': (None, [_A, _A, _S, c_size_t, c_bool, _S, c_size_t]),
    'txn_write': (c_int, [_A, c_uint, _A, _S, c_size_t, c_uint64, _S]),
    'txn_get': (None, [_A, c_uint, _A, _S, c_size_t, c_bool]),
    'txn_commit': (c_int, [_A, _A, _A, c_bool, c_uint32, POINTER(Bytes), _S]),
    'lease_open': (_A, [_A, c_uint32, c_uint64]),
    'lease_close': (None, [_A]),
    'lease_held': (c_bool, [_A]),
    'lease_wait': (c_int, [_A, c_uint32, POINTER(c_uint64), _S]),
    'lease_ttl': (c_int, [_A, _A, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'lease_revoke': (c_int, [_A, c_uint64, c_uint32, _S]),
    'lock': (c_int, [_A, _A, _S, c_size_t, _S, c_size_t, POINTER(c_uint64), _S]),
    'unlock': (c_int, [_A, _A, _S, c_size_t, c_uint32, _S]),
    'hash': (None, [_S, c_size_t, _S]),
    'execute_once': (c_int, [_A, _A, POINTER(c_uint64), _S, c_size_t, c_bool, c_uint32, POINTER(Bytes), _S]),
    'fetch_piece': (c_int, [_A, _A, _S, c_uint64, _S, c_uint64, c_uint64, c_uint32, POINTER(Bytes), _S]),
    'query': (c_int, [_A, _A, _S, c_size_t, c_bool, c_uint32, POINTER(Bytes), _S]),
    'fabric_claim': (c_int, [_A, _A, _S, _S, c_uint32, POINTER(Bytes), _S]),
    'compute_layout': (c_int, [_A, _S, POINTER(Bytes), _S]),
    'compute_send': (c_int, [_A, _A, _S, c_size_t, c_uint32, _S]),
    'renter_open': (c_int, [_A, _A, POINTER(_A), _S, c_size_t, c_uint32, _S]),
    'renter_wait': (c_int, [_A, _A, c_uint32, POINTER(Bytes), _S]),
    'report_sign': (c_int, [_A, _A, _S, c_size_t, POINTER(Bytes), _S]),
    'renter_limit': (c_int, [_A, _S, c_size_t, _S]),
    'renter_need': (c_int, [_A, _S, c_size_t, _S]),
    'renter_withdraw': (c_int, [_A, c_uint32, _S]),
    'renter_close': (None, [_A]),
    'workload_ids': (None, [_A, _S, POINTER(Bytes)]),
    'voice_add': (c_int, [_A, POINTER(_A), _S, _S, c_uint64, POINTER(Bytes), _S]),
    'voice_layout': (c_int, [_A, _S, POINTER(Bytes), _S]),
    'voice_say': (c_int, [_A, _S, _S, c_size_t, c_uint32, POINTER(Bytes), _S]),
    'feed_open': (c_int, [_A, POINTER(_A), _A, c_int, _S, _S]),
    'feed_close': (None, [_A]),
    'feed_next': (c_int, [_A, _A, c_uint32, POINTER(c_uint64), POINTER(c_uint64), POINTER(c_bool),
                          POINTER(Bytes), _S]),
    'feed_cursor': (None, [_A, _A, POINTER(Bytes)]),
    'producer_open': (c_int, [_A, POINTER(_A), _S, _S, POINTER(Limits), _S, c_size_t, _S]),
    'producer_close': (None, [_A]),
    'producer_send': (c_int, [_A, _S, c_size_t, POINTER(c_uint64)]),
    'producer_subscribers': (c_uint, [_A]),
    'producer_online': (c_bool, [_A]),
    'producer_wait_within': (c_int, [_A, _A, c_uint64, c_uint32, _S]),
    'consumer_open': (c_int, [_A, POINTER(_A), _S, _S, _S, _S, c_bool, _S, _S, c_size_t, _S]),
    'consumer_close': (None, [_A]),
    'consumer_next': (c_int, [_A, c_uint32, POINTER(c_uint64), POINTER(c_uint64), POINTER(c_bool),
                              POINTER(Bytes), _S]),
    'consumer_cursor': (None, [_A, POINTER(Bytes)]),
    'when_bound': (_A, [_A]),
    'when_online': (_A, [_A]),
    'when_updated': (_A, [_A]),
    'when_reaches': (_A, [_A, c_uint64]),
    'when_subscribed': (_A, [_A, c_uint]),
    'when_tagged': (_A, [_A, _S, c_uint]),
    'when_offered': (_A, [_A, _S, c_uint]),
    'when_appended': (_A, [_A, c_void_p]),
    'when_feed_window': (_A, [_A, c_uint32, c_uint32, c_void_p]),
    'when_received': (_A, [_A, c_void_p]),
    'when_consumer_window': (_A, [_A, c_uint32, c_uint32, c_void_p]),
    'when_consuming': (_A, [_A]),
    'when_all': (_A, [POINTER(_A), c_size_t]),
    'when_any': (_A, [POINTER(_A), c_size_t]),
    'when_not': (_A, [_A]),
    'when_holds': (c_bool, [_A]),
    'when_wait': (c_int, [_A, c_uint32, _S]),
    'when_resume': (c_int, [_A, c_uint32, _S]),
    'when_interrupt': (None, [_A]),
    'when_explain': (None, [_A, _A, POINTER(Bytes)]),
    'when_free': (None, [_A]),
    'zipnet_open': (c_int, [_A, _A, POINTER(_A), _S, _S, _S, _S]),
    'zipnet_close': (None, [_A]),
    'zipnet_post': (c_int, [_A, _S, c_size_t, _S]),
    'zipnet_post_order': (c_int, [_A, _S, _S, c_size_t, _S, _S]),
    'zipnet_cancel': (None, [_A]),
    'zipnet_status': (None, [_A, POINTER(Bytes)]),
    'signer_open': (c_int, [_A, POINTER(_A), _S, _S, _S, POINTER(Bytes), _S]),
    'signer_close': (None, [_A]),
    'signer_verify': (c_bool, [_A, _S, c_size_t, _S, c_size_t]),
    'signer_request': (c_int, [_A, POINTER(_A), c_size_t, c_size_t, _S, c_size_t, ctypes.c_uint8, c_uint32,
                               POINTER(Bytes), _S]),
    'chronicle_open': (c_int, [_A, POINTER(_A), _S, _S, _S, c_size_t, _S]),
    'chronicle_close': (None, [_A]),
    'chronicle_append_batch': (c_int, [_A, _A, _S, POINTER(Bytes), c_size_t, c_uint64, c_uint32, POINTER(c_uint64), _S]),
    'chronicle_append': (c_int, [_A, _A, _S, _S, c_size_t, c_uint64, c_uint32, POINTER(c_uint64), _S]),
    'chronicle_entries': (c_int, [_A, _A, _S, c_uint32, POINTER(Bytes), _S]),
    'chronicle_archive': (c_int, [_A, _A, _S, c_uint32, _S, POINTER(c_uint64), _S]),
    'chronicle_prove': (c_int, [_A, _A, _S, c_uint32, c_uint64, POINTER(Bytes), _S]),
    'chronicle_check': (c_int, [_A, _S, c_size_t, POINTER(Bytes), _S]),
    'chronicle_verify': (c_int, [_A, _A, _S, c_uint32, _S, POINTER(_S), c_size_t, POINTER(Bytes), _S]),
    'jwt_keys_new': (_A, []),
    'jwt_keys_free': (None, [_A]),
    'jwt_keys_add': (c_int, [_A, _S, _S, c_size_t, _S]),
    'jwt_keys_add_jwk': (c_int, [_A, _S, _S]),
    'jwt_judge': (c_int, [_A, _A, _S, _S, _S, c_int, _S, c_uint64, POINTER(c_uint64),
                          POINTER(Bytes), _S]),
    'jwt_issue_secret': (c_int, [_A, _S, _S, c_size_t, _S, POINTER(Bytes), _S]),
    'jwt_issue': (None, [_A, _S, _S, POINTER(Bytes)]),
    'jwt_ticket': (None, [_A, _S, POINTER(Bytes)]),
    'acl_json': (c_int, [_A, _S, c_size_t, POINTER(Bytes), _S]),
}


_BY_CODE = {-3: Malformed, -5: NotFound, -7: TimedOut, -8: Closed, -10: Closed, -11: Refused,
            -13: Unreachable, -14: BadSignature, -15: Stale, -20: Unreachable, -21: OutcomeUnknown, -23: Closed}


def _library_folders(here: str) -> Iterator[str]:
    """Where `make install` puts libraries, seen from where it puts packages, below one prefix."""
    triple = sysconfig.get_config_var('MULTIARCH') or ''
    for _ in range(4):
        here = os.path.dirname(here)
        if os.path.basename(here) == 'lib':
            yield from (here, os.path.join(here, triple), here + '64')


def _find() -> str:
    named = os.environ.get('MOSAIK_LIBRARY')
    if named:
        return named
    here = os.path.dirname(os.path.abspath(__file__))
    tree = os.path.dirname(os.path.dirname(here))
    for folder in (here, os.path.join(tree, 'build', 'src', 'ffi'), *_library_folders(here)):
        path = os.path.join(folder, LIBRARY)
        if os.path.exists(path):
            return path
    return ctypes.util.find_library('mosaik_ffi') or _asked() or LIBRARY


def _asked() -> Optional[str]:
    """What pkg-config knows of an installation elsewhere."""
    try:
        ran = subprocess.run(['pkg-config', '--variable=libdir', 'coalition'], check=True, timeout=10,
                             stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True)
    except (OSError, subprocess.SubprocessError):
        return None
    path = os.path.join(ran.stdout.strip(), LIBRARY)
    return path if os.path.exists(path) else None


def find_program() -> str:
    """The program that came in one wheel with this package, which is not on PATH unless its
    environment is activated; otherwise the name to look for there."""
    here = os.path.dirname(os.path.abspath(__file__))
    if os.path.exists(os.path.join(here, LIBRARY)):
        for prefix in '..', '../../../..':  # pip's --target, and PREFIX/lib/python3.N/site-packages
            path = os.path.normpath(os.path.join(here, prefix, 'bin', 'coalition'))
            if os.path.isfile(path):
                return path
    return 'coalition'


def _load() -> ctypes.CDLL:
    try:
        return ctypes.CDLL(_find())
    except OSError as error:
        raise OSError(f'the C library of coalition cannot be loaded ({error}). Run `pip install .` '
                      'or `make install` at the root of its checkout, or set MOSAIK_LIBRARY to '
                      f'the path of {LIBRARY}') from None


class _Library:
    """Attributes are the functions, without the prefix mkf_."""

    def __init__(self, c: ctypes.CDLL, *, guarded: bool) -> None:
        self._c = c
        for name, (result, arguments) in _SIGNATURES.items():
            function = getattr(c, 'mkf_' + name)
            function.restype = result
            function.argtypes = arguments
            setattr(self, name, _guarding(function, cast(Sequence[Any], arguments)) if guarded else function)

    def __getattr__(self, name: str) -> Callable[..., Any]:  # for type checkers
        raise AttributeError(name)


library = _Library(_load(), guarded=True)
direct = _Library(library._c, guarded=False)  # for code that is under the guard already
_CODES_MAX = 64  # more than mosaik/error.h has


def _cause_in(code: int, err: Any) -> tuple[str, str]:
    return direct.error_cause(code, err).decode(), direct.error_applied(code, err).decode()


USUAL.update({code: _cause_in(code, None) for code in range(-_CODES_MAX, 0)})


def fail(code: int, text: str = '') -> MosaikError:
    """The exception for a code."""
    return _BY_CODE.get(code, MosaikError)(code, text or library.error(code).decode())


def failure_in(code: int, err: ctypes.Array[ctypes.c_char]) -> MosaikError:
    """The exception for the `err` of a call that returned that code."""
    said = Bytes()
    words = said.take().decode(errors='replace') if direct.error_words(code, err, byref(said)) else None
    return with_cause(fail(code, err.value.decode(errors='replace')), *_cause_in(code, err), words)


class _AfterCall(threading.local):
    """What signal handlers raised or closed during a write. It has to wait until C has returned."""

    def __init__(self) -> None:
        self.steps: list[Callable[[], None]] = []

    def run(self) -> None:
        steps, self.steps = self.steps, []
        for step in steps:
            step()


after_call = _AfterCall()


def check(function: Callable[..., int], *arguments: Any) -> None:
    """Calls a function whose last argument is err; raises what it says."""
    err = ctypes.create_string_buffer(ERR_ROOM)
    code = function(*arguments, err)
    if code != 0:
        raise failure_in(code, err)


def keeping_gil(name: str, result: Any, *arguments: Any) -> Any:
    """A function that never blocks, without the cost of giving up the GIL."""
    return ctypes.PYFUNCTYPE(result, *arguments)(('mkf_' + name, library._c))


def bind_for_rules(name: str, result: Any, *arguments: Any) -> Any:
    """A function that never blocks. It keeps the GIL, which a busy driver would be slow to return."""
    return keeping_gil(name, result, *arguments)


def check_for_rules(function: Callable[..., int], *arguments: Any) -> None:
    """As check(), but it runs no work that an Agent has deferred, which differs between members."""
    err = ctypes.create_string_buffer(ERR_ROOM)
    if code := function(*arguments, err):
        raise failure_in(code, err)


_free = bind_for_rules('free', None, _A)


def take_given(out: Bytes) -> bytes:
    """Copies and frees bytes that the library has given away."""
    data = out.take()
    _free(out.p)
    return data


def handle(function: Callable[..., int], *arguments: Any) -> int:
    """As check(), for functions whose result is a handle: `arguments` has OUT in its place."""
    out = c_void_p()
    check(function, *[byref(out) if a is OUT else a for a in arguments])
    assert out.value is not None
    return out.value


OUT = object()


def texts(values: Sequence[str]) -> Any:
    """An array of terminated texts."""
    return (c_char_p * max(len(values), 1))(*[text(v) for v in values])


def blobs(values: Sequence[bytes]) -> Any:
    """An array of Bytes, which keeps what it points to."""
    array: Any = (Bytes * max(len(values), 1))()
    kept = [ctypes.create_string_buffer(v, len(v)) for v in values]
    for at, buffer, value in zip(array, kept, values):
        at.p, at.n = ctypes.cast(buffer, c_void_p), len(value)
    array.kept = kept
    return array


def text(value: Optional[str]) -> Optional[bytes]:
    """For a `const char *`; None is NULL."""
    if value is None:
        return None
    if '\0' in value:
        raise ValueError('expected a text without NUL')
    return value.encode()
