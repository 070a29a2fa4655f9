"""Splits by time and metrics by group, with a real cluster."""

import unittest
from datetime import UTC, datetime, timedelta

import pandas as pd

import cohort

START = datetime(2026, 1, 1, 9, tzinfo=UTC)
QUICK = {"train": {"epochs": 1}}


def daily_answers(students: int) -> pd.DataFrame:
    """Return one answer for each student and each of 20 days. The last five students attend a small school."""
    return pd.DataFrame(
        {
            "student": f"s{k}",
            "skill": "abc"[(k + day) % 3],
            "correct": int((k * day + k) % 5 < 3),
            "time": START + timedelta(days=day, seconds=k),
            "key": f"{k}-{day}",
            "school": "tiny" if k >= students - 5 else ("north", "south")[k % 2],
        }
        for k in range(students)
        for day in range(20)
    )


class EvaluationTest(unittest.TestCase):
    def test_a_time_split_tests_the_latest_answers_of_each_group(self) -> None:
        answers = daily_answers(65)
        split = {"by": "time", "test": "60h"}
        model = cohort.train(
            answers, "weekly", id="key", groups=["school"], split=split, settings=QUICK, progress=False
        )

        latest = answers[answers["time"] >= START + timedelta(days=17)]
        held_out = model.predictions().merge(latest, left_on="id", right_on="key", how="outer")
        self.assertEqual((len(held_out), model.results()["answers"]["rekt"]), (len(latest), len(latest)))
        self.assertEqual(list(held_out["student_x"]), cohort.mask_ids(held_out["student_y"], "public"))
        self.assertEqual(list(held_out["right"]), list(held_out["correct"]))

        groups = model.student_groups().set_index("value")
        self.assertEqual(groups["students"].to_dict(), {"north": 30, "south": 30, "": 5})
        self.assertEqual(groups["answers"].sum(), len(latest))
        self.assertTrue(groups["auc_low"]["north"] <= groups["auc"]["north"] <= groups["auc_high"]["north"])
        self.assertTrue(groups["pooled"][""] and pd.isna(groups["auc"][""]))
        self.assertEqual(len(model.predict(answers.drop(columns="school"))), 65)

    def test_groups_must_be_requested(self) -> None:
        answers = daily_answers(30)
        with self.assertRaisesRegex(TypeError, "groups is a string"):
            cohort.train(answers, groups="school")
        model = cohort.train(answers, "ungrouped", split={"by": "time", "test": 0.2}, settings=QUICK, progress=False)
        self.assertEqual(len(model.predictions()), len(answers) // 5)
        with self.assertRaisesRegex(cohort.JobFailed, "no metrics by group"):
            model.student_groups()
