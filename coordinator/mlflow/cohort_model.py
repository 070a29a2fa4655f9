"""A model of cohort as MLflow's python_function. It needs numpy, onnxruntime and pandas, and no cluster."""

import json

import numpy as np
import onnxruntime
import pandas as pd


class Model:
    """Predicts P(correct) of each skill after the answers of each student."""

    def __init__(self, path):
        self.session = onnxruntime.InferenceSession(path)
        about = self.session.get_modelmeta().custom_metadata_map
        self.skills = json.loads(about["skills"])
        self.window = int(about["window"])
        self.numbers = {name: k for k, name in enumerate(self.skills)}
        self.reads_names = any(i.name == "correct" for i in self.session.get_inputs() + self.session.get_overridable_initializers())

    def predict(self, answers, params=None):
        """Takes a frame with a row an answer, in their order: student, skill, correct, and item where known.

        Returns a frame with a row for each student, in the order in which they first appear, and a column for each skill.
        """
        answers = pd.DataFrame(answers)
        for column in ("student", "skill", "correct"):
            if column not in answers:
                raise ValueError(f"the column {column} is missing; there are {list(answers.columns)}")
            if answers[column].isna().any():
                raise ValueError(f"the column {column} is empty in row {answers[column].isna().idxmax()}")
        wrong = ~answers["correct"].isin([0, 1])
        if wrong.any():
            raise ValueError(f"correct is neither 1 nor 0 in row {wrong.idxmax()}")
        after = self.after_names if self.reads_names else self.after_numbers
        students = {student: after(rows) for student, rows in answers.groupby("student", sort=False, observed=True)}
        return pd.DataFrame(list(students.values()), index=pd.Index(students, name="student"), columns=self.skills)

    def after_names(self, rows):
        """Asks a model of kind rekt, in pieces: a call takes longer with the square of its length."""
        kept, state = ["state_names", "state_marks", "state_cells"], {}
        for first in range(0, len(rows), 1000):
            piece = rows.iloc[first : first + 1000]
            inputs = {"skill": names(piece["skill"]), "correct": piece["correct"].to_numpy("int64")}
            if "item" in piece:
                inputs["item"] = names(piece["item"])
            _, p, *after = self.session.run(None, state | inputs)
            state = dict(zip(kept, after))
        return p

    def after_numbers(self, rows):
        """Asks a model of kind dkt, which begins anew after each window and passes over unknown skills. NaN: all of them were."""
        rows = rows.iloc[(len(rows) - 1) // self.window * self.window :]
        pairs = zip(names(rows["skill"]), rows["correct"].to_numpy("int64"))
        codes = [self.numbers[skill] + len(self.skills) * right for skill, right in pairs if skill in self.numbers]
        if not codes:
            return np.full(len(self.skills), np.nan, "float32")
        return self.session.run(None, {"interactions": np.array([codes], "int64"), "lengths": np.array([len(codes)], "int64")})[0][0]


def names(column):
    """Returns a column as texts. pandas has whole numbers as 12.0 in a column with empty cells."""
    whole = lambda v: isinstance(v, (float, np.floating)) and v.is_integer()  # noqa: E731
    return np.array(["" if pd.isna(v) else str(int(v) if whole(v) else v) for v in column], object)


def _load_pyfunc(path):
    return Model(path)
