"""Reads the values that callers pass, including NumPy, pandas and Arrow scalars, as training reads a DataFrame."""

import os
from collections.abc import Iterable, Mapping
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from typing import Any
from uuid import UUID

from cohort.names import find_lost_digits, normalize_id
from cohort.outcomes import read_outcome

_EPOCH = datetime(1970, 1, 1, tzinfo=UTC)


def plain(value: Any) -> Any:
    """Return a scalar as a Python value, and a collection as a list or dict of them. NaN, NaT and NA become None."""
    if hasattr(value, "as_py"):  # an Arrow scalar
        value = value.as_py()
    if isinstance(value, str | bytes):
        return value.decode() if isinstance(value, bytes) else str.__str__(value)
    if isinstance(value, Mapping):
        return {plain(key): plain(item) for key, item in value.items()}
    if isinstance(value, Iterable) and getattr(value, "ndim", 1) > 0:
        items = [plain(item) for item in value]
        return sorted(items, key=str) if isinstance(value, set | frozenset) else items
    if str(value) in ("None", "nan", "NaN", "NaT", "<NA>"):
        return None
    if isinstance(value, os.PathLike | UUID):
        return str(value)
    return _from_numpy(value) if hasattr(value, "dtype") else value


def _from_numpy(value: Any) -> Any:
    kind = value.dtype.kind
    if kind == "f":  # item() would turn the float32 0.1 into 0.10000000149
        return float(str(value))
    if kind in "mM" and isinstance(value.item(), int):  # Python's times have no nanoseconds
        return value.astype(f"{kind}8[us]").item()
    return value.item()


def as_json(value: object) -> object:
    """Convert a value that the json module cannot encode."""
    found = plain(value)
    if isinstance(found, date):
        return found.isoformat()
    if isinstance(found, Decimal):
        return as_number(found)
    if found is value and found is not None:
        raise TypeError(f"cannot send {value!r}: type {type(value).__name__} is not JSON serializable")
    return found


def as_text(value: object) -> str:
    """Return a value as it appears in the CSV file that training reads. A missing value is empty."""
    found = plain(value)
    return "" if found is None else str(found)


def as_name(value: object, field: str) -> str:
    """Return an ID or a name. The numbers 17 and 17.0 are both "17", and a string is unchanged."""
    found = plain(value)
    if isinstance(found, list | dict):
        raise TypeError(f"{field} is a {type(value).__name__}: pass a string or a number")
    text = as_text(found)
    if not text.strip():
        raise ValueError(f"{field} is missing: got {value!r}, but need a string or a number")
    if isinstance(found, str):
        return text
    if problem := find_lost_digits(text):
        raise ValueError(f"{field} is invalid: {problem}")
    return normalize_id(text)


def as_names(values: object, field: str) -> list[str]:
    """Return the IDs or names in a list or a column."""
    found = plain(values)
    if not isinstance(found, list | dict):
        kind = "string" if isinstance(found, str) else type(values).__name__
        raise TypeError(f"{field} is a {kind}: pass a list")
    return [as_name(value, f"{field}[{k}]") for k, value in enumerate(found)]


def as_number(value: Any) -> Any:
    """Return 4 for 4.0, because pandas stores integers as floats if a column has missing values."""
    if not isinstance(value, float | Decimal):
        return value
    return int(value) if float(value).is_integer() else float(value)


def as_bool(value: object, field: str) -> bool:
    """Return the meaning of True, 1, 1.0, "yes" and the other outcomes that training reads."""
    outcome = read_outcome(as_text(value))
    if outcome is None:
        raise ValueError(f"{field} is {value!r}: pass True or False, or 1 or 0")
    return outcome


def as_microseconds(value: object) -> int:
    """Return the Unix time of a datetime, a date or ISO 8601 text. A time without a zone is in UTC."""
    moment = plain(value)
    if not isinstance(moment, date | str):
        raise TypeError(f"time is {value!r}: pass a datetime, or Unix microseconds as time_us")
    if not isinstance(moment, datetime):
        try:
            moment = datetime.fromisoformat(str(moment).strip())
        except ValueError:
            raise ValueError(f"time is {value!r}: pass a datetime, or text such as 2027-06-14T08:00:00Z") from None
    aware: datetime = moment if moment.tzinfo else moment.replace(tzinfo=UTC)
    return (aware - _EPOCH) // timedelta(microseconds=1)


def as_date_text(value: object) -> str | None:
    """Return a date or a time for the ``at`` parameter, or None if it is missing."""
    found = plain(value)
    return found.isoformat() if isinstance(found, date) else as_text(found) or None
