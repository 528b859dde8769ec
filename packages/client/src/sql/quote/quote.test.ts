import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import type { QuoteContext } from '../asking/quote-context.ts';
import { notesOfTask } from '../asking/quote.ts';
import { quoteFor, storedAnswerTo } from '../../testing/small-reports.ts';
import { lastingNotes } from './quote.ts';

const COUNT = 'SELECT count(*) FROM person';

test.each<[string, QuoteContext['terms']['joined'], boolean, string[]]>([
  ['a report, whose result names them', undefined, false, []],
  ['a join', [], false, ['vaults-lacking']],
  ['a join by a choice that the masters never see', [], true, []],
])('the Vaults that are lacking, and nothing private, may last in %s', async (_, joined, hasUnsignedChoice, codes) => {
  const { quoteContext: context } = await quoteFor(COUNT);
  const quoteContext = { ...context, terms: { ...context.terms, joined }, hasUnsignedChoice };
  const secret = ['approval-lacking', 'rule-refuses', 'older-method', 'noise-expected', 'too-few-people'] as const;
  const warnings = [...secret, 'vaults-lacking' as const].map((code) => noteOf(code, code));
  expect(lastingNotes({ warnings, quoteContext }).map(({ code }) => code)).toEqual(codes);
});

test('a Task carries no note of a stored statement, whose text it leaves out', async () => {
  const misspelt = "SELECT count(DISTINCT subject) FROM sale WHERE kind IN ('tea', 'cocoa')";
  const stored = await storedAnswerTo(misspelt, { budget: 10 }, [[500], [500]]);
  const report = `${misspelt}; SELECT count(DISTINCT subject) FROM sale`;
  expect(notesOfTask(await quoteFor(report, { budget: 2 }))).toMatchObject([{ code: 'value-matches-nothing' }]);
  expect(notesOfTask(await quoteFor(report, { budget: 2 }, [stored]))).toEqual([]);
});
