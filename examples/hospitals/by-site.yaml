# Each hospital gets a Task of its own, and all together one for the total.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata: { name: by-site }
spec:
  sql: SELECT vault, count(*) FROM study.patient WHERE age >= 65 GROUP BY ROLLUP (vault) ORDER BY 1
  privacy: { budget: 3% }
