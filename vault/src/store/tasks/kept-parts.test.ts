import { expect, test } from 'vitest';
import { SubjectSet } from '@scs/protocol/task';
import { aReservation, sharedDatabase } from '../../testing/budget/shared-store.ts';
import type { Sql } from '../database/database.ts';
import { listAllKeptParts, listKeptPart, storeKeptParts } from './kept-parts.ts';

const databaseWith = sharedDatabase();
const TASK = aReservation(5n);
/** The subjects 32 to 8,223 fill one part, and three more begin another. */
const CHARGED = SubjectSet.of(Array.from({ length: 8195 }, (_, i) => 32 + i));
/** Selects the subjects 32, 8,223, 8,224 and 8,226. */
const BITMAP = new Uint8Array(1025).with(0, 0b1).with(1023, 0b1000_0000).with(1024, 0b101);
const listNext = (sql: Sql) => listKeptPart(sql, TASK, () => CHARGED);

test('T1: an audience is listed part by part, with a row for everybody who was charged', async () => {
  const sql = await databaseWith();
  for (const task of ['other', 't5']) await storeKeptParts(sql, task, CHARGED, BITMAP);
  const step = async () => [await listNext(sql), await sql.countRows('audience_members')];
  expect([await step(), await step(), await step()]).toEqual([
    [true, 8192n],
    [false, 8195n],
    [false, 8195n],
  ]);
  expect(await sql.texts('SELECT id FROM audience_members WHERE sent IS NULL ORDER BY id')).toEqual([
    '32',
    '8223',
    '8224',
    '8226',
  ]);
  expect(await sql.texts('SELECT octet_length(bitmap) FROM kept_parts ORDER BY "from"')).toEqual(['1024', '1']);
});

test('T1, B8: a replay lists all parts, and each subject gets their own features', async () => {
  const sql = await databaseWith();
  await sql.run("INSERT INTO cohort_steps VALUES (5, 5, 'marketing', NULL)");
  await sql.run(
    'INSERT INTO cohort_changes SELECT 5, 5, id >> 5, bit_or(1::BIGINT << (id & 31)), 0 FROM range(32, 8227) t(id) GROUP BY 3',
  );
  await storeKeptParts(sql, 't5', CHARGED, BITMAP, Buffer.from(Int32Array.from(CHARGED.ids(), (id) => -id).buffer));
  await listAllKeptParts(sql, TASK);
  expect(await sql.countRows('feature_values WHERE numbers::BIT::INTEGER = -id')).toBe(8195n);
  expect(await sql.texts('SELECT id FROM feature_values WHERE took_part ORDER BY id')).toEqual([
    '32',
    '8223',
    '8224',
    '8226',
  ]);
});

test.each([
  { table: 'audience_members', values: undefined },
  { table: 'feature_values', values: Buffer.alloc(16) },
])('C4: $table lacks the subjects who were erased after the reservation', async ({ table, values }) => {
  const sql = await databaseWith();
  const charged = SubjectSet.of([1, 2, 3, 4]);
  await sql.run('INSERT INTO erasures (id, reservation) VALUES (1, 5), (2, 4), (4, 6)');
  for (const reservation of [aReservation(7n), TASK]) {
    await storeKeptParts(sql, reservation.task, charged, Uint8Array.of(0b1111), values);
    await listKeptPart(sql, reservation, () => charged);
  }
  expect(await sql.rows(`SELECT task, list(id ORDER BY id) AS ids FROM ${table} GROUP BY task ORDER BY task`)).toEqual([
    { task: 't5', ids: [2n, 3n] },
    { task: 't7', ids: [1n, 2n, 3n, 4n] },
  ]);
});
