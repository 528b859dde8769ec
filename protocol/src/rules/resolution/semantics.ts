/**
 * Resolves attributes and conditions into canonical terms, for tasks of every class (rules S1 to
 * S7). The result is a pure function of terms, catalogue, policy and epoch. A plan's digest depends
 * neither on the catalogue's order nor on the order of predicates.
 *
 * A canonical attribute is a column as Vaults store it, such as an age. A query attribute is a view
 * of it that tasks may name, such as an age band. The canonical attribute is that view's source.
 */
import {
  lineageOf,
  semanticVersion,
  type CanonicalAttribute,
  type Catalogue,
  type QueryAttribute,
} from '../../catalogue/catalogue.ts';
import { queryAttributeOf } from '../../catalogue/lookup.ts';
import { hex } from '../../core/encoding/bytes.ts';
import { encodeCanonical } from '../../core/encoding/canonical.ts';
import {
  deriveOwnAttribute,
  ownName,
  parseOwnName,
  stateIn,
  type OwnAttributesOf,
} from '../../catalogue/own-attributes.ts';
import type { Plan, PlanTerms } from '../../plan/plan.ts';
import { overlapOf, type Policy } from '../../governance/policy.ts';
import type { Rejection } from '../../core/rejection.ts';
import type { Predicate, Query, TaskTerms } from '../../resources/task.ts';
import { domainNamed, isWithoutPeople } from '../../catalogue/links.ts';
import { semanticHashKey } from '../../catalogue/semantic-hash.ts';
import { directPredicateOf, predicateOf, type HashKeyOf } from './derivation.ts';
import { nearestName } from '../../core/nearest-name.ts';
import { all, invalid, refused, resolved, type ColumnRead, type Derived, type Resolved } from './outcome.ts';
import type { PlanWhere } from '../../plan/predicate.ts';

/** The definitions against which a task is resolved (rule S6). */
export interface Semantics {
  readonly catalogue: Catalogue;
  readonly own: OwnAttributesOf;
  /** The epoch in which the task was admitted. */
  readonly epoch: number;
  readonly keyOf: HashKeyOf;
}
export interface Resolution<P = Plan> {
  readonly plan: P;
  /** One sentence for each deprecated attribute that the task uses (rule S7). */
  readonly warnings: readonly string[];
  /** Each column that the plan reads, once. A Vault compares them with its rules (rule C5). */
  readonly reads: readonly ColumnRead[];
}

const nameOf = ({ attribute, canonical }: Derived): string => attribute?.name ?? canonical.name;

const stateRejection = (
  named: string,
  { state, successor }: QueryAttribute | CanonicalAttribute,
): Rejection | undefined => {
  if (state === 'proposed' || state === 'registered') return { code: 'UnknownAttribute', attribute: named };
  if (state !== 'retired' && state !== 'superseded') return undefined;
  return { code: 'AttributeRetired', attribute: named, ...(successor === undefined ? {} : { successor }) };
};
const spellingHint = (wanted: string, known: readonly { readonly name: string }[]): { readonly nearest?: string } => {
  const names = known.map(({ name }) => name);
  const nearest = nearestName(wanted, names);
  return nearest === undefined ? {} : { nearest };
};

const unknownAttribute = (catalogue: Catalogue, attribute: string): Rejection => {
  const served = catalogue.queryAttributes.filter(({ state }) => state === 'active' || state === 'deprecated');
  const direct = catalogue.canonicalAttributes.filter(
    ({ state, directlyQueryable }) => directlyQueryable && state === 'active',
  );
  return { code: 'UnknownAttribute', attribute, ...spellingHint(attribute, [...served, ...direct]) };
};

/** Finds a query attribute and its source, or else a canonical one that may be queried directly. */
const findInCatalogue = (
  catalogue: Catalogue,
  table: string,
  name: string,
): Resolved<Pick<Derived, 'attribute' | 'canonical'>> => {
  const attribute = queryAttributeOf(catalogue, table, name);
  if (!attribute) {
    const canonical = catalogue.canonicalAttributes.find((one) => one.name === name && one.directlyQueryable);
    return canonical ? resolved({ attribute, canonical }) : refused(unknownAttribute(catalogue, name));
  }
  const source = attribute.derivation.from;
  const canonical = catalogue.canonicalAttributes.find((one) => one.name === source);
  return canonical ? resolved({ attribute, canonical }) : refused({ code: 'UnknownAttribute', attribute: source });
};

/**
 * Whether the attribute may read a source in another domain (rule S4). The crossing must be
 * approved for that domain, and the attribute itself must be in `lineage`, which lists the queried
 * domain and its parents.
 */
const mayCrossDomains = (
  attribute: QueryAttribute | undefined,
  lineage: readonly string[],
  { domain }: CanonicalAttribute,
): boolean =>
  attribute?.crossDomain?.approved === true &&
  attribute.crossDomain.from === domain &&
  lineage.includes(attribute.domain);

const deriveFromCatalogue = (catalogue: Catalogue, table: string, name: string): Resolved<Derived> => {
  const found = findInCatalogue(catalogue, table, name);
  if (!found.ok) return found;
  const { attribute, canonical } = found.value;
  const outOfService = (attribute && stateRejection(name, attribute)) ?? stateRejection(name, canonical);
  if (outOfService) return refused(outOfService);

  const lineage = lineageOf(catalogue, table);
  const domains = attribute ? [attribute.domain, canonical.domain] : [canonical.domain];
  const foreign = domains.find((domain) => !lineage.includes(domain));
  if (foreign === undefined) return resolved({ table, attribute, canonical, crosses: false });
  if (mayCrossDomains(attribute, lineage, canonical)) return resolved({ table, attribute, canonical, crosses: true });
  return refused({ code: 'CrossDomainNotApproved', attribute: name, domain: foreign, wanted: table });
};

const unknownOwnAttribute = (own: OwnAttributesOf, vault: string, name: string): Rejection => {
  const known = (own(vault)?.attributes ?? []).map(({ definition }) => ({ name: ownName(vault, definition.name) }));
  const others = known.filter((other) => other.name !== name);
  return { code: 'UnknownAttribute', attribute: name, ...spellingHint(name, others) };
};

/** Looks up a Vault's own attribute as it was in the epoch of admission (rules S3, S6). */
const deriveOwn = (
  { own, epoch }: Semantics,
  table: string,
  name: string,
  { vault, own: localName }: { readonly vault: string; readonly own: string },
): Resolved<Derived> => {
  const record = own(vault)?.attributes.find(({ definition }) => definition.name === localName);
  const state = record && stateIn(record, epoch);
  if (!record || !state) return refused(unknownOwnAttribute(own, vault, name));
  const derived = deriveOwnAttribute(vault, record.definition, state);
  if (typeof derived === 'string') return refused(unknownOwnAttribute(own, vault, name));
  const { attribute, canonical } = derived;
  const outOfService = stateRejection(name, attribute);
  if (outOfService) return refused(outOfService);
  if (attribute.domain !== table)
    return refused({ code: 'CrossDomainNotApproved', attribute: name, domain: attribute.domain, wanted: table });
  return resolved({ table, attribute, canonical, crosses: false, vault });
};

/**
 * Looks up an attribute. It must be in service, and both it and its source must belong to the
 * query's domain or a parent domain (rules S1, S4, S7).
 */
export const derive = (semantics: Semantics, table: string, name: string): Resolved<Derived> => {
  const scoped = parseOwnName(name);
  return scoped ? deriveOwn(semantics, table, name, scoped) : deriveFromCatalogue(semantics.catalogue, table, name);
};

/** Returns the Vault whose own attributes are used, if any. Only one is allowed (rule S3). */
const scopeOf = (used: readonly Derived[]): Resolved<string | undefined> => {
  const [first, ...rest] = used.filter(({ vault }) => vault !== undefined);
  const other = rest.find(({ vault }) => vault !== first!.vault);
  if (!other) return resolved(first?.vault);
  return refused({ code: 'VaultScopeMixed', attribute: nameOf(other), vault: other.vault!, other: first!.vault! });
};

/** A list of alternatives, of which at least one must hold. */
type Condition = readonly Predicate[];

/**
 * Rejects two conditions on one source, whose intersection could be finer than allowed (rule S2).
 * Alternatives within one condition only widen it.
 */
export const combinedRejection = (conditions: readonly (readonly Derived[])[]): Rejection | undefined => {
  const constrained = new Set<string>();
  for (const alternatives of conditions) {
    const twice = alternatives.find(({ canonical }) => constrained.has(canonical.name));
    if (twice) {
      const problem = `${twice.canonical.name} is constrained twice, and their overlap could be finer than allowed; use one predicate`;
      return { code: 'PredicateInvalid', attribute: nameOf(twice), problem };
    }
    for (const { canonical } of alternatives) constrained.add(canonical.name);
  }
  return undefined;
};

/**
 * Rejects a grouping and a condition on two attributes of one source, whose intersection could be
 * finer than allowed (rule S2). A source that is queried directly is already at its finest.
 */
export const cutRejection = (used: readonly Derived[], group: Derived | undefined): Rejection | undefined => {
  if (!group) return undefined;
  const cut = used.find(
    ({ attribute, canonical }) =>
      canonical.name === group.canonical.name && attribute && attribute.name !== nameOf(group),
  );
  if (!cut) return undefined;
  const problem = `it cuts ${nameOf(cut)}, also of ${cut.canonical.name}, and that could be finer than allowed; use one of them for both`;
  return { code: 'PredicateInvalid', attribute: nameOf(group), problem };
};

const byEncoding = (a: unknown, b: unknown): number => {
  const first = hex(encodeCanonical(a));
  const second = hex(encodeCanonical(b));
  if (first === second) return 0;
  return first < second ? -1 : 1;
};

/** Sorts and deduplicates alternatives, so that their order does not affect the plan (rule S6). */
const alternativesOf = (
  derived: readonly Derived[],
  condition: Condition,
  keyOf: HashKeyOf,
): Resolved<PlanWhere[number]> => {
  const translate = (predicate: Predicate, { attribute, canonical }: Derived) =>
    attribute ? predicateOf(attribute, predicate, keyOf) : directPredicateOf(canonical, predicate);
  const translated = all(condition.map((predicate, i) => translate(predicate, derived[i]!)));
  if (!translated.ok) return translated;
  if (translated.value.length === 1) return resolved(translated.value[0]!);
  const sorted = translated.value.flat().toSorted(byEncoding);
  return resolved(sorted.filter((p, i) => i === 0 || byEncoding(p, sorted[i - 1]) !== 0));
};
const byColumn = (a: PlanWhere[number], b: PlanWhere[number]): number => {
  if (a[0]!.column === b[0]!.column) return byEncoding(a, b);
  return a[0]!.column < b[0]!.column ? -1 : 1;
};

/** Checks the domain, and translates the conditions into canonical terms, in a fixed order. */
export const resolveWhere = (
  semantics: Semantics,
  query: Pick<Query, 'domain' | 'where' | 'anyOf'>,
): Resolved<{ where: PlanWhere; used: readonly Derived[] }> => {
  const { catalogue } = semantics;
  const domain = domainNamed(catalogue, query.domain);
  if (!domain)
    return refused({ code: 'UnknownDomain', domain: query.domain, ...spellingHint(query.domain, catalogue.domains) });
  if (isWithoutPeople(domain)) return invalid(`${domain.name} has no people; join it to a table that links to it`);
  const conditions = [...query.where.map((predicate) => [predicate]), ...(query.anyOf ?? [])];
  const attributesOf = (condition: Condition): Resolved<readonly Derived[]> =>
    all(condition.map(({ attribute }) => derive(semantics, query.domain, attribute)));
  const used = all(conditions.map(attributesOf));
  if (!used.ok) return used;
  const combined = combinedRejection(used.value);
  if (combined) return refused(combined);
  const where = all(conditions.map((condition, i) => alternativesOf(used.value[i]!, condition, semantics.keyOf)));
  return where.ok ? resolved({ where: where.value.toSorted(byColumn), used: used.value.flat() }) : where;
};

/** Lists the columns that the Vault must fetch from other domains' records (rule S4). */
const crossedBy = (used: readonly Derived[]): NonNullable<Plan['crossed']> => {
  const columns = new Map(
    used.filter(({ crosses }) => crosses).map(({ canonical }) => [canonical.name, canonical.domain]),
  );
  return [...columns]
    .map(([column, domain]) => ({ domain, column }))
    .toSorted((a, b) => (a.column < b.column ? -1 : 1));
};
/** Limits and counts are divided by the largest overlap bound of the domains read (rule B1). */
const largestBound = ({ domains }: Catalogue, read: readonly string[]): number =>
  Math.max(...domains.filter(({ name }) => read.includes(name)).map(({ overlapBound }) => overlapBound));

const deprecationWarning = ({ name, successor }: QueryAttribute | CanonicalAttribute): string => {
  const advice = successor ? ` Use ${successor}.` : '';
  return `Attribute ${name} is deprecated.${advice}`;
};

const warningsOf = (used: readonly Derived[]): readonly string[] => {
  const deprecated = new Set<QueryAttribute | CanonicalAttribute>();
  for (const { attribute, canonical } of used) {
    if (attribute?.state === 'deprecated') deprecated.add(attribute);
    if (canonical.state === 'deprecated') deprecated.add(canonical);
  }
  return [...deprecated].map(deprecationWarning).toSorted();
};

const readsOf = (used: readonly Derived[]): readonly ColumnRead[] => {
  const distinctReads = new Map<string, ColumnRead>();
  for (const derived of used) {
    const { table, canonical, crosses } = derived;
    const column = nameOf(derived);
    distinctReads.set(`${table} ${column}`, crosses ? { table, column, from: canonical.domain } : { table, column });
  }
  return [...distinctReads.values()];
};

export const semanticsOf = (catalogue: Catalogue, epoch: number, own: OwnAttributesOf): Semantics => {
  // Computed once, because it hashes the whole catalogue and a program can need 1,600 keys.
  let version: string | undefined;
  const keyOf: HashKeyOf = (attribute) => {
    version ??= semanticVersion(catalogue);
    return semanticHashKey(version, epoch, attribute);
  };
  return { catalogue, keyOf, own, epoch };
};

/** Completes a plan of any class with the fields that follow from its attributes and the policy. */
export const resolutionOf = <Asked extends Pick<Plan, 'kind' | 'domain' | 'epsilon' | 'microRho'>>(
  terms: TaskTerms,
  { catalogue }: Semantics,
  policy: Policy,
  used: readonly Derived[],
  asked: Asked,
  furtherTables: readonly string[] = [],
): Resolved<Resolution<Asked & PlanTerms>> => {
  const scope = scopeOf(used);
  if (!scope.ok) return scope;
  const crossed = crossedBy(used);
  const { privacy } = policy;
  const least = privacy.leastMicroRhoPerTask ?? 0n;
  const domains = [asked.domain, ...furtherTables, ...crossed.map(({ domain }) => domain)];
  const plan = {
    ...asked,
    ...(crossed.length > 0 && { crossed }),
    ...(scope.value !== undefined && { vault: scope.value }),
    usage: terms.usage,
    // A task is charged at least the policy's minimum (rule B4).
    microRho: asked.microRho > least ? asked.microRho : least,
    // The larger of the task's and the policy's minimum applies (rule S5).
    minimumResultCardinality: Math.max(terms.privacy.minimumResultCardinality, privacy.minimumResultCardinality),
    overlapBound: overlapOf(policy, largestBound(catalogue, domains)),
  };
  return resolved({ plan, warnings: warningsOf(used), reads: readsOf(used) });
};
