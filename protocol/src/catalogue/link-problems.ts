/**
 * Checks a table's person, key and links (docs/design/imports.md, "Linked tables"). Each problem says what to write.
 *
 * A link is a foreign key. A table names its person in a column (orders), finds its person through
 * an `owner` link (the items of an order), or has no people (products).
 */
import { nearestName } from '../core/nearest-name.ts';
import type { CanonicalAttribute, Catalogue, Domain, Link, QueryAttribute } from './catalogue.ts';
import { identifiersOf } from './identifiers.ts';
import {
  domainNamed,
  isWithoutPeople,
  keyOf,
  namesItsPerson,
  ownerChainOf,
  ownerLinkOf,
  servedColumn,
  SUBJECT,
} from './links.ts';
import { homesOf } from './lookup.ts';
import { formText } from './tables/definition.ts';

type Problems = Generator<string, undefined>;

const SHARED_KEY = 'the type key is for things of one person; write integer, text or a list';

/**
 * Whether the column shows less detail than its stored values. A link compares the stored values,
 * so it would reveal that detail.
 */
const hidesValues = ({ derivation: { kind }, granularity, groupable, crossDomain }: QueryAttribute): boolean => {
  const mergesValues = ['bucket', 'boolean', 'threshold', 'hash'].includes(kind);
  const forbidsGrouping = !groupable && ['values', 'listedNumbers', 'nullableBoolean', 'text'].includes(kind);
  // A minimum of one day hides nothing of a date, but it hides a timestamp's time of day.
  const exactDays = kind === 'timestamp' ? 0 : 1;
  const limitsGranularity = (granularity.minimumDays ?? 0) > exactDays || (granularity.minimumBuckets ?? 1) > 1;
  return mergesValues || forbidsGrouping || limitsGranularity || crossDomain !== undefined;
};

/** Checks the columns that make up a key or a link. */
const columnProblems = function* (catalogue: Catalogue, domain: Domain, names: readonly string[]): Problems {
  if (new Set(names).size < names.length) yield `${names.join(', ')} names a column twice`;
  for (const name of names) {
    const rule = servedColumn(catalogue, domain.name, name)?.derivation;
    const exists = name === SUBJECT ? namesItsPerson(domain) : rule !== undefined;
    if (!exists) yield `it has no column ${name}; list it under columns`;
    if (rule?.kind === 'number' && rule.range)
      yield `a range would make different keys equal; write ${name} without a range`;
  }
};

/** Describes the stored values, such as "integers". Returns undefined for an unknown column. */
const formOfColumn = (catalogue: Catalogue, table: string, name: string): string | undefined => {
  if (name === SUBJECT) return 'the person';
  const from = servedColumn(catalogue, table, name)?.derivation.from;
  const field = catalogue.canonicalAttributes.find((one) => one.name === from);
  return field && formText(field);
};

/** Compares each column of a link with the column of the target's key that it meets. */
const pairProblems = function* (catalogue: Catalogue, domain: Domain, { columns }: Link, target: Domain): Problems {
  for (const [i, name] of columns.entries()) {
    const key = keyOf(target)[i] ?? '';
    const ownForm = formOfColumn(catalogue, domain.name, name);
    const targetForm = formOfColumn(catalogue, target.name, key);
    if (ownForm && targetForm && ownForm !== targetForm)
      yield key === SUBJECT
        ? `${name} names the person; write subject: ${name}, and leave it out of columns`
        : `${name} holds ${ownForm}, and ${key} of ${target.name} holds ${targetForm}; give both one type`;
    const column = servedColumn(catalogue, domain.name, name);
    const hasKeyType = column?.derivation.kind === 'key';
    const targetHasKeyType = servedColumn(catalogue, target.name, key)?.derivation.kind === 'key';
    if (ownForm === targetForm && hasKeyType !== targetHasKeyType && !isWithoutPeople(target))
      yield `give the type key to both ${name} and ${key} of ${target.name}`;
    if (column && hidesValues(column))
      yield `a link shows the exact values of ${name}; write it without groups, bands, finest or groupable`;
    if (hasKeyType && isWithoutPeople(target)) yield `people share ${name}, and ${SHARED_KEY}`;
  }
};

const unknownTargetProblem = (catalogue: Catalogue, { columns, table }: Link): string => {
  const known = catalogue.domains.map(({ name }) => name);
  const nearest = known.find((name) => name.endsWith(`.${table}`)) ?? nearestName(table, known);
  const advice = nearest ? `did you mean ${nearest}?` : 'describe it too';
  return `${columns.join(', ')} links to ${table}, which there is not; ${advice}`;
};

/** Checks that the link's target exists, may be linked to, and has a key that fits the link. */
const targetProblems = (catalogue: Catalogue, domain: Domain, link: Link): string[] => {
  const { columns, table, owner } = link;
  const columnList = columns.join(', ');
  const target = domainNamed(catalogue, table);
  if (!target) return [unknownTargetProblem(catalogue, link)];
  if (isWithoutPeople(domain) && !isWithoutPeople(target))
    return [
      `${columnList} leads to people, so its rows are theirs; write subject: { through: ${columnList} } in place of rows`,
    ];
  if (owner && isWithoutPeople(target)) return [`${table} has no people, so ${columnList} leads to nobody`];
  const key = keyOf(target);
  if (key.length === 0)
    return [`${columnList} links to ${table}, which has no key; give that table one, as in key: id`];
  if (key.length !== columns.length)
    return [`the key of ${table} is ${key.join(', ')}; name one column for each, with commas between`];
  return [...pairProblems(catalogue, domain, link, target)];
};

const linkProblems = function* (catalogue: Catalogue, domain: Domain, link: Link): Problems {
  const { columns, table } = link;
  const columnList = columns.join(', ');
  yield* columnProblems(catalogue, domain, columns);
  yield* targetProblems(catalogue, domain, link);
  if (link.maxMatches && !isWithoutPeople(domain))
    yield `only a table without people needs maxMatches; write ${columnList}: ${table}`;
  const firstOnColumns = domain.links?.find((other) => other.columns.join() === columns.join());
  if (firstOnColumns !== link) yield `${columnList} has two links; keep one`;
};

const subjectProblems = function* (catalogue: Catalogue, domain: Domain): Problems {
  const { name, subject, links = [] } = domain;
  const ways = [subject, isWithoutPeople(domain), ...links.map(({ owner }) => owner)].filter(Boolean);
  if (ways.length > 1) yield 'its rows name their person, find it through one link, or have none; say one of these';
  if (subject && servedColumn(catalogue, name, subject)) yield `${subject} names the person; leave it out of columns`;
  if (ownerLinkOf(domain) && domain.rows === 'one-per-subject')
    yield 'several keys may lead to one person; leave rows out, and give it a key';
  const isIdentifier = (one: CanonicalAttribute) => one.identifier && homesOf(one).includes(name);
  if (!namesItsPerson(domain) && catalogue.canonicalAttributes.some(isIdentifier))
    yield 'an identifier belongs in a table that names its person';
  if (ownerChainOf(catalogue, domain).some((one) => ownerLinkOf(one)?.table === name))
    yield 'its link leads back to it; one table on the way must name the person';
};

const withoutPeopleProblems = function* (catalogue: Catalogue, { name, key }: Domain): Problems {
  if (!key) yield 'a table without people is joined by its key; name it, as in key: id';
  for (const column of catalogue.queryAttributes.filter(({ derivation }) => derivation.kind === 'key'))
    if (servedColumn(catalogue, name, column.name) === column) yield `${column.name}: ${SHARED_KEY}`;
};

/** Returns the problems by the setting of the table's file that has them. */
export const linkProblemsOf = (catalogue: Catalogue, domain: Domain): Record<string, readonly string[]> => ({
  subject: [...subjectProblems(catalogue, domain)],
  rows: isWithoutPeople(domain) ? [...withoutPeopleProblems(catalogue, domain)] : [],
  maxRows: domain.rows && domain.maxRows ? [`maxRows does not go with rows: ${domain.rows}; leave one out`] : [],
  heaviest:
    domain.rows && domain.heaviest ? [`heaviest does not go with rows: ${domain.rows}; give it to a column`] : [],
  unshared: (domain.unshared ?? [])
    .filter((name) => !identifiersOf(catalogue, domain.name).some((one) => one.name === name))
    .map((name) => `${name} is no identifier of this table; write ${name}: { identifier: email } among its columns`),
  key: [...columnProblems(catalogue, domain, domain.key ?? [])],
  links: (domain.links ?? []).flatMap((link) => [...linkProblems(catalogue, domain, link)]),
});
