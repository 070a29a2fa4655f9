"""Reads the text of a cell as an import does. The Go package dataplane/table defines these rules."""

from __future__ import annotations

import ast
import re
from collections.abc import Mapping
from datetime import datetime, timedelta
from decimal import Decimal, InvalidOperation
from typing import Any

from cohort.names import normalize_id, normalize_name
from cohort.spelling import merge_spelling

_MISSING = re.compile(r"|NA|\\N|<NA>|#N/A|(?i:NaN|N/A|NULL|None)")
_NO_SKILL = re.compile(r"-1(\.0+)?|#(REF!|VALUE!|NAME\?|DIV/0!|NULL!|NUM!)")
_LIST = re.compile(r"""\[(.*)\]|\{(.*)\}|c?\(\s*(['"].*)\)""", re.DOTALL)
_ELEMENT = re.compile(r"""'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|[^\s,'"][^,]*""")
_DATE = re.compile(r"(\d{1,2})[./-](\d{1,2})[./-](\d{4}|\d{1,2})(?!\d),?(.*)")

# The outcomes that DataShop's tutors log. None means that the row is not an answer.
_TUTOR_OUTCOMES = {
    "OK": True, "OK_AMBIGUOUS": True, "ERROR": False, "BUG": False, "JIT": False, "INITIAL_HINT": False,
    "HINT_LEVEL_CHANGE": None, "FREEBIE_JIT": None,
}  # fmt: skip

_RIGHT = re.compile("true|t|yes|y|correct|right|wahr|richtig|ja|vrai|oui|verdadero|sí|si|correcto")
_WRONG = re.compile("false|f|no|n|incorrect|wrong|falsch|nein|faux|non|falso|incorrecto")

_MICROSECONDS = {"s": "1e6", "ms": "1e3", "us": "1", "ns": "1e-3", "ticks": "0.1", "filetime": "0.1"}
_EPOCHS = {"ticks": "0001-01-01", "filetime": "1601-01-01"}


class Cells:
    """Parses cells by the rules in a job's data.columns."""

    def __init__(self, columns: Mapping[str, Any]) -> None:
        self._columns = columns
        self._correct: Mapping[str, Any] = columns["correct"] if isinstance(columns["correct"], Mapping) else {}

    def name(self, text: str) -> str:
        """Return a normalized name, or "" for a missing value."""
        text, markers = normalize_name(text), self._columns.get("missing")
        is_missing = _MISSING.fullmatch(text) if markers is None else text in map(str, markers)
        return "" if is_missing else text

    def skills(self, text: str) -> tuple[str, ...]:
        """Return the skills in a cell, which may be a list."""
        text, separator = text.strip(), self._columns.get("skill_separator")
        if separator == "none":
            parts = [text]
        elif separator:
            parts = [part.strip(" '\"") for part in text.strip("[](){}").split(separator)]
        else:
            parts = _list_elements(text)
        names = (name for part in parts if (name := self.name(part)) and not _NO_SKILL.fullmatch(name))
        return tuple(filter(None, (self._spell("skill", name) for name in names)))

    def item(self, text: str) -> str:
        """Return the name of an item, or "" for a missing value."""
        return self._spell("item", self.name(text))

    def correct(self, text: str, key: str) -> bool | str | None:
        """Return whether an answer is correct, None if training skips the row, or text for the cluster to parse."""
        text, rules = text.strip(), self._correct
        if text in map(str, rules.get("drop") or ()):
            return None
        if rules.get("right") not in (None, ""):
            return self._compare_words(text)
        if not self.name(text):
            return None
        if rules.get("equals"):
            return normalize_id(text).lower() == normalize_id(key).lower() if self.name(key) else None
        return _read_grade(text, float(rules.get("threshold") or 0))

    def time(self, text: str) -> str:
        """Return a time in ISO 8601 if time_unit or time_format applies to it. The cluster reads other times."""
        unit, order = self._columns.get("time_unit"), self._columns.get("time_format")
        if order and (found := _DATE.fullmatch(text.strip())):
            part = dict(zip(order, map(int, found.groups()[:3]), strict=True))
            return f"{part['y'] + 2000 if part['y'] < 100 else part['y']}-{part['m']:02}-{part['d']:02}{found[4]}"
        if not unit:
            return text
        scale, _, since = unit.partition(" since ")
        epoch = datetime.fromisoformat(since or _EPOCHS.get(scale, "1970-01-01"))
        try:
            moment = epoch + timedelta(microseconds=int(Decimal(text) * Decimal(_MICROSECONDS[scale])))
        except (InvalidOperation, OverflowError, ValueError):
            return text
        return moment.isoformat(timespec="microseconds") + ("" if scale == "ticks" else "Z")  # ticks are local time

    def _spell(self, field: str, name: str) -> str:
        return self.name(merge_spelling(name)) if field in (self._columns.get("merge_spellings") or ()) else name

    def _compare_words(self, text: str) -> bool | None:
        right, wrong = str(self._correct["right"]), str(self._correct.get("wrong", ""))
        if text in (right, wrong):
            return text == right
        if text.lower() in (right.lower(), wrong.lower()):
            return text.lower() == right.lower()
        if not self.name(text):
            return None
        raise ValueError(f"the correct column has a value that is neither {right!r} nor {wrong!r}")


def _list_elements(text: str) -> list[str]:
    """Return the elements of a list as Python, NumPy, R or PostgreSQL writes it. Other text is one element."""
    found = _LIST.fullmatch(text)
    if not found:
        return [text]
    inside = found[found.lastindex or 0]
    if re.fullmatch(r"[0-9.\s]*", inside):
        return inside.split()
    elements = _ELEMENT.findall(inside)
    if any(e[0] not in "'\"" and re.search(r"""[][{}()'"]""", e) for e in elements):
        return [text]
    return [_unquote(e) if e[0] in "'\"" else e for e in elements]


def _unquote(text: str) -> str:
    try:
        return str(ast.literal_eval(text))
    except (SyntaxError, ValueError):
        return text[1:-1]


def read_outcome(text: str) -> bool | None:
    """Return whether a cell marks an answer as correct by the default rules, or None if it is not an outcome."""
    word = normalize_name(text).lower()
    if _RIGHT.fullmatch(word) or _WRONG.fullmatch(word):
        return bool(_RIGHT.fullmatch(word))
    grade = _read_grade(word, 0)
    return grade if isinstance(grade, bool) else None


def _read_grade(text: str, threshold: float) -> bool | str | None:
    """Read a number, a percentage or a score such as 1 / 2. Partial credit needs a threshold."""
    if (outcome := text.upper().replace("-", "_")) in _TUTOR_OUTCOMES:
        return _TUTOR_OUTCOMES[outcome]
    points, is_score, maximum = text.replace(",", ".").partition("/")
    try:
        credit = float(points.removesuffix("%")) / float(maximum if is_score else 1)
    except (ValueError, ZeroDivisionError):
        return None if is_score else text  # the score is pending, or its maximum is 0
    if points.endswith("%") and threshold <= 1:
        credit /= 100
    if threshold:
        return credit >= threshold
    return None if 0 < credit < 1 else {0.0: False, 1.0: True}.get(credit, text)
