"""What people do with MLflow's client, on the server that MLFLOW_TRACKING_URI names.

The argument begins the names of all experiments and models, so that several clients can share a server. While ten clients log, the
script prints the line "midway" and reads a line: the caller may disturb the server in between. Then it prints, as JSON, what the
server answered on the way and what it has at the end.
"""

import json
import math
import random
import sys
import tempfile
import threading
import warnings
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

out, sys.stdout = sys.stdout, sys.stderr

import mlflow
import mlflow.sklearn
import numpy as np
import pandas as pd
from mlflow.entities import Metric, Param, RunTag, ViewType
from mlflow.exceptions import MlflowException
from mlflow.models import infer_signature
from sklearn.linear_model import LogisticRegression, Ridge
from sklearn.model_selection import GridSearchCV

from end_state import EndState

warnings.simplefilter("ignore")  # of stages, which scripts still use
PREFIX = sys.argv[1]
NEWEST = mlflow.__version__.startswith("3.")
REQUIREMENTS = ["scikit-learn"]
CLIENTS, STEPS = 10, 9

# Autologging takes no list of requirements, and would start another Python for each model to find them.
mlflow.models.infer_pip_requirements = lambda *args, **more: REQUIREMENTS

client = mlflow.MlflowClient()
answers = {}
draw = np.random.default_rng(1)
X = pd.DataFrame(draw.normal(size=(60, 3)), columns=["tries", "hints", "seconds"])
y = (X["tries"] - X["hints"] > 0).astype("int64").rename("correct")


def record_refusal(what, call, *args, **more):
    try:
        call(*args, **more)
    except MlflowException as e:
        answers[f"refusal of {what}"] = e.error_code
    else:
        raise AssertionError(f"{what} was not refused")


def read_pages(search, **more):
    """Returns the pages of a search as lists. A server may end with an empty page, which is left out."""
    pages = [search(**more)]
    while pages[-1].token:
        pages.append(search(**more, page_token=pages[-1].token))
    return [list(page) for page in pages if page]


def log_values(run):
    mlflow.log_params({"solver": "lbfgs", "max_iter": 200, "layers": [32, 16], "empty": "", "a/b c.d-e": "größe ≤ 5", "long": "x" * 6000})
    mlflow.log_param("solver", "lbfgs")
    record_refusal("another value of a parameter", client.log_param, run, "solver", "saga")
    record_refusal("a batch that changes a parameter", client.log_batch, run, [Metric("never", 1, 1, 0)], [Param("solver", "saga")])
    for step in range(5):
        mlflow.log_metrics({"loss": 1 / (step + 1), "accuracy": 0.5 + step / 16}, step=step)
    for step, value in enumerate([1.0, math.nan, math.inf, -math.inf, 1e-300]):
        mlflow.log_metric("wild", value, step=step)
    # Metrics of step 0 also go to the run's model, where MLflow's server turns NaN into 0 and cohort does not.
    mlflow.log_metrics({"ends as nan": math.nan, "ends as inf": math.inf}, step=1)
    for value, time, step in [(3, 30, 2), (1, 10, 7), (2, 20, 7), (5, 20, 7), (5, 20, 7), (4, 40, -1)]:
        client.log_metric(run, "unordered", value, timestamp=time, step=step)
    client.log_batch(run, [Metric("long", k / 7, 1000 + k, k) for k in range(1200)], [Param("batched", "yes")], [RunTag("batched", "yes")])
    mlflow.set_tags({"team": "algebra", "draft": "yes", "mlflow.note.content": "The *first* try."})
    mlflow.set_tag("team", "geometry")
    mlflow.delete_tag("draft")
    record_refusal("deleting a tag that is not there", client.delete_tag, run, "draft")
    mlflow.log_input(mlflow.data.from_pandas(X.join(y), name="answers", targets="correct"), "training", tags={"fold": "1"})
    mlflow.log_input(mlflow.data.from_numpy(X.to_numpy()[:10], name="held out"), "validation")


def log_files(run, folder):
    (folder / "plots" / "deep").mkdir(parents=True)
    files = {"plots/a.txt": b"a", "plots/empty": b"", "plots/deep/größe 1+1.csv": b"1,2\n", "large.bin": random.Random(1).randbytes(17 << 20)}
    for name, content in files.items():
        (folder / name).write_bytes(content)
    mlflow.log_artifacts(folder / "plots", "plots")
    mlflow.log_artifact(folder / "large.bin")
    mlflow.log_dict({"window": 50, "skills": ["s1", "s2"]}, "settings/data.json")
    mlflow.log_text("a longer first draft", "notes.txt")
    mlflow.log_text("final", "notes.txt")
    mlflow.log_table({"skill": ["s1"], "auc": [0.75]}, "skills.json")
    mlflow.log_table({"skill": ["s2"], "auc": [0.5]}, "skills.json")
    back = Path(mlflow.artifacts.download_artifacts(run_id=run, dst_path=folder / "back"))
    assert {name: (back / name).read_bytes() for name in files} == files
    assert mlflow.artifacts.load_text(f"runs:/{run}/notes.txt") == "final"
    assert mlflow.artifacts.load_dict(mlflow.get_artifact_uri("settings/data.json"))["window"] == 50


def log_model(strength, **more):
    model = LogisticRegression(C=strength).fit(X, y)
    more["name" if NEWEST else "artifact_path"] = "model"
    if NEWEST:
        more["params"] = {"C": strength}
    info = mlflow.sklearn.log_model(model, signature=infer_signature(X, y), pip_requirements=REQUIREMENTS, **more)
    mlflow.log_metric("fit", model.score(X, y) + strength, **({"model_id": info.model_id} if NEWEST else {}))
    return model, info


def assert_loads(uri, model):
    np.testing.assert_array_equal(mlflow.sklearn.load_model(uri).predict_proba(X), model.predict_proba(X), err_msg=uri)


def quickstart():
    experiment = mlflow.set_experiment(f"{PREFIX} quickstart")
    mlflow.set_experiment_tags({"school": "north", "term": "1"})
    record_refusal("a second experiment of a name", client.create_experiment, experiment.name)
    with mlflow.start_run(run_name="first") as run, tempfile.TemporaryDirectory() as folder:
        log_values(run.info.run_id)
        log_files(run.info.run_id, Path(folder))
        for k, (rate, auc) in enumerate([("0.1", 0.75), ("0.01", 0.875), ("0.001", 0.625), ("1", math.nan)]):
            with mlflow.start_run(run_name=f"trial {k}", nested=True, tags={"parity": "odd" if k % 2 else "even"}) as child:
                mlflow.log_param("rate", rate)
                mlflow.log_metric("auc", auc)
        assert mlflow.get_parent_run(child.info.run_id).info.run_id == run.info.run_id
        model, info = log_model(1.0, registered_model_name=f"{PREFIX}-tutor")
    np.testing.assert_array_equal(mlflow.pyfunc.load_model(info.model_uri).predict(X), model.predict(X))
    assert_loads(f"runs:/{run.info.run_id}/model", model)
    with mlflow.start_run(run.info.run_id):
        mlflow.log_metric("resumed", 1)
    try:
        with mlflow.start_run(run_name="crashes"):
            raise ZeroDivisionError
    except ZeroDivisionError:
        client.update_run(mlflow.last_active_run().info.run_id, name="crashed")
    return model


def registry(first):
    name = f"{PREFIX}-tutor"
    with mlflow.start_run(run_name="second") as run:
        second, info = log_model(0.125)
    mlflow.register_model(info.model_uri, name, tags={"checked": "no"})
    source = {"source": info.model_uri, "model_id": info.model_id} if NEWEST else {"source": f"{run.info.artifact_uri}/model"}
    for _ in range(2):
        client.create_model_version(name, run_id=run.info.run_id, description="again", **source)
    client.update_registered_model(name, "Knows who answers correctly.")
    client.update_model_version(name, "1", "The first.")
    for key in ("task", "draft"):
        client.set_registered_model_tag(name, key, "classification")
        client.set_model_version_tag(name, "1", key, "approved")
    client.delete_registered_model_tag(name, "draft")
    client.delete_model_version_tag(name, "1", "draft")

    for alias, version in [("champion", "1"), ("Challenger", "2"), ("champion", "2"), ("old", "1"), ("doomed", "4")]:
        client.set_registered_model_alias(name, alias, version)
    client.delete_registered_model_alias(name, "old")
    assert_loads(f"models:/{name}/1", first)
    assert_loads(f"models:/{name}@champion", second)
    client.transition_model_version_stage(name, "1", "Production")
    client.transition_model_version_stage(name, "2", "production", archive_existing_versions=True)
    client.transition_model_version_stage(name, "3", "Staging")
    client.transition_model_version_stage(name, "4", "Staging")
    answers["latest versions"] = sorted((v.current_stage, v.version) for v in client.get_latest_versions(name))
    assert_loads(f"models:/{name}/Production", second)
    client.delete_model_version(name, "4")
    assert_loads(f"models:/{name}/latest", second)
    answers["version after a deleted one"] = mlflow.register_model(info.model_uri, name).version

    copy = client.copy_model_version(f"models:/{name}@champion", f"{PREFIX}-copy")
    client.rename_registered_model(copy.name, f"{PREFIX}-Released Tutor")
    assert_loads(f"models:/{PREFIX}-Released Tutor/1", second)
    client.create_registered_model(f"{PREFIX}-empty", {"task": "none"}, "Has no versions.")
    client.copy_model_version(f"models:/{name}/1", f"{PREFIX}-gone")
    client.delete_registered_model(f"{PREFIX}-gone")
    record_refusal("a second model of a name", client.create_registered_model, name)
    record_refusal("a model's old name", client.get_registered_model, copy.name)
    record_refusal("a deleted version", client.get_model_version, name, "4")
    record_refusal("a deleted version's alias", client.get_model_version_by_alias, name, "doomed")
    record_refusal("an unknown stage", client.transition_model_version_stage, name, "1", "Testing")
    if NEWEST:
        mlflow.set_logged_model_tags(info.model_id, {"size": "small", "draft": "yes"})
        mlflow.delete_logged_model_tag(info.model_id, "draft")


def delete_and_restore():
    experiments = [client.create_experiment(f"{PREFIX} {name}") for name in ("deleted", "restored", "with deleted runs")]
    runs = [client.create_run(experiments[min(k, 2)], run_name=f"disposable {k}").info.run_id for k in range(4)]
    for experiment, run in zip(experiments, runs[2:]):
        client.delete_experiment(experiment)
        client.delete_run(run)
    client.restore_experiment(experiments[1])
    client.rename_experiment(experiments[1], f"{PREFIX} renamed")
    client.restore_run(runs[3])
    client.set_terminated(runs[3], "KILLED")
    record_refusal("logging to a deleted run", client.log_metric, runs[2], "late", 1)
    record_refusal("a run in a deleted experiment", client.create_run, experiments[0])
    record_refusal("an unknown run", client.get_run, "0" * 32)


def autolog():
    mlflow.set_experiment(f"{PREFIX} autolog")
    mlflow.sklearn.autolog(registered_model_name=f"{PREFIX}-automatic")
    with mlflow.start_run(run_name="ridge") as run:
        model = Ridge(alpha=0.5).fit(X, y)
    mlflow.sklearn.autolog(log_models=False)
    with mlflow.start_run(run_name="grid") as grid:
        GridSearchCV(Ridge(), {"alpha": [0.1, 10]}, cv=2).fit(X, y)
    mlflow.sklearn.autolog(disable=True)
    # Autologging only warns of what fails.
    data = client.get_run(run.info.run_id).data
    assert data.params["alpha"] == "0.5" and data.metrics["training_score"] == model.score(X, y)
    np.testing.assert_array_equal(mlflow.pyfunc.load_model(f"models:/{PREFIX}-automatic/1").predict(X), model.predict(X))
    children = client.search_runs([grid.info.experiment_id], f"tags.mlflow.parentRunId = '{grid.info.run_id}'")
    assert len(children) == 2
    for child in children:  # The server has drawn their names.
        client.update_run(child.info.run_id, name=f"alpha {child.data.params['alpha']}")


def ten_clients():
    """Each client logs to a run of its own and to a shared one.

    The server is disturbed after a third of the steps, and the last third waits for that. No run is created meanwhile: the protocol has
    no ids of requests, so any server may create a run twice if its first answer is lost.
    """
    experiment = client.create_experiment(f"{PREFIX} ten clients")
    shared = client.create_run(experiment, run_name="shared").info.run_id
    created, disturbed = threading.Barrier(CLIENTS, timeout=120), threading.Event()

    def log(k):
        own = mlflow.MlflowClient()
        run = own.create_run(experiment, run_name=f"client {k}").info.run_id
        created.wait()
        for step in range(STEPS):
            if (k, step) == (0, STEPS // 3):
                print("midway", file=out, flush=True)
                sys.stdin.readline()
                disturbed.set()
            if step == 2 * STEPS // 3:
                assert disturbed.wait(120)
            calls = [
                lambda: own.log_metric(run, "loss", k + 1 / (step + 1), step=step),
                lambda: own.log_metric(shared, "all", k, timestamp=1 + step * CLIENTS + k, step=step),
                lambda: own.log_param(run, f"p{step}", k),
                lambda: own.set_tag(run, "step", step),
                lambda: own.log_text(run, f"{k} {step}", f"steps/{step % 3}.txt"),
            ]
            for n in range(len(calls)):  # Calls of each kind are on their way at any time.
                calls[(k + n) % len(calls)]()
        own.set_terminated(run)

    with ThreadPoolExecutor(CLIENTS) as pool:
        list(pool.map(log, range(CLIENTS)))
    assert len(client.get_metric_history(shared, "all")) == CLIENTS * STEPS


def search_runs(experiments):
    for condition, order in [
        ("metrics.auc > 0.7", ["metrics.auc DESC"]),
        ("params.rate LIKE '0.0%' and tags.parity != 'none'", ["params.rate"]),
        ("attributes.run_name ILIKE 'TRIAL%'", ["metrics.auc"]),
        ("attributes.run_name LIKE 'trial%'", ["tags.parity DESC", "metrics.auc DESC"]),
        ("metrics.auc != 0.75", []),
        ("attributes.status != 'FINISHED'", ["attributes.status"]),
        ("metrics.loss <= 6.5 AND attributes.start_time > 0", ["metrics.loss DESC"]),
        ("params.`a/b c.d-e` = 'größe ≤ 5' AND metrics.`ends as inf` > 1e300", []),
        ("datasets.name = 'answers' AND datasets.context = 'training'", []),
        ("", ["metrics.fit DESC", "params.rate DESC"]),
    ]:
        pages = read_pages(client.search_runs, experiment_ids=experiments, filter_string=condition, order_by=[*order, "run_name"], max_results=7)
        assert pages, condition
        answers[f"runs where {condition} by {order}"] = [[r.info.run_name for r in page] for page in pages]
    answers["deleted runs"] = [r.info.run_name for r in client.search_runs(experiments, run_view_type=ViewType.DELETED_ONLY)]
    frame = mlflow.search_runs(experiment_names=[f"{PREFIX} quickstart"])
    answers["data frame"] = {"columns": sorted(frame.columns), "runs": list(frame["tags.mlflow.runName"])}
    record_refusal("a filter with OR", client.search_runs, experiments, "metrics.a > 1 OR metrics.b > 1")


def search():
    ours = f"name LIKE '{PREFIX}%'"
    experiments = [e.experiment_id for e in client.search_experiments(filter_string=ours)]
    search_runs(experiments)
    for what, call, condition, order in [
        ("experiments", client.search_experiments, ours, ["name DESC"]),
        ("experiments", client.search_experiments, f"{ours} AND tags.school = 'north'", None),
        ("models", client.search_registered_models, ours, None),
        ("models", client.search_registered_models, f"{ours} AND tags.task ILIKE 'CLASS%'", ["name DESC"]),
        ("versions", client.search_model_versions, ours, ["name", "version_number DESC"]),
        ("versions", client.search_model_versions, f"name = '{PREFIX}-tutor' AND tags.checked = 'no'", None),
    ]:
        pages = read_pages(call, filter_string=condition, order_by=order, max_results=2)
        assert pages, condition
        answers[f"{what} where {condition}"] = [[(x.name, getattr(x, "version", None)) for x in page] for page in pages]
    if NEWEST:
        for condition, ascending in [("metrics.fit > 0", True), ("metrics.fit > 0", False), ("params.C = '1.0'", True), ("tags.size = 'small'", True)]:
            order = [{"field_name": "metrics.fit", "ascending": ascending}]
            pages = read_pages(client.search_logged_models, experiment_ids=experiments, filter_string=condition, order_by=order, max_results=1)
            assert pages, condition
            answers[f"logged models where {condition}, ascending {ascending}"] = [[m.params["C"] for m in page] for page in pages]


registry(quickstart())
delete_and_restore()
autolog()
ten_clients()
search()
json.dump({"version": mlflow.__version__, "answers": answers, "state": EndState(client, PREFIX).read()}, out)
