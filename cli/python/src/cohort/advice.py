"""Restates the cluster's advice on job file keys as arguments of Client.train."""

import json
import re
from collections.abc import Mapping

from cohort.jobfile import merge_keys

# The cluster quotes each setting that it advises as a line of a job file.
_SETTING = r'"((?:data|mask|validate)(?:\.\w+)+): ([^"]+)"'
_ADVICE = re.compile(f"{_SETTING}(?: and {_SETTING})?")


def restate_for_train(message: str, given: Mapping[str, object]) -> str:
    """Replace each advised setting with the argument that adds it to the given settings."""
    return _ADVICE.sub(lambda match: _as_argument(match, given), message)


def _as_argument(match: re.Match[str], settings: Mapping[str, object]) -> str:
    pairs = [(key, value) for key, value in (match.group(1, 2), match.group(3, 4)) if key]
    if len(pairs) == 1 and pairs[0][0] == "data.columns.id":
        return f"id={pairs[0][1]!r}"
    for key, text in pairs:
        section, *inner = key.split(".")
        value = _parse_value(text)
        for name in reversed(inner):
            value = {name: value}
        settings = merge_keys(settings, {section: value})
    return f"settings={settings!r}"


def _parse_value(text: str) -> object:
    try:
        return json.loads(text)
    except ValueError:
        return text
