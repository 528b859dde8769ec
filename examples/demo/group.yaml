# The demo's group, for `kubectl symphony group new`. One party plays all members, and so makes all keys.
name: demo
# Not private against whoever runs the machines.
profile: simulation
enterprises:
  - { name: alder, contributesCompute: true, allocation: 1000 }
  - { name: birch, contributesCompute: true, allocation: 1000 }
  - { name: cedar, contributesCompute: true, allocation: 1000 }
submitters:
  - name: roastery
    kubernetesUsers: [roastery, "system:serviceaccount:roastery-signer:scs-signer", "system:serviceaccount:roastery:weekly-report"]
    allocation: 10000
  - { name: stranger, kubernetesUsers: [stranger], allocation: 1000 }
# A withdrawal from escrow ripens after longer than the longest task and its challenge window (K2).
chain: { network: devnet, treasuryReserve: 1000, escrowDelay: 1h, escrowWindow: 24h }
catalogue: catalogue.yaml
policy:
  privacy:
    minimumResultCardinality: 10
    maxEpsilonPerTask: 1
    # This policy protects nobody, and says so to subjects. For real people, start from examples/hospitals/group.yaml.
    demo: true
    # Per subject and usage over all Vaults together.
    subjectLimitMicroRho: { personal: 3000000, marketing: 3000000, analytics: 3000000, training: 3000000 }
    # The limit holds for a person in up to 3 Vaults. So each Vault has a third of it, however many join.
    vaultsPerPerson: 3
    # Vaults that allow it share their noise, safe against one enterprise beside the submitter. That begins at five Vaults.
    colludingEnterprises: 1
    # What a task of epsilon 0.02 costs. One that asks for less pays as much.
    leastMicroRhoPerTask: 200
    # Limits are told to people as (epsilon, delta) at delta = 10^-6.
    deltaExponent: 6
    # One submitter may use half of a Vault's budget: four tasks of epsilon 0.5.
    actorShareBasisPoints: 5000
    # Budgets come back at the end of each epoch, so that one can watch it.
    replenishEpochs: 1
  windows: { answer: 60s, execution: 180s, verification: 60s, challenge: 8s, clockBound: 400ms, maxTask: 30m, aggregatorReplace: 60s, grace: 10s }
  settlement: { maxTasks: 100, maxDelay: 6s, maxEscrowAge: 5m }
  epoch: { length: 10m }
  # A falsified result costs an enterprise 30 % of its stake (docs/concepts/economics.md#choosing-the-stakes).
  economy: { stakes: { enterprise: 500, master: 50 } }
