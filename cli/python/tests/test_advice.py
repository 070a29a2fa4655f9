"""Tests the advice that Client.train adds to errors."""

import unittest

from cohort.advice import restate_for_train


class AdviceTest(unittest.TestCase):
    def test_advised_settings_keep_the_given_settings(self) -> None:
        given = {"data": {"columns": {"correct": {"threshold": 0.5}}}}
        self.assertEqual(
            restate_for_train('set "data.columns.correct.column: score + of".', given),
            "set settings={'data': {'columns': {'correct': {'threshold': 0.5, 'column': 'score + of'}}}}.",
        )
