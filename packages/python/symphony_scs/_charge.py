"""The budget that a trial's question would take in real use."""

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True)
class Charge:
    """The budget that real use would take. As a text, it is the plugin's sentence."""

    budget: float
    """In percent of a submitter's budget for one `period` and this `usage`."""
    period: str
    """One of "quarter" and "year", or "period" under a policy without a yearly limit."""
    usage: str
    policy: str | None
    """The name of a policy that ships."""
    text: str

    def __str__(self) -> str:
        return self.text


def charge_of(result: Mapping[str, Any]) -> Charge | None:
    """Reads the JSON of an answer or a fit. Only a trial's has a charge, and a study states its own."""
    text = next((note["text"] for note in result.get("allNotes", ()) if note["code"] == "trial-cost"), None)
    if text is None:
        return None
    trial = result["trial"]
    percent = float(trial["budget"].removesuffix("%"))
    return Charge(percent, trial["budgetPeriod"], trial["usage"], trial.get("policy"), text)
