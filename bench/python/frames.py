#!/usr/bin/env python3
"""Measures the Python client on a large DataFrame: the CPU time and peak memory of the client and of the cluster.

    frames.py BINARY:CLIENT [BINARY:CLIENT ...]

CLIENT is the directory cli/python/src of a release. The releases take turns, and each call runs in a new process.
The script needs Linux, pandas and PyYAML.
"""

import argparse
import importlib
import json
import multiprocessing
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path
from typing import Any

ANSWERS_PER_STUDENT = 100
COLUMNS = {"student": "user_id", "item": "problem_id", "skill": "skill_id", "correct": "correct", "time": "timestamp"}
OPERATIONS: dict[str, Callable[[Any, Any], object]] = {
    "model.predict": lambda model, frame: model.predict(frame),
    "model.predict, 100 calls of 100 rows": lambda model, frame: [model.predict(frame[:100]) for _ in range(100)],
    "client.dataset": lambda model, _: model.client.dataset(model.job),
    "model.predictions": lambda model, _: model.predictions(),
}
MEASURES = ("client s", "client MB", "cluster s", "cluster MB")


@dataclass(frozen=True)
class Release:
    """A running cluster, and the client for it."""

    client: str
    address: str
    pid: int


def simulate(count: int) -> Any:
    """Return a log in order of time, with 100 skills and 20 items per skill."""
    numpy, pandas = importlib.import_module("numpy"), importlib.import_module("pandas")
    random, students = numpy.random.default_rng(1), count // ANSWERS_PER_STUDENT
    student = numpy.repeat(numpy.arange(students), ANSWERS_PER_STUDENT)
    skill = random.integers(100, size=len(student))
    ability = random.uniform(0.3, 0.95, size=students)
    pauses = random.integers(10, 90_000, size=(students, ANSWERS_PER_STUDENT))
    log = {
        "user_id": student + 1,
        "problem_id": 20 * skill + random.integers(20, size=len(student)) + 1,
        "skill_id": skill + 1,
        "correct": (random.random(len(student)) < ability[student]).astype(int),
        "timestamp": pandas.to_datetime(1_750_000_000 + pauses.cumsum(axis=1).ravel(), unit="s"),
    }
    return pandas.DataFrame(log).sort_values("timestamp", kind="stable", ignore_index=True)


@contextmanager
def start(binary: str, client: str) -> Iterator[Release]:
    """Run a cluster, which stops when its stdin is closed."""
    command = [binary, "dev", "--http", "127.0.0.1:0", "--workers", "1", "--output", "json"]
    pipe = subprocess.PIPE
    with subprocess.Popen([*command, "--temporary", "--until-eof"], stdin=pipe, stdout=pipe) as process:
        assert process.stdin
        assert process.stdout
        try:
            yield Release(client, json.loads(process.stdout.readline())["addr"], process.pid)
        finally:
            process.stdin.close()
            process.wait()


def connect(release: Release) -> Any:
    """Import the client of a release, and connect it to the cluster."""
    sys.path.insert(0, release.client)
    return importlib.import_module("cohort").Client(release.address, token="")


def train(release: Release, answers: int) -> tuple[object, ...]:
    """Train a model, and return its name, version and job."""
    model = connect(release).train(simulate(answers), settings={"train": {"epochs": 1}}, progress=False)
    return model.name, model.version, model.job


def measure(release: Release, trained: tuple[object, ...], operation: str, answers: int) -> tuple[float, ...]:
    """Return the MEASURES of one call. The client's memory includes the DataFrame."""
    client, frame = connect(release), simulate(answers)
    model = importlib.import_module("cohort").Model(client, *trained, COLUMNS)
    processes = ("self", str(release.pid))
    for process in processes:
        Path(f"/proc/{process}/clear_refs").write_text("5")  # resets the peak
    cluster_clock = (~release.pid << 3) | 2  # the clock that clock_getcpuclockid(3) returns
    client_start, cluster_start = time.process_time(), time.clock_gettime(cluster_clock)
    OPERATIONS[operation](model, frame)
    client_time, cluster_time = time.process_time() - client_start, time.clock_gettime(cluster_clock) - cluster_start
    return client_time, peak_mb(processes[0]), cluster_time, peak_mb(processes[1])


def peak_mb(process: str) -> float:
    """Return the peak resident size of a process."""
    return int(re.findall(r"VmHWM:\s*(\d+)", Path(f"/proc/{process}/status").read_text())[0]) / 1024


def in_new_process(function: Callable[..., Any], *args: object) -> Any:
    """Call a function in a process that has imported no client yet."""
    with ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as pool:
        return pool.submit(function, *args).result()


def summarize(runs: list[tuple[float, ...]]) -> str:
    """Return the median and the range of each measure."""
    columns = zip(MEASURES, zip(*runs, strict=True), strict=True)
    return ", ".join(f"{name} {statistics.median(v):.4g} ({min(v):.4g} to {max(v):.4g})" for name, v in columns)


def main() -> None:
    """Print the medians of each operation and release."""
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("releases", nargs="+", metavar="BINARY:CLIENT")
    parser.add_argument("--answers", type=int, default=1_000_000)
    parser.add_argument("--count", type=int, default=5, help="runs of each operation and release")
    parser.add_argument("--only", default="", metavar="REGEX", help="select operations by name")
    args = parser.parse_args()
    with ExitStack() as stack:
        releases = [stack.enter_context(start(*name.split(":"))) for name in args.releases]
        models = [in_new_process(train, release, args.answers) for release in releases]
        for operation in filter(re.compile(args.only).search, OPERATIONS):
            turns = list(zip(releases, models, strict=True))
            rounds = [[in_new_process(measure, *t, operation, args.answers) for t in turns] for _ in range(args.count)]
            for k, name in enumerate(args.releases):
                print(f"{operation}, {name}: {summarize([runs[k] for runs in rounds])}", flush=True)


if __name__ == "__main__":
    main()
