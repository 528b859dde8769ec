# A study of three hospitals' made-up patients. README.md says how to run it.
name: mortality
title: Mortality of men and women in three hospitals
purpose: >
  A retrospective cohort study of patients who were enrolled from 2019 to 2021.
  It asks whether men die sooner than women of the same age and kidney function.
budget: 60%

cohort:
  sql: |
    SELECT subject, sex, age, smoker, creatinine, follow_up, died
    FROM study.patient
  criteria:
    Aged 40 or older: age >= 40
    Creatinine below 2 mg/dL: creatinine < 2
  people: 85000

labels:
  sex: Sex
  age: Age
  smoker: Smoker
  creatinine: Serum creatinine
  follow_up: Days of follow-up
  died: Death

steps:
  flow: { kind: flow }
  baseline: { kind: baseline, by: sex, variables: [age, smoker, creatinine, follow_up], means: [age] }
  sites: { kind: sites, variables: [sex, age, creatinine] }
  crude: { kind: comparison, by: sex, outcome: died, time: follow_up, per: 100000 }
  curves: { kind: survival, time: follow_up, event: died, by: sex, until: 1800 }
  adjusted:
    kind: cox
    title: Adjusted hazard ratios
    formula: Surv(follow_up, died) ~ sex + age + creatinine + smoker + vault
    expect: { died: 13%, smoker: 20% }
    budget: 25%
  diabetes:
    kind: sql
    title: Patients with type 2 diabetes
    sql: |
      SELECT sex, count(DISTINCT subject) AS patients
      FROM cohort JOIN study.diagnosis USING (subject)
      WHERE code LIKE 'E11%'
      GROUP BY 1 ORDER BY 1
