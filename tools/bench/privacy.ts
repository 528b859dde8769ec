/**
 * The privacy benchmarks:
 * - the fit and speed of our samplers, beside OpenDP's;
 * - a million steps of the budget ledger (B5, B7);
 * - 10,000 races between a revocation and a release (C2);
 * - whole tasks on pairs of neighbouring data sets (B4).
 */
import { resolve } from 'node:path';
import * as z from 'zod';
import { discreteGaussian, discreteLaplace } from '@scs/protocol/privacy';
import { chiSquareLimit, chiSquareOf } from '@scs/protocol/testing/privacy/goodness-of-fit.ts';
import { walkBudget } from '@scs/protocol/testing/privacy/budget-walk.ts';
import { aFolder, openStore } from '@scs/vault/testing/a-store.ts';
import { raceRevocations } from '@scs/vault/testing/revocation-race.ts';
import { python3 } from '../scripts/host/interpreter.ts';
import { step } from '../scripts/host/progress.ts';
import { run } from '../scripts/host/run.ts';
import { leakAmong } from '../../test/privacy/neighbours.ts';
import { LEFT_OUT, digits, perSecond, times } from './figures.ts';
import { processorMs } from './machine.ts';
import { installPythonPackages } from './python.ts';
import type { BenchReport } from './report.ts';

const PACKAGE = 'opendp==0.17.0';
const script = resolve(import.meta.dirname, './opendp-samplers.py');
const mechanisms = [
  { kind: 'laplace', scale: 1 },
  { kind: 'laplace', scale: 2 },
  { kind: 'laplace', scale: 20 },
  { kind: 'laplace', scale: 1000 },
  { kind: 'gaussian', scale: 1 },
  { kind: 'gaussian', scale: 4 },
  { kind: 'gaussian', scale: 30 },
  { kind: 'gaussian', scale: 1000 },
] as const;
type Mechanism = (typeof mechanisms)[number];

interface Sample {
  readonly values: readonly number[];
  readonly ms: number;
}
const Rows = z.array(z.object({ seconds: z.number(), histogram: z.array(z.tuple([z.number(), z.number()])) }));

const openDpSamples = async (count: number): Promise<readonly Sample[]> => {
  const args = mechanisms.map(({ kind, scale }) => `${kind}:${scale}`);
  const text = await run(
    'env',
    [`PYTHONPATH=${await installPythonPackages(PACKAGE)}`, python3(), script, String(count), ...args],
    {
      timeoutMs: 600_000,
    },
  );
  return Rows.parse(JSON.parse(text)).map(({ seconds, histogram }) => ({
    values: histogram.flatMap(([value, seen]) => Array.from({ length: seen }, () => value)),
    ms: seconds * 1000,
  }));
};

const SEED = new Uint8Array(32).fill(9);
/** Noise is drawn in vectors of this length, as a query would draw it. */
const VECTOR = 1_000;
const draw = ({ kind, scale }: Mechanism, index: number): readonly bigint[] =>
  kind === 'laplace'
    ? Array.from({ length: VECTOR }, (_, i) =>
        discreteLaplace(SEED, index * VECTOR + i, { numerator: BigInt(scale), denominator: 1n }),
      )
    : discreteGaussian(SEED, index, VECTOR, { numerator: BigInt(scale) ** 2n, denominator: 1n });
const ourSample = (mechanism: Mechanism, count: number): Sample => {
  // Warm up with an index that the measured draws do not use.
  draw(mechanism, 1_000_000);
  const start = processorMs();
  const values = Array.from({ length: count / VECTOR }, (_, i) => draw(mechanism, i)).flat();
  return { values: values.map(Number), ms: processorMs() - start };
};

/** Returns the exact probability mass function of the mechanism's discrete distribution. */
const massOf = ({ kind, scale }: Mechanism): ((x: number) => number) => {
  if (kind === 'laplace') {
    const p = Math.exp(-1 / scale);
    return (x) => ((1 - p) / (1 + p)) * p ** Math.abs(x);
  }
  const weight = (x: number): number => Math.exp(-(x * x) / (2 * scale * scale));
  // The normalising sum covers both tails, up to where the weights are negligible.
  let total = 1;
  for (let x = 1; x < 40 * scale + 40; x++) total += 2 * weight(x);
  return (x) => weight(x) / total;
};
/**
 * Returns Pearson's statistic divided by its critical value at 1 in 10,000. Below 1, the sample
 * fits.
 */
const fit = (sample: Sample, mechanism: Mechanism): string => {
  const { statistic, freedom } = chiSquareOf(sample.values, massOf(mechanism));
  return digits(statistic / chiSquareLimit(freedom));
};

const budgetWalkRow = (steps: number): readonly string[] => {
  const start = processorMs();
  walkBudget(steps, 2026);
  const ms = processorMs() - start;
  return [
    `${steps.toLocaleString('en')} random steps of the ledger, each beside the model`,
    perSecond(steps, ms),
    'no fault',
  ];
};

const races = async (count: number): Promise<readonly string[]> => {
  await using cleanup = new AsyncDisposableStack();
  const { folder, remove } = await aFolder();
  cleanup.defer(remove);
  const store = await openStore(folder);
  cleanup.defer(() => store.close());
  const start = processorMs();
  const { before, after } = await step(`${count} races`, () => raceRevocations(store, count));
  const ms = processorMs() - start;
  const came = `revoked first in ${before.toLocaleString('en')}, released first in ${after.toLocaleString('en')}`;
  return [
    `${count.toLocaleString('en')} races of a revocation with a release: ${came}`,
    perSecond(count, ms),
    'none lost',
  ];
};

/** Throws when something tells two data sets apart. */
const neighbours = async (pairs: number): Promise<readonly string[]> => {
  const start = processorMs();
  const leak = await step(`${pairs} pairs of data sets`, () => leakAmong(pairs));
  if (leak !== undefined) throw new Error(`what leaves a Vault tells of one person: ${leak}`);
  return [
    `${pairs.toLocaleString('en')} pairs of data sets that differ in one person, six whole tasks on each`,
    perSecond(pairs, processorMs() - start),
    'nothing tells them apart',
  ];
};

interface Size {
  readonly draws: number;
  readonly steps: number;
  readonly revocations: number;
  readonly pairs: number;
  readonly hasPeers: boolean;
}

export const privacy = async ({ draws, steps, revocations, pairs, hasPeers }: Size): Promise<BenchReport> => {
  const baseline = hasPeers ? await openDpSamples(draws) : [];
  const rows = mechanisms.map((mechanism, i) => {
    const ofScs = ourSample(mechanism, draws);
    const ofOpenDp = baseline[i];
    return [
      `${mechanism.kind}, scale ${mechanism.scale}`,
      perSecond(draws, ofScs.ms),
      ofOpenDp ? perSecond(draws, ofOpenDp.ms) : LEFT_OUT,
      ofOpenDp ? times(ofScs.ms, ofOpenDp.ms) : '',
      fit(ofScs, mechanism),
      ofOpenDp ? fit(ofOpenDp, mechanism) : '',
    ];
  });
  return {
    name: 'privacy',
    work: [
      `${draws.toLocaleString('en')} draws a row, ours keyed and of fixed work in vectors of ${VECTOR}, OpenDP's (${PACKAGE}, from Python) from the system's randomness in one vector; CPU time. ` +
        "Fit: Pearson's chi-square against the exact distribution, over the value that 1 in 10,000 true samples exceeds; below 1 it fits.",
      'Steps and races are of a second of CPU time, too; races are in a Vault’s store on disk.',
    ],
    tables: [
      { head: ['sampler', 'ours', 'OpenDP', 'times', 'fit, ours', 'fit, OpenDP'], rows },
      { head: ['budget (B5)', 'steps', 'outcome'], rows: [budgetWalkRow(steps)] },
      { head: ['revocation (C2)', 'races', 'outcome'], rows: [await races(revocations)] },
      { head: ['what leaves (B4)', 'pairs', 'outcome'], rows: [await neighbours(pairs)] },
    ],
  };
};
