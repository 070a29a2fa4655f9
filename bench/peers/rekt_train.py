"""The training steps of rekt: gradients, and Adam with sparse updates of the item embeddings."""

import torch
from torch import Tensor
from torch.nn import functional
from torch.optim.adam import adam

from rekt_batches import Batch
from rekt_model import ReKT

ITEM_L2 = 1e-5


def _adam(weights: list[Tensor], moments: list[list[Tensor]], steps: list[Tensor], rate: float, l2: float) -> None:
    """Apply fused Adam, advance the step counts and clear the gradients."""
    # A stream without repeats has no gradient, but its moments still move its weights.
    gradients = [torch.zeros_like(w) if w.grad is None else w.grad for w in weights]
    with torch.no_grad():
        adam(
            weights,
            gradients,
            exp_avgs=moments[0],
            exp_avg_sqs=moments[1],
            max_exp_avg_sqs=[],
            state_steps=steps,
            fused=True,
            amsgrad=False,
            beta1=0.9,
            beta2=0.999,
            lr=rate,
            weight_decay=l2,
            eps=1e-8,
            maximize=False,
        )
    for w in weights:
        w.grad = None


class Trainer:
    """A model and the state of its optimizer."""

    def __init__(self, model: ReKT) -> None:
        self.model = model
        self.dense: list[Tensor] = [p for p in model.parameters() if p.requires_grad]
        self.dense_moments = [[torch.zeros_like(p) for p in self.dense] for _ in range(2)]
        self.dense_steps = [torch.zeros(()) for _ in self.dense]
        self.item_moments = [torch.zeros_like(model.items) for _ in range(2)]
        self.item_step = torch.zeros(())

    def step(self, batch: Batch, rate: float) -> float:
        """Train on a batch, and return its mean loss."""
        item_rows = self.model.items.index_select(0, batch.items)
        item_rows.requires_grad_()
        logits = self.model(item_rows, batch)
        loss = functional.binary_cross_entropy_with_logits(logits, batch.labels)
        torch.autograd.backward(loss)
        _adam(self.dense, self.dense_moments, self.dense_steps, rate, l2=0)
        self._update_items(batch.items, item_rows, rate)
        return loss.item()

    def _update_items(self, items: Tensor, rows: Tensor, rate: float) -> None:
        first, second = (moment.index_select(0, items) for moment in self.item_moments)
        _adam([rows], [[first], [second]], [self.item_step], rate, ITEM_L2)
        self.model.items.index_copy_(0, items, rows.detach())
        self.item_moments[0].index_copy_(0, items, first)
        self.item_moments[1].index_copy_(0, items, second)
