name: partners
profile: simulation
catalogue: tables.yaml
policy: { privacy: consumer }
chain: { network: devnet, holders: [{ address: "0xaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa", allocation: 100000 }] }
time: 2026-01-01T12:00:00Z
