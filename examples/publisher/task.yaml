# The viewers who bought within a week of an ad, by their plan.
apiVersion: scp.symphony.foundation/v1alpha1
kind: Task
metadata: { name: buyers-by-plan, namespace: roastery }
spec:
  sql: |
    SELECT v.plan, count(DISTINCT v.viewer_id) AS buyers
    FROM publisher.ad a
    JOIN brand.sale s ON s.email = a.email AND s.sold - a.shown BETWEEN 0 AND 6
    JOIN publisher.viewer v ON v.email = a.email
    GROUP BY 1 ORDER BY 1
