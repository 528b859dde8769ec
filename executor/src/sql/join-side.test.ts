import { hash } from 'node:crypto';
import { expect, test } from 'vitest';
import { rowLayout, type JoinPlan } from '@scs/protocol/sql';
import { JOIN_KEY_BYTES, joinRowBytes } from '@scs/protocol/task';
import { BRAND, EMAIL, joinCatalogue, liftPlan, resolvedJoin, rowFields } from '@scs/protocol/testing/sql/sql-join.ts';
import { DOMAIN } from '@scs/protocol/testing/sql/sql.ts';
import { runPlan } from '../run-plan.ts';
import { aJoinPlan } from '../testing/join-plans.ts';
import { writeQuery } from '../testing/parquet.ts';
import { openSnapshot, snapshotOfRows, type TestRecord, type TestSnapshot } from './testing/run-on-rows.ts';

const LIMITS = { memoryBytes: 2 ** 28, threads: 1, timeoutMs: 60_000 };

const bytesOf = async (plan: JoinPlan, domain: string, { input }: TestSnapshot, limits = LIMITS): Promise<Buffer> => {
  const outcome = await runPlan(aJoinPlan(resolvedJoin(plan), domain), input, limits);
  if (!outcome.ok) throw new Error(outcome.fault.code);
  expect(outcome.value.cells.some(Boolean)).toBe(false);
  return Buffer.from(outcome.value.features!);
};

const rowsOf = async (plan: JoinPlan, side: number, records: readonly TestRecord[]) => {
  using snapshot = await snapshotOfRows(joinCatalogue(), records);
  const bytes = await bytesOf(plan, plan.sides[side]!.domain, snapshot);
  const layout = rowLayout(resolvedJoin(plan), side);
  const rows = Array.from({ length: bytes.length / joinRowBytes(layout.length) }, (_, row) => {
    const at = row * joinRowBytes(layout.length);
    const fields = layout.map((_, field) => bytes.readDoubleLE(at + joinRowBytes(field)));
    return { key: bytes.toString('hex', at, at + JOIN_KEY_BYTES), fields };
  });
  return { layout, keys: rows.map(({ key }) => key), fields: rows.map(({ fields }) => fields) };
};

const bought = (subject: string, email: string | null, day: string | null, cents: bigint | null): TestRecord => ({
  subject,
  [EMAIL]: email,
  'purchase.day': day,
  'purchase.cents': cents,
});

test('J3: a row has the greatest groups of its subject, and says whether there were more', async () => {
  const { layout, fields } = await rowsOf(liftPlan(2), 1, [
    ...['03', '01', '04', '03', '02'].map((day) => bought('ann', 'a', `2017-03-${day}`, 5n)),
    bought('bob', 'b', null, 2n ** 62n),
    bought('bob', 'b', '2017-03-01', null),
    bought('cyd', null, '1969-12-31', -3n),
  ]);
  expect(fields).toEqual(
    [
      [{ day: '2017-03-04', spent: '5' }, { day: '2017-03-03', spent: '10' }, {}],
      [
        { day: '2017-03-01', spent: null },
        { day: null, spent: String(10n ** 18n) },
      ],
      [{ day: '1969-12-31', spent: '-3' }],
    ].map((groups) => rowFields(layout, [groups])),
  );
});

test("J3, B4: a subject's one identifier follows from all their records, and a condition drops no row", async () => {
  const [least, other] = ['a', 'b'].toSorted((a, b) => hash('sha256', a).localeCompare(hash('sha256', b)));
  const contact = (subject: string, email: string | null | undefined, campaign: string): TestRecord => ({
    subject,
    [EMAIL]: email,
    'contact.campaign': campaign,
    'contact.arm': 'sent',
    'contact.day': '2017-03-01',
  });
  const { layout, keys, fields } = await rowsOf(liftPlan(), 0, [
    contact('ann', other, 'spring'),
    contact('ann', least, 'autumn'),
    contact('ann', null, 'autumn'),
    contact('bob', least, 'summer'),
    contact('cyd', null, 'spring'),
    contact('dan', other, 'autumn'),
  ]);
  const none = '00'.repeat(JOIN_KEY_BYTES);
  expect(keys.map((key) => [keys[0], none].indexOf(key))).toEqual([0, 0, 1, -1]);
  const sent = [{ arm: 'sent', contact_day: '2017-03-01' }];
  expect(fields).toEqual([sent, [], sent, []].map((groups) => rowFields(layout, [groups])));
});

test('H3: the rows are the same in little memory, and a snapshot without identifiers is refused', async () => {
  const records = (identifier: string) => (folder: string) =>
    writeQuery(
      `${folder}/snapshot.parquet`,
      `SELECT i % 30000 AS subject, ${identifier} AS "${EMAIL}", i % 977 AS "purchase.cents",
         DATE '2017-01-01' + CAST(i % 7 AS INTEGER) AS "purchase.day" FROM range(90000) t(i)`,
    );
  using snapshot = await openSnapshot(joinCatalogue(), records('CAST(md5(CAST(i AS VARCHAR)) AS UUID)'));
  const whole = LIMITS;
  const ranged = { ...LIMITS, memoryBytes: 2 ** 24 };
  const plan = liftPlan(2);
  expect((await bytesOf(plan, DOMAIN, snapshot, ranged)).equals(await bytesOf(plan, DOMAIN, snapshot, whole))).toBe(
    true,
  );
  await expect(bytesOf(plan, BRAND, snapshot)).rejects.toThrow('ColumnMissing');
  using plain = await openSnapshot(joinCatalogue(), records("'ann@example.org'"));
  await expect(bytesOf(plan, DOMAIN, plain)).rejects.toThrow('ColumnMissing');
});
