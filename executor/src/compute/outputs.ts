/** What becomes of the subjects' rows: a clipped sum, an audience, or features (rules B4, B7, T1). */
import type { SubjectOutput } from '@scs/protocol';
import { roundSums } from '@scs/protocol/models/training.ts';
import { rowLength, type PlanCompute, type PlanOutput } from '@scs/protocol/plan-compute.ts';
import { ClippedSum, writeRow } from '@scs/protocol/programs/clipped-sum.ts';
import type { Found } from '../scene.ts';

export interface Output {
  /** Takes each eligible subject in turn. `part` is 1 if it takes part, and else 0. */
  readonly take: (part: number, row: SubjectOutput) => void;
  readonly found: () => Found;
}
type Sum = Pick<ClippedSum, 'add' | 'total'>;

/** Those who take no part go into a sum that is thrown away: they are as much work. */
const summed = (sum: () => Sum, counted: boolean): Output => {
  const sums = [sum(), sum()] as const;
  let subjects = 0;
  return {
    take: (part, row) => {
      subjects += part;
      sums[part]!.add(row);
    },
    found: () => ({ cells: [...(counted ? [BigInt(subjects)] : []), ...sums[1].total()], audience: new Uint8Array() }),
  };
};

const kept = (subjects: number, width: number, found: (parts: Uint8Array, rows: Int32Array) => Found): Output => {
  const [parts, rows] = [new Uint8Array(subjects), new Int32Array(subjects * width)];
  let next = 0;
  return {
    take: (part, row) => {
      writeRow(row, rows, next * width);
      for (let i = 0; i < width; i++) rows[next * width + i]! *= part;
      parts[next++] = part;
    },
    found: () => found(parts, rows),
  };
};

const LEAST = -(2 ** 31);
/** The lowest score of the best part is searched bit by bit, in as many steps whatever the scores are. */
const selected = (
  { atLeast = LEAST, bestPerMillion }: Extract<PlanOutput, { kind: 'audience' }>,
  parts: Uint8Array,
  scores: Int32Array,
) => {
  const enough = parts.map((part, i) => part & Number(scores[i]! >= atLeast));
  if (bestPerMillion === undefined) return enough;
  const reaching = (score: number): number => {
    let count = 0;
    for (let i = 0; i < parts.length; i++) count += parts[i]! & Number(scores[i]! >= score);
    return count;
  };
  const wanted = Math.ceil((reaching(LEAST) * bestPerMillion) / 1_000_000);
  let lowest = LEAST;
  for (let step = 2 ** 31; step >= 1; step /= 2) if (reaching(lowest + step) >= wanted) lowest += step;
  let left = wanted - reaching(lowest + 1);
  return enough.map((part, i) => {
    const tied = part & Number(scores[i] === lowest) & Number(left > 0);
    left -= tied;
    return tied | (part & Number(scores[i]! > lowest));
  });
};

const asAudience = (members: Uint8Array): Found => {
  const audience = new Uint8Array(Math.ceil(members.length / 8));
  members.forEach((member, i) => (audience[i >> 3]! |= member << (i & 7)));
  return { cells: [BigInt(members.reduce((count, member) => count + member, 0))], audience };
};

/** `parameters` are those that a round of training starts from. */
export const outputOf = ({ program, output, round }: PlanCompute, subjects: number, parameters: readonly number[]): Output => {
  if (output.kind === 'audience') return kept(subjects, 1, (parts, scores) => asAudience(selected(output, parts, scores)));
  if (output.kind === 'features')
    return kept(subjects, rowLength({ output }), (parts, rows) => ({ ...asAudience(parts), features: new Uint8Array(rows.buffer) }));
  if (program.kind !== 'training') return summed(() => new ClippedSum(output.length, output.bound), !round);
  return summed(() => {
    const { add, total } = roundSums(program.training, round?.index ?? 0, parameters);
    return { add: ({ values }) => add(values), total };
  }, !round);
};
