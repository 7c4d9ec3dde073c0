"""coalition: agents that share no authority, coordinating, on the C library.

    from coalition import Agent, Surface, Map, when, codec

    with Agent() as agent:
        atlas = agent.bind_file('site', 'atlas', expect=PIN).wait()
        cards = Map(atlas, Surface('map', 'cards', codec.ATLAS_CARD, codec.MEMBER_ID))
        when.online(cards).wait(10)
        for member, card in cards.items():
            print(card['role'], card['version'])

Everything read is verified; refusals say which rule. docs/reference/python.md tells more.
"""
import sys as _sys

if _sys.version_info < (3, 15):  # Debian's package puts these files where an older Python finds them
    raise ImportError('coalition needs Python 3.15 or later, but this is Python ' + _sys.version.split()[0])

from . import admission, codec, when
from . import reports as reports  # noqa: F401
from ._errors import OutcomeUnknown as OutcomeUnknown  # noqa: F401
from ._library import (BadSignature, Closed, Malformed, MosaikError, NotFound, Refused, Stale,
                       TimedOut, Unreachable, library)
from ._vouching import QueryResult as QueryResult, Receipt as Receipt  # noqa: F401
from .admission import Acl, JwtKeys, issue_jwt, issue_jwt_secret, jwt_ticket
from .agent import Agent, Bond, Surface, Trace, fingerprint, id_of, new_key, peer_of, read_key
from .answers import (ProvenAnswer as ProvenAnswer, ProvenRead as ProvenRead,  # noqa: F401
                      check_answer as check_answer, check_read as check_read)
from .collections import (Cell, Collection, Map, Once, PriorityQueue, Set, Vec, Written, lookup)
from .history import (History as History, Incomplete as Incomplete, PastChange as PastChange,  # noqa: F401
                      Record as Record, read_journal as read_journal)
from .layout import type_of
from .leases import Lease, LeaseInfo, Lock as Lock, lease_info, revoke_lease  # noqa: F401
from .proofs import Proven, check_proof, prove
from .ranges import (Page as Page, ProvenRange as ProvenRange, check_range as check_range,  # noqa: F401
                     read_range as read_range, scan as scan, scan_async as scan_async)
from .read_transactions import (AsyncReadTransaction as AsyncReadTransaction, Reading as Reading,  # noqa: F401
                                ReadTransaction as ReadTransaction)
from .receipts import ProvenReceipt as ProvenReceipt, check_receipt as check_receipt  # noqa: F401
from .streams import Consumer, Feed, Item, Producer, append
from .transactions import Entry as Entry, Result as Result, Transaction, read as read  # noqa: F401
from .watches import Change as Change, Watch as Watch  # noqa: F401

__version__: str = library.version().decode()

# Without the names that are imported `as` themselves: `import *` must not hide a program's own, or threading's.
__all__ = ['Acl', 'Agent', 'BadSignature', 'Bond', 'Cell', 'Closed', 'Collection', 'Consumer',
           'Feed', 'Item', 'JwtKeys', 'Lease', 'LeaseInfo', 'Malformed', 'Map', 'MosaikError',
           'NotFound', 'Once', 'PriorityQueue', 'Producer', 'Proven', 'Refused', 'Set', 'Stale',
           'Surface', 'TimedOut', 'Trace', 'Transaction', 'Unreachable', 'Vec', 'Written',
           'admission', 'append', 'check_proof', 'codec', 'fingerprint', 'id_of', 'issue_jwt',
           'issue_jwt_secret', 'jwt_ticket', 'lease_info', 'lookup', 'new_key', 'read_key', 'peer_of', 'prove',
           'revoke_lease', 'type_of', 'when']
