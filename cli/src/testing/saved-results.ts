/**
 * The tests that each release's saved results must pass. A release's folder holds its results, a
 * genesis, keys that are for tests only, and two kinds of output:
 *
 *   released/  The JSON, CSV, model files and checks that the release printed. They never change.
 *   current/   Tables, interval ends and notes, which a release may correct (`vitest --update`).
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test, vi } from 'vitest';
import { connect, type Client, type PlainAnswer, type ProofCheck } from '@scs/client';
import { testApiServer } from '@scs/client/testing/api-server.ts';
import { loadPostgres } from '@scs/client/postgres';
import { symphony } from './cli.ts';

export interface SavedResults {
  /** The results' names, without `.saved`. */
  readonly names: readonly string[];
  readonly at: (file: string) => string;
  readonly released: (file: string) => string;
  /** Runs a command that must succeed, and returns its standard output. */
  readonly scs: (...args: string[]) => Promise<string>;
  readonly printed: (name: string, format: string) => Promise<string>;
  readonly openInLibrary: (name: string) => ReturnType<Client['open']>;
}

/** Registers the hooks of the calling file. Results are printed at the time `now`. */
export const savedResults = (folder: string, now: Date): SavedResults => {
  const at = (file: string): string => join(import.meta.dirname, folder, file);
  const environment = { SCS_GENESIS: at('genesis.bin'), SCS_KEYS: at('keys') };
  const ending = new AsyncDisposableStack();
  let kubeconfig: string;
  let library: Client;

  beforeAll(async () => {
    vi.useFakeTimers({ toFake: ['Date'], now });
    ending.defer(() => void vi.useRealTimers());
    const scratch = mkdtempSync(join(tmpdir(), `scs-${folder}-`));
    ending.defer(() => rmSync(scratch, { recursive: true }));
    const emptyCluster = ending.use(await testApiServer(() => undefined));
    kubeconfig = join(scratch, 'kubeconfig');
    writeFileSync(kubeconfig, emptyCluster.kubeconfig);
    library = await connect({ kubeconfig, genesis: at('genesis.bin'), keys: at('keys'), onWarning: () => undefined });
    // The first query starts PostgreSQL, which must not count against a test's time limit.
    (await loadPostgres()).query('SELECT 1');
  }, 120_000);
  afterAll(() => ending.disposeAsync());

  const scs = async (...args: string[]): Promise<string> => {
    const run = await symphony([...args, '--kubeconfig', kubeconfig], { environment, now });
    expect(run).toMatchObject({ code: 0 });
    return `${run.out}\n`;
  };
  return {
    names: readdirSync(at('.')).flatMap((file) => /^(.+)\.saved$/.exec(file)?.[1] ?? []),
    at,
    released: (file) => readFileSync(at(`released/${file}`), 'utf8'),
    scs,
    printed: (name, format) => scs('result', '-f', at(`${name}.saved`), '-o', format, '--notes'),
    openInLibrary: (name) => library.open({ file: at(`${name}.saved`) }),
  };
};

/** The released JSON as a pattern. Measures of error and notes must be there, but may differ. */
export const releasedFields = ({ released }: Pick<SavedResults, 'released'>, name: string): object =>
  JSON.parse(released(`${name}.json`), (key, value: unknown): unknown => {
    if (['low', 'high', 'standardError', 'p'].includes(key)) return expect.toBeOneOf([expect.any(Number), null]);
    if (['notes', 'allNotes', 'warnings', 'problems'].includes(key)) return expect.any(Array);
    return key === 'mostlyNoise' ? undefined : value;
  }) as object;

/** One list of rows for each statement. No field of these files has a line break. */
export const csvTables = (csv: string): Record<string, string | undefined>[][] =>
  csv
    .trimEnd()
    .split('\n\n')
    .map((table) => {
      const [header = [], ...rows] = table.split('\n').map((line) => line.split(/,(?=(?:[^"]*"[^"]*")*[^"]*$)/));
      return rows.map((row) => Object.fromEntries(header.map((column, i) => [column, row[i]])));
    });

/** The released CSV as a pattern. Measures of error must be there, but may differ. */
export const releasedColumns = ({ released }: SavedResults, name: string): object[][] =>
  csvTables(released(`${name}.csv`)).map((rows) =>
    rows.map((row) =>
      Object.fromEntries(
        Object.entries(row).map(([column, field]) => [
          column,
          /(^|_)(low|high)$|^(std_err|p)$/.test(column) ? expect.any(String) : field,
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

const stateOf = ({ round, name, skipped }: ProofCheck): string =>
  `${round ? `round ${round} ` : ''}${name}: ${skipped === undefined ? 'ok' : 'skipped'}`;

export const testGenesis = ({ at }: SavedResults, digest: string, protocolVersion: number): void => {
  test('the genesis keeps its digest and its protocol version', async () => {
    const { out } = await symphony(['group', 'genesis', 'show'], { environment: { SCS_GENESIS: at('genesis.bin') } });
    expect(out).toContain(digest);
    expect(out).toContain(`(protocol version ${protocolVersion})`);
  });
};

/** No check may fail. Those in `maySkip` need not pass either. */
export const testChecks = ({ at, released, scs }: SavedResults, maySkip: readonly string[] = []): void => {
  const releasedChecks = JSON.parse(released('checks.json')) as Record<string, string[]>;
  test.each(Object.entries(releasedChecks))('%s passes every check that it passed', async (name, expected) => {
    const verified = await scs('verify', '-f', at(`${name}.saved`), '-o', 'json');
    const { checks } = JSON.parse(verified) as { checks: ProofCheck[] };
    expect(checks.filter(({ problem }) => problem !== undefined)).toEqual([]);
    const states = checks.map((check) => (maySkip.includes(check.name) ? `${check.name}: ok` : stateOf(check)));
    expect(states).toEqual(expect.arrayContaining(expected));
  });
};

export const testSqlAnswers = (results: SavedResults, names: readonly string[]): void => {
  const { at, printed, openInLibrary } = results;
  describe.each(names)('%s', (name) => {
    let answer: PlainAnswer;
    beforeAll(async () => {
      answer = JSON.parse(await printed(name, 'json')) as PlainAnswer;
    });

    test('keeps its fields, columns, keys and estimates', async () => {
      expect(answer).toMatchObject(releasedFields(results, name));
      expect(csvTables(await printed(name, 'csv'))).toMatchObject(releasedColumns(results, name));
    });

    test('opens in the library', async () => {
      const opened = await openInLibrary(name);
      expect(JSON.parse(JSON.stringify(opened))).toMatchObject({ ...answer, rows: answer.statements[0]?.rows });
      expect(csvTables(opened.csv())).toMatchObject(releasedColumns(results, name));
    });

    test('correctable: has the current interval ends and notes', async () => {
      await expect(intervalsAndNotes(answer)).toMatchFileSnapshot(at(`current/${name}.intervals`));
    });
  });
};

/** These are the results of `spec.query`, of `spec.compute` and of audiences. */
export const testQueryAnswers = (results: SavedResults, names: readonly string[]): void => {
  const { released, printed, openInLibrary } = results;
  test.each(names)('%s keeps its JSON and CSV, byte for byte, and only adds the notes', async (name) => {
    const json = await printed(name, 'json');
    expect(json.replace(/,\n {2}"allNotes": \[\n.*?\n {2}\]/s, '')).toBe(released(`${name}.json`));
    expect(JSON.parse(json).allNotes).toContainEqual(expect.objectContaining({ code: 'noise-size', severity: 'info' }));
    expect(await printed(name, 'csv')).toBe(released(`${name}.csv`));
  });

  test.each(names)('%s opens in the library, with the released counts', async (name) => {
    const opened = await openInLibrary(name);
    const { cells } = JSON.parse(released(`${name}.json`)) as { cells: { count?: number }[] };
    expect(opened.statements.at(-1)?.rows).toMatchObject(
      cells.flatMap(({ count }) => (count === undefined ? [] : [{ count: { value: count } }])),
    );
    expect(opened.csv()).toBe(released(`${name}.csv`));
  });
};

export const testCurrentText = ({ names, at, printed }: SavedResults): void => {
  test.each(names)('correctable: %s has the current table', async (name) => {
    await expect(await printed(name, 'text')).toMatchFileSnapshot(at(`current/${name}.txt`));
  });
};

/** The `models` have a model file, and the `others` don't. */
export const testFits = (results: SavedResults, models: readonly string[], others: readonly string[]): void => {
  const { released, printed } = results;
  describe.each([...models, ...others])('%s', (name) => {
    test('keeps its fields and estimates', async () => {
      expect(JSON.parse(await printed(name, 'json'))).toMatchObject(releasedFields(results, name));
    });

    if (name !== 'fit-trees')
      test('keeps its columns in CSV', async () => {
        expect(csvTables(await printed(name, 'csv'))).toMatchObject(releasedColumns(results, name));
      });
  });

  test.each(models)('%s keeps its model file, byte for byte', async (name) => {
    expect(await printed(name, 'model')).toBe(released(`${name}.model`));
  });
};
