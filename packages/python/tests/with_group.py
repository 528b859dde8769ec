"""test/integration/sql/python.ts runs these against its three Vaults."""

import os
import signal
import threading
from decimal import Decimal

import pytest
from notebook import run_cells

import symphony_scs as scs


def test_the_notebook_asks_a_group_under_a_cap() -> None:
    names = run_cells("group")
    with names["group"] as group:
        buyers = names["buyers"].set_index("age_group")
        for age_group, truth in {"under_45": 240, "45_and_over": 360}.items():
            row = buyers.loc[age_group]
            width = row.households_high - row.households_low
            assert abs(row.households - truth) < 2 * width < 2 * truth
        assert names["quote"].budget == pytest.approx(4, abs=0.01)
        spent = scs.Spending(names["quote"].price, pytest.approx(4, abs=0.01))  # type: ignore[arg-type]
        assert spent.fee > Decimal(0)
        assert group.spent == spent
        assert names["proof"].pinned
        assert len(names["proof"].checks) > 5

        with pytest.raises(scs.CapReached, match="cap of 10%"):
            group.ask(names["BUYERS"], budget=7, fresh=True)
        with pytest.warns(scs.ScsWarning, match="cap of 10%"):
            group.explain(names["BUYERS"], budget=7, fresh=True)
        with pytest.raises(scs.SqlError) as refusal:
            group.ask("SELECT spend FROM purchase")
        assert (refusal.value.code, refusal.value.position) == ("SqlShowsRows", 7)
        with pytest.raises(scs.UsageError, match="maxFees"):
            group.ask(names["BUYERS"], max_fees=1)
        assert group.ask(names["BUYERS"], budget=4).equals(names["buyers"])
        assert group.spent == spent


def test_a_cap_that_is_no_amount_is_refused() -> None:
    with pytest.raises(scs.UsageError, match=r"cap\.fee"):
        scs.connect(cap_fee="plenty")


def test_a_client_outlives_an_interruption() -> None:
    with scs.connect(namespace="roastery", cap_fee=0) as group:
        threading.Timer(0.05, os.kill, (os.getpid(), signal.SIGINT)).start()
        with pytest.raises(KeyboardInterrupt):  # noqa: PT012
            while True:
                group.explain("SELECT count(*) FROM purchase")
        assert "retail.purchase" in set(group.tables()["table"])
    with pytest.raises(scs.UsageError, match="closed"):
        group.tables()
