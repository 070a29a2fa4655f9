"""Imports an event log with DuckDB, for comparison with cohort's import and shard stages.

Usage: import_duckdb.py [EVENTS PARQUET THREADS TIME]

Reads the CSV file EVENTS, sorts it by student and by the column TIME, and writes it to PARQUET
with zstd compression. Prints the duration in seconds, without the start of Python and of
DuckDB. Without arguments, prints DuckDB's version as JSON.
"""

import json
import sys
import time

import duckdb


def convert(events: str, parquet: str, threads: int, column: str) -> float:
    """Converts the file and returns the duration in seconds."""
    with duckdb.connect(config={"threads": threads, "autoinstall_known_extensions": False}) as db:
        db.execute("SET enable_progress_bar = false")
        start = time.perf_counter()
        db.read_csv(events).order(f"user_id, {column}").write_parquet(parquet, compression="zstd")
        return time.perf_counter() - start


def main(args: list[str]) -> None:
    if args:
        events, parquet, threads, column = args
        print(convert(events, parquet, int(threads), column))
    else:
        print(json.dumps({"version": duckdb.__version__}))


if __name__ == "__main__":
    main(sys.argv[1:])
