/** SCS_SEED chooses another year, and SCS_TEST_LOG=1 prints its events and the Vaults' logs. */
import { expect, test } from 'vitest';
import { FIRST_DAY, runPilot, stepsOfYear } from './year/run.ts';

const seed = Number(process.env['SCS_SEED'] ?? 1);

test(`M4, I2, B8: a pilot answers after every fault of a year, and keeps its promises (seed ${seed})`, async () =>
  expect(runPilot(FIRST_DAY, await stepsOfYear(seed))).resolves.toBeUndefined());
