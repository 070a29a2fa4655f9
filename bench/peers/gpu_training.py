"""The parts that the GPU peers share: workloads, modes, CUDA graphs, fused Adam and timing."""

import json
import math
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Self

import numpy as np
import torch
from torch import Tensor

Result = dict[str, float]
Step = Callable[[], Tensor]  # trains on a batch, and returns its mean loss on the device

DTYPES = {"fp32": torch.float32, "tf32": torch.float32, "fp16": torch.float16, "bf16": torch.bfloat16}

# Fused Adam gives each 65,536 elements of a tensor to one thread block, which leaves most of a GPU idle for a small
# model. Slices get a block each. A launch takes at most 36 tensors.
ADAM_SLICES = 32


@dataclass(frozen=True)
class Mode:
    """A precision and an optional variant, written as in "fp16-persistent"."""

    precision: str
    variant: str

    @classmethod
    def parse(cls, name: str) -> Self:
        """Return the mode with the given name."""
        precision, _, variant = name.partition("-")
        if precision not in DTYPES:
            raise ValueError(f"mode {name!r} is unknown; it must begin with one of {', '.join(DTYPES)}")
        return cls(precision, variant)

    def select_tf32(self) -> None:
        """Allow or forbid tf32. The typical peer keeps PyTorch's defaults, which allow it only in cuDNN."""
        torch.backends.cudnn.allow_tf32 = self.precision != "fp32"
        torch.backends.cuda.matmul.allow_tf32 = self.precision != "fp32" and self.variant != "typical"


class Workload:
    """The settings and the initial weights that cohort wrote to a directory."""

    def __init__(self, directory: Path, device: torch.device) -> None:
        self.directory = directory
        self.device = device
        self.settings = json.loads((directory / "meta.json").read_text())
        self.flat_weights = np.fromfile(directory / "weights.f32", dtype="<f4")
        shapes = {tensor["Name"]: tensor["Size"] for tensor in self.settings["tensors"]}
        parts = torch.from_numpy(self.flat_weights).split([math.prod(shape) for shape in shapes.values()])
        self.weights = {name: part.view(shapes[name]) for name, part in zip(shapes, parts, strict=True)}

    def read_clock(self) -> float:
        """Wait for the device, and return the time in seconds."""
        if self.device.type == "cuda":
            torch.cuda.synchronize()
        return time.perf_counter()

    def run_steps(self, steps: Sequence[Step], losses: Tensor) -> float:
        """Launch the steps and store their losses. Return the time at which the warm-up steps had ended."""
        start = math.nan
        for k, (step, loss) in enumerate(zip(steps, losses.unbind(), strict=True)):
            if k == self.settings["warmup_steps"]:
                start = self.read_clock()
            loss.copy_(step())
        return start


class Graphs:
    """Captures CUDA graphs that share a memory pool. A graph's result is valid until the next replay of any graph."""

    def __init__(self, device: torch.device) -> None:
        self.pool = torch.cuda.graph_pool_handle() if device.type == "cuda" else None

    def capture(self, function: Callable[[], Tensor]) -> Callable[[], Tensor]:
        """Run the function once as a warm-up, and return its replay. On the CPU, return the function itself."""
        if self.pool is None:
            return function
        function()
        torch.cuda.synchronize()
        # The context manager torch.cuda.graph would also empty the allocator's cache for each graph.
        graph = torch.cuda.CUDAGraph()
        graph.capture_begin(pool=self.pool)
        result = function()
        graph.capture_end()

        def replay() -> Tensor:
            graph.replay()
            return result

        return replay


def with_moments(weights: Tensor) -> Tensor:
    """Return the weights and Adam's two initial moments, stacked along a new first dimension."""
    return torch.stack([weights, torch.zeros_like(weights), torch.zeros_like(weights)])


def _slices(tensors: Sequence[Tensor]) -> list[Tensor]:
    alignment = 4  # the kernel loads four elements at once
    size = round_up(math.ceil(sum(tensor.numel() for tensor in tensors) / ADAM_SLICES), alignment)
    return [part for tensor in tensors for part in tensor.detach().view(-1).split(size)]


def apply_adam(
    states: Sequence[Sequence[Tensor]],
    gradients: Sequence[Tensor],
    step: Tensor,
    rate: float,
    l2: float = 0,
    loss_scale: Tensor | None = None,
) -> None:
    """Apply the kernel of torch.optim.Adam(fused=True, capturable=True).

    Each state is a tensor of weights and its two moments. step is the number of this step, counted from 1.
    """
    weights, first, second = (_slices(tensors) for tensors in zip(*states, strict=True))
    torch._fused_adam_(
        weights,
        _slices(gradients),
        first,
        second,
        [],
        [step] * len(weights),
        lr=rate,
        beta1=0.9,
        beta2=0.999,
        weight_decay=l2,
        eps=1e-8,
        amsgrad=False,
        maximize=False,
        grad_scale=loss_scale,
        found_inf=None,
    )


def run_lstm(x: Tensor, weights: Sequence[Tensor]) -> Tensor:
    """Return the outputs of an LSTM for the time-major input x, from a zero state.

    The weights are Wx, U and two biases. cuDNN copies them unless they lie in that order at the start of one storage.
    """
    wx, u, bias, second_bias = weights
    zeros = x.new_zeros(1, x.shape[1], u.shape[1])
    parameters = [wx, u, bias, second_bias.detach()]  # cohort's LSTM has only one bias
    return torch.lstm(x, (zeros, zeros), parameters, True, 1, 0.0, torch.is_grad_enabled(), False, False)[0]


class Layout:
    """The arrangement of several tensors in one flat tensor."""

    def __init__(self, tensors: Sequence[Tensor]) -> None:
        self.shapes = [tensor.shape for tensor in tensors]
        self.initial = torch.cat([tensor.flatten() for tensor in tensors])

    def split(self, flat: Tensor) -> list[Tensor]:
        """Return views of the tensors."""
        parts = flat.split([shape.numel() for shape in self.shapes])
        return [part.view(shape) for part, shape in zip(parts, self.shapes, strict=True)]


class Parameter:
    """Weights in fp32 and their Adam moments. They keep their addresses, which the graphs have captured."""

    def __init__(self, initial: Tensor, device: torch.device) -> None:
        self.initial = initial.to(device)
        self.weights = self.initial.clone().requires_grad_()
        self.state = (self.weights.detach(), torch.zeros_like(self.initial), torch.zeros_like(self.initial))

    def reset(self) -> None:
        """Restore the initial weights and moments."""
        weights, first, second = self.state
        weights.copy_(self.initial)
        first.zero_()
        second.zero_()


def round_up(n: int, multiple: int) -> int:
    """Return the smallest multiple that is at least n."""
    return math.ceil(n / multiple) * multiple
