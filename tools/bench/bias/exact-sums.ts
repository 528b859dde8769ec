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

/** Returns a function that gives a plan's output without noise, in the executor's fixed point. */
export const exactSumsOf = ({ people, cells }: Scenario): ((plan: Plan) => bigint[]) => {
  const vectorsOf = remembered((fn: string) => {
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
    return { entries, norms };
  });

  const histogram = ({ of, edges }: NormsStatement['histograms'][number]): number[] => {
    const ends = [...edges.map(Number), Infinity];
    const counts = ends.map(() => 0);
    for (const norm of vectorsOf(of.fn).norms) if (norm > 0) counts[ends.findIndex((end) => norm <= end)]!++;
    return counts;
  };

  /** Each person's least factor in these sums, and in those that share a factor with them. */
  const factorsIn = ({ sums }: SumsStatement, indices: readonly number[]): Float64Array => {
    const shared = new Set<number | undefined>(indices.flatMap((index) => sums[index]!.sharedFactor ?? []));
    const factors = new Float64Array(people.length).fill(1);
    for (const { of, length } of sums.filter((sum, i) => indices.includes(i) || shared.has(sum.sharedFactor))) {
      const { norms } = vectorsOf(of.fn);
      const bound = Number(length);
      for (let person = 0; person < norms.length; person++)
        factors[person] = Math.min(factors[person]!, bound / norms[person]!);
    }
    return factors;
  };

  const scaledTotals = (statement: SumsStatement, index: number, factors: Float64Array): number[] => {
    const { entries } = vectorsOf(statement.sums[index]!.of.fn);
    const totals = new Map<unknown, number>();
    for (let cell = 0; cell < cells; cell++) {
      let sum = 0;
      for (let person = 0; person < factors.length; person++) sum += factors[person]! * entries[person * cells + cell]!;
      totals.set(cellName(cell), sum);
    }
    return statement.dimensions[0]!.cells.map((name) => totals.get(name) ?? 0);
  };

  const numbersOf = (statement: SumsStatement | NormsStatement | undefined, { kind, index }: OutputVector) => {
    // The count of people above the record cap has no statement.
    if (!statement) return [0];
    if (statement.kind === 'lengths') return histogram(statement.histograms[index]!);
    if (kind === 'sum') return scaledTotals(statement, index, factorsIn(statement, [index]));
    if (kind === 'loss') {
      const { sum } = statement.losses![index]!;
      return scaledTotals(
        statement,
        sum,
        factorsIn(statement, [sum]).map((kept) => 2 * Math.min(1 - kept, kept) - kept),
      );
    }
    return [factorsIn(statement, statement.scaledDown[index]!.sums).filter((factor) => factor < 1).length];
  };

  return (plan) => {
    const layout = reportLayoutOf(plan)!;
    return outputVectors(layout).flatMap((vector) =>
      numbersOf(layout.statements[vector.statement], vector).map((number) =>
        BigInt(Math.round(number * 2 ** unitsOf(vector.length).shift)),
      ),
    );
  };
};
