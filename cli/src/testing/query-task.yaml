# Households that bought coffee in the last 90 days of the data, by age, for marketing.
# A spec.query is signed without a planner, a quote or a cluster, so only the masters refuse it.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata:
  name: coffee-by-age
  namespace: roastery
spec:
  class: query
  usage: marketing
  query:
    domain: retail.purchase
    where:
      - { attribute: product_group, in: [coffee] }
      - { attribute: purchase_day, from: "2017-10-04", until: "2018-01-02" }
    count: subjects
    groupBy: age_group
  privacy:
    epsilon: "0.5"
    minimumResultCardinality: 20
  coordination:
    quorum: all
  maxFee: "10"
