import { expect, test } from 'vitest';
import { aReservation, sharedDatabase } from '../../testing/budget/shared-store.ts';
import {
  chargeOf,
  joinTermsOf,
  outputOfTask,
  outputRow,
  reservationOfTask,
  settleOutput,
  settleReservation,
  unfinishedReservations,
  updateAttempt,
} from './reservations.ts';

const databaseWith = sharedDatabase();

test("C4: a join's partners are the other Vaults", () => {
  const vaults = ['a/shop', 'b/bank', 'c/gym'].map((vault) => ({ vault, domain: 'people' }));
  expect(joinTermsOf({ identifier: 'email', vaults }, 'b/bank')).toEqual({
    identifier: 'email',
    partners: ['a/shop', 'c/gym'],
  });
});

test.each([
  ['reserved', 0n, 10n],
  ['committed', 7n, 7n],
  ['released', 0n, 0n],
] as const)('B2: a task of 10 that is %s and used %i costs %i', (state, used, charge) =>
  expect(chargeOf(aReservation(1n, { state, used }))).toBe(charge),
);

test('B2: a new attempt and a commit change their own reservation alone', async () => {
  const terms = { firstSnapshot: 'aa', firstConsent: 'bb', join: { identifier: 'email', partners: ['b/bank'] } };
  const attempt = { attempt: 2n, snapshot: 3n, consentVersion: 4n, consentNonce: 'cc', receipt: Uint8Array.of(5) };
  const sql = await databaseWith(terms, { state: 'released', ended: true }, {});
  await updateAttempt(sql, aReservation(1n, attempt));
  await settleReservation(sql, 't1', 'committed', 7n);
  expect(await unfinishedReservations(sql)).toStrictEqual([
    aReservation(1n, { ...terms, ...attempt, state: 'committed', used: 7n }),
    aReservation(3n),
  ]);
  expect(await reservationOfTask(sql, 't2')).toMatchObject({ id: 2n, ended: true });
  expect(await reservationOfTask(sql, 't4')).toBeUndefined();
});

test('B3: a release gives its height to one output', async () => {
  const sql = await databaseWith();
  const output = (task: string, height?: bigint) => ({
    task,
    envelope: 'e',
    output: Uint8Array.of(1),
    evidence: Uint8Array.of(2),
    height,
  });
  await sql.append('outputs', [output('t1'), output('t2'), output('t3', 5n)].map(outputRow));
  await settleOutput(sql, 't1', 9n);
  for (const expected of [output('t1', 9n), output('t2'), output('t3', 5n)])
    expect(await outputOfTask(sql, expected.task)).toEqual(expected);
  expect(await outputOfTask(sql, 't4')).toBeUndefined();
});
