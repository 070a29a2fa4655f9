"""mask_ids and "cohort student mask", compared with each other and with an import."""

import os
import subprocess
import tempfile
import unicodedata
import unittest
import warnings
from importlib import import_module
from pathlib import Path
from unittest import mock

import pandas as pd
import polars as pl

import cohort
from cohort.advice import restate_for_train
from cohort.local import find_binary, start_cluster

AWKWARD = [
    "ada", " ada\t", "Ada", "a  b", "a\u00a0b", "a \u200b b", "\ufeffbom", "soft\u00adhyphen", "\u202eright", "x\x1f",
    "Zo\u00eb", "Zoe\u0308", "\u212b", "\u1112\u1161\u11ab", "\uff11\uff12", "a\u200cb", "a\u200db",
    "\u0645\u06cc\u200c\u0631", "\u0645\u200c", "\u0645\u064e\u200c\u200d\u0631", "\U0001f469\u200d\U0001f4bb",
    "12", "12.0", "12.00", " 12.0 ", "12.", "12.5", "012", "012.0", "-12.0", "+12.0", "0.0", "-0.0", "1e+05", "100000",
    "1.2345678E7", "1e5", "1.5e+00", "9007199254740993", "-x", "=1+1", 'a,"b"', "na",
]  # fmt: skip


def run_command(*args: str, lines: list[str] | None = None) -> list[str]:
    command = [find_binary(), "student", "mask", "--quiet", *args]
    done = subprocess.run(command, input="\n".join(lines or []).encode(), stdout=subprocess.PIPE, check=True)
    return done.stdout.decode().splitlines()


class MaskTest(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def test_ids_are_masked_as_in_an_import(self) -> None:
        (self.folder / "key").write_text(" s\u00e9cret\n", encoding="utf-8")
        key = f"file:{self.folder}/key"
        rows = [(who, "s", (k + n) % 2, 10 * k + n) for k, who in enumerate(AWKWARD) for n in range(4)]
        log = pd.DataFrame(rows, columns=["student", "skill", "correct", "time"]).assign(id=lambda d: d["time"])
        log.to_csv(self.folder / "log.csv", index=False)
        _, client = start_cluster(keep=False, data_dir="")
        # Each student is tested in one fold, so the predictions show every masked ID beside its answers' IDs.
        job = {
            "name": "masks", "kind": "pipeline", "mask": {"key": key}, "cross_validate": {"folds": 2},
            "data": {"events": str(self.folder / "log.csv"), "columns": {name: name for name in log.columns}},
            "model": {"embed": 8, "hidden": 8}, "train": {"epochs": 1}, "split": {"test": 0.3, "valid": 0.3},
        }  # fmt: skip
        held_out = client.predictions(client.run(job, progress=False)["id"])
        imported = {int(n) // 10: masked for n, masked in zip(held_out["id"], held_out["student"], strict=True)}
        want = [imported.get(k) for k in range(len(AWKWARD))]

        self.assertEqual(cohort.mask_ids(AWKWARD, key), want)
        self.assertEqual(run_command("--key", key, "--", *AWKWARD), want)
        self.assertEqual(run_command("--key", key, lines=AWKWARD), want)
        self.assertEqual(run_command("--key", key, "--file", str(self.folder / "log.csv"), "-o", "text")[::4], want)

    def test_every_character_is_normalized_as_in_go(self) -> None:
        # Every Python has Unicode 3.2. Newer characters are compared only if they have no decomposition.
        characters = [chr(c) for c in (*range(0x20, 0xD800), *range(0xF900, 0x20000), *range(0xE0000, 0xE0200))]
        old = [c for c in characters if unicodedata.ucd_3_2_0.category(c) != "Cn" or not unicodedata.decomposition(c)]
        ids = [f"{c}\u200d a{c}\u200c\u0628" for c in old]
        masked = zip(ids, cohort.mask_ids(ids, "public"), run_command(lines=ids), strict=True)
        self.assertEqual([ascii(text) for text, got, want in masked if got != want], [])

    def test_columns_of_all_libraries_give_the_same_result(self) -> None:
        want = [cohort.mask_ids(["12"], "public")[0], None]
        for ids in (
            [12, None], [12.0, float("nan")], [b"12", " "], pd.Series([12, None]), pd.Series([12, None], dtype="Int64"),
            pl.Series([12, None]), import_module("pyarrow").chunked_array([[12], [None]]),
        ):  # fmt: skip
            self.assertEqual(cohort.mask_ids(ids, "public"), want, ids)

    def test_ids_that_have_lost_digits_are_rejected(self) -> None:
        for bad in ("1.23E+15", "1E+05", 2.0**60, "12345678901234567.0"):
            with self.assertRaisesRegex(ValueError, r"ids\[1\]"):
                cohort.mask_ids(["ada", bad], "public")
        for wrong in ("ada", pd.DataFrame({"id": ["ada"]})):
            with self.assertRaises(TypeError):
                cohort.mask_ids(wrong)

    def test_key_defaults_to_the_variable(self) -> None:
        public = run_command("--key", "public", "ada")
        with mock.patch.dict(os.environ, {"MASK_KEY": "secret"}), warnings.catch_warnings():
            warnings.simplefilter("error")
            self.assertEqual(cohort.mask_ids(["ada"]), cohort.mask_ids(["ada"], b"secret"))
            self.assertEqual(cohort.mask_ids(["ada"], "public"), public)
        with mock.patch.dict(os.environ, {"MASK_KEY": ""}), self.assertWarnsRegex(UserWarning, "MASK_KEY"):
            self.assertEqual(cohort.mask_ids(["ada"]), public)

    def test_advice_on_the_key_is_an_argument_of_train(self) -> None:
        self.assertEqual(restate_for_train('set "mask.key: public"', {}), "set settings={'mask': {'key': 'public'}}")

    def test_key_is_a_reference_or_bytes(self) -> None:
        with mock.patch.dict(os.environ, {"MASK_KEY": " secret"}):
            want = run_command("--key", "env:MASK_KEY", "ada")
            self.assertEqual(cohort.mask_ids(["ada"], "env:MASK_KEY"), want)
        self.assertEqual(cohort.mask_ids(["ada"], b" secret"), want)
        for key in ("hunter2", "env:COHORT_TEST_UNSET", "vault:a#b", "", b""):
            with self.assertRaises(ValueError) as raised:
                cohort.mask_ids(["ada"], key)
            self.assertNotIn("hunter2", str(raised.exception))
