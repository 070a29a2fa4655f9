"""Batch scoring: the knowledge state of every student in a log."""

from __future__ import annotations

import re
from collections.abc import Mapping
from contextlib import suppress
from datetime import UTC, date, datetime
from os import PathLike, fspath
from pathlib import Path
from typing import TYPE_CHECKING, Any
from zoneinfo import ZoneInfo, ZoneInfoNotFoundError

from cohort.errors import NotFound
from cohort.frames import check_frame, pack_frame, read_scores
from cohort.jobfile import section_of
from cohort.jobs import Jobs
from cohort.models import Models
from cohort.transport import escape
from cohort.values import as_date_text, plain

if TYPE_CHECKING:
    from pandas import DataFrame

    from cohort.tables import Table
    from cohort.types import Job


class Scores(Jobs, Models):
    """The client's methods for batch scoring."""

    def score(
        self,
        model: str,
        data: Table | str,
        *,
        at: date | str | None = None,
        zone: str | None = None,
        settings: Mapping[str, object] | None = None,
        progress: bool = True,
    ) -> DataFrame:
        """Run a job that scores all students, and return one row for each student and practised skill.

        model is NAME or NAME@VERSION. data is a pandas, polars or Arrow table of answers, ``"dataset:ID"``, or
        ``"attempts"`` for the answers that the cluster has recorded. at is the date or time of the scores, and later
        answers are ignored; the default is now. zone is the time zone of at; the default is UTC. settings overrides job
        file keys, such as data.columns and mask.key. The mask key defaults to that of the model's training job; a
        dataset keeps its own key.

        The columns are student (masked, see ``cohort.mask_ids``), skill, p, mastery, mastered, answers, last_id,
        last_time, at, model, version, status, done, known and stuck. Erasure certificates list the download.
        """
        return self.scores(self._run_scoring(model, data, {"at": _moment(at, zone)}, settings, progress)["id"])

    def export_scores(
        self,
        model: str,
        data: Table | str,
        to: str | PathLike[str],
        *,
        at: date | str | None = None,
        zone: str | None = None,
        settings: Mapping[str, object] | None = None,
        progress: bool = True,
    ) -> str:
        """Score all students as score() does, write the rows to a file, and return the file's location.

        to is a local path that ends in .parquet or .csv, or an s3://, gs:// or azblob:// URL to which a worker writes.
        """
        keys, path = {"at": _moment(at, zone)}, Path(to)
        if "://" in fspath(to):
            done = self._run_scoring(model, data, keys | {"to": fspath(to)}, settings, progress)
            return str(done["result"]["scores"]["location"])
        if path.suffix.lower() not in (".parquet", ".csv"):
            raise ValueError(f"to={fspath(to)!r}: the file name must end in .parquet or .csv")
        if not path.parent.is_dir():
            raise FileNotFoundError(f"to={fspath(to)!r}: the directory does not exist")
        done = self._run_scoring(model, data, keys, settings, progress)
        path.write_bytes(self._download_scores(done["id"], path.suffix.lower()[1:]))
        return fspath(to)

    def scores(self, job: str) -> DataFrame:
        """Return the scores of a finished job of kind score, or of a pipeline with a score section."""
        return read_scores(self._download_scores(job, "csv"))

    def _download_scores(self, job: str, file_format: str) -> bytes:
        return self._transport.request("GET", f"/v1/jobs/{escape(job)}/scores", query={"format": file_format}).body

    def _run_scoring(
        self,
        model: str,
        data: Table | str,
        keys: Mapping[str, str],
        settings: Mapping[str, object] | None,
        progress: bool,
    ) -> Job:
        version = self._find_version(model)
        name = "score-" + re.sub(r"[^\w-]", "-", version["model"], flags=re.ASCII)[:45]
        job: dict[str, object] = {
            "name": name, "kind": "score", "score": {"model": f"{version['model']}@{version['version']}", **keys},
        }  # fmt: skip
        if not isinstance(data, str):
            frame = check_frame(data)
            form = self._describe_data(frame, {}, section_of(settings, "data"))
            job["data"] = {
                "events": f"sha256:{self._upload(pack_frame(frame))}",
                "events_name": f"{name}.csv.gz",
                **form,
            }
        elif data == "attempts":
            job["source"] = {"kind": "attempts"}
            job |= {key: version[key] for key in ("course", "keep_history") if version.get(key)}
        elif data.startswith("dataset:"):
            job["data"] = {"events": data}
        else:
            raise ValueError(f'data={data!r} is invalid: pass a table, "dataset:ID" or "attempts"')
        return self.run(job, settings, progress)

    def _find_version(self, model: str) -> Any:
        """Return the version that NAME@VERSION names. NAME selects the version in production, or else the latest."""
        name, _, version = model.partition("@")
        path = f"/v1/models/{escape(name)}/versions/"
        if not version:
            with suppress(NotFound):
                return self._transport.request("GET", path + "production").json()
        return self._transport.request("GET", path + escape(version or "latest")).json()


def _moment(at: date | str | None, zone: str | None) -> str:
    """Return the value of score.at. As in the students' API, today's date means now."""
    try:
        local = ZoneInfo(zone) if zone else UTC
    except ZoneInfoNotFoundError, ValueError:
        raise ValueError(f"zone={zone!r} is not a time zone such as Europe/Berlin") from None
    at, text = plain(at), as_date_text(at)
    if text is None or text == datetime.now(local).date().isoformat():
        return "run"
    try:
        moment = at if isinstance(at, datetime) else datetime.fromisoformat(text)
    except ValueError:
        raise ValueError(f"at={at!r} is not a date such as 2027-06-14 or a time such as 2027-06-14T08:00:00Z") from None
    return (moment if moment.tzinfo else moment.replace(tzinfo=local)).isoformat()
