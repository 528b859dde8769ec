import math
import pickle
from typing import Any

import pandas as pd
import pytest
from matplotlib.axes import Axes
from matplotlib.figure import Figure

import symphony_scs as scs
from symphony_scs._answer import answers_of, only_answer


def around(value: float, **more: object) -> dict[str, object]:
    return {"value": value, "low": value - 1, "high": value + 1, **more}


def report(types: dict[str, str], *rows: tuple[object, ...], notes: tuple[str, ...] = ()) -> dict[str, Any]:
    columns = [
        {"name": name, "type": kind.replace("noised", "number"), "noised": kind == "noised"}
        for name, kind in types.items()
    ]
    named = [dict(zip(types, row, strict=True)) for row in rows]
    statement = {"columns": columns, "rows": named, "notes": notes, "suppressed": [], "tasks": ["t"]}
    return {"warnings": [], "statements": [statement]}


def answer(types: dict[str, str], *rows: tuple[object, ...]) -> scs.Answer:
    return only_answer(answers_of(report(types, *rows)))


def drawn(frame: scs.Answer) -> Axes:
    return frame.draw(ax=Figure().add_subplot())


def test_a_noised_column_brings_its_interval_with_infinite_open_ends() -> None:
    frame = answer({"day": "date", "n": "noised"}, ("2024-01-01", around(5, high=None)), (None, None))
    assert list(frame) == ["day", "n", "n_low", "n_high"]
    assert frame.iloc[0].tolist() == [pd.Timestamp("2024-01-01"), 5, 4, math.inf]
    assert frame.iloc[1].isna().all()


def test_a_last_column_marks_the_numbers_that_may_be_biased() -> None:
    frame = answer({"a": "noised", "b": "noised"}, (around(5, noiseOnly=True), around(5)), (around(5), None))
    assert list(frame)[-2:] == ["b_high", "a_may_be_biased"]
    assert frame["a_may_be_biased"].tolist() == [True, False]


def test_an_answer_without_rows_keeps_its_columns() -> None:
    frame = answer({"sex": "text", "n": "noised"})
    assert list(frame) == ["sex", "n", "n_low", "n_high"]
    assert "<img" not in str(frame._repr_html_())


def test_an_end_never_replaces_a_selected_column() -> None:
    frame = answer({"n": "noised", "n_low": "number"}, (around(5), 77))
    assert frame.iloc[0].to_dict() == {"n": 5, "n_low_": 4, "n_high": 6, "n_low": 77}


def test_notes_are_warnings_at_the_line_of_the_caller() -> None:
    given = report({"n": "noised"}, (around(0.5, mostlyNoise=True),), notes=("A <cell> is suppressed.",))
    with pytest.warns(scs.ScsWarning) as caught:
        [frame] = answers_of({**given, "warnings": ["A Vault is missing."]})
    assert [str(one.message)[:21] for one in caught] == [
        "A Vault is missing.",
        "A <cell> is suppresse",
        "n is mostly noise in ",
    ]
    assert {one.filename for one in caught} == {__file__}
    assert "<li>A &lt;cell&gt; is suppressed.</li>" in str(frame._repr_html_())
    assert pickle.loads(pickle.dumps(frame)).notes == frame.notes


def test_a_suppressed_month_is_a_gap_in_the_band() -> None:
    months = [(f"2024-0{month}-01", around(month)) for month in (1, 2, 3, 5, 6)]
    axes = drawn(answer({"month": "date", "n": "noised"}, *months))
    assert [pd.Series(line.get_ydata()).tolist() for line in axes.lines] == [[1, 2, 3], [5, 6]]
    bands = [band.get_datalim(axes.transData) for band in axes.collections]
    assert [(band.ymin, band.ymax) for band in bands] == [(0, 4), (4, 7)]


def test_no_line_joins_months_with_suppressed_ones_between_all_of_them() -> None:
    frame = answer({"month": "date", "n": "noised"}, ("2024-01-01", around(1)), ("2024-03-01", around(3)))
    frame.suppressed_cells = (("2024-02-01",), (None,))
    assert len(drawn(frame).lines) == 2


def test_groups_are_bars_and_an_open_end_reaches_the_edge() -> None:
    axes = drawn(answer({"sex": "text", "n": "noised"}, ("F", around(5)), (None, around(3, high=None))))
    assert [label.get_text() for label in axes.get_yticklabels()] == ["F", "NULL"]
    assert axes.collections[0].get_datalim(axes.transData).xmax == axes.get_xlim()[1]


def test_a_notebook_shows_a_picture_until_the_columns_change() -> None:
    frame = answer({"sex": "text", "n": "noised"}, ("F", around(5)))
    assert 'src="data:image/png' in str(frame._repr_html_())
    assert type(frame[["sex"]]) is pd.DataFrame
    del frame["n_low"]
    assert "<img" not in str(frame._repr_html_())
    with pytest.raises(scs.UsageError, match="The answer has n"):
        frame.draw("sex")


def test_a_clipped_column_has_its_bound_and_its_clipped_values() -> None:
    printed = report({"n": "noised", "people": "noised"}, (around(50, clipped=around(40)), around(9)))
    printed["statements"][0]["columns"][0]["bound"] = "clipped at 4 rows a person"
    frame = only_answer(answers_of(printed))
    assert frame.column_bounds == {"n": "clipped at 4 rows a person"}
    assert "n: clipped at 4 rows a person." in str(frame._repr_html_())
    assert frame.clipped_values().iloc[0].tolist() == [40, 39, 41, 9, 8, 10]


def test_clipped_values_keep_the_warnings_of_their_answer() -> None:
    with pytest.warns(scs.ScsWarning):
        frame = only_answer(answers_of(report({"n": "noised"}, (around(50),)), ["A Vault is missing."]))
    assert frame.clipped_values().notes == ("A Vault is missing.",)


def test_a_last_column_marks_the_faint_rows() -> None:
    frame = answer({"n": "noised"}, (around(900),), (around(1, mostlyNoise=True, faint=True),))
    assert list(frame.columns) == ["n", "n_low", "n_high", "faint"]
    assert (list(frame["faint"]), frame.notes) == ([False, True], ())
