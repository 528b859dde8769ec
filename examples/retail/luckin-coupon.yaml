# A coupon for recent Luckin customers: each Vault keeps who they are, the submitter learns about how many, and the Vault's own
# operator sends the coupon to those who consented to marketing.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata:
  name: luckin-coupon
  namespace: roastery
spec:
  class: query
  usage: marketing
  query:
    domain: retail.receipt
    where:
      - { attribute: is_luckin, in: ["true"] }
      - { attribute: receipt_day, from: "2026-10-17", until: "2026-10-31" }
    count: subjects
    audience: { expiresSeconds: 604800 }
  privacy:
    epsilon: "0.07"
    minimumResultCardinality: 50
  coordination:
    quorum: all
  maxFee: "10"
