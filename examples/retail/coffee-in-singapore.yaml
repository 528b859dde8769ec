# People who bought coffee in Singapore in the last 30 days: three attributes together, and too few are not shown (S5).
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata:
  name: coffee-in-singapore
  namespace: roastery
spec:
  class: query
  usage: analytics
  sql: |
    WITH person AS (
      SELECT subject, max(age_group) AS age_group FROM retail.receipt
      WHERE city = 'singapore' AND item_kind = 'coffee' AND receipt_day >= '2026-10-01' AND receipt_day < '2026-10-31'
      GROUP BY subject)
    SELECT age_group, count(*) AS people FROM person GROUP BY 1
  privacy:
    epsilon: "0.5"
    minimumResultCardinality: 50
  coordination:
    quorum: all
  maxFee: "10"
