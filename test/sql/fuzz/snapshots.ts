/** Keeps a Vault's files open for all plans that read the same tables, since opening them takes as long as a plan. */
import type { Plan } from '@scs/protocol/plan';
import { Scratch } from '@scs/trial/internal/files/scratch.ts';
import { openInputs } from '@scs/trial/internal/files/snapshot.ts';
import { SortedTables } from '@scs/trial/internal/links/sorted-tables.ts';
import type { TrialSnapshot } from '@scs/trial/internal/records.ts';
import type { FileRecords, LocalSnapshot } from '@scs/trial';

export const keptSnapshot = async (
  { catalogue, stored }: FileRecords,
  vault: string,
  closing: DisposableStack,
): Promise<TrialSnapshot> => {
  const scratch = closing.use(await Scratch.open());
  const files = stored.filter((one) => one.vault === vault).map(({ table, path }) => [table, path]);
  const tables = new SortedTables(scratch, catalogue, Object.fromEntries(files));
  const open = new Map<string, LocalSnapshot>();
  const snapshotFor = async (plan: Plan): Promise<LocalSnapshot> => {
    const inputs = await tables.inputsOf(plan);
    const key = JSON.stringify(inputs);
    if (!open.has(key)) open.set(key, await openInputs(scratch, inputs, closing));
    return open.get(key)!;
  };
  return {
    run: async (plan) => (await snapshotFor(plan)).run(plan),
    unboundedSums: async (plan) => (await snapshotFor(plan)).unboundedSums(plan),
    peopleByKey: async (plan) => (await snapshotFor(plan)).peopleByKey(plan),
    featureRows: async (plan) => (await snapshotFor(plan)).featureRows(plan),
  };
};
