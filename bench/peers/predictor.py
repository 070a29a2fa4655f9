"""Measures the CPU time of the manual's predictor in cohort, and of the same model behind "mlflow models serve".

Usage: python3 predictor.py COHORT EVENTS.csv[.gz] [SCRIPT]

It needs Linux, torch, pandas, pyarrow and mlflow. EVENTS has the columns of ASSISTments 2009.
SCRIPT replaces the manual's.
"""

import contextlib
import http.client
import json
import os
import re
import socket
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import mlflow
import pandas as pd

PAGE = Path(__file__).resolve().parents[2] / "cli/docs/predictors.md"
ROUNDS = 5
STUDENTS = 300

# The same request and response as cohort's: P(correct) of every skill after each sequence.
MLFLOW_MODEL = """
import mlflow

class Served(mlflow.pyfunc.PythonModel):
    def load_context(self, context):
        self.script = {}
        exec(open(context.artifacts["script"]).read().rsplit("\\nfit()", 1)[0], self.script)
        names, weights = self.script["torch"].load(context.artifacts["weights"])
        self.model = self.script["Model"](*names).eval().requires_grad_(False)
        self.model.load_state_dict(weights)
        self.questions = {"skill": list(names[0]), "item": [None] * len(names[0])}

    def predict(self, context, model_input, params=None):
        answers = [{"skill": list(i["skills"]), "correct": list(i["correct"])} for i in model_input]
        return self.script["predict"](self.model, [{"answers": a, "questions": self.questions} for a in answers])

mlflow.models.set_model(Served())
"""


def cpu_seconds(pid: int) -> float:
    """Return the CPU time of a process and its descendants, including those that have ended."""
    ticks = Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[11:15]
    children = [int(c) for task in Path(f"/proc/{pid}/task").iterdir() for c in (task / "children").read_text().split()]
    return sum(map(int, ticks)) / os.sysconf("SC_CLK_TCK") + sum(map(cpu_seconds, children))


def measure(pid: int, work: Callable[[], object]) -> float:
    """Return the CPU seconds that a server spends during some work."""
    before = cpu_seconds(pid)
    work()
    return cpu_seconds(pid) - before


def post_all(port: int, requests: list[tuple[str, object]]) -> None:
    """Send requests one after the other."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port)) as connection:
        for path, body in requests:
            connection.request("POST", path, json.dumps(body), {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read()
            if response.status != http.HTTPStatus.OK:
                sys.exit(f"{path}: {response.status} {text[:500]!r}")


@contextlib.contextmanager
def server(*command: str) -> Iterator[tuple[int, int]]:
    """Run a server whose arguments contain PORT, and yield its process ID and its port."""
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    arguments = [word.replace("PORT", str(port)) for word in command]
    process = subprocess.Popen(arguments, stdout=subprocess.DEVNULL, process_group=0)
    try:
        while process.poll() is None:
            with contextlib.suppress(ConnectionError), socket.create_connection(("127.0.0.1", port)):
                break
            time.sleep(0.2)
        yield process.pid, port
    finally:
        os.killpg(process.pid, 15)
        process.wait()


def summarize(values: list[float]) -> str:
    """Format the median and the range."""
    return f"{statistics.median(values):.2f} ({min(values):.2f} to {max(values):.2f})"


def compare(cohort: tuple[int, int], log: pd.DataFrame) -> None:
    """Print the CPU time of /invocations on both servers, in alternating rounds."""
    artifacts = {"script": "lstm.py", "weights": str(next(Path().rglob("model.pt", case_sensitive=True)))}
    Path("served.py").write_text(MLFLOW_MODEL)
    mlflow.pyfunc.save_model("saved", python_model="served.py", artifacts=artifacts, pip_requirements=[])
    histories = [h.tail(200) for _, h in log.groupby("user_id")][:STUDENTS]
    requests: list[tuple[str, object]] = [
        ("/invocations", {"inputs": [{"skills": h["skill_id"].tolist(), "correct": h["correct"].tolist()}]})
        for h in histories
    ]
    serve = ["mlflow", "models", "serve", "-m", "saved", "--env-manager", "local", "-p", "PORT"]
    with server("env", "OMP_NUM_THREADS=1", *serve) as peer:
        rounds = [
            [measure(pid, partial(post_all, port, requests)) for pid, port in (cohort, peer)] for _ in range(ROUNDS + 1)
        ][1:]
    for k, name in enumerate(("cohort", "mlflow")):
        print(f"/invocations, {name}, CPU ms:", summarize([1000 * r[k] / len(requests) for r in rounds]))
    print("ratio:", summarize([ours / theirs for ours, theirs in rounds]))


def main(binary: str, events: str, script: str = "") -> None:
    """Deploy the manual's example, and print its costs."""
    binary = str(Path(binary).resolve())
    log = pd.read_csv(events, dtype={"skill_id": str, "problem_id": str})
    blocks = dict(re.findall(r"(?ms)^```(\w+)\n(.*?)^```", PAGE.read_text()))
    code = Path(script).read_text() if script else blocks["python"]
    with tempfile.TemporaryDirectory() as directory, contextlib.chdir(directory):
        Path("lstm.py").write_text(code)
        Path("lstm.yaml").write_text(blocks["yaml"])
        log.to_csv("events.csv", index=False)
        with server(binary, "dev", "--exec", "python3", "--http", "127.0.0.1:PORT", "--temporary") as (pid, port):

            def run(*arguments: str) -> None:
                subprocess.run([binary, *arguments, "--addr", f"127.0.0.1:{port}", "-q"], check=True)

            print("job, CPU s:", measure(pid, lambda: run("job", "run", "lstm.yaml", "--set", "deploy.replicas=1")))
            run("job", "download", "algebra", "fit")
            log = log.dropna(subset="skill_id")
            attempts: list[tuple[str, object]] = [
                (f"/v1/students/{a.user_id}/attempts", {"id": str(a.Index), "skill": a.skill_id, "correct": True})
                for a in log.sample(STUDENTS, random_state=1).itertuples()
            ]
            print("attempt, CPU ms:", 1000 * measure(pid, lambda: post_all(port, attempts)) / len(attempts))
            compare((pid, port), log)


if __name__ == "__main__":
    main(*sys.argv[1:])
