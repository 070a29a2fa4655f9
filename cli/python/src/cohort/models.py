"""Model predictions and live performance."""

from __future__ import annotations

import warnings
from typing import TYPE_CHECKING, Any, cast

from cohort.errors import NotFound
from cohort.frames import FIELDS, TIME_FIELDS, check_frame, new_frame, split_by_student
from cohort.jobfile import section_of
from cohort.transport import Transport, escape
from cohort.types import LiveItem, LiveReport, RegisteredModel
from cohort.values import as_date_text, as_names

if TYPE_CHECKING:
    from collections.abc import Mapping, Sequence
    from datetime import date

    from pandas import DataFrame

    from cohort.tables import Table

# Maps the column names that /invocations recognizes to their fields.
_USUAL_NAMES = {"time_us": "time", "elapsed_ms": "elapsed", "elapsed": "elapsed", "order": "order"}


def prediction_params(skills: Sequence[str] | None, at: date | str | None, zone: str | None) -> dict[str, Any]:
    """Return the params of a request for predictions that are labelled by skill."""
    given = {"output": "named", "at": as_date_text(at), "zone": zone}
    params: dict[str, Any] = {key: value for key, value in given.items() if value is not None}
    if skills is not None:
        params["skills"] = as_names(skills, "skills")
    return params


class Models:
    """The client's model methods."""

    _transport: Transport

    def models(self) -> list[RegisteredModel]:
        """List the registered models."""
        return cast(list[RegisteredModel], self._transport.request("GET", "/v1/models").json())

    def live(self, model: str, *, version: int | None = None, days: int | None = None) -> LiveReport:
        """Return a model's performance on live answers, overall and by day."""
        query = {"version": version, "days": days}
        return cast(LiveReport, self._transport.request("GET", f"/v1/models/{escape(model)}/live", query=query).json())

    def items(self, model: str | None = None, *, limit: int | None = None) -> list[LiveItem]:
        """Return the item report of a model or of ``NAME@VERSION``. Questions with findings come first."""
        answer = self._transport.request("GET", "/v1/items", query={"model": model, "limit": limit}).json()
        return cast(list[LiveItem], answer["items"])

    def predict(
        self,
        data: Table,
        skills: Sequence[str] | None = None,
        *,
        at: date | str | None = None,
        zone: str | None = None,
        columns: Mapping[str, str] | None = None,
        model: str | None = None,
    ) -> DataFrame:
        """Return the probability that each student answers the next question on each skill correctly.

        data is a pandas, polars or Arrow table with one row per past answer. columns maps the fields student, skill,
        correct, item, time, elapsed and order to column names. Omitted fields are detected by name. The result is a
        pandas DataFrame with one row per student.

        at is the date of the next question; the default is immediately after each student's last answer. zone is the
        time zone of at and of times without an offset; the default is UTC. Invalid times are ignored with a warning.

        model is NAME, which follows the deployment, or NAME@VERSION, which raises Conflict unless that version has a
        replica. The default is the cluster's default model.
        """
        data = check_frame(data)
        names = self._find_answer_columns(data, columns or {})
        params = prediction_params(skills, at, zone)
        rows: list[dict[str, object]] = []
        for students, frame in split_by_student(data, names):
            body = {"dataframe_split": frame, "params": params}
            answer = self._transport.request("POST", "/invocations", body, query={"model": model}).json()
            for warning in answer.get("warnings", []):
                warnings.warn(warning, stacklevel=2)
            rows += [{"student": s, **p} for s, p in zip(students, answer["predictions"], strict=True)]
        return new_frame(rows).set_index("student")

    def _find_answer_columns(self, data: DataFrame, named: Mapping[str, str]) -> dict[str, str]:
        """Return the column of each field that a prediction reads."""
        found = self._recognize_columns(data, named, needed=("student", "skill", "correct"))
        if found.get("layout"):
            raise ValueError("data has one row per student: use DataFrame.melt to convert it to one row per answer")
        names = {field: column for column, field in _USUAL_NAMES.items() if column in data.columns}
        known = found["columns"]
        return names | {field: known[field] for field in (*FIELDS, *TIME_FIELDS) if known.get(field)}

    def _serving_versions(self, model: str) -> list[int]:
        """Return the versions of a model that receive traffic."""
        try:
            deployment = self._transport.request("GET", f"/v1/deployments/{escape(model)}").json()
        except NotFound:
            return []
        return [route["version"] for route in deployment["routes"] or [] if route["percent"] > 0]

    def _describe_data(self, data: DataFrame, named: Mapping[str, str], overrides: Mapping[str, Any]) -> dict[str, Any]:
        """Return the keys of a job's data section. Columns that are set in overrides need not be detected."""
        columns = section_of(overrides, "columns")
        rules = section_of(columns, "correct")
        given = {**columns, "correct": rules.get("column")} if rules else columns
        needed = [field for field in ("student", "skill", "correct", "time") if not given.get(field)]
        form = self._recognize_columns(data, named, needed)
        form["columns"].setdefault("item", "")  # an omitted item means the default column
        if rules:
            form["columns"]["correct"] = {"column": form["columns"]["correct"]}
        return form

    def _recognize_columns(
        self, data: DataFrame, named: Mapping[str, str], needed: Sequence[str] = ("student", "skill", "correct", "time")
    ) -> dict[str, Any]:
        """Return the job file keys ``columns`` and ``layout`` for a DataFrame. Explicit names take precedence."""
        header = [str(name) for name in data.columns]
        for field, name in named.items():
            if field not in (*FIELDS, *TIME_FIELDS):
                raise ValueError(f"columns has the unknown key {field!r}: use {', '.join((*FIELDS, *TIME_FIELDS))}")
            if name not in header:
                raise ValueError(f"{field}={name!r}: data has no such column; its columns are {', '.join(header)}")
        found: dict[str, Any] = {"columns": {}}
        if any(field not in named for field in FIELDS):
            found = self._transport.request("POST", "/v1/columns", {"header": header}).json()
        known = found["columns"]
        known["correct"] = known.get("correct", {}).get("column", "")
        known.update(named)
        for field in needed:
            if not known.get(field):
                raise ValueError(
                    f"cannot detect the {field} column: pass {field}=COLUMN; the columns are {', '.join(header)}"
                )
        return found
