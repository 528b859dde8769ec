/**
 * Clips each person's vectors of a SQL statement, and adds them up (rule B7). Each contribution
 * (such as a count or a sum) gives a person one vector, with a place for each cell and bin. Sizes
 * and contribution bounds come from the signed statement, as those of the noise do.
 *
 * Output units are a value times a power of two, which `unitsOf` chooses from the bound. Entries
 * are cut to whole units, and scaled toward zero by a factor in fixed point, so the output is
 * exact.
 *
 * The functions here emit the code of a routine, which does this for each person:
 *
 *   merge their rows into vectors -> measure each norm -> clip and sum, or count in a histogram
 *
 * A `Word` is a 64-bit expression in that code, and may hold a double. Doubles without a sign are
 * ordered as their bits are, so `least` and `isLess` also compare them.
 */
import {
  binCount,
  cellCount,
  DECIMAL_ONE,
  isKeyBits,
  parseDecimal,
  runsOf,
  unitsOf,
  type Contribution,
  type NormsStatement,
  type Statement,
  type SumsStatement,
} from '@scs/protocol/sql';
import { KeyBitTotals } from './key-bits.ts';
import type { Region } from './memory.ts';
import type { Person } from './person.ts';
import type { Program } from './program.ts';
import type { RecordOrder } from './record-order.ts';
import type { Routine } from './routine.ts';
import type { Size } from './sizes.ts';
import { PersonVector, type Entry } from './vectors.ts';
import { add, double, greatest, isLess, least, or, type Word } from './words.ts';

/** A statement's operators give one entry for each of its contributions in each row. */
export type StatementOperators = (person: Person) => {
  readonly rows: Size;
  readonly entriesAt: (row: Word) => readonly Entry[];
};

export type Output = (memory: ArrayBuffer) => readonly bigint[];
export interface StatementTotals {
  /** The statement's numbers of the output, without noise. */
  readonly output: Output;
  /** Each vector's sum with nobody clipped, if it was asked for. No slice asks for it. */
  readonly unclipped: (memory: ArrayBuffer) => number[][];
}

/**
 * Clipping factors are fixed-point numbers in which this value means 1. A bound has at most 25 bits
 * in output units, so its product with a factor fits a double's 53 bits.
 */
const FULL_FACTOR = 2 ** 28;
/** One person in output units. */
const PERSON = unitsOf('1').bound;

const powerOfTwo = (exponent: number): number =>
  exponent < 0 ? 1 / Number(1n << BigInt(-exponent)) : Number(1n << BigInt(exponent));

export const contributionsOf = (statement: Statement): readonly Contribution[] =>
  (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) => of);

const increase = (routine: Routine, totals: Region, place: Word, by: Word, plus = add): void =>
  routine.write(totals.store(place, plus(routine.read(totals.load(place)), by)));

/** The routine that is being written, and the program that holds its totals. */
interface Target {
  readonly program: Program;
  readonly routine: Routine;
}

/** One contribution of a person, merged over their rows. */
interface Merged {
  readonly contribution: Contribution;
  readonly vector: PersonVector;
  /** Set in a private partition selection, which sums texts' bits. The vector then counts texts. */
  readonly bits: KeyBitTotals | undefined;
  /** Everybody's sums before clipping, if they were asked for. */
  readonly unclipped: Region | undefined;
  /** Set if the entries compute with their row's index, and so can see the rows' order. */
  readonly usesRow: boolean | undefined;
}

/** Emits the loops that add each row's entries to the person's vectors. */
const mergeRows = (
  routine: Routine,
  order: RecordOrder,
  { rows, entriesAt }: ReturnType<StatementOperators>,
  merged: readonly Merged[],
): void => {
  // Merging adds integers, and the norm adds exact squares, so neither shows the rows' order.
  // Entries that compute with their row do see it, and so get a loop of their own.
  const loops = Map.groupBy(merged.keys(), (i) => merged[i]!.usesRow);
  for (const indices of loops.values()) {
    order.loop(rows, (row, rowIndex) => {
      const entries = entriesAt(row);
      for (const i of indices) {
        const { vector, bits } = merged[i]!;
        if (bits) bits.keep(row, entries[i]!);
        else vector.merge(rowIndex, entries[i]!);
      }
    });
  }
  // No operator runs from here on.
  for (const { vector, bits } of merged) {
    if (bits) routine.loop(rows, (row) => vector.merge(row, bits.entryAt(row)));
  }
};

/** Keeps `convert` of each of the person's sums as the vector's entry, and returns the L2 norm. */
const finishVector = (
  routine: Routine,
  { contribution, vector, unclipped }: Merged,
  convert: (sum: Word) => Word,
): Word =>
  vector.finish((total, place) => {
    const sum = contribution.fn === 'people' ? least(total, double.of(1)) : total;
    if (unclipped) increase(routine, unclipped, place, sum, double.add);
    return convert(sum);
  });

/** A vector whose entries are whole output units. */
interface Measured extends Merged {
  /** The number 1 in output units. */
  readonly multiplier: Word;
  /** The clipping factor min(1, bound / norm), in fixed point. */
  readonly ownFactor: Word;
}

const measure = (routine: Routine, merged: Merged, decimalBound: string): Measured => {
  const units = unitsOf(decimalBound);
  const multiplier = double.of(powerOfTwo(units.shift));
  const storedOne = merged.vector.unit;
  const norm = finishVector(routine, merged, (sum) => {
    const scaled = double.multiply(sum, multiplier);
    return double.trunc(storedOne === 1 ? scaled : double.divide(scaled, double.of(storedOne)));
  });
  const bound = Number(units.bound);
  const divisor = greatest(double.of(bound), double.ceil(norm));
  const ownFactor = double.floor(double.divide(double.of(bound * FULL_FACTOR), divisor));
  return { ...merged, multiplier, ownFactor };
};

/** Adds the vector, times a factor in fixed point, to new totals. Returns their reader. */
const addScaled = ({ program, routine }: Target, { vector, bits, multiplier }: Measured, fixedPoint: Word): Output => {
  const factor = double.multiply(fixedPoint, double.of(1 / FULL_FACTOR));
  if (bits) return bits.add(double.multiply(multiplier, factor));
  // The last place takes the entries that are dropped.
  const totals = program.region(vector.size + 1);
  vector.forEach((entry, place) => increase(routine, totals, place, double.toSigned(double.multiply(entry, factor))));
  return (memory) => [...totals.words(memory).subarray(0, -1)];
};

/**
 * Returns the factor for a sum that measures how much clipping took. `kept` is the clipping factor,
 * and `lost` is 1 - kept, but at most `kept`. The result 2 * lost - kept lies between -kept and
 * kept, so the bound of the clipped sum also holds for this sum.
 */
const centredLossFactor = (kept: Word): Word => {
  const lost = least(double.subtract(double.of(FULL_FACTOR), kept), kept);
  return double.subtract(double.add(lost, lost), kept);
};

/** Counts the people who are clipped by any of these factors. */
const countClipped = ({ program, routine }: Target, factors: readonly Word[]): Output => {
  const count = program.region(1);
  const isClipped = factors.map((factor) => isLess(factor, double.of(FULL_FACTOR))).reduce((a, b) => or(a, b));
  increase(routine, count, 0, isClipped);
  return (memory) => [count.words(memory)[0]! * PERSON];
};

/**
 * Emits the code that clips each vector to its bound (`length`), and adds it to the totals. Each
 * counter in `scaledDown` counts the people who were clipped in any of the sums that it lists.
 */
const clippedSums = (
  target: Target,
  { sums, scaledDown, losses = [] }: SumsStatement,
  merged: readonly Merged[],
): Output => {
  const measured = sums.map(({ length }, sum) => measure(target.routine, merged[sum]!, length));
  // Vectors that share a factor all take the smallest of theirs.
  const factors = sums.map(({ sharedFactor }, sum) => {
    if (sharedFactor === undefined) return measured[sum]!.ownFactor;
    const sharing = measured.filter((_, other) => sums[other]!.sharedFactor === sharedFactor);
    return sharing.map(({ ownFactor }) => ownFactor).reduce((a, b) => least(a, b));
  });
  const totals = factors.map((factor, sum) => addScaled(target, measured[sum]!, factor));
  const centredLosses = losses.map(({ sum }) => addScaled(target, measured[sum]!, centredLossFactor(factors[sum]!)));
  const clippedPeople = scaledDown.map((counter) => {
    const countedFactors = counter.sums.map((sum) => factors[sum]!);
    return countClipped(target, countedFactors);
  });
  return (memory) => [...totals, ...clippedPeople, ...centredLosses].flatMap((output) => output(memory));
};

/**
 * Emits the code that counts people by the norms of their vectors. A person adds 1 to one bin of
 * each histogram, or nothing.
 */
const normHistograms = (
  { program, routine }: Target,
  { histograms }: NormsStatement,
  merged: readonly Merged[],
): Output => {
  const regions = histograms.map((histogram, i) => {
    const billionthsPerUnit = Number(DECIMAL_ONE) / merged[i]!.vector.unit;
    const edges = histogram.edges.map((edge) => Number(parseDecimal(edge)) / billionthsPerUnit);
    const norm = finishVector(routine, merged[i]!, (sum) => sum);
    let bin: Word = 0;
    for (const edge of edges) bin = add(bin, isLess(double.of(edge), norm));
    const bins = program.region(edges.length + 1);
    increase(routine, bins, bin, isLess(0, norm));
    return bins;
  });
  return (memory) => regions.flatMap((bins) => Array.from(bins.words(memory), (count) => count * PERSON));
};

const readUnclipped = (merged: readonly Merged[], memory: ArrayBuffer): number[][] => {
  const vectors: number[][] = [];
  for (const { unclipped, vector } of merged) {
    if (!unclipped) continue;
    const sums = unclipped.doubles(memory).subarray(0, vector.size);
    vectors.push(Array.from(sums, (sum) => sum / vector.unit));
  }
  return vectors;
};

/** Adds a statement's routine to the program, and returns the readers of its totals. */
export const addStatement = (
  program: Program,
  statement: Statement,
  operators: StatementOperators,
  { keepsUnclipped = false } = {},
): StatementTotals => {
  // `program.add` runs its callback at once, which sets these two.
  let merged: readonly Merged[] = [];
  let output: Output = () => [];
  program.add((person, routine, order) => {
    const { rows, entriesAt } = operators(person);
    // The entries of any row show the form of all.
    const samples = entriesAt(0);
    merged = contributionsOf(statement).map((contribution, i): Merged => {
      const sample = samples[i]!;
      const bits = isKeyBits(contribution) ? new KeyBitTotals(program, routine, person, contribution, rows) : undefined;
      const size = isKeyBits(contribution)
        ? runsOf(contribution).length
        : cellCount(statement) * binCount(contribution);
      const vector = new PersonVector(program, routine, size, rows, bits?.entryAt(0) ?? sample);
      const unclipped = keepsUnclipped ? program.region(size + 1) : undefined;
      return { contribution, vector, bits, unclipped, usesRow: sample.usesRow };
    });
    mergeRows(routine, order, { rows, entriesAt }, merged);
    if (statement.kind === 'sums') output = clippedSums({ program, routine }, statement, merged);
    else output = normHistograms({ program, routine }, statement, merged);
  });
  return { output, unclipped: (memory) => readUnclipped(merged, memory) };
};
