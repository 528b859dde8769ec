/**
 * Lists a domain's public odometers for display, one per Vault and usage (rule B4). An odometer
 * counts the privacy budget that is reserved and spent. Each actor may take only a share of the
 * budget, and allies have one share together, such as an enterprise and its submitters.
 */
import type { Domain } from '@scs/protocol/catalogue';
import { confirmedSideOf, sideOf, usages, type Genesis, type Policy, type Usage } from '@scs/protocol/governance';
import type { State, VaultRecord } from '@scs/protocol/log';
import type { DomainStatus } from '@scs/protocol/resources';
import { actorsIn, budgetShareOfVault, odometerOf, offeringIndex, type OdometerKey } from '@scs/protocol/rules';

/** The size of an object is limited, but the size of the state is not. */
const MAX_ROWS = 4000;
const MAX_BYTES = 640 * 1024;
const MAX_ACTORS = 100;

type OdometerRow = NonNullable<DomainStatus['odometers']>[number];

const usagesOf = ({ domains }: VaultRecord, domain: string): readonly Usage[] => {
  const offered = domains.filter(({ name }) => name === domain).flatMap((offer) => offer.usages);
  return [...new Set(offered)].toSorted();
};

/**
 * Given an actor that has used budget, lists the actors whose share that counts against, itself
 * included.
 */
type Allies = (taker: string) => readonly string[];
const alliesIn = (state: State, genesis: Genesis): Allies => {
  // An actor's side is its own address, its former ones, and that of its enterprise.
  const actorsBySide = new Map<string, string[]>();
  for (const { address, role } of actorsIn(state, genesis)) {
    if (role === 'producer') continue;
    for (const sideAddress of sideOf(address, state.get('actor', address))) {
      const actors = actorsBySide.get(sideAddress) ?? [];
      actors.push(address);
      actorsBySide.set(sideAddress, actors);
    }
  }
  return (taker) => {
    const side = confirmedSideOf(taker, state.get('actor', taker));
    const allies = side.flatMap((sideAddress) => actorsBySide.get(sideAddress) ?? []);
    return [...new Set([taker, ...allies])];
  };
};

/**
 * Sums the budget that counts against each actor's share. Actors that have taken some come first.
 * An ally that has taken nothing is listed too, so that its plugin sees what is left.
 */
const takenWithAllies = (byActor: Readonly<Record<string, bigint>>, alliesOf: Allies): Map<string, bigint> => {
  const takers = Object.keys(byActor)
    .filter((actor) => byActor[actor]! > 0n)
    .toSorted();
  const taken = new Map(takers.map((taker) => [taker, 0n]));
  for (const taker of takers)
    for (const ally of alliesOf(taker)) taken.set(ally, (taken.get(ally) ?? 0n) + byActor[taker]!);
  return taken;
};

const rowOf = (state: State, key: OdometerKey, vaultShare: bigint, policy: Policy, alliesOf: Allies): OdometerRow => {
  const { vault, usage } = key;
  const { limit, reserved, spent, byActor, share, replenishEvery } = odometerOf(state, key, vaultShare, policy);
  const taken = takenWithAllies(byActor, alliesOf);
  const actors = [...taken].slice(0, MAX_ACTORS).map(([actor, sum]) => ({ actor, taken: String(sum) }));
  return {
    vault,
    usage,
    limit: String(limit),
    reserved: String(reserved),
    spent: String(spent),
    actorShare: String(share),
    ...(replenishEvery > 1 && { replenishEvery }),
    actors,
  };
};

const odometerKeysOf = (state: State, domain: string): OdometerKey[] => {
  const vaultNames = state.get('index', offeringIndex(domain)) ?? [];
  const offers = vaultNames.map((name) => state.must('vault', name));
  return offers.flatMap((offer) => usagesOf(offer, domain).map((usage) => ({ vault: offer.vault, usage, domain })));
};

const rowsThatFit = (rows: readonly OdometerRow[]): readonly OdometerRow[] => {
  let bytes = 0;
  for (const [index, row] of rows.entries()) {
    bytes += JSON.stringify(row).length;
    if (bytes > MAX_BYTES) return rows.slice(0, index);
  }
  return rows;
};

export const odometersOf = (
  { state, genesis }: { readonly state: State; readonly genesis: Genesis },
  { name: domain, overlapBound }: Domain,
  policy: Policy,
): readonly OdometerRow[] => {
  const vaultShares = new Map(usages.map((usage) => [usage, budgetShareOfVault(state, usage, overlapBound, policy)]));
  const alliesOf = alliesIn(state, genesis);
  const keys = odometerKeysOf(state, domain).slice(0, MAX_ROWS);
  const rows = keys.map((key) => rowOf(state, key, vaultShares.get(key.usage)!, policy, alliesOf));
  return rowsThatFit(rows);
};
