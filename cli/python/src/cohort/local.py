"""A local cluster that is owned by this process."""

import atexit
import functools
import json
import os
import shutil
import subprocess
import sys
import threading
from collections.abc import Callable
from tempfile import TemporaryFile
from typing import Concatenate

from cohort.client import Client
from cohort.errors import Unavailable
from cohort.settings import find_address
from cohort.transport import Transport

_lock = threading.Lock()
_running: tuple[subprocess.Popen[bytes], Client] | None = None  # the cluster of this process


def find_binary() -> str:
    """Return the path of the cohort binary, from COHORT_BINARY or else from PATH."""
    named = os.environ.get("COHORT_BINARY")
    if found := shutil.which(named or "cohort"):
        return found
    missing = f"COHORT_BINARY is {named}, which is not an executable" if named else "cannot find cohort on PATH"
    raise FileNotFoundError(
        f'{missing}: run "make install PREFIX=~/.local" in the cohort repository, or set COHORT_BINARY to the path '
        "of the binary. To use a remote cluster, set COHORT_ADDR to its HOST:PORT"
    )


def start(*, keep: bool = False, data_dir: str = "cohort-data") -> Client:
    """Start a local cluster, unless this process already has one, and return its client.

    By default the cluster stops and its data is deleted when this process exits for any reason. With keep=True the
    cluster keeps running and stores its data in data_dir.
    """
    global _running
    with _lock:
        if _running is None or _running[0].poll() is not None:
            _running = start_cluster(keep, data_dir)
        return _running[1]


def use_default[**P, R](method: Callable[Concatenate[Client, P], R]) -> Callable[P, R]:
    """Wrap a client method as a function that uses the cluster at COHORT_ADDR, or else a local cluster."""

    @functools.wraps(method)
    def call(*args: P.args, **kwargs: P.kwargs) -> R:
        return method(Client() if find_address() else start(), *args, **kwargs)

    return call


def start_cluster(keep: bool, data_dir: str) -> tuple[subprocess.Popen[bytes], Client]:
    """Start a cluster and return its process and a client."""
    life = ["--data-dir", data_dir] if keep else ["--temporary", "--until-eof"]
    with TemporaryFile() as said:
        process = subprocess.Popen(
            [find_binary(), "dev", "--http", "127.0.0.1:0", "--output", "json", *life],
            stdin=subprocess.DEVNULL if keep else subprocess.PIPE,
            stdout=subprocess.PIPE,
            stderr=said,
            start_new_session=True,  # so that Ctrl-C does not reach the cluster
        )
        assert process.stdout
        line = process.stdout.readline()
        if not line:
            process.wait()
            said.seek(0)
            raise Unavailable("the local cluster failed to start: " + said.read().decode(errors="replace").strip())
    started = json.loads(line)
    addr = started["addr"]
    if keep:
        print(
            f"the cluster at {addr} keeps running, with its data in {data_dir}. To stop it, run: kill {process.pid}",
            file=sys.stderr,
        )
        return process, Client(addr, token="")
    assert process.stdin  # the cluster exits when its stdin is closed, so forked children must not keep it open
    os.register_at_fork(after_in_child=process.stdin.close)
    client = Client(transport=Transport(addr, has_ended=lambda: process.poll() is not None))
    atexit.register(_end, process, client, started["data_dir"])
    return process, client


def _end(process: subprocess.Popen[bytes], client: Client, folder: str) -> None:
    """Stop a cluster and delete its data."""
    client.close()
    process.communicate()
    shutil.rmtree(folder, ignore_errors=True)  # a cluster that was killed leaves its data behind
