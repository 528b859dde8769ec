"""test/integration/fits.long.test.ts runs this against its three Vaults."""

import warnings
from pathlib import Path

import pytest

import symphony_scs as scs


def test_a_fit_is_explained_paid_for_and_verified() -> None:
    sql = "SELECT subject, count(*) AS lines, bool_or(age_group = 'under_45') AS young FROM purchase GROUP BY subject"
    options: scs.FitOptions = {"time": "lines", "event": "young", "until": 12, "budget": 20}
    with scs.connect(namespace="roastery") as group, warnings.catch_warnings(action="ignore"):
        price = group.explain_fit("survival", sql, **options).price
        fit = group.fit("survival", sql, **options)
        assert fit.curves.survival.iloc[-1] == pytest.approx(0.6, abs=0.2)
        assert group.spent.fee == price
        assert "model" in set(group.verify(fit).checks["name"])


def test_a_study_is_explained_and_paid_for_once(tmp_path: Path) -> None:
    file = tmp_path / "study.yaml"
    file.write_text("""
name: python
title: Young households
purpose: Counts them.
budget: 2%
cohort:
  sql: SELECT subject, bool_or(age_group = 'under_45') AS young FROM purchase GROUP BY subject
  criteria: { Young: young }
steps:
  flow: { kind: flow }
""")
    with warnings.catch_warnings(action="ignore"):
        assert scs.explain_study(file, namespace="roastery").price > 0
        study = scs.run_study(file, tmp_path / "results", namespace="roastery")
        assert scs.explain_study(file, namespace="roastery").price == 0
    counts = study.tables["flow"].set_index("statistic").value
    assert counts["included"] / counts["assessed"] == pytest.approx(0.4, abs=0.2)
    assert study.private
    assert f"ε = {study.epsilon}," in study.report.read_text(encoding="utf-8")
