/**
 * Clips each person's vectors of a statement, and adds them up (rule B7). Sizes and contribution
 * bounds come from the signed statement, as those of the noise do. Entries are cut to whole output
 * units, and scaled toward zero by a factor in fixed point, so the output is exact.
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

/** The factor that leaves a vector as it is. A bound has at most 25 bits in output units. */
const FULL_FACTOR = 2 ** 28;
/** One person in output units. */
const PERSON = unitsOf('1').bound;

const powerOfTwo = (exponent: number): number =>
  exponent < 0 ? 1 / Number(1n << BigInt(-exponent)) : Number(1n << BigInt(exponent));

export const contributionsOf = (statement: Statement): readonly Contribution[] =>
  (statement.kind === 'sums' ? statement.sums : statement.histograms).map(({ of }) => of);

const increase = (routine: Routine, totals: Region, place: Word, by: Word, plus = add): void =>
  routine.write(totals.store(place, plus(routine.read(totals.load(place)), by)));

/** One contribution of a person, merged over their rows. */
interface Merged {
  readonly vector: PersonVector;
  readonly bits: KeyBitTotals | undefined;
  /** As `PersonVector.finish`. */
  readonly norm: (convert: (sum: Word) => Word) => Word;
}

/** Emits the code that clips each vector to its bound, and adds it to the totals. */
const clippedSums = (
  program: Program,
  routine: Routine,
  { sums, scaledDown, losses = [] }: SumsStatement,
  merged: readonly Merged[],
): Output => {
  const units = sums.map(({ length }) => unitsOf(length));
  const multipliers = units.map(({ shift }) => double.of(powerOfTwo(shift)));
  // Each vector's clipping factor is min(1, bound / norm), in fixed point.
  const ownFactors = merged.map(({ vector: { unit }, norm }, s) => {
    const length = norm((sum) => {
      const scaled = double.multiply(sum, multipliers[s]!);
      return double.trunc(unit === 1 ? scaled : double.divide(scaled, double.of(unit)));
    });
    const bound = Number(units[s]!.bound);
    return double.floor(double.divide(double.of(bound * FULL_FACTOR), greatest(double.of(bound), double.ceil(length))));
  });
  // Vectors that share a factor all take the smallest of theirs.
  const factors = sums.map(({ sharedFactor }, s) =>
    ownFactors
      .filter((_, other) => other === s || (sharedFactor !== undefined && sums[other]!.sharedFactor === sharedFactor))
      .reduce((a, b) => least(a, b)),
  );

  const addScaled = (s: number, fixedPoint: Word): Output => {
    const { vector, bits } = merged[s]!;
    const factor = double.multiply(fixedPoint, double.of(1 / FULL_FACTOR));
    if (bits) return bits.add(double.multiply(multipliers[s]!, factor));
    const totals = program.region(vector.size + 1);
    vector.forEach((entry, place) => increase(routine, totals, place, double.toSigned(double.multiply(entry, factor))));
    return (memory) => [...totals.words(memory).subarray(0, -1)];
  };
  const outputs = factors.map((factor, s) => addScaled(s, factor));
  // As 0 <= lost <= kept, twice the lost less the kept is at most the kept in size.
  const centredLosses = losses.map(({ sum }) => {
    const kept = factors[sum]!;
    const lost = least(double.subtract(double.of(FULL_FACTOR), kept), kept);
    return addScaled(sum, double.subtract(double.add(lost, lost), kept));
  });
  const clippedPeople = scaledDown.map((counted): Output => {
    const count = program.region(1);
    const isClipped = counted.sums.map((s) => isLess(factors[s]!, double.of(FULL_FACTOR))).reduce((a, b) => or(a, b));
    increase(routine, count, 0, isClipped);
    return (memory) => [count.words(memory)[0]! * PERSON];
  });
  return (memory) => [...outputs, ...clippedPeople, ...centredLosses].flatMap((output) => output(memory));
};

/**
 * Emits the code that counts people by the norms of their vectors. A person adds 1 to one bin of
 * each histogram, or nothing.
 */
const normHistograms = (
  program: Program,
  routine: Routine,
  { histograms }: NormsStatement,
  merged: readonly Merged[],
): Output => {
  const regions = merged.map(({ vector, norm }, h) => {
    const edges = histograms[h]!.edges.map((edge) => Number(parseDecimal(edge)) / (Number(DECIMAL_ONE) / vector.unit));
    const length = norm((sum) => sum);
    const bin = edges.reduce<Word>((passed, edge) => add(passed, isLess(double.of(edge), length)), 0);
    const bins = program.region(edges.length + 1);
    increase(routine, bins, bin, isLess(0, length));
    return bins;
  });
  return (memory) => regions.flatMap((bins) => Array.from(bins.words(memory), (count) => count * PERSON));
};

/** Adds a statement's routine to the program, and returns the readers of its totals. */
export const addStatement = (
  program: Program,
  statement: Statement,
  operators: StatementOperators,
  { keepsUnclipped = false } = {},
): StatementTotals => {
  const unclipped: { readonly totals: Region; readonly unit: number }[] = [];
  let output: Output = () => [];
  program.add((person, routine, order) => {
    const { rows, entriesAt } = operators(person);
    const samples = entriesAt(0);
    const merged = contributionsOf(statement).map((of, i): Merged => {
      const bits = isKeyBits(of) ? new KeyBitTotals(program, routine, person, of, rows) : undefined;
      const size = isKeyBits(of) ? runsOf(of).length : cellCount(statement) * binCount(of);
      const vector = new PersonVector(program, routine, size, rows, bits?.entryAt(0) ?? samples[i]!);
      if (keepsUnclipped) unclipped.push({ totals: program.region(size + 1), unit: vector.unit });
      const norm: Merged['norm'] = (convert) =>
        vector.finish((total, place) => {
          const sum = of.fn === 'people' ? least(total, double.of(1)) : total;
          if (keepsUnclipped) increase(routine, unclipped[i]!.totals, place, sum, double.add);
          return convert(sum);
        });
      return { vector, bits, norm };
    });

    // Merging adds integers, and the norm adds exact squares, so neither shows the rows' order.
    for (const together of Map.groupBy(merged.entries(), ([i]) => samples[i]!.usesRow).values())
      order.loop(rows, (row, index) => {
        const entries = entriesAt(row);
        for (const [i, { vector, bits }] of together)
          if (bits) bits.keep(row, entries[i]!);
          else vector.merge(index, entries[i]!);
      });
    // No operator runs from here on.
    for (const { vector, bits } of merged) if (bits) routine.loop(rows, (row) => vector.merge(row, bits.entryAt(row)));
    output =
      statement.kind === 'sums'
        ? clippedSums(program, routine, statement, merged)
        : normHistograms(program, routine, statement, merged);
  });
  return {
    output,
    unclipped: (memory) =>
      unclipped.map(({ totals, unit }) => Array.from(totals.doubles(memory).subarray(0, -1), (sum) => sum / unit)),
  };
};
