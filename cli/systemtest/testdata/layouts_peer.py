"""Writes one log in many formats and directory layouts, with pandas, pyarrow and DuckDB.

Standard input has {"dir": PATH}. Standard output maps the name of each directory below PATH to the keys of the
job file's data section that it needs.
"""

import json
import sys
from pathlib import Path

import duckdb
import pandas as pd
import pyarrow as pa
import pyarrow.parquet as pq

root = Path(json.load(sys.stdin)["dir"])
layouts: dict[str, dict[str, str]] = {}
log = pd.DataFrame(
    {
        "student": f"learner {s}",
        "item": f"q{(s + k) % 7}",
        "skill": ["ratio", "área/volume", "x=y"][(s + k) % 7 % 3],
        "correct": (s * 7 + k * k) % 3 > 0,
        "timestamp": pd.Timestamp("2025-03-08 09:00:00") + pd.Timedelta(hours=7 * k, minutes=s, seconds=k),
    }
    for s in range(6)
    for k in range(12)
)


def directory(name: str, **settings: str) -> Path:
    layouts[name] = settings
    (root / name).mkdir()
    return root / name


def copy(query: str, to: Path, options: str) -> None:
    duckdb.sql(f"COPY ({query}) TO '{to}' ({options})")


for ending in ("csv", "csv.gz", "csv.bz2", "csv.xz", "zip"):
    log.to_csv(directory(f"pandas-{ending}") / f"log.{ending}", index=False)
log.to_csv(directory("pandas-tsv-utf16") / "log.tsv", sep="\t", encoding="utf-16")
log.to_csv(directory("pandas-semicolons", encoding="windows-1252") / "log.txt", sep=";", encoding="cp1252", index=False)
log.to_json(directory("pandas-json-lines") / "log.jsonl", orient="records", lines=True, date_format="iso")
log.to_json(directory("pandas-json-list") / "log.json", orient="records", date_format="iso")
log.to_json(directory("pandas-json-object") / "log.json", orient="table", indent=2)
log.to_excel(directory("pandas-excel") / "log.xlsx", index=False)
log.set_index(["student", "item"]).to_excel(directory("pandas-excel-merged") / "log.xlsx")
log.to_parquet(directory("pandas-parquet") / "log.parquet")
log.to_parquet(directory("pandas-parquet-unnamed") / "000000_0")

table = pa.Table.from_pandas(log, preserve_index=False)
pq.write_to_dataset(table, directory("pyarrow-by-skill"), partition_cols=["skill"])
pq.write_to_dataset(table, directory("pyarrow-by-student-and-item"), partition_cols=["student", "item"])
by_student = directory("pyarrow-file-per-student", student="$file")
for student, answers in log.groupby("student"):
    pq.write_table(pa.Table.from_pandas(answers.drop(columns="student")), by_student / f"{student}.parquet")

copy("FROM log", directory("duckdb-parquet") / "log.parquet", "FORMAT parquet, COMPRESSION zstd")
copy("FROM log", directory("duckdb-csv-zstd") / "log.csv.zst", "FORMAT csv")
copy("FROM log", directory("duckdb-json") / "log.json", "FORMAT json")
split = "SELECT * EXCLUDE (timestamp), timestamp::DATE AS date, timestamp::TIME AS time FROM log"
for kind in ("csv", "parquet", "json"):
    copy(split, directory(f"duckdb-{kind}-date-and-time", time="date + time") / f"log.{kind}", f"FORMAT {kind}")
for kind in ("csv", "parquet"):
    copy(split, directory(f"duckdb-{kind}-by-date", time="date + time"), f"FORMAT {kind}, PARTITION_BY (date)")

# The log spans the start of daylight saving time in New York.
local = log.timestamp.dt.tz_localize("UTC").dt.tz_convert("America/New_York").dt.strftime("%Y/%m/%d %I:%M:%S %p %Z")
log.assign(timestamp=local).to_csv(directory("zone-names", time_zone="America/New_York") / "log.csv", index=False)
ticks = log.timestamp.astype("datetime64[ns]").astype("int64") // 100 + 621_355_968_000_000_000
log.assign(timestamp=ticks).to_parquet(directory("ticks") / "log.parquet")

lists = log.assign(correct=log.correct.astype(int)).astype(str).groupby("student").agg(",".join)
lists.to_csv(directory("sequences", layout="sequences") / "log.csv")

parts = directory("parts-with-one-header")
for k in range(3):
    log[24 * k : 24 * k + 24].to_csv(parts / f"part-{k}.csv", index=False, header=k == 0)

stray = log.assign(student="never committed")
spark = directory("spark")
(spark / "_temporary/0").mkdir(parents=True)
(spark / "_SUCCESS").touch()
log.to_parquet(spark / "part-00000.snappy.parquet")
stray.to_parquet(spark / "_temporary/0/part-00001.snappy.parquet")

databricks = directory("databricks")
for write, rows in (("11", log), ("22", stray)):
    (databricks / f"_started_{write}").touch()
    rows.to_parquet(databricks / f"part-00000-tid-{write}-a-1-c000.snappy.parquet")
(databricks / "_committed_11").write_text('{"added":["part-00000-tid-11-a-1-c000.snappy.parquet"],"removed":[]}')

json.dump(layouts, sys.stdout)
