/** Holds the answer of examples/hospitals against DuckDB on the generated files. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from 'vitest';
import { repository } from '../../../tools/demo/folders.ts';
import { compareOnTables, type ComparedNumber, type SqlAnswer } from '../../../tools/demo/truth.ts';

const inExamples = (file: string): string => join(repository, 'examples', file);
export const README = inExamples('hospitals/README.md');
export const FILES = {
  generator: inExamples('hospitals/generate.ts'),
  tables: inExamples('hospitals/tables.yaml'),
  policy: inExamples('governance/study.yaml'),
  report: inExamples('hospitals/report.sql'),
  study: inExamples('hospitals/study.yaml'),
  bySite: inExamples('hospitals/by-site.yaml'),
  cohort: inExamples('hospitals/cohort.sql'),
  conditions: inExamples('hospitals/conditions.csv'),
};

const tablesIn = (folder: string): string =>
  [
    'CREATE SCHEMA study',
    `CREATE TABLE conditions AS FROM '${FILES.conditions}'`,
    ...['patient', 'visit', 'diagnosis', 'prescription'].map(
      (table) =>
        `CREATE TABLE study.${table} AS SELECT id AS subject, * EXCLUDE (id) FROM '${folder}/*/study.${table}.csv'`,
    ),
  ].join(';\n');

/** The fifth has half as many patients again as the sixth, so noise does not swap them. */
const COMMONEST = ['E11.9', 'E78.5', 'F32.9', 'I10', 'M54.5'];
const TOP_LIST = `SELECT CASE WHEN code IN ('${COMMONEST.join("', '")}') THEN code ELSE '(other)' END,
  count(DISTINCT subject) FROM study.diagnosis WHERE code IS NOT NULL GROUP BY 1`;

interface Expected {
  readonly cells: readonly string[];
  readonly errors: Readonly<Record<string, number>>;
  /** The SQL of the truth, where DuckDB gives other rows for the statement. */
  readonly sql?: string;
}

/**
 * Each statement's cells, and for each column how far a number may be from the truth. That is at
 * least six standard deviations of its usual noise, which 32 numbers exceed once in ten million
 * runs. The third statement's deviation is mostly noise, so only the cohort's is really tested.
 */
const EXPECTED: readonly Expected[] = [
  { cells: ['F', 'M'], errors: { patients: 500, age: 0.5, died: 0.012, creatinine: 0.015, deviation: 0.035 } },
  { cells: ['diabetes', 'hypertension', 'kidney disease', 'lung disease'], errors: { patients: 600, percent: 0.65 } },
  { cells: ['F', 'M'], errors: { count: 450, avg: 0.2, stddev: 0.5 } },
  { cells: [...COMMONEST, '(other)'], errors: { patients: 650 }, sql: TOP_LIST },
  { cells: ['emergency', 'inpatient', 'outpatient'], errors: { patients: 250 } },
];

/** Noise may choose a larger bound than usual. Three half widths are then six deviations too. */
const isNear = ({ value, low, high, truth }: ComparedNumber, usualError: number): boolean => {
  if (low === null || high === null || truth === undefined) return false;
  return Math.abs(value - truth) <= Math.max(usualError, 3 * (high - value), 3 * (value - low));
};

/** DuckDB runs the statements of the file, and not the text that the plugin signed. */
const compareStudy = (folder: string, answers: readonly SqlAnswer[]): Promise<ComparedNumber[][]> => {
  const statements = readFileSync(FILES.report, 'utf8').split(';');
  const asWritten = answers.map((answer, i) => ({ ...answer, sql: EXPECTED[i]?.sql ?? statements[i] ?? '' }));
  return compareOnTables(tablesIn(folder), asWritten);
};

/** `folder` holds the generated files. */
export const expectStudyNearTruth = async (folder: string, answers: readonly SqlAnswer[]): Promise<void> => {
  expect(answers).toHaveLength(EXPECTED.length);
  const compared = await compareStudy(folder, answers);
  for (const [i, { cells, errors }] of EXPECTED.entries()) {
    const title = answers[i]?.title;
    // Noise now and then lifts the empty cell of NULL into view.
    const numbers = (compared[i] ?? []).filter(({ cell }) => cell !== 'null');
    expect(numbers.map(({ cell, column }) => `${cell}: ${column}`).toSorted(), title).toEqual(
      cells.flatMap((cell) => Object.keys(errors).map((column) => `${cell}: ${column}`)).toSorted(),
    );
    const far = numbers.filter((number) => !isNear(number, errors[number.column] ?? 0));
    expect(far, title).toEqual([]);
  }
};
