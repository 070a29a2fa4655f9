"""Reads all that a server has of some experiments and models through MLflow's client, with names in place of ids and without times."""

import enum
import hashlib
import io
import json
import re
import tempfile
import zipfile
from pathlib import Path

import mlflow
from mlflow.entities import ViewType

CLOCK = re.compile(r"\b\d{13}\b|\d{4}-\d\d-\d\d \d\d:\d\d:\d\d(\.\d+)?")  # The small timestamps that the scenario chooses are kept.
MODEL_UUID = re.compile(r'(model_uuid"?: "?\'?)[0-9a-f]{32}')
DURATION = re.compile(r"(mean|std)_(fit|score)_time")


def to_plain(value):
    """Returns an entity of the client, with all its public properties, as what JSON can hold."""
    if isinstance(value, enum.Enum):
        return value.name
    if isinstance(value, float):
        return repr(value)  # JSON has no NaN.
    if value is None or isinstance(value, (str, int)):
        return value
    if isinstance(value, dict):
        return {key: to_plain(v) for key, v in value.items()}
    if type(value).__module__.startswith("mlflow.entities"):
        names = [name for name in dir(type(value)) if isinstance(getattr(type(value), name), property) and not name.startswith("_")]
        return {name: to_plain(getattr(value, name)) for name in names}
    return [to_plain(v) for v in value]


class EndState:
    def __init__(self, client, prefix):
        self.client = client
        self.filter = f"name LIKE '{prefix}%'"
        self.experiments = {}  # names by id
        self.names = {}  # of runs and logged models, by id

    def read(self):
        """Returns each experiment, run, logged model, registered model and version by its name."""
        state = {}
        for experiment in self.client.search_experiments(ViewType.ALL, filter_string=self.filter):
            self.experiments[experiment.experiment_id] = f"<{experiment.name}>"
            state[f"experiment {experiment.name}"] = to_plain(experiment)
        for run in self.client.search_runs(list(self.experiments), run_view_type=ViewType.ALL):
            self.add(state, run.info.run_id, f"run {run.info.run_name}", self.read_run(run))
        if hasattr(self.client, "search_logged_models"):
            for model in self.client.search_logged_models(list(self.experiments)):
                self.add(state, model.model_id, f"logged model of {self.names[model.source_run_id]}", self.read_logged_model(model))
        for model in self.client.search_registered_models(self.filter):
            state[f"model {model.name}"] = self.read_model(model)
        for found in self.client.search_model_versions(self.filter):
            state[f"version {found.name}/{found.version}"] = {
                "found": to_plain(found),
                "got": to_plain(self.client.get_model_version(found.name, found.version)),
                "download": self.client.get_model_version_download_uri(found.name, found.version),
            }
        return self.normalize(state)

    def add(self, state, key, name, value):
        assert name not in state, f"{name} is there twice"
        self.names[key], state[name] = f"<{name}>", value

    def read_run(self, found):
        run = found.info.run_id
        views = {"found": to_plain(found), "got": to_plain(self.client.get_run(run))}
        for view in views.values():  # The protocol promises no order of these.
            for dataset in view["inputs"]["dataset_inputs"]:
                dataset["tags"].sort(key=lambda tag: tag["key"])
            view["inputs"]["dataset_inputs"].sort(key=lambda d: (d["dataset"]["name"], d["dataset"]["digest"]))
        histories = {key: to_plain(self.client.get_metric_history(run, key)) for key in found.data.metrics}
        return {**views, "histories": histories, "files": self.read_files(found.info.artifact_uri)}

    def read_logged_model(self, found):
        views = {"found": to_plain(found), "got": to_plain(self.client.get_logged_model(found.model_id))}
        for view in views.values():
            view["metrics"] = sorted(view["metrics"] or [], key=lambda m: m["key"])
        return {**views, "files": self.read_files(found.artifact_location)}

    def read_model(self, found):
        views = {"found": to_plain(found), "got": to_plain(self.client.get_registered_model(found.name))}
        for view in views.values():
            view["latest_versions"].sort(key=lambda v: v["version"])
        return views

    def read_files(self, uri):
        with tempfile.TemporaryDirectory() as folder:
            if mlflow.artifacts.list_artifacts(uri):
                mlflow.artifacts.download_artifacts(uri, dst_path=folder)
            return {str(path.relative_to(folder)): describe_file(path) for path in Path(folder).rglob("*") if path.is_file()}

    def normalize(self, value, key=""):
        if DURATION.fullmatch(key):
            return "<duration>"
        if isinstance(value, dict):
            return {k: self.normalize(v, k) for k, v in value.items()}
        if isinstance(value, list):
            return [self.normalize(v) for v in value]
        if key == "mlflow.log-model.history":  # The server writes this JSON, with spaces and an order of keys of its choice.
            value = json.dumps(json.loads(value), sort_keys=True)
        if key == "experiment_id":
            return self.experiments[value]
        if isinstance(value, int) and CLOCK.fullmatch(str(value)):
            return "<time>"
        if not isinstance(value, str):
            return value
        value = re.sub(r"(m-)?[0-9a-f]{32}", lambda m: self.names.get(m[0], m[0]), value)
        value = re.sub(r"(?<=mlflow-artifacts:/)\d+", lambda m: self.experiments[m[0]], value)
        return CLOCK.sub("<time>", MODEL_UUID.sub(r"\1<id>", value))


def describe_file(path):
    """Returns the hash of a file, or what is left of it without the client's own ids and times."""
    content = path.read_bytes()
    if path.name == "MLmodel":  # The size of a model counts the digits of addresses in memory.
        return [line for line in content.decode().splitlines() if not line.startswith("model_size_bytes")]
    if path.name == "estimator.html" and b"GridSearchCV" in content:  # Its cells show durations.
        return hashlib.sha256(re.sub(rb"<td>.*</td>", b"", content)).hexdigest()
    if path.name == "cv_results.csv":  # Its first four columns are durations.
        return [line.split(",", 4)[4] for line in content.decode().splitlines()]
    if path.suffix == ".skops":  # It names its arrays by their addresses in memory.
        with zipfile.ZipFile(io.BytesIO(content)) as archive:
            return sorted(hashlib.sha256(archive.read(name)).hexdigest() for name in archive.namelist() if name != "schema.json")
    return hashlib.sha256(content).hexdigest()
