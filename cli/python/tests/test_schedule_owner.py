"""Tests that a colleague's edited copy does not replace a schedule."""

import hashlib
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

    def test_a_researchers_refusal_names_arguments_that_work(self) -> None:
        token = {"name": "ben", "role": "researcher", "hash": hashlib.sha256(b"secret").hexdigest()}
        self.client._transport.request("POST", "/v1/tokens", token)
        job = {"name": "weekly", "kind": "graph", "schedule": "@yearly", "stages": [{"name": "one", "kind": "noop"}]}
        ben = cohort.Client(self.client._transport._arguments[0], token="secret")
        self.addCleanup(ben.close)
        with self.assertRaises(cohort.Denied) as refusal:
            ben.submit(job)
        self.assertIn('pass settings={"name": "NEW", "schedule": None}', str(refusal.exception))

        done = ben.run(job, {"name": "NEW", "schedule": None}, progress=False)
        self.assertTrue(done["register_only"])
