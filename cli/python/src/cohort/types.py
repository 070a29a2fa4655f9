"""The answers of the API that the client returns as they come. The API's own description has all fields."""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime
from typing import Any, TypedDict


class Attempt(TypedDict, total=False):
    """An answer that a student gave. Skill, or skills, and correct are needed."""

    id: str  # an answer that is sent again under its id counts once; without one it gets one
    skill: str
    skills: Sequence[str]
    correct: bool
    item: str  # the question
    time: datetime  # without one: now; a time without a zone is in UTC
    elapsed_ms: int
    together: str  # the page or quiz that it was sent with


class ServedModel(TypedDict):
    """The model that answered."""

    name: str
    version: int


class Advice(TypedDict):
    """The skill to practise next, and the probability of a right answer."""

    skill: str
    p: float


class Mastery(TypedDict, total=False):
    """What a student has shown of a skill."""

    p: float
    mastered: str
    lapsed: bool
    moved: list[dict[str, float]]


class Standing(TypedDict, total=False):
    """Where a student stands. Without a model that answers, why says why."""

    student: str
    answers: int
    accepted: int  # of the answers that were sent
    wrong_clock: list[str]
    unknown: list[str]  # skills of the sent answers that the model does not know
    model: ServedModel | None
    why: str
    p: dict[str, float]
    next: Advice
    mastery: dict[str, Mastery]
    at: str
    beyond_data: bool
    beyond_data_skills: list[str]
    history: list[dict[str, Any]]
    older: int


class Question(TypedDict, total=False):
    """A question that a student may be asked."""

    item: str
    skill: str
    p: float


class NextQuestion(TypedDict, total=False):
    """The question that a student should get next, or None, and why."""

    student: str
    model: ServedModel
    next: Question | None
    reason: str
    target: float
    considered: int
    recent: int
    blocked: list[dict[str, Any]]
    unknown: list[str]


class Stage(TypedDict, total=False):
    """A stage of a job."""

    name: str
    status: str
    reason: str
    cause: str


class Job(TypedDict, total=False):
    """A job with its stages and its result."""

    id: str
    name: str
    kind: str
    status: str  # pending, running, done, failed or stopped
    reason: str
    warning: str
    epoch: int
    epochs: int
    length_note: str  # why epochs can grow, if validation loss chooses the length
    loss: float
    valid_auc: float
    submitted_ms: int
    ended_ms: int
    stages: list[Stage]
    progress: list[dict[str, Any]] | None
    result: dict[str, Any]


class RegisteredModel(TypedDict):
    """A model of the registry. Its production version is 0 where there is none."""

    name: str
    versions: int
    production: int
    staging: int


class LiveReport(TypedDict, total=False):
    """How a version of a model has predicted the answers that came in."""

    model: ServedModel
    answers: int
    right: int
    auc: float
    calibration_error: float
    reported_auc: float
    days: list[dict[str, Any]]
    groups: dict[str, Any]
    mastered: dict[str, float]


class LiveItem(TypedDict, total=False):
    """How a question was answered since its model was deployed."""

    item: str
    answers: int
    right: int
    expected: float
    deviation: float
    correction: float
    new: bool
