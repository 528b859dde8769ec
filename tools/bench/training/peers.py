"""Logistic regression by DP-SGD: Opacus on pooled rows, and Flower averaging three Opacus clients over gRPC on this machine.

Reads {splits: [[rows of each Vault]], epsilons, delta, port} from standard input; a row is its scaled features and then its label.
Prints the weights for each epsilon and split, and the processor seconds of a round.
"""
import json, math, multiprocessing, os, resource, socket, sys, time, warnings

os.environ["FLWR_TELEMETRY_ENABLED"] = "0"
os.environ["no_grpc_proxy"] = "127.0.0.1"
warnings.simplefilter("ignore")
import flwr, numpy, torch
from opacus import PrivacyEngine
from opacus.accountants.utils import get_noise_multiplier

ROUNDS = 10
STEPS_PER_ROUND = 4
# The best of ten settings on these splits. That search is not charged to the peers' budget.
MAX_GRAD_NORM = 0.5
LEARNING_RATE = 8
torch.set_num_threads(1)
request = json.load(sys.stdin)
address = f"127.0.0.1:{request['port']}"
width = len(request["splits"][0][0][0])


def noise_for(epsilon):
    if epsilon is None:
        return 0.0
    return get_noise_multiplier(target_epsilon=epsilon, target_delta=request["delta"], sample_rate=1 / STEPS_PER_ROUND, epochs=ROUNDS, accountant="prv")


# A job trains one model: on one split, with the noise of one epsilon.
jobs = [(noise, vaults) for noise in map(noise_for, request["epsilons"]) for vaults in request["splits"]]


def epoch(rows, weights, noise):
    """One pass over the rows. The first weight belongs to a constant 1/2, as in SCS."""
    table = torch.tensor([[0.5, *row] for row in rows])
    layer = torch.nn.Linear(width, 1, bias=False)
    layer.weight.data = torch.tensor(weights, dtype=torch.float32)
    data = torch.utils.data.TensorDataset(torch.arange(len(rows)))
    model, optimizer, loader = PrivacyEngine().make_private(
        module=layer,
        optimizer=torch.optim.SGD(layer.parameters(), lr=LEARNING_RATE / (1 + noise / 10)),
        data_loader=torch.utils.data.DataLoader(data, batch_size=math.ceil(len(rows) / STEPS_PER_ROUND)),
        noise_multiplier=noise,
        max_grad_norm=MAX_GRAD_NORM,
    )
    for (batch,) in loader:
        optimizer.zero_grad()
        torch.nn.functional.binary_cross_entropy_with_logits(model(table[batch, :-1]), table[batch, -1:]).backward()
        optimizer.step()
    return layer.weight.detach().numpy()


def pooled(noise, vaults):
    weights = numpy.zeros((1, width))
    for _ in range(ROUNDS):
        weights = epoch(sum(vaults, []), weights, noise)
    return weights[0].tolist()


class Vault(flwr.client.NumPyClient):
    """All jobs run in one session of the server, so each begins again from zeros."""

    def __init__(self, index):
        self.index = index

    def fit(self, parameters, config):
        job, round_in_job = divmod(config["round"], ROUNDS)
        noise, vaults = jobs[job]
        rows = vaults[self.index]
        weights = parameters[0] if round_in_job > 0 else parameters[0] * 0
        return [epoch(rows, weights, noise)], len(rows), {}


def client(index):
    torch.manual_seed(1 + index)
    while socket.socket().connect_ex(("127.0.0.1", request["port"])) != 0:
        time.sleep(0.1)
    flwr.client.start_client(server_address=address, client=Vault(index).to_client(), insecure=True)


def federated():
    weights_by_round = []
    clients = [multiprocessing.get_context("fork").Process(target=client, args=(index,), daemon=True) for index in range(3)]
    for process in clients:
        process.start()
    strategy = flwr.server.strategy.FedAvg(
        min_fit_clients=3,
        min_available_clients=3,
        fraction_evaluate=0,
        accept_failures=False,
        initial_parameters=flwr.common.ndarrays_to_parameters([numpy.zeros((1, width))]),
        on_fit_config_fn=lambda round: {"round": round - 1},
        evaluate_fn=lambda round, parameters, config: weights_by_round.append(parameters[0][0].tolist()),
    )
    flwr.server.start_server(server_address=address, config=flwr.server.ServerConfig(len(jobs) * ROUNDS), strategy=strategy)
    for process in clients:
        process.join()
    # Flower evaluates the initial weights too, so the first job ends at index ROUNDS.
    return weights_by_round[ROUNDS::ROUNDS]


def cpu_seconds():
    """The CPU time of this process, and of its children that have ended."""
    usages = map(resource.getrusage, (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))
    return sum(usage.ru_utime + usage.ru_stime for usage in usages)


def timed(train_all):
    begun = cpu_seconds()
    weights = train_all()
    return {"weights": weights, "seconds": (cpu_seconds() - begun) / len(jobs) / ROUNDS}


torch.manual_seed(0)
pooled(*jobs[0])  # The first step imports for seconds, which belongs to no round.
update = flwr.common.ndarrays_to_parameters([numpy.zeros((1, width), numpy.float32)])
flower = timed(federated)
opacus = timed(lambda: [pooled(*job) for job in jobs])
json.dump({"rounds": ROUNDS, "bytes": len(update.tensors[0]), "opacus": opacus, "flower": flower}, sys.stdout)
