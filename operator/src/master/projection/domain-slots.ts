/** Lists the Vaults that hold a domain's slots, for `kubectl get domains` (rule B1). */
import type { Policy } from '@scs/protocol/governance';
import type { State } from '@scs/protocol/log';
import type { DomainStatus } from '@scs/protocol/resources';
import { sharesNoise } from '@scs/protocol/plan';
import { has, isActiveEnterprise, isVaultAbsent, slotsIn, type DomainSlot } from '@scs/protocol/rules';
import { wholeTable } from '@scs/protocol/task';

/** The printer column shows this many names. The field `places` has all of them. */
const MAX_NAMES = 10;
/** Limits the submitters, programs and partners over all slots, so that the object stays small. */
const MAX_LISTED = 4000;

type DomainSlotRow = NonNullable<DomainStatus['places']>[number];
const rowOf = (state: State, domain: string, policy: Policy, { vault, serves, lostIn }: DomainSlot): DomainSlotRow => {
  if (!serves) return { vault, state: 'Gone', ...(lostIn.length > 0 && { freeAfter: [...lostIn] }) };
  const offer = state.must('vault', vault);
  const { classes = [], usages = [], fields, unsupplied } = offer.domains.find(({ name }) => name === domain) ?? {};
  return {
    vault,
    state: isVaultAbsent(offer) ? 'Away' : 'Serving',
    sizeBand: offer.sizeBand,
    classes,
    usages,
    ...(fields && { fields }),
    ...(unsupplied && { unsupplied }),
    active: isActiveEnterprise(state, offer.enterprise, policy),
    actors: offer.actors,
    ...(has(state, 'offeredPrograms') && { programs: [offer.programs ?? []].flat() }),
    ...(offer.period && { period: offer.period }),
    ...(offer.matching && { matching: offer.matching }),
    ...(offer.rules && { rules: offer.rules }),
    ...(offer.labels && { labels: offer.labels }),
    ...(policy.privacy.colludingEnterprises !== undefined && {
      enterprise: offer.enterprise,
      sharesNoise: sharesNoise(offer, policy),
    }),
  };
};
const listedIn = ({ actors = [], programs = [], matching }: DomainSlotRow): number =>
  actors.length + programs.length + Object.values(matching ?? {}).flat().length;
/** Drops the lists of submitters, programs and partners if together they are too long. */
const withinSize = (rows: readonly DomainSlotRow[]): readonly DomainSlotRow[] =>
  rows.reduce((sum, row) => sum + listedIn(row), 0) <= MAX_LISTED
    ? rows
    : rows.map(({ actors: _actors, programs: _programs, matching: _matching, ...row }) => row);
/**
 * Drops the fields if there are too many. Fields have their own limit, so that a wide table does
 * not hide who may ask.
 */
const withFewFields = (rows: readonly DomainSlotRow[]): readonly DomainSlotRow[] =>
  rows.flatMap(({ fields = [] }) => fields).length <= MAX_LISTED
    ? rows
    : rows.map(({ fields: _fields, ...row }) => row);
const withFewUnsupplied = (rows: readonly DomainSlotRow[], domain: string): readonly DomainSlotRow[] =>
  rows.flatMap(({ unsupplied = [] }) => unsupplied).length <= MAX_LISTED
    ? rows
    : rows.map((row) => (row.unsupplied ? { ...row, unsupplied: [wholeTable(domain)] } : row));
/** The sealed rules of all slots have at most this many characters together. */
const MAX_SEALED = 400_000;
/** Keeps the rows' sealed rules until their total exceeds `MAX_SEALED`, and drops the rest. */
const withRulesThatFit = (rows: readonly DomainSlotRow[]): readonly DomainSlotRow[] => {
  let length = 0;
  return rows.map(({ rules, ...row }) => {
    length += (rules ?? []).reduce((sum, { sealed }) => sum + sealed.length, 0);
    return rules && length <= MAX_SEALED ? { ...row, rules } : row;
  });
};
const named = ({ vault, state }: DomainSlotRow): string =>
  state === 'Serving' ? vault : `${vault} (${state.toLowerCase()})`;

export const domainSlotStatus = (state: State, domain: string, policy: Policy) => {
  const rows = withRulesThatFit(slotsIn(state, domain).map((place) => rowOf(state, domain, policy, place)));
  const places = withFewUnsupplied(withFewFields(withinSize(rows)), domain);
  const more = places.length - MAX_NAMES;
  return {
    vaults: places.length,
    away: places.filter((place) => place.state === 'Away').length,
    heldBy: [...places.slice(0, MAX_NAMES).map(named), ...(more > 0 ? [`${more} more`] : [])].join(', '),
    places,
  };
};
