"""Batch scoring, with a real cluster."""

import tempfile
import unittest
from datetime import UTC, date, datetime, timedelta
from pathlib import Path

import pandas as pd
import polars as pl
from test_tables import QUICK, tidy_answers

import cohort
from cohort.tables import Table

AT = "2026-03-01T00:00:00Z"


class ScoreTest(unittest.TestCase):
    folder: Path
    key: str
    answers: pd.DataFrame
    model: cohort.Model

    @classmethod
    def setUpClass(cls) -> None:
        cls.folder = Path(cls.enterClassContext(tempfile.TemporaryDirectory()))
        (cls.folder / "key").write_text("a secret mask key")
        cls.key = f"file:{cls.folder}/key"
        # One row per skill, and some answers were corrected later.
        rows = tidy_answers().explode("what").assign(school="north")
        corrected = rows[(rows["task"] == "q3") & rows["who"].isin(["s3", "s4", "s8"])].assign(right=0)
        cls.answers = pd.concat([rows.sample(frac=1, random_state=1), corrected])
        cls.model = cohort.train(
            cls.answers, "scored", student="who", skill="what", time="when", id="key", groups=["school"],
            settings={**QUICK, "mask": {"key": cls.key}}, progress=False,
        )  # fmt: skip

    def test_client_masks_with_the_models_key(self) -> None:
        table = pd.DataFrame({"student": ["ida"], "skill": [self.answers["what"].iloc[0]], "correct": [1], "time": [1]})
        scores = self.model.client.score("scored", table, progress=False)
        self.assertEqual(set(scores["student"]), set(cohort.mask_ids(["ida"], self.key)))

    def assert_scores_equal_predictions(self, model: cohort.Model, table: Table, key: str | None) -> pd.DataFrame:
        """Check the parsing rules of predict() against a scoring job, which reads the table with the importer."""
        scores, p = model.score(table, at=AT, progress=False), model.predict(table, at=AT)
        p.index = pd.Index(cohort.mask_ids(p.index, key))
        self.assertEqual(set(scores["student"]), set(p.index))
        for student, skill, got in zip(scores["student"], scores["skill"], scores["p"], strict=True):
            self.assertAlmostEqual(got, p[skill][student], 5)
        return scores

    def test_scores_equal_predictions(self) -> None:
        table = pl.DataFrame(self.answers.drop(columns="school").to_dict("list"))
        scores = self.assert_scores_equal_predictions(self.model, table, self.key)
        self.assertTrue(scores["last_id"].isin(self.answers["key"]).all())

    def test_predict_reads_an_untidy_table_like_the_importer(self) -> None:
        names = [
            "Linear_Equations.", "linear  equations", "Ohm\u2019s Law", "ohms law", "C++", "x-1", "n!", "Add -1",
            "a / b", "\uff21rea", "left!=right", "\u5206\u6570\u3002", "NA", "None.", "Area;C++", "c++; area",
        ]  # fmt: skip
        tidy = tidy_answers()
        table = tidy.assign(
            who=[who[1:] + (".0", "")[k % 2] for k, who in enumerate(tidy["who"])],
            what=[names[(k + k // 10) % len(names)] for k in tidy.index],
            task=[task.upper() if k % 4 else task for k, task in enumerate(tidy["task"])],
            right=[(0, 0.25, 0.5, 1)[(k * k + k // 7) % 4] for k in tidy.index],
            when=[when.timestamp() - 978307200 for when in tidy["when"]],
            spent=[1.5 * (k % 9) for k in tidy.index],
        )
        columns = {
            "student": "who", "skill": "what", "correct": {"column": "right", "threshold": 0.5}, "time": "when",
            "time_unit": "s since 2001-01-01", "elapsed": "spent", "elapsed_unit": "s", "skill_separator": ";",
            "merge_spellings": ["skill", "item"],
        }  # fmt: skip
        for multi_skill in ("combine", "first", "repeat"):
            data = {"columns": columns, "multi_skill": multi_skill}
            settings = {**QUICK, "data": data, "validate": {"completeness": 0.5, "nulls": 0.5}}
            model = cohort.train(table, f"untidy-{multi_skill}", settings=settings, progress=False)
            self.assert_scores_equal_predictions(model, table, None)

    def test_exports_equal_the_frame_and_ignore_later_answers(self) -> None:
        at, zone = date(2026, 1, 3), "Europe/Berlin"
        scores = self.model.score(self.answers, at=at, zone=zone, progress=False)
        self.assertEqual(set(scores["at"]), {datetime(2026, 1, 2, 23, tzinfo=UTC)})
        self.assertTrue((scores["last_time"] < scores["at"]).all())
        dataset = "dataset:" + self.model.client.job(self.model.job)["result"]["dataset"]["id"]
        for name, read in (("s.parquet", pd.read_parquet), ("s.csv", pd.read_csv)):
            path = self.model.export_scores(dataset, self.folder / name, at=at, zone=zone, progress=False)
            columns = ["student", "skill", "p", "answers"]
            pd.testing.assert_frame_equal(read(path)[columns], scores[columns])

    def test_recorded_attempts_are_scored(self) -> None:
        self.model.client.answer("zoe", "a", True, time=datetime(2026, 2, 1, tzinfo=UTC), model="scored")
        at = date.today() + timedelta(days=30)
        want = self.model.client.student("zoe", at=at, model="scored")["p"]["a"]
        scores = self.model.score("attempts", at=at, progress=False).set_index("student")
        self.assertAlmostEqual(scores["p"][str(cohort.mask_ids(["zoe"], self.key)[0])], want, 6)

    def test_wrong_arguments_are_named(self) -> None:
        with self.assertRaisesRegex(ValueError, "data='log.csv'"):
            self.model.score("log.csv")
        with self.assertRaisesRegex(ValueError, "at='soon'"):
            self.model.score("attempts", at="soon")
        with self.assertRaisesRegex(ValueError, "zone='Mars'"):
            self.model.score("attempts", zone="Mars")
        with self.assertRaisesRegex(ValueError, "must end in"):
            self.model.export_scores("attempts", "scores.xlsx")
        with self.assertRaisesRegex(cohort.InvalidRequest, "score.to"):
            self.model.export_scores("attempts", "ftp://bucket/scores.csv")
        with self.assertRaises(cohort.NotFound):
            self.model.client.score("unknown", "attempts")
