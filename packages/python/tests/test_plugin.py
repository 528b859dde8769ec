import io
import math
import os
import pickle
import subprocess
import sys
import time
import warnings
from pathlib import Path

import pandas as pd
import pytest
from notebook import run_cells

import symphony_scs as scs
from symphony_scs._frames import Frames
from symphony_scs._loaded import _version_of


@pytest.fixture(autouse=True)
def temporary(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    monkeypatch.setenv("TMPDIR", str(tmp_path))
    return tmp_path


def test_the_notebook_tries_its_frames_and_leaves_no_copy(temporary: Path) -> None:
    names = run_cells("trial")
    purchases = pd.concat([names["north"], names["south"]])
    truth = purchases.groupby(purchases.day.dt.month).dollars.sum()
    sales = names["sales"]
    assert sales.dollars_truth.tolist() == pytest.approx(truth.tolist(), abs=0.5)
    assert ((sales.dollars - sales.dollars_truth).abs() < 2 * (sales.dollars_high - sales.dollars_low)).all()
    assert not sales.dollars.equals(sales.dollars_truth)
    assert any("protects nothing" in note for note in sales.notes)
    assert any("people by customer" in note for note in sales.notes)
    for trial in (one for one in names.values() if isinstance(one, scs.Trial)):
        trial.close()
    assert list(temporary.iterdir()) == []


def test_a_trial_loads_once_until_a_frame_changes(temporary: Path) -> None:
    people = pd.DataFrame({"patient_id": range(3000), "age": 40, "weight": 70})
    with warnings.catch_warnings(action="ignore"), scs.trial(people) as trial:
        assert trial.ask("SELECT avg(age) FROM p", budget=90).avg_truth[0] == 40
        copies = set(temporary.glob("*/*.parquet"))
        assert trial.ask("SELECT avg(weight) FROM p", budget=90).avg_truth[0] == 70
        assert set(temporary.glob("*/*.parquet")) == copies != set()
        people["age"] = 50
        assert trial.ask("SELECT avg(age) FROM p", budget=90).avg_truth[0] == 50
    assert list(temporary.iterdir()) == []


@pytest.mark.parametrize("other", [1, [1], "a"])
def test_a_change_shows_among_bytes_that_are_no_text(other: object) -> None:
    def version(cell: bytes) -> object:
        return _version_of(pd.DataFrame({"mixed": [cell, other]}))

    assert version(b"\xff") == version(b"\xff") != version(b"\xfe")


@pytest.mark.parametrize(
    ("cells", "is_text"),
    [(["7"] * 2000, True), ([None] * 2000 + ["7"], True), (["7"] * 2000 + ["$5"], False), (["$5", "7"], False)],
)
def test_all_cells_decide_whether_a_column_is_kept_as_text(tmp_path: Path, cells: list[object], is_text: bool) -> None:
    frames = Frames(tmp_path)
    frames.path_of(pd.DataFrame({"code": cells}), 1)
    assert list(frames.types.values()) == [{"code": "text"} if is_text else {}]


def test_an_error_has_the_code_and_the_advice_of_the_plugin(temporary: Path) -> None:
    with pytest.raises(scs.ScsError, match=r'of frame 1 .*`subject="COLUMN"`') as error:
        scs.trial(pd.DataFrame({"age": [1, 2]})).ask("SELECT count(*) FROM people")
    assert error.value.code == "NoSubjectColumn"
    assert list(temporary.iterdir()) == []


def test_the_folder_for_frames_goes_when_python_is_killed() -> None:
    script = "import os, symphony_scs._plugin as p; q = p.Plugin(); print(q.call('folder')[0], flush=True); os._exit(9)"
    folder = Path(subprocess.run([sys.executable, "-c", script], capture_output=True, text=True).stdout.strip())
    assert folder.name.startswith("scs-try-")
    deadline = time.monotonic() + 60
    while folder.exists() and time.monotonic() < deadline:
        time.sleep(0.02)
    assert not folder.exists()


@pytest.mark.parametrize(
    ("command", "said"), [("/no/such/plugin", "can't be started"), ("sh -c 'echo no >&2'", "\nno")]
)
def test_a_plugin_that_does_not_run_is_named(command: str, said: str, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("SCS_PLUGIN", command)
    with pytest.raises(scs.PluginError, match=said):
        scs.connect()


def test_a_prompt_to_sign_in_shows_while_the_plugin_waits(temporary: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    pipe = temporary / "browser"
    os.mkfifo(pipe)

    class Screen(io.StringIO):
        def flush(self) -> None:
            pipe.write_text('{"id":1,"warnings":[]}\n')

    monkeypatch.setattr(sys, "stderr", screen := Screen())
    monkeypatch.setenv("SCS_PLUGIN", f"sh -c 'printf \"Enter the code AB12: \" >&2; cat {pipe}'")
    scs.connect().close()
    assert screen.getvalue() == "Enter the code AB12: "


def test_a_trial_explains_a_refusal_and_adds_up_its_charges() -> None:
    people = pd.DataFrame({"id": range(3000), "ratio": ["2.5"] * 2940 + ["Infinity"] * 60})
    with scs.trial(people, subject="id", policy="study") as trial:
        with pytest.raises(scs.SqlError, match=r"takes a number(?s:.*)Note: .*Infinity") as refusal:
            trial.ask("SELECT avg(ratio) FROM p")
        assert trial.spent == {}
        charges = [trial.ask("SELECT count(*) FROM p", budget=budget).charge for budget in (2, 5)]
    assert pickle.loads(pickle.dumps(refusal.value)).notes == refusal.value.notes
    assert str(charges[0]).startswith("Real use would take 2% of this year's budget, under the study policy")
    assert trial.spent == {"analytics": 7}


def test_a_trial_takes_its_table_from_a_file(tmp_path: Path) -> None:
    table = tmp_path / "person.yaml"
    table.write_text("table: shop.person\nrows: one-per-subject\ncolumns:\n  age: { type: integer, range: [0, 100] }\n")
    people = pd.DataFrame({"id": range(3000), "age": 40})
    with warnings.catch_warnings(action="ignore"), scs.trial(people, subject="id", table=table) as trial:
        assert trial.ask("SELECT avg(age) FROM shop.person", budget=90).avg_truth[0] == 40


def test_a_trial_keeps_the_types_of_frames_and_lookups() -> None:
    level = pd.Categorical(["low", "high"] * 1000, ["low", "high"], ordered=True)
    people = pd.DataFrame({"id": range(2000), "level": level, "ward": ["7", "12"] * 1000})
    people["word"] = ["wild", "null"] * 1000
    stays = pd.DataFrame({"id": people.id.astype(float), "code": ["250.1", "250.10"] * 1000, "dose": 1.125})
    stays = stays.assign(took=pd.Timedelta(minutes=2), ratio=[math.inf, 0.5] * 1000)
    clinic = scs.trial({"person": people, "stay": stays}, subject="id")
    sql = """SELECT level, count(word) AS words, sum(dose) AS doses, sum(took) AS seconds, count(ratio) AS ratios
        FROM person JOIN stay USING (subject) JOIN codes USING (code) WHERE ward < '2' GROUP BY 1"""
    answer = clinic.ask(sql, budget=90, lookups={"codes": pd.DataFrame({"code": ["250.10"]})}).dropna()
    assert answer.filter(like="_truth").to_numpy().tolist() == [[1000, 1125, 120_000, 1000]]
    assert answer.level.dtype == level.dtype
    with warnings.catch_warnings(action="error"):
        notes = clinic.ask("SELECT count(DISTINCT subject) FROM stay WHERE dose > 1").notes
    assert "Column took is a duration, and is read as seconds." in notes


def test_a_trial_fits_a_regression_and_curves() -> None:
    people = pd.DataFrame({"id": range(20_000)})
    people = people.assign(dose=people.id % 50, treated=people.id % 3 == 0, days=people.id % 41)
    people = people.assign(effect=2 * people.dose + 10 * people.treated, gone=people.id % 7 > 0)
    study = scs.trial(people, policy="study")
    with pytest.warns(scs.ScsWarning):
        fit = study.fit("linear", "SELECT subject, effect, dose, treated FROM people", label="effect")
    assert fit.without_noise
    assert fit.without_noise.table.coef.tolist() == pytest.approx([0, 2, 10], abs=0.001)
    assert 0 < abs(fit.table.coef["dose"] - 2) < 6 * fit.table.std_err["dose"] < 1
    with pytest.warns(scs.ScsWarning):
        fit = study.fit(
            "logistic", "SELECT * FROM people", formula="gone ~ treated * dose", risks="treated", expect={"gone": 0.86}
        )
    assert fit.covariance.loc["dose", "dose"] == pytest.approx(fit.table.std_err["dose"] ** 2)
    assert fit.joint_tests.of.tolist() == ["treated:dose"]
    assert fit.risks.estimate["exposed"] == pytest.approx(6 / 7, abs=0.05)
    with pytest.warns(scs.ScsWarning):
        fit = study.fit("survival", "SELECT subject, days, gone FROM people", time="days", event="gone")
    assert fit.table["median"].tolist() == [pytest.approx(22, abs=2)]
    assert fit.curves.survival.is_monotonic_decreasing
