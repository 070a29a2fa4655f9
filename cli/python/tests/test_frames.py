"""Tests the conversion of DataFrames to requests and from responses."""

import unittest

import pandas as pd

from cohort.frames import check_frame, pack_frame, read_predictions, split_by_student

COLUMNS = {"student": "who", "skill": "what", "correct": "right", "time": "when"}


class FramesTest(unittest.TestCase):
    def test_predictions_have_the_original_names(self) -> None:
        rows = "".join(f"s,,{skill},,0.5,1,\n" for skill in ("'=1+1", "''-5", "-5", "'tis"))
        frame = read_predictions(f"student,item,skill,time,p,right,fold\n{rows}".encode())
        self.assertEqual(list(frame["skill"]), ["=1+1", "'-5", "-5", "'tis"])
        self.assertTrue(frame["item"].isna().all())

    def test_answer_ids_remain_text(self) -> None:
        frame = read_predictions(b"student,item,skill,time,p,right,fold,id\ns,,k,,0.5,1,,007\ns,,k,,0.5,1,,'-x\n")
        self.assertEqual(list(frame["id"]), ["007", "-x"])

    def test_answers_are_sent_in_the_order_of_their_times(self) -> None:
        frame = pd.DataFrame(
            {
                "who": ["b", "a", "b", None],
                "what": [1, 2, 3, 4],
                "right": [1, 0, 1, 1],
                "when": ["2026-01-03", "2026-01-02", "2026-01-01", "2026-01-01"],
            }
        )
        self.assertEqual(
            list(split_by_student(frame, COLUMNS)),
            [
                (
                    ["b", "a"],
                    {
                        "columns": ["student", "skill", "correct", "time"],
                        "data": [["b", 3, 1, "2026-01-01"], ["a", 2, 0, "2026-01-02"], ["b", 1, 1, "2026-01-03"]],
                    },
                )
            ],
        )

    def test_forms_of_one_id_are_one_student(self) -> None:
        frame = pd.DataFrame({"who": [5, "5", "5.0", "05"], "what": 1, "right": 1, "when": 0})
        [(students, sent)] = split_by_student(frame, COLUMNS)
        self.assertEqual(students, [5, "05"])
        self.assertEqual([row[0] for row in sent["data"]], [5, 5, 5, "05"])

    def test_no_request_has_half_a_student(self) -> None:
        frame = pd.DataFrame({"who": [k % 12_000 for k in range(30_000)], "what": 1, "right": 1, "when": 0})
        students: list[int] = []
        for some, sent in split_by_student(frame, COLUMNS):
            self.assertLessEqual(len(some), 5_000)
            self.assertEqual({row[0] for row in sent["data"]}, set(some))
            students += some
        self.assertEqual(students, list(range(12_000)))

    def test_times_are_sent_as_training_reads_them(self) -> None:
        for when, want in [
            (["02/01/26", "01/01/26"], ["02/01/26", "01/01/26"]),
            ([1767225600001, 1767225600000], [1767225600000, 1767225600001]),
            (pd.to_datetime(pd.Series(["2026-01-02 10:00+01:00", None])), ["2026-01-02 10:00:00+01:00", None]),
        ]:
            frame = pd.DataFrame({"who": "a", "what": 1, "right": 1, "when": when})
            [(_, sent)] = split_by_student(frame, COLUMNS)
            self.assertEqual([row[-1] for row in sent["data"]], want)

    def test_equal_frames_give_equal_bytes(self) -> None:
        self.assertEqual(*(pack_frame(pd.DataFrame({"a": [1, 2]})).read() for _ in range(2)))

    def test_what_is_no_data_frame_is_named(self) -> None:
        with self.assertRaisesRegex(TypeError, "data is a list"):
            check_frame([1])  # type: ignore[arg-type]
        with self.assertRaisesRegex(ValueError, "no rows"):
            check_frame(pd.DataFrame({"a": []}))
