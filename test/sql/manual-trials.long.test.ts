/** Each trial on the analyst's path prints what its page shows, but for the noise. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';

const at = (path: string): string => join(import.meta.dirname, '../..', path);
const PAGES = ['try', 'sql', 'budget', 'answer', 'joins'];
const TRIAL_AND_OUTPUT = /^```sh\nkubectl symphony (try [^`]+)```\n```text\n([^`]+)\n```/gm;
const COST = /(?<=would take )[\d.]+/;

const trials = PAGES.flatMap((page) =>
  [...readFileSync(at(`docs/guides/${page}.md`), 'utf8').matchAll(TRIAL_AND_OUTPUT)].map(
    ([, command = '', shown = '']) => ({ page, command, shown, sql: /"(.*)"/.exec(command)?.[1] }),
  ),
);

const argumentsOf = (command: string): string[] =>
  [...command.matchAll(/"([^"]+)"|[^\s\\]+/g)].map(
    ([word, quoted]) => quoted ?? (word.startsWith('examples/') ? at(word) : word),
  );

const numberOf = (text: string): number => Number.parseFloat(text.replaceAll(/[±,]/g, ''));
const widthOf = (interval: string): number => {
  const [low = '', high] = interval.split(' to ');
  return high === undefined ? 2 * numberOf(low) : numberOf(high) - numberOf(low);
};

/** Splits an answer into its table and the lines below it. */
const partsOf = (answer: string) => {
  const [table = '', ...paragraphs] = answer.split('\n\n');
  const [headings = [], ...rows] = table.split('\n').map((line) => line.trim().split(/ {2,}/));
  const cellsUnder = (heading: string): string[] =>
    rows.flatMap((row) => row.filter((_, column) => headings[column] === heading));
  return {
    headings,
    labels: rows.map(([first = '']) => first.replace(/^[\d,.]+$/, 'a number')),
    truths: cellsUnder('truth').map(numberOf),
    // Now and then, noise looks like an outlier and widens one interval.
    narrowest: Math.min(...cellsUnder('95 %').map(widthOf).filter(Number.isFinite)),
    lines: paragraphs.flatMap((paragraph) => paragraph.replace(COST, 'N').split('\n')),
    cost: Number(COST.exec(answer)?.[0]),
  };
};

const expectNear = (printed: number[], shown: number[], factor: number): void => {
  expect(printed).toHaveLength(shown.length);
  for (const [place, value] of shown.entries())
    expect(Math.abs(Math.log(printed[place]! / value)), `${printed[place]} for ${value}`).toBeLessThan(
      Math.log(factor),
    );
};

test('every page has a trial with its output', () => {
  expect([...new Set(trials.map(({ page }) => page))]).toEqual(PAGES);
});

const isRefusal = ({ shown }: { shown: string }): boolean => shown.startsWith('The statement, line');

test.each(trials.filter(isRefusal))('$page refuses $sql', async ({ command, shown }) => {
  expect(await symphony(argumentsOf(command))).toMatchObject({ code: 1, err: expect.stringContaining(shown) });
});

test.each(trials.filter((trial) => !isRefusal(trial)))('$page answers $sql', async ({ command, shown }) => {
  const { code, out, err } = await symphony(argumentsOf(command));
  expect(code, err).toBe(0);
  const [printed, page] = [partsOf(out), partsOf(shown)];
  expect(printed).toMatchObject({ headings: page.headings, labels: page.labels });
  expect(printed.lines).toEqual(expect.arrayContaining(page.lines));
  // The truth is rounded like the noised number, whose digits follow its interval.
  expectNear(printed.truths, page.truths, 1.01);
  // Bounds and costs follow a first, noised Task.
  expectNear([printed.narrowest], [page.narrowest], 2);
  if (!Number.isNaN(page.cost)) expectNear([printed.cost], [page.cost], 2);
});
