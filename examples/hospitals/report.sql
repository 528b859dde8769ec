-- The cohort
SELECT sex, count(*) AS patients, avg(age) AS age, avg(died::int) AS died,
  avg(creatinine) AS creatinine, stddev(creatinine) AS deviation
FROM study.patient
GROUP BY 1 ORDER BY 1;

-- Prevalence by a code list
SELECT c.condition, count(DISTINCT d.subject) AS patients,
  100.0 * count(DISTINCT d.subject) / (SELECT count(*) FROM study.patient) AS percent
FROM study.diagnosis d JOIN conditions c ON c.category = left(d.code, 3)
GROUP BY 1 ORDER BY 1;

-- Type 2 diabetes, and later metformin or insulin
SELECT p.sex, count(DISTINCT p.subject), avg(p.creatinine), stddev(p.creatinine)
FROM study.patient p JOIN study.diagnosis d USING (subject)
WHERE d.code LIKE 'E11%' AND EXISTS (SELECT 1 FROM study.prescription r
  WHERE r.subject = p.subject AND r.drug IN ('metformin', 'insulin') AND r.started > d.seen)
GROUP BY 1;

-- The five commonest diagnoses
SELECT code, count(DISTINCT subject) AS patients
FROM study.diagnosis WHERE code IS NOT NULL
GROUP BY 1 ORDER BY 2 DESC LIMIT 5;

-- Patients with kidney disease, by the ward that found it
SELECT v.ward, count(DISTINCT v.subject) AS patients
FROM study.visit v JOIN study.diagnosis d ON d.visit = v.visit
WHERE d.code LIKE 'N18%'
GROUP BY 1 ORDER BY 1;
