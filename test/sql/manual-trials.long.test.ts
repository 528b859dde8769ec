/** Each trial on the analyst's path prints what its page shows, but for the noise. */
import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { symphony } from '@scs/cli/testing/cli.ts';
import { writeCampaign } from '../../examples/campaign/generate.ts';

const at = (path: string): string => join(import.meta.dirname, '../..', path);
const PAGES = ['try', 'sql', 'budget', 'answer', 'joins'];
const TRIAL_AND_OUTPUT = /^```sh\nkubectl symphony (try [^`]+)```\n```text\n([^`]+)\n```/gm;
const COST = /(?<=would take )[\d.]+/;

const trials = PAGES.flatMap((page) =>
  [...readFileSync(at(`docs/guides/${page}.md`), 'utf8').matchAll(TRIAL_AND_OUTPUT)].map(
    ([, command = '', shown = '']) => ({
      page,
      command,
      shown,
      sql: /"(.*)"|-f (.*)/.exec(command)?.slice(1).join(''),
    }),
  ),
);

/** The guide to joins generates its files into this folder. */
const CAMPAIGN = 'build/campaign';
const generated = mkdtempDisposableSync(join(tmpdir(), 'scs-manual-'));
beforeAll(() => writeCampaign(generated.path));
afterAll(() => generated.remove());

const argumentsOf = (command: string): string[] =>
  [...command.matchAll(/"([^"]+)"|[^\s\\]+/g)].map(
    ([word, quoted]) => quoted ?? (word.startsWith('examples/') ? at(word) : word.replace(CAMPAIGN, generated.path)),
  );

const numberOf = (text: string): number => Number.parseFloat(text.replaceAll(/[±,]/g, ''));
const widthOf = (interval: string): number => {
  const [low = '', high] = interval.split(' to ');
  return high === undefined ? 2 * numberOf(low) : numberOf(high) - numberOf(low);
};

const isClipped = (heading = ''): boolean => heading === 'clipped' || heading.includes(', up to ');

/** Splits an answer into its table and the lines below it. */
const partsOf = (answer: string) => {
  const [table = '', ...paragraphs] = answer.split('\n\n');
  const [headings = [], ...rows] = table.split('\n').map((line) => line.trim().split(/ {2,}/));
  const cellsUnder = (heading: string): string[] =>
    rows.flatMap((row) => row.filter((_, column) => headings[column] === heading));
  const firstIntervals = rows.map((row) => row[headings.indexOf('95 %')] ?? '');
  return {
    // A bound that noise has chosen decides whether a number has clipped columns, and how wide its interval is.
    headings: headings.filter((heading, i) => !isClipped(heading) && !isClipped(headings[i - 1])),
    hasClippedColumns: headings.some((heading) => isClipped(heading)),
    labels: rows.map(([first = '']) => first.replace(/^[\d,.]+$/, 'a number')),
    truths: cellsUnder('truth'),
    // Now and then, noise looks like an outlier and widens one interval.
    narrowest: Math.min(...firstIntervals.map(widthOf).filter(Number.isFinite)),
    lines: paragraphs.flatMap((paragraph) => paragraph.replace(COST, 'N').split('\n')),
    cost: Number(COST.exec(answer)?.[0]),
  };
};

/** A row near the minimum is suppressed in some runs. The answer must then say so. */
const withoutSuppressed = (shown: string, out: string): string => {
  if (!out.includes('suppressed')) return shown;
  const { labels } = partsOf(out);
  const missing = partsOf(shown).labels.filter((label) => !labels.includes(label));
  expect(missing.length).toBeLessThanOrEqual(1);
  return shown.replace(new RegExp(`\n${RegExp.escape(`${missing[0]}  `)}.*`), '');
};

const expectNear = (printed: number[], shown: number[], factor: number): void => {
  expect(printed).toHaveLength(shown.length);
  for (const [place, value] of shown.entries())
    expect(Math.abs(Math.log(printed[place]! / value)), `${printed[place]} for ${value}`).toBeLessThan(
      Math.log(factor),
    );
};

const lastDigitOf = (text: string): number => 10 ** -(text.split('.')[1]?.length ?? 0);

/** The truth is rounded like the noised number, whose digits follow its interval. */
const expectSameTruths = (printed: string[], shown: string[]): void => {
  expect(printed).toHaveLength(shown.length);
  for (const [place, text] of shown.entries()) {
    const tolerance = Math.max(Math.abs(numberOf(text)) / 100, lastDigitOf(text), lastDigitOf(printed[place]!));
    expect(Math.abs(numberOf(printed[place]!) - numberOf(text)), text).toBeLessThan(tolerance);
  }
};

test('every page has a trial with its output', () => {
  expect([...new Set(trials.map(({ page }) => page))]).toEqual(PAGES);
});

const isRefusal = ({ shown }: { shown: string }): boolean => shown.startsWith('The statement, line');

test.each(trials.filter(isRefusal))('$page refuses $sql', async ({ command, shown }) => {
  expect(await symphony(argumentsOf(command))).toMatchObject({ code: 1, err: expect.stringContaining(shown) });
});

const isQuote = ({ command }: { command: string }): boolean => command.includes('--explain');

test.each(trials.filter(isQuote))('$page explains $sql', async ({ command, shown }) => {
  expect(await symphony(argumentsOf(command))).toMatchObject({ code: 0, out: expect.stringContaining(shown) });
});

test.each(trials.filter((trial) => !isRefusal(trial) && !isQuote(trial)))(
  '$page answers $sql',
  async ({ command, shown }) => {
    const { code, out, err } = await symphony(argumentsOf(command));
    expect(code, err).toBe(0);
    const [printed, page] = [partsOf(out), partsOf(withoutSuppressed(shown, out))];
    expect(printed).toMatchObject({ headings: page.headings, labels: page.labels });
    expect(printed.lines).toEqual(expect.arrayContaining(page.lines));
    expectSameTruths(printed.truths, page.truths);
    // Bounds and costs follow a first, noised Task.
    if (!page.hasClippedColumns) expectNear([printed.narrowest], [page.narrowest], 2);
    if (!Number.isNaN(page.cost)) expectNear([printed.cost], [page.cost], 2);
  },
);
