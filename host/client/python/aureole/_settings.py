"""Finds the node, the key, the proxy and the trusted authorities, in the arguments or the environment."""

from __future__ import annotations

import base64
import errno
import ipaddress
import json
import os
import ssl
import urllib.parse
import urllib.request
from dataclasses import dataclass
from pathlib import Path

DEFAULT_URL = "http://127.0.0.1:8080"

# Where `aureole dev` stores the first key of a node and of a cluster, below its working folder.
DEV_KEYS = (".aureole/admin.key", ".aureole-cluster/admin/admin.key")

# How Aureole's other secrets begin. A user may give one as the API key by mistake, and it must not be sent.
OTHER_SECRETS = ("ed25519-secret:", "member-secret:", "PRIVATE+KEY+", "whsec_", "aureole-join-", "-----BEGIN")


@dataclass(frozen=True)
class Address:
    """A node or a proxy."""

    host: str
    port: int
    tls: bool

    @property
    def authority(self) -> str:
        host = f"[{self.host}]" if ":" in self.host else self.host.encode("idna").decode("ascii")
        return f"{host}:{self.port}"


class Settings:
    """Where requests go, and the key that they carry."""

    def __init__(self, url: str | None, key: str | None, plain_http: bool) -> None:
        # The environment's key belongs to the environment's node, so it is never sent to a given URL.
        from_environment = url is None
        if url is None:
            url = os.environ.get("AUREOLE_URL") or DEFAULT_URL
        parts = urllib.parse.urlsplit(url)
        if "@" in parts.netloc:
            raise ValueError("the node's address must not have a user or a password: give the key as `key`")
        if parts.scheme not in ("http", "https") or not parts.hostname:
            raise ValueError(f"{url!r} is not the address of a node: expected http://host:port")
        if parts.query or parts.fragment:
            raise ValueError(f"{url!r} must end before ? or #")
        # A proxy may offer the node below a path.
        self.prefix = urllib.parse.quote(parts.path.rstrip("/"), safe="/%:@!$&'()*+,;=")
        if self.prefix.endswith("/api/v1"):
            raise ValueError(f"{url!r} must end before /api/v1, which the client adds")
        self.url = f"{parts.scheme}://{parts.netloc}{self.prefix}"
        self.node = _address(parts)
        local = _is_loopback(self.node.host)
        if key is None and from_environment:
            key = _key_of_environment(local)
        # A key file's text has a line end, and on Windows perhaps a byte-order mark.
        self.key = key.lstrip("\ufeff").strip() if key else None
        if self.key and self.key.startswith(OTHER_SECRETS):
            raise ValueError("the key is of another kind, such as a signing key: give an API key (aur_...)")
        if self.key and not (self.key.isascii() and self.key.isprintable()):
            raise ValueError("the key has a line break or a character outside ASCII: give only the key")
        if self.key and not (self.node.tls or local or plain_http or _is_listed(self.node)):
            host = self.node.authority
            raise ValueError(
                f"the API key was not sent, because http://{host} has no TLS and is not this machine: "
                f"use https://, or set AUREOLE_PLAIN_HTTP={host} or `plain_http=True` if the network "
                "itself is protected"
            )

        file = os.environ.get("AUREOLE_CA_FILE")
        # None stands for the machine's authorities.
        self.tls = _trusting(file) if file and self.node.tls else None

        self.proxy: Address | None = None
        self.proxy_headers: dict[str, str] = {}
        # A proxy would look for a local node on its own machine, and read the key.
        proxy = None if local else urllib.request.getproxies().get(parts.scheme)
        if proxy and not urllib.request.proxy_bypass(parts.netloc):
            parts = urllib.parse.urlsplit(proxy if "://" in proxy else f"http://{proxy}")
            self.proxy = _address(parts)
            if parts.username:
                login = urllib.parse.unquote(f"{parts.username}:{parts.password or ''}").encode()
                self.proxy_headers["proxy-authorization"] = "Basic " + base64.b64encode(login).decode()


def _address(parts: urllib.parse.SplitResult) -> Address:
    tls = parts.scheme == "https"
    return Address(parts.hostname or "", parts.port or (443 if tls else 80), tls)


def _is_listed(node: Address) -> bool:
    """True if the user lets this node have the key without TLS. An entry without a port means port 80."""
    listed = [entry.strip().lower() for entry in os.environ.get("AUREOLE_PLAIN_HTTP", "").split(",")]
    return any(node.authority in (entry, f"{entry}:80") for entry in listed)


def _trusting(file: str) -> ssl.SSLContext:
    """TLS settings that trust only the authorities in a file."""
    try:
        # `ssl` takes only ASCII, and a bundle's comments may have other letters.
        pem = _read_text(file).encode("ascii", "ignore").decode()
    except OSError as error:
        raise ValueError(f"AUREOLE_CA_FILE names {file}: {error.strerror}") from None
    try:
        # An empty text would stand for the machine's authorities.
        return ssl.create_default_context(cadata=pem or "\n")
    except ssl.SSLError:
        raise ValueError(f"AUREOLE_CA_FILE names {file}: there is no certificate in PEM form") from None


def _key_of_environment(local: bool) -> str | None:
    """The key that the command line would use."""
    file, name = os.environ.get("AUREOLE_KEY_FILE"), "the file in AUREOLE_KEY_FILE"
    if not file:
        if key := os.environ.get("AUREOLE_KEY"):
            return key
        file = name = next(filter(os.path.exists, DEV_KEYS), "")
        if not (local and file):
            return None
    try:
        return _read_text(file)
    except OSError as error:
        # The variable's value stays out of the message: it may be the key itself, set there by mistake.
        raise ValueError(f"the key cannot be read from {name}: {error.strerror}") from None


def _read_text(file: str) -> str:
    """Reads a file as editors and shells save it: in UTF-8 or UTF-16, perhaps with a byte-order mark."""
    data = Path(file).read_bytes()
    try:
        return data.decode(json.detect_encoding(data))
    except UnicodeError:
        raise OSError(errno.EILSEQ, "it is not valid text: save the file as UTF-8") from None


def _is_loopback(host: str) -> bool:
    """True if a host is this machine, without asking a resolver."""
    name = host.removesuffix(".")
    if name == "localhost" or name.endswith(".localhost"):
        return True
    try:
        address = ipaddress.ip_address(host)
    except ValueError:
        return False
    return (getattr(address, "ipv4_mapped", None) or address).is_loopback
