CREATE ROLE nurse LOGIN PASSWORD 'secret';
ALTER ROLE reader BYPASSRLS;
CREATE TABLE patient (id int PRIMARY KEY, card int UNIQUE, age int);
CREATE TABLE chart (patient_id int PRIMARY KEY REFERENCES patient, secret text);
CREATE TABLE badge (card int REFERENCES patient (card));
CREATE TABLE visit (id int PRIMARY KEY, chart int REFERENCES chart, payer int REFERENCES patient,
  earlier int REFERENCES visit);
CREATE TABLE late_visit () INHERITS (visit);
CREATE VIEW adult AS SELECT id AS patient_id, age FROM patient WHERE age >= 18;
INSERT INTO patient VALUES (1, 11, 7), (2, 12, 40), (3, 13, 50);
ALTER TABLE badge ENABLE ROW LEVEL SECURITY;
GRANT SELECT ON badge TO nurse;
GRANT SELECT (patient_id) ON chart TO nurse;

CREATE SCHEMA old;
CREATE TABLE old.patient AS SELECT 1 AS patient_id, ARRAY[1] AS age;
CREATE SCHEMA odd;
CREATE TABLE odd."a.b" (x int);
CREATE TABLE odd."a/b" (x int);
CREATE TABLE odd."c.csv" (x int);
CREATE SCHEMA shown;
CREATE VIEW shown.child AS SELECT * FROM patient WHERE age < 18;
