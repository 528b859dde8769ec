/**
 * Gathers what a quote needs from the policy and the cluster: a table's Vaults, the remaining
 * budget and the prices. It then prices Tasks, and says why they would fail.
 *
 * Budgets are in rho, the privacy cost that adds up over Tasks. An odometer is the public record of
 * the rho spent in a Vault. A size band is the public range of a Vault's number of people.
 */
import {
  asRho,
  formatEpsilon,
  formatSym,
  ifSettable,
  mention,
  msg,
  noteOf,
  perTool,
  rhoFor,
  rhoOfEpsilon,
  type Message,
  type Note,
  type Rho,
} from '@scs/protocol/core';
import { budgetName, overlapOf, type Policy, type Usage } from '@scs/protocol/governance';
import { noiseDraws, type NoiseShares } from '@scs/protocol/plan';
import { privacyLoss, type PrivacyLoss } from '@scs/protocol/privacy';
import type { VaultChoice } from '@scs/protocol/resources';
import { bandSubjects, priceOf } from '@scs/protocol/rules';
import {
  checkCircuitSize,
  costProblem,
  encodeSqlPlan,
  isJoin,
  PlanError,
  priceFactorOf,
  type JoinMember,
  type Table,
} from '@scs/protocol/sql';
import { missingText, type Coverage } from '@scs/protocol/task';
import { resolvedPlan, sentencesOf } from '@scs/planner';
import type { Catalogue } from '@scs/protocol/catalogue';
import { ScsError } from '../../errors.ts';
import type { KubeAccess } from '../../kube/client.ts';
import type { PublicOdometer, PublishedSlot } from '../../kube/objects.ts';
import { allowanceOf, estimateBudget, tightestOdometers, type Allowance } from '../../task/budget-estimate.ts';
import {
  availabilityOf,
  awayWarnings,
  expectedShares,
  mostVaults,
  type AskedVault,
  type VaultAvailability,
  type VaultRequirements,
} from '../../task/vault-availability.ts';
import type { Setting } from './bounds/sum-bound.ts';
import type { Target } from './budget/target-error.ts';
import type { StatedOutside } from './outside-warnings.ts';
import type { StatedPeriod, StatedPeriods } from './period-warnings.ts';
import type { TaskRequest } from './runner.ts';
import { chargesOf, microRhoOf, type Charge } from './sites/charge.ts';

/** The Vaults of each table and their budgets, as the masters publish them. */
export type PublishedOffers = Pick<KubeAccess, 'vaultSlots' | 'odometers'>;

/** The terms of a report's Tasks, beside their plans. */
export interface Terms {
  /** The default is query. */
  readonly class?: 'query' | 'train' | 'compute';
  readonly usage: Usage;
  /** The policy's minimum applies where it is larger. */
  readonly minimum: number;
  /** Undefined stands for all Vaults of the table. */
  readonly vaults: VaultChoice | undefined;
  /** The Vaults of a join, sorted by name, once they are chosen. */
  readonly joined?: readonly JoinMember[] | undefined;
  /** Undefined stands for all chosen Vaults that take the Task. */
  readonly quorum: number | undefined;
  /** For all Tasks of the report together, in base units of SYM. */
  readonly maxFee: bigint | undefined;
  readonly submitter: string | undefined;
  /** The submitter's enterprise, whose Vaults' noise does not count. */
  readonly affiliation?: string | undefined;
}

export interface Balance {
  readonly vault: string;
  readonly rho: Rho;
}

export interface QuoteContext {
  readonly policy: Policy;
  /** Absent in a trial, whose catalogue deprecates nothing. */
  readonly catalogue?: Catalogue;
  readonly terms: Terms;
  /** These say how the policy changes the terms. */
  readonly termsNotes?: readonly Note[];
  /** Undefined where no cluster shows the Vaults. */
  readonly availability: VaultAvailability | undefined;
  /** Without a cluster, these are as many and as large as they can be. */
  readonly vaults: readonly AskedVault[];
  /** A table has one if each of its Vaults states one. */
  readonly periods?: StatedPeriods | undefined;
  /** The columns that those Vaults clamp or drop, also in the tables that links lead to. */
  readonly outside?: readonly StatedOutside[] | undefined;
  /** These Vaults offer related tables, but none of the report's. */
  readonly absent?: readonly string[];
  /** Set for a join. */
  readonly joinedTables?: readonly Table[];
  /** Whether a join's Vaults follow from a choice that its spec may not show. */
  readonly hasUnsignedChoice?: boolean;
  readonly quorum: number;
  /** Set if the Vaults will share their noise. */
  readonly noiseShares?: NoiseShares | undefined;
  readonly setting: Setting;
  /** The rho that one submitter may spend in a Vault until budgets come back. */
  readonly epochRho: Rho;
  /** The rho that a quorum of the Vaults still has for this submitter. */
  readonly leftRho: Rho;
  /** The same for each Vault, the largest first. */
  readonly balances?: readonly Balance[];
  /** The budget that is left under each owner's rule that leaves less than the policy does. */
  readonly ruleBalances?: readonly Balance[];
  /** The most rho that one Task may cost. */
  readonly taskRho: Rho;
  /** Set if the Vaults' rules for this submitter leave no quorum. */
  readonly ruleObstacle?: ScsError | undefined;
  /** These say whose approval is needed, and which Vaults will refuse or lack a column. */
  readonly ruleWarnings?: readonly Note[];
  /** These Vaults have failed a Task of this question. GROUP BY vault does without them if its quorum allows. */
  readonly lost?: Coverage['missing'] | undefined;
  /** The newest planner whose plans the group and the owners' approvals allow for a report. */
  readonly planner?: number;
}

/** Kubernetes names have no underscores, so the masters name a Domain with dashes. */
export const domainObject = ({ name }: Pick<Table, 'name'>): string => name.replaceAll('_', '-');

/** The names of the tables, and then of those that their linked columns read. */
const withLinked = (tables: readonly Table[]): string[] => {
  const linked = tables.flatMap(({ columns }) => columns.flatMap(({ reads = [] }) => reads.map(({ table }) => table)));
  return [...new Set([...tables.map(({ name }) => name), ...linked])];
};

/**
 * Reads one list of slots, which are Vaults' published offers, for each of `tables` and for each
 * table that their columns link to. If that makes several lists, an extra list is put first. It has
 * one slot for each Vault that serves any of `tables`.
 */
export const slotsOf = async (
  tables: readonly Table[],
  kube: PublishedOffers | undefined,
): Promise<(readonly PublishedSlot[])[]> => {
  const slots = await Promise.all(
    withLinked(tables).map(async (name) => (await kube?.vaultSlots(domainObject({ name }))) ?? []),
  );
  if (slots.length === 1) return slots;
  const serving = slots
    .slice(0, tables.length)
    .flat()
    .filter(({ sizeBand }) => sizeBand !== undefined);
  const byVault = new Map(serving.map((slot) => [slot.vault, slot]));
  return [[...byVault.values()], ...slots];
};

const periodOf = (vaults: readonly AskedVault[]): StatedPeriod | undefined => {
  const periods = vaults.map(({ period }) => period);
  if (periods.length === 0 || !periods.every((period) => period !== undefined)) return undefined;
  const days = periods.flatMap(({ first, last }) => [first, last]).toSorted();
  return { first: days[0]!, last: days.at(-1)! };
};

/** `slots` ends with those of each table of `withLinked`. */
const outsideOf = (
  tables: readonly Table[],
  slots: readonly (readonly PublishedSlot[])[],
  asked: readonly AskedVault[],
): StatedOutside[] => {
  const names = withLinked(tables);
  return slots
    .slice(-names.length)
    .flatMap((ofTable, i) =>
      ofTable.flatMap(({ vault, outside }) =>
        outside && asked.some((one) => one.vault === vault) ? { ...outside, vault, table: names[i]! } : [],
      ),
    );
};

const requirementsOf = (terms: Terms): VaultRequirements => ({
  class: terms.class ?? 'query',
  usage: terms.usage,
  submitter: terms.submitter,
  choice: terms.vaults,
  vault: undefined,
  program: undefined,
});

/** Nameless Vaults of the largest size band, for a quote where no cluster shows the real ones. */
const assumedVaults = (policy: Policy, count: number): AskedVault[] => {
  const largest = { vault: '', sizeBand: policy.fees.query.perSizeBand.length - 1 };
  return Array.from({ length: count }, () => largest);
};

/** The largest comes first. A Vault without an odometer has the whole share. */
const balancesOf = (
  odometers: readonly PublicOdometer[],
  allowance: Allowance,
  { terms, vaults, quorum }: Pick<QuoteContext, 'terms' | 'vaults' | 'quorum'>,
): Balance[] => {
  const { usage, submitter } = terms;
  const tightest = tightestOdometers([odometers], usage, allowance, submitter);
  const balances = estimateBudget(tightest, { usage, microRho: 1n }, quorum, submitter).vaults;
  const leftIn = (vault: string): bigint =>
    balances.find((balance) => balance.vault === vault)?.left ?? allowance.share;
  return vaults.map(({ vault }) => ({ vault, rho: asRho(leftIn(vault)) })).toSorted((a, b) => b.rho - a.rho);
};

/** Each Vault must have the table and the `further` ones. */
export const quoteContextOf = async (
  table: Table,
  policy: Policy,
  terms: Terms,
  kube: PublishedOffers | undefined,
  further: readonly Table[] = [],
): Promise<QuoteContext> => {
  const { usage, submitter, affiliation, vaults: choice } = terms;
  const tables = [table, ...further];
  // A table's `overlapBound` is the most Vaults in which it can hold the same person.
  const overlaps = tables.map((one) => one.overlapBound);
  const places = Math.max(...overlaps);
  // A Vault has one account for a usage, and each of its domains shows it.
  const [slots, odometers] = await Promise.all([slotsOf(tables, kube), kube?.odometers(domainObject(table))]);

  const availability = availabilityOf(requirementsOf(terms), slots);
  const vaults = availability?.able ?? assumedVaults(policy, mostVaults(choice, Math.min(...overlaps)));
  const quorum = terms.quorum ?? Math.max(1, vaults.length);

  const allowance = allowanceOf(policy, usage, places);
  const balances = balancesOf(odometers ?? [], allowance, { terms, vaults, quorum });

  const minimum = Math.max(terms.minimum, policy.privacy.minimumResultCardinality);
  const overlapBound = overlapOf(policy, places);
  const noiseShares = expectedShares({ overlapBound }, vaults, { quorum, submitter, affiliation }, policy);
  return {
    policy,
    terms: { ...terms, minimum },
    availability,
    vaults,
    periods: new Map(tables.map(({ name }) => [name, periodOf(vaults)])),
    outside: outsideOf(tables, slots, vaults),
    quorum,
    noiseShares,
    setting: {
      draws: noiseDraws({ vaults: Math.max(1, vaults.length), noiseShares }),
      threshold: minimum * overlapBound,
    },
    epochRho: asRho(allowance.share),
    leftRho: balances[quorum - 1]?.rho ?? 0,
    balances,
    taskRho: rhoFor(policy.privacy.maxEpsilonPerTask),
  };
};

/** Lets a question buy what clipping took from each cell. A new context buys none. */
export const withCellLosses = (context: QuoteContext): QuoteContext => ({
  ...context,
  setting: { ...context.setting, hasCellLosses: true },
});

/** The context of an ordinary Task that asks `only` some of the question's Vaults, and needs them all. */
export const withOnly = (context: QuoteContext, only: readonly string[] | undefined): QuoteContext => {
  if (!only) return context;
  const { availability, terms } = context;
  const vaults = availability
    ? context.vaults.filter(({ vault }) => only.includes(vault))
    : context.vaults.slice(0, only.length);
  return {
    ...context,
    terms: { ...terms, vaults: { names: [...only] }, joined: undefined },
    availability: availability && { ...availability, able: vaults, unable: [] },
    vaults,
    quorum: only.length,
  };
};

export interface Cost {
  /** In base units of SYM. */
  readonly price: bigint;
  /** The charge to a person's budget in each Vault. */
  readonly rho: Rho;
  readonly privacyLoss: PrivacyLoss;
}

export const costOf = (
  requests: readonly Pick<TaskRequest, 'epsilon' | 'plan' | 'only'>[],
  context: QuoteContext,
): Cost => {
  const { policy, vaults } = context;
  const { leastMicroRhoPerTask: least = 0n, deltaExponent, vaultsPerPerson: overlapBound } = policy.privacy;
  let price = 0n;
  const charges: Charge[] = [];
  for (const { epsilon, plan, only } of requests) {
    price += priceOf(policy, withOnly(context, only).vaults, { epsilon, priceFactor: priceFactorOf(plan) });
    charges.push(...chargesOf(only, Math.max(Number(rhoOfEpsilon(epsilon)), Number(least))));
  }
  const microRho = BigInt(microRhoOf(charges));
  const loss = privacyLoss({ microRho, vaults: Math.max(1, vaults.length), overlapBound }, deltaExponent);
  return { price, rho: asRho(microRho), privacyLoss: loss };
};

/** The fields of a Task's spec that follow from its terms. */
export const specTermsOf = ({ terms, quorum }: QuoteContext, epsilon: string) => ({
  class: terms.class ?? 'query',
  usage: terms.usage,
  ...(terms.joined && { join: { vaults: [...terms.joined] } }),
  privacy: { epsilon, minimumResultCardinality: terms.minimum },
  coordination: { quorum, ...(terms.vaults && { vaults: terms.vaults }) },
});

export const specOf = (request: TaskRequest, quoteContext: QuoteContext) => ({
  ...specTermsOf(withOnly(quoteContext, request.only), formatEpsilon(request.epsilon)),
  sql: request.text,
  sqlPlan: encodeSqlPlan(request.plan),
  maxFee: formatSym(costOf([request], quoteContext).price),
});

/** The people that the size bands allow. A Vault usually has more than the band below its own. */
export const peopleOf = ({ policy, vaults, availability, terms }: QuoteContext): Target['people'] => {
  const most = availability?.able.reduce((sum, { sizeBand }) => sum + bandSubjects(policy, sizeBand), 0);
  const fewestIn = (side: typeof vaults): number =>
    side.reduce((sum, { sizeBand }) => sum + (sizeBand > 0 ? bandSubjects(policy, sizeBand - 1) : 0), 0);
  // The sides of a join hold the same people, so the smallest one counts.
  const sides = Map.groupBy(vaults, ({ vault }) => terms.joined?.find((member) => member.vault === vault)?.domain);
  const fewest = sides.size > 0 ? Math.min(...sides.values().map(fewestIn)) : 0;
  return most ? { fewest, most } : undefined;
};

export const percentOfEpoch = (rho: Rho, { epochRho }: QuoteContext): string =>
  `${Number(((100 * rho) / epochRho).toPrecision(3))}%`;

/** Such as "2% of this quarter's budget". */
export const shareOfBudget = (rho: Rho, quoteContext: QuoteContext): string =>
  `${percentOfEpoch(rho, quoteContext)} of ${budgetName(quoteContext.policy)}`;

/** Warns of the Vaults that don't take the Task, and of spare ones with less than `rho` left. */
const lackWarnings = (
  { able, unable }: VaultAvailability,
  { balances = [], leftRho }: QuoteContext,
  rho: Rho,
): Note[] => {
  const exhausted = rho > leftRho ? [] : balances.filter((balance) => balance.rho < rho);
  const named = [...unable, ...exhausted.map(({ vault }) => ({ vault, reason: 'BudgetExhausted' }))];
  if (named.length === 0 || able.length === 0) return [];
  const sites = named.map(({ vault }) => vault);
  return [noteOf('vaults-lacking', `The answer will lack ${missingText(named)}.`, { sites })];
};

/** Names the Vaults that will not answer, or not yet. */
export const leftOutWarnings = (context: QuoteContext, rho = 0): Note[] => {
  const { terms, availability, quorum, absent, ruleWarnings = [] } = context;
  const warnings: Note[] = [];
  if (absent) {
    const text = `These Vaults offer only other tables, and are not asked: ${absent.join(', ')}.`;
    warnings.push(noteOf('vaults-not-asked', text, { sites: absent }));
  }
  if (availability) {
    const isJoined = terms.joined !== undefined;
    warnings.push(...lackWarnings(availability, context, rho));
    warnings.push(...awayWarnings(availability, quorum, isJoined ? undefined : mention('quorum')));
  }
  return [...warnings, ...ruleWarnings];
};

/**
 * Says why the join is too large for the joiner, which matches the Vaults' rows. The planner could
 * not check this, because the work grows with the number of Vaults.
 */
const joinerProblem = ({ plan }: TaskRequest, { joinedTables = [], terms }: QuoteContext): string | undefined => {
  if (!terms.joined) return undefined;
  try {
    const resolved = resolvedPlan(plan, joinedTables);
    if (isJoin(resolved)) checkCircuitSize(resolved, terms.joined);
    return undefined;
  } catch (error) {
    if (!(error instanceof PlanError)) throw error;
    return `${sentencesOf(error, joinedTables)} This join has ${terms.joined.length} Vaults.`;
  }
};

const quorumAdvice = (missing: readonly { readonly reason: string }[], terms: Terms): Message => {
  if (missing.some(({ reason }) => reason === 'ActorNotPermitted'))
    return 'Ask the owners to list you in spec.actors. If you have changed your key, they run vault accept-key instead.';
  return terms.class && terms.class !== 'query'
    ? `A Vault must offer each table for class ${terms.class} and usage ${terms.usage}. Its owners add these in spec.domains.`
    : msg`A Vault must offer each table of the report for its usage. Check ${mention('usage')}, and see kubectl symphony tables.`;
};

const quorumError = ({ unable }: VaultAvailability, { vaults, quorum, terms }: QuoteContext): ScsError => {
  const reasons = unable.length > 0 ? `: ${missingText(unable)}` : '';
  const fault = `${vaults.length} Vaults can answer, and ${quorum} must${reasons}.`;
  if (vaults.length === 0) return new ScsError('QuorumUnreachable', msg`${fault} ${quorumAdvice(unable, terms)}`);
  const canWait = quorum <= vaults.length + unable.length;
  const lower = canWait ? 'Wait, or ask for a partial answer with a quorum of' : 'Lower the quorum to';
  const advice = ifSettable(msg`${lower} ${vaults.length} (${mention('quorum')}).`, 'Wait.');
  return new ScsError('QuorumUnreachable', msg`${fault} ${advice}`);
};

/** Names the Vaults whose owners set the limit, because no vote of the group would raise it. */
export const ownersLimitRemark = ({ ruleBalances = [], leftRho }: QuoteContext): string => {
  const vaults = ruleBalances.filter(({ rho }) => rho === leftRho).map(({ vault }) => vault);
  return vaults.length > 0
    ? ` The limit is your share in ${vaults.join(', ')}, which the owner can raise (budgetPercent).`
    : '';
};

const budgetError = (rho: Rho, quoteContext: QuoteContext): ScsError => {
  // This rounds down to a tenth of a percent, so that the advised budget is really left.
  const percentLeft = Math.floor((1000 * quoteContext.leftRho) / quoteContext.epochRho) / 10;
  const less = ifSettable(
    msg`Ask with ${mention('budget', `${percentLeft}%`)} or less`,
    msg`Lower ${mention('epsilon')} (half of it takes a quarter of the budget)`,
  );
  const instead = percentLeft > 0 ? msg`${less}, or wait` : 'Wait';
  return new ScsError(
    'BudgetExhausted',
    msg`This takes ${shareOfBudget(rho, quoteContext)}, and ${percentLeft}% is left. ${instead} until budget comes back.${ownersLimitRemark(quoteContext)}`,
  );
};

/** Says why too few Vaults can answer, or the cost can't be paid. */
export const spendingObstacle = (
  { rho, price }: Cost,
  quoteContext: QuoteContext,
  priceRemark = '',
): ScsError | undefined => {
  const { availability, quorum, vaults, leftRho, terms } = quoteContext;
  if (availability && vaults.length < quorum) return quorumError(availability, quoteContext);
  if (rho > leftRho) return budgetError(rho, quoteContext);
  if (terms.maxFee !== undefined && price > terms.maxFee && availability) {
    const limit = perTool({ command: 'it' }, ifSettable(mention('max-fee'), 'it'));
    return new ScsError(
      'FeeAboveMaximum',
      msg`This costs ${formatSym(price)} SYM${priceRemark}, and the maximum fee is ${formatSym(terms.maxFee)} SYM. Raise ${limit}.`,
    );
  }
  return undefined;
};

/**
 * Why these Tasks would fail. It is asked before the first, so that no bound is paid for in vain.
 */
export const obstacleTo = (requests: readonly TaskRequest[], quoteContext: QuoteContext): ScsError | undefined => {
  if (requests.length === 0) return undefined;
  if (quoteContext.ruleObstacle) return quoteContext.ruleObstacle;
  const tooExpensive = requests.map(({ plan }) => costProblem(plan)).find(Boolean);
  if (tooExpensive) return new ScsError('SqlTooLarge', `${tooExpensive[0]!.toUpperCase()}${tooExpensive.slice(1)}.`);
  const tooLarge = joinerProblem(requests.at(-1)!, quoteContext);
  if (tooLarge) return new ScsError('SqlTooLarge', tooLarge);
  const priceRemark = requests.some(({ purpose }) => purpose !== 'answer')
    ? ', with the Task that finds the bounds'
    : '';
  return spendingObstacle(costOf(requests, quoteContext), quoteContext, priceRemark);
};
