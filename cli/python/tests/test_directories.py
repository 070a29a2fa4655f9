"""Tests of the archives of local directories."""

import os
import stat
import sys
import tempfile
import unittest
import zipfile
from pathlib import Path

from cohort.directories import describe_outside_links, pack_directory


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

    def test_an_input_omits_bytecode_caches(self) -> None:
        before = self.executable_by_name()
        for directory in (self.project, self.project / "logs"):
            (directory / "__pycache__").mkdir()
            (directory / "__pycache__" / "net.pyc").touch()
        self.assertEqual(self.executable_by_name(), before)

    @unittest.skipUnless(sys.platform == "linux", "other systems refuse such a name")
    def test_a_name_keeps_bytes_that_are_not_utf8(self) -> None:
        (self.project / os.fsdecode(b"old-caf\xe9")).touch()
        (self.project / "new-café").touch()
        unmarked = b"old-caf\xe9".decode("cp437")  # zipfile reads a name in this encoding unless it is marked as UTF-8
        self.assertEqual(list(self.executable_by_name()), ["logs/", "new-café", unmarked, "run.sh"])

    def test_links_that_add_nothing_from_elsewhere_are_not_named(self) -> None:
        (self.top / "log.csv").touch()
        targets = {"inside": "run.sh", "broken": "../x", "device": os.devnull, ".hidden": "../log.csv"}
        for name, target in targets.items():
            (self.project / name).symlink_to(target)
        (self.top / "alias").symlink_to("project")
        self.assertEqual(describe_outside_links(self.top / "alias"), "")

    def test_outside_links_are_counted_and_the_first_three_are_named(self) -> None:
        data = self.top.resolve() / "project-data"
        data.mkdir()
        (data / "log.csv").touch()
        (data / "latest").symlink_to("log.csv")
        for name in ("a", "b", "logs/c", "z"):
            (self.project / name).symlink_to(data)
        want = f"follows 4 links out of the directory: a -> {data}, b -> {data}, logs/c -> {data}, ..."
        self.assertEndsWith(describe_outside_links(self.project), want)
