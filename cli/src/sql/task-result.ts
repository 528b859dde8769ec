/** Prints the result of a SQL Task that has run. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { TaskSpec } from '@scs/protocol/resources';
import { ScsError, UsageError } from '@scs/client/core';
import {
  answerOfTask,
  formatNumber,
  formatRoughly,
  foundBoundsOnly,
  histogramsIn,
  reportOf,
  tableLines,
  Z95,
  type ReleasedTask,
} from '@scs/client/sql';
import type { Report } from '@scs/client/planner';
import type { Invocation } from '../shell/command.ts';
import { FORMATS, printAnswer } from './print.ts';

const printNorms = ({ out }: Invocation, format: string, release: ReleasedTask, { statements }: Report): void => {
  const labels = new Map(
    statements.flatMap(({ aggregates }) =>
      aggregates.flatMap(({ sums, sumKeys }) => sums.map(({ label }, i) => [sumKeys[i]!, label] as const)),
    ),
  );
  const histograms = [...histogramsIn(release)].map(([key, histogram]) => ({ sum: labels.get(key), ...histogram }));
  if (format === 'json') return out(JSON.stringify({ histograms }, null, 2));
  if (format === 'csv') throw new UsageError('This Task found bounds for another. Use -o text or json.');
  out(
    'This Task found bounds for another: it counted people by how much they add to each sum. Bins of mere noise are left out.',
  );
  for (const { sum, edges, values, deviation } of histograms) {
    const bins = [...values.keys()].filter((i) => values[i]! > 3 * deviation);
    const limits = bins.map((i) => (i < edges.length ? formatRoughly(edges[i]!) : 'more'));
    const people = bins.map((i) => `${formatNumber(values[i]!)} ±${formatNumber(Z95 * deviation)}`);
    out(
      [
        '',
        ...tableLines([
          { cells: [`${sum} up to`, ...limits], alignRight: true },
          { cells: ['people', ...people], alignRight: true },
        ]),
      ].join('\n'),
    );
  }
};

/** `catalogue` is the one that the Task was resolved by. Throws ScsError. */
export const printSqlResult = async (
  invocation: Invocation,
  given: string,
  spec: TaskSpec,
  release: ReleasedTask,
  catalogue: Catalogue | undefined,
): Promise<void> => {
  const format = FORMATS.find((name) => name === given);
  if (!format) throw new UsageError('The answer to SQL is a table. Use -o text, csv or json.');
  if (!catalogue)
    throw new ScsError(
      'GenesisMissing',
      "The answer to SQL is read with the group's catalogue. Give its genesis with --genesis FILE.",
    );
  const report = await reportOf(spec, catalogue);
  if (foundBoundsOnly(release)) printNorms(invocation, format, release, report);
  else printAnswer(invocation, format, await answerOfTask(report, release));
};
