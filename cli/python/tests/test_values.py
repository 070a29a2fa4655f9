"""Tests that all methods read NumPy and pandas values as training does, and that clients can be pickled."""

import asyncio
import multiprocessing
import os
import pickle
import unittest
from datetime import UTC, date, datetime
from decimal import Decimal
from importlib import import_module
from typing import Any
from unittest import mock

import numpy as np
import pandas as pd
from test_cluster import simulated

import cohort
from cohort.values import as_bool, as_date_text, as_microseconds, as_name

pa = import_module("pyarrow")

MISSING: list[Any] = [None, float("nan"), np.float32("nan"), pd.NA, pd.NaT, np.datetime64("NaT"), pa.scalar(None)]


class ValuesTest(unittest.TestCase):
    def test_equal_numbers_are_one_name(self) -> None:
        for value in ("23", 23, 23.0, np.uint8(23), np.float32(23), np.str_("23"), Decimal("23.00"), pa.scalar(23)):
            self.assertEqual(as_name(value, "student"), "23", repr(value))

    def test_other_names_keep_their_form(self) -> None:
        for value, want in (("023", "023"), ("Nan", "Nan"), (np.float32(1.1), "1.1"), (2**60 + 1, str(2**60 + 1))):
            self.assertEqual(as_name(value, "student"), want)

    def test_a_missing_or_rounded_id_is_refused(self) -> None:
        for value in (*MISSING, "", " ", float(2**60)):
            with self.subTest(value=value), self.assertRaisesRegex(ValueError, "student is (missing|invalid)"):
                as_name(value, "student")

    def test_outcomes(self) -> None:
        for right, wrong in ((1, 0), (1.0, 0.0), (np.True_, np.False_), ("1", "0"), ("Yes", "FALSCH")):
            self.assertEqual((as_bool(right, "correct"), as_bool(wrong, "correct")), (True, False))
        for value in (0.5, 2, "perhaps"):
            with self.subTest(value=value), self.assertRaises(ValueError):
                as_bool(value, "correct")

    def test_equal_times_are_one_moment(self) -> None:
        want = int(datetime(2025, 7, 1, tzinfo=UTC).timestamp()) * 10**6
        local = pd.Timestamp("2025-07-01 02:00", tz="Europe/Berlin")
        for value in (local, str(local), date(2025, 7, 1), np.datetime64("2025-07-01", "ns"), "2025-07-01T00:00:00Z"):
            self.assertEqual(as_microseconds(value), want, repr(value))
        self.assertEqual(as_date_text(np.datetime64("2025-07-01")), "2025-07-01")


class TrainedModelTest(unittest.TestCase):
    model: cohort.Model
    answers: pd.DataFrame

    @classmethod
    def setUpClass(cls) -> None:
        cls.answers = simulated(40)
        settings = {"train": {"epochs": np.int64(1)}}
        cls.model = cohort.train(cls.answers, "values", course="values", settings=settings, progress=False)

    def test_rows_of_nullable_columns_are_recorded(self) -> None:
        client = self.model.client
        times = pd.to_datetime(pd.Series(["2025-03-01 09:00+01:00", ""]))
        columns = {"id": [0, 8], "skill": [1.0, 2.0], "correct": [1, 0], "item": [5, None], "options": [None, 4]}
        rows = pd.DataFrame(columns).assign(time=times, first_try=[np.nan, 1])
        student: Any = np.float64(9001)
        client.answers(student, rows.to_dict("records"), model="values")
        client.answers("9001", rows.convert_dtypes().to_dict("records"), model="values")
        history = client.student("9001", model="values")["history"]
        got = [(a["id"], a["skill"], a.get("item"), a["correct"]) for a in history]
        self.assertEqual(got, [("8", "2", None, False), ("0", "1", "5", True)])
        self.assertEqual(history[1]["time_us"], times[0].value // 1000)

        numbers: Any = np.array([1.0, 2.0])
        after: Any = {numbers[1]: numbers[:1]}
        [state] = client.students(np.array([student]).tolist(), skills=numbers, model="values")
        self.assertEqual(list(state["p"]), ["1", "2"])
        choice: Any = client.next_question(student, numbers, after=after, model="values")
        self.assertEqual(choice["next"]["skill"], "1")
        self.assertEqual(list(self.model.predict(self.answers, numbers).columns), ["1", "2"])

    def test_no_method_accepts_a_missing_student(self) -> None:
        client = self.model.client
        calls: list[Any] = [
            lambda s: client.answer(s, "1", True),
            lambda s: client.correct_attempt(s, {"id": "a", "skill": "1", "correct": True}),
            lambda s: client.students(["ada", s]),
            lambda s: client.next_question(s, ["1"]),
            client.student,
        ]
        for call in calls:
            for student in MISSING:
                with self.assertRaisesRegex(ValueError, "is missing"):
                    call(student)

    def test_predict_needs_the_columns_of_training(self) -> None:
        for field, column in (("time", "order_id"), ("item", "problem_id")):
            lacking = self.answers.drop(columns=column)
            with self.assertRaisesRegex(ValueError, f"lacks the {field} column '{column}'"):
                self.model.predict(lacking)
            want = self.model.predict(self.answers, without=[field])
            pd.testing.assert_frame_equal(self.model.predict(lacking, without=[field]), want)

    def test_a_pool_of_processes_predicts(self) -> None:
        want = self.model.predict(self.answers)  # leaves an idle connection
        for method in ("fork", "spawn"):
            with self.subTest(method), multiprocessing.get_context(method).Pool(1) as pool:
                [got] = pool.map(self.model.predict, [self.answers])
                pd.testing.assert_frame_equal(got, want)

    def test_an_async_client_is_pickled(self) -> None:
        copy = pickle.loads(pickle.dumps(cohort.AsyncClient(self.model.client)))
        self.addCleanup(copy.close)
        self.assertEqual(asyncio.run(copy.job(self.model.job))["id"], self.model.job)


class PickledTokenTest(unittest.TestCase):
    def test_only_a_token_argument_is_pickled(self) -> None:
        with mock.patch.dict(os.environ, COHORT_TOKEN="from-the-environment"):
            pickled = pickle.dumps(cohort.Client("127.0.0.1:1"))
            self.assertNotIn(b"from-the-environment", pickled)
            self.assertEqual(pickle.loads(pickled)._transport._token, "from-the-environment")
            given = pickle.dumps(cohort.Client("127.0.0.1:1", token="given"))
            self.assertEqual(pickle.loads(given)._transport._token, "given")
