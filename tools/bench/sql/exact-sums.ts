/** Computes each Task's numbers before the noise once, for all budgets and policies. */
import type { Plan } from '@scs/protocol/plan';
import type { FileRecords, LocalVault } from '@scs/trial';
import { exactKey, exactNumbers, zerosOf } from '@scs/trial/internal/exact.ts';
import type { TrialSnapshot } from '@scs/trial/internal/records.ts';
import type { LocalTask } from '@scs/trial/internal/resolve.ts';

const sideOf = (plan: Plan): string | undefined =>
  plan.kind === 'join' ? JSON.stringify(plan.sql.sides.find(({ domain }) => domain === plan.domain)) : undefined;

/** A side's rows depend on no bound. So a join that only has other bounds than the last needs no new rows. */
const withLastRowsKept = (snapshot: TrialSnapshot): LocalVault['snapshot'] => {
  let last: { side: string; outcome: Awaited<ReturnType<TrialSnapshot['run']>> } | undefined;
  return {
    unboundedSums: (plan) => snapshot.unboundedSums(plan),
    peopleByKey: (plan) => snapshot.peopleByKey(plan),
    run: async (plan, parameters) => {
      const side = sideOf(plan);
      if (side === undefined) return snapshot.run(plan, parameters);
      // A side that counts something itself, such as the people above a cap, must run again.
      if (last?.side === side && last.outcome.ok && !last.outcome.value.cells.some(Boolean))
        return { ok: true, value: { ...last.outcome.value, cells: zerosOf(plan) } };
      last = { side, outcome: await snapshot.run(plan, parameters) };
      return last.outcome;
    },
  };
};

export class ExactSums {
  readonly records: FileRecords;
  readonly vaults: readonly LocalVault[];
  readonly #numbers = new Map<string, Promise<readonly bigint[]>>();

  constructor(records: FileRecords) {
    this.records = records;
    this.vaults = records.vaults().map(({ vault, tables }) => ({
      vault,
      domain: tables[0]!,
      tables: tables.slice(1),
      snapshot: withLastRowsKept(records.snapshots.get(vault)!),
    }));
  }

  of(task: LocalTask): Promise<readonly bigint[]> {
    return this.#numbers.getOrInsertComputed(exactKey(task), () => exactNumbers(task));
  }
}
