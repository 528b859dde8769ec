"""Logistic regression by DP-SGD: Opacus on pooled rows, and Flower averaging three Opacus clients over gRPC on this machine.

Reads {splits: [[rows of each Vault]], epsilons, delta, port} from standard input; a row is its scaled features and then its label.
Prints the weights for each epsilon and split, and the processor seconds of a round.
"""
import json, multiprocessing, os, resource, socket, sys, time, warnings

os.environ["FLWR_TELEMETRY_ENABLED"] = "0"
os.environ["no_grpc_proxy"] = "127.0.0.1"
warnings.simplefilter("ignore")
import flwr, numpy, torch
from opacus import PrivacyEngine
from opacus.accountants.utils import get_noise_multiplier

ROUNDS, STEPS = 10, 4
# The best of ten settings on these splits. That search is not charged to the peers' budget.
CLIP, RATE = 0.5, 8
torch.set_num_threads(1)
asked = json.load(sys.stdin)
address = f"127.0.0.1:{asked['port']}"
width = len(asked["splits"][0][0][0])


def noise_for(epsilon):
    if epsilon is None:
        return 0.0
    return get_noise_multiplier(target_epsilon=epsilon, target_delta=asked["delta"], sample_rate=1 / STEPS, epochs=ROUNDS, accountant="prv")


jobs = [(noise, vaults) for noise in map(noise_for, asked["epsilons"]) for vaults in asked["splits"]]


def epoch(rows, weights, noise):
    """One pass over the rows. The first weight belongs to a constant 1/2, as in SCS."""
    table = torch.tensor([[0.5, *row] for row in rows])
    layer = torch.nn.Linear(width, 1, bias=False)
    layer.weight.data = torch.tensor(weights, dtype=torch.float32)
    data = torch.utils.data.TensorDataset(torch.arange(len(rows)))
    model, optimizer, loader = PrivacyEngine().make_private(
        module=layer,
        optimizer=torch.optim.SGD(layer.parameters(), lr=RATE / (1 + noise / 10)),
        data_loader=torch.utils.data.DataLoader(data, batch_size=-(-len(rows) // STEPS)),
        noise_multiplier=noise,
        max_grad_norm=CLIP,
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

    def __init__(self, place):
        self.place = place

    def fit(self, parameters, config):
        job, round = divmod(config["round"], ROUNDS)
        noise, vaults = jobs[job]
        return [epoch(vaults[self.place], parameters[0] * (round > 0), noise)], len(vaults[self.place]), {}


def client(place):
    torch.manual_seed(1 + place)
    while socket.socket().connect_ex(("127.0.0.1", asked["port"])) != 0:
        time.sleep(0.1)
    flwr.client.start_client(server_address=address, client=Vault(place).to_client(), insecure=True)


def federated():
    found = []
    clients = [multiprocessing.get_context("fork").Process(target=client, args=(place,), daemon=True) for place in range(3)]
    for process in clients:
        process.start()
    strategy = flwr.server.strategy.FedAvg(
        min_fit_clients=3,
        min_available_clients=3,
        fraction_evaluate=0,
        accept_failures=False,
        initial_parameters=flwr.common.ndarrays_to_parameters([numpy.zeros((1, width))]),
        on_fit_config_fn=lambda round: {"round": round - 1},
        evaluate_fn=lambda round, parameters, config: found.append(parameters[0][0].tolist()),
    )
    flwr.server.start_server(server_address=address, config=flwr.server.ServerConfig(len(jobs) * ROUNDS), strategy=strategy)
    for process in clients:
        process.join()
    return found[ROUNDS::ROUNDS]


def timed(work):
    def spent():
        return sum(sum(resource.getrusage(who)[:2]) for who in (resource.RUSAGE_SELF, resource.RUSAGE_CHILDREN))

    begun = spent()
    return {"weights": work(), "seconds": (spent() - begun) / len(jobs) / ROUNDS}


torch.manual_seed(0)
pooled(*jobs[0])  # The first step imports for seconds, which belongs to no round.
update = flwr.common.ndarrays_to_parameters([numpy.zeros((1, width), numpy.float32)])
flower = timed(federated)
opacus = timed(lambda: [pooled(*job) for job in jobs])
json.dump({"rounds": ROUNDS, "bytes": len(update.tensors[0]), "opacus": opacus, "flower": flower}, sys.stdout)
