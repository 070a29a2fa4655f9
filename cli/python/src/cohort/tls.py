"""TLS certificate verification."""

from __future__ import annotations

import base64
import hashlib
import socket
import ssl
from typing import Any

from cohort.errors import Unavailable


def authority_of(token: str) -> str:
    """Return the ID of the certificate authority (CA) in a token, or an empty string if the token has none."""
    parts = token.split(".")
    return parts[2] if len(parts) == 3 and parts[0] == "cohort" else ""


def trust(host: str, port: int, authority: str, ca: str | None, timeout: float) -> ssl.SSLContext:
    """Return a context that trusts the CAs in the file ca, or else the system's CAs and the CA with the given ID."""
    context = ssl.create_default_context(cafile=ca)
    if authority and not ca:
        for certificate in _sent_certificates(host, port, timeout):
            if _id_of(certificate) == authority:
                context.load_verify_locations(cadata=certificate)
    return context


def _id_of(certificate: bytes) -> str:
    return base64.urlsafe_b64encode(hashlib.sha256(certificate).digest()).decode().rstrip("=")


def _sent_certificates(host: str, port: int, timeout: float) -> list[bytes]:
    """Return the certificates that a server sends. Nothing is sent to it, and nothing in them is trusted yet."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    with (
        socket.create_connection((host, port), timeout) as plain,
        context.wrap_socket(plain, server_hostname=host) as s,
    ):
        if hasattr(s, "get_unverified_chain"):  # since Python 3.13
            return [bytes(c) for c in s.get_unverified_chain()]
        inner: Any = getattr(s, "_sslobj", None)
        if not hasattr(inner, "get_unverified_chain"):
            raise Unavailable("this Python version cannot fetch the cluster's CA certificate: pass its path as ca")
        return [ssl.PEM_cert_to_DER_cert(c.public_bytes()) for c in inner.get_unverified_chain()]
