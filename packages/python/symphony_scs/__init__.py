"""Asks the Symphony Core System in SQL, and gives DataFrames with intervals.

`connect()` asks a group, and `trial()` asks your own DataFrames as a group would answer.
"""

from ._answer import Answer
from ._charge import Charge
from ._client import Client, Explanation, FitOptions, Options, Spending, Verification, connect
from ._errors import CapReached, PluginError, ScsError, ScsWarning, SqlError, UsageError, VerificationFailed
from ._fit import Fit
from ._model import predict
from ._study import Study, StudyOptions, explain_study, run_study
from ._trial import AudienceOptions, Trial, TrialFitOptions, TrialOptions, trial

__all__ = [
    "Answer",
    "AudienceOptions",
    "CapReached",
    "Charge",
    "Client",
    "Explanation",
    "Fit",
    "FitOptions",
    "Options",
    "PluginError",
    "ScsError",
    "ScsWarning",
    "Spending",
    "SqlError",
    "Study",
    "StudyOptions",
    "Trial",
    "TrialFitOptions",
    "TrialOptions",
    "UsageError",
    "Verification",
    "VerificationFailed",
    "connect",
    "explain_study",
    "predict",
    "run_study",
    "trial",
]
