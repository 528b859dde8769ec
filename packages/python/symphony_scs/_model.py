"""Scores a DataFrame's rows by a model's file, as `score()` does in a Vault."""

import json
import re
import unicodedata
from collections.abc import Mapping
from os import PathLike
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
from numpy.typing import NDArray

from ._errors import UsageError, warn

Model = Mapping[str, Any] | str | PathLike[str]
"""A fit's `model`, or the path of its file."""
Numbers = NDArray[np.float64]

# An import reads these spellings of a boolean.
FLAGS = {
    **dict.fromkeys(["true", "t", "yes", "y", "1", "1.0", "ja", "wahr"], "true"),
    **dict.fromkeys(["false", "f", "no", "n", "0", "0.0", "nein", "falsch"], "false"),
}


def read_model(model: Model | None) -> Mapping[str, Any]:
    """Raises UsageError."""
    try:
        content = json.loads(Path(model).read_bytes()) if isinstance(model, str | PathLike) else model
    except (OSError, ValueError) as cause:
        raise UsageError("Usage", f"{model} can't be read as a model's file: {cause}.") from None
    if not isinstance(content, Mapping) or "intercept" not in content:
        raise UsageError("Usage", "This is no model. Give a predictor's `fit.model`, or the path of its JSON file.")
    return content


def _folded(name: object) -> str:
    """Drops what an import drops from a heading, so that "Weight (kg)" matches weight_kg."""
    letters = [one for one in unicodedata.normalize("NFKD", str(name).casefold()) if not unicodedata.combining(one)]
    return "_".join(re.findall(r"[^\W_]+", "".join(letters)))


def _column(frame: pd.DataFrame, name: str) -> "pd.Series[Any]":
    exact = [one for one in frame.columns if one == name]
    found = exact or [one for one in frame.columns if _folded(one) == _folded(name)]
    if len(found) != 1:
        raise UsageError("Usage", f"The model needs one column {name}, and the frame has {len(found) or 'none'}.")
    return frame[found[0]]


def _text(value: object) -> str:
    # One missing value makes pandas read a column of codes as floats.
    is_whole = isinstance(value, float | np.floating) and float(value).is_integer()
    return unicodedata.normalize("NFC", f"{value:.0f}" if is_whole else str(value).strip())


def _texts(values: "pd.Series[Any]") -> "pd.Series[Any]":
    """A blank cell is missing."""
    codes, distinct = pd.factorize(values)
    texts = np.array([*(_text(value) or None for value in distinct), None], dtype=object)
    return pd.Series(texts[codes], index=values.index, name=values.name, dtype=object)


def _checked(texts: "pd.Series[Any]", read: "pd.Series[Any]", kind: str) -> "pd.Series[Any]":
    """Raises UsageError for a cell that could not be read, which must not pass for a missing one."""
    unread = texts[texts.notna() & read.isna()]
    if len(unread) > 0:
        place = f"Column {texts.name} has {unread.iloc[0]!r} in row {unread.index[0]}"
        raise UsageError("Usage", f"{place}, which is no {kind}. Convert the column, with None for missing values.")
    return read


def _numbers(values: "pd.Series[Any]") -> Numbers:
    """As in a trial, a duration counts in seconds, and an infinite number is missing."""
    if values.dtype.kind == "m":
        values = values.dt.total_seconds()
    elif values.dtype.kind not in "biuf":
        texts = _texts(values)
        values = _checked(texts, pd.to_numeric(texts, errors="coerce"), "number")
    numbers = values.to_numpy(dtype=float, na_value=np.nan)
    if str(values.dtype).lower() == "float32":
        # Widened as it is, 0.7 would lie below a cut at 0.7.
        numbers = numbers.astype(np.float32).astype(str).astype(float)
    return np.where(np.isinf(numbers), np.nan, numbers)


def _days(values: "pd.Series[Any]") -> Numbers:
    texts = _texts(values)
    times = _checked(texts, pd.to_datetime(texts, format="ISO8601", utc=True, errors="coerce"), "ISO date")
    return _numbers((times - pd.Timestamp("1970-01-01", tz="UTC")).dt.days)


def _flags(values: "pd.Series[Any]") -> "pd.Series[Any]":
    texts = _texts(values)
    return _checked(texts, texts.map(lambda text: FLAGS.get(str(text).lower())), "boolean")


def _bins(column: Mapping[str, Any], values: "pd.Series[Any]") -> NDArray[np.intp]:
    """A missing or unlisted value gets -1."""
    if "cuts" in column:
        numbers = _days(values) if column["type"] == "date" else _numbers(values)
        return np.where(np.isnan(numbers), -1, np.searchsorted(column["cuts"], numbers, side="right"))
    texts = _flags(values) if column["type"] == "boolean" else _texts(values)
    bins = pd.Index(column["values"], dtype=object).get_indexer(pd.Index(texts))
    if texts.notna().any() and (bins < 0).all():
        example = column["values"][0]
        warn([f"No value of {values.name} is one of the model's, such as {example!r}. All count as missing."])
    return np.asarray(bins)


def _predictor_scores(model: Mapping[str, Any], frame: pd.DataFrame) -> Numbers:
    scores = np.tile(np.array(model["intercept"], dtype=float), (len(frame), 1))
    for column in model["columns"]:
        effects = np.array([*column["effects"], column["missing"]])
        scores += effects[_bins(column, _column(frame, column["column"]))]
    return scores


def _term(term: Mapping[str, Any], values: "pd.Series[Any]") -> Numbers:
    if "range" in term:
        return np.asarray(np.clip(_numbers(values), *term["range"]))
    texts = _flags(values) if term["value"] in ("true", "false") else _texts(values)
    return np.where(texts.isna(), np.nan, texts == term["value"])


def _leaves(tree: Any, terms: Numbers) -> Any:
    if not isinstance(tree, Mapping):
        return tree
    return np.where(terms[:, tree["term"]] > tree["above"], _leaves(tree["yes"], terms), _leaves(tree["no"], terms))


def _term_scores(model: Mapping[str, Any], frame: pd.DataFrame) -> Numbers:
    """Scores by a regression or by trees. A row with a missing value gets NaN."""
    terms = np.column_stack([_term(term, _column(frame, term["column"])) for term in model["terms"]])
    total = sum(_leaves(tree, terms) for tree in model["trees"]) if "trees" in model else terms @ model["coefficients"]
    scores: Numbers = np.where(np.isnan(terms).any(axis=1), np.nan, model["intercept"] + total)
    return scores[:, None]


def predict(model: Model, frame: pd.DataFrame) -> Any:
    """Predicts each row's label from its raw columns. `model` is a `fit.model`, or its file's path.

    For a number, this gives a Series of predictions. For two classes it gives a Series with the
    second one's probability, and for more a DataFrame with each class's probability.
    """
    content = read_model(model)
    scores = (_predictor_scores if content["kind"] == "predictor" else _term_scores)(content, frame)
    if scores.shape[1] > 1:
        odds = np.exp(scores - scores.max(axis=1, keepdims=True))
        return pd.DataFrame(odds / odds.sum(axis=1, keepdims=True), index=frame.index, columns=content["classes"])
    if "classes" in content or content["kind"] in ("logistic", "trees"):
        # This form of the logistic function can't overflow.
        scores = (1 + np.tanh(scores / 2)) / 2
    return pd.Series(scores[:, 0], index=frame.index, name=content["label"])
