import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { localOffsets } from '@scs/ingest/staging';
import { consentsNow } from '../testing/consents-now.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aFolder, openStore, parquetOf } from '../testing/a-store.ts';
import { importConsents } from './import.ts';

const NOW = Date.parse('2024-12-01T12:00:00Z');
const HOUR = 3_600_000;

test.each([
  ['America/New_York', '2024-07-01T12:00:00', '2024-07-01T16:00:00Z', '2024-07-01T16:00:00Z'],
  ['America/New_York', '2024-01-01T12:00:00', '2024-01-01T17:00:00Z', '2024-01-01T17:00:00Z'],
  ['America/New_York', '2024-11-03T00:59:59', '2024-11-03T04:59:59Z', '2024-11-03T04:59:59Z'],
  // This local time occurs twice.
  ['America/New_York', '2024-11-03T01:30:00', '2024-11-03T05:30:00Z', '2024-11-03T06:30:00Z'],
  ['America/New_York', '2024-11-03T02:00:00', '2024-11-03T07:00:00Z', '2024-11-03T07:00:00Z'],
  // This local time never occurs.
  ['America/New_York', '2024-03-10T02:30:00', '2024-03-10T06:30:00Z', '2024-03-10T07:30:00Z'],
  ['America/New_York', '2024-03-10T03:00:00', '2024-03-10T07:00:00Z', '2024-03-10T07:00:00Z'],
  ['Australia/Lord_Howe', '2024-04-07T01:45:00', '2024-04-06T14:45:00Z', '2024-04-06T15:15:00Z'],
  ['+05:30', '2024-04-07T01:45:00', '2024-04-06T20:15:00Z', '2024-04-06T20:15:00Z'],
  ['UTC', '1970-01-01T00:00:00', '1970-01-01T00:00:00Z', '1970-01-01T00:00:00Z'],
])('in %s, %s is between %s and %s', (zone, written, earliest, latest) => {
  const local = Date.parse(`${written}Z`);
  const { least, most } = localOffsets(zone, NOW).findLast(({ from }) => from <= local)!;
  expect([local - most, local - least]).toEqual([Date.parse(earliest), Date.parse(latest)]);
});

let store: VaultStore;
let remove: () => Promise<void>;
beforeAll(async () => {
  const { folder, remove: removal } = await aFolder();
  remove = removal;
  store = await openStore(folder);
});
afterAll(async () => {
  await store.close();
  await remove();
});

const say = async (rows: string, zone?: string, now = NOW) => {
  const path = join(store.folders.incoming, 'crm.csv');
  await writeFile(path, `subject,usage,state,time\n${rows}\n`);
  return importConsents(store, { path, format: 'csv' }, now, () => undefined, { timeZone: zone });
};
const consents = (subject: string) => store.database.read((sql) => consentsNow(sql, subject, 'marketing'));

test('C4: a local time without its zone is refused, with the row and what to set', async () => {
  const rows = 'ann,marketing,granted,2024-01-01T00:00:00Z\neve,marketing,revoked,2024-06-01 22:49:27';
  await expect(say(rows)).rejects.toMatchObject({
    code: 'ValueInvalid',
    message: expect.stringMatching(
      /^column time, row 2: expected a time with its offset.*--time-zone America\/New_York$/,
    ) as unknown,
  });
  await expect(say(rows, 'Mars/Olympus')).rejects.toMatchObject({ code: 'TimeZoneUnknown' });
  const path = await parquetOf(
    store,
    "SELECT 'eve' AS subject, 'marketing' AS usage, 'revoked' AS state, TIMESTAMP '2024-06-01' AS time",
  );
  await expect(importConsents(store, { path, format: 'parquet' }, NOW, () => undefined)).rejects.toThrow('--time-zone');
  expect(
    await importConsents(store, { path, format: 'parquet' }, NOW, () => undefined, { timeZone: 'UTC' }),
  ).toMatchObject({
    fresh: true,
  });
});

test.each([
  ['an hour after the grant, in New York', '2024-06-01 21:00:00', 'America/New_York', '2024-06-02T00:00:00Z', false],
  ['an hour before the grant, in New York', '2024-06-01 19:00:00', 'America/New_York', '2024-06-02T00:00:00Z', true],
  ['an hour after the grant, in Singapore', '2024-06-01 21:00:00', 'Asia/Singapore', '2024-06-01T12:00:00Z', false],
  ['in the hour that comes twice', '2024-11-03 01:10:00', 'America/New_York', '2024-11-03T06:00:00Z', false],
  ['on the day of the grant, without a time', '2024-06-01', 'America/New_York', '2024-06-02T03:00:00Z', false],
  ['with an offset of its own', '2024-06-01 21:00:00-04:00', 'Asia/Singapore', '2024-06-02T00:00:00Z', false],
])('C4: revoked %s', async (subject, revoked, zone, granted, still) => {
  await store.consent({ subject, usage: 'marketing', state: 'granted', time: Date.parse(granted) });
  await say(`"${subject}",marketing,revoked,${revoked}`, zone);
  expect(await consents(subject)).toBe(still);
});

test('C4: a grant in the hour that comes twice is the earlier one, and does not outdo a revocation in between', async () => {
  await store.consent({
    subject: 'fay',
    usage: 'marketing',
    state: 'revoked',
    time: Date.parse('2024-11-03T06:00:00Z'),
  });
  await say('fay,marketing,granted,2024-11-03 01:10:00', 'America/New_York');
  expect(await consents('fay')).toBe(false);
});

test('C4: said an hour ago is no time to come, wherever it was; said today is today until now', async () => {
  const singapore = new Date(NOW + 8 * HOUR - HOUR).toISOString().slice(0, 19);
  await say(`gus,marketing,granted,${singapore}`, 'Asia/Singapore');
  expect(await consents('gus')).toBe(true);
  await say('gus,marketing,revoked,2024-12-01', 'Asia/Singapore');
  expect(await consents('gus')).toBe(false);
  await store.consent({ subject: 'gus', usage: 'marketing', state: 'granted', time: NOW + 1 });
  expect(await consents('gus')).toBe(true);
  await expect(say('gus,marketing,granted,2024-12-01 12:00:01', 'UTC')).rejects.toThrow('between 1970 and now');
});

if (LONG_RUN)
  test('a file that came in with one time zone comes in with another', async () => {
    const rows = 'hal,marketing,revoked,2024-06-01 21:00:00';
    await store.consent({
      subject: 'hal',
      usage: 'marketing',
      state: 'granted',
      time: Date.parse('2024-06-01T22:00:00Z'),
    });
    await say(rows, 'UTC');
    expect(await consents('hal')).toBe(true);
    expect(await say(rows, 'UTC')).toMatchObject({ fresh: false });
    expect(await say(rows, 'America/New_York')).toMatchObject({ fresh: true });
    expect(await consents('hal')).toBe(false);
  });

if (LONG_RUN)
  test.each(['BST', 'CST', 'ist '])(
    'C4: a time in %s is refused, because several zones are called so',
    async (zone) => {
      await expect(say(`una,marketing,revoked,2024-07-01 21:30:00 ${zone}`, 'Europe/London')).rejects.toThrow(
        'stand for several zones',
      );
    },
  );

if (LONG_RUN)
  test.each([
    '05:00:00.000 -0700',
    '14:00:00 +02:00',
    '07:00-05:00',
    '12:00Z',
    '12:00:00 UTC',
    '13:00:00 Europe/London',
  ])('C4: %s is noon in UTC', async (time) => {
    const row = `uma ${time},marketing,granted,2024-07-01 ${time}`;
    const noon = Date.parse('2024-07-01T12:00:00Z');
    await expect(say(row, undefined, noon - 1)).rejects.toThrow('between 1970 and now');
    expect(await say(row, undefined, noon)).toMatchObject({ rows: 1n });
  });
