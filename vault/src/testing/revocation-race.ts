/**
 * Races releases against a subject's revocation (C2). The journal's order decides: a subject who
 * revoked first is neither in the output nor charged.
 */
import { decodeCanonical } from '@scs/protocol/core';
import { commitmentsOf } from '../store/tasks/commitments.ts';
import type { OutputToStore } from '../store/tasks/task-steps.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { bought, DOMAIN, fill, granted } from './a-store.ts';

/** Releases that one revocation races. */
const TASKS = 10;
const SUBJECTS = ['ann', 'bob'];

const turns = async (count: number): Promise<void> => {
  for (let i = 0; i < count; i++) await new Promise((resolve) => setImmediate(resolve));
};
const say = (store: VaultStore, state: 'granted' | 'revoked'): Promise<unknown> =>
  store.consent({ subject: 'bob', usage: 'marketing', state, time: Date.now() });

const reserved = async (store: VaultStore, task: string): Promise<OutputToStore> => {
  const asked = {
    task,
    submitter: 'x',
    nonce: task,
    domain: DOMAIN,
    usage: 'marketing' as const,
    ask: 1n,
    limit: 1_000_000n,
  };
  const answer = await store.reserve(asked);
  if (!answer.ok) throw new Error(answer.code);
  const { snapshot, consent } = commitmentsOf(answer.reservation, await store.snapshot(answer.reservation.snapshot));
  const output = Uint8Array.of(1);
  const evidence = Uint8Array.of(2);
  return { task, envelope: 'e', snapshotCommitment: snapshot, consentCommitment: consent, output, evidence };
};
/** Returns the tasks whose output the journal records before the revocation. */
const storedBefore = async (store: VaultStore, since: bigint): Promise<ReadonlySet<string>> => {
  const rows = await store.database.read((sql) =>
    sql.rows(
      "SELECT kind, entry FROM journal WHERE sequence > $since::BIGINT AND kind IN ('consent', 'output') ORDER BY sequence",
      {
        since,
      },
    ),
  );
  const revocation = rows.findIndex(({ kind }) => kind === 'consent');
  const entries = rows
    .slice(0, revocation)
    .map(({ entry }) => decodeCanonical(Uint8Array.from(entry as Uint8Array)) as { task: string });
  return new Set(entries.map(({ task }) => task));
};
const chargedSubjects = async (store: VaultStore): Promise<ReadonlyMap<string, bigint>> => {
  const rows = await store.database.read((sql) =>
    sql.rows(
      'SELECT task, count(*) AS n FROM reservation_subjects s JOIN reservations r ON r.id = s.reservation WHERE NOT ended GROUP BY task',
    ),
  );
  return new Map(rows.map((row) => [String(row['task']), row['n'] as bigint]));
};

/**
 * Each of ten releases begins a turn after the one before, the revocation at one of them. Returns
 * how many releases came first.
 */
const race = async (store: VaultStore, round: number): Promise<number> => {
  const outputs: OutputToStore[] = [];
  for (let i = 0; i < TASKS; i++) outputs.push(await reserved(store, `task-${round}-${i}`));
  const { sequence: since } = await store.journal();
  const revoked = turns(round % (TASKS + 1)).then(() => say(store, 'revoked'));
  const answers = await Promise.all(outputs.map((output, i) => turns(i).then(() => store.storeOutput(output))));
  await revoked;
  const first = await storedBefore(store, since);
  const charged = await chargedSubjects(store);
  for (const [i, { task }] of outputs.entries()) {
    const answer = answers[i]!;
    const seen = `${answer.ok ? 'stored' : answer.code}, ${charged.get(task) ?? 0n} charged`;
    const due = first.has(task) ? 'stored, 2 charged' : 'ConsentChanged, 1 charged';
    if (seen !== due) throw new Error(`${task}: ${seen}; by the journal it is ${due}`);
    if (answer.ok) await store.commit(task, 1n, 1n);
    else await store.release(task);
    await store.end(task);
  }
  await store.cleanUp();
  await say(store, 'granted');
  return first.size;
};

export interface Races {
  /** Races in which the revocation came before the release, and after it. */
  readonly before: number;
  readonly after: number;
}
/**
 * In an empty store; `races` is a multiple of ten. Throws at the first that is lost, and when the
 * ledger differs at the end.
 */
export const raceRevocations = async (store: VaultStore, races: number): Promise<Races> => {
  await fill(store, SUBJECTS.map(bought), SUBJECTS.map(granted));
  let after = 0;
  for (let round = 0; round < races / TASKS; round++) after += await race(store, round);
  const [total] = await store.database.read((sql) =>
    sql.rows(
      'SELECT coalesce(sum(reserved), 0)::BIGINT AS reserved, coalesce(sum(spent), 0)::BIGINT AS spent FROM ledger',
    ),
  );
  const { reserved: held, spent } = total as { reserved: bigint; spent: bigint };
  if (held !== 0n || spent !== 2n * BigInt(after))
    throw new Error(`${held} reserved and ${spent} spent after ${after} releases to two`);
  return { before: races - after, after };
};
