/**
 * How good a private model is, and what a round costs, beside Opacus and Flower on the same rows.
 */
import { join } from 'node:path';
import * as z from 'zod';
import { parseEpsilon, rhoOfEpsilon } from '@scs/protocol/core';
import { epsilonOfRho } from '@scs/protocol/privacy';
import { ONE, range, roundOf, scaleOf, type FeatureRow, type LearnerTraining } from '@scs/protocol/plan';
import { exactAuc, trainOn } from '@scs/protocol/testing/training.ts';
import { freePorts } from '../../cluster/ports.ts';
import { step } from '../../scripts/host/progress.ts';
import { run } from '../../scripts/host/run.ts';
import { enterprises, prepareData } from '../../demo/data.ts';
import { households, propensity } from '../../demo/households.ts';
import { digits, milliseconds } from '../figures.ts';
import { processorMs } from '../machine.ts';
import { installPythonPackages } from '../python.ts';
import { RHOS } from '../budgets.ts';
import type { BenchReport, BenchTable } from '../report.ts';

const PEERS = ['opacus==1.6.0', 'flwr==1.42.0', 'torch==2.16.0'];
/** Undefined stands for training without noise. */
const EPSILONS = [undefined, ...RHOS.training.map((rho) => String(Math.sqrt(2 * rho)))];
const DELTA = { numerator: 1n, denominator: 1_000_000n };
const MASKED_NUMBER_BYTES = 16;
const budgets = EPSILONS.map((epsilon) => (epsilon === undefined ? undefined : rhoOfEpsilon(parseEpsilon(epsilon))));
const epsilonAtDelta = (microRho: bigint | undefined): number | undefined =>
  microRho === undefined ? undefined : Number(epsilonOfRho(microRho, DELTA)) / 1e6;
const roundedUp = (epsilon: number | undefined): string =>
  epsilon === undefined ? '' : (Math.ceil(100 * epsilon) / 100).toFixed(2);

type Vaults = readonly (readonly FeatureRow[])[];
interface Split {
  readonly vaults: Vaults;
  readonly unseen: readonly FeatureRow[];
}
interface Learned {
  readonly name: string;
  /** The area under the ROC curve on the unseen rows, indexed by epsilon and then by split. */
  readonly aucs: readonly (readonly number[])[];
  readonly rounds: number;
  readonly roundMs: number;
  readonly bytes: number;
}

const trainScs = (
  name: string,
  plan: LearnerTraining,
  splits: readonly Split[],
  choose = (vaults: Vaults): Vaults => vaults,
): Learned => {
  const begun = processorMs();
  const states = budgets.map((microRho) =>
    splits.map(({ vaults }, seed) => trainOn(plan, choose(vaults), microRho, seed)),
  );
  const ms = processorMs() - begun;
  return {
    name,
    aucs: states.map((bySplit) => bySplit.map(({ parameters }, i) => exactAuc(plan, parameters, splits[i]!.unseen))),
    rounds: plan.rounds,
    roundMs: ms / states.flat().reduce((sum, { rounds }) => sum + rounds, 0),
    bytes: MASKED_NUMBER_BYTES * Math.max(...range(plan.rounds).map((round) => roundOf(plan, round).length)),
  };
};

const Peer = z.object({ weights: z.array(z.array(z.number())), seconds: z.number() });
const Peers = z.object({ rounds: z.number(), bytes: z.number(), opacus: Peer, flower: Peer });

/**
 * Converts weights to a logistic model's parameters, which are fixed-point numbers where `ONE`
 * stands for 1. The parameters are an offset, a constant's weight and the features' weights.
 */
const parametersOf = (weights: readonly number[]): number[] => [
  0,
  ...weights.map((weight) => Math.round(weight * ONE)),
];

/** A peer prints the weights of all splits for the first budget, then for the second, and so on. */
const peerAucs = (weights: readonly (readonly number[])[], splits: readonly Split[]): number[][] =>
  budgets.map((_, budget) =>
    splits.map(({ unseen }, split) => {
      const parameters = parametersOf(weights[budget * splits.length + split]!);
      return exactAuc(propensity, parameters, unseen);
    }),
  );

const trainPeers = async (splits: readonly Split[]): Promise<Learned[]> => {
  const scales = propensity.features.map(scaleOf);
  const scaled = (row: FeatureRow): number[] => {
    const centredFeatures = scales.map((scale, i) => scale(row[i]!) / ONE - 0.5);
    const label = row[scales.length]!;
    return [...centredFeatures, label];
  };
  const env = { ...process.env, PYTHONPATH: await installPythonPackages(...PEERS) };
  const input = JSON.stringify({
    splits: splits.map(({ vaults }) => vaults.map((rows) => rows.map(scaled))),
    epsilons: budgets.map(epsilonAtDelta),
    delta: Number(DELTA.numerator) / Number(DELTA.denominator),
    port: (await freePorts(1))[0],
  });
  const script = join(import.meta.dirname, 'peers.py');
  const printed = await step('Opacus and Flower train', () =>
    run('python3', [script], { env, input, timeoutMs: 1_800_000 }),
  );
  const { opacus, flower, ...cost } = Peers.parse(JSON.parse(printed));
  const learned = (name: string, { weights, seconds }: z.infer<typeof Peer>): Learned => ({
    name,
    aucs: peerAucs(weights, splits),
    ...cost,
    roundMs: 1000 * seconds,
  });
  return [learned('Flower with Opacus, three clients', flower), learned('Opacus, pooled', opacus)];
};

const mean = (values: readonly number[]): number => values.reduce((a, b) => a + b) / values.length;

/** Three rows in ten are held out, and `shift` moves which. */
const splitOf = (vaults: Vaults, shift: number): Split => {
  const isHeldOut = (index: number): boolean => (index + shift) % 10 < 3;
  return {
    vaults: vaults.map((rows) => rows.filter((_, i) => !isHeldOut(i))),
    unseen: vaults.flatMap((rows) => rows.filter((_, i) => isHeldOut(i))),
  };
};

/** The baseline without training: people are ranked by one feature. */
const bestSingleFeatureAuc = (splits: readonly Split[]): number => {
  const features = range(propensity.features.length);
  const aucs = features.map((chosen) => {
    const featureWeights = features.map((feature) => (feature === chosen ? 1 : 0));
    const parameters = parametersOf([0, ...featureWeights]);
    return mean(splits.map(({ unseen }) => exactAuc(propensity, parameters, unseen)));
  });
  return Math.max(...aucs);
};

const meanAndWorst = (aucs: readonly number[]): string => `${mean(aucs).toFixed(3)} (${Math.min(...aucs).toFixed(2)})`;

const aucTable = (results: readonly Learned[]): BenchTable => ({
  head: ['AUC at the epsilon of a Task', ...EPSILONS.map((epsilon) => epsilon ?? 'no noise')],
  rows: [
    ['the same as epsilon at delta 10^-6', ...budgets.map((microRho) => roundedUp(epsilonAtDelta(microRho)))],
    ...results.map(({ name, aucs }) => [name, ...aucs.map(meanAndWorst)]),
  ],
});

/** Costs are compared only among the models that three parties train. */
const costTable = (results: readonly Learned[]): BenchTable => ({
  head: ['cost', 'rounds', 'time a round', 'bytes a round'],
  rows: results
    .filter(({ name }) => name.includes('three'))
    .map(({ name, rounds, roundMs, bytes }) => [
      name,
      String(rounds),
      milliseconds(roundMs),
      bytes.toLocaleString('en-US'),
    ]),
});

export const training = async (runs: number, hasPeers: boolean): Promise<BenchReport> => {
  const data = await step('the demo’s records', prepareData);
  const rowsByVault = await Promise.all(
    enterprises.map(async (name) => (await households(data, name)).map(({ row }) => row)),
  );
  const splits = range(runs).map((shift) => splitOf(rowsByVault, shift));
  const results = [
    trainScs('logistic, pooled', propensity, splits, (vaults) => [vaults.flat()]),
    trainScs('logistic, one Vault alone', propensity, splits, (vaults) => vaults.slice(0, 1)),
    trainScs('logistic, three Vaults', propensity, splits),
    trainScs('logistic, three Vaults, one round', { ...propensity, rounds: 1 }, splits),
    trainScs('trees, three Vaults', { ...propensity, kind: 'trees', rounds: 6 }, splits),
    ...(hasPeers ? await trainPeers(splits) : []),
  ];
  const best = bestSingleFeatureAuc(splits);
  return {
    name: 'training',
    work: [
      `The model of examples/propensity on all ${digits(rowsByVault.flat().length, 4)} households of The Complete Journey. Each of ${splits.length} splits trains on 70 % and takes the AUC of the other 30 %; the table has the mean and, in brackets, the worst. The best single feature gives ${best.toFixed(3)}.`,
      `The peers (${PEERS.join(', ')}) get the same scaled rows and the same epsilon at delta 10^-6. Time is CPU time of all parties for sums, noise and step, without SQL, pods or settlement; Flower's includes its gRPC. Bytes are the numbers that one party sends in its largest round.`,
      ...(hasPeers ? [] : ['This run leaves out the peers, whose packages take 6 GB.']),
    ],
    tables: [aucTable(results), costTable(results)],
  };
};
