/** The first sum is a count, and the second a part of it. A centred part's noise is given over that of a plain sum. */
import { expect, test } from 'vitest';
import { stub } from '../../../testing/stubs.ts';
import { centredBudgets } from './centred-parts.ts';

interface Case {
  readonly isJoined?: boolean;
  /** Set if the part is clipped together with its rows. */
  readonly ofRows?: boolean;
  readonly needsApproval?: boolean;
  readonly source?: string;
  readonly rhos?: readonly [whole: number, part: number];
  readonly whole?: object;
  readonly part?: object;
}
const PLAIN = { of: { fn: 'people' }, sensitivity: 1 };

const budgetsOf = ({ isJoined, ofRows, needsApproval, source = 'statement', rhos = [1, 1], whole, part }: Case) => {
  const sums = [
    { ...PLAIN, ...whole },
    { ...PLAIN, centring: { whole: 0, middle: 0.5 }, ...part },
  ];
  const block = { measures: [{ sums: [0, 1] }] };
  const aggregate = stub({ isJoined, sums, block, dimensions: [], factors: ofRows ? [0, 0] : [] });
  const bounded = sums.map((sum, i) => stub({ sum, rho: rhos[i], source: i === 0 ? 'found' : source }));
  return centredBudgets(aggregate, bounded, stub({ needsApproval }));
};

/** Values up to 100 around a middle of 25 keep three quarters of their bound. */
const OF_ROWS: Case = {
  ofRows: true,
  source: 'perRow',
  part: { centring: { whole: 0, middle: 25 }, perRow: { most: 100 } },
};

test.each<[string, Case, number | undefined]>([
  ["has its whole's budget", {}, Math.hypot(0.5, 0.5)],
  ['has four times the budget of its whole', { rhos: [1, 4] }, undefined],
  ['has a quarter of it', { rhos: [4, 1] }, Math.hypot(0.5, 0.25)],
  ['has nearly three times as much', { rhos: [1, 2.9] }, Math.hypot(0.5, 0.5 * Math.sqrt(2.9))],
  ['has twice the noise of its whole', { part: { sensitivity: 2 } }, Math.hypot(0.5, 0.25)],
  ['has a noisier whole', { whole: { sensitivity: 1.5 } }, Math.hypot(0.5, 0.75)],
  ['has a found bound', { source: 'found' }, undefined],
  ['is tied to its whole in a join', { isJoined: true }, Math.hypot(Math.SQRT1_2, 0.5)],
  ['follows its rows', OF_ROWS, Math.hypot(0.75, 0.25)],
  ['has a bound apart from its rows', { ...OF_ROWS, source: 'found' }, undefined],
  ['follows its rows, but needs an approval', { ...OF_ROWS, needsApproval: true }, undefined],
])('the centred noise of a part that %s', (_, given, noise) =>
  expect(budgetsOf(given).map(({ centredNoise }) => centredNoise)).toEqual([undefined, noise && expect.closeTo(noise)]),
);

test('in a join, a part that would lose by centring is not tied to its whole either', () =>
  expect(budgetsOf({ isJoined: true, rhos: [1, 4] })[1]).toEqual({ sum: PLAIN, rho: 4, source: 'statement' }));

const SHARING = { whole: { sharedBound: 0 }, part: { sharedBound: 0, centring: undefined } };

test.each<[Case, number[]]>([
  [{ isJoined: true, rhos: [1, 3] }, [0.5, 1.5]],
  [{ isJoined: true, rhos: [0, 3] }, [1, 2]],
  [{ rhos: [1, 3] }, [1, 1]],
])('under %j, sums with a shared bound have %j times the variance', (given, variances) =>
  expect(budgetsOf({ ...SHARING, ...given })).toMatchObject(
    variances.map((variance) => ({ sum: { of: PLAIN.of, sensitivity: expect.closeTo(Math.sqrt(variance)) } })),
  ),
);
