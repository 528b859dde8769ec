import { expect, test } from 'vitest';
import { runPilot } from './year/run.ts';

test('M4, I2, B8: a pilot heals an outage and a lost volume, and keeps its promises into the new year', () =>
  expect(
    runPilot('2026-12-20', [
      { day: 0, event: 'peopleWithdraw', site: 1 },
      { day: 1, event: 'allSitesAreDown', site: 0 },
      { day: 2, event: 'volumeIsLostInRound', site: 1 },
      { day: 4, event: 'importIsLostAndReturns', site: 0 },
      { day: 10, event: 'budgetEndsBeforeNewYear', site: 0 },
    ]),
  ).resolves.toBeUndefined());
