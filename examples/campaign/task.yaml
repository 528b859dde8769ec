# Households that bought coffee in the last 90 days of the data, by age, for marketing.
# The subquery puts each household into one cell. So the bounds are known, and the question takes one Task.
# Sign and apply: kubectl symphony submit -f task.yaml
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata:
  name: coffee-by-age
  namespace: roastery
spec:
  class: query
  usage: marketing
  sql: |
    WITH household AS (
      SELECT subject, max(age_group) AS age_group FROM retail.purchase
      WHERE product_group = 'coffee' AND purchase_day >= '2017-10-04' AND purchase_day < '2018-01-02'
      GROUP BY subject)
    SELECT age_group, count(*) AS households FROM household GROUP BY 1
  privacy:
    epsilon: "0.5"
    minimumResultCardinality: 20
  coordination:
    quorum: all
  maxFee: "10"
  # submitter and resultKey are filled in by `kubectl symphony submit`, from the key folder.
