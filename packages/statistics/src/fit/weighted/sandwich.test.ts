import { expect, test } from 'vitest';
import { about } from '../../testing/about.ts';
import { aLastRound, diagonal, measured } from '../testing/last-round.ts';
import { listed } from '../testing/studies.ts';
import { samplingVariance } from './sandwich.ts';

const { model } = aLastRound({ kind: 'logistic' }, [listed('x'), listed('y')]);
// The noise of 5 has a squared norm of up to 25 (3 + 2 sqrt(6)), and eigenvalues of up to 10.
const SIGNAL = 1 - 197.4745 / (50 ** 2 + 20 ** 2);

test.each([
  [[150, 80], undefined, [100 + 50 * SIGNAL, 100 - 10 * SIGNAL]],
  [[114, 100], undefined, [104, 100]],
  [[105, 88], undefined, [100, 100]],
  [[100, -500], undefined, [100, 0]],
  [[215, 200], measured([400]), [200, 200]],
  [[10, 10], measured([-5], 20), [10, 10]],
])('beside a Hessian of 100, the meat %j with the trace %j gives %j', (meat, trace, [first, second]) => {
  const sums = { meat: measured(diagonal(...meat), 3), ...(trace && { trace }) };
  expect(
    samplingVariance(
      [
        [100, 0],
        [0, 100],
      ],
      4,
      model,
      sums,
    ).flat(),
  ).toEqual(about([first, 0, 0, second]));
});
