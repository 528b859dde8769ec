name: study
profile: pilot
catalogue: tables.yaml
policy: { privacy: study }
chain: none
time: 2026-01-01T12:00:00Z
