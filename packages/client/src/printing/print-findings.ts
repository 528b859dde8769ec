/** Prints the result of a Task that only found keys or bounds for another. */
import { searchesKeys } from '@scs/protocol/sql';
import { formatNumber, formatRoughly, Z95 } from '@scs/statistics/numbers';
import { UsageError } from '../errors.ts';
import { findingsIn } from '../sql/asking/keys/search.ts';
import type { ReleasedTask } from '../sql/asking/runner.ts';
import { histogramsByIndex } from '../sql/asking/stored/reuse.ts';
import { tableLines } from '../sql/output/text.ts';
import { printJson, type Printer } from './printer.ts';
import type { Findings } from './read-result.ts';

/** Prints the histograms of a Task that only found contribution bounds. */
const printNorms = (printer: Printer, format: string, release: ReleasedTask, labels: readonly string[]): void => {
  const { out } = printer;
  const histograms = histogramsByIndex(release).map((histogram, i) => ({ sum: labels[i], ...histogram }));
  if (format === 'json') return printJson(printer, { histograms });
  if (format === 'csv') throw new UsageError('This Task found bounds for another. Use -o text or json.');
  out(
    'This Task found bounds for another: it counted people by how much they add to each sum. Bins of mere noise are left out.',
  );
  for (const { sum, edges, values, deviation } of histograms) {
    const bins = [...values.keys()].filter((i) => values[i]! > 3 * deviation);
    const limits = bins.map((i) => (i < edges.length ? formatRoughly(edges[i]!) : 'more'));
    const people = bins.map((i) => `${formatNumber(values[i]!)} ±${formatNumber(Z95 * deviation)}`);
    const table = tableLines([
      { cells: [`${sum} up to`, ...limits], alignRight: true },
      { cells: ['people', ...people], alignRight: true },
    ]);
    out(`\n${table.join('\n')}`);
  }
};

/** Prints the findings of a Task that only searched for the common values of free text. */
const printKeys = (printer: Printer, format: string, release: ReleasedTask): void => {
  const { out } = printer;
  const searches = findingsIn(release).map(({ fingerprints, keys }) => (keys ? { keys } : { fingerprints }));
  if (format === 'json') return printJson(printer, { searches });
  if (format === 'csv') throw new UsageError('This Task searched for the keys of another. Use -o text or json.');
  out('This Task searched for the common values of free text. Another Task has the answer.');
  for (const { fingerprints, keys } of searches)
    out(
      keys
        ? `Found: ${keys.map((key) => JSON.stringify(key)).join(', ') || 'none'}`
        : `Found the fingerprints of ${fingerprints.length}, which the next Task spells.`,
    );
};

/** Throws UsageError if they lack the format. */
export const printFindings = (
  printer: Printer,
  format: string,
  { release, histogramLabels, notes }: Findings,
): void => {
  if (notes.length > 0) printer.onNotes?.(notes);
  for (const { text } of notes) printer.err(text);
  if (release.plan.statements.some(searchesKeys)) printKeys(printer, format, release);
  else printNorms(printer, format, release, histogramLabels);
};
