/** The votes on a group's homes, and on those of one actor (rules N11, G5). */
import { hasChain } from '../../governance/chain.ts';
import { homeOfNamespace, mastersChosenBy, type Homes } from '../../governance/homes.ts';
import type { ChangeOf } from '../../governance/proposal.ts';
import { ONE_CLUSTER } from '../homes/vouchers.ts';
import type { ProposalKindRules } from '../governance/proposal-kind.ts';

/** A Proposal's status has room for lines of 1,000 characters. */
const NAMES_PER_LINE = 12;

const named = (masters: readonly number[]): string =>
  `${masters.length > 1 ? 'masters' : 'master'} ${masters.join(' and ')}`;

const listLines = (label: string, names: readonly string[]): string[] =>
  Array.from({ length: Math.ceil(names.length / NAMES_PER_LINE) }, (_, line) => {
    const start = line * NAMES_PER_LINE;
    return `${label}: ${names.slice(start, start + NAMES_PER_LINE).join(', ')}`;
  });

const homesDifference = (before: Homes, after: Homes): string[] => {
  const clusters = after.flatMap(({ masters, namespaces }) =>
    namespaces.length > 0
      ? listLines(`the cluster of ${named(masters)} serves`, namespaces)
      : [`the cluster of ${named(masters)} serves no namespace`],
  );
  const dropped = before.flatMap(({ namespaces }) => namespaces).filter((name) => !homeOfNamespace(after, name));
  const moved = before.flatMap(({ masters, namespaces }) =>
    namespaces.filter((name) => homeOfNamespace(after, name)?.masters.every((master) => !masters.includes(master))),
  );
  return [
    ...clusters,
    ...listLines('no longer served', dropped),
    ...listLines('moved to another cluster, which cancels their running Tasks', moved),
    `an actor that has chosen no home has that of ${named(after[0]!.masters)}`,
  ];
};

export const homesKind: ProposalKindRules<ChangeOf<'homes'>> = {
  about: () => ['the homes'],
  enact: (draft, { homes }, { genesis }) => {
    if (!hasChain(genesis)) return 'without a chain, one cluster orders the blocks, so all masters must run there';
    draft.put('homes', '', homes);
    return undefined;
  },
  difference: (state, { homes }) => homesDifference(state.get('homes') ?? [], homes),
};

/** An actor needs this vote if its only home is lost, or withholds its amendment. */
export const actorHomesKind: ProposalKindRules<ChangeOf<'actorHomes'>> = {
  about: ({ actor }) => [`the homes of ${actor}`],
  // The actor can ask nothing meanwhile, and its own amendment would apply at once too.
  appliesAtOnce: () => true,
  enact: (draft, { actor: address, homes }) => {
    if (!draft.get('homes')) return ONE_CLUSTER;
    const actor = draft.get('actor', address);
    if (!actor) return `${address} is no actor: kubectl get actors lists them`;
    draft.put('actor', address, { ...actor, homes });
    return undefined;
  },
  difference: (state, change) => {
    const actor = state.must('actor', change.actor);
    const before = mastersChosenBy(state.must('homes'), actor);
    const after = mastersChosenBy(state.must('homes'), change);
    return [`homes of ${actor.name} (${actor.address}): ${named(before)} -> ${named(after)}`];
  },
};
