/** The shipped policies, under which a trial answers. */
import { isDeepStrictEqual } from 'node:util';
import { percentOfEpoch, type PrintableTrial, type QuoteContext } from '@scs/client/sql';
import { noteOf, parseEpsilon, parseSym, type Note, type Rho } from '@scs/protocol/core';
import { budgetPeriod, periodLimits, type Policy, type Usage } from '@scs/protocol/governance';

const MINUTE_MS = 60_000;
const DELTA_EXPONENT = 6;
const yearlyLimit = { epsilon: parseEpsilon('5'), shares: { analytics: 6000, marketing: 4000 } };

/** As in examples/production/genesis.yaml. */
export const productionPolicy = (): Policy => ({
  version: 1,
  fees: {
    query: {
      base: parseSym('1'),
      perVault: parseSym('0.5'),
      perSizeBand: ['0.1', '0.25', '0.5', '1'].map((price) => parseSym(price)),
      perEpsilon: parseSym('4'),
    },
    shares: { operators: 4000, executors: 2500, verifiers: 1500, dividends: 1500, treasury: 500 },
  },
  privacy: {
    yearlyLimit,
    deltaExponent: DELTA_EXPONENT,
    subjectLimitMicroRho: periodLimits(yearlyLimit, DELTA_EXPONENT),
    vaultsPerPerson: 3,
    actorShareBasisPoints: 5000,
    maxEpsilonPerTask: parseEpsilon('0.15'),
    leastMicroRhoPerTask: 10n,
    minimumResultCardinality: 20,
  },
  windows: {
    answerMs: 2 * MINUTE_MS,
    executionMs: 10 * MINUTE_MS,
    verificationMs: 2 * MINUTE_MS,
    challengeMs: 60 * MINUTE_MS,
    clockBoundMs: 400,
    maxTaskMs: 120 * MINUTE_MS,
    aggregatorReplaceMs: 2 * MINUTE_MS,
  },
  settlement: { maxTasks: 100, maxDelayMs: 10 * MINUTE_MS, maxEscrowAgeMs: 5 * MINUTE_MS },
  epoch: { lengthMs: 24 * 60 * MINUTE_MS },
  // A trial starts no enclave, but a valid policy names an image.
  enclave: { measurements: ['0'.repeat(96)], minimumTcb: 0n },
});

/** As after the proposal examples/governance/study.yaml. */
export const studyPolicy = (): Policy => {
  const policy = productionPolicy();
  const atOnce = { ...yearlyLimit, schedule: 'atOnce', shares: { analytics: 10_000 } } as const;
  const privacy = {
    ...policy.privacy,
    yearlyLimit: atOnce,
    subjectLimitMicroRho: periodLimits(atOnce, DELTA_EXPONENT),
    actorShareBasisPoints: 10_000,
    maxEpsilonPerTask: parseEpsilon('0.55'),
    leastMicroRhoPerTask: 20n,
  };
  return { ...policy, privacy };
};

/** The privacy terms of the preset consumer. A trial has no use for its fees. */
const consumerPrivacy = (): Policy['privacy'] => ({
  ...productionPolicy().privacy,
  yearlyLimit: { ...yearlyLimit, shares: { analytics: 3000, marketing: 4000, training: 3000 } },
  maxEpsilonPerTask: parseEpsilon('0.12'),
});

/** The limits follow from `yearlyLimit`, unless `withBudgetFor` has changed them. */
const statedTerms = (privacy: Policy['privacy']): object => ({ ...privacy, subjectLimitMicroRho: undefined });

const nameOf = ({ privacy }: Policy): PrintableTrial['policy'] => {
  const shipped = [
    ['production', productionPolicy().privacy],
    ['study', studyPolicy().privacy],
    ['consumer', consumerPrivacy()],
  ] as const;
  return shipped.find(([, terms]) => isDeepStrictEqual(statedTerms(terms), statedTerms(privacy)))?.[0];
};

/** The share of a submitter's budget that a group would take, with all that it is a share of. */
export const chargeOf = (
  rho: Rho,
  context: QuoteContext,
): Pick<PrintableTrial, 'budget' | 'budgetPeriod' | 'usage' | 'policy'> => ({
  budget: percentOfEpoch(rho, context),
  budgetPeriod: budgetPeriod(context.policy),
  usage: context.terms.usage,
  policy: nameOf(context.policy),
});

/** A trial has no budget to save, so a usage without one borrows that of analytics. */
export const withBudgetFor = (usage: Usage, policy: Policy): Policy => {
  const limits = policy.privacy.subjectLimitMicroRho;
  const subjectLimitMicroRho = { ...limits, [usage]: limits[usage] || limits.analytics };
  return { ...policy, privacy: { ...policy.privacy, subjectLimitMicroRho } };
};

export const lentBudgetNotes = (usage: Usage, { privacy }: Policy): Note[] => {
  const text = `The policy gives ${usage} no budget, so a group would refuse this. The trial uses that of analytics.`;
  return privacy.subjectLimitMicroRho[usage] === 0n ? [noteOf('budget-lent', text)] : [];
};
