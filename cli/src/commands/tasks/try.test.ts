import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, afterEach, assert, beforeAll, describe, expect, test, vi } from 'vitest';
import { parse } from 'yaml';
import type { Estimate } from '@scs/client';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { productionPolicy } from '@scs/trial';
import { privacyOf } from '../../genesis/build.ts';
import { GenesisConfig } from '../../genesis/config.ts';
import { symphony } from '../../testing/cli.ts';

const root = join(import.meta.dirname, '../../../..');
const folder = mkdtempSync(join(tmpdir(), 'scs-try-test-'));
const scratch = join(folder, 'scratch');
beforeAll(() => {
  mkdirSync(scratch);
  vi.stubEnv('TMPDIR', scratch);
});
afterEach(() => assert.deepEqual(readdirSync(scratch), [], 'a trial left files behind'));
afterAll(() => {
  vi.unstubAllEnvs();
  rmSync(folder, { recursive: true });
});

const file = (name: string, text: string): string => {
  mkdirSync(dirname(join(folder, name)), { recursive: true });
  writeFileSync(join(folder, name), text);
  return join(folder, name);
};
const csv = (name: string, header: string, count: number, row: (i: number) => readonly unknown[]): string =>
  file(name, [header, ...Array.from({ length: count }, (_, i) => row(i).join())].join('\n'));
const patients = (name: string, count = 1000, first = 0): string =>
  csv(name, 'id,email,sex,age', count, (i) => [i, `p${first + i}@example.org`, i % 4 ? 'F' : 'M', 20 + (i % 60)]);
const data = (...paths: string[]): string[] => paths.flatMap((path) => ['--data', path]);
const north = patients('north.csv');
const south = patients('south.csv', 1000, 400);
const TABLE = `table: study.patient
rows: one-per-subject
columns: { sex: [F, M], age: { type: integer, range: [0, 50] }, code: text, seen: date, died: boolean }`;
const table = file('patient.yaml', TABLE);

const answerOf = async (...args: string[]) => {
  const { code, out, err } = await symphony(['try', '--budget', '90%', '-o', 'json', ...args]);
  expect(code, err).toBe(0);
  const json = JSON.parse(out) as {
    trial: object;
    allNotes: object[];
    statements: { rows: Record<string, Estimate>[] }[];
  };
  return { ...json, err, rows: json.statements[0]!.rows };
};

test('the policy is that of the example for production', () => {
  const { policy } = GenesisConfig.parse(parse(readFileSync(join(root, 'examples/production/genesis.yaml'), 'utf8')));
  expect(productionPolicy()).toMatchObject({ fees: policy.fees });
  expect(productionPolicy().privacy).toEqual(privacyOf(policy.privacy));
});

describe('files', () => {
  if (LONG_RUN)
    test("the README's trial answers within a tenth of the truth on the default budget, at the cost that it states", async () => {
      const readme = readFileSync(join(root, 'README.md'), 'utf8');
      const [, options = '', sql = ''] = /symphony try ([^"]+)"([^"]+)"/.exec(readme) ?? [];
      const paths = options.match(/examples\S+/g)?.map((path) => join(root, path)) ?? [];
      const [, policy = ''] = /--policy (\w+)/.exec(options) ?? [];
      const command = ['try', '--policy', policy, ...data(...paths), sql];
      // The cost follows a noised count of people, so its digits vary.
      const [stated = [], printed = []] = [readme, (await symphony(command)).out].map(
        (text) => /^(Trial, .* )([\d.]+)(% .*)$/m.exec(text)?.slice(1) ?? [],
      );
      expect(printed.toSpliced(1, 1)).toEqual(stated.toSpliced(1, 1));
      expect(Math.abs(Math.log2(Number(printed[1]) / Number(stated[1])))).toBeLessThan(1);
      const { out } = await symphony([...command, '--runs', '20', '-o', 'csv']);
      const [head = [], ...rows] = out.split('\n').map((line) => line.split(','));
      expect(rows).toHaveLength(2);
      const field = (row: string[], name: string): number => Number(row[head.indexOf(name)]);
      for (const row of rows) expect(field(row, 'avg_typical_error')).toBeLessThan(field(row, 'avg_truth') / 10);
    });

  if (LONG_RUN)
    test("the README's overlap has the truth, the columns and about the error that it shows", async () => {
      const readme = readFileSync(join(root, 'README.md'), 'utf8');
      const [, options = '', sql = '', shown = ''] =
        /symphony try ([^"]+--identifier[^"]+)"([^"]+)"\n```\s+```\n([^`]+)```/.exec(readme) ?? [];
      const words = options.split(/[\s\\]+/).filter(Boolean);
      const command = ['try', ...words.map((word) => (word.startsWith('examples') ? join(root, word) : word)), sql];
      const tableOf = (text: string) => text.split('\n', 2).map((line) => line.trim().split(/ {2,}/));
      const [head, [, error = '', truth] = []] = tableOf(shown);
      const [printedHead, printed = []] = tableOf((await symphony(command)).out);
      expect([printedHead, printed.at(-1)]).toEqual([head, truth]);
      // The noise may move an end of the interval, so that it is printed as a range.
      const widthOf = (text: string): number => {
        const [first = NaN, second] = text.replaceAll(',', '').match(/\d+/g)?.map(Number) ?? [];
        return second === undefined ? 2 * first : second - first;
      };
      expect(Math.abs(Math.log2(widthOf(printed[1] ?? '') / widthOf(error)))).toBeLessThan(1);
    });

  test.each([
    [['--explain'], 0, /^Read .*$/],
    [['--explain', '--expect', 'people=5'], 0, /--expect changes nothing/],
    [['--expect', 'people=5'], 2, /--expect goes with --explain/],
    [['--explain', '--runs', '5'], 2, /neither --runs/],
  ])('%j quotes a count, or says why not', async (flags, code, problem) => {
    const run = await symphony(['try', ...data(north), ...flags, 'SELECT count(*) FROM patient']);
    expect(run).toMatchObject({ code, err: expect.stringMatching(problem) });
    expect(run.out.includes('expected error in each cell')).toBe(code === 0);
  });

  test('a plain answer has two lines beside its table, and none about another column or NULL', async () => {
    const { out, err } = await symphony([
      'try',
      ...data(north, south),
      '--budget',
      '90%',
      'SELECT sex, avg(age) FROM patient GROUP BY 1',
    ]);
    expect(err).toBe(
      'Read 2,000 rows, and people by id (a guess; see --subject): 1,000 in north/main, 1,000 in south/main.',
    );
    expect(out).toMatch(
      /^sex .*\nF .*\nM .*\n\nTrial, not private\. Real use would take [\d.]+% of this quarter's budget, under the production policy\..* See --notes\.$/,
    );
  });

  test('each number has its truth and coverage, and the input stays as it was', async () => {
    const before = readFileSync(north);
    const sql = 'SELECT sex, count(*) FROM anything GROUP BY 1 ORDER BY 2';
    const { rows, trial, allNotes } = await answerOf(...data(north, south), '--runs', '60', sql);
    expect(rows).toMatchObject([
      { sex: 'M', count: { truth: 500 } },
      { sex: 'F', count: { truth: 1500 } },
    ]);
    expect(rows[0]!['count']!.coverage).toBeGreaterThan(0.7);
    expect(rows[0]!['count']!.typicalError).toBeGreaterThan(3);
    expect(trial).toMatchObject({ dummyData: false, runs: 60, vaults: 2 });
    for (const code of ['person-guessed', 'local-trial', 'trial-cost'])
      expect(allNotes).toContainEqual(expect.objectContaining({ code }));
    expect(readFileSync(north)).toEqual(before);
  });

  if (LONG_RUN)
    test('a Parquet file with typed columns has the truth of its CSV', async () => {
      const parquet = join(folder, 'typed.parquet');
      const instance = await DuckDBInstance.create();
      await (await instance.connect()).run(`COPY (FROM '${north}') TO '${parquet}'`);
      instance.closeSync();
      const { rows } = await answerOf(...data(parquet), "SELECT count(*), avg(age) FROM typed WHERE sex = 'M'");
      expect(rows).toMatchObject([{ count: { truth: 250 }, avg: { truth: expect.closeTo(47.6) } }]);
    });

  test('a statement above the limit is refused before any file is read', async () => {
    const { err } = await symphony(['try', ...data(join(folder, 'absent.csv')), `SELECT ${'1 + '.repeat(9000)}1`]);
    expect(err).toMatch(/The text has 36008 characters, and a Task takes 32768.*\(SqlTooLarge\)/);
  });

  test('files that the statement names are tables of their own, and join by an identifier', async () => {
    const sql = 'SELECT count(DISTINCT email) FROM north JOIN south USING (email)';
    expect((await answerOf(...data(north, south), '--identifier', 'email', sql)).rows).toMatchObject([
      { count: { truth: 600 } },
    ]);
  });

  const cards = (heading: string): string =>
    [`${heading},points`, ...Array.from({ length: 300 }, (_, i) => `C${i},${i % 5}`)].join('\n');

  test('in files without a column for the person, the identifier names them', async () => {
    const files = data(file('earned.csv', cards('card')), file('spent.csv', cards('card')));
    const sql = 'SELECT count(DISTINCT card) FROM earned JOIN spent USING (card)';
    expect((await answerOf(...files, '--identifier', 'card', sql)).rows).toMatchObject([{ count: { truth: 300 } }]);
  });

  test('an identifier under another heading is refused with the mapping that adds it', async () => {
    file('issuer/orders.csv', cards('email'));
    file('issuer/holders.csv', cards('h_email'));
    const files = data(join(folder, 'issuer'), file('used.csv', cards('email')));
    const ask = (column: string): string[] => [
      ...files,
      '--identifier=email',
      `SELECT count(DISTINCT o.email) FROM used JOIN orders o USING (email) JOIN holders h ON h.${column} = o.email`,
    ];
    const { err } = await symphony(['try', ...ask('h_email')]);
    const mapping = /with --mapping '(.*)', and write email/.exec(err)?.[1] ?? expect.unreachable(err);
    expect((await answerOf('--mapping', mapping, ...ask('email'))).rows).toMatchObject([{ count: { truth: 300 } }]);
  });

  test('a folder is one Vault, whose tables join by the subject', async () => {
    patients('clinic/patient.csv');
    file(
      'clinic/visit.jsonl',
      Array.from({ length: 900 }, (_, i) => JSON.stringify({ id: i % 300, cost: i % 7 })).join('\n'),
    );
    const sql = "SELECT count(*) FROM patient JOIN visit USING (subject) WHERE sex = 'F'";
    expect((await answerOf(...data(join(folder, 'clinic')), sql)).rows).toMatchObject([{ count: { truth: 675 } }]);
  });

  if (LONG_RUN)
    test("the guide's patients are found among the pharmacy's customers", async () => {
      const samples = ['try/north.csv', 'try/south.csv', 'try/pharmacy/purchase.csv'];
      const sql = 'SELECT count(DISTINCT email) FROM patient JOIN purchase USING (email)';
      const paths = samples.map((sample) => join(root, 'examples', sample));
      const { rows } = await answerOf(...data(...paths), '--identifier', 'email', sql);
      expect(rows[0]?.['count']?.truth).toBe(2000);
    });

  test('a lookup is no name for the table of the files', async () => {
    const lookup = `names=${file('names.csv', 'sex,name\nF,women')}`;
    const sql = 'SELECT name, count(*) FROM anything JOIN names USING (sex) GROUP BY 1';
    expect((await answerOf(...data(north), '--lookup', lookup, sql)).rows).toMatchObject([
      { name: 'women', count: { truth: 750 } },
    ]);
  });

  test('a table file takes the place of inference, and a note says what it clamps', async () => {
    const { rows, err } = await answerOf(
      ...data(north),
      '--catalogue',
      table,
      '--mapping',
      'clampOutside: [age]',
      'SELECT count(*) FROM patient WHERE age = 50',
    );
    expect(rows).toMatchObject([{ count: { truth: 17 } }]);
    expect(err).toMatch(/column age: 473 values/);
  });

  test('a rare value is noted once, and rare cells do not make the top of a list uncertain', async () => {
    const towns = csv('towns.csv', 'id,town,age', 2000, (i) => [i, i < 3 ? 'Ys' : i % 4 ? 'Ulm' : 'Bonn', i % 90]);
    const sql = `SELECT town, count(*) FROM t GROUP BY 1 ORDER BY 2 DESC LIMIT 1;
      SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY age), corr(age, age / 90) FROM t`;
    const { out, err } = await symphony(['try', ...data(towns), '--notes', sql]);
    expect(err.match(/column town/gi)).toHaveLength(1);
    expect(out).not.toContain('top list is uncertain');
    expect(out).toMatch(/try --budget 50%/);
  });

  test('the mean of a ratio is not bounded by the least divisor', async () => {
    const loans = csv('loans.csv', 'id,loan,income', 3000, (i) => [i, 10_000 + i, i === 0 ? 0 : 50_000.5 + 9 * i]);
    const { rows } = await answerOf(...data(loans), 'SELECT avg(loan / income) FROM loans WHERE income > 0');
    expect(Math.abs(Number(rows[0]!['avg']!.value))).toBeLessThan(10);
  });

  test('the prompt goes on after a refusal', async () => {
    const typed = [
      '\\d',
      'SELECT age FROM north;',
      'SELECT count(*)',
      'FROM north;',
      'SELECT avg(age) FROM north;',
      '\\q',
      'SELECT;',
    ];
    const { code, out, err } = await symphony(['try', ...data(north), '--budget', '60%'], { typed });
    expect(code).toBe(0);
    expect(err.match(/\(Sql\w+\)/g)).toEqual(['(SqlShowsRows)']);
    expect(err.match(/^These .*/gm)).toEqual([
      "These 2 questions would take up to 120% of this quarter's budget. That is more than you would have.",
    ]);
    expect(out).toMatch(/subject +key[^]+truth\n.* 1,000\n\nTrial, not private/);
  });

  if (LONG_RUN)
    test("the console answers with the truth, and calls no table of two sites by one's name", async () => {
      const stop = new AbortController();
      const link = Promise.withResolvers<string>();
      const running = symphony(['try', ...data(north, south), '--console', '--no-open'], {
        signal: stop.signal,
        onOut: link.resolve,
      });
      const { origin, hash } = new URL(await link.promise);
      const headers = { origin, authorization: `Bearer ${hash.slice('#token='.length)}` };
      const call = async (name: string, input: object): Promise<unknown> =>
        (await fetch(`${origin}/api/${name}`, { method: 'POST', headers, body: JSON.stringify(input) })).json();
      const settings = { namespace: 'trial', usage: 'analytics', budget: '', within: '', quorum: '', fresh: false };
      const description = expect.stringContaining('north/main, south/main');
      const vaults = [{ vault: 'north/main' }, { vault: 'south/main' }];
      expect(await call('tables', {})).toMatchObject({ value: [{ name: 'records', description, vaults }] });
      const question = { ...settings, sql: 'SELECT count(*) FROM records' };
      const estimate = { suppressedBelow: 60, statements: [{ warnings: [] }] };
      for (const sql of [question.sql, 'SELECT count(*) FROM north'])
        expect(await call('quote', { ...question, sql })).toMatchObject({ value: { estimate } });
      await call('ask', { ...question, id: '1', maxFee: '100' });
      await expect
        .poll(() => call('asking', { id: '1' }), { timeout: 20_000 })
        .toMatchObject({ value: { outcome: { value: { tables: [{ rows: [{ values: [{ truth: 2000 }] }] }] } } } });
      stop.abort();
      await running;
    });

  test.each([
    ['no subject', () => data(csv('a.csv', 'sex,age', 99, (i) => ['F', i % 9])), /--subject/],
    ['an empty file', () => data(file('c.csv', '')), /c\.csv is empty/],
    ['no rows', () => data(file('d.csv', 'id,age\n')), /d\.csv.* no rows/],
    ['no file', () => data(join(folder, 'none.csv')), /There is no .*none\.csv/],
    ['few people', () => data(patients('e.csv', 40)), /40 people.*fewer than 60.*give files with more/],
    [
      'a bad cell',
      () => [...data(file('f.csv', 'id,age\n1,5\n2,old\n')), '--catalogue', table],
      /f\.csv: column age, row 2/,
    ],
    ['a second row', () => [...data(file('g.csv', 'id,age\n1,5\n1,6\n')), '--catalogue', table], /row 2.*KeyNotUnique/],
  ])('%s: the message says what is wrong', async (_, args, message) => {
    const { code, err } = await symphony(['try', ...args(), 'SELECT count(*) FROM patient']);
    expect(err).toMatch(message);
    expect(code).toBe(1);
  });

  if (LONG_RUN)
    test('a process that is killed leaves no folder', async () => {
      const program = `import { privateFolder } from ${JSON.stringify(join(root, 'packages/trial/src/files/private-folder.ts'))};
      console.log(privateFolder().path); setInterval(() => {}, 1000);`;
      const child = spawn(process.execPath, ['--input-type=module', '-e', program]);
      const path = String(await once(child.stdout, 'data')).trim();
      expect(existsSync(path)).toBe(true);
      child.kill('SIGKILL');
      await expect.poll(() => existsSync(path), { timeout: 20_000 }).toBe(false);
    });
});

describe('dummy data', () => {
  const RARE = `SELECT count(*) FROM patient WHERE code LIKE 'E11%' AND age = 17 AND NOT died
    AND (sex = 'F' OR age > 99) AND seen BETWEEN '1999-03-01' AND '1999-03-07'`;

  test('meets rare conditions often, and is marked in JSON', async () => {
    const { rows, trial } = await answerOf('--catalogue', table, RARE);
    expect(rows[0]!['count']!.truth).toBeGreaterThan(5000);
    expect(rows[0]!['count']!.truth).toBeLessThan(15_000);
    expect(trial).toMatchObject({ dummyData: true });
  });

  test.each([
    ['text', /^This is dummy data/],
    ['csv', /,dummy_data\n.*,true$/],
  ])('is marked in %s', async (format, mark) =>
    expect((await symphony(['try', '--catalogue', table, '-o', format, RARE])).out).toMatch(mark),
  );
});
