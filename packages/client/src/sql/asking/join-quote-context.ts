/** Chooses the Vaults of a join from their public offers, and says why a join can't run. */
import { mention, msg, perTool } from '@scs/protocol/core';
import type { Policy } from '@scs/protocol/governance';
import { largestVaults, matchingRefusal, matchingVaults, type VaultChoice } from '@scs/protocol/resources';
import { MAX_JOINED_VAULTS, type JoinMember, type Table } from '@scs/protocol/sql';
import { missingText } from '@scs/protocol/task';
import { onlyNames, type Report, type ReportJoin } from '@scs/planner';
import { ScsError, UsageError } from '../../errors.ts';
import type { PublishedSlot } from '../../kube/objects.ts';
import { availabilityOf } from '../../task/vault-availability.ts';
import { quoteContextOf, slotsOf, type PublishedOffers, type QuoteContext, type Terms } from './quote-context.ts';

/** The libraries take a quorum only as a number. */
const OR_ALL = perTool({ library: '', python: '' }, ', or write "all"');

/** One side of a join: its tables, its choice of Vaults, and the Vaults that offer them. */
interface Side {
  readonly table: Table;
  /** The other tables that each Vault of this side joins to `table`. */
  readonly further: readonly Table[];
  readonly choice: VaultChoice | undefined;
  /** A slot is one Vault's published offer. */
  readonly slots: readonly PublishedSlot[];
  /** The slots of each table, if the side has several. */
  readonly slotsByTable: readonly (readonly PublishedSlot[])[];
}

const chooseAdvice = ({ name }: Table): string =>
  `Choose them in FROM, as in ${name}(vaults => 'alder/main, birch/main').`;

const readSides = ({ sides }: ReportJoin, { vaults, joined }: Terms, kube?: PublishedOffers): Promise<Side>[] => {
  if (vaults && sides.length > 1)
    throw new UsageError(
      msg`Each table of a join has its own Vaults, so leave out ${mention('vaults')}. ${chooseAdvice(sides[0]!.table)}`,
    );
  return sides.map(async ({ table, further, vaults: inText }) => {
    const names = joined?.filter(({ domain }) => domain === table.name).map(({ vault }) => vault);
    if (names?.length === 0)
      throw new UsageError(`spec.join names no Vault for ${table.name}. Add one, or leave it out.`);
    const [slots = [], ...slotsByTable] = await slotsOf([table, ...further], kube);
    return { table, further, choice: names ? { names } : (inText ?? vaults), slots, slotsByTable };
  });
};

/** Says why the slot's Vault won't match its people by `identifier` with `others`, if it won't. */
const refusalOf = (
  { vault, matching }: PublishedSlot,
  identifier: string,
  others: readonly PublishedSlot[],
): ReturnType<typeof matchingRefusal> =>
  matchingRefusal(matching, { vault, identifier, vaults: others.map((other) => other.vault) });

/**
 * The chosen Vaults that accept this query. Throws ScsError if none does, or a named one does not.
 */
const acceptingSlots = ({ table, choice, slots, slotsByTable }: Side, { usage, submitter }: Terms): PublishedSlot[] => {
  // `agreeingVaults` picks the largest Vaults later, once it knows which have partners.
  const { largest: _, ...fitting } = choice ?? {};
  const asking = { class: 'query' as const, usage, submitter, choice: fitting, vault: undefined, program: undefined };
  const { able, unable } = availabilityOf(asking, [slots, ...slotsByTable])!;
  if (able.length === 0 || (onlyNames(choice) && unable.length > 0))
    throw new ScsError(
      'QuorumUnreachable',
      msg`A join needs the Vaults of ${table.name}, and these don't take it: ${missingText(unable)}. Check ${mention('usage')}, and see kubectl symphony describe ${table.name}.`,
    );
  return slots.filter(({ vault }) => able.some((one) => one.vault === vault));
};

const permitEachOther = (a: PublishedSlot, b: PublishedSlot, identifier: string): boolean =>
  a.vault !== b.vault && !refusalOf(a, identifier, [b]) && !refusalOf(b, identifier, [a]);

/** Prefers the slots that have a partner on each other side. */
const candidatesAmong = (
  slots: PublishedSlot[],
  otherSides: readonly PublishedSlot[][],
  identifier: string,
): PublishedSlot[] => {
  const partnered = slots.filter((slot) =>
    otherSides.every((side) => side.some((other) => permitEachOther(slot, other, identifier))),
  );
  if (partnered.length > 0) return partnered;
  // No slot has partners, so the join will be refused. Slots that at least offer the identifier are
  // preferred, because their refusal names the partner that is not permitted.
  const offeringIdentifier = slots.filter((slot) => !refusalOf(slot, identifier, []));
  return offeringIdentifier.length > 0 ? offeringIdentifier : slots;
};

/**
 * Chooses the Vaults of each side. A table whose Vaults are not named gets those that have a
 * partner in each other table. Throws ScsError if any two of them then don't agree.
 */
const agreeingVaults = (identifier: string, sides: readonly Side[], terms: Terms): PublishedSlot[][] => {
  const slotsBySide = sides.map((side) => acceptingSlots(side, terms));
  const chosen = sides.map(({ choice }, i) => {
    const slots = slotsBySide[i]!;
    if (onlyNames(choice)) return slots;
    // With a single table, its Vaults are matched with each other.
    const otherSides = sides.length === 1 ? [slots] : slotsBySide.toSpliced(i, 1);
    return largestVaults(choice, candidatesAmong(slots, otherSides, identifier));
  });
  const members = chosen.flat();
  for (const slot of members) {
    const refusal = refusalOf(slot, identifier, members);
    if (refusal)
      throw new ScsError(refusal.code, `${refusal.message}. Or ask other Vaults. ${chooseAdvice(sides.at(-1)!.table)}`);
  }
  return chosen;
};

const checkMembers = (members: readonly JoinMember[], { sides, namedVaults }: ReportJoin, { quorum }: Terms): void => {
  const names = members.map(({ vault }) => vault);
  const refuse = (problem: string): never => {
    throw new ScsError('ChoiceFitsNoVault', `${problem} ${chooseAdvice(sides.at(-1)!.table)}`);
  };
  const duplicate = names.find((name, i) => names.indexOf(name) < i);
  if (duplicate)
    refuse(
      `${duplicate} serves two tables of this join, and a Vault stands on one side only. Choose the same Vaults for both tables, or different ones for each.`,
    );
  if (names.length < 2 || names.length > MAX_JOINED_VAULTS)
    refuse(
      `A join takes 2 to ${MAX_JOINED_VAULTS} Vaults, and this one has ${names.length}: ${names.slice(0, 12).join(', ')}. Within one Vault, count by subject.`,
    );
  const isPooled = ({ name }: Table): boolean => members.filter(({ domain }) => domain === name).length > 1;
  const pooled = sides.find(({ table, needsOneVault }) => needsOneVault && isPooled(table))?.table;
  if (pooled)
    refuse(`This plan takes each subject of ${pooled.name} for a person, so it reads that table from one Vault.`);
  const nonMember = namedVaults.find((name) => !names.includes(name));
  if (nonMember !== undefined)
    refuse(`The statement names ${nonMember}, and the Vaults of this join are ${names.join(', ')}.`);
  if (quorum !== undefined && quorum !== names.length)
    throw new UsageError(
      msg`A missing Vault would change the question, so all ${names.length} Vaults of this join must answer. Leave out ${mention('quorum')}${OR_ALL}.`,
    );
};

const byVault = (a: { vault: string }, b: { vault: string }): number => (a.vault < b.vault ? -1 : 1);

interface ChosenSide extends Side {
  /** Undefined if no cluster shows the Vaults, and the side's choice does not name them. */
  readonly vaultNames: readonly string[] | undefined;
}

/** Throws ScsError if Vaults serve only some of the sides, or don't agree. */
const chooseVaults = (sides: readonly Side[], { identifier }: ReportJoin, terms: Terms): ChosenSide[] => {
  const unserved = sides.filter(({ slots }) => slots.every(({ sizeBand }) => sizeBand === undefined));
  if (unserved.length === sides.length) return sides.map((side) => ({ ...side, vaultNames: onlyNames(side.choice) }));
  if (unserved.length > 0)
    throw new ScsError('QuorumUnreachable', `No Vault serves ${unserved[0]!.table.name}. See kubectl symphony tables.`);
  const slotsBySide = agreeingVaults(identifier.column, sides, terms);
  return sides.map((side, i) => ({ ...side, vaultNames: slotsBySide[i]!.map(({ vault }) => vault) }));
};

/** Undefined unless the Vaults of all sides are known. */
const membersOf = (sides: readonly ChosenSide[]): JoinMember[] | undefined => {
  const members: JoinMember[] = [];
  for (const { table, vaultNames } of sides) {
    if (!vaultNames) return undefined;
    members.push(...vaultNames.map((vault) => ({ vault, domain: table.name })));
  }
  return members.toSorted(byVault);
};

/** The serving Vaults that fit a side's choice, and are no members of the join. */
const leftOutVaults = (
  sides: readonly Side[],
  members: readonly JoinMember[] = [],
): { vault: string; reason: string }[] =>
  sides
    .flatMap(({ choice, slots }) => (choice?.largest ? [] : matchingVaults(choice, slots)))
    .filter(({ vault, sizeBand }) => sizeBand !== undefined && !members.some((member) => member.vault === vault))
    .map(({ vault }) => ({ vault, reason: 'does not take part in this join' }));

/** All Vaults of all sides must answer, so the side with the least budget sets the limit. */
const mergeContexts = (
  contexts: readonly QuoteContext[],
  sides: readonly Side[],
  joined: readonly JoinMember[] | undefined,
  joinedTables: readonly Table[],
): QuoteContext => {
  const first = contexts[0]!;
  const vaults = contexts
    .flatMap((context) => context.vaults)
    .toSorted(byVault)
    .slice(0, MAX_JOINED_VAULTS);
  const away = contexts.flatMap(({ availability }) => availability?.away ?? []);
  const unable = leftOutVaults(sides, joined);
  return {
    ...first,
    terms: { ...first.terms, vaults: undefined, joined },
    availability: first.availability && { ...first.availability, able: vaults, asked: vaults, unable, away },
    periods: new Map(contexts.flatMap(({ periods = [] }) => [...periods])),
    outside: contexts.flatMap(({ outside = [] }) => outside),
    joinedTables,
    vaults,
    quorum: vaults.length,
    // Each Vault of a join adds its whole noise (rule J5).
    noiseShares: undefined,
    setting: { ...first.setting, draws: vaults.length },
    leftRho: Math.min(...contexts.map(({ leftRho }) => leftRho)),
  };
};

/**
 * Returns the context of a report's quote. For a join, it merges those of the sides. The report
 * must read a table. Throws ScsError.
 */
export const reportQuoteContext = async (
  { tables, join }: Pick<Report, 'tables' | 'join'>,
  policy: Policy,
  terms: Terms,
  kube: PublishedOffers | undefined,
): Promise<QuoteContext> => {
  if (!join) return quoteContextOf(tables[0]!, policy, terms, kube, tables.slice(1));
  const offeredSides = await Promise.all(readSides(join, terms, kube));
  const sides = chooseVaults(offeredSides, join, terms);
  const members = membersOf(sides);
  if (members) checkMembers(members, join, terms);
  const overlapBound = Math.max(...tables.map((table) => table.overlapBound));
  const contexts = await Promise.all(
    sides.map(({ table, further, choice, vaultNames }) => {
      const vaults = vaultNames ? { names: [...vaultNames] } : choice;
      return quoteContextOf({ ...table, overlapBound }, policy, { ...terms, vaults, quorum: undefined }, kube, further);
    }),
  );
  return { ...mergeContexts(contexts, sides, members, tables), hasUnsignedChoice: terms.vaults !== undefined };
};
