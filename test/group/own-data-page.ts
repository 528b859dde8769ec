/** Runs the `sh` blocks of docs/start/your-own-data.md, and holds the answer against the file. */
import { copyFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from 'vitest';
import { runBlock, shellBlocksOf } from './shell-blocks.ts';

const inRepository = (path: string): string => join(import.meta.dirname, '../..', path);
const RECORDS = inRepository('examples/try/north.csv');
export const PAGE = inRepository('docs/start/your-own-data.md');

const countOf = async (sex: string): Promise<number> => {
  const [headings = [], ...rows] = (await readFile(RECORDS, 'utf8')).split('\n').map((line) => line.split(','));
  return rows.filter((row) => row[headings.indexOf('sex')] === sex).length;
};

/** `folder` has the masters' `keys` and `roastery.kubeconfig`, as the demo's has. */
export const expectOwnDataPageWorks = async (folder: string, env: Readonly<Record<string, string>>): Promise<void> => {
  await copyFile(RECORDS, join(folder, 'north.csv'));
  const blocks = await shellBlocksOf(PAGE);
  expect(blocks).toHaveLength(7);
  const printed: string[] = [];
  for (const block of blocks) printed.push(await runBlock(block, { cwd: folder, env }));
  expect(printed.join('\n')).toMatch(/study\.patient makes public the listed values of: .*sex/);
  const answer = printed.at(-1) ?? '';
  // The question aims at an error of 5 %, so a quarter is ten standard deviations.
  for (const sex of ['F', 'M']) {
    const count = Number(new RegExp(`^${sex} +([\\d,]+)`, 'm').exec(answer)?.[1]?.replaceAll(',', ''));
    expect(Math.abs(count / (await countOf(sex)) - 1), answer).toBeLessThan(0.25);
  }
};
