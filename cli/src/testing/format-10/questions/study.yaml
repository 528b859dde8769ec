name: prices
title: What households pay
purpose: Do young households buy coffee more often?
usage: marketing
budget: 20%
cohort:
  sql: |
    SELECT subject, bool_or(age_group = 'under_45') AS young, bool_or(product_group = 'coffee') AS coffee
    FROM retail.purchase GROUP BY subject
steps:
  crude: { kind: comparison, by: young, outcome: coffee }
  households:
    kind: sql
    sql: SELECT young, count(*) AS households FROM cohort GROUP BY 1 ORDER BY 1
