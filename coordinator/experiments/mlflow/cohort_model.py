"""A model of cohort as MLflow's python_function. It needs numpy, onnxruntime and pandas, and no cluster."""

import json
import warnings

import numpy as np
import onnxruntime
import pandas as pd

# Unix microseconds from 1990 to 2100. Other numbers in a time column only give an order.
CLOCK = (631_152_000 * 10**6, 4_102_444_800 * 10**6)
MAX_ELAPSED = 2**31 - 1  # milliseconds; longer response times are unknown


class Model:
    """Predicts P(correct) of each skill after the answers of each student."""

    def __init__(self, path):
        self.session = onnxruntime.InferenceSession(path)
        about = self.session.get_modelmeta().custom_metadata_map
        self.skills = json.loads(about["skills"])
        self.window = None if "carries_states" in about else int(about["window"])
        self.numbers = {name: k for k, name in enumerate(self.skills)}
        self.reads_names = any(i.name == "correct" for i in self.session.get_inputs() + self.session.get_overridable_initializers())

    def predict(self, answers, params=None):
        """Takes a frame with a row for each answer: student, skill, correct, and optionally item, time, elapsed, order and together.

        params may have at, the date of the next question, and zone, the time zone of at and of times without an offset.
        The rules are those of /invocations.

        Returns a frame with a row for each student, in the order in which they first appear, and a column for each skill.
        """
        answers = pd.DataFrame(answers)
        zone = (params or {}).get("zone") or "UTC"
        at = read_at((params or {}).get("at"), zone)
        for column in ("student", "skill", "correct"):
            if column not in answers:
                raise ValueError(f"the column {column} is missing; there are {list(answers.columns)}")
            if answers[column].isna().any():
                raise ValueError(f"the column {column} is empty in row {answers[column].isna().idxmax()}")
        wrong = ~answers["correct"].isin([0, 1])
        if wrong.any():
            raise ValueError(f"correct is neither 1 nor 0 in row {wrong.idxmax()}")
        students, ignored = {}, {}
        for student, rows in with_times(answers, zone).groupby("student", sort=False, observed=True):
            rows, asked, problem = in_order(rows, at)
            students[student] = self.after_names(rows, asked) if self.reads_names else self.after_numbers(rows)
            if problem:
                ignored[problem] = ignored.get(problem, 0) + 1
        for problem, count in ignored.items():
            warnings.warn(f"{count} of {len(students)} students: {problem}", stacklevel=2)
        return pd.DataFrame(list(students.values()), index=pd.Index(students, name="student"), columns=self.skills)

    def after_names(self, rows, at):
        """Asks a model of kind rekt, in pieces: a call takes longer with the square of its length."""
        kept, state = ["state_names", "state_marks", "state_cells"], {}
        for _, piece in rows.groupby((rows["moment"] - 1) // 1000):  # answers that were given together stay in one piece
            inputs = {"skill": names(piece["skill"]), "correct": piece["correct"].to_numpy("int64")}
            inputs["together"] = piece["moment"].to_numpy("int64")
            if "item" in piece:
                inputs["item"] = names(piece["item"])
            if "time" in piece:
                inputs["time_us"] = piece["time"].where(piece["time"].between(*CLOCK), 0).to_numpy("int64")
                inputs["elapsed_ms"] = piece["elapsed"].to_numpy("int64")
            if at is not None:
                inputs |= {"ask_time_us": np.array(at, "int64"), "planned": np.array(True)}
            _, p, *after = self.session.run(None, state | inputs)
            state = dict(zip(kept, after))
        return p

    def after_numbers(self, rows):
        """Asks a model of kind dkt, which ignores unknown skills. The result is NaN if all skills are unknown."""
        if self.window:  # the version resets its state after each window
            rows = rows.iloc[(len(rows) - 1) // self.window * self.window :]
        pairs = zip(names(rows["skill"]), rows["correct"].to_numpy("int64"))
        codes = [self.numbers[skill] + len(self.skills) * right for skill, right in pairs if skill in self.numbers]
        if not codes:
            return np.full(len(self.skills), np.nan, "float32")
        return self.session.run(None, {"interactions": np.array([codes], "int64"), "lengths": np.array([len(codes)], "int64")})[0][0]


def read_at(text, zone):
    """Returns the parameter at in Unix microseconds, or None. Today's date means now."""
    try:
        now = pd.Timestamp.now("UTC").floor("s").tz_convert(zone)
    except (KeyError, ValueError) as e:
        raise ValueError(f"zone is {zone!r}: want a time zone such as Europe/Berlin") from e
    if not text:
        return None
    at = read_dates(pd.Series([now.isoformat() if text == now.strftime("%Y-%m-%d") else str(text)]), zone)[0]
    if pd.isna(at):
        raise ValueError(f"at is {text!r}: want a date such as 2027-06-14, or a time such as 2027-06-14T08:00:00+02:00")
    return int(at)


def with_times(answers, zone):
    """Returns the columns that the model reads. time is in Unix microseconds, and NA where it is unreadable."""
    answers = answers.reset_index(drop=True)
    first = lambda *columns: next((answers[c] for c in columns if c in answers), None)  # noqa: E731
    read, time = answers.filter(["student", "skill", "correct", "item", "together"]), first("time", "time_us", "timestamp")
    if time is None:
        return read
    elapsed = read_numbers(first("elapsed", "elapsed_ms"), "elapsed", read.index)
    elapsed = elapsed.where(elapsed.between(0, MAX_ELAPSED), 0)
    return read.assign(time=read_times(time, zone), elapsed=elapsed, order=read_numbers(first("order"), "order", read.index))


def read_numbers(column, name, index):
    """Returns an optional column as numbers, with 0 for missing values. Durations become milliseconds."""
    if column is None:
        return pd.Series(0, index)
    if column.dtype.kind == "m":
        column = column / pd.Timedelta(milliseconds=1)
    numbers = pd.to_numeric(column, errors="coerce")
    if (numbers.isna() & column.notna() & (column != "")).any():
        warnings.warn(f"values in the column {name} are ignored, because they are not numbers", stacklevel=4)
    return numbers.fillna(0)


def read_times(column, zone):
    """Returns Unix microseconds. It reads datetimes, ISO 8601, and numbers as dataplane/table/time.go does."""
    text = pd.Series(names(column)).str.strip()
    numbers = pd.to_numeric(text, errors="coerce").astype("float64")
    numbers = numbers.where(np.isfinite(numbers))
    dates = read_dates(text.where(numbers.isna(), ""), zone)
    given = numbers.dropna()
    if given.empty:
        return dates
    for length, layout in ((8, "%Y%m%d"), (14, "%Y%m%d%H%M%S")):
        if (text[given.index].str.len() == length).all():
            compact = pd.to_datetime(text, format=layout, errors="coerce")
            if compact[given.index].dt.year.between(1990, 2099).all():
                return read_dates(pd.Series(names(compact)), "UTC")
    if given.between(32874, 73051).all() and (given % 1 != 0).any():  # days of a spreadsheet
        return ((numbers - 25569) * 86_400_000).round().astype("Int64") * 1000
    times = (numbers * 1e6).where(dates.isna().all() & (numbers.abs() < 9e12))
    for factor in (1e-3, 1, 1e3, 1e6):
        times = times.mask((numbers * factor).between(*CLOCK), numbers * factor)
    return times.round().astype("Int64").fillna(dates)


def read_dates(text, zone):
    """Returns ISO 8601 dates and times as Unix microseconds."""
    text = text.where(text.str.match(r"\d{4}-\d\d-\d\d"), "")
    times = pd.to_datetime(text, format="ISO8601", utc=True, errors="coerce")
    local = ~text.str.contains(r":.*[Z+-]")
    if zone != "UTC":
        clocks = times.dt.tz_localize(None).where(local)
        in_zone = clocks.dt.tz_localize(zone, ambiguous=np.zeros(len(text), bool), nonexistent=pd.Timedelta(hours=1))
        times = times.mask(local, in_zone.dt.tz_convert("UTC"))
    microseconds = times.dt.tz_localize(None).to_numpy("datetime64[us]").view("int64")
    return pd.Series(microseconds, dtype="Int64").mask(times.isna())


def in_order(rows, at):
    """Returns a student's rows in the order of their times, the time of the next question or None, and a warning or None."""
    if "time" in rows and rows["time"].isna().any():
        problem = "the column time is ignored and the rows are read in the given order, because a time is empty or unreadable: "
        return with_moments(rows.drop(columns="time")), None, problem + "use datetimes, Unix times, or ISO 8601 such as 2026-01-31T14:05:00Z"
    last = 0
    if "time" in rows:
        rows = rows.sort_values(["time", "order"], kind="stable")
        last = int(rows["time"].iloc[-1])
    rows = with_moments(rows)
    if not CLOCK[0] <= last < CLOCK[1]:
        problem = None if at is None else "at is ignored, because the answers have no dates: add them in the column time"
        return rows.drop(columns="time", errors="ignore"), None, problem
    if at is not None and at // 10**6 < last // 10**6:
        return rows, last, "at is before the last answer, so the time of that answer is used: leave out the answers after at"
    return rows, None if at is None else max(at, last), None


def with_moments(rows: pd.DataFrame) -> pd.DataFrame:
    """Adds the column moment: the position, from 1, of the first answer that was given together with each answer.

    As in dataplane.Moment, consecutive answers are compared by the column together, or by their times if either has no value there.
    """
    joins = np.zeros(len(rows), bool)
    if "time" in rows:
        times = rows["time"].to_numpy("int64")
        joins[1:] = times[1:] == times[:-1]
    if "together" in rows:
        pages = names(rows["together"])
        both_named = (pages[1:] != "") & (pages[:-1] != "")
        joins[1:] = np.where(both_named, pages[1:] == pages[:-1], joins[1:])
    starts = np.where(joins, 0, np.arange(1, len(rows) + 1))
    return rows.assign(moment=np.maximum.accumulate(starts))


def names(column):
    """Returns a column as texts. pandas has whole numbers as 12.0 in a column with empty cells."""
    whole = lambda v: isinstance(v, (float, np.floating)) and v.is_integer()  # noqa: E731
    return np.array(["" if pd.isna(v) else str(int(v) if whole(v) else v) for v in column], object)


def _load_pyfunc(path):
    return Model(path)
