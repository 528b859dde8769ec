"""test/integration/fits.long.test.ts runs this against its three Vaults."""

import warnings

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
