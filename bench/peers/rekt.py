"""rekt in PyTorch, which `cohort bench peers --kind rekt` compares with cohort.

The arguments are a directory that cohort wrote (see peers_rekt_files.go) and the maximum number of threads. The program
prints its version. For each line on standard input, it then trains from the initial weights and prints
{"seconds", "loss"}:

check  runs the first steps without dropout, and writes their losses and the resulting weights to trace.f32.
train  runs the epoch with dropout.
"""

import ctypes
import json
import math
import platform
import sys
import time
from pathlib import Path

import numpy as np
import torch

from rekt_batches import COLUMNS, build_batches
from rekt_model import ReKT
from rekt_train import Trainer

# Each thread count is tried on about this many questions.
CALIBRATION_QUESTIONS = 50_000


class Workload:
    """The initial weights and the precomputed batches of an epoch."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.settings = json.loads((directory / "meta.json").read_text())
        flat = torch.from_numpy(np.fromfile(directory / "weights.f32", dtype="<f4"))
        shapes = {tensor["Name"]: tensor["Size"] for tensor in self.settings["tensors"]}
        parts = torch.split(flat, [math.prod(shape) for shape in shapes.values()])
        self.weights = {name: part.view(shapes[name]) for name, part in zip(shapes, parts, strict=True)}
        answers = np.fromfile(directory / "answers.i32", dtype="<i4").reshape(-1, COLUMNS)
        self.batches = build_batches(answers.astype(np.int64), self.settings["batch"], len(self.weights["Es"]))

    def check(self) -> dict[str, float]:
        """Run the checked steps, and write their results."""
        model = ReKT(self.weights, dropout=0)
        seconds, losses = self._run(model, self.settings["checked_steps"])
        trained = model.tensors()
        trace = torch.cat([torch.tensor(losses), *(trained[name].flatten() for name in self.weights)])
        trace.numpy().astype("<f4").tofile(self.directory / "trace.f32")
        return {"seconds": seconds, "loss": losses[-1]}

    def train(self, steps: int) -> dict[str, float]:
        """Run the first steps of the epoch with dropout."""
        model = ReKT(self.weights, self.settings["dropout"])
        seconds, losses = self._run(model, steps)
        questions = [len(batch.labels) for batch in self.batches[:steps]]
        return {"seconds": seconds, "loss": float(np.average(losses, weights=questions))}

    def _run(self, model: ReKT, steps: int) -> tuple[float, list[float]]:
        trainer = Trainer(model)
        start = time.perf_counter()
        losses = [trainer.step(self.batches[k], self.settings["rates"][k]) for k in range(steps)]
        return time.perf_counter() - start, losses


def keep_freed_memory() -> None:
    """Stop glibc from returning freed tensors to the kernel, which would cause page faults in every step."""
    if platform.libc_ver()[0] != "glibc":
        return
    m_trim_threshold = -1
    m_mmap_max = -4
    libc = ctypes.CDLL(None)
    libc.mallopt(m_trim_threshold, 2**31 - 1)
    libc.mallopt(m_mmap_max, 0)


def fastest_thread_count(workload: Workload, limit: int) -> int:
    """Return the fastest of limit, limit/2, ... 1 threads. Small operations can be slower on more threads."""
    steps = min(math.ceil(CALIBRATION_QUESTIONS / len(workload.batches[0].labels)), len(workload.batches))
    counts = [limit >> shift for shift in range(limit.bit_length())]
    best = dict.fromkeys(counts, math.inf)
    for _ in range(3):
        for count in counts:
            torch.set_num_threads(count)
            best[count] = min(best[count], workload.train(steps)["seconds"])
    return min(counts, key=lambda count: best[count])


def main() -> None:
    """Respond to cohort's commands."""
    keep_freed_memory()
    torch.set_flush_denormal(True)
    workload = Workload(Path(sys.argv[1]))
    threads = fastest_thread_count(workload, int(sys.argv[2]))
    torch.set_num_threads(threads)
    print(f"PyTorch {torch.__version__}, {threads} thread{'s' if threads > 1 else ''}", flush=True)
    for line in sys.stdin:
        result = workload.check() if line.strip() == "check" else workload.train(len(workload.batches))
        print(json.dumps(result), flush=True)


if __name__ == "__main__":
    main()
