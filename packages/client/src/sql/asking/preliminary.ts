/**
 * Some statements can be planned only after a preliminary question, which asks for the values of a key or for a
 * subquery across people (docs/design/planner.md, "Planning in the client"). This file turns its answer into a finding,
 * writes that into the report's text, and plans the report again.
 */
import { Z95 } from '@scs/statistics/numbers';
import type { StatementResult } from '@scs/statistics/answer';
import { planReport, textWithFinding, type Finding, type PreliminaryQuestion, type Report } from '@scs/planner';
import { foundKeysIn } from '@scs/planner/formats';
import { loadPostgres } from '@scs/planner/postgres';

/** Noise lifts about one empty bin in 30,000 by this many standard deviations. */
const MIN_DEVIATIONS = 4;

/** The bins in a key's column whose people stand out from the noise, and always the fullest bin. */
const occupiedBins = ({ rows }: StatementResult, keyColumn: number): string[] => {
  const bins = rows.flatMap((row) => {
    const name = row[keyColumn]!.text;
    if (name === null) return [];
    const count = row.at(-1)!;
    const people = Number(count.text);
    const interval = count.interval!.unbiased ?? count.interval!;
    return [{ name, people, deviation: (interval.high - people) / Z95 }];
  });
  const mostPeople = Math.max(...bins.map(({ people }) => people));
  return bins
    .filter(({ people, deviation }) => people >= Math.min(mostPeople, MIN_DEVIATIONS * deviation))
    .map(({ name }) => name);
};

/** A finding lists the bins of each key, or a subquery's rows. An ungrouped row has intervals. */
export const findingOf = ({ purpose, statement }: PreliminaryQuestion, result: StatementResult): Finding => {
  const { keyCount } = statement.blocks[0]!;
  if (purpose === 'keys')
    return { rows: Array.from({ length: keyCount }, (_, column) => occupiedBins(result, column)) };
  const singleRow = keyCount === 0 ? result.rows[0] : undefined;
  return {
    rows: result.rows.map((row) => row.map(({ text }) => text)),
    intervals: singleRow?.map(({ interval }) => (interval ? [interval.low, interval.high] : [])),
  };
};

/** The finding of one side's search, from its report with the found keys. */
export const findingOfKeys = ({ statements }: Report): Finding => ({
  rows: [[...foundKeysIn(statements[0]!.aggregates[0]!.dimensions[0]!)!.keys]],
});

/** Writes the finding into each statement with that question, and plans again. Throws SqlError. */
export const withFinding = async (report: Report, id: string, finding: Finding): Promise<Report> => {
  const texts = report.statements.map(({ text, preliminary = [] }) =>
    preliminary.some((question) => question.id === id) ? textWithFinding(text, id, finding) : text,
  );
  const source = { ...report.source, text: texts.join(';\n') };
  const { today, vaults } = report;
  return { ...planReport(source, report.catalogue!, await loadPostgres()), today, vaults };
};
