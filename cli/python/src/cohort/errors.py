"""Exceptions. If the cluster returned an error message, the exception contains that message."""


class Error(Exception):
    """The base class for cluster and connection errors."""


class InvalidRequest(Error):
    """The request or the job file is invalid."""


class NotFound(Error):
    """The job, model or student does not exist."""


class Denied(Error):
    """The token is missing or does not permit the request."""


class Conflict(Error):
    """The request conflicts with the current state, such as asking for predictions before a job's test stage."""


class Unavailable(Error):
    """No coordinator responds, or too few coordinators are up for a quorum."""


class Overloaded(Error):
    """The cluster is overloaded and rejected the request and any retries. The request was not processed."""

    retry_after: float | None = None  # seconds, from the Retry-After header


class JobFailed(Error):
    """A job ended without a result."""


BY_STATUS: dict[int, type[Error]] = {
    400: InvalidRequest, 401: Denied, 403: Denied, 404: NotFound, 409: Conflict, 429: Overloaded,
    502: Unavailable, 503: Unavailable, 504: Unavailable,
}  # fmt: skip
