"""A trained model."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cohort.frames import TIME_FIELDS, seconds_as_milliseconds

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from datetime import date

    from pandas import DataFrame

    from cohort.client import Client


class Model:
    """A deployed model and the job that trained it."""

    def __init__(self, client: Client, name: str, version: int, job: str, columns: Mapping[str, str]) -> None:
        self.client, self.name, self.version, self.job = client, name, version, job
        self._columns = columns

    def __repr__(self) -> str:
        """Return the name and the version."""
        return f"<cohort model {self.name}@{self.version}>"

    def predict(
        self,
        data: DataFrame,
        skills: Sequence[str] | None = None,
        *,
        at: date | str | None = None,
        zone: str | None = None,
    ) -> DataFrame:
        """Return the probability that each student answers the next question on each skill correctly.

        data has one row per past answer, with the same columns as the training data. at is the date of the next
        question; the default is immediately after each student's last answer. zone is the time zone of at and of times
        without an offset; the default is the time_zone of the training data, or else UTC.
        """
        needed = {field: self._columns[field] for field in ("student", "skill", "correct")}
        # Names such as $question are those of no column.
        named = {field: column for field, column in needed.items() if not column.startswith("$")}
        optional = ("item", "time", *TIME_FIELDS)
        named |= {field: self._columns[field] for field in optional if self._columns.get(field) in data.columns}
        if self._columns.get("elapsed_unit") == "s" and "elapsed" in named:
            data = seconds_as_milliseconds(data, named["elapsed"])
        zone = zone or self._columns.get("time_zone")
        return self.client.predict(data, skills, at=at, zone=zone, columns=named, model=self.name)

    def metrics(self) -> DataFrame:
        """Return the metrics of each epoch."""
        return self.client.metrics(self.job)

    def results(self) -> DataFrame:
        """Return the test metrics of the model and its baselines on held-out students."""
        return self.client.results(self.job)

    def predictions(self) -> DataFrame:
        """Return the model's prediction for each held-out answer."""
        return self.client.predictions(self.job)
