"""The GPU peer of rekt. See rekt_model.py for the model.

Each batch waits on the device and has its own CUDA graph of the whole step. That favours PyTorch: a job that shuffles
its batches would have to pad them to common shapes. The variant "streams" runs the three LSTMs side by side.
"""

from functools import partial

import numpy as np
import torch
from torch import Tensor
from torch.nn import functional

from gpu_rekt_batches import BIAS_ROW, INDICATORS, Batch, Stream, load_batches
from gpu_training import Graphs, Layout, Mode, Parameter, Result, Workload, apply_adam, run_lstm, with_moments
from rekt_batches import ITEM_GAPS, SKILL_GAPS
from rekt_model import STREAMS
from rekt_train import ITEM_L2


class Model:
    """Three LSTMs, the item embeddings, and a flat tensor of the other weights."""

    def __init__(self, workload: Workload, mode: Mode, dropout: float) -> None:
        w = workload.weights
        device = workload.device
        self.dropout = dropout
        self.hidden = len(w["w"])
        self.lstms = []
        for name in STREAMS:
            bias = w[f"{name}.B"]
            self.lstm_layout = Layout([w[f"{name}.Wx"].T, w[f"{name}.U"].T, bias, torch.zeros_like(bias)])
            self.lstms.append(Parameter(self.lstm_layout.initial, device))
        padding = torch.zeros(INDICATORS - BIAS_ROW - 1, self.hidden)
        join = torch.cat([w["Wo"], w["Ts"], w["Ti"], w["Bo"].view(1, -1), padding])
        self.layout = Layout([w["Es"], w["A"], join, w["w"], w["b"]])
        self.dense = Parameter(self.layout.initial, device)
        self.parameters = [self.dense, *self.lstms]
        self.initial_items = with_moments(w["Ei"].to(device))
        self.items = self.initial_items.clone()
        is_parallel = mode.variant == "streams" and device.type == "cuda"
        self.cuda_streams = [torch.cuda.Stream() for _ in STREAMS] if is_parallel else []

    def reset(self) -> None:
        """Restore the initial weights and moments."""
        self.items.copy_(self.initial_items)
        for parameter in self.parameters:
            parameter.reset()

    def tensors(self) -> dict[str, Tensor]:
        """Return views of the weights, with cohort's names and layouts."""
        views = dict(zip(("Es", "A", "join", "w", "b"), self.layout.split(self.dense.weights.detach()), strict=True))
        sizes = [4 * self.hidden, SKILL_GAPS, ITEM_GAPS, 1]
        views.update(zip(("Wo", "Ts", "Ti", "Bo"), views.pop("join")[: sum(sizes)].split(sizes), strict=True))
        views["Ei"] = self.items[0]
        for name, lstm in zip(STREAMS, self.lstms, strict=True):
            wx, u, bias, _ = self.lstm_layout.split(lstm.weights.detach())
            views.update({f"{name}.Wx": wx.T, f"{name}.U": u.T, f"{name}.B": bias})
        return views

    def compute_logits(self, item_rows: Tensor, batch: Batch) -> Tensor:
        """Return the logit of each question. item_rows holds the step's rows of the item embeddings."""
        skills, outcomes, join, out, out_bias = self.layout.split(self.dense.weights)
        interactions = (skills.unsqueeze(1) + outcomes).flatten(0, 1)
        x = interactions.index_select(0, batch.answer_interactions) + item_rows.index_select(0, batch.answer_items)
        question = skills.index_select(0, batch.question_skills) + item_rows.index_select(0, batch.question_items)
        features = self._drop(torch.cat([*self._read_streams(x, batch), question], dim=1))
        a = torch.cat([features, batch.indicators], dim=1) @ join
        return torch.addmv(out_bias, self._drop(a.relu()), out)

    def _drop(self, x: Tensor) -> Tensor:
        return functional.dropout(x, self.dropout)

    def _read_streams(self, x: Tensor, batch: Batch) -> list[Tensor]:
        if not self.cuda_streams:
            return [self._read(lstm, x, stream) for lstm, stream in zip(self.lstms, batch.streams, strict=True)]
        # Autograd runs each backward operation on the CUDA stream of its forward operation.
        main = torch.cuda.current_stream()
        states = []
        for side, lstm, stream in zip(self.cuda_streams, self.lstms, batch.streams, strict=True):
            side.wait_stream(main)
            with torch.cuda.stream(side):
                states.append(self._read(lstm, x, stream))
        for side, state in zip(self.cuda_streams, states, strict=True):
            main.wait_stream(side)
            state.record_stream(main)
        return states

    def _read(self, lstm: Parameter, x: Tensor, stream: Stream) -> Tensor:
        """Run an LSTM over a stream's chains, and return the state that each question reads."""
        if not stream.buckets:
            return x.new_zeros(len(stream.states), self.hidden)
        weights = self.lstm_layout.split(lstm.weights)
        inputs = self._drop(x.index_select(0, stream.inputs))
        if len(stream.buckets) == 1:  # splitting and joining would copy
            outputs = run_lstm(inputs.unflatten(0, stream.buckets[0]), weights).flatten(0, 1)
        else:
            parts = zip(inputs.split([t * chains for t, chains in stream.buckets]), stream.buckets, strict=True)
            outputs = torch.cat([run_lstm(part.unflatten(0, shape), weights).flatten(0, 1) for part, shape in parts])
        return outputs.index_select(0, stream.states) * stream.has_state


class Trainer:
    """The model and the graphs of a workload's first steps."""

    def __init__(self, workload: Workload, mode: Mode, dropout: float, steps: int) -> None:
        self.workload = workload
        self.model = Model(workload, mode, dropout)
        self.step_count = torch.zeros((), device=workload.device)
        self.losses = torch.zeros(steps, device=workload.device)
        self.batches = load_batches(workload)[:steps]
        graphs = Graphs(workload.device)
        rates = workload.settings["rates"]
        self.steps = [graphs.capture(partial(self._step, batch, rates[k])) for k, batch in enumerate(self.batches)]

    def train(self) -> Result:
        """Train from the initial weights."""
        self.model.reset()
        self.step_count.zero_()
        start = self.workload.run_steps(self.steps, self.losses)
        seconds = self.workload.read_clock() - start
        questions = [len(batch.labels) for batch in self.batches]
        return {"seconds": seconds, "loss": float(np.average(self.losses.tolist(), weights=questions))}

    def _step(self, batch: Batch, rate: float) -> Tensor:
        model = self.model
        item_state = model.items.index_select(1, batch.items)
        item_rows = item_state[0].detach().requires_grad_()
        loss = functional.binary_cross_entropy_with_logits(model.compute_logits(item_rows, batch), batch.labels)
        # A stream without repeats has no gradient, but its moments still move its weights.
        weights = [item_rows, *(p.weights for p in model.parameters)]
        item_gradient, *gradients = torch.autograd.grad(loss, weights, materialize_grads=True)
        self.step_count.add_(1)
        apply_adam([p.state for p in model.parameters], gradients, self.step_count, rate)
        apply_adam([item_state.unbind()], [item_gradient], self.step_count, rate, l2=ITEM_L2)
        model.items.index_copy_(1, batch.items, item_state)
        return loss.detach()


def check(workload: Workload, mode: Mode) -> Result:
    """Run the checked steps without dropout, and write their losses and the resulting weights to trace.f32."""
    trainer = Trainer(workload, mode, dropout=0, steps=workload.settings["checked_steps"])
    result = trainer.train()
    trained = trainer.model.tensors()
    trace = torch.cat([trainer.losses, *(trained[name].flatten() for name in workload.weights)])
    trace.cpu().numpy().astype("<f4").tofile(workload.directory / "trace.f32")
    return result
