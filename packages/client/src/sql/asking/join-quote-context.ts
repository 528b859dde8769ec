/** Chooses the Vaults of a join from their public offers, and says why a join can't run. */
import type { Policy } from '@scs/protocol/governance';
import { largestVaults, matchingRefusal, matchingVaults, type VaultChoice } from '@scs/protocol/resources';
import { MAX_JOINED_VAULTS, type JoinMember, type Table } from '@scs/protocol/sql';
import { missingText } from '@scs/protocol/task';
import { onlyNames, type Report, type ReportJoin } from '@scs/planner';
import { ScsError, UsageError } from '../../errors.ts';
import type { PublishedSlot } from '../../kube/objects.ts';
import { availabilityOf } from '../../task/vault-availability.ts';
import { quoteContextOf, slotsOf, type PublishedOffers, type QuoteContext, type Terms } from './quote-context.ts';

/** One side of a join: its tables, its choice of Vaults, and the Vaults that offer them. */
interface Offering {
  readonly table: Table;
  readonly further: readonly Table[];
  readonly choice: VaultChoice | undefined;

  readonly slots: readonly PublishedSlot[];
  /** The slots of each table, if the side has several. */
  readonly ofTables: readonly (readonly PublishedSlot[])[];
}

const chooseAdvice = ({ name }: Table): string =>
  `Choose them in FROM, as in ${name}(vaults => 'alder/main, birch/main').`;

const offeringsOf = ({ sides }: ReportJoin, { vaults, joined }: Terms, kube?: PublishedOffers): Promise<Offering>[] => {
  if (vaults && sides.length > 1)
    throw new UsageError(
      `Each table of a join has its own Vaults, so leave out --vaults. ${chooseAdvice(sides[0]!.table)}`,
    );
  return sides.map(async ({ table, further, vaults: inText }) => {
    const names = joined?.filter(({ domain }) => domain === table.name).map(({ vault }) => vault);
    if (names?.length === 0)
      throw new UsageError(`spec.join names no Vault for ${table.name}. Add one, or leave it out.`);
    const [slots = [], ...ofTables] = await slotsOf([table, ...further], kube);
    return { table, further, choice: names ? { names } : (inText ?? vaults), slots, ofTables };
  });
};

const refusalOf = ({ vault, matching }: PublishedSlot, identifier: string, others: readonly PublishedSlot[]) =>
  matchingRefusal(matching, { vault, identifier, vaults: others.map((other) => other.vault) });

/**
 * The chosen Vaults that accept this query. Throws ScsError if none does, or a named one does not.
 */
const takingSlots = ({ table, choice, slots, ofTables }: Offering, { usage, submitter }: Terms): PublishedSlot[] => {
  const { largest: _, ...fitting } = choice ?? {};
  const asking = { class: 'query' as const, usage, submitter, choice: fitting, vault: undefined, program: undefined };
  const { able, unable } = availabilityOf(asking, [slots, ...ofTables])!;
  if (able.length === 0 || (onlyNames(choice) && unable.length > 0))
    throw new ScsError(
      'QuorumUnreachable',
      `A join needs the Vaults of ${table.name}, and these don't take it: ${missingText(unable)}. Check --usage, and see kubectl symphony describe ${table.name}.`,
    );
  return slots.filter(({ vault }) => able.some((one) => one.vault === vault));
};

/**
 * Chooses the Vaults of each side. A table whose Vaults are not named gets those that have a
 * partner in each other table. Throws ScsError if any two of them then don't agree.
 */
const agreeingVaults = (identifier: string, sides: readonly Offering[], terms: Terms): PublishedSlot[][] => {
  const taking = sides.map((side) => takingSlots(side, terms));
  const agree = (a: PublishedSlot, b: PublishedSlot): boolean =>
    a.vault !== b.vault && !refusalOf(a, identifier, [b]) && !refusalOf(b, identifier, [a]);
  const chosen = sides.map(({ choice }, side) => {
    const ofSide = taking[side]!;
    const others = sides.length === 1 ? [ofSide] : taking.toSpliced(side, 1);
    const partnered = ofSide.filter((slot) => others.every((slots) => slots.some((other) => agree(slot, other))));
    // Where none has a partner, the refusal of one of them tells what is missing.
    const offering = ofSide.filter((slot) => !refusalOf(slot, identifier, []));
    const candidates = [partnered, offering].find(({ length }) => length > 0) ?? ofSide;
    return onlyNames(choice) ? ofSide : largestVaults(choice, candidates);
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
      `${duplicate} serves two tables of this join, and a Vault stands on one side only. To join the tables within each Vault, write USING (subject).`,
    );
  if (names.length < 2 || names.length > MAX_JOINED_VAULTS)
    refuse(
      `A join takes 2 to ${MAX_JOINED_VAULTS} Vaults, and this one has ${names.length}: ${names.slice(0, 12).join(', ')}. Within one Vault, count by subject.`,
    );
  const nonMember = namedVaults.find((name) => !names.includes(name));
  if (nonMember !== undefined)
    refuse(`The statement names ${nonMember}, and the Vaults of this join are ${names.join(', ')}.`);
  if (quorum !== undefined && quorum !== names.length)
    throw new UsageError(
      `A missing Vault would change the question, so all ${names.length} Vaults of this join must answer. Leave out --quorum, or write "all".`,
    );
};

const byVault = (a: { vault: string }, b: { vault: string }): number => (a.vault < b.vault ? -1 : 1);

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
  const sides = await Promise.all(offeringsOf(join, terms, kube));
  const unserved = sides.filter(({ slots }) => slots.every(({ sizeBand }) => sizeBand === undefined));
  if (unserved.length > 0 && unserved.length < sides.length)
    throw new ScsError('QuorumUnreachable', `No Vault serves ${unserved[0]!.table.name}. See kubectl symphony tables.`);
  const vaultNamesBySide =
    unserved.length > 0
      ? sides.map(({ choice }) => onlyNames(choice))
      : agreeingVaults(join.identifier.column, sides, terms).map((slots) => slots.map(({ vault }) => vault));
  const joined = vaultNamesBySide.every((list) => list !== undefined)
    ? sides
        .flatMap(({ table }, i) => vaultNamesBySide[i]!.map((vault) => ({ vault, domain: table.name })))
        .toSorted(byVault)
    : undefined;
  if (joined) checkMembers(joined, join, terms);
  const overlapBound = Math.max(...tables.map((table) => table.overlapBound));
  const quoteContexts = await Promise.all(
    sides.map(({ table, further, choice }, i) => {
      const vaults = vaultNamesBySide[i] ? { names: [...vaultNamesBySide[i]] } : choice;
      return quoteContextOf({ ...table, overlapBound }, policy, { ...terms, vaults, quorum: undefined }, kube, further);
    }),
  );
  const first = quoteContexts[0]!;
  const vaults = quoteContexts
    .flatMap((one) => one.vaults)
    .toSorted(byVault)
    .slice(0, MAX_JOINED_VAULTS);
  const away = quoteContexts.flatMap(({ availability }) => availability?.away ?? []);
  const unable = sides
    .flatMap(({ choice, slots }) => (choice?.largest ? [] : matchingVaults(choice, slots)))
    .filter(({ vault, sizeBand }) => sizeBand !== undefined && !joined?.some((one) => one.vault === vault))
    .map(({ vault }) => ({ vault, reason: 'does not take part in this join' }));
  return {
    ...first,
    terms: { ...first.terms, vaults: undefined, joined },
    availability: first.availability && { ...first.availability, able: vaults, asked: vaults, unable, away },
    period: undefined,
    joinedTables: tables,
    vaults,
    quorum: vaults.length,
    // Each Vault of a join adds its whole noise (rule J5).
    noiseShares: undefined,
    setting: { ...first.setting, draws: vaults.length },
    leftRho: Math.min(...quoteContexts.map(({ leftRho }) => leftRho)),
  };
};
