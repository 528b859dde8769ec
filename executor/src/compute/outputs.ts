/** Turns the subjects' rows into a clipped sum, an audience or features (rules B4, B7, T1). */
import {
  ClippedSum,
  roundSums,
  rowLength,
  writeRow,
  type OnFailure,
  type PlanCompute,
  type SubjectOutput,
} from '@scs/protocol/plan';
import type { PlanResult } from '../execution-context.ts';

export interface RowCollector {
  /** Takes each eligible subject in turn. `part` is 1 if it takes part, and otherwise 0. */
  readonly take: (part: number, row: SubjectOutput) => void;
  readonly found: () => PlanResult;
}
type Sum = Pick<ClippedSum, 'add' | 'total'>;

/**
 * Sums the rows. With `withCount`, the number of participants comes first. Non-participants are
 * added to a discarded sum, so that they take the same time.
 */
const sumCollector = (newSum: (part: number) => Sum, withCount: boolean): RowCollector => {
  const sums = [newSum(0), newSum(1)] as const;
  let subjects = 0;
  return {
    take: (part, row) => {
      subjects += part;
      sums[part]!.add(row);
    },
    found: () => ({
      cells: [...(withCount ? [BigInt(subjects)] : []), ...sums[1].total()],
      audience: new Uint8Array(),
    }),
  };
};

/** Keeps each subject's row. A non-participant's row becomes zeros. */
const perSubjectCollector = (
  subjects: number,
  width: number,
  resultOf: (parts: Uint8Array, rows: Int32Array) => PlanResult,
): RowCollector => {
  const parts = new Uint8Array(subjects);
  const rows = new Int32Array(subjects * width);
  let next = 0;
  return {
    take: (part, row) => {
      writeRow(row, rows, next * width);
      for (let i = 0; i < width; i++) rows[next * width + i]! *= part;
      parts[next++] = part;
    },
    found: () => resultOf(parts, rows),
  };
};

const asAudience = (members: Uint8Array): PlanResult => {
  const audience = new Uint8Array(Math.ceil(members.length / 8));
  members.forEach((member, i) => (audience[i >> 3]! |= member << (i & 7)));
  return { cells: [BigInt(members.reduce((count, member) => count + member, 0))], audience };
};

/**
 * Returns the collector for the plan's kind of output. `parameters` are those that a round of
 * training starts from.
 */
export const outputOf = (
  { program, output, round }: PlanCompute,
  subjects: number,
  parameters: readonly number[],
  onFailure?: OnFailure,
): RowCollector => {
  if (output.kind === 'audience' && output.bestPerMillion === undefined) {
    const { atLeast = -Infinity } = output;
    return perSubjectCollector(subjects, 1, (parts, scores) =>
      asAudience(parts.map((part, i) => part & Number(scores[i]! >= atLeast))),
    );
  }
  // The best part depends on the scores of all ranges, so the sidecar selects it.
  if (output.kind !== 'vector')
    return perSubjectCollector(subjects, rowLength({ output }), (parts, rows) => ({
      ...asAudience(parts),
      features: new Uint8Array(rows.buffer),
    }));
  if (program.kind !== 'training') return sumCollector(() => new ClippedSum(output.length, output.bound), !round);
  return sumCollector((part) => {
    const report: OnFailure = (failure) => part === 1 && onFailure?.(failure);
    const { add, total } = roundSums(program.training, round?.index ?? 0, parameters, report);
    return { add: ({ values }) => add(values), total };
  }, !round);
};
