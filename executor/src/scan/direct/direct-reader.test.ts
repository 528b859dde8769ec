/** The direct reader gives each person the numbers that DuckDB gives (rules A2, X3). */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import * as fc from 'fast-check';
import { afterAll, expect, test, vi } from 'vitest';
import { TABLE_COLUMN } from '@scs/protocol/sql';
import { LONG_RUN, soak } from '@scs/protocol/testing/long-run.ts';
import { segmentFormat, subjectsParquet } from '@scs/proto';
import { batchBytes, newMemory } from '../../kernel/batch.ts';
import type { Decoding } from '../../kernel/columns.ts';
import { Program } from '../../kernel/program.ts';
import { StartedDatabase } from '../../locked-database.ts';
import { evaluate } from '../../run-plan.ts';
import { aComputePlan, aFeature } from '../../testing/compute-plans.ts';
import { temporaryFolder } from '../../testing/parquet.ts';
import { columnsOf, footersOf, segmentPaths, sizesOf, type Input } from '../files.ts';
import { bufferBytes, buffersIn } from '../parquet/buffers.ts';
import { MalformedParquet } from '../parquet/cursor.ts';
import { readFooter } from '../parquet/footer.ts';
import { PageReader } from '../parquet/pages.ts';
import { Run } from '../run.ts';
import { bufferSizesOf } from './direct-reader.ts';
import { canReadDirectly } from './sources.ts';

const folder = temporaryFolder();
const instance = await DuckDBInstance.create(':memory:', { threads: '1' });
const writer = await instance.connect();
afterAll(() => {
  writer.closeSync();
  instance.closeSync();
  folder[Symbol.dispose]();
});

let files = 0;
const written = async (select: string, format = segmentFormat()): Promise<string> => {
  const path = join(folder.path, `${files++}.parquet`);
  await writer.run(`COPY (${select}) TO '${path}' (${format})`);
  return path;
};
const listOf = (subjects: readonly number[]): string => {
  const path = join(folder.path, `${files++}.parquet`);
  writeFileSync(path, subjectsParquet(Uint32Array.from(subjects)));
  return path;
};

const LIMITS = { memoryBytes: 2 ** 30, threads: 1, timeoutMs: Infinity };
const locked = async (input: Input) =>
  (await StartedDatabase.start()).lock([...segmentPaths(input), input.eligible], LIMITS);
const PLAN = aComputePlan({
  program: { kind: 'features', features: [aFeature('days', 9, { column: 'day' })] },
  output: { kind: 'features', name: 'kept', names: ['days'], expiresSeconds: 1 },
});

type Column = Decoding & { readonly from: string };
const digestOf = (from: string): Column => ({ from, kind: 'key', steps: [], view: { kind: 'digest' } });
const COLUMNS: readonly Column[] = [
  { from: 'wide', kind: 'integer' },
  { from: 'narrow', kind: 'integer' },
  { from: 'day', kind: 'day' },
  { from: 'uuid', kind: 'identifier', word: 0 },
  { from: 'uuid', kind: 'identifier', word: 1 },
  { from: 'text', kind: 'listed', texts: ['é1'] },
  { from: 'text', kind: 'listed', texts: ['', ...Array.from({ length: 300 }, (_, i) => `${'é'.repeat(i % 9)}${i}`)] },
  { from: 'text', kind: 'text', steps: [], view: { kind: 'isPresent' } },
];

/** Each person's records as sorted texts. The direct reader's batches hold `room` records. */
const expectSameRecords = async (input: Input, wanted: readonly Column[], room = Infinity): Promise<string[]> => {
  using database = await locked(input);
  const footers = footersOf(input);
  const sizes = sizesOf(footers);
  const columns = await columnsOf(database, input.snapshot, footers.segments[0]!);
  expect(columns).toEqual(await database.columns(input.snapshot));
  const execution = { ...LIMITS, database, plan: PLAN, files: input, footers, columns, sizes };
  const program = new Program(columns.has(TABLE_COLUMN) ? ['t2', 't0'] : ['t0']);
  for (const table of program.tables.keys()) for (const column of wanted) program.placeOf({ ...column, table });
  expect(canReadDirectly(program, execution)).toBe(true);

  const read = async (isDirect: boolean): Promise<string[]> => {
    const records = Math.min(sizes.records, isDirect ? room : Infinity);
    const recordsPerPerson = Math.min(sizes.records, room);
    const capacity = { records, people: sizes.subjects, recordsPerPerson, isStreamed: false, isDirect };
    const memory = newMemory(batchBytes(program, capacity) + bufferBytes(bufferSizesOf(program, execution)));
    // Memory that another run has used may hold anything.
    new Uint8Array(memory.buffer).fill(0xa5);
    const run = await Run.prepare(execution, program, capacity, memory);
    const { batch } = run;
    const textOf = (table: number, record: number): string =>
      batch.columns
        .filter(({ column }) => column.table === table)
        .map(({ numbers, known, width }) =>
          known[record]
            ? `${known[record]}:${numbers.subarray((record * width) / 4, ((record + 1) * width) / 4).join()}`
            : 'NULL',
        )
        .join(' ');
    const people: string[] = [];
    let last = '';
    batch.run = (person) => {
      const tables = program.tables.map((_, table) =>
        Array.from(batch.recordsOf(person, table), (record) => textOf(table, record)),
      );
      last = tables.map((rows) => rows.toSorted().join('\n')).join('|');
    };
    await run.forEachPerson((_, isCapped) => people.push(isCapped ? 'capped' : last));
    return people;
  };
  const direct = await read(true);
  expect(direct).toEqual(await read(false));
  return direct;
};

const UNCOMPRESSED = 'FORMAT parquet, COMPRESSION uncompressed, WRITE_BLOOM_FILTER false';
const shapes = fc.record({
  rows: fc.oneof(fc.constantFrom(0, 1, 2, 256, 257, 2_048, 2_049, 2_050), fc.nat(5_000)),
  distinct: fc.constantFrom(1, 2, 9, 256, 300, 1e9),
  run: fc.constantFrom(1, 1, 4, 5, 300),
  bits: fc.integer({ min: 1, max: 64 }),
  nullPercent: fc.constantFrom(0, 0, 1, 50, 99, 100),
  subject: fc.constantFrom('i', 'i // 40', 'nullif(hash(i) % 90, 5)', 'if(i % 2 = 0, 1, i % 50 + (i % 3 << 32))'),
  format: fc.constantFrom(
    segmentFormat(),
    segmentFormat('V1'),
    `${segmentFormat()}, ROW_GROUP_SIZE 2048`,
    `${UNCOMPRESSED}, DICTIONARY_SIZE_LIMIT 0`,
  ),
});
type Shape = typeof shapes extends fc.Arbitrary<infer T> ? T : never;
const USUAL: Shape = {
  rows: 300,
  distinct: 9,
  run: 1,
  bits: 64,
  nullPercent: 1,
  subject: 'i // 40',
  format: segmentFormat(),
};

const segmentOf = (
  { rows, distinct, run, bits, nullPercent, subject, format }: Shape,
  hasTables = false,
): Promise<string> =>
  written(
    `SELECT (${subject})::BIGINT AS subject, ${hasTables ? `'t' || hash(i // ${run}, 2) % 3 AS "${TABLE_COLUMN}",` : ''}
       ((h >> ${64 - bits})::HUGEINT - ${2n ** BigInt(bits - 1)})::BIGINT AS wide,
       ((h >> ${Math.max(32, 64 - bits)})::BIGINT - ${2 ** 31})::INTEGER AS narrow,
       DATE '1900-01-01' + (h % 99999)::INTEGER AS day, md5(n::VARCHAR)::UUID AS uuid,
       if(n = 0, '', repeat('é', n % 9) || n) AS text
     FROM (SELECT i, if(hash(i // ${run}, 1) % 100 < ${nullPercent}, NULL, i // ${run} % ${distinct}) AS n,
       if(n IS NULL, NULL, hash(n)) AS h FROM range(${rows}) t(i))`,
    format,
  );

test('X3: random ranges give the same records as in DuckDB', async () => {
  const ranges = fc.record({
    first: shapes,
    later: fc.array(fc.oneof(shapes, fc.integer({ min: 2, max: 9 })), { maxLength: 3 }),
    hasTables: fc.boolean(),
    key: fc.constantFrom('wide', 'text'),
    room: fc.constantFrom(Infinity, 700),
    revoked: fc.integer({ min: 2, max: 200 }),
  });
  await fc.assert(
    fc.property(ranges, async ({ first, later, hasTables, key, room, revoked }) => {
      const laterSegments = [];
      for (const one of later)
        laterSegments.push(
          typeof one === 'number'
            ? { path: await written(`FROM range(0, 200, ${one}) t(subject)`), removes: true }
            : { path: await segmentOf(one, hasTables) },
        );
      const eligible = listOf([...Array.from({ length: 2_100 }).keys()].filter((id) => id % revoked !== 0));
      const input = { snapshot: await segmentOf(first, hasTables), laterSegments, eligible };
      await expectSameRecords(input, [...COLUMNS, digestOf(key)], room);
    }),
    { numRuns: soak({ short: 6, long: 200 }), endOnFailure: true },
  );
}, 600_000);

test('X3: deltas of each width are read exactly', async () => {
  const names = Array.from({ length: 64 }, (_, shift) => `c${shift}`);
  const selected = names.map((name, shift) => `((hash(i) >> ${shift})::HUGEINT - ${2n ** 63n})::BIGINT AS ${name}`);
  const select = `SELECT 1::BIGINT AS subject, ${selected.join()} FROM range(300) t(i)`;
  const snapshot = await written(select, `${segmentFormat()}, DICTIONARY_SIZE_LIMIT 0`);
  await expectSameRecords(
    { snapshot, eligible: listOf([1]) },
    names.map((from) => ({ from, kind: 'integer' })),
  );
});

test('A2: a list in any order names whole subjects, and a tombstone hides only earlier records', async () => {
  const subjects = (list: string): string => `SELECT unnest([${list}])::BIGINT AS subject`;
  const input = {
    snapshot: await written(`${subjects(`-1, 0, 1, 2, NULL, ${2 ** 32 + 1}`)}, 7 AS narrow`),
    laterSegments: [
      { path: await written(subjects('2')), removes: true },
      { path: await written(`${subjects('0, 2')}, 8 AS narrow`) },
    ],
    eligible: await written(subjects('2, NULL, 1, -1, 2')),
  };
  expect(await expectSameRecords(input, [COLUMNS[1]!])).toEqual(['1:7,0', '1:7,0', '1:8,0', '', '']);
});

if (LONG_RUN)
  test.each(['V1', 'V2'] as const)(
    'B4: texts that fill several pages of %s are read',
    async (version) => {
      const select = `SELECT i AS subject, if(i % 7 = 0, NULL, repeat('x', 4000 * sign(i % 9)) || i) AS text FROM range(40000) t(i)`;
      const snapshot = await written(select, segmentFormat(version));
      await expectSameRecords({ snapshot, eligible: listOf([0, 9, 10, 39_997, 39_998, 39_999]) }, [digestOf('text')]);
    },
    60_000,
  );

test.each([
  ["a Vault's segment", segmentFormat(), false],
  ['a file with another codec', 'FORMAT parquet, COMPRESSION snappy', true],
])('a plan over dates asks DuckDB about %s only if it must', async (_, format, isAsked) => {
  const input = { snapshot: await segmentOf({ ...USUAL, format }), eligible: listOf([1, 2]) };
  using database = await locked(input);
  const queries = (['rows', 'scan', 'columns'] as const).map((method) => vi.spyOn(database, method));
  expect(await evaluate({ ...LIMITS, database, plan: PLAN, files: input })).toMatchObject({ ok: true });
  expect(queries.some(({ mock }) => mock.calls.length > 0)).toBe(isAsked);
});

test('a damaged file is refused, or gives each row a valid code and writes only into its buffers', async () => {
  const originals: Buffer[] = [];
  for (const distinct of [9, 1e9] as const)
    for (const format of [UNCOMPRESSED, `${UNCOMPRESSED}, PARQUET_VERSION V2`, segmentFormat()])
      originals.push(readFileSync(await segmentOf({ ...USUAL, rows: 60, bits: 9, nullPercent: 50, distinct, format })));
  const sizes = { rows: 60, subjects: 0, texts: 0 };
  const memory = newMemory(bufferBytes(sizes));
  const buffers = buffersIn(memory, sizes);
  const pages = new PageReader(buffers);
  const path = join(folder.path, 'damaged.parquet');
  const readAll = (): void => {
    for (const chunk of readFooter(path).rowGroups.flatMap(({ chunks }) => [...chunks.values()])) {
      let values = 0;
      let rows = 0;
      pages.read(chunk, {
        values: ({ count }) => void (values = count),
        codes: (codes) => void (rows += codes.filter((code) => code >= 0 && code <= values).length),
      });
      if (rows !== chunk.rows) expect.unreachable('a row has no valid code');
    }
  };
  const edits = fc.array(fc.tuple(fc.nat(), fc.oneof(fc.nat(255), fc.constantFrom(0, 127, 255))), {
    minLength: 1,
    maxLength: 4,
  });
  let refused = 0;
  await fc.assert(
    fc.property(fc.nat(originals.length - 1), edits, (original, changes) => {
      const bytes = Buffer.from(originals[original]!);
      for (const [at, byte] of changes) bytes[at % bytes.length] = byte;
      writeFileSync(path, bytes);
      try {
        readAll();
      } catch (error) {
        if (!(error instanceof MalformedParquet)) throw error;
        refused++;
      }
    }),
    { numRuns: soak({ short: 600, long: 20_000 }), plugins: [fc.unbiased()] },
  );
  expect(refused).toBeGreaterThan(100);
  // The arrays are laid out downward, and the reader of pages uses none from `entries` on.
  expect(new Uint8Array(memory.buffer, 0, buffers.pairs.byteOffset).some(Boolean)).toBe(false);
}, 600_000);
