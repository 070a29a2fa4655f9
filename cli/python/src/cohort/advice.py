"""Restates the cluster's advice on job file keys as arguments of Client.train."""

from __future__ import annotations

import json
import re

# The cluster quotes each setting that it advises as a line of a job file.
_SETTING = re.compile(r'"((?:data|validate)(?:\.\w+)+): ([^"]+)"(?: and "((?:data|validate)(?:\.\w+)+): ([^"]+)")?')


def restate_for_train(message: str) -> str:
    """Replace settings such as "data.columns.id: time + $row" with the argument that sets them."""
    return _SETTING.sub(_as_argument, message)


def _as_argument(match: re.Match[str]) -> str:
    pairs = [(key, value) for key, value in (match.group(1, 2), match.group(3, 4)) if key]
    if len(pairs) == 1 and pairs[0][0] == "data.columns.id":
        return f"id={pairs[0][1]!r}"
    settings: dict[str, object] = {}
    for key, text in pairs:
        section, *inner = key.split(".")
        value = _parse_value(text)
        for name in reversed(inner):
            value = {name: value}
        settings[section] = value
    return f"settings={settings!r}"


def _parse_value(text: str) -> object:
    try:
        return json.loads(text)
    except ValueError:
        return text
