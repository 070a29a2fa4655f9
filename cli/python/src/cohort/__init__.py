"""Train, evaluate and serve knowledge-tracing models, which predict whether a student will answer correctly."""

from cohort.aio import AsyncClient
from cohort.client import Client
from cohort.errors import Conflict, Denied, Error, InvalidRequest, JobFailed, NotFound, Overloaded, Unavailable
from cohort.local import start, use_default
from cohort.mask import mask_ids
from cohort.model import Model

__version__ = "1.31.0"

__all__ = [
    "AsyncClient", "Client", "Conflict", "Denied", "Error", "InvalidRequest", "JobFailed", "Model", "NotFound",
    "Overloaded", "Unavailable", "mask_ids", "start", "train",
]  # fmt: skip

train = use_default(Client.train)
