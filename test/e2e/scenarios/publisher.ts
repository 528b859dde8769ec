/** examples/publisher, by the commands of its README. It changes the catalogue, so it runs alone. */
import { copyFile, rm } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { repository } from '../../../tools/demo/folders.ts';
import { releasedBy } from '../../../tools/demo/joining.ts';
import { asRoastery } from '../../../tools/demo/report.ts';
import { followToEnd } from '../../../tools/demo/scenario.ts';
import { readAnswer, signedNameOf } from '../../../tools/demo/signer.ts';
import { compareOnTables, type SqlAnswer } from '../../../tools/demo/truth.ts';
import { runBlock, shellBlocksOf, type Shell } from '../../group/shell-blocks.ts';
import { withoutFaint } from '../examples/sql.ts';
import { aReadersShell, closeVaults } from '../installation/reader.ts';
import { scenario } from '../installation/scenario.ts';
import { PATIENCE_MS, system } from '../installation/system.ts';

const inExamples = (file: string): string => join(repository, 'examples', file);
const FILES = [
  'publisher/generate.ts',
  'publisher/email.yaml',
  'publisher/tables.yaml',
  'publisher/vaults.yaml',
  'publisher/task.yaml',
];
const TASK = 'buyers-by-plan';

export const publisher = scenario('J1, J2: three tables of two companies', () => {
  let shell: Shell;
  beforeAll(async () => {
    shell = await aReadersShell();
    for (const file of FILES) await copyFile(inExamples(file), join(shell.cwd, basename(file)));
  });
  afterAll(async () => {
    await rm(shell.cwd, { recursive: true });
    await closeVaults('campaign', ['birch', 'cedar']);
  });

  test("one applied Task of SQL alone is near DuckDB's answer, settles and verifies", async () => {
    let printed = '';
    for (const block of await shellBlocksOf(inExamples('publisher/README.md'))) printed = await runBlock(block, shell);
    expect(printed).toMatch(/^free,\d+[^]*^paid,\d+/m);

    const answer = await readAnswer(system.kubectl, TASK, 'result.json');
    const { statements } = JSON.parse(answer) as { statements: SqlAnswer[] };
    const tables = ['publisher.viewer', 'publisher.ad', 'brand.sale'].map(
      (table) => `CREATE TABLE ${table} AS FROM '${join(shell.cwd, table.split('.')[0]!, `${table}.csv`)}'`,
    );
    const creation = ['CREATE SCHEMA publisher', 'CREATE SCHEMA brand', ...tables].join(';');
    const [shown = []] = await compareOnTables(creation, statements);
    const numbers = withoutFaint(shown);
    expect(numbers.map(({ cell }) => cell)).toEqual(['free', 'paid']);
    // Three half widths are six standard deviations.
    for (const { value, low, high, truth = 0 } of numbers) {
      expect(Math.abs(value - truth)).toBeLessThan(1.5 * (Number(high) - Number(low)));
      expect(value - Number(low)).toBeLessThan(truth / 4);
    }

    const signed = await signedNameOf(system.kubectl, TASK);
    const task = await followToEnd(system, signed, PATIENCE_MS);
    expect([task.status?.state, releasedBy(task)]).toEqual(['completed', ['birch/campaign', 'cedar/campaign']]);
    const verified = await asRoastery(system, 'verify', `task/${signed}`, '--chain-url', `${system.chainUrl}/v1`);
    expect(verified).toMatch(/^ok +sql +recomputation/m);
  });
});
