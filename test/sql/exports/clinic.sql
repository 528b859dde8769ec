-- No name says which column refers to which, and the likeliest guesses are wrong.
CREATE ROLE reader LOGIN PASSWORD 'hunter2:@/';
ALTER ROLE reader SET DateStyle = 'SQL, DMY';
CREATE SCHEMA lab;
CREATE TYPE sex AS ENUM ('F', 'M');
CREATE DOMAIN amount AS numeric(8, 2);

CREATE TABLE patients (pk int PRIMARY KEY, sex sex, grade char(3), tags text[], extra jsonb, secret text);
CREATE TABLE wards (pk int PRIMARY KEY, kind text);
CREATE TABLE "Stays" (
  pk bigint PRIMARY KEY, whose int REFERENCES patients, lay_in int REFERENCES wards, began timestamptz, urgent boolean,
  cost money DEFAULT 12.5, ended timestamptz DEFAULT '2023-01-05 12:00Z'
);
CREATE TABLE lab.results (
  during bigint REFERENCES "Stays", line int, day date, raw amount, PRIMARY KEY (during, line)
) PARTITION BY LIST (line);
CREATE TABLE lab.first PARTITION OF lab.results FOR VALUES IN (1);
CREATE TABLE lab.later PARTITION OF lab.results DEFAULT;
CREATE TABLE lab.flags (b int, a bigint, level real, FOREIGN KEY (b, a) REFERENCES lab.results (line, during));
CREATE VIEW urgent_stays AS SELECT whose AS patient_id, began FROM "Stays" WHERE urgent;
CREATE TABLE payroll (pk int);

INSERT INTO patients SELECT i, (enum_range(NULL::sex))[1 + i % 2], i % 3, '{a}', '"x"' FROM generate_series(1, 600) i;
INSERT INTO wards VALUES (1, 'heart'), (2, E'eye, "left"');
INSERT INTO "Stays"
  SELECT i, 1 + (i / 2) % 600, 1 + i % 3 % 2, '2023-01-02 12:00Z', i % 4 = 0 FROM generate_series(1, 3000) i;
UPDATE "Stays" SET ended = 'infinity' WHERE urgent;
INSERT INTO lab.results
  SELECT i, line, date '2023-01-01' + i % 300, CASE WHEN i = 9 THEN 'NaN' ELSE 88.4 * (1 + i % 4) END
  FROM generate_series(1, 3000) i, generate_series(1, 2) line;
INSERT INTO lab.flags SELECT 2, i, i % 7 / 10.0 FROM generate_series(1, 1500) i;

GRANT USAGE ON SCHEMA lab TO reader;
GRANT SELECT ON wards, "Stays", lab.results, lab.flags, urgent_stays TO reader;
GRANT SELECT (pk, sex, grade, tags, extra) ON patients TO reader;
ALTER TABLE lab.flags ENABLE ROW LEVEL SECURITY;
CREATE POLICY everything ON lab.flags USING (true);
