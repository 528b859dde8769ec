/**
 * Lists the Vaults that hold a domain's slots, for `kubectl get domains` (rule B1). A Vault holds a
 * slot while it serves the domain. A removed Vault keeps it until its spending is replenished.
 * Details are left out where they would make the Kubernetes object too large.
 *
 * A slot, which the status calls a place, is one of the limited positions for Vaults in a domain.
 */
import type { Policy } from '@scs/protocol/governance';
import type { State } from '@scs/protocol/log';
import { EVERY_COLUMN, type DomainStatus } from '@scs/protocol/resources';
import { sharesNoise } from '@scs/protocol/plan';
import { isActiveEnterprise, isVaultAbsent, slotsIn, type DomainSlot } from '@scs/protocol/rules';
import { wholeTable } from '@scs/protocol/task';

/** The printer column shows this many names. The field `places` has all of them. */
const MAX_NAMES = 10;
/** Limits each kind of list over all slots: permissions, fields, and unsupplied or altered columns. */
const MAX_LISTED = 4000;
/** The sealed rules of all slots have at most this many characters together. */
const MAX_SEALED = 400_000;

type DomainSlotRow = NonNullable<DomainStatus['places']>[number];

interface DomainSlotStatus {
  readonly vaults: number;
  readonly away: number;
  readonly heldBy: string;
  readonly places: readonly DomainSlotRow[];
}

const rowOf = (state: State, domain: string, policy: Policy, { vault, serves, lostIn }: DomainSlot): DomainSlotRow => {
  if (!serves) return { vault, state: 'Gone', ...(lostIn.length > 0 && { freeAfter: [...lostIn] }) };
  const offer = state.must('vault', vault);
  const {
    classes = [],
    usages = [],
    fields,
    unsupplied,
    outside,
  } = offer.domains.find(({ name }) => name === domain) ?? {};
  return {
    vault,
    state: isVaultAbsent(offer) ? 'Away' : 'Serving',
    sizeBand: offer.sizeBand,
    classes,
    usages,
    ...(fields && { fields }),
    ...(unsupplied && { unsupplied }),
    ...(outside && { outside }),
    ...(offer.imports !== undefined && { imports: offer.imports }),
    active: isActiveEnterprise(state, offer.enterprise, policy),
    actors: offer.actors,
    programs: [offer.programs ?? []].flat(),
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

const permissionCount = ({ actors = [], programs = [], matching }: DomainSlotRow): number =>
  actors.length + programs.length + Object.values(matching ?? {}).flat().length;

/** Drops the lists of submitters, programs and partners if together they are too long. */
const limitPermissions = (rows: readonly DomainSlotRow[]): readonly DomainSlotRow[] => {
  const count = rows.reduce((sum, row) => sum + permissionCount(row), 0);
  if (count <= MAX_LISTED) return rows;
  return rows.map(({ actors: _actors, programs: _programs, matching: _matching, ...row }) => row);
};

/**
 * Drops the fields if there are too many. Fields have their own limit, so that a wide table does
 * not hide who may ask.
 */
const limitFields = (rows: readonly DomainSlotRow[]): readonly DomainSlotRow[] => {
  const count = rows.flatMap(({ fields = [] }) => fields).length;
  if (count <= MAX_LISTED) return rows;
  return rows.map(({ fields: _fields, ...row }) => row);
};

/** Replaces each list of unsupplied columns with `DOMAIN.*` if there are too many. */
const limitUnsupplied = (rows: readonly DomainSlotRow[], domain: string): readonly DomainSlotRow[] => {
  const count = rows.flatMap(({ unsupplied = [] }) => unsupplied).length;
  if (count <= MAX_LISTED) return rows;
  return rows.map((row) => (row.unsupplied ? { ...row, unsupplied: [wholeTable(domain)] } : row));
};

/** Replaces each list of clamped or dropped columns with `*` if there are too many. */
const limitOutside = (rows: readonly DomainSlotRow[]): readonly DomainSlotRow[] => {
  const count = rows.flatMap(({ outside }) => (outside ? [...outside.clamped, ...outside.dropped] : [])).length;
  if (count <= MAX_LISTED) return rows;
  const all = (columns: readonly string[]): string[] => (columns.length > 0 ? [EVERY_COLUMN] : []);
  return rows.map(({ outside, ...row }) =>
    outside ? { ...row, outside: { clamped: all(outside.clamped), dropped: all(outside.dropped) } } : row,
  );
};

/** Keeps the rows' sealed rules until their total exceeds `MAX_SEALED`, and drops the rest. */
const limitRules = (rows: readonly DomainSlotRow[]): readonly DomainSlotRow[] => {
  const limited: DomainSlotRow[] = [];
  let totalLength = 0;
  for (const { rules, ...row } of rows) {
    for (const { sealed } of rules ?? []) totalLength += sealed.length;
    limited.push(rules && totalLength <= MAX_SEALED ? { ...row, rules } : row);
  }
  return limited;
};

const holderLabel = ({ vault, state }: DomainSlotRow): string =>
  state === 'Serving' ? vault : `${vault} (${state.toLowerCase()})`;

const holdersText = (rows: readonly DomainSlotRow[]): string => {
  const labels = rows.slice(0, MAX_NAMES).map(holderLabel);
  if (rows.length > MAX_NAMES) labels.push(`${rows.length - MAX_NAMES} more`);
  return labels.join(', ');
};

export const domainSlotStatus = (state: State, domain: string, policy: Policy): DomainSlotStatus => {
  let rows: readonly DomainSlotRow[] = slotsIn(state, domain).map((slot) => rowOf(state, domain, policy, slot));
  rows = limitRules(rows);
  rows = limitPermissions(rows);
  rows = limitFields(rows);
  rows = limitUnsupplied(rows, domain);
  rows = limitOutside(rows);
  return {
    vaults: rows.length,
    away: rows.filter((row) => row.state === 'Away').length,
    heldBy: holdersText(rows),
    places: rows,
  };
};
