"""Checks an ONNX file of kind rekt and runs it. Each line of input is JSON: file, and histories, each a list of calls
that pass the state on. Prints as JSON two lists for each history: p_before of all calls, with -1 for NaN, and p of the
last. With wrong, a list of calls, in place of histories, it prints the runtime's error for each."""
import json
import sys

import numpy
import onnx
import onnxruntime


def run(job):
    onnx.checker.check_model(job["file"], full_check=True)
    options = onnxruntime.SessionOptions()
    options.intra_op_num_threads = 1
    session = onnxruntime.InferenceSession(job["file"], options, providers=["CPUExecutionProvider"])
    results = []
    for call in job.get("wrong", []):
        quiet = onnxruntime.RunOptions()
        quiet.log_severity_level = 4
        try:
            session.run(None, call, quiet)
            results.append("no error")
        except onnxruntime.capi.onnxruntime_pybind11_state.Fail as error:
            results.append(str(error))
    for calls in job.get("histories", []):
        state, all_before = {}, []
        for call in calls:
            before, p, *after = session.run(None, state | {name: numpy.array(value) for name, value in call.items()})
            state = dict(zip(["state_names", "state_marks", "state_cells"], after))
            all_before += numpy.nan_to_num(before, nan=-1).tolist()
        results += [all_before, p.tolist()]
    return results


for line in sys.stdin:
    print(json.dumps(run(json.loads(line))), flush=True)
