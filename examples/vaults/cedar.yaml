# What cedar offers, and to whom; everything else is denied. `make demo` fills in the addresses.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Vault
metadata:
  name: shoppers
  namespace: cedar
spec:
  enterprise: "${cedar}"
  domains:
    - { name: retail.purchase, usages: [marketing, analytics, training], classes: [query, compute, train] }
  actors: ["${roastery}"]
  # Joins may match the people who consent to it with those of these Vaults (examples/campaign-lift).
  matching:
    identifiers: [person.email]
    partners: [alder/shoppers, birch/shoppers, club/members]
    hosts: [alder, birch, cedar]
    # A partner may host the joiner. With true, only a host that is no party to the join may.
    neutralHost: false
  sizeBand: 1
  # Submitters choose Vaults by these. The demo's regions are made up.
  labels: [kind=grocer, region=north]
  # It adds only a share of the noise where enough Vaults answer, if the policy allows for a colluding enterprise.
  sharedNoise: { minimumColluding: 1 }
  period: { first: "2017-01-01", last: "2018-01-01" }
  storage: { size: 1Gi }
  # Daily backups, on a claim that the agent makes. The journal's copy gets one too, so the Vault can be restored.
  backup: { keep: 2 }
