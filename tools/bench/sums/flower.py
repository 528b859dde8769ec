"""Rounds of Flower's SecAgg+, its own workflow and clients in one process: flower.py SLICES LENGTH RUNS.

Prints the CPU time of each round in milliseconds. The numbers are those of benchmark.ts.
"""

import copy
import json
import logging
import os
import sys
import time
from types import SimpleNamespace

os.environ["FLWR_TELEMETRY_ENABLED"] = "0"
os.environ["OPENBLAS_NUM_THREADS"] = "1"

import numpy as np
from flwr.app import ArrayRecord, ConfigRecord, Context, RecordDict
from flwr.client import NumPyClient
from flwr.client.mod import secaggplus_mod
from flwr.clientapp import ClientApp
from flwr.server import LegacyContext
from flwr.server.workflow import SecAggPlusWorkflow
from flwr.server.workflow.constant import MAIN_CONFIGS_RECORD, MAIN_PARAMS_RECORD, Key
from flwr.supercore.task_identity import TaskIdentity

logging.getLogger("flwr").setLevel(logging.ERROR)
TaskIdentity.run_id = TaskIdentity.node_id = TaskIdentity.task_id = 1
slices, length, runs = map(int, sys.argv[1:])
HALF = 2**19
outputs = {10 + i: (np.arange(length) * 7919.0 + i * 104729) % (2 * HALF) - HALF for i in range(slices)}


class Slice(NumPyClient):
    def __init__(self, node):
        self.node = node

    def fit(self, parameters, config):
        return [outputs[self.node]], 1, {}


def client_of(context: Context):
    return Slice(context.node_id).to_client()


def context_of(node):
    return Context(run_id=1, node_id=node, node_config={}, state=RecordDict(), run_config={})


class Grid:
    """Hands each message straight to its client."""

    def __init__(self):
        self.app = ClientApp(client_fn=client_of, mods=[secaggplus_mod])
        self.contexts = {node: context_of(node) for node in outputs}

    def send_and_receive(self, messages, timeout=None):
        return [self.app(copy.deepcopy(m), self.contexts[m.metadata.dst_node_id]) for m in messages]


def one_round():
    server = LegacyContext(context_of(1))
    server.state[MAIN_CONFIGS_RECORD] = ConfigRecord({Key.CURRENT_ROUND: 1})
    server.state[MAIN_PARAMS_RECORD] = ArrayRecord([np.zeros(1)])
    for node in outputs:
        server.client_manager.register(SimpleNamespace(cid=str(node), node_id=node))
    workflow = SecAggPlusWorkflow(slices, slices // 2 + 1, max_weight=1, clipping_range=float(HALF))
    start = time.process_time()
    workflow(Grid(), server)
    spent = time.process_time() - start
    [mean] = server.state[MAIN_PARAMS_RECORD].to_numpy_ndarrays()
    assert np.abs(mean - sum(outputs.values()) / slices).max() < 1, "Flower's mean is wrong"
    return 1000 * spent


print(json.dumps([one_round() for _ in range(runs)]))
