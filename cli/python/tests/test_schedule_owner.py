"""Tests that a colleague's edited copy does not replace a schedule."""

import os
import unittest
from unittest import mock

import cohort
from cohort.local import start_cluster


class ScheduleOwnerTest(unittest.TestCase):
    def setUp(self) -> None:
        process, self.client = start_cluster(keep=False, data_dir="")
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        self.addCleanup(self.client.close)

    def submit_as(self, user: str, priority: int, *, once: bool = False, release: bool = False) -> None:
        job = {"name": "weekly", "kind": "graph", "priority": priority, "stages": [{"name": "one", "kind": "noop"}]}
        with mock.patch.dict(os.environ, LOGNAME=user):
            settings = {"schedule": None} if once else None
            self.client.run(job | {"schedule": "0 3 29 2 *"}, settings, progress=False, release=release)

    def owner(self) -> str:
        return str(self.client._transport.request("GET", "/v1/schedules/weekly").json()["owner"])

    def test_the_refusal_names_arguments_that_work(self) -> None:
        self.submit_as("zoë@school", 1)
        with self.assertRaises(cohort.Conflict) as refusal:
            self.submit_as("ben", 2)
        for text in ("priority: 2 instead of 1", 'pass settings={"schedule": None};', "pass release=True"):
            self.assertIn(text, str(refusal.exception))

        self.submit_as("ben", 2, once=True)
        self.assertEqual(self.owner(), "zoë@school")
        self.submit_as("ben", 2, release=True)
        self.assertEqual(self.owner(), "ben")
