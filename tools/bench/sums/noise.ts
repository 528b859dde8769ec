/** The error of a count over many Vaults, by simulation with the real mechanisms. */
import { hash } from 'node:crypto';
import { epsilonFor, formatEpsilon, rhoFor } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import {
  noiseDraws,
  noiseOfVault,
  noiseSharesOf,
  outputLength,
  reportOf,
  roundedSums,
  sharedNoiseOf,
  withSharedNoise,
  type Plan,
} from '@scs/protocol/plan';
import { resolveTerms, vaultLimit } from '@scs/protocol/rules';
import { aCatalogue, aPolicy } from '@scs/protocol/testing/genesis.ts';
import { aPolicyWith } from '@scs/protocol/testing/privacy/shared-noise.ts';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { noisedVectors, type ResolvedSql } from '@scs/protocol/sql';
import type { BenchReport } from '../report.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';

const QUESTIONS = 25n;
const VAULTS_PER_PERSON = 3;
const Z95 = 1.959964;
/** One release has this many counts, each with noise of its own. */
const CELLS = 250;

/** One way to add noise, which is one row of the report. */
interface Design {
  readonly title: string;
  readonly privacy: (vaults: number) => Partial<Policy['privacy']>;
  /** The number of Vaults that add noise. By default, all do. */
  readonly adding?: number;
  /** A curator who counts a person so many times needs that many times the noise. */
  readonly timesCounted?: number;
  /** The number of counts to simulate for 1,000 Vaults or more, which take most of the time. */
  readonly samples: number;
}

/**
 * With shared noise, each Vault adds only a part of the noise that the sum needs. This policy
 * assumes that fewer than half of the enterprises collude.
 */
const sharedNoisePolicy = (vaults: number): Partial<Policy['privacy']> => ({
  vaultsPerPerson: VAULTS_PER_PERSON,
  colludingEnterprises: Math.floor((vaults - 1) / 2),
});
const SHARED: Design = { title: 'and shared noise, in SQL', privacy: sharedNoisePolicy, samples: 2000 };
const CURATOR: Design = {
  title: 'a trusted curator, who counts a person once',
  privacy: () => ({ vaultsPerPerson: 1 }),
  adding: 1,
  samples: 2000,
};
const DESIGNS: readonly Design[] = [
  { title: 'every Vault may hold every person, in SQL', privacy: () => ({}), samples: 500 },
  {
    title: `a person in at most ${VAULTS_PER_PERSON} Vaults, in SQL`,
    privacy: () => ({ vaultsPerPerson: VAULTS_PER_PERSON }),
    samples: 500,
  },
  SHARED,
  {
    ...CURATOR,
    title: `a trusted curator, who counts a person ${VAULTS_PER_PERSON} times`,
    timesCounted: VAULTS_PER_PERSON,
  },
  { title: 'a person in one Vault, in SQL', privacy: () => ({ vaultsPerPerson: 1 }), samples: 500 },
  CURATOR,
];

const vaultNames = (vaults: number): string[] => Array.from({ length: vaults }, (_, i) => `shop-${i}/shoppers`);

/** The plan that the masters give one of the questions. Each enterprise has one Vault. */
const planFor = ({ privacy }: Design, vaultCount: number, submitter?: string): Plan => {
  const policy = aPolicyWith(privacy(vaultCount));
  const catalogue = {
    ...aCatalogue(),
    domains: aCatalogue().domains.map((one) => ({ ...one, overlapBound: vaultCount })),
  };
  const microRhoPerQuestion = vaultLimit(policy, 'marketing', vaultCount) / QUESTIONS;
  const epsilon = formatEpsilon(epsilonFor(Number(microRhoPerQuestion) / 1e6));
  const task = aTask()
    .sql(planOf([scan('age_group')]))
    .epsilon(epsilon);
  const resolution = resolveTerms(task.spec(), catalogue, policy, 0);
  if (!resolution.ok) throw new Error(`the question is refused: ${resolution.rejection.code}`);
  const { plan } = resolution.value;
  const vaults = vaultNames(vaultCount).map((vault) => ({ vault, enterprise: vault, sharesNoise: true }));
  return withSharedNoise(plan, sharedNoiseOf(plan, { vaults, quorum: vaultCount, submitter }, policy));
};

/**
 * Gives the plan `CELLS` cells. More cells change no count's noise, and spare the samplers' fixed
 * cost for each release.
 */
const withManyCells = (plan: Plan): Plan => {
  const cells = Array.from({ length: CELLS }, (_, i) => String(i));
  const report = ofKind('report', plan);
  const dimensions = [{ value: { op: 'column', name: 'age_group' }, cells }];
  return {
    ...report,
    sql: { ...report.sql, statements: [{ ...report.sql.statements[0]!, dimensions }] } as ResolvedSql,
  };
};

/** Adds up the Vaults' noised outputs for true counts of zero, so that the sums are the errors. */
const summedNoise = (plan: Plan, vaults: readonly string[], releaseName: string): bigint[] => {
  const zeros = Array.from({ length: outputLength(plan) }, () => 0n);
  let sums: bigint[] = zeros;
  for (const vault of vaults) {
    const seed = hash('sha256', `${releaseName} ${vault}`, 'buffer');
    const output = noiseOfVault(seed, zeros, plan, vault);
    sums = output.map((number, i) => sums[i]! + number);
  }
  return sums;
};

/** The 95th percentile of a count's absolute error. */
const measuredError = (design: Design, vaultCount: number, samples: number): number => {
  const plan = withManyCells(planFor(design, vaultCount));
  const fixedPointUnit = 2 ** noisedVectors(reportOf(plan)!, plan.microRho)[0]!.shift;
  const vaults = vaultNames(design.adding ?? vaultCount);
  const errors: number[] = [];
  for (let release = 0; release < Math.ceil(samples / CELLS); release++) {
    const sums = summedNoise(plan, vaults, `${design.title} ${release}`);
    for (const sum of roundedSums(plan, sums)) errors.push(Math.abs(Number(sum)) / fixedPointUnit);
  }
  return (design.timesCounted ?? 1) * errors.toSorted((a, b) => a - b)[Math.floor(0.95 * errors.length)]!;
};

/** Half of a count's 95 % confidence interval. Each draw of noise has the variance 1 / (2 rho). */
const statedHalfWidth = (vaults: number, submitter: string | undefined): number => {
  const plan = planFor(SHARED, vaults, submitter);
  const draws = noiseDraws({ vaults, noiseShares: noiseSharesOf(plan, vaultNames(vaults)) });
  return Z95 * Math.sqrt(draws / (2 * rhoFor(plan.epsilon)));
};

/** The largest interval that a report states, over each number of Vaults up to `most`. */
const widestInterval = (most: number, submitter: string | undefined): string[] => {
  const widths = Array.from({ length: most }, (_, i) => statedHalfWidth(i + 1, submitter));
  const widest = Math.max(...widths);
  return [`±${widest.toFixed(1)}`, String(widths.indexOf(widest) + 1)];
};

export const noise = async (vaultCounts: readonly number[]): Promise<BenchReport> => {
  const most = vaultCounts.at(-1)!;
  const samplesOf = ({ samples }: Design, vaultCount: number): number => (vaultCount < 1000 ? 2000 : samples);
  const errorText = (error: number): string =>
    `±${error.toLocaleString('en', { maximumFractionDigits: error < 100 ? 1 : 0 })}`;
  return {
    name: 'noise',
    work: [
      `${QUESTIONS} counts share a limit of ${aPolicy().privacy.subjectLimitMicroRho.marketing.toLocaleString('en')} micro-rho. The masters' rules give the plan, each Vault's noise comes from the slices' function, and the sum is rounded as the aggregator does. ` +
        'Each enterprise has one Vault, all deliver, and fewer than half may collude. The curator holds all records and adds one Gaussian noise. A sum over Vaults counts a person once in each Vault that holds her.',
      'A figure is the 95th percentile of the absolute error over 2,000 counts, so chance moves it by about 2 %. For 1,000 Vaults without shared noise it is over 500, and moves by about 4 %. Seeds are fixed.',
    ],
    tables: [
      {
        head: [
          '95 % error of a count',
          ...vaultCounts.map((vaultCount) => `${vaultCount.toLocaleString('en')} Vaults`),
        ],
        rows: DESIGNS.map((design) => [
          design.title,
          ...vaultCounts.map((vaultCount) =>
            errorText(measuredError(design, vaultCount, samplesOf(design, vaultCount))),
          ),
        ]),
      },
      {
        head: [`stated interval with shared noise, 1 to ${most.toLocaleString('en')} Vaults`, 'widest', 'at Vaults'],
        rows: [
          ['the submitter has no Vault', ...widestInterval(most, undefined)],
          ['the submitter has one', ...widestInterval(most, vaultNames(1)[0])],
        ],
      },
    ],
  };
};
