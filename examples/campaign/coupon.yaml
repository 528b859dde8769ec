# A coupon for households that bought coffee in the last 90 days of the data. Each Vault keeps who they are for a week; the
# submitter learns a noisy size by age. The operators activate: see docs/guides/audiences.md.
# This takes spec.query, because an audience in SQL has one size, and none for each group.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata:
  name: coffee-coupon
  namespace: roastery
spec:
  class: query
  usage: marketing
  query:
    domain: retail.purchase
    where:
      - { attribute: product_group, in: [coffee] }
      - { attribute: purchase_day, from: "2017-10-04", until: "2018-01-02" }
    groupBy: age_group
    audience:
      expiresSeconds: 604800
  privacy:
    epsilon: "0.5"
    minimumResultCardinality: 20
  coordination:
    quorum: all
  maxFee: "10"
