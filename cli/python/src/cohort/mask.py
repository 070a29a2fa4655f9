"""Masking student IDs as the cluster does."""

import hmac
import os
import re
import unicodedata
import warnings
from collections.abc import Iterable
from pathlib import Path

from cohort.names import find_lost_digits, normalize_id, normalize_name, strip_space
from cohort.values import as_text

_PUBLIC_KEY = b"cohort default mask key, version 1"

_SHORTENED = re.compile(r"[0-9][.,][0-9]+E\+[0-9]{2,}|[0-9]E\+[0-9]{2}")

# Go's NFC inserts a character into runs of more combining marks than this. Python's does not (UAX #15, section 13).
_MAX_MARKS = 30


def mask_ids(ids: Iterable[object], key: str | bytes | None = None) -> list[str | None]:
    """Return the masked ID that an import gives to each student ID, for joins with predictions and scores.

    ids is a list, or a pandas, polars or Arrow column. IDs are normalized as in an import: whitespace, invisible
    characters and the Unicode form do not matter, and 12.0 is 12. An empty or missing ID gives None. An ID that has
    lost digits, such as 1.23E+15, raises ValueError.

    key is the job's mask.key: ``"env:NAME"``, ``"file:PATH"``, ``"public"``, or the secret itself as bytes. The
    default is the variable MASK_KEY if it is set, and otherwise the public key, with a warning. The function needs no
    cluster.
    """
    if isinstance(ids, (str, bytes)) or len(getattr(ids, "shape", ())) > 1:
        raise TypeError(f"ids is a {type(ids).__name__}: pass a list or one column of student IDs")
    secret = _resolve_key(_default_key() if key is None else key)
    known: dict[str, str | None] = {}
    masked = []
    for k, value in enumerate(ids.to_pylist() if hasattr(ids, "to_pylist") else ids):
        text = as_text(value)
        if text not in known:
            if problem := _find_problem(normalize_name(text)):
                raise ValueError(f"ids[{k}] cannot be masked: {problem}")
            name = normalize_id(text)
            known[text] = hmac.digest(secret, name.encode(), "sha256")[:16].hex() if name else None
        masked.append(known[text])
    return masked


def _find_problem(name: str) -> str | None:
    """Return why an ID cannot be masked, or None."""
    if _SHORTENED.fullmatch(name):
        return "a spreadsheet has shortened the number to a form such as 1.23E+15: save the column as text"
    if problem := find_lost_digits(name):
        return problem
    if name.isascii():
        return None
    marks = "".join("m" if unicodedata.combining(c) else " " for c in unicodedata.normalize("NFKD", name))
    if "m" * (_MAX_MARKS + 1) in marks:
        return f'it has more than {_MAX_MARKS} combining marks in a row: use "cohort student mask"'
    return None


def _default_key() -> str:
    """Return the key for a call of mask_ids that names none."""
    if os.environ.get("MASK_KEY"):
        return "env:MASK_KEY"
    message = 'MASK_KEY is not set, so the IDs are masked with the public key: pass the job\'s key, or key="public"'
    warnings.warn(message, stacklevel=3)
    return "public"


def _resolve_key(key: str | bytes) -> bytes:
    """Return the secret that key names. Errors never repeat a literal secret."""
    if isinstance(key, str) and key == "public":
        return _PUBLIC_KEY
    if isinstance(key, bytes):
        if not key:
            raise ValueError("key is empty")
        return key
    kind, _, name = key.partition(":")
    if kind == "env" and re.fullmatch(r"[A-Za-z_]\w*", name, re.ASCII):
        secret = os.fsencode(os.environ.get(name, ""))
    elif kind == "file" and name:
        text = Path(name).read_bytes().decode(errors="surrogateescape")
        secret = strip_space(text).encode(errors="surrogateescape")
    elif kind == "vault":
        raise ValueError('key refers to Vault: read the secret and pass it as bytes, or use "cohort student mask"')
    else:
        raise ValueError('key is not a reference: pass "env:NAME", "file:PATH", "public", or the secret as bytes')
    if not secret:
        raise ValueError(f"key {key} is empty or not set")
    return secret
