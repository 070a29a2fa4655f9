"""Tables of other libraries, and predictions from the table that a model was trained on."""

import io
import unittest
from datetime import UTC, date, datetime, timedelta
from importlib import import_module
from typing import Any

import pandas as pd
import polars as pl

import cohort
from cohort.answers import AnswerTable
from cohort.frames import check_frame, pack_frame

pa = import_module("pyarrow")

COLUMNS = {"student": "who", "skill": "what", "correct": "right", "time": "when", "item": "task"}
QUICK = {"train": {"epochs": 1}}


def tidy_answers() -> pd.DataFrame:
    """Return one row per answer. Every third answer has two skills."""
    start = datetime(2026, 1, 1, 9, tzinfo=UTC)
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


class TablesTest(unittest.TestCase):
    def test_polars_and_arrow_give_the_same_upload_as_pandas(self) -> None:
        columns: dict[str, list[Any]] = {
            "long": [2**60 + 1, None], "text": ["a", None], "flag": [True, None], "number": [0.5, None],
            "skills": [["a", "b"], None], "day": [date(2026, 1, 2), None], "spent": [timedelta(seconds=3), None],
            "local": [datetime(2026, 1, 2, 3), None], "utc": [datetime(2026, 1, 2, 3, tzinfo=UTC), None],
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


class AnswerTableTest(unittest.TestCase):
    def test_only_mapped_columns_are_sent(self) -> None:
        frame = pd.DataFrame({"Who": ["s"], "what": "a", "right": 1, "day": "2026-01-02", "clock": "10:00", "age": 9})
        table = AnswerTable(frame, COLUMNS | {"time": "day + clock", "id": "key", "groups": ["age"]})
        self.assertEqual(table.columns, {"student": "who", "skill": "what", "correct": "right", "time": "day + clock"})
        self.assertEqual(list(table.batches()), ["Who,what,right,day,clock\ns,a,1,2026-01-02,10:00\n"])

    def test_the_rule_for_repeated_records_is_sent(self) -> None:
        self.assertEqual(AnswerTable(tidy_answers(), COLUMNS | {"updated": "$first"}).columns["updated"], "$first")

    def test_a_missing_column_is_named(self) -> None:
        with self.assertRaisesRegex(ValueError, "skill='topic'"):
            AnswerTable(tidy_answers(), COLUMNS | {"skill": "topic"})

    def test_batches_have_whole_students_and_similar_sizes(self) -> None:
        ids: list[object] = [*range(5_001), *(f"{k}.0" for k in range(5_001)), None]
        table = AnswerTable(pd.DataFrame({"who": ids, "what": "a", "right": 1}), COLUMNS)
        rows_per_student = [pd.read_csv(io.StringIO(text))["who"].value_counts() for text in table.batches()]
        self.assertEqual([len(rows) for rows in rows_per_student], [2_501, 2_500])
        self.assertEqual(set(pd.concat(rows_per_student)), {2})

    def test_each_batch_shows_the_order_of_day_and_month(self) -> None:
        days = ["02/28/2025"] * 1_000 + ["03/01/2025"] * 5_000
        table = AnswerTable(pd.DataFrame({"who": range(6_000), "what": "a", "right": 1, "when": days}), COLUMNS)
        self.assertEqual(["02/28/2025" in text for text in table.batches()], [True, True])

    def test_predictions_get_the_callers_ids_in_order_of_time(self) -> None:
        times = ["2026-01-03", "2026-01-02", "2026-01-01"]
        table = AnswerTable(pd.DataFrame({"who": [7.0, 8.0, 9.0], "what": "a", "right": 1, "when": times}), COLUMNS)
        labelled = table.label({"7.0": {"a": 0.7}, "9": {"a": 0.9}})
        self.assertEqual(list(labelled["a"].items()), [(9.0, 0.9), (7.0, 0.7)])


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

        with self.assertWarnsRegex(UserWarning, "read in the given order"):
            self.assertEqual(len(model.predict(export.assign(day="soon"))), 40)
        with self.assertRaisesRegex(ValueError, "no row with a student"):
            model.predict(export.assign(right=None))

        held_out = model.predictions().merge(tidy, left_on="id", right_on="key", suffixes=("", "_given"))
        self.assertEqual(len(held_out), model.results()["answers"]["rekt"])
        self.assertEqual(list(held_out["student"]), cohort.mask_ids(held_out["who"], "public"))
        for exported, given in (("right", "right_given"), ("time", "when"), ("item", "task")):
            self.assertEqual(list(held_out[exported]), list(held_out[given]))
