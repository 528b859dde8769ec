/**
 * Judges what `try` prints for the joins of generated companies, by DuckDB's answers alone. A long run asks every
 * spelling of each group of companies. SCS_SEED chooses other cases, and SCS_TEST_COMPANIES the number of groups.
 */
import { mkdtempDisposableSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, parse } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { expect, test } from 'vitest';
import { once } from '@scs/protocol/core';
import { LONG_RUN, soak } from '@scs/protocol/testing/long-run.ts';
import { put } from '../exports/tried.ts';
import { companiesOf } from './companies.ts';
import { JOIN_FORMS } from './join-statements.ts';
import { printedBy } from './printed.ts';
import { expectPromisesKept, SEED, seedNoise } from './promises.ts';
import { scored, type Scored } from './score.ts';

const GROUPS = Number(process.env['SCS_TEST_COMPANIES'] ?? soak({ short: 1, long: 6 }));

/** The first test asks for all. A group takes about 35 seconds of CPU time. */
const MS_OF_A_GROUP = 300_000;

const numbersIn = async (seed: number): Promise<(Scored & { readonly form: string })[]> => {
  using ending = new DisposableStack();
  const folder = ending.use(mkdtempDisposableSync(join(tmpdir(), 'scs-printed-'))).path;
  const instance = ending.adopt(await DuckDBInstance.create(), (one) => one.closeSync());
  const duckDb = ending.adopt(await instance.connect(), (one) => one.closeSync());
  const companies = companiesOf(seed);
  const files = Object.entries(companies.files).map(([path, text]) => put(join(folder, path), text));
  for (const file of files) await duckDb.run(`CREATE TABLE ${parse(file).name} AS FROM read_csv('${file}')`);

  const statements = Object.entries(JOIN_FORMS).flatMap(([form, spellings]) =>
    (LONG_RUN ? spellings : spellings.slice(0, 1))
      .flatMap((spelling) => spelling(companies) ?? [])
      .map((statement) => ({ form, ...statement })),
  );
  const vaults = [...new Set(files.map(dirname))];
  const texts = statements.map(({ sql }) => sql);
  const printed = await printedBy(vaults, texts, seed % 2 === 0 ? 'json' : 'csv', ['--identifier', 'email']);
  const numbers = [];
  for (const [i, statement] of statements.entries())
    for (const number of await scored(statement, printed[i]!, duckDb))
      numbers.push({ ...number, description: `seed ${seed}: ${number.description}`, form: statement.form });
  return numbers;
};

/** All forms are asked together, because reading the files costs more than a statement. */
const allNumbers = once(async () => {
  seedNoise(0);
  const numbers = [];
  for (let group = 0; group < GROUPS; group++) numbers.push(...(await numbersIn(1000 * SEED + group)));
  return numbers;
});

if (LONG_RUN)
  test.for(Object.keys(JOIN_FORMS))(
    'the printed numbers hold for %s across Vaults',
    { timeout: GROUPS * MS_OF_A_GROUP },
    async (name, { annotate }) =>
      expectPromisesKept(
        (await allNumbers()).filter(({ form }) => form === name),
        annotate,
      ),
  );
else
  test('the printed numbers hold for one spelling of each form across Vaults', async ({ annotate }) =>
    expectPromisesKept(await allNumbers(), annotate));

test('at most one interval in twenty is open', { timeout: GROUPS * MS_OF_A_GROUP }, async ({ annotate }) => {
  const numbers = await allNumbers();
  const open = numbers.filter(({ isOpen }) => isOpen).map(({ description }) => description);
  await annotate(`${open.length} of ${numbers.length} intervals are open`);
  expect(open.length, open.slice(0, 10).join('\n')).toBeLessThanOrEqual(0.05 * numbers.length);
});
