"""One table of private sums by SmartNoise SQL and PipelineDP, each with its best bounds.

Reads {peers, rows: [[subject, cell, value]], cells, vaults, epsilon, delta, runs} from standard input.
There is one row for each subject and cell. Each Vault answers alone with the whole budget, and the
answers are added. Prints by the name of each peer its bounds, its noise and its table of every run.
"""
import json
import sqlite3
import sys
import warnings
from functools import partial

import numpy
import pipeline_dp
import snsql
from pipeline_dp.aggregate_params import NormKind
from pydp.algorithms.numerical_mechanisms import GaussianMechanism

warnings.simplefilter("ignore")
request = json.load(sys.stdin)
CELLS = request["cells"]
VAULTS = request["vaults"]
EPSILON = request["epsilon"]
DELTA = request["delta"]
rows = [(subject, cell, value) for subject, cell, value in request["rows"] if value > 0]
rows_by_vault = [
    [(subject, cell, value) for subject, cell, value in rows if subject % VAULTS == vault] for vault in range(VAULTS)
]

# Each of these arrays has one entry for each row.
subjects, cells, values = numpy.array(rows).T
matrix = numpy.zeros((subjects.max() + 1, CELLS))
matrix[subjects, cells] = values
truth = matrix.sum(axis=0)

# Both variances are for a sensitivity of 1.
GAUSSIAN_VARIANCE = GaussianMechanism(EPSILON, DELTA, 1.0).std ** 2
LAPLACE_VARIANCE = 2 / EPSILON**2
# These quantiles of the values are tried as the largest value.
QUANTILES = numpy.r_[numpy.linspace(0.05, 0.95, 19), 0.97, 0.98, 0.99, 0.995, 0.999, 1]


def sum_by_cell(row_values):
    return numpy.bincount(cells, row_values, CELLS)


def best_bounds(noise_variance):
    """The cells for each subject and the largest value that give the least expected error."""
    cells_of_subject = numpy.bincount(subjects)[subjects]

    def squared_error(bounds):
        max_cells, max_value = bounds
        # A peer keeps max_cells of a subject's rows at random, which adds a bias and a variance.
        keep_chance = numpy.minimum(1, max_cells / cells_of_subject)
        clamped = numpy.minimum(values, max_value)
        bias = sum_by_cell(keep_chance * clamped) - truth
        sampling_variance = sum_by_cell(keep_chance * (1 - keep_chance) * clamped**2)
        return numpy.mean(bias**2 + sampling_variance) + VAULTS * noise_variance(max_cells, max_value)

    limits = {int(limit) for limit in numpy.quantile(values, QUANTILES)}
    counts = range(1, cells_of_subject.max() + 1)
    return min(((count, limit) for count in counts for limit in limits), key=squared_error)


def best_length():
    """The Euclidean length that gives the least expected error."""
    vectors = matrix[matrix.any(axis=1)]
    lengths = numpy.linalg.norm(vectors, axis=1)

    def squared_error(length):
        bias = numpy.minimum(1, length / lengths) @ vectors - truth
        return numpy.mean(bias**2) + VAULTS * GAUSSIAN_VARIANCE * length**2

    return float(min(numpy.quantile(lengths, numpy.linspace(0.01, 1, 200)), key=squared_error))


def as_table(pairs):
    table = numpy.zeros(CELLS)
    for cell, value in pairs:
        table[cell] = value
    return table


def smartnoise():
    # Its Gaussian noise also grows linearly with the cells, so its default, Laplace, is better.
    max_cells, max_value = best_bounds(lambda count, limit: LAPLACE_VARIANCE * (count * limit) ** 2)
    table = {
        "max_ids": max_cells,
        "censor_dims": False,
        "subject": {"type": "int", "private_id": True},
        "cell": {"type": "int"},
        "amount": {"type": "int", "lower": 0, "upper": max_value},
    }

    def answerer(vault_rows):
        connection = sqlite3.connect(":memory:")
        connection.execute("CREATE TABLE totals (subject INTEGER, cell INTEGER, amount INTEGER)")
        connection.executemany("INSERT INTO totals VALUES (?, ?, ?)", vault_rows)
        privacy = snsql.Privacy(epsilon=EPSILON, delta=DELTA)
        metadata = {"": {"": {"totals": dict(table)}}}
        reader = snsql.from_connection(connection, engine="sqlite", privacy=privacy, metadata=metadata)
        query = "SELECT cell, SUM(amount) AS total FROM totals GROUP BY cell"
        epsilon, _ = reader.get_privacy_cost(query)
        assert abs(epsilon - EPSILON) < 1e-9, f"SmartNoise SQL spends an epsilon of {epsilon}"
        return lambda: as_table(reader.execute(query)[1:])

    return [max_cells, max_value], None, [answerer(vault_rows) for vault_rows in rows_by_vault]


def aggregate(vault_rows, partitions, **parameters):
    accountant = pipeline_dp.NaiveBudgetAccountant(total_epsilon=EPSILON, total_delta=DELTA)
    result = pipeline_dp.DPEngine(accountant, pipeline_dp.LocalBackend()).aggregate(
        vault_rows,
        pipeline_dp.AggregateParams(
            noise_kind=pipeline_dp.NoiseKind.GAUSSIAN, max_contributions_per_partition=1, **parameters
        ),
        pipeline_dp.DataExtractors(lambda row: row[0], lambda row: row[1], lambda row: row[2]),
        public_partitions=partitions,
    )
    accountant.compute_budgets()
    return list(result)


def pipeline_sums():
    max_cells, max_value = best_bounds(lambda count, limit: GAUSSIAN_VARIANCE * count * limit**2)

    def answer(vault_rows):
        bounds = {"max_partitions_contributed": max_cells, "min_value": 0, "max_value": max_value}
        result = aggregate(vault_rows, list(range(CELLS)), metrics=[pipeline_dp.Metrics.SUM], **bounds)
        return as_table((cell, metrics.sum) for cell, metrics in result)

    return [max_cells, max_value], None, [partial(answer, vault_rows) for vault_rows in rows_by_vault]


def pipeline_vectors():
    length = best_length()

    def answer(vault_rows):
        [(_, metrics)] = aggregate(
            [(subject, 0, matrix[subject].copy()) for subject in {row[0] for row in vault_rows}],
            # PipelineDP fails on a list of public partitions here, because it adds an empty vector.
            None,
            public_partitions_already_filtered=True,
            metrics=[pipeline_dp.Metrics.VECTOR_SUM],
            max_partitions_contributed=1,
            vector_norm_kind=NormKind.L2,
            vector_max_norm=length,
            vector_size=CELLS,
        )
        return numpy.array(metrics.vector_sum)

    deviation = length * (VAULTS * GAUSSIAN_VARIANCE) ** 0.5
    return [length], deviation, [partial(answer, vault_rows) for vault_rows in rows_by_vault]


def measured(peer):
    """A peer returns its bounds, a cell's noise if known, and for each Vault a function that draws its table."""
    bounds, deviation, answerers = peer()
    tables = [sum(answer() for answer in answerers).tolist() for _ in range(request["runs"])]
    return {"bounds": bounds, "deviation": deviation, "tables": tables}


PEERS = {"SmartNoise SQL": smartnoise, "PipelineDP, sums": pipeline_sums, "PipelineDP, vector": pipeline_vectors}
json.dump({name: measured(PEERS[name]) for name in request["peers"]}, sys.stdout)
