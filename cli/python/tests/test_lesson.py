"""The lesson loop of the guide to the student API, with a real cluster."""

import re
import unittest
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any
from unittest import mock

import cohort
from cohort.transport import Answer, Transport
from cohort.types import Attempt

GUIDE = Path(__file__).parents[2] / "docs" / "students.md"
MODEL = "lessons"
SKILL = "solve_linear_equations_of_kind_{}"


class LessonTest(unittest.TestCase):
    client: cohort.Client

    @classmethod
    def setUpClass(cls) -> None:
        cls.client = cohort.start()
        job = {
            "name": MODEL, "kind": "pipeline", "course": MODEL, "source": {"kind": "attempts"},
            "model": {"kind": "rekt"}, "register": {"model": MODEL, "promote": True, "starter": True},
            "deploy": {"replicas": 1},
        }  # fmt: skip
        cls.client.run(job, progress=False)

    def setUp(self) -> None:
        """Send the test's requests to its own model, and note the size of each response."""
        self.sizes: list[int] = []
        self.asked: list[str] = []
        request = Transport.request

        def measure(transport: Transport, *args: Any, query: dict[str, object]) -> Answer:
            response = request(transport, *args, query={**query, "model": MODEL})
            self.sizes.append(len(response.body))
            return response

        self.enterContext(mock.patch.object(Transport, "request", measure))

    def finish_skills(self, student: str, count: int) -> None:
        """Record that a student has finished one skill a day, up to yesterday."""
        attempts: list[Attempt] = [
            {
                "id": f"{k}-{n}",
                "skill": SKILL.format(k),
                "correct": True,
                "time": datetime.now(UTC) + timedelta(days=-k, seconds=n),
            }
            for k in range(count, 0, -1)
            for n in range(3)
        ]
        self.client.answers(student, attempts, fields=[])

    def teach(self, student: str, lesson: str, after: dict[str, list[str]], known: str) -> str:
        """Run the guide's loop. The lesson's skills are letters, and only answers on the known skills are correct."""

        def ask(skill: str) -> dict[str, object]:
            self.asked.append(skill)
            self.assertLess(len(self.asked), 100, "the loop does not end")
            return {"id": f"q{len(self.asked)}", "item": f"q{len(self.asked)}", "correct": skill in known}

        names: dict[str, Any] = {}
        exec(re.findall(r"(?ms)^```python\n(.*?)^```", GUIDE.read_text())[0], names)
        return str(names["teach"](self.client, student, list(lesson), after, ask, lambda *_: None))

    def test_failed_reviews_do_not_hold_up_a_lesson_and_responses_are_small(self) -> None:
        self.finish_skills("ada", 240)
        oldest = SKILL.format(240)
        after = {"a": [oldest], "c": ["a"], oldest: ["skipped"]}
        self.assertEqual(self.teach("ada", "abc", after, known="abc"), "finished")
        self.assertIn(oldest, self.asked)
        self.assertLess(max(self.sizes), 2000)
        self.client.student("ada", progress=True)
        print(f"largest response of the loop: {max(self.sizes[:-1])} bytes; the whole state: {self.sizes[-1]} bytes")

    def test_skipped_prerequisite_is_taught_first(self) -> None:
        self.assertEqual(self.teach("bob", "b", {"b": ["a"]}, known="ab"), "finished")
        self.assertEqual(self.asked[:4], list("aaab"))

    def test_stuck_student_is_sent_for_help(self) -> None:
        self.assertEqual(self.teach("cy", "ab", {}, known="b"), "needs help")

    def test_cycle_is_reported_despite_reviews(self) -> None:
        self.finish_skills("dee", 90)
        with self.assertRaisesRegex(ValueError, "cycle"):
            self.teach("dee", "ab", {"a": ["b"], "b": ["a"]}, known="ab")
