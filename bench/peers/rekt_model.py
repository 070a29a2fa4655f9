"""The model of "The architecture rekt" in kernels/DESIGN.md, without clocks, as a PyTorch module."""

from typing import Any

import numpy as np
import torch
from torch import Tensor, nn
from torch.nn import functional

from rekt_batches import Bags, Batch, RowSums, Stream

STREAMS = ("student", "skill", "item")


def _sum_bags(rows: Tensor, bags: Bags) -> Tensor:
    # A detached input selects the kernel that keeps nothing for a backward pass.
    return functional.embedding_bag(bags.indices, rows.detach(), bags.offsets, mode="sum", include_last_offset=True)


class _SumRows(torch.autograd.Function):
    """Sums rows of a tensor. The backward pass is a gather too, which is faster than autograd's scatter."""

    @staticmethod
    def forward(ctx: Any, rows: Tensor, sums: RowSums) -> Tensor:
        ctx.bags = sums.backward
        return _sum_bags(rows, sums.forward)

    @staticmethod
    def backward(ctx: Any, gradient: Tensor) -> tuple[Tensor, None]:
        return _sum_bags(gradient.contiguous(), ctx.bags), None


def _sum_rows(rows: Tensor, sums: RowSums) -> Tensor:
    result: Tensor = _SumRows.apply(rows, sums)
    return result


class _Dropout:
    """In-place dropout from 16 random bits per unit, which are faster to draw than PyTorch's Bernoulli numbers."""

    def __init__(self, rate: float) -> None:
        self.rate = rate
        self.threshold = round(rate * 2**16)
        self.bits = np.random.SFC64(1)

    def __call__(self, x: Tensor) -> Tensor:
        if self.rate == 0:
            return x
        words = self.bits.random_raw(x.numel() // 4).view(np.uint16)
        keep = torch.from_numpy((words >= self.threshold).view(np.uint8))
        mask = keep.view(x.shape).float()
        mask.mul_(1 / (1 - self.rate))
        return x.mul_(mask)


class ReKT(nn.Module):
    """Three LSTMs and a head. The item embeddings are not a parameter, because a step updates only some rows."""

    def __init__(self, weights: dict[str, Tensor], dropout: float) -> None:
        super().__init__()
        hidden = len(weights["w"])
        self.drop = _Dropout(dropout)
        self.items = weights["Ei"].clone()
        self.table = nn.Parameter(torch.cat([weights[name] for name in ("Es", "A", "Ts", "Ti")]))
        self.lstms = nn.ModuleList(nn.LSTM(hidden, hidden) for _ in STREAMS)
        self.join = nn.Parameter(weights["Wo"].clone())
        self.join_bias = nn.Parameter(weights["Bo"].clone())
        self.out = nn.Parameter(weights["w"].clone())
        self.out_bias = nn.Parameter(weights["b"].clone())
        self.table_sizes = [len(weights[name]) for name in ("Es", "A", "Ts", "Ti")]
        for lstm in self.lstms:  # cohort's LSTM has only one bias
            second_bias = lstm.get_parameter("bias_hh_l0")
            second_bias.requires_grad_(False)
            second_bias.zero_()
        for name, tensor in self.tensors().items():
            tensor.copy_(weights[name])

    def tensors(self) -> dict[str, Tensor]:
        """Return views of the weights, with cohort's names and layouts."""
        views = dict(zip(("Es", "A", "Ts", "Ti"), torch.split(self.table, self.table_sizes), strict=True))
        views.update(Ei=self.items, Wo=self.join, Bo=self.join_bias, w=self.out, b=self.out_bias)
        for stream, lstm in zip(STREAMS, self.lstms, strict=True):
            views[f"{stream}.Wx"] = lstm.get_parameter("weight_ih_l0").T
            views[f"{stream}.U"] = lstm.get_parameter("weight_hh_l0").T
            views[f"{stream}.B"] = lstm.get_parameter("bias_ih_l0")
        return {name: view.detach() for name, view in views.items()}

    def forward(self, item_rows: Tensor, batch: Batch) -> Tensor:
        """Return the logit of each question. item_rows holds the step's rows of the item embeddings."""
        table = torch.cat([self.table, item_rows])
        student, skill, item = (self._read(lstm, table, s) for lstm, s in zip(self.lstms, batch.streams, strict=True))
        question = self.drop(_sum_rows(table, batch.questions))
        join_student, join_skill, join_item, join_question = self.join.chunk(4)
        a = _sum_rows(table, batch.gaps)
        a.add_(self.join_bias)
        a.addmm_(student, join_student)
        a.addmm_(skill, join_skill)
        a.addmm_(question, join_question)
        a.index_add_(0, batch.item_readers, item @ join_item)
        # The mask is not negative, so dropout may precede the ReLU. Both can then work in place.
        r = self.drop(a).relu_()
        return torch.addmv(self.out_bias, r, self.out)

    def _read(self, lstm: nn.Module, table: Tensor, stream: Stream) -> Tensor:
        """Run an LSTM over a stream's chains, and return the state that each question reads."""
        hidden = table.shape[1]
        if not stream.buckets:
            return table.new_zeros(len(stream.states.forward.offsets) - 1, hidden)
        x = self.drop(_sum_rows(table, stream.inputs))
        parts = torch.split(x, [steps * chains for steps, chains in stream.buckets])
        outputs = []
        for part, (steps, chains) in zip(parts, stream.buckets, strict=True):
            output, _ = lstm(part.view(steps, chains, hidden))
            outputs.append(output.view(-1, hidden))
        return self.drop(_sum_rows(torch.cat(outputs), stream.states))
