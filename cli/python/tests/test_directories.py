"""Tests of the archives of local directories."""

import stat
import tempfile
import unittest
import zipfile
from pathlib import Path

from cohort.directories import pack_directory


class PackDirectoryTest(unittest.TestCase):
    def setUp(self) -> None:
        self.top = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.project = self.top / "project"
        (self.project / "logs").mkdir(parents=True)
        (self.project / "run.sh").touch(0o700)

    def executable_by_name(self, *, is_input: bool = True) -> dict[str, bool]:
        with pack_directory(self.project, is_input=is_input) as packed, zipfile.ZipFile(packed) as archive:
            return {
                entry.filename: not entry.is_dir() and bool(entry.external_attr >> 16 & stat.S_IXUSR)
                for entry in archive.infolist()
            }

    def test_an_input_keeps_linked_files_executables_and_empty_directories(self) -> None:
        (self.top / "terms").mkdir()
        (self.top / "terms" / "a.txt").touch()
        for name, target in {"file": "../terms/a.txt", "once": "../terms", "twice": "../terms", ".hidden": "x"}.items():
            (self.project / name).symlink_to(target)
        want = {"file": False, "logs/": False, "once/a.txt": False, "run.sh": True, "twice/a.txt": False}
        self.assertEqual(self.executable_by_name(), want)

    def test_an_event_log_has_only_plain_files(self) -> None:
        self.assertEqual(self.executable_by_name(is_input=False), {"run.sh": False})

    def test_a_link_that_cannot_be_followed_is_refused(self) -> None:
        link = self.project / "logs" / "link"
        for target, error in {"..": ValueError, "link": ValueError, "missing": FileNotFoundError}.items():
            link.symlink_to(target)
            with self.subTest(target), self.assertRaisesRegex(error, "logs/link: "):
                self.executable_by_name(is_input=target != "missing")
            link.unlink()

    def test_an_input_keeps_a_broken_link(self) -> None:
        (self.project / "link").symlink_to("missing")
        with pack_directory(self.project, is_input=True) as packed, zipfile.ZipFile(packed) as archive:
            entry = archive.getinfo("link")
        self.assertTrue(stat.S_ISLNK(entry.external_attr >> 16))
        self.assertEqual(entry.file_size, 0)
