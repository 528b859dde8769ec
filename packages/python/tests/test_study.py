import math
import warnings
from pathlib import Path

import pandas as pd
import pytest

import symphony_scs as scs
from symphony_scs._study import explanation_of, read_numbers

STUDY = """
name: doses
title: Doses & <deaths>
purpose: Whether treated people die more often.
budget: 80%
cohort:
  sql: SELECT subject, age, treated, died FROM people
  criteria: { Adults: age >= 18 }
steps:
  flow: { kind: flow }
  crude: { kind: comparison, by: treated, outcome: died }
  adjusted: { kind: logistic, formula: died ~ treated + age }
  deaths: { kind: sql, sql: SELECT count(*) AS people FROM cohort WHERE died }
"""


def test_texts_and_open_ends_survive_the_csv(tmp_path: Path) -> None:
    path = tmp_path / "step.csv"
    path.write_text("variable,level,group,statistic,value,low,high\nNA,'-1,true,ratio,2,1,Inf\n")
    assert read_numbers(path).iloc[0].tolist() == ["NA", "-1", "true", "ratio", 2, 1, math.inf]


def test_a_group_gets_no_study_that_was_meant_for_files() -> None:
    with pytest.raises(scs.UsageError, match="no option data"):
        scs.run_study("study.yaml", "results", data="north.csv")  # type: ignore[call-arg]


def test_a_warning_about_the_whole_study_is_shown() -> None:
    explained = {"steps": [], "obstacles": [], "warnings": ["no escrow"], "price": "1", "needed": {"percent": 1}}
    with pytest.warns(scs.ScsWarning, match="no escrow"):
        explanation_of(explained)


def test_a_trial_rehearses_a_study(tmp_path: Path) -> None:
    people = pd.DataFrame({"id": range(6000)})
    people = people.assign(age=10 + people.id % 71, treated=people.id % 3 == 0)
    people = people.assign(died=people.id % 10 < 2 + 2 * people.treated)
    adults = people[people.age >= 18]
    file = tmp_path / "study.yaml"
    file.write_text(STUDY)
    sites = scs.trial({"people": people[:3000]}, {"people": people[3000:]}, subject="id")
    with warnings.catch_warnings(action="ignore"):
        explained = sites.explain_study(file)
    with pytest.warns(scs.ScsWarning):
        study = sites.study(file, tmp_path / "rehearsal")
    assert explained.errors.step.tolist() == list(study.tables) == ["flow", "crude", "adjusted", "deaths"]
    assert not study.private
    assert study.tables["flow"].set_index("statistic").truth["included"] == len(adults)
    risks = study.tables["crude"].query("statistic == 'risk'")
    assert risks.truth.tolist() == pytest.approx(adults.groupby("treated").died.mean().tolist())
    assert study.tables["deaths"].people_truth.tolist() == [adults.died.sum()]
    assert study.fits["adjusted"].table.odds_ratio["treated"] == pytest.approx(8 / 3, rel=0.3)
    assert "<h1>Doses &#38; &#60;deaths&#62;</h1>" in study.report.read_text(encoding="utf-8")
