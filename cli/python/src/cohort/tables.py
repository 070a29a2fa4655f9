"""Accepts polars and Arrow tables. Neither library is imported unless the caller passes one of its tables."""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING, Any, Protocol

if TYPE_CHECKING:
    from pandas import DataFrame


class ArrowStream(Protocol):
    """A table with the Arrow PyCapsule interface, such as a polars DataFrame or a pyarrow Table."""

    def __arrow_c_stream__(self, requested_schema: Any = None) -> object:
        """Export the table."""


type Table = DataFrame | ArrowStream


def to_pandas(data: Table) -> DataFrame:
    """Return a table as a pandas DataFrame.

    The libraries' own conversions are not used. They turn integer columns with nulls into floats, which corrupts long
    IDs, and lists into NumPy arrays, whose text form is abbreviated. The polars conversion also needs pyarrow.
    """
    pandas = import_pandas()
    given: Any = data
    if isinstance(given, pandas.DataFrame):
        columns = None
    elif type(given).__module__.startswith("polars.") and hasattr(given, "get_columns"):
        columns = {column.name: _from_polars(column) for column in given.get_columns()}
    elif hasattr(given, "__arrow_c_stream__") and len(getattr(given, "shape", (0, 0))) == 2:
        table = _import_pyarrow().table(given)
        if len(set(table.column_names)) < table.num_columns:
            raise ValueError(f"data has several columns with the same name: {', '.join(table.column_names)}")
        columns = {name: _from_arrow(table[name]) for name in table.column_names}
    else:
        advice = "call its collect method" if hasattr(given, "collect") else "pass a pandas, polars or Arrow table"
        raise TypeError(f"data is a {type(given).__name__}, not a table with one row per answer: {advice}")
    frame: DataFrame = given if columns is None else pandas.DataFrame(columns)
    return frame


def import_pandas() -> Any:
    """Return the pandas module, which is an optional dependency."""
    try:
        import pandas
    except ImportError as e:
        raise ImportError("this method requires pandas: run 'pip install pandas'") from e
    return pandas


def _import_pyarrow() -> Any:
    try:
        return import_module("pyarrow")
    except ImportError as e:
        raise ImportError("this kind of table requires pyarrow: run 'pip install pyarrow'") from e


def _from_polars(column: Any) -> Any:
    pandas, kind = import_pandas(), column.dtype
    if kind.is_integer() and column.null_count():
        return pandas.Series(column.to_list(), dtype="UInt64" if kind.is_unsigned_integer() else "Int64")
    if kind.is_nested():
        return pandas.Series(column.to_list(), dtype=object)
    values = pandas.Series(column.to_numpy())
    zone = getattr(kind, "time_zone", None)
    return values.dt.tz_localize("UTC").dt.tz_convert(zone) if zone else values


def _from_arrow(column: Any) -> Any:
    pandas, types = import_pandas(), _import_pyarrow().types
    if types.is_dictionary(column.type):
        column = column.cast(column.type.value_type)
    if types.is_integer(column.type) and column.null_count:
        return pandas.Series(column.to_pylist(), dtype="UInt64" if types.is_unsigned_integer(column.type) else "Int64")
    if types.is_nested(column.type):
        return pandas.Series(column.to_pylist(), dtype=object)
    return column.to_pandas()
