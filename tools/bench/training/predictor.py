"""Splits one table into three Vaults and held-out people, and trains LightGBM and DP-EBM on the Vaults' rows.

Reads {file, label, drop, missing, folder, mu, runs} from standard input, and writes the Vaults' files into the folder.
Prints the held-out rows, and each peer's quality on them. The label is renamed to y, and the other columns to x0, x1, ...
"""
import json, sys, warnings

warnings.simplefilter("ignore")
import lightgbm, numpy, pandas
from interpret.privacy import DPExplainableBoostingClassifier, DPExplainableBoostingRegressor
from scipy.optimize import brentq
from scipy.stats import norm
from sklearn.metrics import accuracy_score, r2_score, roc_auc_score

DELTA = 1e-6
request = json.load(sys.stdin)
table = pandas.read_csv(request["file"], sep=None, engine="python", na_values=request["missing"])
table = table.round(2).dropna(subset=request["label"])
table = table.iloc[numpy.random.default_rng(0).permutation(len(table))].reset_index(drop=True)
y = table.pop(request["label"])
x = table.drop(columns=["id", *request["drop"]], errors="ignore")
x.columns = [f"x{i}" for i in range(x.shape[1])]
texts = [name for name in x if x[name].dtype.kind not in "if"]
is_number = y.dtype.kind in "if"
cut = int(0.7 * len(y))


def coded(column):
    """Texts become c0, c1, ..., so that a trial reads them as the held-out rows spell them."""
    return column.astype("category").cat.rename_categories([f"c{i}" for i in range(column.nunique())])


x[texts] = x[texts].apply(coded)
rows = x.assign(y=y if is_number else coded(y))
for vault in range(3):
    rows[vault:cut:3].convert_dtypes().to_csv(f"{request['folder']}/vault-{vault}.csv", index_label="id")


def quality(model, features):
    model.fit(features[:cut], y[:cut].to_numpy())
    if y.nunique() == 2:
        return roc_auc_score(y[cut:], model.predict_proba(features[cut:])[:, 1])
    return (r2_score if is_number else accuracy_score)(y[cut:], model.predict(features[cut:]))


def private_boosting():
    """DP-EBM takes no missing values, and no third class. Its ranges and medians cost it no budget here."""
    if not is_number and y.nunique() > 2:
        return []
    mu = request["mu"]
    epsilon = brentq(lambda e: norm.cdf(mu / 2 - e / mu) - numpy.exp(e) * norm.cdf(-mu / 2 - e / mu) - DELTA, 1e-4, 30)
    filled = numpy.column_stack([x[name].cat.codes if name in texts else x[name].fillna(x[name].median()) for name in x])
    types = ["nominal" if name in texts else "continuous" for name in x]
    learner = DPExplainableBoostingRegressor if is_number else DPExplainableBoostingClassifier
    models = [learner(feature_types=types, epsilon=epsilon, delta=DELTA, n_jobs=1, random_state=seed) for seed in range(request["runs"])]
    return [quality(model, filled) for model in models]


plain = lightgbm.LGBMRegressor if is_number else lightgbm.LGBMClassifier
found = {
    "people": cut,
    "heldOut": json.loads(rows[cut:].to_json(orient="records")),
    "lightgbm": quality(plain(num_leaves=12, n_estimators=60, verbose=-1, n_jobs=1), x),
    "ebm": private_boosting(),
}
json.dump(found, sys.stdout)
