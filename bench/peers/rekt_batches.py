"""Precomputes the index tensors of rekt's batches, so that the timed steps do only arithmetic.

A chain is the answers that one LSTM reads in order: those of a window, or those on one skill or item within a window.
Chains of similar length form a bucket, which is padded to a dense tensor. On the CPU, nn.LSTM runs dense tensors in
oneDNN, which makes a step more than twice as fast as with a PackedSequence.
"""

from dataclasses import dataclass

import numpy as np
import torch
from numpy.typing import NDArray

type Ints = NDArray[np.int64]

# The columns of answers.i32.
WINDOW, SKILL, ITEM, RIGHT, HIDDEN = range(5)
COLUMNS = 5

# The smallest gap of each of the rows 1 to 15 of Ts and Ti.
GAP_BOUNDS = np.array([1, 2, 3, 4, 5, 7, 9, 13, 17, 25, 33, 49, 65, 97, 129])
SKILL_GAPS = 16
ITEM_GAPS = 17
UNKNOWN_ITEM = 16

NOTHING = -1


@dataclass
class Costs:
    """The fixed costs of an LSTM call and of each of its time steps, in units of the cost of one padded answer."""

    call: int
    step: int


CPU_COSTS = Costs(call=200, step=8)


@dataclass
class Bags:
    """The arguments of embedding_bag: output row k is the sum of the input rows indices[offsets[k]:offsets[k + 1]]."""

    indices: torch.Tensor
    offsets: torch.Tensor


@dataclass
class RowSums:
    """A sparse matrix of ones, which sums rows of a tensor, and its transpose for the backward pass."""

    forward: Bags
    backward: Bags


@dataclass
class Stream:
    """The input of one LSTM, and the way from its output to the questions."""

    buckets: list[tuple[int, int]]  # the time steps and chains of each bucket
    inputs: RowSums  # from the table to the padded buckets
    states: RowSums  # from the padded buckets to the questions


@dataclass
class Batch:
    """The input of one optimizer step. The table is Es, A, Ts, Ti and the step's rows of Ei, concatenated."""

    items: torch.Tensor  # the rows of Ei that the step updates
    streams: list[Stream]
    questions: RowSums  # from the table to the embeddings of the questions
    gaps: RowSums  # from the table to the sums of Ts and Ti
    item_readers: torch.Tensor  # the few questions that read a state of the item stream
    labels: torch.Tensor


def _bags(outputs: Ints, inputs: Ints, count: int) -> Bags:
    order = np.argsort(outputs, kind="stable")
    offsets = np.searchsorted(outputs[order], np.arange(count + 1))
    return Bags(torch.from_numpy(inputs[order]).int(), torch.from_numpy(offsets).int())


def _row_sums(terms: Ints, input_rows: int) -> RowSums:
    """Return the matrix whose output row k sums the input rows terms[k], except those that are NOTHING."""
    outputs, columns = np.nonzero(terms != NOTHING)
    inputs = terms[outputs, columns]
    return RowSums(_bags(outputs, inputs, len(terms)), _bags(inputs, outputs, input_rows))


def _bucket_bounds(lengths: Ints, fixed: Costs) -> list[int]:
    """Return the ascending bucket lengths with the lowest cost of padding and calls, by dynamic programming."""
    distinct, counts = np.unique(lengths[lengths > 0], return_counts=True)
    shorter = np.concatenate([[0], np.cumsum(counts)])
    costs = np.zeros(len(distinct) + 1)
    bounds: list[list[int]] = [[]]
    for end, length in enumerate(distinct, start=1):
        chains = shorter[end] - shorter[:end]
        candidates = costs[:end] + fixed.call + length * (fixed.step + chains)
        start = int(candidates.argmin())
        costs[end] = candidates[start]
        bounds.append([*bounds[start], int(length)])
    return bounds[-1]


def pad_chains(keys: Ints, fixed: Costs = CPU_COSTS) -> tuple[list[tuple[int, int]], Ints, Ints]:
    """Arrange the answers with equal keys as chains in time-major buckets.

    Return the buckets, each answer's row in the concatenated buckets, and the previous answer of its chain. Nothing
    reads the last answer of a chain, so its row is NOTHING.
    """
    order = np.argsort(keys, kind="stable")
    _, starts, sizes = np.unique(keys[order], return_index=True, return_counts=True)
    chain = np.repeat(np.arange(len(sizes)), sizes)
    depth = np.arange(len(keys)) - starts[chain]
    lengths = sizes - 1

    buckets = []
    first_row = np.zeros_like(sizes)
    stride = np.zeros_like(sizes)
    total = 0
    lower = 0
    for upper in _bucket_bounds(lengths, fixed):
        members = np.flatnonzero((lengths > lower) & (lengths <= upper))
        first_row[members] = total + np.arange(len(members))
        stride[members] = len(members)
        buckets.append((upper, len(members)))
        total += upper * len(members)
        lower = upper

    rows = np.empty_like(keys)
    rows[order] = np.where(depth < lengths[chain], first_row[chain] + depth * stride[chain], NOTHING)
    previous = np.empty_like(keys)
    previous[order] = np.where(depth > 0, np.roll(order, 1), NOTHING)
    return buckets, rows, previous


def _stream(buckets: list[tuple[int, int]], rows: Ints, terms: Ints, read: Ints, table_rows: int) -> Stream:
    """Return a stream. terms has the table rows of each answer, and read has the answer that each question reads."""
    total = sum(steps * chains for steps, chains in buckets)
    padded = np.full((total, terms.shape[1]), NOTHING)
    used = rows != NOTHING
    padded[rows[used]] = terms[used]
    states = np.where(read == NOTHING, NOTHING, rows[read])
    return Stream(buckets, _row_sums(padded, table_rows), _row_sums(states[:, None], total))


def gap_rows(asked: Ints, read: Ints) -> Ints:
    """Return the row of Ts or Ti for the distance from each question to the answer that it reads."""
    gaps = np.where(read == NOTHING, 0, asked - read)
    return np.searchsorted(GAP_BOUNDS, gaps, side="right")


def _batch(answers: Ints, skills: int) -> Batch:
    items = np.union1d([0], answers[:, ITEM])
    a_start = skills
    ts_start = a_start + 2
    ti_start = ts_start + SKILL_GAPS
    ei_start = ti_start + ITEM_GAPS
    table_rows = ei_start + len(items)

    window = answers[:, WINDOW]
    skill = answers[:, SKILL]
    item = np.searchsorted(items, answers[:, ITEM])
    terms = np.column_stack([skill, ei_start + item, a_start + answers[:, RIGHT]])
    asked = 1 + np.flatnonzero(window[1:] == window[:-1])
    hidden = answers[asked, HIDDEN] == 1

    streams = []
    buckets, rows, previous = pad_chains(window)
    streams.append(_stream(buckets, rows, terms, previous[asked], table_rows))

    buckets, rows, previous = pad_chains(window * skills + skill)
    streams.append(_stream(buckets, rows, terms, previous[asked], table_rows))
    skill_gap = gap_rows(asked, previous[asked])

    buckets, rows, previous = pad_chains(window * len(items) + item)
    item_readers = np.flatnonzero((previous[asked] != NOTHING) & ~hidden)
    streams.append(_stream(buckets, rows, terms, previous[asked[item_readers]], table_rows))
    item_gap = np.where(hidden, UNKNOWN_ITEM, gap_rows(asked, previous[asked]))

    questions = np.column_stack([skill[asked], ei_start + np.where(hidden, 0, item[asked])])
    gaps = np.column_stack([ts_start + skill_gap, ti_start + item_gap])
    return Batch(
        items=torch.from_numpy(items),
        streams=streams,
        questions=_row_sums(questions, table_rows),
        gaps=_row_sums(gaps, table_rows),
        item_readers=torch.from_numpy(item_readers),
        labels=torch.from_numpy(answers[asked, RIGHT]).float(),
    )


def build_batches(answers: Ints, size: int, skills: int) -> list[Batch]:
    """Return the batches of an epoch, each with size windows.

    Every answer must have an item with an embedding. All answers except the first of a window are asked.
    """
    step = answers[:, WINDOW] // size
    starts = 1 + np.flatnonzero(np.diff(step))
    return [_batch(rows, skills) for rows in np.split(answers, starts)]
