/**
 * The real executor on one set of records with and without Ann. It needs no Vault and no slice, so a plan takes
 * milliseconds (docs/design/noise.md, "Auditing the privacy loss").
 */
import type { Plan } from '@scs/protocol/plan';
import { aCatalogueOfNumbers } from '@scs/protocol/testing/genesis.ts';
import type { TaskBuilder } from '@scs/protocol/testing/task.ts';
import { evaluate, type PlanInputs } from '@scs/executor/internal/run-plan.ts';
import { snapshotOfRows, type TestSnapshot } from '@scs/executor/internal/sql/testing/run-on-rows.ts';
import type { Purchase } from '@scs/executor/testing/people.ts';

/** The inputs that a sidecar gives its executor beside the records. */
export type ProgramInputs = Pick<PlanInputs, 'module' | 'parameters'>;

export const moduleOf = (task: TaskBuilder): ProgramInputs => {
  const { module } = task.spec();
  return module === undefined ? {} : { module: Buffer.from(module, 'base64') };
};

const LIMITS = { timeoutMs: 60_000, wait: () => Promise.resolve() };

export const snapshotOfPurchases = (purchases: readonly Purchase[]): Promise<TestSnapshot> =>
  snapshotOfRows(
    aCatalogueOfNumbers(),
    purchases.map(({ subject, day, commodity, age, cents }) => ({
      subject,
      'purchase.day': day,
      'purchase.commodity': commodity,
      'household.age': age,
      'purchase.cents': cents,
    })),
  );

export const exactNumbers = async (
  { database, input }: TestSnapshot,
  plan: Plan,
  given: ProgramInputs = {},
  memoryBytes = 2 ** 28,
): Promise<readonly bigint[]> => {
  const outcome = await evaluate({ ...LIMITS, memoryBytes, database, plan, files: { ...input, ...given } });
  if (!outcome.ok) throw new Error(outcome.fault.message);
  return outcome.value.cells;
};
