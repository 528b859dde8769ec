/** A file with more columns than anybody brings is refused by its count, before its columns are examined. */
import { expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import type { FileFormat } from '@scs/ingest';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { storeForFiles } from '@scs/vault/internal/testing/files-for-test.ts';
import { workbook } from './workbook.ts';

const { put, load, held } = await storeForFiles();

const namesOf = (count: number): string[] =>
  ['who', 'what'].concat(Array.from({ length: count - 2 }, (_, i) => `c${i.toString(36)}`));
const csv = (names: readonly string[]): string => `${names.join()}\nann,tea${',1'.repeat(names.length - 2)}\n`;
const jsonLines = (names: readonly string[]): string =>
  `${JSON.stringify({ ...Object.fromEntries(names.map((name) => [name, 1])), who: 'ann', what: 'tea' })}\n`;

const varint = (value: number): number[] => (value < 128 ? [value] : [(value % 128) + 128, ...varint(value >> 7)]);
/** A file without rows, in Thrift's compact form. DuckDB takes minutes to write so many columns. */
const parquet = (names: readonly string[]): Buffer => {
  const root = [0x48, 1, ...Buffer.from('r'), 0x15, ...varint(2 * names.length), 0];
  const columns = names.flatMap((name) => [0x15, 2, 0x25, 2, 0x18, name.length, ...Buffer.from(name), 0]);
  const schema = [0x19, 0xfc, ...varint(names.length + 1)].concat(root, columns);
  const footer = Buffer.from([0x15, 2].concat(schema, [0x16, 0, 0x19, 0x0c, 0]));
  const length = Buffer.from(Uint32Array.of(footer.length).buffer);
  return Buffer.concat([Buffer.from('PAR1'), footer, length, Buffer.from('PAR1')]);
};

const WRITERS: Readonly<Record<FileFormat, (names: readonly string[]) => string | Buffer>> = {
  csv,
  jsonl: jsonLines,
  xlsx: (names) => workbook({ one: csv(names) }),
  parquet,
};
const FORMATS = ['csv', 'jsonl', 'xlsx', 'parquet'] as const;
const WIDE = FORMATS.flatMap((format) => [16_385, 100_000].map((count) => ({ format, count })));
const TOO_WIDE = /more than 16384 columns/;

test.each(WIDE)("a Vault's import refuses $count columns as $format", async ({ format, count }) => {
  const refusal = { code: 'FileTooLarge', message: expect.stringMatching(TOO_WIDE) };
  await expect(load(WRITERS[format](namesOf(count)), {}, format)).rejects.toMatchObject(refusal);
  expect(await held()).toEqual([]);
});

test.each(FORMATS)('a trial refuses 100,000 columns as %s', async (format) => {
  const path = await put(`wide.${format}`, WRITERS[format](namesOf(100_000)));
  const { code, err } = await symphony(['try', '--data', path, 'SELECT count(*) FROM wide']);
  expect([code, err]).toEqual([1, expect.stringMatching(TOO_WIDE)]);
});

if (LONG_RUN)
  test("a Vault reads a spreadsheet's full width", async () => {
    await load(WRITERS.xlsx(namesOf(16_384)), {}, 'xlsx');
    expect(await held()).toEqual(['ann:tea']);
  });

test.each([
  ['columns', 'integer', 'a table has at most 500 columns and 8 identifiers, and this one has 100000'],
  ['fields', '{ from: age }', 'a table has at most 500 fields, and this one has 100000'],
])('a trial refuses a table file with 100,000 %s', async (section, definition, said) => {
  const entries = namesOf(100_000).map((name) => `  ${name}: ${definition}\n`);
  const path = await put('wide.yaml', `table: wide\n${section}:\n${entries.join('')}`);
  const { code, err } = await symphony(['try', '--catalogue', path, 'SELECT count(*) FROM wide']);
  expect([code, err.match(/✖.*/g)]).toEqual([1, [expect.stringContaining(said)]]);
});
