# The Vault of the roastery's loyalty club. `make tour` fills in the addresses.
#
# Purchases, campaigns, their days and their recipients are those of The Complete Journey. Made up are
# the e-mail addresses, who is a member, the consents, and who shops at two retailers. The data have no
# hold-out, so the members who were not chosen for the autumn campaign count as one. The lift therefore
# includes that choice. Draw your own hold-out at random.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Vault
metadata:
  name: members
  namespace: club
spec:
  enterprise: "${club}"
  domains:
    # The usage training lets a lookalike model learn from the club's list.
    - { name: brand.contact, usages: [analytics, training], classes: [query] }
  actors: ["${roastery}"]
  # Each retailer's Vault names this one in turn (examples/vaults).
  matching:
    identifiers: [person.email]
    partners: [alder/shoppers, birch/shoppers, cedar/shoppers]
    hosts: [alder, birch, cedar]
    # A partner may host the joiner. With true, only a host that is no party to the join may.
    neutralHost: false
  sizeBand: 1
  period: { first: "2017-05-08", last: "2017-10-30" }
  storage: { size: 1Gi }
