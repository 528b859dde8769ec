/**
 * Explains why a trial's interval missed the truth. Clipping limits each person's contribution to a
 * sum, their norm, to a bound. A note says how much that removed, and suggests a larger bound.
 */
import { ifSettable, mention, MORE_BUDGET, msg, noteOf, withAdvice, type Message, type Note } from '@scs/protocol/core';
import { assemble, overOf, type PrivateAggregate, type Report } from '@scs/client/planner';
import { loadPostgres } from '@scs/client/postgres';
import { ignoring } from '@scs/client/core';
import {
  formatRoughly,
  histogramEdges,
  statementResult,
  takesBound,
  withoutFactor,
  type ReportAnswer,
  type ResultColumn,
  type ResultValue,
  type StatementResult,
} from '@scs/client/sql';
import { counterparts, type Row } from './comparison.ts';
import type { LocalGroup } from './local-group.ts';
import { withoutEmptyCells } from './truth.ts';

/** A smaller lost share explains no miss. A suggested bound may lose up to this share. */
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

/**
 * Whether clipping moves the number in the direction of the miss. If it lowers the number, for
 * example, it can't explain an interval that lies above the truth.
 */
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

/** Counts people's norms in one sum without noise, and returns the bound that would do. */
const findSufficientBound = async (
  { group, report, answer }: Asked,
  aggregate: PrivateAggregate,
  sumIndex: number,
): Promise<number> => {
  const { epsilon } = answer.paid.at(-1)!;
  const sum = aggregate.sums[sumIndex]!;
  const { of, scale, maxNorm } = sum.uncentred ?? sum;
  const edges = histogramEdges(scale, maxNorm);
  const statement = {
    kind: 'lengths' as const,
    dimensions: [...aggregate.dimensions],
    histograms: [{ of, edges, weight: 1 }],
  };
  const plan = assemble(overOf(report), [{ relation: aggregate.relation, statement }]);
  const [exact] = await group.exactAnswers({ text: report.source.text, plan, epsilon });
  return sufficientBound(edges.map(Number), exact!.histograms[0]!.values);
};

/** The options that raise those bounds of a column which are too low. */
const boundOptions = async (
  asked: Asked,
  index: number,
  { bounds = [] }: ResultColumn,
): Promise<Message | undefined> => {
  const { statements } = await asked.group.withKeysOf(asked.report, asked.answer);
  const wanted = new Map<string, number>();
  for (const aggregate of statements[index]!.aggregates)
    for (const [i, sum] of aggregate.sums.entries()) {
      const { label } = sum.uncentred ?? sum;
      const used = bounds.find((one) => one.sum === label);
      if (!used || !takesBound(aggregate, i)) continue;
      const bound = await findSufficientBound(asked, aggregate, i);
      const name = withoutFactor(label, used.divisor);
      if (bound > used.bound) wanted.set(name, Math.max(Math.ceil(bound / used.divisor), wanted.get(name) ?? 0));
    }
  return wanted.size > 0 ? mention('bound', Object.fromEntries(wanted)) : undefined;
};

/** A number whose interval missed. Clipping alone moves it from `truth` to `clipped`. */
interface Miss {
  readonly row: Row;
  readonly truth: number;
  readonly clipped: number;
  /** The size of that move, relative to the truth. */
  readonly share: number;
}

/**
 * The largest miss in a column that clipping explains. `clippedRows` maps each shown row to the
 * same row of `clippedTruth`.
 */
const worstMiss = (clippedRows: ReadonlyMap<Row, Row>, column: number): Miss | undefined => {
  let worst: Miss | undefined;
  for (const [row, clippedRow] of clippedRows) {
    const value = row[column]!;
    if (!isMiss(value)) continue;
    const truth = value.trial!.truth!;
    const clipped = Number(clippedRow[column]!.text ?? NaN);
    const share = Math.abs(clipped / truth - 1);
    const isNotable = Number.isFinite(share) && share >= NOTABLE_LOSS;
    if (!isNotable || !explainsMiss(value.interval!, truth, clipped)) continue;
    if (!worst || share > worst.share) worst = { row, truth, clipped, share };
  }
  return worst;
};

const missNote = (
  { row, truth, clipped, share }: Miss,
  column: ResultColumn,
  columns: readonly ResultColumn[],
  options: Message | undefined,
): Note => {
  const keys = row.filter((_, at) => !columns[at]!.noised).map(({ text }) => text ?? 'NULL');
  const number = keys.length > 0 ? `${column.name} of ${keys.join(' / ')}` : column.name;
  const fault = `An interval missed. Clipping moved ${number} by ${Math.round(100 * share)} %, from ${formatRoughly(truth)} to ${formatRoughly(clipped)}.`;
  if (!options) return noteOf('interval-missed', fault, { columns: [column.name] });
  const remedy = msg` ${options} would keep ${100 * (1 - NOTABLE_LOSS)} % of what people add, with more noise.`;
  const note = noteOf('interval-missed', msg`${fault}${ifSettable(remedy)}`, { columns: [column.name] });
  // Under less noise, the search chooses a higher bound by itself.
  return withAdvice(note, fault, ifSettable(msg`To clip less, give ${options}.`, MORE_BUDGET));
};

/** One note for each column in which clipping explains a miss. `compared` has the truths. */
export const missNotes = async (asked: Asked, index: number, compared: StatementResult): Promise<Note[]> => {
  const { columns, rows } = compared;
  const missed = [...columns.entries()].filter(([i, { bounds }]) => bounds && rows.some((row) => isMiss(row[i]!)));
  if (missed.length === 0) return [];
  const clipped = await clippedTruth(asked, index).catch(ignoring('SqlFailed'));
  if (!clipped) return [];
  const clippedRows = counterparts(compared, clipped);
  const notes: Note[] = [];
  for (const [i, column] of missed) {
    const miss = worstMiss(clippedRows, i);
    if (miss) notes.push(missNote(miss, column, columns, await boundOptions(asked, index, column)));
  }
  return notes;
};
