"""TLS certificate verification."""

import base64
import hashlib
import hmac
import http.client
import json
import secrets
import socket
import ssl
from typing import Any

from cohort.errors import Unavailable

_MIN_STATIC_LENGTH = 32
_NO_PROOF = "did not prove that it knows the token, so the token was not sent"


def authority_of(token: str) -> str:
    """Return the ID of the certificate authority (CA) in a token, or an empty string if the token has none."""
    parts = token.split(".")
    return parts[2] if len(parts) == 3 and parts[0] == "cohort" else ""


def is_static(token: str) -> bool:
    """Return whether a token has the form of the coordinators' static_tokens, which do not identify the CA."""
    return len(token) >= _MIN_STATIC_LENGTH and not token.startswith("cohort.")


def discover(
    host: str, port: int, token: str, may_be_plain: bool, timeout: float, prefix: str = ""
) -> ssl.SSLContext | None:
    """Verify a server before a static token is sent to it, and return the TLS context. This does not send the token.

    The server must either sign its CA's ID with the token, or have a certificate that the system trusts. The result is
    None if may_be_plain is set and the server proves that it runs without TLS. prefix is the path of the address.
    """
    try:
        secure = http.client.HTTPSConnection(host, port, timeout=timeout, context=_unverified_context())
        authority = _proven_authority(secure, prefix, token)
    except ssl.SSLError as e:
        if not may_be_plain or e.reason not in ("WRONG_VERSION_NUMBER", "RECORD_LAYER_FAILURE"):
            raise
        if _proven_authority(http.client.HTTPConnection(host, port, timeout=timeout), prefix, token) == "":
            return None
        raise Unavailable(
            f"{host}:{port} does not use TLS and {_NO_PROOF}: "
            f"omit the token, or use the address http://{host}:{port} to send it unencrypted"
        ) from None
    context = trust(host, port, authority or "", None, timeout)
    if not authority:
        try:
            with socket.create_connection((host, port), timeout) as plain:
                context.wrap_socket(plain, server_hostname=host).close()
        except ssl.SSLCertVerificationError:
            raise Unavailable(
                f"{host}:{port} {_NO_PROOF}: "
                "check that the token equals one of static_tokens in the coordinators' configuration files"
            ) from None
    return context


def _proven_authority(connection: http.client.HTTPConnection, prefix: str, token: str) -> str | None:
    """Return the CA ID that the server proves, "" if it proves to have no TLS, or None. Close the connection."""
    nonce = secrets.token_hex(16)
    try:
        challenge = _sign(token, "cohort discovery challenge", nonce)
        connection.request("GET", f"{prefix}/v1/ca/proof?nonce={nonce}&challenge={challenge}")
        with connection.getresponse() as reply:
            text = reply.read(1 << 12)
    finally:
        connection.close()
    if reply.status == 503:
        raise Unavailable(f"{connection.host}:{connection.port} is not ready yet")
    try:
        said = json.loads(text)
        authority: str = said["authority"]
        is_valid = hmac.compare_digest(said["proof"], _sign(token, "cohort discovery proof", authority + "\n" + nonce))
    except ValueError, KeyError, TypeError:
        return None
    return authority if is_valid and "\n" not in authority else None


def _sign(token: str, purpose: str, message: str) -> str:
    key = hmac.digest(token.encode(), purpose.encode(), "sha256")
    return hmac.digest(key, message.encode(), "sha256").hex()


class CoordinatorConnection(http.client.HTTPSConnection):
    """An HTTPS connection that rejects worker certificates, because a worker chooses its own host names."""

    def connect(self) -> None:
        """Connect and check the server's role before anything is sent."""
        super().connect()
        certificate: Any = self.sock.getpeercert()
        if any(("organizationalUnitName", "worker") in name for name in certificate["subject"]) and any(
            key == "commonName" and value.startswith("cohort ") for name in certificate["issuer"] for key, value in name
        ):
            self.close()
            raise Unavailable(f"the certificate of {self.host} belongs to a worker: use the address of a coordinator")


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


def _unverified_context() -> ssl.SSLContext:
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname = False
    context.verify_mode = ssl.CERT_NONE
    return context


def _sent_certificates(host: str, port: int, timeout: float) -> list[bytes]:
    """Return a server's certificate chain, unverified. No request is sent to the server."""
    with (
        socket.create_connection((host, port), timeout) as plain,
        _unverified_context().wrap_socket(plain, server_hostname=host) as s,
    ):
        return s.get_unverified_chain()
