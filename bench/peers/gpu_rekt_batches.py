"""Precomputes the index tensors of rekt's batches on a GPU. See rekt_batches.py for chains and buckets.

The CPU peer sums the gradient of an embedding row in one thread, which would leave a GPU idle. These batches serve
index_select instead, whose backward pass adds atomically. Atomic additions to one row are serialized, so unused indices
point to many different rows.
"""

from dataclasses import dataclass
from functools import lru_cache

import numpy as np
import torch
from torch import Tensor

from gpu_training import Workload
from rekt_batches import (
    COLUMNS,
    HIDDEN,
    ITEM,
    ITEM_GAPS,
    NOTHING,
    RIGHT,
    SKILL,
    SKILL_GAPS,
    UNKNOWN_ITEM,
    WINDOW,
    Costs,
    Ints,
    gap_rows,
    pad_chains,
)

# Estimates for cuDNN's persistent kernels with 32 units: 60 µs per call, 1.5 µs per time step and 5 ns per answer.
GPU_COSTS = Costs(call=12_000, step=300)

# The rows of Ts, Ti and Bo, padded for tensor cores.
BIAS_ROW = SKILL_GAPS + ITEM_GAPS
INDICATORS = 40


@dataclass
class Stream:
    """The input of one LSTM, and the way from its output to the questions."""

    buckets: list[tuple[int, int]]  # the time steps and chains of each bucket
    inputs: Tensor  # the answer in each row of the padded buckets
    states: Tensor  # the row of the padded buckets that each question reads
    has_state: Tensor  # a column with 0 for the questions that read no state


@dataclass
class Batch:
    """The input of one optimizer step."""

    items: Tensor  # the rows of Ei that the step updates
    answer_interactions: Tensor  # twice the skill, plus the outcome
    answer_items: Tensor  # indices into items
    question_skills: Tensor
    question_items: Tensor
    indicators: Tensor  # for each question, ones that select its rows of Ts, Ti and Bo
    streams: list[Stream]
    labels: Tensor


def _stream(keys: Ints, asked: Ints, may_read: Ints, device: torch.device) -> tuple[Stream, Ints]:
    """Return the stream whose chains are the answers with equal keys, and the gap row of each question."""
    buckets, rows, previous = pad_chains(keys, GPU_COSTS)
    total = sum(steps * chains for steps, chains in buckets)
    inputs = np.arange(total) % len(keys)  # padding follows a chain's answers, so its values do not matter
    used = np.flatnonzero(rows != NOTHING)
    inputs[rows[used]] = used
    read = previous[asked]
    has_state = (read != NOTHING) & (may_read == 1)
    states = np.where(has_state, rows[read], asked % max(total, 1))
    tensors = (torch.from_numpy(a).to(device) for a in (inputs, states, has_state[:, None].astype(np.float32)))
    return Stream(buckets, *tensors), gap_rows(asked, read)


def _batch(answers: Ints, skills: int, device: torch.device) -> Batch:
    def upload(values: Ints) -> Tensor:
        return torch.from_numpy(values).to(device)

    items = np.union1d([0], answers[:, ITEM])
    window = answers[:, WINDOW]
    skill = answers[:, SKILL]
    item = np.searchsorted(items, answers[:, ITEM])
    asked = 1 + np.flatnonzero(window[1:] == window[:-1])
    hidden = answers[asked, HIDDEN]

    student_stream, _ = _stream(window, asked, np.ones_like(asked), device)
    skill_stream, skill_gap = _stream(window * skills + skill, asked, np.ones_like(asked), device)
    item_stream, item_gap = _stream(window * len(items) + item, asked, 1 - hidden, device)
    item_gap = np.where(hidden, UNKNOWN_ITEM, item_gap)
    selected = np.column_stack([skill_gap, SKILL_GAPS + item_gap, np.full_like(asked, BIAS_ROW)])
    return Batch(
        items=upload(items),
        answer_interactions=upload(2 * skill + answers[:, RIGHT]),
        answer_items=upload(item),
        question_skills=upload(skill[asked]),
        question_items=upload(np.where(hidden, 0, item[asked])),
        indicators=torch.zeros(len(asked), INDICATORS, device=device).scatter_(1, upload(selected), 1),
        streams=[student_stream, skill_stream, item_stream],
        labels=upload(answers[asked, RIGHT]).float(),
    )


@lru_cache(maxsize=1)  # the modes share the batches
def load_batches(workload: Workload) -> list[Batch]:
    """Return the batches of a workload, on its device."""
    answers = np.fromfile(workload.directory / "answers.i32", dtype="<i4").reshape(-1, COLUMNS).astype(np.int64)
    starts = 1 + np.flatnonzero(np.diff(answers[:, WINDOW] // workload.settings["batch"]))
    return [_batch(rows, len(workload.weights["Es"]), workload.device) for rows in np.split(answers, starts)]
