/**
 * Predicts how the masters would resolve a manifest, before it is signed (rules S6, K1, B4). It
 * uses only the genesis and public figures, so it charges nothing and sends nothing.
 */
import { ownIn, semanticVersion, type OwnAttributesOf } from '@scs/protocol/catalogue';
import {
  explain,
  formatEpsilon,
  formatSym,
  noteOf,
  parseEpsilon,
  parseSym,
  percentText,
  textsOf,
  type Note,
  type Rejection,
} from '@scs/protocol/core';
import { affiliationInGenesis, isPilot, needsCoins, type Genesis, type Policy } from '@scs/protocol/governance';
import {
  audienceOf,
  cellsPerSubjectOf,
  computeOf,
  measuresOf,
  noiseSharesText,
  planDigest,
  runsProgram,
  sharedNoiseOf,
  spendingOf,
  storedPlan,
  trainingOf,
  withClearSums,
  withRecordCap,
  type NoiseShares,
  type Plan,
  type PlanMeasure,
} from '@scs/protocol/plan';
import { lossText, personLossText, privacyLoss, type PrivacyLoss } from '@scs/protocol/privacy';
import type { TaskSpec } from '@scs/protocol/resources';
import {
  bandSubjects,
  isServed,
  costRejection,
  loadRejection,
  withPriceFactor,
  priceOf,
  resolveTerms,
  singleVaultMessage,
  specProblem,
} from '@scs/protocol/rules';
import { termsOf } from '@scs/protocol/task';
import { ScsError } from '../errors.ts';
import { measureName } from '../spec-query/measures.ts';
import { suppressionOf, type Suppression } from '../sql/quote/suppression.ts';
import {
  availabilityWarnings,
  expectedShares,
  ownProgram,
  PROGRAM_WARNING,
  type VaultAvailability,
} from '../task/vault-availability.ts';
import { expectedError, type ExpectedError } from './expected-error.ts';
import { forecastOf, forecastText, forecastWarnings, type Forecast } from '../spec-train/forecast.ts';
import { epsilonLine, line, listed, scopeLines, suppressionLine } from './plan-lines.ts';
import { largestBands, quotesOf, type PriceQuote } from './price-quotes.ts';
import { checkModule } from './resolve-compute.ts';
import { withoutThreshold, type Quote } from '../sql/quote/quote.ts';
import { generalNotes } from '../sql/asking/quote.ts';
import { notesIn, type Tool } from '../sql/output/tools.ts';
import { allowanceOf } from '../task/budget-estimate.ts';

/** The noise and the privacy loss grow with the number of Vaults that answer. */
export interface ExpectedAccuracy {
  readonly vaults: number;
  /** Set if the cluster shows that the Vaults will share their noise. */
  readonly noiseShares?: NoiseShares | undefined;
  /** Set if no cluster shows the Vaults, and the policy would let this many share their noise. */
  readonly mayShareNoise?: true;
  readonly errors: readonly ExpectedError[];
  readonly privacyLoss: PrivacyLoss;
  /** These also appear among the task's warnings. */
  readonly warnings: readonly Note[];
}
export interface ResolvedTask {
  readonly expected: ExpectedAccuracy;
  /** The number of Vaults that must answer. Undefined if all must and their number is unknown. */
  readonly quorum: number | undefined;
  readonly submitter: string;
  readonly affiliation?: string | undefined;
  readonly plan: Plan;
  readonly digest: string;
  readonly semanticVersion: string;
  readonly policy: Policy;
  readonly policyVersion: number;
  readonly warnings: readonly Note[];
  /** Present for a training. */
  readonly forecast?: Forecast;
  readonly suppression: Suppression;
  /**
   * Maximum prices: for the named Vaults, or else for the cheapest and the most expensive possible
   * set.
   */
  readonly quotes: readonly PriceQuote[];
  /** Present if the cluster shows the Vaults that would be asked. */
  readonly price?: { readonly amount: bigint; readonly vaults: readonly string[] } | undefined;
  readonly maxFee: bigint;
  /**
   * A subject's privacy budget for this usage until replenishment, and its epsilon at the policy's
   * delta (B1, B7).
   */
  readonly limit: { readonly microRho: bigint; readonly epsilon?: string; readonly deltaExponent?: number };
  /** The micro-rho that one submitter may use of each Vault's budget, at most (B4). */
  readonly share: { readonly microRho: bigint; readonly basisPoints: number };
  /**
   * How often the budget is replenished. Absent if two masters must approve each replenishment
   * (B2).
   */
  readonly replenishment?: { readonly epochs: number; readonly epochMs: number };
}

export const refuse = (rejection: Rejection): never => {
  throw new ScsError(rejection.code, explain(rejection));
};

/** Only hashed attributes depend on the epoch, and they are shown the same way in every epoch. */
const ANY_EPOCH = 0;

const checkSpec = (spec: TaskSpec, genesis: Genesis): void => {
  const { policy } = genesis;
  if (!isServed(spec.class)) refuse({ code: 'ClassNotSupported', class: spec.class });
  const problem = specProblem(spec, policy, { isFree: isPilot(genesis) });
  if (problem !== undefined) refuse({ code: 'SpecInvalid', problem });
  const asked = parseEpsilon(spec.privacy.epsilon);
  const maximum = policy.privacy.maxEpsilonPerTask;
  if (asked > maximum) refuse({ code: 'EpsilonAboveMaximum', asked, maximum });
};

const resolvePlan = (spec: TaskSpec, genesis: Genesis, own: OwnAttributesOf): { plan: Plan; deprecations: Note[] } => {
  const resolution = resolveTerms(termsOf(spec), genesis.catalogue, genesis.policy, ANY_EPOCH, own);
  if (!resolution.ok) return refuse(resolution.rejection);
  const priced = withPriceFactor(resolution.value.plan);
  return {
    plan: withClearSums(withRecordCap(priced)),
    deprecations: resolution.value.warnings.map((text) => noteOf('attribute-deprecated', text)),
  };
};

/** The Vaults must reach the quorum, and each of their size bands must have a price. */
const checkVaults = (plan: Plan, quorum: number, sizeBands: readonly number[] | undefined, policy: Policy): void => {
  if (plan.vault !== undefined && quorum > 1)
    refuse({ code: 'QuorumUnreachable', quorum, possible: 1, why: singleVaultMessage(plan.vault) });
  if (!sizeBands) return;
  const bandCount = policy.fees.query.perSizeBand.length;
  const unpriced = sizeBands.find((band) => band >= bandCount);
  if (unpriced !== undefined)
    throw new ScsError(
      'SizeBandUnknown',
      `Size band ${unpriced} has no price; the policy has bands 0 to ${bandCount - 1}.`,
    );
  const possible = sizeBands.length;
  if (possible < quorum)
    refuse({ code: 'QuorumUnreachable', quorum, possible, why: 'no more Vaults were given in --vaults' });
};

/**
 * Applies the masters' checks, and predicts the plan, the price and the accuracy. `sizeBands` has
 * the public size band of each Vault that would be asked, if known. `own` looks up the Vaults' own
 * attributes (S3). Throws ScsError with the code and message with which the masters would reject
 * the task.
 */
export const resolveTask = (
  spec: TaskSpec,
  genesis: Genesis,
  sizeBands: readonly number[] | undefined,
  own: OwnAttributesOf = ownIn(genesis.catalogue),
): ResolvedTask => {
  const { policy, catalogue } = genesis;
  const { quorum } = spec.coordination;
  checkSpec(spec, genesis);
  const { plan, deprecations } = resolvePlan(spec, genesis, own);
  checkVaults(plan, quorum, sizeBands, policy);
  const worstCaseBands = largestBands(spec, genesis, plan);
  const quotes = quotesOf(spec, genesis, plan, sizeBands);
  if (runsProgram(plan)) checkModule(spec, plan.compute);
  const overLimit = costRejection(plan) ?? loadRejection(plan, sizeBands ?? [0], spec.deadlineSeconds, policy);
  if (overLimit) refuse(overLimit);
  const maxFee = parseSym(spec.maxFee);
  const lowestPrice = quotes[0]!.amount;
  if (lowestPrice > maxFee) refuse({ code: 'FeeAboveMaximum', quote: lowestPrice, maximum: maxFee });

  const forecast = forecastOf(plan, policy, sizeBands ?? worstCaseBands);
  const expected = expectedOf(plan, policy, sizeBands, worstCaseBands.length, 'unknown');
  const { share: microRho } = allowanceOf(policy, plan.usage, plan.overlapBound);
  const share = { microRho, basisPoints: policy.privacy.actorShareBasisPoints };
  return {
    expected,
    quorum,
    submitter: spec.submitter,
    affiliation: affiliationInGenesis(genesis, spec.submitter),
    plan,
    digest: planDigest(plan),
    semanticVersion: semanticVersion(catalogue),
    policy,
    policyVersion: policy.version,
    warnings: [
      ...deprecations,
      ...(forecast ? forecastWarnings(forecast, plan.epsilon) : []),
      ...aboveShareWarnings(plan, share),
      ...expected.warnings,
      ...(ownProgram(plan) ? [PROGRAM_WARNING] : []),
    ],
    ...(forecast && { forecast }),
    suppression: suppressionOf(spec, plan),
    quotes,
    maxFee,
    limit: limitOf(policy, plan.usage),
    share,
    ...(policy.privacy.replenishEpochs && {
      replenishment: { epochs: policy.privacy.replenishEpochs, epochMs: policy.epoch.lengthMs },
    }),
  };
};

/** Whether the policy lets so many Vaults share their noise, if each has its own enterprise. */
const canShareNoise = (plan: Plan, count: number, policy: Policy): boolean => {
  const vaults = Array.from({ length: count }, (_, i) => ({ vault: `${i}`, enterprise: `${i}`, sharesNoise: true }));
  return sharedNoiseOf(plan, { vaults, quorum: count, submitter: undefined }, policy) !== undefined;
};

/**
 * Predicts the errors and the privacy loss. If it is unknown whether the Vaults share their noise,
 * each figure takes its worse case: the error assumes that they don't, and the loss that they do.
 */
export const expectedOf = (
  plan: Plan,
  policy: Policy,
  sizeBands: readonly number[] | undefined,
  vaultsAtMost: number,
  shares: NoiseShares | 'unknown' | undefined,
): ExpectedAccuracy => {
  const vaults = sizeBands?.length ?? vaultsAtMost;
  const noiseShares = shares === 'unknown' ? undefined : shares;
  const mayShareNoise = shares === 'unknown' && canShareNoise(plan, vaults, policy);
  const subjectsAtMost = sizeBands?.reduce((sum, band) => sum + bandSubjects(policy, band), 0);
  const { pureEpsilon, ...spending } = spendingOf(plan, vaults);
  const loss = privacyLoss(
    { ...spending, pureEpsilon: noiseShares || mayShareNoise ? undefined : pureEpsilon },
    policy.privacy.deltaExponent,
  );
  const sum = { vaults, ...(noiseShares && { noiseShares }) };
  return {
    ...sum,
    ...(mayShareNoise && { mayShareNoise }),
    ...expectedError(plan, sum, subjectsAtMost),
    privacyLoss: loss,
  };
};

/** Refines the estimate with the Vaults that the cluster shows, in place of the worst case. */
export const withAvailability = (
  resolved: ResolvedTask,
  availability: VaultAvailability,
  quorum: number,
): ResolvedTask => {
  const { plan, policy, submitter, affiliation } = resolved;
  // `able` Vaults accept the task. `asked` are those of them that also have the budget for it.
  const { able, asked } = availability;
  const answering = asked.length >= quorum ? asked : able;
  const bands = answering.map(({ sizeBand }) => sizeBand);
  const shares = expectedShares(plan, answering, { quorum, submitter, affiliation }, policy);
  const expected = bands.length > 0 ? expectedOf(plan, policy, bands, bands.length, shares) : resolved.expected;
  const superseded = [PROGRAM_WARNING, ...resolved.expected.warnings];
  const others = resolved.warnings.filter(({ code }) => superseded.every((one) => one.code !== code));
  return {
    ...resolved,
    expected,
    quorum,
    price:
      asked.length >= quorum
        ? { amount: priceOf(policy, asked, plan), vaults: asked.map(({ vault }) => vault) }
        : undefined,
    warnings: [...availabilityWarnings(availability, quorum), ...others, ...expected.warnings],
  };
};

/** Adds a quote's notes, except those that have their own place in the description. */
export const withNotesOf = (resolved: ResolvedTask, quote: Quote | undefined, tool: Tool): ResolvedTask => {
  const notes = quote ? withoutThreshold(generalNotes(quote)) : [];
  const own = resolved.warnings.filter(({ code }) => notes.every((note) => note.code !== code));
  return { ...resolved, warnings: notesIn(tool, [...notes, ...own]) };
};

const limitOf = ({ privacy }: Policy, usage: Plan['usage']): ResolvedTask['limit'] => {
  const { deltaExponent, subjectLimitMicroRho } = privacy;
  const microRho = subjectLimitMicroRho[usage] ?? 0n;
  if (deltaExponent === undefined) return { microRho };
  return { microRho, epsilon: privacyLoss({ microRho, vaults: 1 }, deltaExponent).epsilon, deltaExponent };
};

const aboveShareWarnings = (plan: Plan, share: ResolvedTask['share']): Note[] => {
  const { microRho } = plan;
  if (microRho <= share.microRho || trainingOf(computeOf(plan))) return [];
  const text = `The task will be rejected: it takes ${percentText(microRho, share.microRho)} of your share. Lower epsilon.`;
  return [noteOf('rejection-expected', text)];
};

const measureText = (measure: PlanMeasure): string =>
  measure.kind === 'quantile'
    ? `${measureName(measure)}, by the grid ${measure.grid.join(', ')}`
    : `${measureName(measure)}, each subject's total clipped to ${measure.low}..${measure.high}`;

const describeReplenishment = ({ replenishment, policy }: ResolvedTask): string => {
  if (policy.privacy.yearlyLimit?.schedule) return 'what is spent comes back on 1 January';
  if (policy.privacy.yearlyLimit) return 'what is spent comes back with each quarter of the year';
  if (!replenishment) return 'what is spent comes back only when two masters approve it';
  const epochs = replenishment.epochs === 1 ? 'epoch' : `${replenishment.epochs} epochs`;
  return `what is spent comes back every ${epochs} of ${replenishment.epochMs / 60_000} min`;
};

const shareText = ({ share: { microRho, basisPoints }, plan }: ResolvedTask): string =>
  `${basisPoints / 100} % of each Vault's budget; this task takes ${percentText(plan.microRho, microRho)} of that`;

/**
 * States the loss of a person who is in more Vaults than the overlap bound. Twice the Vaults lose
 * twice the rho, or four times where the noise is shared (B1, B9).
 */
const beyondOverlapLines = ({
  plan,
  policy,
  expected: { vaults, noiseShares, mayShareNoise },
}: ResolvedTask): string[] => {
  const overlapBound = plan.overlapBound;
  const vaultCount = Math.min(vaults, 2 * plan.overlapBound);
  if (vaultCount <= overlapBound) return [];
  const { pureEpsilon, microRho } = spendingOf(plan, vaultCount);
  const linesFor = (spending: Parameters<typeof privacyLoss>[0]): string[] => {
    const loss = privacyLoss(spending, policy.privacy.deltaExponent);
    return [line('', `at most ${lossText(loss)} for a person in ${vaultCount}`)];
  };
  if (!noiseShares && !mayShareNoise) return linesFor({ microRho, pureEpsilon, vaults: vaultCount });
  // This is microRho * vaultCount / overlapBound, rounded up.
  const sharedMicroRho = (microRho * BigInt(vaultCount) + BigInt(overlapBound - 1)) / BigInt(overlapBound);
  return linesFor({ microRho: sharedMicroRho, vaults: vaultCount });
};

const limitLines = ({ epsilon, deltaExponent }: ResolvedTask['limit']): string[] => {
  if (epsilon === undefined) return [];
  const loss = lossText({ epsilon, delta: Number(`1e-${deltaExponent}`) });
  return [line('limit', `${loss} a subject until replenishment, of all tasks and Vaults together`)];
};
const priceLines = ({ price, quotes, maxFee }: ResolvedTask): string[] => {
  const isFeeLow = (price ? [price] : quotes).some(({ amount }) => amount > maxFee);
  return [
    ...(price
      ? [line('price', `${formatSym(price.amount)} SYM if ${listed(price.vaults)} deliver`)]
      : quotes.map(({ over, amount }) => line('price at most', `${formatSym(amount)} SYM for ${over}`))),
    line('maxFee', `${formatSym(maxFee)} SYM${isFeeLow ? ': may be too low' : ''}`),
  ];
};

const outputLines = (plan: Plan): string[] => {
  const audience = audienceOf(plan);
  const cellsPerSubject = cellsPerSubjectOf(plan);
  const lines = (measuresOf(plan) ?? []).map((measure) => line('measure', measureText(measure)));
  if (audience)
    lines.push(line('audience', `kept by each Vault for ${audience.expiresSeconds} s, for its operator alone`));
  if (cellsPerSubject > 1) lines.push(line('cells a subject', `${cellsPerSubject}: noise grows with it`));
  return lines;
};

const sharedNoiseLines = ({ noiseShares, mayShareNoise, vaults }: ExpectedAccuracy): string[] => {
  const lines: string[] = [];
  if (noiseShares) lines.push(line('shared noise', noiseSharesText(noiseShares, vaults)));
  if (mayShareNoise) lines.push(line('shared noise', 'if the Vaults allow it; the error may then be smaller'));
  return lines;
};

export const resolvedLines = (resolved: ResolvedTask): string[] => {
  const { plan, warnings, suppression, limit, expected, quorum, forecast } = resolved;
  const lines = [
    line('plan', resolved.digest),
    line('semantic version', resolved.semanticVersion),
    line('policy version', String(resolved.policyVersion)),
    ...scopeLines(plan),
    ...outputLines(plan),
    epsilonLine(plan),
    ...sharedNoiseLines(expected),
    line('privacy loss', personLossText(expected.privacyLoss, expected.vaults)),
    ...beyondOverlapLines(resolved),
    ...limitLines(limit),
    line('budget', describeReplenishment(resolved)),
    line('your share', shareText(resolved)),
    suppressionLine(plan),
    ...expected.errors.map(({ figure, meaning }) => line('expected error', `${figure} ${meaning}`)),
    line('quorum', quorum === undefined ? 'all Vaults must answer' : `${quorum} must answer`),
  ];
  if (forecast) lines.push(line('quality', forecastText(forecast, resolved.quotes.at(-1)!.over)));
  if (needsCoins(resolved.policy)) lines.push(...priceLines(resolved));
  if (suppression.why !== undefined) lines.push(line('note', suppression.why));
  return [...lines, ...warnings.map((warning) => line('warning', warning.text))];
};

/** Amounts are in SYM, and epsilon is a decimal. */
export const resolvedJson = (resolved: ResolvedTask, budget?: object): string => {
  const { policy: _, submitter: _submitter, affiliation: _affiliation, ...shown } = resolved;
  const { plan, quotes, price, maxFee, limit, share, ...rest } = shown;
  return JSON.stringify(
    {
      ...rest,
      expected: { ...rest.expected, warnings: textsOf(rest.expected.warnings) },
      warnings: textsOf(rest.warnings),
      plan: { ...storedPlan(plan), epsilon: formatEpsilon(plan.epsilon), microRho: Number(plan.microRho) },
      quotes: quotes.map(({ over, amount }) => ({ over, amount: formatSym(amount) })),
      ...(price && { price: { ...price, amount: formatSym(price.amount) } }),
      maxFee: formatSym(maxFee),
      limit: { ...limit, microRho: String(limit.microRho) },
      share: { ...share, microRho: String(share.microRho) },
      ...(budget && { budget }),
    },
    (_name, value: unknown) => (typeof value === 'bigint' ? Number(value) : value),
    2,
  );
};
