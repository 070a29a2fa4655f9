"""MLflow's own client against a cluster. Input is JSON: url, and what the command line says of the jobs and versions.

The cluster has the model algebra (rekt, deployed) and the model classic (dkt, deployed), whose version 1 is in production and
whose version 2 fails a gate. It prints the client's version, or ends with a failed assertion.
"""

import json
import os
import sys
import warnings

job = json.load(sys.stdin)
sys.path[:0] = [job["library"]] if job["library"] else []
os.environ["MLFLOW_TRACKING_URI"] = job["url"]
out, sys.stdout = sys.stdout, sys.stderr

import mlflow
import numpy as np
import pandas as pd
import requests
from mlflow.deployments import get_deploy_client
from mlflow.exceptions import MlflowException

warnings.simplefilter("ignore", FutureWarning)  # of stages, which scripts still use
client = mlflow.MlflowClient()


def refused(code, text, call, *args, **more):
    try:
        call(*args, **more)
    except MlflowException as e:
        assert e.error_code == code and text in e.message, (e.error_code, e.message)
    else:
        raise AssertionError(f"{call.__name__} was not refused")


def trainings_are_runs():
    compared = {r["id"]: r for r in job["compared"]["runs"]}
    frame = mlflow.search_runs().set_index("run_id")
    assert sorted(frame.index) == sorted(compared) and frame["start_time"].is_monotonic_decreasing
    for name, r in compared.items():
        row = frame.loc[name]
        assert (row["status"], row["tags.mlflow.runName"]) == ("FINISHED", r["nickname"])
        assert (row["metrics.test_auc"], row["metrics.best_valid_auc"]) == (r["test"]["auc"], r["best"]["valid_auc"])
        assert row["metrics.valid_loss"] == r["last"]["valid_loss"]
        history = client.get_metric_history(name, "valid_auc")
        assert [(m.step, m.value) for m in history] == [(e["epoch"], e["valid_auc"]) for e in r["epochs"]]

    ranked = mlflow.search_runs(experiment_names=["Default"], order_by=["metrics.best_valid_auc DESC"])
    assert list(ranked["run_id"]) == list(compared)
    (run,) = client.search_runs(["0"], "params.`model.kind` = 'rekt' AND metrics.test_auc > 0.5 AND dataset.context = 'training'")
    assert run.data.tags["cohort.model"] == "models:/algebra/1" and run.data.params["model.hidden"] == "32"
    assert [d.dataset.name for d in client.get_run(run.info.run_id).inputs.dataset_inputs] != []
    first = client.search_runs(["0"], max_results=2)
    rest = client.search_runs(["0"], max_results=2, page_token=first.token)
    assert [r.info.run_id for r in [*first, *rest]] == list(frame.index) and not rest.token
    assert [e.name for e in mlflow.search_experiments()] == ["Default"] and mlflow.get_experiment_by_name("other") is None
    refused("INVALID_PARAMETER_VALUE", "expected AND, got OR", mlflow.search_runs, filter_string="metrics.a > 1 OR metrics.b > 1")
    refused("RESOURCE_DOES_NOT_EXIST", "Run with id=none not found", client.get_run, "none")
    refused("ENDPOINT_NOT_FOUND", "not traces", client.delete_traces, "0", max_timestamp_millis=1)


def models_are_registered():
    assert [m.name for m in client.search_registered_models()] == ["algebra", "classic"]
    versions = client.search_model_versions("name = 'classic'", order_by=["version_number"])
    assert [(v.version, v.current_stage) for v in versions] == [("1", "Production"), ("2", "None")]
    assert client.get_run(versions[1].run_id).data.tags["cohort.model"] == "models:/classic/2"
    assert [v.version for v in client.get_latest_versions("classic", ["production"])] == ["1"]

    refused("INVALID_STATE", "is below 0.999", client.transition_model_version_stage, "classic", "2", "Production")
    assert client.transition_model_version_stage("classic", "2", "Staging").current_stage == "Staging"
    client.transition_model_version_stage("classic", "2", "None")
    client.set_registered_model_alias("classic", "challenger", "2")
    assert client.get_model_version_by_alias("classic", "challenger").version == "2"
    assert {k: str(v) for k, v in client.get_registered_model("classic").aliases.items()} == {"challenger": "2"}
    refused("INVALID_STATE", "has the alias challenger", client.delete_model_version, "classic", "2")
    client.delete_registered_model_alias("classic", "challenger")
    assert client.update_model_version("classic", "2", f"seen by {mlflow.__version__}").description.endswith(mlflow.__version__)


def models_predict_as_their_replicas():
    answers = pd.DataFrame(job["answers"])
    served = get_deploy_client(job["url"])
    assert [e.name for e in served.list_endpoints()] == ["algebra", "classic"]
    assert served.get_endpoint("algebra").model.provider == "cohort"
    client.set_registered_model_alias("algebra", "champion", "1")
    run = client.get_model_version("algebra", "1").run_id
    assert [f.path for f in client.list_artifacts(run)] == ["model"]
    assert "model/MLmodel" in [f.path for f in mlflow.artifacts.list_artifacts(run_id=run, artifact_path="model")]
    for uri in ("models:/algebra/1", "models:/algebra@champion", f"runs:/{run}/model", "models:/classic/Production"):
        name = "classic" if "classic" in uri else "algebra"
        request = {"dataframe_split": answers.to_dict("split"), "params": {"output": "named"}}
        want = served.predict(endpoint=name, inputs=request)["predictions"]
        assert want == requests.post(f"{job['url']}/invocations?model={name}", json=request).json()["predictions"]
        got = mlflow.pyfunc.load_model(uri).predict(answers)
        assert list(got.index) == list(answers["student"].unique()) and got.shape[1] == len(want[0])
        np.testing.assert_allclose(got, pd.DataFrame(want)[got.columns], rtol=0, atol=1e-5, err_msg=uri)


def loaded_models_read_times_as_their_replicas():
    """Each form of a time column gives the same predictions, and a warning in the same cases."""
    answers = pd.DataFrame(job["answers"])[:102]
    minutes = pd.Series(np.arange(len(answers))[::-1] // 2 * 700)  # newest first, in pairs of the same time
    times = pd.Timestamp("2026-03-10") + pd.to_timedelta(minutes, unit="min")
    seconds = (times - pd.Timestamp(0)) // pd.Timedelta(seconds=1)
    forms = {
        "datetime": times, "with a zone": times.dt.tz_localize("Asia/Tokyo"), "text": times.astype(str), "date": times.dt.date,
        "seconds": seconds + 0.5, "milliseconds": seconds * 1000, "nanoseconds": seconds * 10**9, "spreadsheet": seconds / 86400 + 25569,
        "compact": times.dt.strftime("%Y%m%d").astype(int), "order": minutes, "words": "soon", "a gap": times.mask(times.index == 7),
    }
    for name in ("algebra", "classic"):
        model = mlflow.pyfunc.load_model(f"models:/{name}/1")
        for form, column in forms.items():
            for params in ({}, {"at": "2026-04-28T23:00:00", "zone": "Pacific/Auckland"}, {"at": "2026-03-20"}):
                frame, case = answers.assign(time=column), f"{name}, {form}, {params}"
                url = f"{job['url']}/endpoints/{name}/invocations"
                want = requests.post(url, frame.to_csv(), params=params, headers={"Content-Type": "text/csv"}).json()
                with warnings.catch_warnings(record=True) as caught:
                    warnings.simplefilter("always")
                    got = model.predict(frame, params=params)
                np.testing.assert_allclose(got, want["predictions"], rtol=0, atol=1e-5, err_msg=case)
                for said in (str([w.message for w in caught]), str(want.get("warnings"))):
                    assert ("time is ignored" in said) == (form in ("words", "a gap")), f"{case}: {said}"


def loaded_models_read_submissions_as_their_replicas():
    """Answers with the same value in the column together count as one submission, also beyond the first 1,000 answers."""
    answers = pd.DataFrame(job["answers"])
    position = answers.groupby("student").cumcount()
    frame = answers.assign(together=position // 300)
    url = f"{job['url']}/endpoints/algebra/invocations"
    want = requests.post(url, frame.to_csv(), headers={"Content-Type": "text/csv"}).json()
    got = mlflow.pyfunc.load_model("models:/algebra/1").predict(frame)
    np.testing.assert_allclose(got, want["predictions"], rtol=0, atol=1e-5)


trainings_are_runs()
models_are_registered()
models_predict_as_their_replicas()
loaded_models_read_times_as_their_replicas()
loaded_models_read_submissions_as_their_replicas()
json.dump(mlflow.__version__, out)
