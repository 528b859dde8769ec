name: prices
title: What households pay
purpose: Do young households pay less?
usage: marketing
budget: 40%
cohort:
  sql: |
    SELECT subject, bool_or(age_group = 'under_45') AS young, bool_or(product_group = 'coffee') AS coffee,
      least(greatest(max(spend), 600), 1800) AS cents
    FROM retail.purchase GROUP BY subject
steps:
  baseline: { kind: baseline, by: young, variables: [cents, coffee] }
  crude: { kind: comparison, by: young, outcome: coffee }
  lines:
    kind: sql
    sql: SELECT young, count(*) AS lines FROM cohort JOIN retail.purchase USING (subject) GROUP BY 1 ORDER BY 1
