/** Describes how to run a Task manifest of examples/ and compare its result with the truth. */
import { expect } from 'vitest';
import type { Task } from '@scs/protocol/resources';
import type { Enterprise } from '../../../tools/demo/data.ts';
import type { DemoScenario } from '../../../tools/demo/scenario.ts';
import type { NoisedNumber, SqlAnswer } from '../../../tools/demo/truth.ts';

export interface ExampleRun<Data> {
  readonly scenario: DemoScenario<Data>;
  /** A copy of the manifest's folder. */
  readonly folder: string;
  /** Runs the plugin as the submitter, and returns what it printed. It must succeed. */
  readonly symphony: (...args: readonly string[]) => Promise<string>;
}
export interface CompletedExample<Data> extends ExampleRun<Data> {
  readonly task: Task;
  /** The result, as `-o json` prints it. */
  readonly result: <T = CountResult>() => Promise<T>;
  /** Activates the task's audience in one Vault, and returns the subjects that its webhook got. */
  readonly activate: (enterprise: Enterprise) => Promise<readonly string[]>;
}
export interface Example<Data> {
  /** The example whose result this one needs. */
  readonly after?: string;
  /** Does what the manifest's comment asks of the user before it is submitted. */
  readonly prepare?: (run: ExampleRun<Data>) => Promise<void>;
  readonly check: (completed: CompletedExample<Data>) => Promise<void>;
}
/** Keyed by the manifest's path in examples/. */
export type Examples<Data> = Readonly<Record<string, Example<Data>>>;

export interface CountResult {
  readonly halfWidth95: number;
  readonly cells: readonly {
    readonly label: string;
    readonly count?: number;
    readonly measures?: readonly { readonly value: string; readonly from?: string; readonly to?: string; readonly below?: string }[];
  }[];
}

/** Noise exceeds this many half widths of the 95 % interval in fewer than one of a million runs. */
export const TOLERANCE = 5;
export const AGE_GROUPS = ['under_45', '45_and_over', 'unknown'] as const;

/**
 * `truth` has a count for each cell, in their order. No cell may be suppressed. A count whose
 * interval has no width must be exact.
 */
export const expectCounts = ({ cells, halfWidth95 }: CountResult, truth: readonly number[]): void => {
  expect(cells).toHaveLength(truth.length);
  for (const [i, { label, count }] of cells.entries())
    expect(Math.abs(count! - truth[i]!), `${label}: ${count} for ${truth[i]}`).toBeLessThan(TOLERANCE * halfWidth95 || 1);
};

export interface SqlResult {
  readonly statements: readonly SqlAnswer[];
}

/** Returns a column of a statement by age, in the order of `AGE_GROUPS`. No row may be suppressed. */
export const columnByAge = ({ statements }: SqlResult, column: string): NoisedNumber[] => {
  const { rows } = statements[0]!;
  expect(new Set(rows.map((row) => row['age_group']))).toEqual(new Set(AGE_GROUPS));
  return AGE_GROUPS.map((group) => rows.find((row) => row['age_group'] === group)![column] as NoisedNumber);
};

export const expectNear = (numbers: readonly NoisedNumber[], truth: readonly number[]): void => {
  expect(numbers).toHaveLength(truth.length);
  for (const [i, { value, low, high }] of numbers.entries())
    expect(Math.abs(value - truth[i]!), `${value} for ${truth[i]}`).toBeLessThan((TOLERANCE * (high! - low!)) / 2);
};
