# A proposal that gives a running group the privacy limits of ../production/genesis.yaml.
# A group that began with that genesis has them already.
kind: policy
set:
  privacy.demo: none
  privacy.yearlyLimit.epsilon: 5
  privacy.yearlyLimit.shares.analytics: 6000
  privacy.yearlyLimit.shares.marketing: 4000
  privacy.deltaExponent: 6
  privacy.vaultsPerPerson: 3
  privacy.colludingEnterprises: none
  privacy.actorShareBasisPoints: 5000
  privacy.maxEpsilonPerTask: '0.15'
  privacy.leastMicroRhoPerTask: 10
  privacy.minimumResultCardinality: 20
