"""Reads the outcome of a recorded answer as an import does. The Go package dataplane/table defines these rules."""

import re

from cohort.names import normalize_name

# The outcomes that DataShop's tutors log.
_TUTOR_OUTCOMES = {
    "OK": True, "OK_AMBIGUOUS": True, "ERROR": False, "BUG": False, "JIT": False, "INITIAL_HINT": False,
}  # fmt: skip

_RIGHT = re.compile("true|t|yes|y|correct|right|wahr|richtig|ja|vrai|oui|verdadero|sí|si|correcto")
_WRONG = re.compile("false|f|no|n|incorrect|wrong|falsch|nein|faux|non|falso|incorrecto")


def read_outcome(text: str) -> bool | None:
    """Return whether a cell marks an answer as correct by the default rules, or None if it is not an outcome."""
    word = normalize_name(text).lower()
    if _RIGHT.fullmatch(word) or _WRONG.fullmatch(word):
        return bool(_RIGHT.fullmatch(word))
    return _TUTOR_OUTCOMES.get(word.upper().replace("-", "_"), _read_credit(word))


def _read_credit(text: str) -> bool | None:
    """Read a number, a percentage or a score such as 2 / 2. Partial credit is not an outcome."""
    points, is_score, maximum = text.replace(",", ".").partition("/")
    try:
        credit = float(points.removesuffix("%")) / float(maximum if is_score else 1)
    except ValueError, ZeroDivisionError:
        return None
    return {0.0: False, 1.0: True}.get(credit / 100 if points.endswith("%") else credit)
