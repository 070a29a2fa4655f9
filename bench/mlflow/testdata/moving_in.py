"""Fills the MLflow server at argv[1], prints a line, waits for a line, and compares the other servers with it."""
import os
import sys
import tempfile

import mlflow
from mlflow.entities import Dataset, DatasetInput, InputTag, Metric, ViewType

source, *copies = sys.argv[1:]
work = tempfile.mkdtemp(dir=".")
mlflow.set_tracking_uri(source)
client = mlflow.MlflowClient()
with open(f"{work}/model_code.py", "w") as f:
    f.write("import mlflow\nclass M(mlflow.pyfunc.PythonModel):\n"
            "    def predict(self, context, model_input, params=None): return 42\nmlflow.models.set_model(M())\n")

with mlflow.start_run(run_name="in Default") as deleted:
    mlflow.log_metric("auc", 0.5)
client.delete_run(deleted.info.run_id)
client.delete_experiment(client.create_experiment("deleted"))
on_disk = client.create_run(client.create_experiment("on disk", artifact_location=os.path.abspath(f"{work}/store")))
client.log_text(on_disk.info.run_id, "still running", "a/b.txt")
mlflow.set_experiment(experiment_id=client.create_experiment("tuning", tags={"team": "ä"}))
with mlflow.start_run(run_name="parent") as parent:
    values = [float("nan"), float("inf"), float("-inf")] + [1 / k for k in range(1, 1200)]
    client.log_batch(parent.info.run_id, metrics=[Metric("loss/train", v, 1000 + k, k) for k, v in enumerate(values)])
    client.log_inputs(parent.info.run_id, [DatasetInput(Dataset("d", "1", "local", "{}"), [InputTag("mlflow.data.context", "train")])])
    mlflow.log_text("x" * 100_000, "plots/a b+ü.txt")
    model = mlflow.pyfunc.log_model(name="model", python_model=f"{work}/model_code.py", pip_requirements=[])
    mlflow.log_metric("auc", 0.7, model_id=model.model_id)
    for depth in range(3):
        with mlflow.start_run(nested=True):
            mlflow.log_param("depth", depth)
            mlflow.log_metric("auc", 0.8 - depth / 10)
client.create_registered_model("tree", {"k": "v"}, "a model")
for uri in [f"runs:/{parent.info.run_id}/plots", model.model_uri, model.model_uri]:
    client.create_model_version("tree", uri, parent.info.run_id, {"n": "1"}, description="a version",
                                model_id=model.model_id if uri == model.model_uri else None)
client.delete_model_version("tree", "2")
client.transition_model_version_stage("tree", "3", "Production")
client.set_registered_model_alias("tree", "champion", "3")
print("filled", flush=True)
sys.stdin.readline()


def plain(x):
    """Turns entities into comparable values. Lists of entities are sorted."""
    if isinstance(x, dict):
        return {k: plain(v) for k, v in sorted(x.items()) if "deployment_job" not in k}  # a Databricks feature
    if isinstance(x, list):
        return sorted(map(plain, x), key=repr)
    if type(x).__module__.startswith("mlflow.entities") and not isinstance(x, str):
        return plain(vars(x))
    return repr(x) if isinstance(x, float) else None if x == "" else x


def files(uri):
    root = mlflow.artifacts.download_artifacts(uri, dst_path=tempfile.mkdtemp(dir=work))
    return {os.path.relpath(f"{d}/{n}", root): open(f"{d}/{n}", "rb").read() for d, _, names in os.walk(root) for n in names}


def read(url):
    mlflow.set_tracking_uri(url)
    mlflow.set_registry_uri(url)
    c = mlflow.MlflowClient()
    experiments = c.search_experiments(ViewType.ALL)
    ids = [e.experiment_id for e in experiments]
    state = {"experiments": [(e.experiment_id, e.name, e.tags, e.lifecycle_stage, e.name == "Default" or (e.creation_time, e.last_update_time))
                             for e in experiments]}
    state["search"] = [r.info.run_id for r in c.search_runs(ids, "metrics.auc > 0.65", order_by=["metrics.auc DESC"])]
    for run in c.search_runs(ids, run_view_type=ViewType.ALL):
        id = run.info.run_id
        if id == on_disk.info.run_id:  # its files move into cohort
            assert url == source or run.info.artifact_uri.startswith("mlflow-artifacts:"), run.info
            run.info._artifact_uri = None
        state[id] = plain(run)
        state[id, "histories"] = {k: [plain(p) for p in c.get_metric_history(id, k)] for k in run.data.metrics}
        state[id, "files"] = files(f"runs:/{id}/") if c.list_artifacts(id) else {}
    state["logged models"] = plain(list(c.search_logged_models(ids)))
    state["models"] = plain(list(c.search_registered_models()))
    state["versions"] = [plain(v) for v in c.search_model_versions()]
    for uri in ["models:/tree/3", "models:/tree@champion", "models:/tree/Production", f"runs:/{parent.info.run_id}/model"]:
        state[uri] = mlflow.pyfunc.load_model(uri).predict([1])
    state["version 1"] = files("models:/tree/1")
    return state


want, wrong = read(source), 0
assert len(want["search"]) == 3 and len(want[parent.info.run_id, "histories"]["loss/train"]) == 1202
for url in copies:
    got = read(url)
    for key in want.keys() | got.keys():
        if got.get(key) != want.get(key):
            wrong += 1
            print(f"DIFFERENT {url} {key}:\n got {got.get(key)!r:.2500}\nwant {want.get(key)!r:.2500}", file=sys.stderr)
sys.exit(min(wrong, 1))
