"""A client of an Aureole node: proofs of sandboxed halo2 circuits.

    node = Aureole()  # or Aureole("http://localhost:8080", key="aur_...")
    task = node.prove("merkle", {"leaves": ["0x" + "01" * 32], "leaf_index": 0})
    proof = node.proof(task)

`AsyncAureole` has the same methods for asyncio. `aureole.types` has the types of responses and requests.
`aureole.hashes` has the hashes and Merkle trees of circuits.
The package needs only the standard library of Python 3.9 or later.
"""

from . import types
from ._async.client import AsyncAureole
from ._document import Document
from ._sync.client import Aureole
from ._webhooks import WebhookEvent, verify_webhook
from .errors import (
    AureoleError,
    BadResponse,
    Conflict,
    ConnectionFailed,
    Forbidden,
    InvalidRequest,
    InvalidSignature,
    NotFound,
    RateLimited,
    ServerError,
    TaskFailed,
    TaskUnfinished,
    TimedOut,
    Unauthenticated,
)

__all__ = [
    "AsyncAureole",
    "Aureole",
    "AureoleError",
    "BadResponse",
    "Conflict",
    "ConnectionFailed",
    "Document",
    "Forbidden",
    "InvalidRequest",
    "InvalidSignature",
    "NotFound",
    "RateLimited",
    "ServerError",
    "TaskFailed",
    "TaskUnfinished",
    "TimedOut",
    "Unauthenticated",
    "WebhookEvent",
    "types",
    "verify_webhook",
]
