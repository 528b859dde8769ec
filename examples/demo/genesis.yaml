# The whole genesis that group.yaml stands for, as `genesis build` takes it. Paths are relative to this file.
name: demo
# Of the rules, the newest that the images carry; a later one is activated by two masters (docs/operate/upgrading.md).
protocolVersion: 11
masters: [keys/master-0, keys/master-1, keys/master-2]
recoveryKeys: [keys/recovery-0, keys/recovery-1, keys/recovery-2]
# Where an enterprise has `agent: keys/agent-alder`, its agent signs with that key (`keygen agent`).
enterprises:
  - { keys: keys/enterprise-alder, namespace: alder, contributesCompute: true, allocation: 1000 }
  - { keys: keys/enterprise-birch, namespace: birch, contributesCompute: true, allocation: 1000 }
  - { keys: keys/enterprise-cedar, namespace: cedar, contributesCompute: true, allocation: 1000 }
submitters:
  - keys: keys/submitter-roastery
    kubernetesUsers: [roastery, "system:serviceaccount:roastery-signer:scs-signer", "system:serviceaccount:roastery:weekly-report"]
    allocation: 10000
  - { keys: keys/submitter-stranger, kubernetesUsers: [stranger], allocation: 1000 }
# A withdrawal from escrow ripens after longer than the longest task and its challenge window (K2).
chain: { chainId: 4, publisher: keys/publisher, treasuryReserve: 1000, escrowDelay: 1h, escrowWindow: 24h }
# Not private against whoever runs the machines: for computers without SEV-SNP or TDX.
enclave: { kind: simulated, root: keys/simulated-root }
catalogue: catalogue.yaml
policy:
  fees:
    query: { base: 1, perVault: 0.5, perSizeBand: [0.1, 0.25, 0.5, 1], perEpsilon: 4 }
    shares: { operators: 4000, executors: 2500, verifiers: 1500, dividends: 1500, treasury: 500 }
  privacy:
    minimumResultCardinality: 10
    maxEpsilonPerTask: 1
    # This policy protects nobody, and says so to subjects. For real people, start from examples/production/genesis.yaml.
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
  enclave: { measurements: [], minimumTcb: 0 }
