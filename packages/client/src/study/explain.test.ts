import { expect, test } from 'vitest';
import { noteOf } from '@scs/protocol/core';
import { ScsError } from '../errors.ts';
import { aRun, aStudy, context, MODEL } from './testing/a-study.ts';
import type { VaultAvailability } from '../task/vault-availability.ts';
import { withBars } from '../testing/made-up-answers.ts';
import { studyExplainLines } from './explain.ts';
import { aQuote } from './testing/a-quote.ts';

const study = aStudy({ first: MODEL, second: { ...MODEL, formula: 'died ~ age', budget: '5%' } });

test("an explanation splits the total, and has each step's forecasts", async () => {
  const lines = studyExplainLines(await aQuote(study, { runs: [aRun(study.steps[0]!, { vaults: ['cedar/main'] })] }));
  expect(withBars(lines)).toEqual([
    'Deaths',
    '',
    'Vaults|alder/main, birch/main',
    "total|20% of this period's budget",
    'of which|2% spent, 5% to pay, 13% in reserve',
    'price|at most 1 SYM',
    expect.stringMatching(/^privacy loss\|.* 2 of the 3 Vaults/),
    '',
    'step|kind|state|budget|expected 95 % interval',
    'first|logistic|done|2%',
    'second|logistic|new|5%|sex[M] ±0.2 with 10 people (±0.1 without noise)',
    'sex[M] ±0.2 with 99 people (±0.1 without noise)',
    '',
    '- The forecast of second assumes that the field expect is right.',
  ]);
  expect(lines[9]!.trimEnd()).toBe('first   logistic  done       2%');
});

test('a warning stands once for all its steps, and the obstacles come last', async () => {
  const quote = await aQuote(
    study,
    {},
    { warnings: [noteOf('too-few-people', 'Few.'), noteOf('approval-lacking', 'Ask.')] },
  );
  const lines = studyExplainLines({
    ...quote,
    context: { ...context, leftRho: 0.2, availability: {} as VaultAvailability },
    warnings: [noteOf('escrow-unchecked', 'Unknown.')],
    obstacles: [new ScsError('NoResult', 'Gone.')],
  });
  expect(lines[3]).toContain('you have 40% left');
  expect(lines.slice(-6)).toEqual([
    '',
    'Warning: Unknown.',
    'Warning for first, second: Few.',
    '',
    "The study can't run yet:",
    'Gone.',
  ]);
});

test('without a cluster, the Vaults are counted although they have no names', async () => {
  const quoteContext = { ...context, vaults: context.vaults.map((one) => ({ ...one, vault: '' })) };
  expect(studyExplainLines(await aQuote({ ...study, sites: [] }, {}, { quoteContext })).join('\n')).toMatch(
    /^Vaults +no cluster[^]*^privacy loss .*(2|both) Vaults/m,
  );
});
