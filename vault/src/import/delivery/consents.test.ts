/**
 * Exports in the shapes of Klaviyo, OneTrust, Mailchimp, Salesforce and Shopify load with the
 * mapping that is proposed for them (rule C4).
 */
import { expect, test } from 'vitest';
import type { z } from 'zod';
import { ConsentMapping } from '@scs/protocol/resources';
import { proposeConsents } from '@scs/ingest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { LATEST_CONSENT_SQL } from '../../store/subjects/consents.ts';
import { parquetOf } from '../../testing/a-store.ts';
import { storeForFiles } from '../../testing/files-for-test.ts';
import { deliver, importConsents } from '../import.ts';

const { store, put, load: buy } = await storeForFiles();
const NOW = Date.parse('2026-06-01T12:00:00Z');
const quiet = (): void => undefined;
const sampleOf = (lines: readonly string[]) => {
  const [names, ...rows] = lines.map((line) => line.split(';'));
  return names!.map((name, i) => ({ name, values: rows.map((row) => row[i] ?? '') }));
};
const load = async (lines: readonly string[], mapping?: ConsentMapping, now = NOW) =>
  importConsents(store, { path: await put('c.csv', lines.join('\n')), format: 'csv' }, now, quiet, { mapping });
const forget = () => store.database.write((sql) => sql.run('DELETE FROM consents'));
/** Each subject's latest decision, with its time in UTC. */
const decisions = async () => {
  const rows = await store.database.read((sql) =>
    sql.rows(`SELECT concat_ws(' ', split_part(subject, '@', 1), usage, if(${LATEST_CONSENT_SQL}, 'yes', 'no'), strftime(epoch_ms(max(time)), '%m-%d %H:%M')) AS said
      FROM consents JOIN subjects USING (id) GROUP BY subject, usage ORDER BY 1`),
  );
  return rows.map(({ said }) => said);
};

const MAILCHIMP = 'Email Address;First Name;MEMBER_RATING;OPTIN_TIME;CONFIRM_TIME;TIMEZONE';
test.each<[string, string[], string[]]>([
  [
    'Klaviyo',
    [
      'Email;Phone Number;SMS Marketing Consent;Profile Created On;Email Marketing Consent;Email Marketing Consent Timestamp',
      'ann@example.org;;NEVER_SUBSCRIBED;2025-01-01 10:00:00;SUBSCRIBED;2026-01-05 10:00:00+02:00',
      'bob@example.org;;SUBSCRIBED;2025-01-01 10:00:00;UNSUBSCRIBED;2026-02-05T10:00:00Z',
      'cem@example.org;;;2025-01-01 10:00:00;NEVER_SUBSCRIBED;',
      'dan@example.org;;;2025-01-01 10:00:00;UNSUBSCRIBED;',
      ';+6561234567;SUBSCRIBED;2025-01-01 10:00:00;NEVER_SUBSCRIBED;',
    ],
    ['ann marketing yes 01-05 08:00', 'bob marketing no 02-05 10:00', 'dan marketing no 06-01 12:00'],
  ],
  [
    'OneTrust',
    [
      'Identifier;Identifier Type;Purpose Id;Purpose Name;Status;First Transaction Date;Last Transaction Date;Expiry Date',
      'ann@example.org;Email;7;Marketing Emails;ACTIVE;2025-01-01T00:00:00Z;2026-01-05T10:00:00.123Z;2027-01-05T10:00:00Z',
      'ann@example.org;Email;8;Analytics;WITHDRAWN;2025-01-01T00:00:00Z;2026-02-05T10:00:00Z;',
      'bob@example.org;Email;9;Terms of Sale;ACTIVE;2025-01-01T00:00:00Z;2026-02-05T10:00:00Z;',
      'bob@example.org;Email;7;Marketing Emails;PENDING;2025-01-01T00:00:00Z;2026-02-05T10:00:00Z;',
    ],
    ['ann analytics no 02-05 10:00', 'ann marketing yes 01-05 10:00'],
  ],
  [
    "Mailchimp's subscribed",
    [
      MAILCHIMP,
      'ann@example.org;Ann;2;2026-01-05 10:00:00;2026-01-05 10:05:00;Europe/Rome',
      'bob@example.org;Bob;2;2026-01-06 10:00:00;;',
    ],
    ['ann marketing yes 01-05 10:05', 'bob marketing yes 01-06 10:00'],
  ],
  [
    "Mailchimp's unsubscribed",
    [
      `${MAILCHIMP};UNSUB_TIME;UNSUB_REASON`,
      'ann@example.org;Ann;2;2026-01-05 10:00:00;2026-01-05 10:05:00;;2026-03-01 09:00:00;NORMAL',
    ],
    ['ann marketing no 03-01 09:00'],
  ],
  [
    "Salesforce's ContactPointTypeConsent",
    [
      'Id;PartyId;ContactPointType;PrivacyConsentStatus;CaptureDate;EffectiveFrom;EffectiveTo;LastModifiedDate',
      '1;ann;Email;OptIn;2026-01-05T10:00:00.000+0000;;;2026-05-01T10:00:00.000+0000',
      '2;bob;Email;OptIn;2026-01-05T10:00:00.000+0000;;2026-04-01T00:00:00.000+0000;2026-05-01T10:00:00.000+0000',
      '3;cem;Email;NotSeen;2026-01-05T10:00:00.000+0000;;;2026-05-01T10:00:00.000+0000',
      '4;dan;Email;OptOut;2026-02-05T10:00:00.000Z;2027-06-01T00:00:00.000Z;;2026-05-01T10:00:00.000+0000',
      '5;eve;Email;OptIn;2026-03-05T10:00:00.000Z;2027-06-01T00:00:00.000Z;;2026-05-01T10:00:00.000+0000',
      '6;fay;Email;OptIn;2026-03-05T10:00:00.000Z;2026-04-01T00:00:00.000Z;;2026-05-01T10:00:00.000+0000',
      '7;gus;Email;OptIn;;2026-04-01T00:00:00.000Z;;2026-05-01T10:00:00.000+0000',
    ],
    [
      'ann marketing yes 01-05 10:00',
      'bob marketing no 04-01 00:00',
      'dan marketing no 02-05 10:00',
      'fay marketing yes 03-05 10:00',
      'gus marketing yes 04-01 00:00',
    ],
  ],
  [
    "Salesforce's report of contacts",
    [
      'Contact ID;Email;Email Opt Out;Last Modified Date',
      '1;ann@example.org;1;1/25/2026 3:04 PM',
      '2;bob@example.org;0;1/5/2026 9:00 AM',
    ],
    ['ann marketing no 01-25 15:04'],
  ],
  ['a list of suppressions', ['Email;Reason', 'ann@example.org;complaint'], ['ann marketing no 06-01 12:00']],
  [
    'the plain columns',
    ['subject;usage;state;time', 'ann;training;granted;1767607200'],
    ['ann training yes 01-05 10:00'],
  ],
])('C4: %s', async (_, lines, expected) => {
  await forget();
  const mapping = ConsentMapping.parse(proposeConsents(sampleOf(lines)).mapping);
  await load(lines, mapping);
  expect(await decisions()).toEqual(expected);
});

const given = (more: Partial<z.input<typeof ConsentMapping>> = {}): ConsentMapping =>
  ConsentMapping.parse({
    subject: 'who',
    usages: [{ usage: 'marketing' }],
    state: 'said',
    granted: ['yes'],
    revoked: ['no'],
    time: ['when'],
    revokedAt: ['until'],
    ...more,
  });
if (LONG_RUN)
  test.each([
    ['ann;maybe;2026-01-05T10:00:00Z;', 'said', 'a state that the mapping lists'],
    ['ann;yes;;', 'when', 'a time for this grant'],
    ['ann;yes;1970-01-21T12:13:20Z;', 'when or until', 'before February 1970'],
    ['ann;yes;2026-01-05T10:00:00Z;1970-01-01T00:00:00Z', 'when or until', 'before February 1970'],
    ['ann;yes;2027-01-05T10:00:00Z;', 'when or until', 'a time between 1970 and now'],
    ['ann;yes;5.1.2026;', 'when or until', 'give the mapping a timeFormat'],
    ['ann;yes;2026-01-05 10:00;', 'when or until', 'give the mapping a timeZone'],
    ['ann;yes;2026-01-05T10:00:00Z;soon', 'when or until', 'give the mapping a timeFormat'],
    [';no;2026-01-05T10:00:00Z;', 'who', 'a value'],
  ])('C4: the row %s is refused', async (row, column, says) => {
    const lines = ['who;said;when;until', 'bob;;;', row];
    await expect(load(lines, given())).rejects.toThrow(new RegExp(`^column ${column}, row 2: expected .*${says}`));
  });

test('C4: a grant from a time to come is counted, and holds when its row comes again', async () => {
  await forget();
  const head = 'who;said;when;from';
  const row = 'ann;yes;2026-01-05T10:00:00Z;2026-06-02T00:00:00Z';
  const mapping = given({ validFrom: ['from'] });
  expect((await load([head, row], mapping)).notes).toContainEqual(
    expect.stringMatching(/^1 rows grant from a time to come/),
  );
  expect(await decisions()).toEqual([]);
  await load([head, row, 'bob;;;'], mapping, NOW + 86_400_000);
  expect(await decisions()).toEqual(['ann marketing yes 01-05 10:00']);
  const garbled = [head, 'cem;yes;2026-01-05T10:00:00Z;soon'];
  await expect(load(garbled, mapping)).rejects.toThrow('column when or from or until, row 1');
});

test('C4: "no end" has its usual spellings', async () => {
  await forget();
  const ends = [
    'infinity',
    'Never',
    'N/A',
    '0',
    '0000-00-00 00:00:00',
    '0001-01-01T00:00:00Z',
    '1/1/1900',
    '9999-12-31',
    '31-DEC-9999',
    'Dec 31, 9999',
    '99991231235959',
    '+999999999-12-31',
    'Unlimited',
    '—',
  ];
  const lines = ['who;said;when;until', ...ends.map((end, i) => `c${i};yes;2026-01-05T10:00:00Z;${end}`)];
  expect((await load(lines, given())).notes.join()).not.toContain('time to come');
  expect(await decisions()).toEqual(ends.map((_, i) => `c${i} marketing yes 01-05 10:00`).toSorted());
  expect(proposeConsents(sampleOf(['who;status;time;expiry_date', 'a;yes;1767607200;0'])).mapping.timeFormat).toBe(
    'unix-seconds',
  );

  await forget();
  const select =
    "SELECT 'ann' AS who, 'yes' AS said, TIMESTAMPTZ '2026-01-05 10:00:00Z' AS \"when\", 'infinity'::TIMESTAMPTZ AS until";
  await importConsents(store, { path: await parquetOf(store, select), format: 'parquet' }, NOW, quiet, {
    mapping: given(),
  });
  expect(await decisions()).toEqual(['ann marketing yes 01-05 10:00']);
});

test.each(['1772000000', '0'])('C4: the time %s under unix-millis is refused', async (time) => {
  const lines = ['who;said;when', `ann;yes;${time}`];
  const mapping = given({ timeFormat: 'unix-millis' });
  await expect(load(lines, mapping)).rejects.toThrow(/row 1: .* before February 1970.* unix-millis/);
});

if (LONG_RUN)
  test("C4: Shopify's export states its own time, and whether no revokes", async () => {
    await forget();
    const lines = [
      'Customer ID;Email;Accepts Email Marketing;Total Spent',
      '1;ann@example.org;yes;9.50',
      '2;bob@example.org;no;0.00',
    ];
    const { mapping, questions } = proposeConsents(sampleOf(lines));
    expect(questions.join('\n')).toMatch(/exportedAt[^]*Does no in Accepts Email Marketing revoke/);
    await expect(load(lines, mapping)).rejects.toThrow(
      /^column Accepts Email Marketing, row 1: expected a time for this grant.* exportedAt$/,
    );
    // The refused file's revocation holds, and counts from the import.
    expect(await decisions()).toEqual(['bob marketing no 06-01 12:00']);
    await forget();
    await expect(load(lines, { ...mapping, exportedAt: '2999-01-01T00:00Z' })).rejects.toMatchObject({
      code: 'MappingInvalid',
    });

    const dated = ConsentMapping.parse({ ...mapping, exportedAt: '2026-03-01T10:00+01:00' });
    await load(lines, { ...dated, revoked: [], ignored: ['no'] });
    expect(await decisions()).toEqual(['ann marketing yes 03-01 09:00']);
    await load(lines, dated);
    expect(await decisions()).toEqual(['ann marketing yes 03-01 09:00', 'bob marketing no 03-01 09:00']);

    // Exports that recur have their day in the name of their folder.
    const file = { path: await put('d.csv', lines.join('\n')), format: 'csv' } as const;
    const consents = { ...mapping, time: ['exported'], timeZone: 'UTC' };
    await deliver(store, { path: 'shop/', consents }, file, quiet, { name: 'shop/exported=2026-04-01/customers.csv' });
    expect(await decisions()).toEqual(['ann marketing yes 04-01 00:00', 'bob marketing no 04-01 23:59']);
  });

test('C4: an import counts the revocations that do nothing, and says why', async () => {
  await forget();
  await buy('who,what\numa,tea\nvic,tea\nwim,tea\n');
  const mapping = given({ unmatched: 'skip', revokedAt: undefined });
  await load(['who;said;when', ...['uma', 'vic', 'wim'].map((who) => `${who};yes;2026-02-05T10:00:00Z`)], mapping);
  const lines = [
    'who;said;when',
    'vic;no;2026-03-05T10:00:00Z',
    'uma;no;2025-11-05T10:00:00Z',
    ';no;2026-03-05T10:00:00Z',
    'xia;no;',
    'yun;yes;soon',
  ];
  // The second export repeats all rows.
  for (const more of [[], ['zoe;;']])
    expect((await load([...lines, ...more], mapping)).notes.filter((note) => note.includes('revocation'))).toEqual([
      expect.stringMatching(/^1 revocation, in row 3, is left out/),
      expect.stringMatching(/^1 revocation, in row 2, has no effect, .* a grant with a later time/),
      expect.stringMatching(/^1 revocation, in row 4, names a subject without records/),
    ]);
});

if (LONG_RUN)
  test('a nightly export stores only what is new, and an export without a mapping is pointed to the check', async () => {
    await forget();
    const lines = ['who;said;when', 'ann;YES;2026-01-05T10:00:00Z', 'bob;no;'];
    await expect(load(lines)).rejects.toThrow('import --consents --check proposes a mapping');
    await load(lines, given());
    expect(await load([...lines, 'cem;no;'], given(), NOW + 86_400_000)).toMatchObject({ rows: 1n, duplicates: 2n });
  });

test('C4: an objection outdoes a grant from elsewhere that is later than its row', async () => {
  await forget();
  const mapping = given({ objections: [{ column: 'stop', isNot: ['0'] }] });
  const head = 'who;said;when;stop';
  await load(['who;said;when', 'ann;yes;2026-04-01T10:00:00Z'], given());
  await load([head, 'ann;yes;2026-01-05T10:00:00Z;1'], mapping);
  expect(await decisions()).toEqual(['ann marketing no 06-01 12:00']);
  await load([head, 'ann;yes;2026-06-02T10:00:00Z;0'], mapping, NOW + 86_400_000);
  expect(await decisions()).toEqual(['ann marketing yes 06-02 10:00']);
  await expect(load(['who;said;when', 'bob;yes;2026-04-01T10:00:00Z'], mapping)).rejects.toThrow('stop');
});

test.each(['', 'NULL'])('C4: an empty state revokes if the mapping lists "%s" as revoked', async (empty) => {
  await forget();
  const lines = ['who;said;when', 'ann;yes;2026-01-05T10:00:00Z', `bob;${empty};2026-02-05T10:00:00Z`];
  const mapping = given({ revoked: [empty] });
  await load(lines, mapping);
  expect(await decisions()).toEqual(['ann marketing yes 01-05 10:00', 'bob marketing no 02-05 10:00']);
});

test("a source's Parquet has a column for each usage", async () => {
  await forget();
  const path = await parquetOf(
    store,
    "SELECT 17 AS who, true AS ads, false AS stats, TIMESTAMPTZ '2024-03-01 10:00:00+01' AS \"when\", DATE '2024-04-02' AS day",
  );
  const usages = [
    { usage: 'marketing' as const, state: 'ads' },
    { usage: 'analytics' as const, state: 'stats', time: ['day'] },
  ];
  const consents = given({ usages, granted: ['true'], revoked: ['false'], timeZone: 'Asia/Singapore' });
  await deliver(store, { path: 'crm/', consents }, { path, format: 'parquet' }, quiet, { name: 'crm/1.parquet' });
  expect(await decisions()).toEqual(['17 analytics no 04-02 15:59', '17 marketing yes 03-01 09:00']);
});
