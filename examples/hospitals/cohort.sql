-- Patients at enrolment, by whether they died
WITH cohort AS (
  SELECT died, count(*) AS patients,
    100 * sample_avg((sex = 'M')::int) AS men, 100 * sample_avg(smoker::int) AS smokers,
    sample_avg(age) AS age, stddev(age) AS age_sd, sample_median(creatinine) AS creatinine
  FROM study.patient WHERE died IS NOT NULL GROUP BY 1
)
SELECT line.* FROM cohort a, cohort b, LATERAL (VALUES
  ('patients', a.patients, b.patients, NULL),
  ('men %', a.men, b.men, b.men - a.men),
  ('smokers %', a.smokers, b.smokers, b.smokers - a.smokers),
  ('age mean', a.age, b.age, b.age - a.age),
  ('age SD', a.age_sd, b.age_sd, NULL),
  ('creatinine median', a.creatinine, b.creatinine, b.creatinine - a.creatinine)
) line (characteristic, survived, died, difference)
WHERE b.died AND NOT a.died;
