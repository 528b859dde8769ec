/** Generated diagnoses, whose codes are as unevenly common as real ones: by Zipf's law. */
import { join } from 'node:path';
import { openSnapshot, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import { writeQuery } from '@scs/executor/internal/testing/parquet.ts';
import { catalogue, DIAGNOSIS } from './diagnoses.ts';

/** Each is the text of the code with the rank `n`, in DuckDB's SQL. */
export const SPELLINGS = {
  codes: "chr(65 + n % 26) || lpad(CAST(n // 26 % 100 AS VARCHAR), 2, '0') || '.' || n // 2600",
  names:
    "['Essential hypertension', 'Diabète sucré', '急性気管支炎', 'Chronic obstructive bronchitis'][n % 4 + 1] || ' ' || n || ' (disorder)'",
};

export interface Population {
  readonly people: number;
  readonly codes: number;
  readonly spelling: keyof typeof SPELLINGS;
  /** All codes are equally common. */
  readonly isEven?: boolean;
}

/** A person has one to seven diagnoses. */
export const diagnosesOf = ({ people, codes, spelling, isEven }: Population): Promise<TestSnapshot> => {
  const uniform = '(hash(person, visit * 7919) % 1000003) / 1000003';
  const rank = isEven ? `floor(${uniform} * ${codes})` : `floor(pow(${codes + 1}, ${uniform}))`;
  const query = `SELECT person AS subject, ${SPELLINGS[spelling]} AS "${DIAGNOSIS}.code",
      ['east', 'west'][person % 2 + 1] AS "${DIAGNOSIS}.ward"
    FROM (SELECT person, CAST(${rank} AS INTEGER) AS n
      FROM range(${people}) p(person), range(7) v(visit) WHERE visit <= person % 7) ORDER BY person`;
  return openSnapshot(catalogue, (folder) => writeQuery(join(folder, 'diagnoses.parquet'), query));
};
