/** Lists a domain's public odometers for display, one per Vault and usage (rule B4). */
import type { Domain } from '@scs/protocol/catalogue';
import { confirmedSideOf, sideOf, usages, type Genesis, type Policy, type Usage } from '@scs/protocol/governance';
import type { State, VaultRecord } from '@scs/protocol/log';
import type { DomainStatus } from '@scs/protocol/resources';
import { actorsIn, budgetShareOfVault, has, odometerOf, offeringIndex, type OdometerKey } from '@scs/protocol/rules';

/** The size of an object is limited, but the size of the state is not. */
const MAX_ROWS = 4000;
const MAX_BYTES = 640 * 1024;
const MAX_ACTORS = 100;

type OdometerRow = NonNullable<DomainStatus['odometers']>[number];

const usagesOf = ({ domains }: VaultRecord, domain: string): readonly Usage[] =>
  [...new Set(domains.flatMap(({ name, usages }) => (name === domain ? usages : [])))].toSorted();

/**
 * Given an actor that has used budget, lists the actors whose share that counts against, itself
 * included.
 */
type Allies = (taker: string) => readonly string[];
const alliesIn = (state: State, genesis: Genesis): Allies => {
  if (!has(state, 'lastingShares')) return (taker) => [taker];
  const addresses = actorsIn(state, genesis).flatMap(({ address, role }) => (role === 'producer' ? [] : [address]));
  const ties = addresses.flatMap((actor) => sideOf(actor, state.get('actor', actor)).map((to) => ({ actor, to })));
  const tiesTo = Map.groupBy(ties, ({ to }) => to);
  return (taker) => {
    const tied = confirmedSideOf(taker, state.get('actor', taker)).flatMap((one) => tiesTo.get(one) ?? []);
    return [...new Set([taker, ...tied.map(({ actor }) => actor)])];
  };
};

const rowOf = (state: State, key: OdometerKey, vaultShare: bigint, policy: Policy, alliesOf: Allies): OdometerRow => {
  const { vault, usage } = key;
  const { limit, reserved, spent, byActor, share, replenishEvery } = odometerOf(state, key, vaultShare, policy);
  const takers = Object.keys(byActor)
    .filter((actor) => byActor[actor]! > 0n)
    .toSorted();
  // An ally that has taken nothing is listed too, so that its plugin sees what is left.
  const taken = new Map(takers.map((taker) => [taker, 0n]));
  for (const taker of takers)
    for (const ally of alliesOf(taker)) taken.set(ally, (taken.get(ally) ?? 0n) + byActor[taker]!);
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

export const odometersOf = (
  { state, genesis }: { readonly state: State; readonly genesis: Genesis },
  { name: domain, overlapBound }: Domain,
  policy: Policy,
): readonly OdometerRow[] => {
  const vaultShares = new Map(usages.map((usage) => [usage, budgetShareOfVault(state, usage, overlapBound, policy)]));
  const alliesOf = alliesIn(state, genesis);
  let bytes = 0;
  return (state.get('index', offeringIndex(domain)) ?? [])
    .map((name) => state.must('vault', name))
    .flatMap((offer) => usagesOf(offer, domain).map((usage) => ({ vault: offer.vault, usage, domain })))
    .slice(0, MAX_ROWS)
    .map((key) => rowOf(state, key, vaultShares.get(key.usage)!, policy, alliesOf))
    .filter((row) => (bytes += JSON.stringify(row).length) <= MAX_BYTES);
};
