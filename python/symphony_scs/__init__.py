"""Asks the Symphony Core System in SQL, and gives DataFrames with intervals.

`connect()` asks a group, and `trial()` asks your own DataFrames as a group would answer.
"""

from ._answer import Answer
from ._client import Client, Explanation, Options, Spending, Verification, connect
from ._errors import CapReached, PluginError, ScsError, ScsWarning, SqlError, UsageError, VerificationFailed
from ._trial import Trial, TrialOptions, trial

__all__ = [
    "Answer",
    "CapReached",
    "Client",
    "Explanation",
    "Options",
    "PluginError",
    "ScsError",
    "ScsWarning",
    "Spending",
    "SqlError",
    "Trial",
    "TrialOptions",
    "UsageError",
    "Verification",
    "VerificationFailed",
    "connect",
    "trial",
]
