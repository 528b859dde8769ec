/**
 * Caches the people's features between the rounds of a training, so that the records are read once.
 * Only a trial on local files may do so. In a slice each round is a task, and nothing outlasts it.
 */
import { computeOf, featuresOf, runsProgram, tablesRead, type PlanCompute, type ProgramPlan } from '@scs/protocol/plan';
import type { PlanResult } from '../execution-context.ts';
import { done, type ExecutorOutcome } from '../fault.ts';
import { runJob, type Given } from '../prepare.ts';
import { failuresFault } from '../run-plan.ts';
import { builtInJob } from './built-in.ts';
import { outputOf, type RowCollector } from './outputs.ts';

interface FeatureTable {
  /** The cache key, which covers all parts of the plan that decide the rows. */
  readonly key: string;
  /** The number of features in a row. */
  readonly width: number;
  people: number;
  /** The features of each person who takes part, one row after the other. */
  rows: Int32Array;
}

const keyOf = (plan: ProgramPlan, features: unknown): string =>
  JSON.stringify(
    [tablesRead(plan), plan.kind === 'rows' ? plan.sql : plan.where, plan.recordCap, features],
    (_, value: unknown) => (typeof value === 'bigint' ? String(value) : value),
  );

/** Returns a collector that computes nothing, and stores the participants' rows in `table`. */
const collectInto = (table: FeatureTable, subjects: number): RowCollector => {
  table.rows = new Int32Array(subjects * table.width);
  return {
    take: (takesPart, { values }) => {
      if (takesPart !== 1) return;
      table.rows.set(values, table.width * table.people);
      table.people++;
    },
    found: () => ({ cells: [], audience: new Uint8Array() }),
  };
};

const trainOn = (
  { people, rows, width }: FeatureTable,
  compute: PlanCompute,
  parameters: readonly number[],
): ExecutorOutcome<PlanResult> => {
  const failures: string[] = [];
  const output = outputOf(compute, people, parameters, (failure) => failures.push(failure));
  const row = { values: new Int32Array(width) };
  for (let person = 0; person < people; person++) {
    for (let i = 0; i < width; i++) row.values[i] = rows[person * width + i]!;
    output.take(1, row);
  }
  const result = output.found();
  return failuresFault(failures) ?? done(result);
};

export class KeptRows {
  #last: FeatureTable | undefined;

  /**
   * Runs a round of training, and reads the rows only if they are not kept already. Returns
   * undefined for any other plan.
   */
  async round(given: Given, parameters: readonly number[]): Promise<ExecutorOutcome<PlanResult> | undefined> {
    const read = await this.#table(given);
    return read?.ok ? trainOn(read.value, computeOf(given.plan)!, parameters) : read;
  }

  /** Each person's features. Returns undefined for any other plan than a training's. */
  async rows(given: Given): Promise<ExecutorOutcome<Int32Array[]> | undefined> {
    const read = await this.#table(given);
    if (!read?.ok) return read;
    const { people, rows, width } = read.value;
    return done(Array.from({ length: people }, (_, person) => rows.subarray(person * width, (person + 1) * width)));
  }

  async #table(given: Given): Promise<ExecutorOutcome<FeatureTable> | undefined> {
    const { plan } = given;
    if (!runsProgram(plan)) return undefined;
    const { program } = plan.compute;
    if (program.kind !== 'training') return undefined;
    const features = featuresOf(program);
    const key = keyOf(plan, features);
    if (this.#last?.key !== key) {
      const table: FeatureTable = { key, width: features.length, people: 0, rows: new Int32Array() };
      const collectorOf = (_: PlanCompute, subjects: number): RowCollector => collectInto(table, subjects);
      const read = await runJob(given, () => builtInJob(plan, program, collectorOf));
      if (!read.ok) return read;
      this.#last = table;
    }
    return done(this.#last);
  }
}
