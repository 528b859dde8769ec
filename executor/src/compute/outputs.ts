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
  /** Takes each eligible subject in turn. `takesPart` is 1 or 0. */
  readonly take: (takesPart: number, row: SubjectOutput) => void;
  /** Returns the result, after the last subject. */
  readonly found: () => PlanResult;
}
type Sum = Pick<ClippedSum, 'add' | 'total'>;

/**
 * Sums the rows. With `withCount`, the number of participants comes first. Non-participants are
 * added to a discarded sum, so that they take the same time.
 */
const sumCollector = (newSum: (isKept: boolean) => Sum, withCount: boolean): RowCollector => {
  const discarded = newSum(false);
  const kept = newSum(true);
  const sumByFlag = [discarded, kept];
  let participants = 0;
  return {
    take: (takesPart, row) => {
      participants += takesPart;
      sumByFlag[takesPart]!.add(row);
    },
    found: () => {
      const count = withCount ? [BigInt(participants)] : [];
      return { cells: [...count, ...kept.total()], audience: new Uint8Array() };
    },
  };
};

/** Keeps each subject's row. A non-participant's row becomes zeros. */
const perSubjectCollector = (
  subjects: number,
  width: number,
  resultOf: (participation: Uint8Array, rows: Int32Array) => PlanResult,
): RowCollector => {
  const participation = new Uint8Array(subjects);
  const rows = new Int32Array(subjects * width);
  let next = 0;
  return {
    take: (takesPart, row) => {
      writeRow(row, rows, next * width);
      for (let i = 0; i < width; i++) rows[next * width + i]! *= takesPart;
      participation[next++] = takesPart;
    },
    found: () => resultOf(participation, rows),
  };
};

/** Packs one flag for each subject into a bitmap. The only cell counts the members. */
const asAudience = (flags: Uint8Array): PlanResult => {
  const audience = new Uint8Array(Math.ceil(flags.length / 8));
  let members = 0;
  for (let i = 0; i < flags.length; i++) {
    audience[i >> 3]! |= flags[i]! << (i & 7);
    members += flags[i]!;
  }
  return { cells: [BigInt(members)], audience };
};

/** Collects the audience of the participants whose score is at least `minScore`. */
const audienceCollector = (subjects: number, minScore: number): RowCollector =>
  perSubjectCollector(subjects, 1, (participation, scores) => {
    const isMember = participation.map((takesPart, i) => takesPart & Number(scores[i]! >= minScore));
    return asAudience(isMember);
  });

/** Collects every row as it is. The audience marks the participants. */
const featuresCollector = (subjects: number, width: number): RowCollector =>
  perSubjectCollector(subjects, width, (participation, rows) => ({
    ...asAudience(participation),
    features: new Uint8Array(rows.buffer),
  }));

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
  if (output.kind === 'audience' && output.bestPerMillion === undefined)
    return audienceCollector(subjects, output.atLeast ?? -Infinity);
  // An audience of the best scores depends on all ranges, so the sidecar selects it from the rows.
  if (output.kind !== 'vector') return featuresCollector(subjects, rowLength({ output }));
  const withCount = !round;
  if (program.kind !== 'training') return sumCollector(() => new ClippedSum(output.length, output.bound), withCount);
  const { training } = program;
  const newTrainingSum = (isKept: boolean): Sum => {
    const report: OnFailure = (failure) => {
      if (isKept) onFailure?.(failure);
    };
    const { add, total } = roundSums(training, round?.index ?? 0, parameters, report);
    return { add: ({ values }) => add(values), total };
  };
  return sumCollector(newTrainingSum, withCount);
};
