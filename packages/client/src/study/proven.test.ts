import { expect, test } from 'vitest';
import { encodeCanonical } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { aGenesis, aPolicy } from '@scs/protocol/testing/genesis.ts';
import type { TaskProof } from '../result/proof.ts';
import type { PlannedStudy } from './plan.ts';
import { provenUnits, runProblem, totalChecks } from './proven.ts';
import { StudyRecord } from './answers.ts';
import { Run } from './runs.ts';
import { RECORDED_STUDY, recordedProof, recordedRun } from './testing/recorded-study.ts';

/** The genesis gives each person rho 1.5, which five Vaults may have to share. */
const study = {
  file: { spec: { usage: 'analytics' } },
  rows: { tables: [{ overlapBound: 3 }, { overlapBound: 5 }] },
} as unknown as PlannedStudy;

const VOTED: Record<number, Partial<Policy['privacy']>> = {
  2: { actorShareBasisPoints: 5000 },
  3: { vaultsPerPerson: 2, deltaExponent: 9 },
};

const admittedUnder = (version: number): TaskProof => {
  const policy = { ...aPolicy(), version, privacy: { ...aPolicy().privacy, ...VOTED[version] } };
  const value = Buffer.from(encodeCanonical({ policy })).toString('hex');
  return { bundle: version === 1 ? {} : { policy: { value } } } as TaskProof;
};

test.each([
  [[1, 1], { epochRho: 0.3 }],
  [[1, 2], { epochRho: 0.15 }],
  [[2, 3, 1, 2], { epochRho: 0.75, vaultsPerPerson: 2, deltaExponent: 9 }],
])('a study whose Tasks ran under the policies %j is stated in %j', (versions, units) => {
  expect(provenUnits(study, aGenesis(), versions.map(admittedUnder))).toEqual(units);
});

const { sites, units } = RECORDED_STUDY;
const runs = ['flow', 'adjusted', 'sites'].map(recordedRun);
const proofs = new Map(await Promise.all(runs.map(async ({ task }) => [task, await recordedProof(task)] as const)));
const flow = runs[0]!;

test.each<[Partial<Run>, string[] | undefined, RegExp]>([
  [{}, sites, /^none$/],
  [{ task: 'other' }, sites, /other answers another/],
  [{ answers: undefined }, sites, /answers another/],
  [{}, [...sites, 'x/y'], /^task\/.* lacks the answer of "x\/y"/],
  [{}, sites.slice(1), /has the answer of alder/],
  [{ microRho: 3086 }, undefined, /spent more/],
  [{ site: sites[0] }, sites, /charged birch/],
  [{ sites: [], vaults: [] }, sites, /charged alder/],
])('a run with %j at %j has the problem %s', (change, asked, problem) => {
  expect(runProblem({ ...flow, ...change }, proofs.get(flow.task)!, asked) ?? 'none').toMatch(problem);
});

test("neither a fit's single round nor a failed Task is a finished answer", () => {
  const { training: _, ...round } = proofs.get(runs[1]!.task)!;
  const proof = proofs.get(flow.task)!;
  expect(runProblem({ ...runs[1]!, task: round.task.metadata.name }, round)).toContain('no finished');
  expect(runProblem(flow, { ...proof, task: { ...proof.task, status: { state: 'rejected' } } })).toContain(
    'no finished',
  );
});

const checksOf = (change: Partial<StudyRecord>) => totalChecks({ ...RECORDED_STUDY, runs, ...change }, proofs, units);

test('the proven total is that of the site that paid most: 3,087 + 23,151 + 4,630', () => {
  expect(checksOf({})).toMatchObject([
    {
      name: 'total',
      basis: 'recomputation',
      problem: undefined,
      proves: expect.stringMatching(/rho 0\.030868, .* 3 Vaults/),
    },
    { name: 'record', basis: 'recomputation', skipped: expect.stringMatching(/every run$/) },
  ]);
});

test.each<[string, Partial<StudyRecord>]>([
  ["deltaExponent is unset, and the policy's is 6", { units: { ...units, deltaExponent: undefined } }],
  ['epochRho is 1,', { units: { ...units, epochRho: 1 } }],
  ['a site twice', { sites: [...sites, ...sites] }],
  ['leaves out task', { runs: runs.slice(1) }],
  ['repeats task', { runs: [...runs, flow] }],
  ['spent more', { runs: runs.with(0, { ...flow, microRho: 1 }) }],
])('an edited record is found out by "%s"', (problem, change) =>
  expect(checksOf(change)[0]!.problem).toContain(problem),
);

test('spending and sites without a proof are named as such', () => {
  expect(checksOf({ runs: [...runs, { ...flow, task: 'lost', microRho: 1000, vaults: ['x/y'] }] })[1]!.skipped).toMatch(
    /shows rho 0\.001 of task\/lost, the site "x\/y"\. .* rho 0\.031868,/,
  );
});
