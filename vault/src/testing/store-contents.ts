/** For tests: reads a store's snapshots and charges the plain way. */
import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { DuckDBUUIDValue } from '@duckdb/node-api';
import { fromHex, hex, quoteLiteral } from '@scs/protocol/core';
import { coversEverybodyOnce, snapshotCommitment } from '@scs/protocol/task';
import { marksUnder } from '../import/readers/marks.ts';
import { importReports } from '../import/report.ts';
import { type Row } from '../store/database/database.ts';
import { openSealed } from '../store/snapshots/sealed-file.ts';
import type { StoredSegment } from '../store/snapshots/segment-rows.ts';
import { readSubjectKeys, readSubjectView } from '../store/subjects/subject-view.ts';
import type { VaultStore } from '../store/vault-store.ts';

export const plainSegment = (store: VaultStore, segment: StoredSegment): Promise<Buffer> =>
  buffer(openSealed({ ...segment, key: fromHex(segment.key) }, store.folders.sealed));

export const segmentRows = async (store: VaultStore, segment: StoredSegment): Promise<readonly Row[]> => {
  const plain = await plainSegment(store, segment);
  assert.equal(hash('sha256', plain), segment.digest);
  const path = join(store.folders.incoming, `segment-${segment.id}.parquet`);
  await writeFile(path, plain);
  const rows = await store.database.readOne((sql) => sql.rows(`FROM ${quoteLiteral(path)}`));
  await rm(path);
  return rows;
};

/** Returns the rows that count, and checks everything that a slice relies on. */
export const snapshotRows = async (store: VaultStore, id: bigint): Promise<readonly Row[]> => {
  const { nonce, commitment, ranges, linked } = await store.snapshot(id);
  assert.ok(coversEverybodyOnce(ranges));
  assert.equal(snapshotCommitment(nonce, ranges, linked), commitment);
  const all: Row[] = [];
  for (const { from, below, segments } of ranges) {
    assert.equal(segments[0]!.removes, undefined);
    let live: readonly Row[] = [];
    for (const segment of segments) {
      const rows = await segmentRows(store, segment);
      const subjects = rows.map((row) => Number(row['subject']));
      assert.ok(subjects.every((subject, i) => subject >= (subjects[i - 1] ?? from) && subject < below));
      live = segment.removes ? live.filter((row) => !subjects.includes(Number(row['subject']))) : [...live, ...rows];
    }
    all.push(...live);
  }
  return all;
};

/** Returns the nonzero charges for marketing, in the order of the accounts. */
export const chargesOf = async (store: VaultStore): Promise<readonly bigint[]> => {
  const rows = await store.database.read((sql) =>
    sql.rows("SELECT reserved + spent AS charge FROM ledger WHERE usage = 'marketing' ORDER BY id"),
  );
  return rows.map((row) => row['charge'] as bigint);
};

/** Returns as JSON what the store shows its subjects, its operator and its running tasks. */
export const shownBy = async (store: VaultStore): Promise<Record<string, unknown>> => {
  const names = await store.database.read((sql) => sql.rows('SELECT subject FROM subjects ORDER BY id'));
  const subjects: Record<string, unknown> = {};
  for (const name of names.map((row) => String(row['subject'])))
    subjects[name] = { ...(await readSubjectView(store, name)), keys: await readSubjectKeys(store, name) };
  const held = await store.database.read((sql) => sql.rows('SELECT id FROM snapshots'));
  const tasks: Record<string, unknown> = {};
  for (const reservation of await store.unfinished())
    tasks[reservation.task] = {
      reservation,
      output: await store.output(reservation.task),
      charged: [...(await store.eligible(reservation)).ids()],
      // A restored store lacks the snapshots that were taken after its backup.
      rows: held.some(({ id }) => id === reservation.snapshot) ? await snapshotRows(store, reservation.snapshot) : null,
    };
  const imports = await importReports(store);
  const marks = Object.fromEntries(await marksUnder(store, ''));
  return asJson({ subjects, tasks, imports, marks });
};

/** Bytes become hex, and large integers and UUIDs become text. */
export const asJson = (value: object): Record<string, unknown> =>
  JSON.parse(JSON.stringify(value, asText)) as Record<string, unknown>;
function asText(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const original = this[key];
  if (original instanceof Uint8Array) return hex(original);
  return typeof original === 'bigint' || original instanceof DuckDBUUIDValue ? String(original) : value;
}
