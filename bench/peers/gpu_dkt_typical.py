"""The typical GPU peer of dkt: the mode "usual" of dkt.py.

It pads each batch to 200 steps on the host, uses the default Adam, and reads the loss after every step.
"""

import math

import torch
from torch import Tensor

import dkt
from gpu_training import Result, Workload


class Trainer:
    """The sequences of a workload, in the host's memory."""

    def __init__(self, workload: Workload) -> None:
        self.workload = workload
        self.train_sequences = dkt.sequences(workload.directory / "train.i32")
        self.valid_sequences = dkt.sequences(workload.directory / "valid.i32")
        self.size = workload.settings["batch"]

    def train(self) -> Result:
        """Train from the initial weights."""
        settings = self.workload.settings
        table, _, u, _, head, _ = self.workload.weights.values()
        sizes = {"skills": len(head), "embed": table.shape[1], "hidden": len(u)}
        model = dkt.DKT(sizes, self.workload.flat_weights).to(self.workload.device)
        optimizer = torch.optim.Adam([p for p in model.parameters() if p.requires_grad], lr=settings["rates"][0])
        start = math.nan
        total = 0.0
        answers = 0
        for step, first in enumerate(range(0, len(self.train_sequences), self.size)):
            if step == settings["warmup_steps"]:
                start = self.workload.read_clock()
            optimizer.zero_grad()
            predictions, labels = self._predict(model, self.train_sequences[first : first + self.size])
            loss = dkt.usual_loss(predictions, labels)
            loss.backward()
            optimizer.step()
            total += loss.item() * len(labels)
            answers += len(labels)
        auc = self._validate(model) if settings["event"] == "epoch" else 0.0
        return {"seconds": self.workload.read_clock() - start, "loss": total / answers, "auc": auc}

    def _predict(self, model: dkt.DKT, batch: object) -> tuple[Tensor, Tensor]:
        return dkt.usual(model, dkt.pad(batch, dkt.PADDED, self.workload.device))

    def _validate(self, model: dkt.DKT) -> float:
        firsts = range(0, len(self.valid_sequences), self.size)
        with torch.no_grad():
            parts = [self._predict(model, self.valid_sequences[first : first + self.size]) for first in firsts]
        predictions, labels = (torch.cat(tensors).cpu().double().numpy() for tensors in zip(*parts, strict=True))
        return dkt.auc(predictions, labels)
