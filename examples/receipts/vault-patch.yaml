# Lets the Vault of examples/vaults/alder.yaml read receipts and serve people's page (docs/start/receipt.md).
spec:
  domains:
    - { name: retail.purchase, usages: [marketing, analytics, training], classes: [query, compute, train] }
    - { name: retail.receipt, usages: [marketing, analytics], classes: [query, compute, parse] }
  receipts: { readers: 1, digestSecret: receipt-marks }
  # The demo has no OpenID Connect issuer, so people sign in with a key.
  rights: { tlsSecret: rights-tls, subjectKeys: true }
  # With receipts, the records no longer end in 2018.
  period: null
