"""Trains a model on the MoFaCTS log, and asks for the same predictions on every path. Input is JSON: url, log, and the number
of students. Prints as JSON a table of students by skills for each path."""

import json
import os
import sys
import tempfile
import warnings

job = json.load(sys.stdin)
sys.path.insert(0, "../python/src")
os.environ["MLFLOW_TRACKING_URI"] = job["url"]
out, sys.stdout = sys.stdout, sys.stderr

import cohort
import mlflow
import numpy as np
import onnxruntime
import pandas as pd
import requests

log = pd.read_csv(job["log"]).query("Outcome != 'STUDY'")
log = pd.DataFrame({
    "student": log["Anon.Student.Id"],
    "skill": "s" + log["KC..Cluster."].str.split().str[0],
    "item": "q" + log["KC..Default."].str.split().str[0],
    "correct": (log["Outcome"] == "CORRECT").astype(int),
    "time": log["CF..Response.Time."].astype("int64"),
    "elapsed": log["CF..End.Latency."].clip(lower=0).astype("int64"),
})
ids = list(log["student"].unique()[: job["students"]])
answers = log[log["student"].isin(ids)].sort_values("time", kind="stable")
client = cohort.Client(job["url"])
settings = {"train": {"epochs": 2}, "data": {"columns": {"elapsed": "elapsed"}}}
model = client.train(log[~log["student"].isin(ids)], "stats", settings=settings, progress=False)

# The students' API takes no past date. Move each history to yesterday or up to 20 days before, so that the pauses differ.
DAY, ZONE = 86_400_000, "America/New_York"
now = pd.Timestamp.now(ZONE)
day = (now + pd.Timedelta(days=2)).strftime("%Y-%m-%d")
ends = answers["student"].map({s: now.value // 10**6 - (1 + k % 20) * DAY for k, s in enumerate(ids)})
answers["time"] += ends - answers.groupby("student")["time"].transform("max")
answers["order"] = range(len(answers))

with tempfile.TemporaryDirectory() as directory:
    path = mlflow.artifacts.download_artifacts("models:/stats/1", dst_path=directory)
    session = onnxruntime.InferenceSession(os.path.join(path, "model.onnx"))
skills = json.loads(session.get_modelmeta().custom_metadata_map["skills"])
paths = {"students": [], "onnx": []}
for student in ids:
    rows = answers[answers["student"] == student]
    attempts = rows[["skill", "item"]].assign(correct=rows["correct"] == 1, time_us=rows["time"] * 1000, elapsed_ms=rows["elapsed"])
    client.answers(student, attempts.to_dict("records"))
    p = client.student(student, at=day, zone=ZONE)["p"]
    paths["students"].append([p[skill] for skill in skills])
    inputs = {name: column.to_numpy(object if name in ("skill", "item") else "int64") for name, column in attempts.items()}
    asked = {"ask_time_us": np.array(pd.Timestamp(day, tz=ZONE).value // 1000), "planned": np.array(True)}
    paths["onnx"].append(session.run(["p"], inputs | asked)[0].tolist())
paths["class"] = [[s["p"][skill] for skill in skills] for s in client.students(ids, at=day, zone=ZONE)]


def table(frame):
    return frame.loc[ids, skills].to_numpy().tolist()


# The frames come newest first, and each path gets another form of the times.
frame = answers[::-1]
dated = frame.assign(time=pd.to_datetime(frame["time"], unit="ms", utc=True).dt.tz_convert(ZONE))
reply = requests.post(f"{job['url']}/invocations", frame.to_csv(), params={"at": day, "zone": ZONE}, headers={"Content-Type": "text/csv"}).json()
assert "warnings" not in reply, reply["warnings"]
paths["invocations"] = table(pd.DataFrame(reply["predictions"], frame["student"].unique(), skills))
loaded = mlflow.pyfunc.load_model("models:/stats/1")
with warnings.catch_warnings():
    warnings.simplefilter("error", UserWarning)
    paths["predict"] = table(model.predict(dated, at=day, zone=ZONE))
    paths["load_model"] = table(loaded.predict(dated.astype({"time": str}), params={"at": day, "zone": ZONE}))
json.dump({"paths": paths, "untimed": table(model.predict(answers.drop(columns="time"), without=["time"]))}, out)
