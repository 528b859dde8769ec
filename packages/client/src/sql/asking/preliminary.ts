/** Writes the answer to a preliminary question into its report, and plans that again (ADR 0065). */
import { Z95 } from '@scs/statistics/numbers';
import type { StatementResult } from '@scs/statistics/answer';
import { planReport, textWithFinding, type Finding, type PreliminaryQuestion, type Report } from '@scs/planner';
import { loadPostgres } from '@scs/planner/postgres';

/** Noise lifts one empty bin in 30,000 by so many deviations. */
const STANDS_OUT = 4;

/** The bins in column `sieve` whose people stand out from the noise, or else the fullest bin. */
const binsOf = ({ rows }: StatementResult, sieve: number): (string | null)[] => {
  const bins = rows.flatMap((row) => {
    const { text, interval } = row.at(-1)!;
    const people = Number(text);
    const bin = row[sieve]!.text;
    return bin === null ? [] : { bin, people, deviation: ((interval!.unbiased ?? interval!).high - people) / Z95 };
  });
  const most = Math.max(...bins.map(({ people }) => people));
  return bins.filter(({ people, deviation }) => people >= Math.min(most, STANDS_OUT * deviation)).map(({ bin }) => bin);
};

export const findingOf = ({ purpose, statement }: PreliminaryQuestion, result: StatementResult): Finding => {
  const { keyCount } = statement.blocks[0]!;
  if (purpose === 'keys') return { rows: Array.from({ length: keyCount }, (_, sieve) => binsOf(result, sieve)) };
  const singleRow = keyCount === 0 ? result.rows[0] : undefined;
  return {
    rows: result.rows.map((row) => row.map(({ text }) => text)),
    intervals: singleRow?.map(({ interval }) => (interval ? [interval.low, interval.high] : [])),
  };
};

/** Writes the finding into each statement with that question, and plans again. Throws SqlError. */
export const withFinding = async (report: Report, id: string, finding: Finding): Promise<Report> => {
  const texts = report.statements.map(({ text, preliminary = [] }) =>
    preliminary.some((question) => question.id === id) ? textWithFinding(text, id, finding) : text,
  );
  const source = { ...report.source, text: texts.join(';\n') };
  const { today, vaults } = report;
  return { ...planReport(source, report.catalogue!, await loadPostgres()), today, vaults };
};
