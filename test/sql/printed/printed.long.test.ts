/**
 * Judges what `try` prints for generated tables and statements, by DuckDB's answers alone.
 * SCS_SEED chooses other cases, and SCS_TEST_STATEMENTS the number of statements of each form.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DuckDBInstance } from '@duckdb/node-api';
import { afterAll, test } from 'vitest';
import { put } from '../exports/tried.ts';
import { printedBy } from './printed.ts';
import { expectPromisesKept, SEED, seedNoise } from './promises.ts';
import { scored, type Scored } from './score.ts';
import { FORMS } from './statements.ts';
import { chanceOf, salesOf } from './tables.ts';

const STATEMENTS_OF_A_TABLE = 4;
const TABLES = Math.ceil(Number(process.env['SCS_TEST_STATEMENTS'] ?? 16) / STATEMENTS_OF_A_TABLE);

const folder = mkdtempSync(join(tmpdir(), 'scs-printed-'));
const instance = await DuckDBInstance.create();
const duckDb = await instance.connect();
afterAll(() => {
  duckDb.closeSync();
  instance.closeSync();
  rmSync(folder, { recursive: true });
});

const tables = Array.from({ length: TABLES }, (_, i) => {
  const seed = 1000 * SEED + i;
  const sales = salesOf(seed);
  const files = sales.sites.map((text, site) => put(join(folder, `${seed}`, `site${site}`, 'sales.csv'), text));
  return { seed, sales, files, format: i % 2 === 0 ? ('json' as const) : ('csv' as const) };
});

const numbersOf = async (name: string): Promise<Scored[]> => {
  const form = Object.keys(FORMS).indexOf(name);
  seedNoise(form);
  const numbers: Scored[] = [];
  for (const { seed, sales, files, format } of tables) {
    const chance = chanceOf(100 * seed + form);
    const statements = Array.from({ length: STATEMENTS_OF_A_TABLE }, () => FORMS[name]!(chance, sales));
    const texts = statements.map(({ sql }) => sql);
    const printed = await printedBy(files, texts, format);
    await duckDb.run(`CREATE OR REPLACE TABLE sales AS FROM read_csv(['${files.join("', '")}'])`);
    for (const [i, statement] of statements.entries()) numbers.push(...(await scored(statement, printed[i]!, duckDb)));
  }
  return numbers;
};

test.for(Object.keys(FORMS))('the printed numbers hold for %s', async (name, { annotate }) =>
  expectPromisesKept(await numbersOf(name), annotate),
);
