/**
 * Commit 7f3db1ca wrote the saved results in testing/format-4, from generated people. Their keys
 * are for tests only.
 *
 *   released/  What that commit printed. These files never change.
 *   current/   Tables, interval ends and notes, which a release may correct (`vitest --update`).
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { connect, type Client, type PlainAnswer } from '@scs/client';
import { testApiServer, type TestApiServer } from '@scs/client/testing/api-server.ts';
import { NOW, symphony } from './testing/cli.ts';

const at = (name: string): string => join(import.meta.dirname, 'testing/format-4', name);
const released = (name: string): string => readFileSync(at(`released/${name}`), 'utf8');

const BOUNDS = 'sql-sums-bounds';
const results = readdirSync(at('.'))
  .filter((file) => file.endsWith('.saved'))
  .map((file) => file.replace('.saved', ''));
const ofSql = results.filter((name) => /^(sql|join)-/.test(name) && name !== BOUNDS);
const ofQueries = results.filter((name) => /^(query|compute)-/.test(name));

const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };
const folder = mkdtempSync(join(tmpdir(), 'scs-format-4-'));
const kubeconfig = join(folder, 'kubeconfig');
let emptyCluster: TestApiServer;
let library: Client;

beforeAll(async () => {
  vi.useFakeTimers({ toFake: ['Date'], now: NOW });
  emptyCluster = await testApiServer(() => undefined);
  writeFileSync(kubeconfig, emptyCluster.kubeconfig);
  library = await connect({ kubeconfig, genesis: at('genesis.bin'), keys: at('keys'), onWarning: () => undefined });
  // The first answer starts PostgreSQL.
  await library.open({ file: at('sql-shared-noise.saved') });
}, 120_000);
afterAll(async () => {
  vi.useRealTimers();
  await emptyCluster[Symbol.asyncDispose]();
  rmSync(folder, { recursive: true });
});

/** Runs a command that must succeed, and returns its standard output. */
const scs = async (...args: string[]): Promise<string> => {
  const run = await symphony([...args, '--kubeconfig', kubeconfig], { environment });
  expect(run).toMatchObject({ code: 0 });
  return `${run.out}\n`;
};
const printed = (name: string, format: string): Promise<string> =>
  scs('result', '-f', at(`${name}.saved`), '-o', format);

/** The released JSON as a pattern. Interval ends and notes must be there, but may differ. */
const releasedFields = (name: string): object =>
  JSON.parse(released(`${name}.json`), (key, value: unknown): unknown => {
    if (key === 'low' || key === 'high') return expect.toBeOneOf([expect.any(Number), null]);
    if (key === 'notes' || key === 'warnings') return expect.any(Array);
    return key === 'mostlyNoise' ? undefined : value;
  }) as object;

/** One list of rows for each statement. No field of these files has a line break. */
const csvTables = (csv: string): Record<string, string | undefined>[][] =>
  csv
    .trimEnd()
    .split('\n\n')
    .map((table) => {
      const [header = [], ...rows] = table.split('\n').map((line) => line.split(/,(?=(?:[^"]*"[^"]*")*[^"]*$)/));
      return rows.map((row) => Object.fromEntries(header.map((column, i) => [column, row[i]])));
    });

/** The released CSV as a pattern. Interval ends must be there, but may differ. */
const releasedColumns = (name: string): object[][] =>
  csvTables(released(`${name}.csv`)).map((rows) =>
    rows.map((row) =>
      Object.fromEntries(
        Object.entries(row).map(([column, field]) => [
          column,
          /_(low|high)$/.test(column) ? expect.any(String) : field,
        ]),
      ),
    ),
  );

const intervalsAndNotes = ({ warnings, statements }: PlainAnswer): string => {
  const lines = statements.flatMap(({ rows, scaledDown, clipped, notes }) => [
    ...rows.map((row) => JSON.stringify(row)),
    JSON.stringify({ scaledDown, clipped }),
    ...notes,
    '',
  ]);
  return [...warnings, ...lines].join('\n');
};

test('the genesis keeps its digest and its protocol version', async () => {
  const { out: shown } = await symphony(['genesis', 'show'], { environment });
  expect(shown).toContain('16b552c498086e3e0b53f9f5189c796da5a1adeb46ddcd95eb534609b0edc7c7');
  expect(shown).toContain('(protocol version 4)');
});

const releasedChecks = JSON.parse(released('checks.json')) as Record<string, string[]>;

test.each(Object.entries(releasedChecks))('%s passes every check that it passed', async (name, expected) => {
  const { checks } = JSON.parse(await scs('verify', '-f', at(`${name}.saved`), '-o', 'json')) as {
    checks: { name: string; problem?: string; skipped?: string }[];
  };
  expect(checks.filter(({ problem }) => problem !== undefined)).toEqual([]);
  const states = checks.map((check) => `${check.name}: ${check.skipped === undefined ? 'ok' : 'skipped'}`);
  expect(states).toEqual(expect.arrayContaining(expected));
});

describe.each(ofSql)('%s', (name) => {
  let answer: PlainAnswer;
  beforeAll(async () => {
    answer = JSON.parse(await printed(name, 'json')) as PlainAnswer;
  });

  test('keeps its fields, columns, keys and estimates', async () => {
    expect(answer).toMatchObject(releasedFields(name));
    expect(csvTables(await printed(name, 'csv'))).toMatchObject(releasedColumns(name));
  });

  test('opens in the library', async () => {
    const opened = await library.open({ file: at(`${name}.saved`) });
    expect(JSON.parse(JSON.stringify(opened))).toMatchObject({ ...answer, rows: answer.statements[0]?.rows });
    expect(csvTables(opened.csv())).toMatchObject(releasedColumns(name));
  });

  test('correctable: has the current interval ends and notes', async () => {
    await expect(intervalsAndNotes(answer)).toMatchFileSnapshot(at(`current/${name}.intervals`));
  });
});

test('a Task that only found bounds keeps its histograms', async () => {
  expect(JSON.parse(await printed(BOUNDS, 'json'))).toMatchObject(JSON.parse(released(`${BOUNDS}.json`)) as object);
});

test.each(ofQueries)('%s keeps its JSON and CSV, byte for byte', async (name) => {
  expect(await printed(name, 'json')).toBe(released(`${name}.json`));
  expect(await printed(name, 'csv')).toBe(released(`${name}.csv`));
});

test.each(ofQueries)('%s opens in the library, with the released counts', async (name) => {
  const opened = await library.open({ file: at(`${name}.saved`) });
  const { cells } = JSON.parse(released(`${name}.json`)) as { cells: { count?: number }[] };
  expect(opened.statements.at(-1)?.rows).toMatchObject(
    cells.flatMap(({ count }) => (count === undefined ? [] : [{ count: { value: count } }])),
  );
  expect(opened.csv()).toBe(released(`${name}.csv`));
});

test.each(results)('correctable: %s has the current table', async (name) => {
  await expect(await printed(name, 'text')).toMatchFileSnapshot(at(`current/${name}.txt`));
});
