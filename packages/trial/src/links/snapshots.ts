/** Runs plans on a Vault of several tables. */
import type { Catalogue } from '@scs/protocol/catalogue';
import type { Plan } from '@scs/protocol/plan';
import type { LocalSnapshot } from '@scs/executor';
import type { Scratch } from '../files/scratch.ts';
import { openInputs } from '../files/snapshot.ts';
import type { TrialSnapshot } from '../records.ts';
import { SortedTables } from './sorted-tables.ts';

/**
 * Returns a snapshot that opens, for each plan, the files that the plan reads. `files` has the
 * Parquet file of each table. The snapshots end with `closing`.
 */
export const planSnapshots = (
  scratch: Scratch,
  catalogue: Catalogue,
  files: Readonly<Record<string, string>>,
  closing: DisposableStack,
): TrialSnapshot => {
  const tables = new SortedTables(scratch, catalogue, files);
  let last: { snapshot: LocalSnapshot; open: Disposable } | undefined;
  closing.defer(() => last?.open[Symbol.dispose]());
  const snapshotFor = async (plan: Plan): Promise<LocalSnapshot> => {
    const inputs = await tables.inputsOf(plan);
    if (last && JSON.stringify(last.snapshot.input) === JSON.stringify(inputs)) return last.snapshot;
    using open = new DisposableStack();
    const snapshot = await openInputs(scratch, inputs, open);
    last?.open[Symbol.dispose]();
    last = { snapshot, open: open.move() };
    return snapshot;
  };
  // A plan closes the snapshot of the one before, so plans take turns.
  let turn: Promise<unknown> = Promise.resolve();
  const inTurn = <T>(plan: Plan, work: (snapshot: LocalSnapshot) => Promise<T>): Promise<T> => {
    const outcome = turn.then(() => snapshotFor(plan)).then(work);
    turn = outcome.catch(() => undefined);
    return outcome;
  };
  return {
    run: (plan, parameters) => inTurn(plan, (snapshot) => snapshot.run(plan, parameters)),
    unboundedSums: (plan) => inTurn(plan, (snapshot) => snapshot.unboundedSums(plan)),
    peopleByKey: (plan) => inTurn(plan, (snapshot) => snapshot.peopleByKey(plan)),
  };
};
