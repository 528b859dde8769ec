# The four tables that the hospitals agree on. Every member of the group sees these lists and ranges.
table: study
description: A study of three hospitals' patients.
# One statement may read all tables of this family.
joins: [study]
---
table: study.patient
rows: one-per-subject
columns:
  sex: [F, M]
  age: { type: integer, range: [18, 100], heaviest: 4%, unit: years, description: Age at enrolment. }
  smoker: boolean
  creatinine: { type: decimal, places: 2, range: [0.4, 2.5], heaviest: 4%, unit: mg/dL, description: In serum at enrolment. }
  enrolled: { type: date, finest: month }
  follow_up: { type: integer, range: [0, 2200], heaviest: 4%, unit: days, description: From enrolment to death or the last contact. }
  died: { type: boolean, description: Whether the follow-up ended with death. }
---
table: study.visit
heaviest: 5%
columns:
  visit: key
  ward: [outpatient, emergency, inpatient]
  admitted: { type: timestamp, finest: month }
  discharged: { type: timestamp, finest: month }
---
table: study.diagnosis
description: Each illness of a patient, at the visit that found it.
heaviest: 5%
columns:
  visit: key
  code: { type: text, description: A code in the form of ICD-10. }
  seen: { type: date, finest: month }
---
table: study.prescription
heaviest: 5%
columns:
  drug: [metformin, insulin, gliclazide, ramipril, amlodipine, atorvastatin, salbutamol, sertraline, paracetamol]
  started: { type: date, finest: month }
