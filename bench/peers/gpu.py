"""The PyTorch peers of `cohort bench peers --gpu`.

The arguments are the device (cuda or cpu), a directory that cohort writes (see peers_gpu_workload.go) and the number of
threads. On the CPU, the same code runs without CUDA graphs. The program prints its version. Each line on standard input
is then a request "COMMAND WORKLOAD MODE", where WORKLOAD is a subdirectory:

train  trains from the initial weights, and prints {"seconds", "loss", "auc"}.
check  runs the first steps of rekt without dropout, and writes their results to trace.f32.

A request that fails prints {"error"}. A CUDA error can make a process unusable, so the requests run in a child process,
which is replaced after a failure. The child is a fork, because importing PyTorch takes seconds.

The GPU peers must also run on Python 3.12, which many GPU machines have.
"""

import gc
import json
import multiprocessing
import os
import signal
import sys
import traceback
from collections.abc import Callable
from multiprocessing.connection import Connection
from pathlib import Path

import torch

import gpu_dkt
import gpu_dkt_typical
import gpu_rekt
from gpu_training import Mode, Result, Workload

# A request on a GPU takes about a second, and the first also loads cuDNN. The limit ends a request that hangs.
GPU_REQUEST_SECONDS = 30


class Server:
    """Runs requests, and keeps the trainers of the current workload with their CUDA graphs."""

    def __init__(self, device: str, root: Path, threads: int) -> None:
        self.device = torch.device(device)
        self.root = root
        self.workload: Workload | None = None
        self.trainers: dict[Mode, Callable[[], Result]] = {}
        torch.set_num_threads(threads)
        gc.disable()  # destroying an old graph during a capture would invalidate the capture
        if self.device.type == "cuda":
            # The default stream cannot be captured. With one stream for everything, warm-up needs no synchronization.
            torch.cuda.set_stream(torch.cuda.Stream())

    def respond(self, request: str) -> Result | dict[str, str]:
        """Run a request."""
        if request == "version":
            return {"version": self._describe_version()}
        command, name, mode_name = request.split()
        if self.workload is None or self.workload.directory.name != name:
            self.trainers.clear()
            gc.collect()
            torch.cuda.empty_cache()
            self.workload = Workload(self.root / name, self.device)
        mode = Mode.parse(mode_name)
        mode.select_tf32()
        if command == "check":
            return gpu_rekt.check(self.workload, mode)
        if mode not in self.trainers:
            self.trainers[mode] = _new_trainer(self.workload, mode)
        return self.trainers[mode]()

    def _describe_version(self) -> str:
        if self.device.type != "cuda":
            return f"PyTorch {torch.__version__}, on the CPU without CUDA graphs"
        return f"PyTorch {torch.__version__}, cuDNN {torch.backends.cudnn.version()}, {torch.cuda.get_device_name()}"


def _new_trainer(workload: Workload, mode: Mode) -> Callable[[], Result]:
    if workload.settings["event"] == "rekt":
        return gpu_rekt.Trainer(workload, mode, workload.settings["dropout"], len(workload.settings["rates"])).train
    if mode.variant == "typical":
        return gpu_dkt_typical.Trainer(workload).train
    return gpu_dkt.Trainer(workload, mode).train


def _serve(connection: Connection, parent_end: Connection) -> None:
    """Respond to requests in the child process, until a request fails or the parent exits."""
    parent_end.close()
    os.dup2(sys.stderr.fileno(), sys.stdout.fileno())  # a library's messages must not look like responses
    device, root, threads = sys.argv[1:]
    try:
        server = Server(device, Path(root), int(threads))
        while True:
            request = connection.recv()
            signal.alarm(GPU_REQUEST_SECONDS if device == "cuda" else 0)
            connection.send(json.dumps(server.respond(request), allow_nan=False))
            signal.alarm(0)
    except EOFError:
        pass
    except Exception as error:  # noqa: BLE001 (cohort reports the error and continues with the other modes)
        traceback.print_exc()
        reason = str(error).partition("\n")[0]
        connection.send(json.dumps({"error": f"{type(error).__name__}: {reason}"}))
    os._exit(0)  # destructors can hang after a failed capture


class Child:
    """The process that runs the requests."""

    def __init__(self) -> None:
        context = multiprocessing.get_context("fork")
        self.connection, child_end = context.Pipe()
        self.process = context.Process(target=_serve, args=(child_end, self.connection))
        self.process.start()
        child_end.close()

    def request(self, text: str) -> dict[str, object]:
        """Return the response to a request."""
        try:
            self.connection.send(text)
            return json.loads(self.connection.recv())
        except (EOFError, OSError):  # fmt: skip
            self.process.join()
        if self.process.exitcode == -signal.SIGALRM:
            return {"error": f"PyTorch did not finish within {GPU_REQUEST_SECONDS} seconds"}
        return {"error": f"PyTorch exited with status {self.process.exitcode}"}

    def close(self) -> None:
        """End the process, and wait for it."""
        self.connection.close()
        self.process.join()


def main() -> None:
    """Respond to cohort's requests."""
    child = Child()
    try:
        response = child.request("version")
        if "error" in response:
            sys.exit(f"{sys.executable}: {response['error']}")
        print(response["version"], flush=True)
        for line in sys.stdin:
            response = child.request(line.strip())
            if "error" in response:
                child.close()
                child = Child()
            print(json.dumps(response), flush=True)
    finally:
        child.close()


if __name__ == "__main__":
    main()
