# A genesis for real people. Replace the keys, members, chain and hardware by yours (docs/operate/install-full.md).
# Paths are relative to this file.
name: production
protocolVersion: 11
# Mainnet needs an operator for each master, so these folders hold only the others' public.json.
masters: [keys/master-0, keys/master-1, keys/master-2]
recoveryKeys: [keys/recovery-0, keys/recovery-1, keys/recovery-2]
homes:
  - { masters: [0], namespaces: [roastery] }
  - { masters: [1], namespaces: [south] }
  - { masters: [2], namespaces: [west] }
# Give each enterprise its `chips` (docs/operate/hardware.md).
enterprises:
  - { keys: keys/enterprise-alder, namespace: alder, contributesCompute: true, allocation: 1000 }
  - { keys: keys/enterprise-birch, namespace: birch, contributesCompute: true, allocation: 1000 }
  - { keys: keys/enterprise-cedar, namespace: cedar, contributesCompute: true, allocation: 1000 }
submitters:
  - { keys: keys/submitter-roastery, kubernetesUsers: [roastery], allocation: 10000 }
# escrowDelay must exceed maxTask + challenge + settlement.maxDelay + 3 x execution, or a submitter can empty its escrow
# during a late review. Mainnet refuses a shorter one.
chain: { chainId: 1, publisher: keys/publisher, treasuryReserve: 1000, escrowDelay: 2d, escrowWindow: 7d }
# The vendor's root certificate.
enclave: { kind: hardware, roots: [ark.pem] }
# Your tables (docs/concepts/semantics.md). `kubectl symphony table new` describes one from a file of records.
catalogue: catalogue.yaml
policy:
  fees:
    query: { base: 1, perVault: 0.5, perSizeBand: [0.1, 0.25, 0.5, 1], perEpsilon: 4 }
    shares: { operators: 4000, executors: 2500, verifiers: 1500, dividends: 1500, treasury: 500 }
  # docs/concepts/privacy.md says what these numbers promise, and what they answer.
  privacy:
    # In a calendar year a person loses at most epsilon 5 at delta 10^-6. Each quarter gets a fourth of the budget.
    # A usage without a share has no budget: give `training` or `personal` one if you need them.
    yearlyLimit: { epsilon: 5, shares: { analytics: 6000, marketing: 4000 } }
    deltaExponent: 6
    # The limit holds for a person in up to 3 Vaults.
    vaultsPerPerson: 3
    # One submitter may use half of a Vault's budget in a quarter.
    actorShareBasisPoints: 5000
    maxEpsilonPerTask: 0.15
    leastMicroRhoPerTask: 10
    minimumResultCardinality: 20
  windows: { answer: 2m, execution: 10m, verification: 2m, challenge: 1h, clockBound: 400ms, maxTask: 2h, aggregatorReplace: 2m }
  settlement: { maxTasks: 100, maxDelay: 10m, maxEscrowAge: 5m }
  epoch: { length: 1d }
  economy:
    # A falsified result costs an enterprise 30 % of its stake (docs/concepts/economics.md#choosing-the-stakes).
    stakes: { enterprise: 500, master: 50 }
    # Each payout costs the masters and each person gas.
    dividends: { payout: 91d }
  # Name your initdata, and compare the default amdProcessors with AMD's bulletins (docs/operate/hardware.md).
  enclave: { minimumTcb: 0, initdata: [] }
