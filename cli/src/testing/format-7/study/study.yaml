name: mortality
title: Mortality of men and women
purpose: Do men die sooner than women of the same age?
budget: 60%
cohort:
  sql: SELECT subject, sex, age, creatinine, follow_up, died FROM study.patient
  criteria:
    Aged 40 or older: age >= 40
labels:
  creatinine: Serum creatinine
steps:
  flow: { kind: flow, budget: 2% }
  baseline: { kind: baseline, by: sex, variables: [age, creatinine], means: [age], budget: 5% }
  sites: { kind: sites, variables: [sex], budget: 3% }
  crude: { kind: comparison, by: sex, outcome: died, time: follow_up, per: 100000, budget: 4% }
  curves: { kind: survival, time: follow_up, event: died, by: sex, until: 1800, budget: 5% }
  adjusted: { kind: logistic, formula: died ~ sex + age, rounds: 4, budget: 15% }
  visits:
    kind: sql
    budget: 4%
    sql: SELECT ward, count(*) AS visits FROM cohort JOIN study.visit USING (subject) GROUP BY 1 ORDER BY 1
