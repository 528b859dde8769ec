/** Keeps a fit's rows between its rounds. Only a trial may, because a slice forgets each task. */
import { featuresOf, tablesRead, type Plan } from '@scs/protocol/plan';
import type { PlanResult } from '../execution-context.ts';
import { done, type ExecutorOutcome } from '../fault.ts';
import { runJob, type Given } from '../prepare.ts';
import { failuresFault } from '../run-plan.ts';
import { builtInJob } from './built-in.ts';
import { outputOf, type RowCollector } from './outputs.ts';

const keyOf = (plan: Plan, features: unknown): string =>
  JSON.stringify([tablesRead(plan), plan.sql, plan.where, plan.recordCap, features], (_, value: unknown) =>
    typeof value === 'bigint' ? String(value) : value,
  );

export class KeptRows {
  /** The features of each person who takes part in the latest fit, one after the other. */
  #last: { readonly key: string; readonly people: number; readonly rows: Int32Array } | undefined;

  /**
   * Runs a round of training, and reads the rows only if they are not kept already. Returns
   * undefined for any other plan.
   */
  async round(given: Given, parameters: readonly number[]): Promise<ExecutorOutcome<PlanResult> | undefined> {
    const { plan } = given;
    const { compute } = plan;
    if (compute?.program.kind !== 'training') return undefined;
    const { program } = compute;
    const features = featuresOf(program);
    const width = features.length;
    const key = keyOf(plan, features);
    if (this.#last?.key !== key) {
      const kept = { key, people: 0, rows: new Int32Array() };
      const keepingCollector = (_: unknown, subjects: number): RowCollector => {
        kept.rows = new Int32Array(subjects * width);
        return {
          take: (part, { values }) => {
            if (part === 1) kept.rows.set(values, width * kept.people++);
          },
          found: () => ({ cells: [], audience: new Uint8Array() }),
        };
      };
      const read = await runJob(given, () => builtInJob(plan, compute, program, keepingCollector));
      if (!read.ok) return read;
      this.#last = kept;
    }
    const { people, rows } = this.#last;
    const failures: string[] = [];
    const output = outputOf(compute, people, parameters, (failure) => failures.push(failure));
    const row = { values: new Int32Array(width) };
    for (let person = 0; person < people; person++) {
      for (let i = 0; i < width; i++) row.values[i] = rows[person * width + i]!;
      output.take(1, row);
    }
    const result = output.found();
    return failuresFault(failures) ?? done(result);
  }
}
