"""Tests the preparation of job files for submission."""

import tempfile
import unittest
from pathlib import Path
from typing import BinaryIO

import yaml

from cohort.jobfile import has_schedule, resolve_files


class JobFileTest(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.folder = Path(folder.name)
        self.uploaded: list[bytes] = []

    def upload(self, file: BinaryIO, _warning: str) -> str:
        self.uploaded.append(file.read())
        return f"{len(self.uploaded):064}"

    def test_none_removes_a_key_and_creates_no_section(self) -> None:
        job = {"name": "n", "deploy": {"replicas": 2}, "train": {"epochs": 3, "seed": 1}, "schedule": "@daily"}
        settings = {"deploy": None, "train": {"epochs": None}, "tune": {"trials": None}, "schedule": {"zone": None}}
        got = yaml.safe_load(resolve_files(job, settings, self.upload).text)
        self.assertEqual(got, {"name": "n", "train": {"seed": 1}, "schedule": "@daily"})

    def test_settings_change_only_the_named_stage(self) -> None:
        job = self.folder / "job.yaml"
        job.write_text("stages:\n- {name: a, timeout: 1h, exec: &e {command: [x], env: [A=1]}}\n- {name: b, exec: *e}")
        settings = {"stages": {"a": {"timeout": None, "exec": {"env": ["LR=0.1"]}}}}
        got = yaml.safe_load(resolve_files(job, settings, self.upload).text)["stages"]
        self.assertEqual(got[0], {"name": "a", "exec": {"command": ["x"], "env": ["LR=0.1"]}})
        self.assertEqual(got[1], {"name": "b", "exec": {"command": ["x"], "env": ["A=1"]}})

    def test_settings_must_name_a_listed_stage_and_a_key(self) -> None:
        job = {"stages": [{"name": "fit"}]}
        with self.assertRaisesRegex(ValueError, "unknown stage 'fti'.*fit"):
            resolve_files(job, {"stages": {"fti": {"timeout": "1h"}}}, self.upload)
        with self.assertRaisesRegex(ValueError, "stages.fit names no key"):
            resolve_files(job, {"stages": {"fit": None}}, self.upload)

    def test_files_are_uploaded_and_all_else_stays_as_it_is_written(self) -> None:
        (self.folder / "log.csv").write_text("a,b\n")
        (self.folder / "items.csv").write_text("c\n")
        job = self.folder / "job.yaml"
        job.write_text(
            "name: 012   # a comment\ndata:\n  events: log.csv\n  lookup: {file: items.csv, on: yes, take: [tags]}\n"
            "stages:\n- {name: a, exec: {inputs: [{name: x, from: a/out}, {name: y, from: log.csv}]}}\n"
        )
        text = resolve_files(job, {"train": {"epochs": 3}}, self.upload).text
        self.assertEqual(self.uploaded, [b"a,b\n", b"c\n", b"a,b\n"])
        self.assertIn("name: 012\n", text)
        self.assertIn("on: yes", text)
        data = yaml.load(text, Loader=yaml.BaseLoader)
        self.assertEqual(data["data"]["events"], "sha256:" + "1".zfill(64))
        self.assertEqual(data["data"]["events_name"], "log.csv")
        self.assertEqual(data["data"]["lookup"]["file_name"], "items.csv")
        self.assertEqual([i["from"][-5:] for i in data["stages"][0]["exec"]["inputs"]], ["a/out", "00003"])
        self.assertEqual(data["train"], {"epochs": "3"})

    def test_a_directory_is_unpacked_unless_its_name_is_an_archive(self) -> None:
        (self.folder / "net.py").write_text("x\n")
        sources = {"lib": self.folder, "lib.zip": self.folder, "net.py": self.folder / "net.py"}
        inputs = [{"name": name, "from": str(path)} for name, path in sources.items()]
        got = yaml.safe_load(resolve_files({"stages": [{"exec": {"inputs": inputs}}]}, {}, self.upload).text)
        self.assertEqual([i.get("directory") for i in got["stages"][0]["exec"]["inputs"]], [True, None, None])

    def test_a_file_that_is_missing_is_named_with_its_key(self) -> None:
        with self.assertRaisesRegex(FileNotFoundError, "split.file.*folds.csv"):
            resolve_files({"split": {"file": "folds.csv"}}, {}, self.upload)

    def test_equal_folders_give_equal_bytes(self) -> None:
        for name in ("a", "b"):
            (self.folder / name / "day").mkdir(parents=True)
            (self.folder / name / "day" / "1.csv").write_text("x\n")
            (self.folder / name / ".hidden").write_text(name)
            resolve_files({"data": {"events": str(self.folder / name)}}, {}, self.upload)
        self.assertEqual(*self.uploaded)

    def test_a_schedule_is_seen(self) -> None:
        self.assertTrue(has_schedule("schedule: '@daily'"))
        self.assertFalse(has_schedule("name: schedule"))
