"""Writes runs into the SQLite file of an MLflow server. The arguments are the file and an experiment; the input is the runs as JSON.

The server has logged the first run already, and its rows must be those that this script would write.
"""

import json
import sqlite3
import sys
import uuid

database, experiment = sqlite3.connect(sys.argv[1], timeout=60), int(sys.argv[2])
database.row_factory = sqlite3.Row


def make_rows(run, run_id):
    """Returns the rows of a run by their table."""
    info = {
        "name": run["name"],
        "source_type": "UNKNOWN",
        "source_name": "",
        "entry_point_name": "",
        "user_id": "bench",
        "status": "FINISHED",
        "start_time": run["start"],
        "end_time": run["end"],
        "source_version": "",
        "lifecycle_stage": "active",
        "artifact_uri": f"mlflow-artifacts:/{experiment}/{run_id}/artifacts",
        "experiment_id": experiment,
        "deleted_time": None,
    }
    metrics = [{**point, "is_nan": 0} for point in run["metrics"]]
    tags = [*run["tags"], {"key": "mlflow.runName", "value": run["name"]}]
    tables = {"runs": [info], "params": run["params"], "metrics": metrics, "latest_metrics": metrics, "tags": tags}
    return {table: [{**row, "run_uuid": run_id} for row in rows] for table, rows in tables.items()}


first, *others = json.load(sys.stdin)
((first_id,),) = database.execute("SELECT run_uuid FROM runs WHERE experiment_id = ?", [experiment])
for table, rows in make_rows(first, first_id).items():
    stored = [dict(row) for row in database.execute(f"SELECT * FROM {table} WHERE run_uuid = ?", [first_id])]
    assert len(stored) == len(rows) and all(row in stored for row in rows), f"the server's rows of {table} are {stored}, not {rows}"

with database:
    for run in others:
        for table, rows in make_rows(run, uuid.uuid4().hex).items():
            database.executemany(f"INSERT INTO {table} ({', '.join(rows[0])}) VALUES (:{', :'.join(rows[0])})", rows)
