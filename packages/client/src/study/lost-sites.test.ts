import { expect, test } from 'vitest';
import { lostAmong, lostSitesObstacle, sitesOf } from './lost-sites.ts';
import type { PlannedStep } from './plan.ts';
import { aRun, aStudy, COUNT, CRUDE, SITES } from './testing/a-study.ts';

const study = aStudy({ crude: CRUDE, count: COUNT });
const [crude, count] = study.steps;
const lost = lostAmong(['birch/main'], undefined);

test.each([
  [[], 'abc'],
  [[[0, 'a']], 'abc'],
  [
    [
      [0, 'a'],
      [0, 'a'],
      [0, 'ax'],
    ],
    'ax',
  ],
  [
    [
      [1, 'a'],
      [1, 'b'],
      [0, 'c'],
    ],
    'b',
  ],
] as const)('after the runs %j, and with a, b and c serving, the sites are %s', (runs, sites) => {
  expect(
    sitesOf(
      runs.map(([microRho, asked]) => aRun(crude!, { microRho, sites: asked.split('') })),
      ['a', 'b', 'c'],
    ).join(''),
  ).toBe(sites);
});

test.each<[string, PlannedStep, string | undefined, boolean]>([
  ['all sites', crude!, undefined, true],
  ['that site', crude!, 'birch/main', true],
  ['another site', crude!, 'alder/main', false],
  ['any table', count!, undefined, true],
  ['Vaults of its own', { ...count!, vaults: { names: ['a/b'] } }, undefined, false],
  ['chosen Vaults of the cohort', { ...count!, isOnCohort: true, vaults: { names: ['a/b'] } }, undefined, true],
])('a lost site stops a step that asks %s only if it must', (_, step, site, stops) => {
  expect(lostSitesObstacle(study, step, site, lost)?.code).toBe(stops ? 'QuorumUnreachable' : undefined);
});

test('going on is advised only if a site remains', () => {
  expect(lost).toEqual([{ vault: 'birch/main', reason: 'NotOffered' }]);
  expect(lostSitesObstacle(study, crude!, undefined, lost)!.message).toMatch(
    /cohort: .*\)\. To go on .*"vaults: alder\/main"/,
  );
  expect(lostSitesObstacle(study, crude!, undefined, lostAmong(SITES, undefined))!.message).toMatch(/\)\.$/);
});
