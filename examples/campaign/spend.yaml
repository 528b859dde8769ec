# What households spent on coffee and tea in the last 90 days of the data, by age: mean and median a household, in cents.
# A household counts with at most 50 dollars.
# Sign and apply: kubectl symphony submit -f spend.yaml
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata:
  name: coffee-spend-by-age
  namespace: roastery
spec:
  class: query
  usage: analytics
  sql: |
    WITH household AS (
      SELECT subject, max(age_group) AS age_group, least(greatest(sum(spend), 0), 5000) AS cents FROM retail.purchase
      WHERE product_group IN ('coffee', 'tea') AND purchase_day >= '2017-10-04' AND purchase_day < '2018-01-02'
        AND spend IS NOT NULL
      GROUP BY subject)
    SELECT age_group, count(*) AS households, avg(cents) AS mean,
      percentile_cont(0.5) WITHIN GROUP (ORDER BY cents) AS median
    FROM household GROUP BY 1
  privacy:
    epsilon: "0.5"
    minimumResultCardinality: 20
  coordination:
    quorum: all
  maxFee: "10"
