/**
 * The rows of reservations (rule B2) and of tasks' stored outputs. A reservation is the privacy
 * budget that one task holds in this Vault.
 */
import * as z from 'zod';
import type { Usage } from '@scs/protocol/governance';
import type { PlanJoin } from '@scs/protocol/plan';
import type { SqlCell } from '@scs/ingest/staging';
import { dropAudience } from '../audiences.ts';
import { dropFeatures } from '../snapshots/features.ts';
import type { Row, Sql } from '../database/database.ts';

/** The public terms of a join, as its subjects see them (C4). */
export const JoinTerms = z.object({
  identifier: z.string(),
  /** The other Vaults of the join. */
  partners: z.array(z.string()),
});
export type JoinTerms = z.infer<typeof JoinTerms>;
export const joinTermsOf = ({ identifier, vaults }: PlanJoin, own: string): JoinTerms => ({
  identifier,
  partners: vaults.map(({ vault }) => vault).filter((vault) => vault !== own),
});
/** Reads the column `join_terms` as the field `join`. */
export const joinOfRow = ({ join_terms: terms }: Row): { readonly join?: JoinTerms } =>
  typeof terms === 'string' ? { join: JoinTerms.parse(JSON.parse(terms)) } : {};

export interface Reservation {
  readonly id: bigint;
  readonly task: string;
  /** The encoded read set, which may name several tables (`snapshots/read-set.ts`). */
  readonly domain: string;
  readonly usage: Usage;
  readonly submitter: string;
  /** The nonce of the submitter's authorization (N5). */
  readonly nonce: string;
  /** The requested budget in micro-rho. */
  readonly ask: bigint;
  readonly used: bigint;
  /** `committed` means spent. `released` means given back, unlike the release of an output. */
  readonly state: 'reserved' | 'committed' | 'released';
  /** Increases whenever a subject revokes, or a lost snapshot is replaced (C2). */
  readonly attempt: bigint;
  /** The snapshot's ID. It is 0 if the snapshot was lost, until the next attempt. */
  readonly snapshot: bigint;
  /** The journal entry up to which the attempt's consents were checked when it began. */
  readonly consentVersion: bigint;
  readonly consentNonce: string;
  /** The encoded consent receipt of the current attempt. */
  readonly receipt: Uint8Array;
  /** The commitments that were reported to the masters, and that the envelope holds. */
  readonly firstSnapshot: string;
  readonly firstConsent: string;
  /** True once the task's snapshot and output can be deleted. */
  readonly ended: boolean;
  /** Present for a join, which charges only subjects who also consent to matching. */
  readonly join?: JoinTerms;
}
export interface StoredOutput {
  readonly task: string;
  readonly envelope: string;
  /** The canonical encodings of the SliceOutput and the SignedSliceEvidence. */
  readonly output: Uint8Array;
  readonly evidence: Uint8Array;
  /** The height of the decided release, or undefined until it is decided. */
  readonly height: bigint | undefined;
}

export const reservationOf = (row: Row): Reservation => ({
  id: row['id'] as bigint,
  task: String(row['task']),
  domain: String(row['domain']),
  usage: row['usage'] as Usage,
  submitter: String(row['submitter']),
  nonce: String(row['nonce']),
  ask: row['ask'] as bigint,
  used: row['used'] as bigint,
  state: row['state'] as Reservation['state'],
  attempt: row['attempt'] as bigint,
  snapshot: row['snapshot'] as bigint,
  consentVersion: row['consent_version'] as bigint,
  consentNonce: String(row['consent_nonce']),
  receipt: Uint8Array.from(row['receipt'] as Uint8Array),
  firstSnapshot: String(row['first_snapshot']),
  firstConsent: String(row['first_consent']),
  ended: row['ended'] as boolean,
  ...joinOfRow(row),
});

/** Returns the micro-rho that a task holds or has spent. */
export const chargeOf = ({ state, ask, used }: Reservation): bigint => (state === 'reserved' ? ask : used);

export const reservationOfTask = async (sql: Sql, task: string): Promise<Reservation | undefined> => {
  const [row] = await sql.rows('SELECT * FROM reservations WHERE task = $task', { task });
  return row && reservationOf(row);
};
export const unfinishedReservations = async (sql: Sql): Promise<readonly Reservation[]> =>
  (await sql.rows('SELECT * FROM reservations WHERE NOT ended ORDER BY id')).map(reservationOf);

export const reservationRow = (r: Reservation): readonly SqlCell[] => [
  r.id,
  r.task,
  r.domain,
  r.usage,
  r.submitter,
  r.nonce,
  r.ask,
  r.used,
  r.state,
  r.attempt,
  r.snapshot,
  r.consentVersion,
  r.consentNonce,
  r.receipt,
  r.firstSnapshot,
  r.firstConsent,
  r.ended,
  r.join ? JSON.stringify(r.join) : null,
];
/** Stores the snapshot and consent receipt of the next attempt (C2). */
export const updateAttempt = (
  sql: Sql,
  { task, attempt, snapshot, consentVersion, consentNonce, receipt }: Reservation,
): Promise<void> =>
  sql.run(
    `UPDATE reservations SET attempt = $attempt::BIGINT, snapshot = $snapshot::BIGINT, consent_version = $consentVersion::BIGINT,
       consent_nonce = $consentNonce, receipt = $receipt WHERE task = $task`,
    { task, attempt, snapshot, consentVersion, consentNonce, receipt },
  );
export const settleReservation = (
  sql: Sql,
  task: string,
  state: 'committed' | 'released',
  used: bigint,
): Promise<void> =>
  sql.run('UPDATE reservations SET state = $state, used = $used::BIGINT WHERE task = $task', { task, state, used });

/**
 * On commit, marks the output as released at `height`. Without a release, it drops the task's
 * audience and features.
 */
export const settleOutput = (sql: Sql, task: string, height: bigint | undefined): Promise<void> =>
  height === undefined
    ? dropAudience(sql, task).then(() => dropFeatures(sql, task))
    : sql.run('UPDATE outputs SET height = $height::BIGINT WHERE task = $task', { task, height });

export const outputRow = (o: StoredOutput): readonly SqlCell[] => [
  o.task,
  o.envelope,
  o.output,
  o.evidence,
  o.height ?? null,
];
export const outputOfTask = async (sql: Sql, task: string): Promise<StoredOutput | undefined> => {
  const [row] = await sql.rows('SELECT * FROM outputs WHERE task = $task', { task });
  return (
    row && {
      task,
      envelope: String(row['envelope']),
      output: Uint8Array.from(row['output'] as Uint8Array),
      evidence: Uint8Array.from(row['evidence'] as Uint8Array),
      height: (row['height'] as bigint | null) ?? undefined,
    }
  );
};
