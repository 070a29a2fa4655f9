"""The tuned GPU peer of dkt.

The batches hold sequences of similar length, and wait on the device in time-major order. Each batch shape has a CUDA
graph of the whole step, so no batch is padded beyond its longest sequence. The host reads nothing until the epoch ends.
In fp16 and bf16, a step casts one flat tensor of fp32 master weights, which already has cuDNN's layout.

The variant "persistent" pads the model with zeros to a multiple of 128 units, and runs at most 128 sequences per call.
PyTorch then selects cuDNN's persistent kernels in fp16. The additional units get no gradient, so the model is the same.
"""

from collections.abc import Sequence
from functools import partial

import numpy as np
import torch
from numpy.typing import NDArray
from torch import Tensor
from torch.nn import functional

from dkt import sequences
from gpu_training import DTYPES, Graphs, Layout, Mode, Parameter, Result, Step, Workload, apply_adam, round_up, run_lstm

Sequences = Sequence[NDArray[np.int32]]

# The planes of a batch. WEIGHT is 0 for padding, and sums to 1.
INPUT, ASKED, LABEL, WEIGHT = range(4)

TENSOR_CORE_MULTIPLE = 8
PERSISTENT_MULTIPLE = 128
PERSISTENT_SEQUENCES = 128
VALIDATION_SEQUENCES = 256

# In fp16, this scale keeps the gradients of single answers from underflowing, and allows mean gradients up to 8.
FP16_LOSS_SCALE = 8192.0


def _pad(tensor: Tensor, *shape: int) -> Tensor:
    padded = tensor.new_zeros(shape)
    padded[tuple(slice(size) for size in tensor.shape)] = tensor
    return padded


def _pack(batch: Sequences, interactions: int, device: torch.device) -> Tensor:
    """Return a batch as one tensor of planes, time steps and sequences, so that one copy loads it into a graph."""
    shape = (max(s.shape[1] for s in batch), round_up(len(batch), TENSOR_CORE_MULTIPLE))
    planes = np.zeros((4, *shape), dtype=np.float32)
    # Padding uses all embeddings, because atomic additions to a single row would be serialized in the backward pass.
    planes[INPUT] = np.arange(planes[INPUT].size).reshape(shape) % interactions
    weight = 1 / _count_answers(batch)
    for k, s in enumerate(batch):
        planes[:WEIGHT, : s.shape[1], k] = s
        planes[WEIGHT, : s.shape[1], k] = weight
    return torch.from_numpy(planes).to(device)


def _count_answers(batch: Sequences) -> int:
    return sum(s.shape[1] for s in batch)


def _cut(whole: Sequences, size: int) -> list[Sequences]:
    return [whole[first : first + size] for first in range(0, len(whole), size)]


def compute_auc(logits: Tensor, labels: Tensor) -> Tensor:
    """Return the area under the ROC curve, with mean ranks for ties. The host does not wait for the device."""
    ordered = logits.sort().values
    ranks = (torch.searchsorted(ordered, logits) + torch.searchsorted(ordered, logits, right=True) + 1).double() / 2
    positives = labels.double().sum()
    return ((ranks * labels).sum() - positives * (positives + 1) / 2) / (positives * (len(labels) - positives))


class Model:
    """An embedding, an LSTM and a head, padded with zeros to the sizes that the fast kernels need."""

    def __init__(self, workload: Workload, mode: Mode) -> None:
        self.dtype = DTYPES[mode.precision]
        self.is_persistent = mode.variant == "persistent"
        multiple = PERSISTENT_MULTIPLE if self.is_persistent else TENSOR_CORE_MULTIPLE
        table, wx, u, bias, head, head_bias = workload.weights.values()
        embed = round_up(len(wx), multiple)
        hidden = round_up(len(u), multiple)
        skills = round_up(len(head), TENSOR_CORE_MULTIPLE)
        self.layout = Layout(
            [
                _pad(wx.T.unflatten(0, (4, -1)), 4, hidden, embed).flatten(0, 1),
                _pad(u.T.unflatten(0, (4, -1)), 4, hidden, hidden).flatten(0, 1),
                _pad(bias.view(4, -1), 4, hidden).flatten(),
                torch.zeros(4 * hidden),
                _pad(head, skills, hidden),
                _pad(head_bias, skills),
            ]
        )
        self.dense = Parameter(self.layout.initial, workload.device)
        self.table = Parameter(_pad(table, len(table), embed), workload.device)

    def compute_logits(self, batch: Tensor) -> Tensor:
        """Return the logit of each time step and sequence."""
        inputs, asked = batch[:LABEL].long()
        *lstm, head, head_bias = self.layout.split(self.dense.weights.to(self.dtype))
        # The backward pass of index_select is one kernel of atomic additions, whereas that of an embedding sorts.
        x = self.table.weights.index_select(0, inputs.flatten()).to(self.dtype).unflatten(0, inputs.shape)
        if self.is_persistent and x.shape[1] > PERSISTENT_SEQUENCES:
            h = torch.cat([run_lstm(part.contiguous(), lstm) for part in x.split(PERSISTENT_SEQUENCES, dim=1)], dim=1)
        else:
            h = run_lstm(x, lstm)
        # For a hundred skills, one matrix product moves less memory than a gathered head row for each answer.
        return functional.linear(h, head, head_bias).gather(2, asked.unsqueeze(2)).squeeze(2).float()


class Trainer:
    """The model, the batches and the graphs of a workload."""

    def __init__(self, workload: Workload, mode: Mode) -> None:
        self.workload = workload
        self.model = Model(workload, mode)
        self.graphs = Graphs(workload.device)
        self.step_count = torch.zeros((), device=workload.device)
        self.loss_scale = torch.tensor(FP16_LOSS_SCALE, device=workload.device) if mode.precision == "fp16" else None
        batches = _cut(sequences(workload.directory / "sorted.i32"), workload.settings["batch"])
        self.answers = [_count_answers(batch) for batch in batches]
        self.losses = torch.zeros(len(batches), device=workload.device)
        self.steps = self._capture_steps([self._pack(batch) for batch in batches])
        self.validate = self._capture_validation() if workload.settings["event"] == "epoch" else None

    def train(self) -> Result:
        """Train from the initial weights."""
        self.model.dense.reset()
        self.model.table.reset()
        self.step_count.zero_()
        start = self.workload.run_steps(self.steps, self.losses)
        auc = self.validate() if self.validate else torch.zeros(())
        seconds = self.workload.read_clock() - start
        loss = float(np.average(self.losses.tolist(), weights=self.answers))
        return {"seconds": seconds, "loss": loss, "auc": auc.item()}

    def _pack(self, batch: Sequences) -> Tensor:
        return _pack(batch, len(self.model.table.weights), self.workload.device)

    def _step(self, batch: Tensor) -> Tensor:
        logits = self.model.compute_logits(batch)
        loss = functional.binary_cross_entropy_with_logits(logits, batch[LABEL], batch[WEIGHT], reduction="sum")
        parameters = (self.model.dense, self.model.table)
        gradients = torch.autograd.grad(loss, [p.weights for p in parameters], self.loss_scale)
        self.step_count.add_(1)
        rate = self.workload.settings["rates"][0]  # dkt's rate is constant
        apply_adam([p.state for p in parameters], gradients, self.step_count, rate, loss_scale=self.loss_scale)
        return loss.detach()

    def _capture_steps(self, batches: list[Tensor]) -> list[Step]:
        def load_and_replay(batch: Tensor) -> Tensor:
            static, replay = graphs[batch.shape]
            static.copy_(batch)
            return replay()

        graphs: dict[torch.Size, tuple[Tensor, Step]] = {}
        for batch in sorted(batches, key=Tensor.numel, reverse=True):  # smaller graphs reuse the memory of larger ones
            if batch.shape not in graphs:
                static = batch.clone()
                graphs[batch.shape] = (static, self.graphs.capture(partial(self._step, static)))
        return [partial(load_and_replay, batch) for batch in batches]

    def _capture_validation(self) -> Step:
        """Return a function that computes the validation AUC."""
        ordered = sorted(sequences(self.workload.directory / "valid.i32"), key=lambda s: -s.shape[1])
        size = PERSISTENT_SEQUENCES if self.model.is_persistent else VALIDATION_SEQUENCES
        batches = [self._pack(batch) for batch in _cut(ordered, size)]
        answers = torch.cat([batch[WEIGHT].flatten() for batch in batches]).nonzero().flatten()
        labels = torch.cat([batch[LABEL].flatten() for batch in batches])[answers]

        def predict() -> Tensor:
            with torch.no_grad():
                return torch.cat([self.model.compute_logits(batch).flatten() for batch in batches])

        replay = self.graphs.capture(predict)
        return lambda: compute_auc(replay().index_select(0, answers), labels)
