"""Tests that a job file gives the same job and the same messages in the CLI and in Python."""

import io
import subprocess
import tempfile
import unittest
import warnings
from contextlib import redirect_stderr
from pathlib import Path
from typing import Any, NamedTuple

import yaml
from test_cluster import simulated

from cohort.local import find_binary, start_cluster


class Case(NamedTuple):
    name: str
    keys: dict[str, Any]
    events_name: str
    warning: str = ""  # part of a warning about the job file
    notice: str = ""  # the code of a notice


TRAINING = {"kind": "train", "model": {"kind": "rekt"}, "train": {"epochs": 1}}
LOOKUP = {"file": "topics.csv", "on": "problem_id", "take": ["topic"]}
CASES = [
    Case("no-items", {**TRAINING, "data": {"events": "no-items.csv"}}, "no-items.csv", "the model reads skills only"),
    Case("gaps", {**TRAINING, "data": {"events": "gaps.csv"}}, "gaps.csv", notice="left_out"),
    Case(
        "ignored-key", {"kind": "import", "data": {"events": "gaps.csv"}, "train": {"epochs": 2}}, "gaps.csv", "train"
    ),
    Case("one-student", {"kind": "import", "data": {"events": "pupil-4711.csv"}}, "events"),
    Case("id-in-name", {"kind": "import", "data": {"events": "ida.csv", "columns": {"student": "$file"}}}, "events"),
    Case(
        "lookup",
        {"kind": "import", "data": {"events": "logs/all.csv", "lookup": LOOKUP, "columns": {"skill": "topic"}}},
        "all.csv",
    ),
]


class SameAsCLITest(unittest.TestCase):
    def setUp(self) -> None:
        process, self.client = start_cluster(keep=False, data_dir="")
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        self.addCleanup(self.client.close)
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)
        (self.directory / "logs").mkdir()
        log = simulated(40)
        one_student = log[log["user_id"] == log["user_id"][0]]
        for name, frame in {
            "no-items.csv": log.drop(columns="problem_id"),
            "gaps.csv": log.assign(skill_id=log["skill_id"].mask(log.index % 3 == 0)),
            "pupil-4711.csv": one_student.assign(user_id=4711),
            "ida.csv": one_student.drop(columns="user_id"),
            "logs/all.csv": log,
            "logs/topics.csv": log[["problem_id"]].drop_duplicates().assign(topic="sums"),
        }.items():
            frame.to_csv(self.directory / name, index=False)

    def run_in_cli(self, path: Path) -> tuple[Any, str]:
        """Return the finished job, and the messages."""
        address = self.client._transport.addresses[0]
        command = [find_binary(), "job", "run", str(path), "--addr", address]
        done = subprocess.run(command, capture_output=True, text=True, check=False)
        self.assertEqual(done.returncode, 0, done.stderr)
        return self.client.job(path.stem), " ".join((done.stdout + done.stderr).split())

    def run_in_python(self, path: Path) -> tuple[Any, str]:
        """Return the finished job, and the messages."""
        with warnings.catch_warnings(record=True) as caught, redirect_stderr(io.StringIO()) as printed:
            warnings.simplefilter("always")
            job = self.client.run(path, progress=False)
        return job, "\n".join([printed.getvalue(), *(str(warning.message) for warning in caught)])

    def test_job_files(self) -> None:
        for case in CASES:
            with self.subTest(case.name):
                path = self.directory / f"{case.name}.yaml"
                path.write_text(yaml.safe_dump({"name": case.name, **case.keys}))
                got, python_says = self.run_in_python(path)
                want, cli_says = self.run_in_cli(path)
                self.assertNotEqual(got["id"], want["id"])
                self.assertEqual(self.settings_of(got), self.settings_of(want))
                self.assertEqual(yaml.safe_load(got["spec"])["data"]["events_name"], case.events_name)
                self.assertEqual(got["result"]["dataset"], want["result"]["dataset"])
                self.assertIn(case.warning, python_says)
                self.assertIn(case.warning, cli_says)
                notices = got.get("notices", [])
                self.assertEqual(notices, want.get("notices", []))
                if case.notice:
                    self.assertIn(case.notice, [notice["code"] for notice in notices])
                for notice in notices:
                    self.assertEqual(python_says.count(notice["text"]), 1, python_says)
                    for part in notice["text"].split("; "):  # the CLI prints each warning on a line of its own
                        self.assertIn(part, cli_says)

    def test_a_link_out_of_an_input_is_named_before_each_upload(self) -> None:
        source = self.directory / "src"
        source.mkdir()
        (source / "data").symlink_to("../logs")
        command = {"command": ["true"], "inputs": [{"name": "src", "from": str(source)}]}
        job = {"name": "linked", "kind": "graph", "stages": [{"name": "fit", "kind": "exec", "exec": command}]}
        with warnings.catch_warnings(record=True) as caught:
            warnings.simplefilter("always")
            self.client.submit(job)
            self.client.submit(job, {"name": "again"})
        issued = [warning for warning in caught if "link" in str(warning.message)]
        self.assertEqual([warning.filename for warning in issued], [__file__])

        address = self.client._transport.addresses[0]
        run = [find_binary(), "job", "run", "--detach", "-", "--set", "name=cli", "--addr", address]
        done = subprocess.run(run, input=yaml.safe_dump(job), capture_output=True, text=True, check=False)
        self.assertIn(f"warning: {issued[0].message}\n", done.stderr)

    def settings_of(self, job: Any) -> object:
        """Return a job's file without defaults, because only the CLI writes them."""
        path = f"/v1/jobs/{job['id']}"
        return yaml.safe_load(
            self.client._transport.request("GET", path, query={"omit_defaults": "true"}).json()["spec"]
        )
