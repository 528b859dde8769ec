import { expect, test } from 'vitest';
import { designOf, fitRows, listed } from '@scs/statistics/internal/fit/testing/studies.ts';
import { LOGISTIC } from '../testing/made-up-answers.ts';
import { stepResult } from './answers.ts';

const STEP = { source: { text: '' }, warnings: [] };

/** Half of 1,000 women die, and so many of 1,000 men. */
const rowsWith = (deaths: number) =>
  [500, deaths].flatMap((dead, sex) => Array.from({ length: 1000 }, (_, i) => [sex, Number(i < dead)]));

test.each([
  [500, 0.003, [{ code: 'noise-inconclusive', about: { terms: ['sex[M]'] } }]],
  [500, 10, []],
  [850, 0.01, []],
])("a group's fit with %i deaths at rho %d warns of %j", async (deaths, rho, warnings) => {
  const statistics = await fitRows(
    designOf('logistic', listed('sex', ['F', 'M']), listed('died')),
    rowsWith(deaths),
    rho,
  );
  const answer = { ...LOGISTIC, statistics };
  expect(stepResult(STEP as never, { kind: 'fit', answer }, { warnings: [] } as never).warnings).toMatchObject(
    warnings,
  );
});
