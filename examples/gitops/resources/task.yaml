# A Task's spec can't be changed, so give another question another name.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata: { name: sexes, namespace: analysts }
spec:
  class: query
  usage: analytics
  sql: SELECT sex, count(*) FROM study.patient GROUP BY 1
  privacy: { epsilon: "0.05", minimumResultCardinality: 20 }
  coordination: { quorum: all }
  maxFee: "0"
