/** Provokes the warnings of brief answers, and follows the one remedy that each gives. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import type { FitOptions } from '@scs/client';
import { briefFitWarnings } from '@scs/client/fit';
import { briefNotes, briefNotesOf } from '@scs/client/sql';
import { briefWarningsOf, readStudy } from '@scs/client/study';
import { answerView } from '@scs/console/figures';
import { textsOf, type Note, type NoteCode } from '@scs/protocol/core';
import { seededNormal } from '@scs/statistics/internal/numbers/gaussian.ts';
import {
  fileRecords,
  Rehearsal,
  studyPolicy,
  Trial,
  trialFitter,
  type FileRecords,
  type TrialOptions,
} from '@scs/trial';
import { csv, written } from '../../packages/trial/src/testing/exports.ts';

const normal = seededNormal(1);
const townOf = (i: number): string => (i <= 12 ? 'Elm' : ['Ash', 'Ash', 'Ash', 'Oak', 'Oak', 'Yew'][i % 6]!);
const HEADER = 'customer_id,town,tier,mailed,bought,age,visits,spend,days,remark';
const PEOPLE = csv(HEADER, 6000, (i) => [
  `c${i}`,
  townOf(i),
  i % 25 === 0 ? 'gold' : 'plain',
  i % 2 === 0,
  normal() + (i % 2 === 0 ? 0.3 : 0) > 0.5,
  20 + (i % 61),
  Math.min(900, Math.ceil(5 * Math.exp(1.5 * normal()))),
  Math.ceil((i % 25 === 0 ? 900 : 30) * Math.exp(0.8 * normal())),
  i % 3 === 0 ? 3000 : 1 + (i % 37),
  i % 50 === 0 ? 'late' : `note ${i} of ${i % 7}`,
]);

const ending = new DisposableStack();
let records: FileRecords;
beforeAll(async () => {
  records = ending.use(await fileRecords({ data: ending.use(written({ 'shop/t.csv': PEOPLE })).data }));
});
afterAll(() => ending.dispose());

const textOf = (notes: readonly Note[], code: NoteCode): string =>
  notes.find((note) => note.code === code)?.text ?? `No such note among ${JSON.stringify(textsOf(notes))}`;
const codesOf = (notes: readonly Note[]): NoteCode[] => notes.map(({ code }) => code);

const ask = async (text: string, options: TrialOptions = {}) => {
  const answer = await new Trial(records).ask({ text: `SELECT ${text}`, name: 'it' }, { seed: '1', ...options });
  const table = answer.tables[0]!;
  return { answer, rows: table.result.rows, notes: [...briefNotes(answer.warnings), ...briefNotesOf(table)] };
};

const COARSE = "town IS NOT DISTINCT FROM 'Ash'";
const RANKS = 'dense_rank() OVER (ORDER BY avg(age)) FROM t GROUP BY 1';
const TOP = 'avg(age) FROM t GROUP BY 1 ORDER BY 2 DESC LIMIT 2';
const BY_TIER = 'tier, sum(spend) FROM t';
const BY_REMARK = 'substring(remark, 1, 9), count(*) FROM t';

test.each<[NoteCode, remedy: string, asked: string, followed: string]>([
  [
    'cells-suppressed',
    'Group more coarsely.',
    'town, count(*) FROM t GROUP BY 1',
    `${COARSE}, count(*) FROM t GROUP BY 1`,
  ],
  ['rival-suppressed', 'Group more coarsely.', `town, ${RANKS}`, `${COARSE}, ${RANKS}`],
  ['top-list-uncertain', 'Group more coarsely.', `town, ${TOP}`, `${COARSE}, ${TOP}`],
  ['all-suppressed', 'larger groups.', "count(*) FROM t WHERE town = 'Elm'", "count(*) FROM t WHERE town <> 'Ash'"],
  ['clipping-uneven', 'alone, with WHERE.', `${BY_TIER} GROUP BY 1`, `${BY_TIER} WHERE tier = 'gold' GROUP BY 1`],
  [
    'no-keys-found',
    'WHERE ... IN (...).',
    `${BY_REMARK} GROUP BY 1`,
    `${BY_REMARK} WHERE remark IN ('late') GROUP BY 1`,
  ],
])('%s ends by "%s"', async (code, remedy, asked, followed) => {
  const text = textOf((await ask(asked)).notes, code);
  expect(text.slice(-remedy.length), text).toBe(remedy);
  const { notes, rows } = await ask(followed);
  expect(codesOf(notes)).not.toContain(code);
  expect(rows[0]!.at(-1)!.text).not.toBeNull();
});

test('the advised budget exceeds what a search took, and nears the target, also in the console', async () => {
  const text = 'left(remark, 2), count(*) FILTER (WHERE age < 24) FROM t GROUP BY 1';
  const { answer, notes } = await ask(text);
  const [, share] = /try --budget ([\d.]+)%\.$/.exec(textOf(notes, 'target-missed')) ?? [];
  expect(Number(share), textOf(notes, 'target-missed')).toBeGreaterThan(Number.parseFloat(answer.trial!.budget));
  expect(answerView(answer, records.catalogue, new Date()).tables[0]!.notes.join()).toContain(`a budget of ${share}%.`);
  const { text: value, interval } = (await ask(text, { budget: Number(share) })).rows[0]![1]!;
  // The advice rests on a noised count, and an interval of whole numbers is rounded outward.
  expect((interval!.high - interval!.low) / 2 / Number(value)).toBeLessThan(0.096);
});

test('the budget beside a number that is mostly noise removes its mark', async () => {
  const text = 'count(*) FILTER (WHERE age < 22) - count(*) FILTER (WHERE age = 22) * 1.5 FROM t';
  expect(textOf((await ask(text)).notes, 'more-budget')).toBe('For less noise, try --budget 50%.');
  expect((await ask(text, { budget: 50 })).rows[0]![0]!.interval!.low).toBeGreaterThan(0);
});

const fit = async (columns: string, options: FitOptions) => {
  const source = { text: `SELECT subject, ${columns} FROM t`, name: 'it' };
  const answer = await trialFitter(records, studyPolicy()).fit(source, { budget: 40, seed: '1', ...options });
  return { notes: briefFitWarnings({ ...answer, warnings: [] }), trusted: answer.statistics.trusted };
};

const LOGISTIC = { kind: 'logistic', label: 'bought' } as const;
const CURVES = { kind: 'survival', time: 'days', event: 'gone' } as const;
const SPEND = 'least(greatest(spend, 1), 9000)';

test.each<[NoteCode, remedy: string, FitOptions, asked: string, followed: string | Partial<FitOptions>]>([
  ['effect-hidden', 'redundant feature.', LOGISTIC, 'bought, age, age + 1 AS next', 'bought, age'],
  [
    'label-leaked',
    'not known before it is.',
    LOGISTIC,
    'age > 50 AS bought, mailed, age',
    'age > 50 AS bought, mailed',
  ],
  [
    'skewed-feature',
    'Use bands, with CASE.',
    LOGISTIC,
    'bought, least(greatest(visits, 0), 900) AS visits',
    "bought, CASE WHEN visits < 5 THEN 'few' ELSE 'many' END AS visits",
  ],
  [
    'term-without-interval',
    'Merge it with another, with CASE.',
    { ...LOGISTIC, budget: 5 },
    'bought, town',
    "bought, CASE WHEN town IN ('Elm', 'Yew') THEN 'Yew' ELSE town END AS town",
  ],
  [
    'term-biased',
    'logarithm of the label.',
    { kind: 'linear', label: 'y' },
    `tier, ${SPEND} AS y`,
    `tier, ln(${SPEND}) AS y`,
  ],
  ['coarse-steps', '--until, for shorter steps.', { ...CURVES, until: 3000 }, 'days, days < 99 AS gone', { until: 40 }],
  [
    'faint-curve',
    'a larger --budget.',
    { ...CURVES, by: 'tier', until: 40, budget: 1 },
    'days, days < 99 AS gone, tier',
    { budget: 90 },
  ],
])('%s of a fit ends by "%s"', async (code, remedy, options, asked, followed) => {
  const text = textOf((await fit(asked, options)).notes, code);
  expect(text.slice(-remedy.length), text).toBe(remedy);
  const after = await (typeof followed === 'string' ? fit(followed, options) : fit(asked, { ...options, ...followed }));
  expect(after).toEqual({ notes: [], trusted: true });
});

const rehearse = async (step: string): Promise<Note[]> => {
  const text = `name: mail
title: Mail
purpose: Does it sell?
budget: 100%
cohort: { sql: "SELECT subject, tier, mailed, bought, days, days < 99 AS gone, CASE WHEN town = 'Elm' THEN 300 ELSE 0 END AS sold FROM t" }
steps: { only: { ${step} } }`;
  const rehearsal = new Rehearsal(records, studyPolicy());
  const { steps } = await rehearsal.run(await rehearsal.quote(readStudy(text, 'study.yaml')), { seed: '1' });
  return briefWarningsOf(steps[0]!);
};

const SURVIVAL = 'kind: survival, time: days, event: gone';
const LARGER = 'Give this step a larger budget.';

test.each<[NoteCode, remedy: string, step: string, asked: string, followed: string]>([
  ['noise-inconclusive', LARGER, 'kind: comparison, by: mailed, outcome: bought, budget:', '0.02%', '20%'],
  ['faint-curve', LARGER, `${SURVIVAL}, by: tier, until: 40, budget:`, '1%', '90%'],
  ['coarse-steps', 'the field until, for shorter steps.', `${SURVIVAL}, until:`, '3000', '40'],
])('%s of a study ends by "%s"', async (code, remedy, step, asked, followed) => {
  const text = textOf(await rehearse(`${step} ${asked}`), code);
  expect(text.slice(-remedy.length), text).toBe(remedy);
  expect(await rehearse(`${step} ${followed}`)).toEqual([]);
});

test('an amount that is mostly zero gets more budget, since expectations would set it no limits', async () =>
  expect(
    textOf(await rehearse('kind: comparison, by: mailed, outcome: sold, budget: 20%'), 'noise-inconclusive'),
  ).toContain(LARGER));
