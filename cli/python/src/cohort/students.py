"""Students: their answers, where they stand, and what to ask them next."""

from __future__ import annotations

import secrets
from collections.abc import Hashable, Iterable, Mapping, Sequence
from datetime import date, datetime, timezone
from typing import Any, cast

from cohort.transport import Transport, escape
from cohort.types import Attempt, NextQuestion, Question, Standing

_CLASS = 100  # students that a request may name


class Students:
    """The part of a client that is about students. Without model=NAME the cluster's default model answers."""

    _transport: Transport

    def answer(
        self,
        student: str,
        skill: str,
        correct: bool,
        *,
        item: str | None = None,
        time: datetime | None = None,
        id: str | None = None,
        model: str | None = None,
    ) -> Standing:
        """Record an answer that a student gave to a question, and return where the student stands then."""
        given = {"skill": skill, "correct": correct, "item": item, "time": time, "id": id}
        attempt = cast(Attempt, {key: value for key, value in given.items() if value is not None})
        return self.answers(student, [attempt], model=model)

    def answers(
        self, student: str, attempts: Iterable[Attempt | Mapping[Hashable, Any]], *, model: str | None = None
    ) -> Standing:
        """Record several answers of a student: all of them or, with an error, none.

        Each is a dict with the keys of ``cohort.types.Attempt``, as ``DataFrame.to_dict("records")`` makes them.
        """
        path = f"/v1/students/{escape(student)}/attempts"
        sent = {"attempts": [_attempt_as_sent(a) for a in attempts]}
        return cast(Standing, self._transport.request("POST", path, sent, query={"model": model}).json())

    def student(
        self,
        student: str,
        *,
        at: date | str | None = None,
        zone: str | None = None,
        limit: int | None = None,
        before: int | None = None,
        model: str | None = None,
    ) -> Standing:
        """Return where a student stands, now or at a date, with the last answers.

        limit says how many answers; before is the field ``older`` of the page of answers that came before.
        """
        query = {"at": date_as_sent(at), "zone": zone, "limit": limit, "before": before, "model": model}
        return cast(Standing, self._transport.request("GET", f"/v1/students/{escape(student)}", query=query).json())

    def students(
        self,
        students: Sequence[str],
        *,
        at: date | str | None = None,
        zone: str | None = None,
        model: str | None = None,
    ) -> list[Standing]:
        """Return the knowledge state of each student of a class, now or at a date."""
        if isinstance(students, str):
            raise TypeError("students is a text: want a list of ids")
        found: list[Standing] = []
        query = {"at": date_as_sent(at), "zone": zone, "model": model}
        for k in range(0, len(students), _CLASS):
            ids = {"students": list(students[k : k + _CLASS])}
            found += self._transport.request("POST", "/v1/students/standing", ids, query=query).json()["students"]
        return found

    def next_question(
        self,
        student: str,
        skills: Sequence[str] | None = None,
        *,
        items: Sequence[Question] | None = None,
        target: float | None = None,
        after: Mapping[str, Sequence[str]] | None = None,
        mastered: float | None = None,
        max_consecutive: int | None = None,
        at: date | str | None = None,
        zone: str | None = None,
        model: str | None = None,
    ) -> NextQuestion:
        """Choose the question that a student should get next, among skills or items, each with its skill.

        target is the wanted probability of a right answer, and after names the skills that must be mastered before one.
        max_consecutive limits the consecutive answers on one skill while other skills may be asked; the default is 5.
        """
        if (skills is None) == (items is None):
            raise ValueError("want either skills or items: those that may be asked")
        wanted = {
            "skills": skills, "items": items, "target": target, "after": after, "mastered": mastered,
            "max_consecutive": max_consecutive, "at": date_as_sent(at), "zone": zone,
        }  # fmt: skip
        sent = {key: value for key, value in wanted.items() if value is not None}
        path = f"/v1/students/{escape(student)}/next"
        return cast(NextQuestion, self._transport.request("POST", path, sent, query={"model": model}).json())


def _attempt_as_sent(attempt: Attempt | Mapping[Hashable, Any]) -> dict[str, object]:
    """Return an answer with an id, so that it counts once however often it is sent. What is None or NaN is left out."""
    given = {str(key): value for key, value in attempt.items() if value is not None and value == value}
    sent: dict[str, object] = {"id": secrets.token_hex(12), **given}
    if isinstance(time := sent.pop("time", None), datetime):
        sent["time_us"] = round((time if time.tzinfo else time.replace(tzinfo=timezone.utc)).timestamp() * 1e6)
    elif time is not None:
        raise TypeError(f"time is {time!r}: want a datetime")
    return sent


def date_as_sent(at: date | str | None) -> str | None:
    """Return the parameter at of a request."""
    return at.isoformat() if isinstance(at, date) else at
