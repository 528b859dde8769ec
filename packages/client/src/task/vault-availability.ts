/**
 * Predicts which Vaults a task would ask (rules C1, K1, M4), and words the errors and warnings for
 * those that it would lack. Each Domain object publishes a slot for each of its Vaults, which says
 * what that Vault accepts.
 */
import { ifSettable, msg, nearestName, noteOf, type Message, type Note } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { computeOf, noiseSharesOf, sharedNoiseOf, type NoiseShares, type Plan } from '@scs/protocol/plan';
import {
  largestVaults,
  matchingVaults,
  vaultChoiceText,
  type TaskSpec,
  type VaultChoice,
} from '@scs/protocol/resources';
import { missingText, type Coverage } from '@scs/protocol/task';
import { ScsError } from '../errors.ts';
import type { BudgetEstimate } from './budget-estimate.ts';
import type { PublishedSlot } from '../kube/objects.ts';

export interface AskedVault extends Pick<
  PublishedSlot,
  'enterprise' | 'sharesNoise' | 'period' | 'rules' | 'unsupplied' | 'imports'
> {
  readonly vault: string;
  readonly sizeBand: number;
}
export interface VaultAvailability {
  /**
   * The Vaults that accept such a task. `quorum: all` is their number, so an outage fails the task.
   */
  readonly able: readonly AskedVault[];
  /** The accepting Vaults that have enough privacy budget. */
  readonly asked: readonly AskedVault[];
  /** The chosen Vaults that don't accept such a task, each with its reason. */
  readonly unable: Coverage['missing'];
  /** The accepting Vaults that lack the budget at the moment. */
  readonly hindered: Coverage['missing'];
  /** The accepting Vaults that missed a task. They may be back, so they are asked all the same. */
  readonly away: readonly string[];
  /** Whether the task has its own program and some Vault does not show which programs it allows. */
  readonly programUnknown: boolean;
}
export interface VaultRequirements extends Pick<TaskSpec, 'class' | 'usage'> {
  readonly submitter: string | undefined;
  readonly choice?: VaultChoice | undefined;
  /** The one Vault whose own attributes the task uses. */
  readonly vault: string | undefined;
  /** The digest of the submitter's own program. */
  readonly program: string | undefined;
}

const NO_PROGRAM = 'does not allow this program';

export const ownProgram = (plan: Plan): string | undefined => {
  const program = computeOf(plan)?.program;
  return program?.kind === 'module' ? program.digest : undefined;
};

/** Says why a Vault would not take the task, given its slot in each domain. A missing field excludes no Vault. */
const exclusionReasonOf = (
  slots: readonly (PublishedSlot | undefined)[],
  { class: taskClass, usage, submitter, program }: VaultRequirements,
): string | undefined => {
  const offers = slots.every((slot) => slot?.classes?.includes(taskClass) && (slot.usages?.includes(usage) ?? true));
  if (!offers) return 'NotOffered';
  const { actors, active, programs } = slots[0]!;
  if (submitter !== undefined && actors && !actors.includes(submitter)) return 'ActorNotPermitted';
  if (active === false) return 'EnterpriseNotActive';
  if (program === undefined || !programs) return undefined;
  return programs.includes('all') || programs.includes(program) ? undefined : NO_PROGRAM;
};

/** The most Vaults that a choice can ask, in a domain that has room for `places` Vaults. */
export const mostVaults = ({ names, largest = Infinity }: VaultChoice = {}, places: number): number =>
  Math.min(places, largest, names?.length ?? Infinity);

const MAX_LISTED = 8;
export const listed = (words: readonly string[]): string =>
  words.slice(0, MAX_LISTED).join(', ') + (words.length > MAX_LISTED ? ` and ${words.length - MAX_LISTED} more` : '');

const checkAllKnown = (kind: 'name' | 'label', wanted: readonly string[], present: readonly string[]): void => {
  const unknown = wanted.find((one) => !present.includes(one));
  if (unknown === undefined) return;
  const nearest = nearestName(unknown, present);
  const there = present.length > 0 ? `They have ${listed(present)}.` : 'None has labels.';
  const hint = nearest === undefined ? there : `The nearest is ${nearest}.`;
  throw new ScsError('ChoiceFitsNoVault', `No Vault of the domain has the ${kind} ${unknown}. ${hint}`);
};

/**
 * Returns the slots that the choice matches. Throws ScsError if there is none, and for an unknown
 * name or label, because a misspelt one would give a smaller answer that looks complete.
 */
const chosenSlots = (choice: VaultChoice | undefined, slots: readonly PublishedSlot[]): readonly PublishedSlot[] => {
  const names = slots.map(({ vault }) => vault);
  const labels = [...new Set(slots.flatMap((slot) => slot.labels ?? []))].toSorted();
  checkAllKnown('name', choice?.names ?? [], names);
  checkAllKnown('label', choice?.labels ?? [], labels);
  const matching = matchingVaults(choice, slots);
  if (matching.length > 0) return matching;
  throw new ScsError(
    'ChoiceFitsNoVault',
    `No Vault fits all of '${vaultChoiceText(choice)}'. kubectl symphony describe lists a table's Vaults with their labels.`,
  );
};

const asAskedVault = (slot: PublishedSlot): AskedVault => {
  const { vault, sizeBand = 0, enterprise, sharesNoise, period, rules, unsupplied = [], imports } = slot;
  return {
    vault,
    sizeBand,
    ...(sharesNoise !== undefined && { enterprise, sharesNoise }),
    ...(period && { period }),
    ...(rules && { rules }),
    ...(unsupplied.length > 0 && { unsupplied }),
    ...(imports !== undefined && { imports }),
  };
};

/** Divides the chosen Vaults. An accepting slot gets the unsupplied columns of all domains. */
const splitByAcceptance = (
  chosen: readonly PublishedSlot[],
  domains: readonly (readonly PublishedSlot[])[],
  asking: VaultRequirements,
): { readonly accepting: readonly PublishedSlot[]; readonly excluded: Coverage['missing'] } => {
  const accepting: PublishedSlot[] = [];
  const excluded: { vault: string; reason: string }[] = [];
  for (const slot of chosen) {
    const inEachDomain = domains.map((slots) => slots.find(({ vault }) => vault === slot.vault));
    const unsupplied = inEachDomain.flatMap((one) => one?.unsupplied ?? []);
    const reason = exclusionReasonOf(inEachDomain, asking);
    if (reason === undefined) accepting.push({ ...slot, unsupplied });
    else excluded.push({ vault: slot.vault, reason });
  }
  return { accepting, excluded };
};

/**
 * `domains` has the Vault slots of each domain that the task reads, its own domain first. Returns
 * undefined if they show no Vault. Throws ScsError if the task's choice fits none.
 */
export const availabilityOf = (
  asking: VaultRequirements,
  domains: readonly (readonly PublishedSlot[])[],
  budget?: BudgetEstimate,
): VaultAvailability | undefined => {
  const [home = []] = domains;
  const serving = home.filter(({ vault, sizeBand }) => sizeBand !== undefined && (asking.vault ?? vault) === vault);
  if (serving.length === 0) return undefined;
  const { choice } = asking;
  const { accepting, excluded } = splitByAcceptance(chosenSlots(choice, serving), domains, asking);
  const able = largestVaults(choice, accepting);
  // `largest` chooses only among accepting Vaults, so the excluded ones don't count as missing.
  const unable = choice?.largest !== undefined && able.length > 0 ? [] : excluded;
  const exhausted = new Set(budget?.vaults.filter(({ tasks }) => tasks === 0n).map(({ vault }) => vault));
  return {
    able: able.map(asAskedVault),
    asked: able.filter(({ vault }) => !exhausted.has(vault)).map(asAskedVault),
    unable,
    hindered: able
      .filter(({ vault }) => exhausted.has(vault))
      .map(({ vault }) => ({ vault, reason: 'BudgetExhausted' })),
    away: able.filter(({ state }) => state === 'Away').map(({ vault }) => vault),
    programUnknown: asking.program !== undefined && able.some(({ programs }) => programs === undefined),
  };
};

/** Predicts the shares of the noise if all these Vaults deliver (rule B9). */
export const expectedShares = (
  plan: Parameters<typeof sharedNoiseOf>[0],
  asked: readonly AskedVault[],
  { quorum, ...side }: Omit<Parameters<typeof sharedNoiseOf>[1], 'vaults'>,
  policy: Policy,
): NoiseShares | undefined => {
  const vaults = asked.map(({ vault, enterprise = '', sharesNoise = false }) => ({ vault, enterprise, sharesNoise }));
  const sharedNoise = sharedNoiseOf(plan, { vaults, quorum: Math.min(quorum, vaults.length), ...side }, policy);
  const names = vaults.map(({ vault }) => vault);
  return sharedNoise && noiseSharesOf({ ...plan, sharedNoise }, names);
};

export const quorumOfAll = ({ able }: VaultAvailability): number => Math.max(1, able.length);

const shortfall = ({ able, unable }: VaultAvailability, quorum: number): string => {
  const reasons = unable.length > 0 ? `: ${missingText(unable)}` : '';
  return `${able.length} of ${able.length + unable.length} Vaults take this task, and it needs ${quorum}${reasons}.`;
};

/** Throws ScsError if too few Vaults accept such a task, so that waiting would not help. */
export const checkQuorum = (availability: VaultAvailability, quorum: number, plan: Plan): void => {
  const { able, unable } = availability;
  if (able.length >= quorum) return;
  const why = shortfall(availability, quorum);
  if (unable.some(({ reason }) => reason === NO_PROGRAM))
    throw new ScsError(
      'ProgramNotAllowed',
      `${why} Ask their operators to add ${ownProgram(plan)} to spec.programs of their Vaults.`,
    );
  const advice =
    plan.kind === 'join'
      ? 'A join needs all of its Vaults, so choose others.'
      : 'Lower spec.coordination.quorum, or write "all".';
  throw new ScsError('QuorumUnreachable', able.length > 0 ? `${why} ${advice}` : why);
};

export const PROGRAM_WARNING = noteOf(
  'program-unknown',
  "A Vault refuses a submitter's own program unless its spec.programs allows it, and it is not known here whether these Vaults do. A refusal costs nothing.",
);

/** `setting` is the place where the user can lower the quorum. A join has none. */
export const awayWarnings = ({ able, away }: VaultAvailability, quorum: number, setting?: Message): Note[] => {
  if (away.length === 0) return [];
  const present = able.length - away.length;
  const missed = `${listed(away)} missed an earlier Task, and may still be away.`;
  if (present >= quorum) return [noteOf('vaults-away', `${missed} The answer is then incomplete.`, { sites: away })];
  const instead = present > 0 && setting ? ifSettable(msg` For a partial answer, set ${setting} to ${present}.`) : '';
  return [noteOf('vaults-away', msg`${missed} This Task then fails, and costs nothing.${instead}`, { sites: away })];
};

export const availabilityWarnings = (availability: VaultAvailability, quorum: number): Note[] => {
  const { able, unable, hindered, programUnknown } = availability;
  if (able.length < quorum)
    return [noteOf('rejection-expected', `The task will be rejected. ${shortfall(availability, quorum)}`)];
  const answering = able.length - hindered.length;
  const hasQuorum = answering >= quorum;
  const warnings: Note[] = [];
  if (!hasQuorum && hindered.length > 0) {
    const otherwise =
      answering > 0 ? `, or set spec.coordination.quorum to ${answering} for a result without them` : '';
    const text = `The task needs ${quorum} Vaults and will be rejected while these can't answer: ${missingText(hindered)}. Wait${otherwise}.`;
    warnings.push(noteOf('rejection-expected', text, { sites: hindered.map(({ vault }) => vault) }));
  }
  const missing = hasQuorum ? [...unable, ...hindered] : unable;
  if (missing.length > 0) {
    const sites = missing.map(({ vault }) => vault);
    warnings.push(noteOf('vaults-lacking', `The result will lack ${missingText(missing)}.`, { sites }));
  }
  warnings.push(...awayWarnings(availability, quorum, 'spec.coordination.quorum'));
  if (programUnknown) warnings.push(PROGRAM_WARNING);
  return warnings;
};
