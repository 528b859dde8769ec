/** examples/shop, by the commands of its README. It changes the catalogue, so it runs alone. */
import { copyFile, readFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { repository } from '../../../tools/demo/folders.ts';
import { sqlAnswersOf } from '../../../tools/demo/report.ts';
import { followToEnd } from '../../../tools/demo/scenario.ts';
import { compareOnTables } from '../../../tools/demo/truth.ts';
import { runBlock, shellBlocksOf, type Shell } from '../../group/shell-blocks.ts';
import { withoutFaint } from '../examples/sql.ts';
import { aReadersShell, closeVaults } from '../installation/reader.ts';
import { scenario } from '../installation/scenario.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';

const inExamples = (file: string): string => join(repository, 'examples', file);
const FILES = ['shop/generate.ts', 'shop/tables.yaml', 'shop/report.sql'].map(inExamples);
const STEPS = ['vote', 'import', 'erase', 'ask'] as const;
const TABLES = ['customer', 'orders', 'line', 'product', 'supplier'];

export const shop = scenario('a shop with linked tables', () => {
  let shell: Shell;
  let blocks: readonly string[];
  const run = (step: (typeof STEPS)[number]): Promise<string> => runBlock(blocks[STEPS.indexOf(step)]!, shell);
  const fileOf = (table: string): string => join(shell.cwd, `shop/shop.${table}.csv`);
  const rowsOf = async (table: string): Promise<string[][]> =>
    (await readFile(fileOf(table), 'utf8'))
      .trim()
      .split('\n')
      .slice(1)
      .map((line) => line.split(','));

  beforeAll(async () => {
    blocks = await shellBlocksOf(inExamples('shop/README.md'));
    shell = await aReadersShell();
    for (const file of FILES) await copyFile(file, join(shell.cwd, basename(file)));
  });
  afterAll(async () => {
    await rm(shell.cwd, { recursive: true });
    await closeVaults('webshop', ['alder']);
  });

  test('G5, C5: the masters vote for the tables, and the lines come before their orders', async () => {
    expect(blocks).toHaveLength(STEPS.length);
    expect(await run('vote')).toContain('shop.line finds its person in shop.orders by order_id');
    await run('import');
  });

  test('C4: an erasure reaches the lines', async () => {
    expect(await run('erase')).toContain('shop.line.quantity');
    const erased = new Set((await rowsOf('orders')).flatMap(([order, customer]) => (customer === 'c1' ? [order] : [])));
    const left = (await rowsOf('line')).filter(([order]) => !erased.has(order));
    const imports = await runBlock('kubectl symphony vault imports webshop -n alder -o json', shell);
    expect(imports).toMatch(new RegExp(`"records": ?"${left.length}"`));
  });

  test("the report over five tables is near DuckDB's, and settles", async () => {
    await run('ask');
    const tables = TABLES.map((table) => `CREATE TABLE shop.${table} AS FROM '${fileOf(table)}'`);
    const creation = ['CREATE SCHEMA shop', ...tables, "DELETE FROM shop.customer WHERE customer_id = 'c1'"].join(';');
    const [shown = []] = await compareOnTables(creation, await sqlAnswersOf(system, 'revenue'));
    const numbers = withoutFaint(shown);
    expect(numbers.map(({ cell }) => cell)).toEqual(['Brazil', 'India', 'Kenya']);
    // Three half widths are six standard deviations.
    for (const { value, low, high, truth = 0 } of numbers) {
      expect(Math.abs(value - truth)).toBeLessThan(1.5 * (Number(high) - Number(low)));
      expect(value - Number(low)).toBeLessThan(truth / 4);
    }
    expect((await followToEnd(system, 'revenue', PATIENCE_MS)).status?.state).toBe('completed');
  });
});
