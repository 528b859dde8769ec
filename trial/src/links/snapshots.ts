/**
 * A Vault of several tables makes a snapshot for each plan, with the Vault's own code for links.
 */
import { rmSync } from 'node:fs';
import { linkedSources, tablesRead, type Plan } from '@scs/protocol/plan';
import { TABLE_COLUMN } from '@scs/protocol/sql';
import { ScsError } from '@scs/client/errors';
import { allRowsSql, type LocalSnapshot } from '@scs/executor';
import { quoteIdentifier, withLinkedSql } from '@scs/vault/staging';
import type { Scratch } from '../files/scratch.ts';
import { openSnapshot, parquetSql, writeSnapshot } from '../files/snapshot.ts';
import type { TrialSnapshot } from '../records.ts';

/** `files` has the Parquet file of each table. The snapshots end with `closing`. */
export const planSnapshots = (
  scratch: Scratch,
  files: Readonly<Record<string, string>>,
  closing: DisposableStack,
): TrialSnapshot => {
  const pathOf = (table: string): string => {
    if (files[table]) return files[table];
    throw new ScsError('FileMissing', `One Vault has no file of ${table}. Put one into each folder.`);
  };
  const selectFor = async (plan: Plan): Promise<string> => {
    const own = allRowsSql(Object.fromEntries(tablesRead(plan).map((table) => [table, pathOf(table)])));
    const rows = withLinkedSql(`(FROM (${own}) WHERE subject IS NOT NULL)`, linkedSources(plan), (table) =>
      parquetSql(pathOf(table)),
    );
    // Sorting takes most of the time, so only the fields that the plan names are kept.
    const named = JSON.stringify(['subject', TABLE_COLUMN, plan], (_, value: unknown) =>
      typeof value === 'bigint' ? 0 : value,
    );
    const fields = (await scratch.sql.rows(`DESCRIBE ${rows}`)).map((row) => String(row['column_name']));
    return `SELECT ${fields
      .filter((field) => named.includes(`"${field}"`))
      .map(quoteIdentifier)
      .join()} FROM (${rows})`;
  };
  let last: { select: string; snapshot: LocalSnapshot; open: Disposable } | undefined;
  closing.defer(() => last?.open[Symbol.dispose]());
  const snapshotFor = async (plan: Plan): Promise<LocalSnapshot> => {
    const select = await selectFor(plan);
    if (last?.select === select) return last.snapshot;
    // All joins and the sort hold buffers at once, which the limit for reading a file can't fit.
    if (linkedSources(plan).length > 0) await scratch.sql.run("SET memory_limit = '2GiB'");
    using open = new DisposableStack();
    const written = open.adopt(await writeSnapshot(scratch, select), ({ path }) => rmSync(path, { force: true }));
    const snapshot = await openSnapshot(scratch, written, open);
    last?.open[Symbol.dispose]();
    last = { select, snapshot, open: open.move() };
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
