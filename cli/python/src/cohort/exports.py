"""Stored answers and feature tables as DataFrames."""

from __future__ import annotations

from typing import TYPE_CHECKING

from cohort.frames import read_table
from cohort.transport import Transport, escape

if TYPE_CHECKING:
    from pandas import DataFrame


class Exports:
    """The client's methods for downloading tables."""

    _transport: Transport

    def dataset(self, job_or_dataset: str, *, groups: bool = False) -> DataFrame:
        """Return the cleaned answers of a job, with the column split, or the answers of a dataset.

        There is one row per answer; ``cohort docs exports`` defines the columns. groups adds the students' groups.
        Student IDs are masked (see ``cohort.mask_ids``), and erasure certificates list the download. The ID of the
        dataset is in ``attrs["dataset"]``.
        """
        return self._download_table(f"/v1/datasets/{escape(job_or_dataset)}/answers", groups="true" if groups else None)

    def features(self, name_or_set: str, table: str = "users") -> DataFrame:
        """Return a table of a feature set: users, skills or items. The name of a job selects its current set.

        ``cohort docs features`` defines the columns. Student IDs, certificates and attrs are as for dataset().
        """
        return self._download_table(f"/v1/features/{escape(name_or_set)}/tables/{escape(table)}")

    def _download_table(self, path: str, **query: str | None) -> DataFrame:
        response = self._transport.request("GET", path, query={"format": "csv", **query})
        frame = read_table(response.body)
        frame.attrs["dataset"] = response.dataset
        return frame
