/** Prints the result of a SQL Task that has run. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { searchesKeys } from '@scs/protocol/sql';
import { formatNumber, formatRoughly, Z95 } from '@scs/statistics/numbers';
import { ScsError, UsageError } from '../errors.ts';
import { lookalikeOf } from '../fit/joined/answer.ts';
import { answerOfProof, foundBoundsOnly, presentationOfTask } from '../sql/task-answer.ts';
import { findingsIn } from '../sql/asking/keys/search.ts';
import { histogramsByIndex } from '../sql/asking/stored/reuse.ts';
import { tableLines } from '../sql/output/text.ts';
import { uncheckedWarning, withPlanForText } from '../sql/foreign-answer.ts';
import type { ReleasedTask } from '../sql/asking/runner.ts';
import type { TaskProof } from '../result/proof.ts';
import { printFit, type FitFormat } from './print-fit.ts';
import type { Printer } from './printer.ts';
import { FORMATS, printAnswer } from './print-answer.ts';

/** Prints the histograms of a Task that only found contribution bounds. */
const printNorms = ({ out }: Printer, format: string, release: ReleasedTask, labels: readonly string[]): void => {
  const histograms = histogramsByIndex(release).map((histogram, i) => ({ sum: labels[i], ...histogram }));
  if (format === 'json') return out(JSON.stringify({ histograms }, null, 2));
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
const printKeys = ({ out }: Printer, format: string, release: ReleasedTask): void => {
  const searches = findingsIn(release).map(({ fingerprints, keys }) => (keys ? { keys } : { fingerprints }));
  if (format === 'json') return out(JSON.stringify({ searches }, null, 2));
  if (format === 'csv') throw new UsageError('This Task searched for the keys of another. Use -o text or json.');
  out('This Task searched for the common values of free text. Another Task has the answer.');
  for (const { fingerprints, keys } of searches)
    out(
      keys
        ? `Found: ${keys.map((key) => JSON.stringify(key)).join(', ') || 'none'}`
        : `Found the fingerprints of ${fingerprints.length}, which the next Task spells.`,
    );
};

const tableFormat = (given: FitFormat): (typeof FORMATS)[number] => {
  const format = FORMATS.find((name) => name === given);
  if (!format) throw new UsageError('The answer to SQL is a table. Use -o text, csv or json.');
  return format;
};

/** `findCatalogue` gives the catalogue that the Task was resolved by. Throws ScsError. */
export const printSqlResult = async (
  printer: Printer,
  given: FitFormat,
  proof: TaskProof,
  release: ReleasedTask,
  keys: string,
  findCatalogue: () => Promise<Catalogue | undefined>,
): Promise<void> => {
  const { task } = proof;
  const presentation = await presentationOfTask(task, async () => {
    const catalogue = await findCatalogue();
    if (catalogue) return catalogue;
    throw new ScsError(
      'GenesisMissing',
      "The answer to SQL is read with the group's catalogue. Give its genesis with --genesis FILE.",
    );
  });
  // There is a warning if another key signed the Task, and its SQL text could not be confirmed to
  // match the plan that ran. The answer then shows the plan in place of the text.
  const warning = await uncheckedWarning(task, keys, findCatalogue);
  if (foundBoundsOnly(release)) {
    const notes = [...(release.faultNotes ?? []), ...(warning ? [warning] : [])];
    if (notes.length > 0) printer.onNotes?.(notes);
    for (const { text } of notes) printer.err(text);
    if (release.plan.statements.some(searchesKeys)) return printKeys(printer, tableFormat(given), release);
    return printNorms(printer, tableFormat(given), release, presentation.histogramLabels);
  }
  const answer = await answerOfProof(proof, presentation, release, keys);
  // A lookalike is a model that is fitted from a join's answer. It is printed as a fit.
  const fit = warning === undefined && lookalikeOf(answer);
  if (fit) return printFit(printer, given, fit);
  printAnswer(printer, tableFormat(given), warning === undefined ? answer : withPlanForText(answer, task, warning));
};
