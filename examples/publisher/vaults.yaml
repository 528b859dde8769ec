# Each Vault names the other as its partner. A third enterprise hosts the joiner.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Vault
metadata: { name: campaign, namespace: birch }
spec:
  enterprise: birch
  domains:
    - { name: publisher.viewer, usages: [analytics], classes: [query] }
    - { name: publisher.ad, usages: [analytics], classes: [query] }
  actors: [roastery]
  matching: { identifiers: [person.email], partners: [cedar/campaign], hosts: [alder] }
  sizeBand: 1
---
apiVersion: scp.symphony.foundation/v1alpha1
kind: Vault
metadata: { name: campaign, namespace: cedar }
spec:
  enterprise: cedar
  domains: [{ name: brand.sale, usages: [analytics], classes: [query] }]
  actors: [roastery]
  matching: { identifiers: [person.email], partners: [birch/campaign], hosts: [alder] }
  sizeBand: 1
