"""Imports an event log with DuckDB, for comparison with cohort's import and shard stages.

Usage: import_duckdb.py [EVENTS PARQUET THREADS TIME STUDENT]

Reads the CSV, JSON or Parquet file EVENTS, sorts it by the columns STUDENT and TIME, and writes it
to PARQUET with zstd compression. Prints the duration in seconds, without the start of Python and
of DuckDB. Without arguments, prints DuckDB's version as JSON.
"""

import json
import sys
import time
from pathlib import Path

import duckdb


def read(db: duckdb.DuckDBPyConnection, events: str) -> duckdb.DuckDBPyRelation:
    """Opens the file in the format that its name indicates."""
    suffixes = set(Path(events.lower()).suffixes)
    if ".parquet" in suffixes:
        return db.read_parquet(events)
    if suffixes & {".json", ".jsonl", ".ndjson"}:
        return db.read_json(events)
    return db.read_csv(events)


def convert(events: str, parquet: str, threads: int, columns: list[str]) -> float:
    """Converts the file and returns the duration in seconds."""
    order = ", ".join('"' + column.replace('"', '""') + '"' for column in columns)
    with duckdb.connect(config={"threads": threads, "autoinstall_known_extensions": False}) as db:
        db.execute("SET enable_progress_bar = false")
        start = time.perf_counter()
        read(db, events).order(order).write_parquet(parquet, compression="zstd")
        return time.perf_counter() - start


def main(args: list[str]) -> None:
    if args:
        events, parquet, threads, time_column, student_column = args
        print(convert(events, parquet, int(threads), [student_column, time_column]))
    else:
        print(json.dumps({"version": duckdb.__version__}))


if __name__ == "__main__":
    main(sys.argv[1:])
