/** The requests that take a task through a store's steps, and the traces that they leave. */
import { decodeCanonical } from '@scs/protocol/core';
import { commitmentsOf } from '../../store/tasks/commitments.ts';
import type { OpenRequest } from '../../store/tasks/openings.ts';
import type { OutputToStore, ReserveRequest } from '../../store/tasks/task-steps.ts';
import type { VaultStore } from '../../store/vault-store.ts';
import { DOMAIN } from '../a-store.ts';

/** Asks for 10 of a limit of 100. */
export const aRequest = (task: string, changes: Partial<ReserveRequest> = {}): ReserveRequest => ({
  task,
  submitter: 'roastery',
  nonce: task,
  domain: DOMAIN,
  usage: 'marketing',
  ask: 10n,
  limit: 100n,
  ...changes,
});

export const anOpening = (task: string, changes: Partial<OpenRequest> = {}): OpenRequest => ({
  task,
  what: 'slice',
  computation: 'count',
  envelope: 'envelope',
  run: 'first',
  ...changes,
});

/** The output of a slice that has read the task's current attempt. */
export const anOutput = async (store: VaultStore, task: string): Promise<OutputToStore> => {
  const reservation = (await store.reservation(task))!;
  const { snapshot, consent } = commitmentsOf(reservation, await store.snapshot(reservation.snapshot));
  const bytes = { output: Uint8Array.of(1), evidence: Uint8Array.of(2) };
  return { task, envelope: 'envelope', snapshotCommitment: snapshot, consentCommitment: consent, ...bytes };
};

export const rowsOf = async (store: VaultStore, query: string): Promise<unknown[][]> =>
  (await store.database.read((sql) => sql.rows(query))).map((row) => Object.values(row));

/** Returns the entries that `work` adds to the journal. */
export const journaledBy = async (store: VaultStore, work: () => Promise<unknown>): Promise<unknown[]> => {
  const { sequence } = await store.journal();
  await work();
  const rows = await rowsOf(store, `SELECT entry FROM journal WHERE sequence > ${sequence} ORDER BY sequence`);
  return rows.map(([entry]) => decodeCanonical(Uint8Array.from(entry as Uint8Array)));
};
