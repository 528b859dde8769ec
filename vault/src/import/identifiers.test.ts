/** Identifiers as files have them. The Vault's SQL and `readIdentifier` give one digest. */
import { hash } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import * as fc from 'fast-check';
import { afterAll, describe, expect, test } from 'vitest';
import type { IdentifierForm } from '@scs/protocol/catalogue';
import { fieldsOf, normalizeName, readIdentifier } from '@scs/ingest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { recordsTable } from '../store/database/schema.ts';
import { readSubjectView } from '../store/subjects/subject-view.ts';
import { aFolder, CATALOGUE, DOMAIN, openStore, parquetOf } from '../testing/a-store.ts';
import { aMapping, type Given } from '../testing/files-for-test.ts';
import { checkRecords } from './check.ts';
import { importRecords } from './import.ts';

const FORMS = {
  email: { kind: 'email' },
  google_email: { kind: 'email', normalization: 'google' },
  meta_email: { kind: 'email', normalization: 'meta' },
  phone: { kind: 'phone' },
  meta_phone: { kind: 'phone', normalization: 'meta' },
  card: { kind: 'code' },
  device: { kind: 'hash' },
} satisfies Record<string, IdentifierForm>;
type Name = keyof typeof FORMS;
type How = Pick<NonNullable<Given['attributes']>[number], 'hashed' | 'countryCode'>;

const identifiers = Object.entries(FORMS).map(([name, identifier]) => ({
  ...CATALOGUE.canonicalAttributes[0]!,
  name: `person.${name}`,
  type: 'identifier' as const,
  identifier,
}));
const made = await aFolder();
const store = await openStore(made.folder, {
  catalogue: { ...CATALOGUE, canonicalAttributes: [...CATALOGUE.canonicalAttributes, ...identifiers] },
});
afterAll(() => store.close().then(made.remove));

const sha256 = (text: string): string => hash('sha256', text);
const digestOf = (normal: string | null): string | null => (normal === null ? null : sha256(normal).slice(0, 32));
const mappingOf = (name: Name, how: How = {}, more: Given = {}) =>
  aMapping({ attributes: [{ attribute: `person.${name}`, column: 'id', ...how }], ...more });

let files = 0;
const csvOf = async (text: string) => {
  const path = join(store.folders.incoming, `${++files}.csv`);
  await writeFile(path, text);
  return { path, format: 'csv' } as const;
};
/** Imports one subject for each cell. A row that does not map has no digest in the result. */
const load = async (name: Name, cells: readonly string[], how?: How, more?: Given) => {
  const rows = cells.map((cell, i) => `${files}/${String(i).padStart(4, '0')},"${cell.replaceAll('"', '""')}"`);
  const prefix = `${files}/`;
  const file = await csvOf(['who,id', ...rows].join('\n'));
  const result = await importRecords(store, DOMAIN, file, () => undefined, { mapping: mappingOf(name, how, more) });
  const held = await store.database.read((sql) =>
    sql.rows(
      `SELECT replace("person.${name}"::VARCHAR, '-', '') AS digest FROM ${recordsTable(DOMAIN)} r JOIN subjects s ON s.id = r.subject
         WHERE starts_with(s.subject, $prefix) ORDER BY s.subject`,
      { prefix },
    ),
  );
  return {
    notes: result.notes.filter((note) => note.startsWith('column id')),
    digests: held.map((row) => row['digest']),
  };
};
const byScript = (name: Name, cells: readonly string[], how?: How) => {
  const field = fieldsOf(DOMAIN, store.columnsOf(DOMAIN), mappingOf(name, how)).find(({ from }) => from === 'id')!;
  return cells
    .map(normalizeName)
    .map((cell) =>
      field.markers.includes(cell) ? null : readIdentifier(cell, { ...field, identifier: field.identifier! }),
    )
    .flatMap((read) => (typeof read === 'object' && read !== null ? [] : [read?.replaceAll('-', '') ?? null]));
};

const JANE = 'janesaoirse@gmail.com';
const NUMBER = '+6512345678';
const UUID = '6d92078a-8246-4ba4-ae5b-76104861e7dc';
test.each<[Name, How, Record<string, string | null>]>([
  [
    'email',
    {},
    {
      ' Jane.Saoirse+Work@GMAIL.com ': JANE,
      'JANESaoirse@gmail.com': JANE,
      'Jane.Saoirse+Work@example.com': 'jane.saoirse+work@example.com',
      'j.s@googlemail.com': 'j.s@googlemail.com',
      'Zoë@Example.com': 'zoë@example.com',
      '\u202ajane\u200bsaoirse@gmail.com\u202c': JANE,
      'Ｊａｎｅ.saoirse＠ｇｍａｉｌ．ｃｏｍ': JANE,
      'None@example.org': null,
      'jane at home': null,
      'N/A': null,
      '': null,
    },
  ],
  ['google_email', {}, { 'J.S+x@googlemail.com': 'js@googlemail.com', 'jane saoirse@gmail.com': JANE }],
  ['meta_email', {}, { 'Jane.Saoirse+Work@gmail.com': 'jane.saoirse+work@gmail.com' }],
  // The value in Base64 is the one that the documents of Unified ID 2.0 give for this address.
  [
    'email',
    { hashed: 'uid2' },
    {
      'ku4mBX7Z3qJTXWyLFB1INzkyR2WZGW4ANSJUiW21iI8=': JANE,
      [sha256(JANE).toUpperCase()]: JANE,
      [`0x${sha256(JANE)}`]: JANE,
      [sha256('')]: null,
      [sha256('noemail@noemail.com')]: null,
    },
  ],
  ['phone', { countryCode: 65 }, { '1234 5678': NUMBER, '+65 (1234) 5678': NUMBER, [NUMBER]: NUMBER, '12': null }],
  ['phone', {}, { '1 (234) 567-8901': '+12345678901', '+1 999 999 9999': null, '0000000000': null }],
  ['phone', { countryCode: 1 }, { '4155550132.0': '+14155550132', '555-0132': null, '+15550132': null }],
  ['phone', {}, { '+4407700900123': '+447700900123', '+3606201234567': '+36201234567' }],
  ['meta_phone', {}, { [NUMBER]: '6512345678', '0065 1234 5678': '6512345678' }],
  ['phone', { hashed: 'google' }, { [sha256(NUMBER)]: NUMBER }],
  ['card', {}, { '="0045"': '0045', aB7: 'aB7', 'a+b': 'a+b', '0': null, UNKNOWN: null }],
  ['card', { hashed: 'exact' }, { [sha256('aB7')]: 'aB7' }],
  ['card', {}, { [UUID.toUpperCase()]: UUID.toUpperCase(), [sha256('aB7')]: sha256('aB7') }],
  [
    'device',
    {},
    {
      [UUID]: UUID,
      [UUID.toUpperCase()]: UUID,
      [`{${UUID}}`]: UUID,
      [UUID.replaceAll('-', '')]: UUID,
      [sha256(UUID).toUpperCase()]: UUID,
      [hash('sha256', UUID, 'base64url')]: UUID,
      [hash('sha1', 'a', 'base64')]: hash('sha1', 'a'),
      aB7: 'aB7',
      '00000000-0000-0000-0000-000000000000': null,
      [hash('md5', '')]: null,
    },
  ],
  ['phone', {}, { '+52 1 55 2000 0001': '+525520000001', '5215520000001': '+525520000001' }],
])('%s %j: %j', async (name, how, normalForms) => {
  const cells = Object.keys(normalForms);
  const digests = Object.values(normalForms).map(digestOf);
  expect((await load(name, cells, how)).digests).toEqual(digests);
  expect(byScript(name, cells, how)).toEqual(digests);
});

if (LONG_RUN)
  test('SQL and JavaScript read any cell alike', async () => {
    const parts = [
      'a',
      'B',
      '.',
      '+',
      '@',
      '@gmail.com',
      '@GoogleMail.com',
      '@x.org',
      ' ',
      '65',
      '1234567',
      'É',
      'E+1',
      '-',
    ];
    const cells = await fc.sample(fc.string({ unit: fc.constantFrom(...parts), minLength: 1, maxLength: 5 }), {
      numRuns: 400,
    });
    for (const name of Object.keys(FORMS) as Name[])
      expect((await load(name, cells, {}, { unmatched: 'skip' })).digests, name).toEqual(byScript(name, cells));
  });

describe('a column that would match nobody is refused, with the way out', () => {
  test.each<[Name, How, string, RegExp]>([
    ['email', {}, sha256(JANE), /column id, row 1: expected a plain address; .* hashed: uid2/],
    ['email', { hashed: 'uid2' }, hash('md5', JANE), /row 1: expected a SHA-256 in hex or Base64/],
    ['email', { hashed: 'uid2' }, JANE, /row 1: expected a SHA-256/],
    ['phone', {}, '(234) 567-8901', /row 1: .* give the attribute a countryCode/],
    ['phone', {}, '07700 900123', /row 1: .* give the attribute a countryCode/],
    ['card', {}, '4.5E+15', /row 1: .* export the column as text/],
    ['phone', { hashed: 'meta' }, sha256('6512345678'), /only meta leaves out the plus/],
    ['email', { hashed: 'exact' }, sha256(JANE), /uid2, google or meta/],
    ['email', { countryCode: 1 }, JANE, /countryCode only for plain phone numbers/],
  ])('%s %j: %s', async (name, how, cell, message) => {
    await expect(load(name, [cell], how)).rejects.toThrow(message);
  });
});

test('notes say what will match nobody, and quote no value', async () => {
  expect((await load('email', [JANE, 'test@test.com', 'jane at home', ''])).notes).toEqual([
    'column id: 2 rows have a placeholder, or a garbled or impossible value, and are stored without this identifier',
  ]);
  expect((await load('email', [sha256(JANE)], { hashed: 'meta' })).notes).toEqual([
    expect.stringMatching(/rules of meta, .* uid2: addresses at gmail.com with a dot or a plus will match nobody$/),
  ]);
});

test('an address that a crowd has is refused until the mapping calls it missing, and a household passes', async () => {
  const cells = [JANE, JANE, ...Array.from({ length: 101 }, () => 'till-7@shop.example')];
  await expect(load('email', cells)).rejects.toMatchObject({
    code: 'IdentifierShared',
    message: expect.stringMatching(/^column id, row 3: more than 100 subjects .* mapping\.missing$/) as unknown,
  });
  const { digests } = await load('email', cells, {}, { missing: ['till-7@shop.example'] });
  expect(digests.filter(Boolean)).toEqual([digestOf(JANE), digestOf(JANE)]);
});

test('C4: Parquet gives the same digests from numbers, and a subject sees only the digest', async () => {
  const path = await parquetOf(store, "SELECT 'ann' AS who, 12345678::DOUBLE AS id, i AS k FROM range(2) t(i)");
  const mapping = mappingOf('phone', { countryCode: 65 }, { key: 'k' });
  await importRecords(store, DOMAIN, { path, format: 'parquet' }, () => undefined, { mapping });
  const record = { 'person.phone': digestOf(NUMBER), attributesFilled: '0/3' };
  expect((await readSubjectView(store, 'ann'))?.records[DOMAIN]).toMatchObject([record, record]);
});

if (LONG_RUN)
  test.each<[string, Given, bigint]>([
    ['keyed', { key: 'k' }, 0n],
    ['cumulative', { cumulative: true }, 0n],
    ['corrected', { key: 'k', changed: 'replace' }, 3n],
  ])("a %s file that repeats release 4's records adds only its new row", async (who, more, replaced) => {
    const deliver = async (cells: readonly string[], how: How) => {
      const file = await csvOf(['who,k,id', ...cells.map((cell, k) => `${who},${k},${cell}`)].join('\n'));
      return importRecords(store, DOMAIN, file, () => undefined, { mapping: mappingOf('phone', how, more) });
    };
    await deliver([sha256('+141555501320'), sha256('+15550132'), sha256('+10447700900123')], { hashed: 'uid2' });
    const result = await deliver(['4155550132.0', '555-0132', '0044 7700 900123', '415 555 0199'], { countryCode: 1 });
    expect(result).toMatchObject({ rows: 1n + replaced, duplicates: 3n - replaced, replaced });
  });

test('a Mexican number that was stored without an identifier repeats its record', async () => {
  const deliver = async (cells: readonly string[]) => {
    const file = await csvOf(['who,k,id', ...cells.map((cell, k) => `mexico,${k},${cell}`)].join('\n'));
    return importRecords(store, DOMAIN, file, () => undefined, { mapping: mappingOf('phone', {}, { key: 'k' }) });
  };
  await deliver(['']);
  expect(await deliver(['+5215520000001', '+5215520000001'])).toMatchObject({ rows: 1n, duplicates: 1n });
});

test('a check proposes the column that names the subject as identifier too, and asks about hashes', async () => {
  const lines: string[] = [];
  const file = await csvOf(`Email,Phone SHA256,Product\n${JANE},${sha256(NUMBER)},COFFEE\n`);
  await checkRecords(store, DOMAIN, file, (line) => void lines.push(line));
  expect(lines.join('\n')).toMatch(
    /subject: Email[^]*person\.email, column: Email }[^]*person\.phone, column: "Phone SHA256", hashed: uid2 }[^]*has hashes/,
  );
});

test.each([
  ['email', true],
  ['person.email', false],
])('a check says whether only its mapping stores the column %s: %s', async (column, needsMapping) => {
  const lines: string[] = [];
  const file = await csvOf(`subject,${column},purchase.commodity\nplain/${column},${JANE},COFFEE\n`);
  await checkRecords(store, DOMAIN, file, (line) => void lines.push(line));
  expect(lines.join('\n').includes(`This mapping stores column ${column} as the identifier`)).toBe(needsMapping);
  const { notes } = await importRecords(store, DOMAIN, file, () => undefined);
  expect(notes.includes(`columns that are not read: ${column}`)).toBe(needsMapping);
});
