/** Explains an interval that missed the truth: what clipping took, and which bound would do. */
import { noteOf, withAdvice, type Note } from '@scs/protocol/core';
import { assemble, overOf, type Report } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { ignoring } from '@scs/client/core';
import {
  formatRoughly,
  histogramEdges,
  statementResult,
  takesBound,
  type ReportAnswer,
  type ResultColumn,
  type ResultValue,
  type StatementResult,
} from '@scs/client/sql';
import { counterparts } from './comparison.ts';
import type { LocalGroup } from './local-group.ts';
import { withoutEmptyCells } from './truth.ts';

/** A smaller share explains no miss, and a bound that takes no more will do. */
const NOTABLE_LOSS = 0.01;
const POOR_COVERAGE = 0.9;

interface Asked {
  readonly group: LocalGroup;
  readonly report: Report;
  readonly answer: ReportAnswer;
}

/** The result of one statement under the answer's bounds, with no noise and nothing added back. */
export const clippedTruth = async ({ group, report, answer }: Asked, index: number): Promise<StatementResult> => {
  const { statement, answers } = answer.statements[index]!;
  const exact = [];
  for (const { release, planned, bounds, weights } of answers) {
    const all = await group.exactAnswers({ ...release, text: report.source.text });
    const sums = withoutEmptyCells(all[release.plan.statements.indexOf(planned)]!.sums);
    exact.push({ sums, planned, bounds, weights, scaledDown: undefined, staysClipped: true });
  }
  const plain = { ...statement, statesBounds: false, refinesCells: false, allowsForSelection: false };
  return statementResult(plain, exact, await loadPostgres());
};

const isMiss = ({ interval, trial }: ResultValue): boolean => {
  const { truth = null, coverage = 1 } = trial ?? {};
  if (!interval || truth === null) return false;
  const { low, high } = interval.unbiased ?? interval;
  return truth < low || truth > high || coverage < POOR_COVERAGE;
};

/** Clipping that lowers a number is not why its interval lies too high. */
export const explainsMiss = (
  { low, high }: { readonly low: number; readonly high: number },
  truth: number,
  clipped: number,
): boolean => (clipped < truth ? low <= truth : high >= truth);

/** The least edge of an exact histogram under which its people lose next to nothing. */
const sufficientBound = (edges: readonly number[], people: readonly (number | null)[]): number => {
  const keptUnder = (bound: number): number =>
    edges.reduce((sum, edge, bin) => sum + people[bin]! * Math.min(edge, bound), 0);
  return edges.find((edge) => keptUnder(edge) >= (1 - NOTABLE_LOSS) * keptUnder(Infinity))!;
};

/** The options that raise those bounds of a column which are too low. */
const boundOptions = async ({ group, report, answer }: Asked, index: number, { bounds = [] }: ResultColumn) => {
  const { epsilon } = answer.paid.at(-1)!;
  const wanted = new Map<string, number>();
  for (const aggregate of (await group.withKeysOf(report, answer)).statements[index]!.aggregates)
    for (const [i, sum] of aggregate.sums.entries()) {
      const { of, label, scale, maxNorm } = sum.uncentred ?? sum;
      const used = bounds.find((one) => one.sum === label);
      if (!used || !takesBound(aggregate, i)) continue;
      const edges = histogramEdges(scale, maxNorm);
      const statement = {
        kind: 'lengths' as const,
        dimensions: [...aggregate.dimensions],
        histograms: [{ of, edges, weight: 1 }],
      };
      const plan = assemble(overOf(report), [{ relation: aggregate.relation, statement }]);
      const [exact] = await group.exactAnswers({ text: report.source.text, plan, epsilon });
      const bound = sufficientBound(edges.map(Number), exact!.histograms[0]!.values);
      if (bound > used.bound) wanted.set(label, Math.max(Math.ceil(bound), wanted.get(label) ?? 0));
    }
  return [...wanted].map(([label, bound]) => `--bound "${label}=${bound}"`).join(' ');
};

/** One note for each column in which clipping explains a miss. `compared` has the truths. */
export const missNotes = async (asked: Asked, index: number, compared: StatementResult): Promise<Note[]> => {
  const { columns, rows } = compared;
  const missed = [...columns.entries()].filter(([i, { bounds }]) => bounds && rows.some((row) => isMiss(row[i]!)));
  const exact = missed.length > 0 && (await clippedTruth(asked, index).catch(ignoring('SqlFailed')));
  if (!exact) return [];
  const pairs = [...counterparts(compared, exact)];
  const notes = [];
  for (const [i, column] of missed) {
    const [worst] = pairs
      .filter(([row]) => isMiss(row[i]!))
      .map(([row, other]) => ({ row, truth: row[i]!.trial!.truth!, clipped: Number(other[i]!.text ?? NaN) }))
      .map((one) => ({ ...one, share: Math.abs(one.clipped / one.truth - 1) }))
      .filter(({ share }) => Number.isFinite(share) && share >= NOTABLE_LOSS)
      .filter(({ row, truth, clipped }) => explainsMiss(row[i]!.interval!, truth, clipped))
      .toSorted((a, b) => b.share - a.share);
    if (!worst) continue;
    const { row, truth, clipped, share } = worst;
    const keys = row.filter((_, at) => !columns[at]!.noised).map(({ text }) => text ?? 'NULL');
    const number = keys.length > 0 ? `${column.name} of ${keys.join(' / ')}` : column.name;
    const options = await boundOptions(asked, index, column);
    const remedy =
      options && ` ${options} would keep ${100 * (1 - NOTABLE_LOSS)} % of what people add, with more noise.`;
    const fault = `An interval missed. Clipping moved ${number} by ${Math.round(100 * share)} %, from ${formatRoughly(truth)} to ${formatRoughly(clipped)}.`;
    const note = noteOf('interval-missed', `${fault}${remedy}`, { columns: [column.name] });
    notes.push(options ? withAdvice(note, fault, { setting: 'bound', flags: options }) : note);
  }
  return notes;
};
