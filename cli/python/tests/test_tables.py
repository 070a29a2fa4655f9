"""Tables of other libraries, and predictions from the table that a model was trained on."""

from __future__ import annotations

import unittest
from datetime import date, datetime, timedelta, timezone
from importlib import import_module
from typing import Any

import pandas as pd
import polars as pl

import cohort
from cohort.answers import read_answers
from cohort.frames import check_frame, pack_frame

pa = import_module("pyarrow")

COLUMNS = {"student": "who", "skill": "what", "correct": "right", "time": "when", "item": "task"}
QUICK = {"train": {"epochs": 1}}


def tidy_answers() -> pd.DataFrame:
    """Return one row per answer. Every third answer has two skills."""
    start = datetime(2026, 1, 1, 9, tzinfo=timezone.utc)
    return pd.DataFrame(
        {
            "who": f"s{k}",
            "what": ["a", "b"] if n % 3 == 0 else ["abc"[(k + n) % 3]],
            "right": int((k * n + k) % 5 < 3),
            "when": start + timedelta(days=n, minutes=k),
            "task": f"q{n % 6}",
            "key": f"{k}-{n}",
        }
        for k in range(40)
        for n in range(10)
    )


def read(rows: dict[str, Any], multi_skill: str = "combine", **columns: Any) -> list[list[Any]]:
    frame = pd.DataFrame({"who": "s", "what": "a", "right": 1, **rows})
    answers, _ = read_answers(frame, COLUMNS | columns, multi_skill)
    return [list(row)[1:] for row in answers.itertuples(index=False)]


class TablesTest(unittest.TestCase):
    def test_polars_and_arrow_give_the_same_upload_as_pandas(self) -> None:
        columns: dict[str, list[Any]] = {
            "long": [2**60 + 1, None], "text": ["a", None], "flag": [True, None], "number": [0.5, None],
            "skills": [["a", "b"], None], "day": [date(2026, 1, 2), None], "spent": [timedelta(seconds=3), None],
            "local": [datetime(2026, 1, 2, 3), None], "utc": [datetime(2026, 1, 2, 3, tzinfo=timezone.utc), None],
        }  # fmt: skip
        want = pack_frame(pd.DataFrame(columns | {"long": pd.array(columns["long"], dtype="Int64")})).read()
        arrow = pa.table(columns)
        polars = pl.DataFrame(columns).with_columns(pl.col("text").cast(pl.Categorical))
        for table in (polars, arrow, arrow.to_batches()[0], arrow.to_reader()):
            self.assertEqual(pack_frame(check_frame(table)).read(), want, type(table))

    def test_other_objects_are_rejected(self) -> None:
        wrong: list[Any] = [pl.DataFrame({"a": [1]}).lazy(), pl.Series([1]), pd.Series([1])]
        for data in wrong:
            with self.assertRaisesRegex(TypeError, "not a table"):
                check_frame(data)


class ReadAnswersTest(unittest.TestCase):
    def test_rows_of_one_answer_are_merged(self) -> None:
        rows = {"what": ["b", "a", "a", "a"], "right": [0, 0, 0, 1], "when": [1, 1, 2, 2], "task": "q"}
        for multi_skill, want in (("combine", [["a", "b"], "a"]), ("repeat", ["a", "b", "a"]), ("first", ["a", "a"])):
            self.assertEqual([row[0] for row in read(rows, multi_skill)], want)
        self.assertEqual([row[1] for row in read(rows)], [False, True])
        self.assertEqual([row[1] for row in read(rows, updated="$first")], [False, False])
        self.assertEqual([row[1] for row in read(rows | {"v": [1, 1, 10, 9]}, updated="v")], [False, False])
        self.assertEqual([row[0] for row in read(rows | {"n": [10, 9, 11, 11]}, id="n")], ["a", "b", "a"])
        self.assertEqual(len(read(rows | {"task": None})), 4)

    def test_skills_are_split_and_missing_skills_are_skipped(self) -> None:
        lists = [[1, 2], "{1,2}", "[1.0 2.0]", "c('1', '2')", "NA", [], -1]
        self.assertEqual([row[0] for row in read({"what": lists})], [["1", "2"]] * 4)
        self.assertEqual(read({"what": ["a; b"]}, skill_separator=";")[0][0], ["a", "b"])
        self.assertEqual([row[0] for row in read({"what": ["NA", "-", "(x)"]}, missing=["-"])], ["NA", "(x)"])

    def test_correctness_follows_the_job(self) -> None:
        cases: list[tuple[list[Any], Any, list[Any]]] = [
            ([1, 0.5, 0, None, "ja"], "right", [True, False, "ja"]),
            (["A", "b", "skip"], {"column": "right", "right": "A", "wrong": "B", "drop": ["skip"]}, [True, False]),
            ([0.5, "40%", "3 / 4"], {"column": "right", "threshold": 0.5}, [True, False, True]),
            ([2.0, 1], {"column": "right", "equals": "two"}, [True, False]),
            ([2, 1, 0], "right + two", [True, False]),
        ]
        for values, correct, want in cases:
            self.assertEqual([row[1] for row in read({"right": values, "two": 2}, correct=correct)], want, correct)

    def test_times_follow_the_job(self) -> None:
        for when, columns, want in (
            ("02/01/26 10:00", {"time_format": "dmy"}, "2026-01-02 10:00"),
            (86400.5, {"time_unit": "s since 2026-01-01"}, "2026-01-02T00:00:00.500000Z"),
            (639029448000000000, {"time_unit": "ticks"}, "2026-01-02T10:00:00.000000"),
            ("2026-01-02", {"time": "when + clock"}, "2026-01-02 10:00"),
        ):
            self.assertEqual(read({"when": [when], "clock": "10:00"}, "combine", **columns)[0][-1], want)

    def test_a_missing_column_is_named(self) -> None:
        with self.assertRaisesRegex(ValueError, "skill='topic'"):
            read({"when": [1]}, skill="topic")


class TrainingFrameTest(unittest.TestCase):
    def test_predict_accepts_the_training_table(self) -> None:
        tidy = tidy_answers()
        local = tidy["when"].dt.tz_convert("Europe/Berlin")
        export = tidy.assign(
            right=tidy["right"].map({1: "P", 0: "F"}),
            day=local.dt.strftime("%d/%m/%Y"),
            clock=local.dt.strftime("%H:%M"),
        )
        export = export.drop(columns="when").explode("what").sample(frac=1, random_state=1)
        columns = {
            "correct": {"column": "right", "right": "P", "wrong": "F"},
            "time": "day + clock", "time_format": "dmy", "time_zone": "Europe/Berlin",
        }  # fmt: skip
        table = pl.DataFrame(export.to_dict("list"))
        settings = {**QUICK, "data": {"columns": columns}}
        model = cohort.train(table, "export", student="who", skill="what", id="key", settings=settings, progress=False)

        at = "2026-03-01T00:00:00Z"
        want = model.client.predict(tidy, at=at, columns=COLUMNS, model="export")
        self.assertIn("a+b", want.columns)
        for data in (export, table, pa.table(table)):
            pd.testing.assert_frame_equal(model.predict(data, at=at), want, check_like=True)

        held_out = model.predictions().merge(tidy, left_on="id", right_on="key", suffixes=("", "_given"))
        self.assertEqual(len(held_out), model.results()["answers"]["rekt"])
        self.assertEqual(list(held_out["student"]), cohort.mask_ids(held_out["who"], "public"))
        for exported, given in (("right", "right_given"), ("time", "when"), ("item", "task")):
            self.assertEqual(list(held_out[exported]), list(held_out[given]))
