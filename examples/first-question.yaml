# How many households bought soft drinks, by age? docs/start/first-question.md walks through this file.
# A Task's spec can't be changed, so give another question another name.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata: { name: first-question, namespace: roastery }
spec:
  class: query
  usage: analytics
  sql: |
    SELECT age_group, count(DISTINCT subject) AS households FROM retail.purchase
    WHERE category = 'SOFT DRINKS' GROUP BY 1
  privacy: { epsilon: "0.3", minimumResultCardinality: 20 }
  coordination: { quorum: all }
  maxFee: "15"
