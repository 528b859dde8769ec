/**
 * Bounds each person's part of a statement and adds the parts up (rule B7). Entries are cut to
 * whole output units, and scaled toward zero by a factor in fixed point. Every product and every
 * total is a whole number below 2^53, so the output is exact.
 */
import {
  DECIMAL_ONE,
  parseDecimal,
  unitsOf,
  type NormsStatement,
  type Statement,
  type SumsStatement,
} from '@scs/protocol/sql';
import { lengthOf, type People } from './vectors.ts';

/** The factor that leaves a vector as it is. A bound has at most 25 bits in output units. */
const FULL_FACTOR = 2 ** 28;

const powerOfTwo = (exponent: number): number =>
  exponent < 0 ? 1 / Number(1n << BigInt(-exponent)) : Number(1n << BigInt(exponent));
/** One person in output units. */
const PERSON = unitsOf('1').bound;

const scaledSums = ({ sums, scaledDown }: SumsStatement, { vectors, each }: People): readonly bigint[] => {
  const units = sums.map(({ length }) => unitsOf(length));
  const [bounds, multipliers] = [units.map(({ bound }) => Number(bound)), units.map(({ shift }) => powerOfTwo(shift))];
  // Each sum uses the factor of the first sum that it shares one with.
  const leaders = sums.map(({ sharedFactor }, i) =>
    sharedFactor === undefined ? i : sums.findIndex((sum) => sum.sharedFactor === sharedFactor),
  );
  const totals = vectors.map(({ size }) => new Float64Array(size + 1));
  const counts = new Float64Array(scaledDown.length);
  const factors = new Float64Array(sums.length);
  each((first, count) => {
    for (let s = 0; s < vectors.length; s++) {
      const { entries, unit } = vectors[s]!;
      const multiplier = multipliers[s]!;
      for (let i = 0; i < count; i++) entries[i] = Math.trunc((entries[i]! * multiplier) / unit);
      factors[s] = Math.floor((bounds[s]! * FULL_FACTOR) / Math.max(bounds[s]!, Math.ceil(lengthOf(entries, count))));
      factors[leaders[s]!] = Math.min(factors[leaders[s]!]!, factors[s]!);
    }
    for (let s = 0; s < vectors.length; s++) {
      const { entries, slots, bits } = vectors[s]!;
      const total = totals[s]!;
      const factor = factors[leaders[s]!]! / FULL_FACTOR;
      bits?.add(first, count, multipliers[s]! * factor);
      for (let i = 0; i < count; i++) total[slots[first + i]!]! += Math.trunc(entries[i]! * factor);
    }
    for (let c = 0; c < counts.length; c++) {
      let isScaled = 0;
      for (const s of scaledDown[c]!.sums) isScaled |= Number(factors[leaders[s]!]! < FULL_FACTOR);
      counts[c]! += isScaled;
    }
  });
  return [
    ...totals.flatMap((total, s) => vectors[s]!.bits?.output ?? Array.from(total.subarray(0, -1), BigInt)),
    ...Array.from(counts, (count) => BigInt(count) * PERSON),
  ];
};

const normHistograms = ({ histograms }: NormsStatement, { vectors, each }: People): readonly bigint[] => {
  const edges = histograms.map((histogram, h) =>
    histogram.edges.map((edge) => Number(parseDecimal(edge)) / (Number(DECIMAL_ONE) / vectors[h]!.unit)),
  );
  const counts = edges.map(({ length }) => new Float64Array(length + 1));
  each((_, count) => {
    for (let h = 0; h < vectors.length; h++) {
      const length = lengthOf(vectors[h]!.entries, count);
      let bin = 0;
      for (const edge of edges[h]!) bin += Number(length > edge);
      counts[h]![bin]! += Number(length > 0);
    }
  });
  return counts.flatMap((bins) => Array.from(bins, (count) => BigInt(count) * PERSON));
};

/** The statement's numbers of the output, without noise. */
export const boundedOutput = (statement: Statement, people: People): readonly bigint[] =>
  statement.kind === 'sums' ? scaledSums(statement, people) : normHistograms(statement, people);

/**
 * The values of each sum in the units of its column, with nobody scaled down. `read` must visit the
 * people once, and may bound them in the same pass.
 */
export const unboundedSums = (
  { vectors, each }: People,
  read = (people: People): void => people.each(() => undefined),
): number[][] => {
  const totals = vectors.map(({ size }) => new Float64Array(size + 1));
  const adding: People['each'] = (visit) =>
    each((first, count) => {
      for (let s = 0; s < vectors.length; s++) {
        const { slots, entries } = vectors[s]!;
        const total = totals[s]!;
        for (let i = 0; i < count; i++) total[slots[first + i]!]! += entries[i]!;
      }
      visit(first, count);
    });
  read({ vectors, each: adding });
  return totals.map((total, s) => Array.from(total.subarray(0, -1), (sum) => sum / vectors[s]!.unit));
};
