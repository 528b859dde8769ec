# The policy "study": one team may spend a whole year's budget on analytics, at any time of that year.
#   kubectl symphony group propose study -f study.yaml --reason "One study" --keys keys/master-0
# For a new group, write the same values under policy.privacy in its genesis.
kind: policy
set:
  privacy.demo: none
  privacy.yearlyLimit.epsilon: 5
  privacy.yearlyLimit.schedule: atOnce
  privacy.yearlyLimit.shares.analytics: 10000
  privacy.yearlyLimit.shares.marketing: none
  privacy.yearlyLimit.shares.personal: none
  privacy.yearlyLimit.shares.training: none
  privacy.deltaExponent: 6
  privacy.vaultsPerPerson: 3
  privacy.colludingEnterprises: none
  privacy.actorShareBasisPoints: 10000
  # One Task may take 98 % of the year.
  privacy.maxEpsilonPerTask: '0.55'
  # A year then pays for about as many Tasks as under the policy for production.
  privacy.leastMicroRhoPerTask: 20
  privacy.minimumResultCardinality: 20
