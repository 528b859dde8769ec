/**
 * A fake executor for a scenario. It adds up each person's vectors once, so that a draw with
 * another bound only clips them again. It knows the benchmark's three sums and nothing else of SQL.
 */
import { remembered } from '@scs/protocol/core';
import { reportLayoutOf, type Plan } from '@scs/protocol/plan';
import { outputVectors, unitsOf, type NormsStatement, type SumsStatement } from '@scs/protocol/sql';
import type { Scenario } from './sql-scenarios.ts';

type OutputVector = ReturnType<typeof outputVectors>[number];

export const cellName = (cell: number): string => `c${cell}`;

/** Each person's contributions to one aggregate, as a vector over the cells. */
interface Contributions {
  readonly cells: number;
  /** Indexed by `person * cells + cell`. */
  readonly entries: Float64Array;
  /** The L2 norm of each person's vector. */
  readonly norms: Float64Array;
}

interface Population {
  readonly size: number;
  readonly contributionsTo: (fn: string) => Contributions;
}

const contributionsOf = ({ people, cells }: Scenario, fn: string): Contributions => {
  const entries = new Float64Array(people.length * cells);
  const norms = new Float64Array(people.length);
  for (const [person, sales] of people.entries()) {
    const first = person * cells;
    for (const { cell, amount } of sales)
      if (fn === 'people') entries[first + cell] = 1;
      else entries[first + cell]! += fn === 'sum' ? amount : 1;
    let squares = 0;
    for (let cell = 0; cell < cells; cell++) squares += entries[first + cell]! ** 2;
    norms[person] = Math.sqrt(squares);
  }
  return { cells, entries, norms };
};

/** Counts the people who contribute anything, by the bin of their norm. */
const normHistogram = (population: Population, { of, edges }: NormsStatement['histograms'][number]): number[] => {
  const binEnds = [...edges.map(Number), Infinity];
  const counts = binEnds.map(() => 0);
  for (const norm of population.contributionsTo(of.fn).norms)
    if (norm > 0) {
      const bin = binEnds.findIndex((end) => norm <= end);
      counts[bin]!++;
    }
  return counts;
};

/**
 * Clipping multiplies a person's vector by min(1, bound / norm). Returns each person's least such
 * factor in the sums at `indices`, and in those that share a factor with them.
 */
const clippingFactors = (population: Population, { sums }: SumsStatement, indices: readonly number[]): Float64Array => {
  const shared = new Set<number | undefined>(indices.flatMap((index) => sums[index]!.sharedFactor ?? []));
  const clippedTogether = sums.filter((sum, i) => indices.includes(i) || shared.has(sum.sharedFactor));
  const factors = new Float64Array(population.size).fill(1);
  for (const { of, length } of clippedTogether) {
    const { norms } = population.contributionsTo(of.fn);
    const bound = Number(length);
    for (let person = 0; person < norms.length; person++)
      factors[person] = Math.min(factors[person]!, bound / norms[person]!);
  }
  return factors;
};

/** Adds up the sum at `index` in each of the statement's cells, with a factor for each person. */
const scaledTotals = (
  population: Population,
  statement: SumsStatement,
  index: number,
  factors: Float64Array,
): number[] => {
  const { cells, entries } = population.contributionsTo(statement.sums[index]!.of.fn);
  const totals = new Map<unknown, number>();
  for (let cell = 0; cell < cells; cell++) {
    let sum = 0;
    for (let person = 0; person < factors.length; person++) sum += factors[person]! * entries[person * cells + cell]!;
    totals.set(cellName(cell), sum);
  }
  return statement.dimensions[0]!.cells.map((name) => totals.get(name) ?? 0);
};

/**
 * A person's factor in the measurement of what clipping took. The lost share counts up to the kept
 * share, and is centred (docs/design/noise.md).
 */
const lossFactor = (kept: number): number => 2 * Math.min(1 - kept, kept) - kept;

const valuesOfVector = (
  population: Population,
  statement: SumsStatement | NormsStatement | undefined,
  { kind, index }: OutputVector,
): number[] => {
  // The count of people above the record cap has no statement.
  if (!statement) return [0];
  if (statement.kind === 'lengths') return normHistogram(population, statement.histograms[index]!);
  if (kind === 'sum')
    return scaledTotals(population, statement, index, clippingFactors(population, statement, [index]));
  if (kind === 'loss') {
    const { sum } = statement.losses![index]!;
    const lossFactors = clippingFactors(population, statement, [sum]).map(lossFactor);
    return scaledTotals(population, statement, sum, lossFactors);
  }
  const factors = clippingFactors(population, statement, statement.scaledDown[index]!.sums);
  const clippedPeople = factors.filter((factor) => factor < 1).length;
  return [clippedPeople];
};

/** Returns a function that gives a plan's output without noise, in the executor's fixed point. */
export const exactSumsOf = (scenario: Scenario): ((plan: Plan) => bigint[]) => {
  const population: Population = {
    size: scenario.people.length,
    contributionsTo: remembered((fn: string) => contributionsOf(scenario, fn)),
  };
  return (plan) => {
    const layout = reportLayoutOf(plan)!;
    return outputVectors(layout).flatMap((vector) => {
      const values = valuesOfVector(population, layout.statements[vector.statement], vector);
      return values.map((value) => BigInt(Math.round(value * 2 ** unitsOf(vector.length).shift)));
    });
  };
};
