# A coupon for recent Luckin customers: each Vault keeps who they are, the submitter learns about how many, and the Vault's own
# operator sends the coupon to those who consented to marketing. The Vaults must offer the class compute.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata:
  name: luckin-coupon
  namespace: roastery
spec:
  class: compute
  usage: marketing
  sql: |
    SELECT subject FROM retail.receipt
    WHERE is_luckin AND receipt_day >= '2026-10-17' AND receipt_day < '2026-10-31'
  audience: { expiresSeconds: 604800 }
  privacy:
    epsilon: "0.07"
    minimumResultCardinality: 50
  coordination:
    quorum: all
  maxFee: "10"
