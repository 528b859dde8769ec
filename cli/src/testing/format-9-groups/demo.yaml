name: demo
profile: simulation
enterprises:
  - { name: alder, contributesCompute: true, allocation: 1000 }
submitters:
  - name: roastery
    kubernetesUsers: [roastery, "system:serviceaccount:roastery:scs-signer", "system:serviceaccount:roastery:weekly-report"]
    allocation: 10000
  - { name: stranger, kubernetesUsers: [stranger], allocation: 1000 }
submitterNamespaces: [roastery, stranger]
chain: { network: devnet, treasuryReserve: 1000, escrowDelay: 1h, escrowWindow: 24h }
catalogue: tables.yaml
policy:
  privacy:
    minimumResultCardinality: 10
    maxEpsilonPerTask: 1
    demo: true
    subjectLimitMicroRho: { personal: 3000000, marketing: 3000000, analytics: 3000000, training: 3000000 }
    vaultsPerPerson: 3
    colludingEnterprises: 1
    leastMicroRhoPerTask: 200
    deltaExponent: 6
    actorShareBasisPoints: 5000
    replenishEpochs: 1
  windows: { answer: 60s, execution: 180s, verification: 60s, challenge: 8s, clockBound: 400ms, maxTask: 30m, aggregatorReplace: 60s, grace: 10s }
  settlement: { maxTasks: 100, maxDelay: 6s, maxEscrowAge: 5m }
  epoch: { length: 10m }
time: 2026-01-01T12:00:00Z
