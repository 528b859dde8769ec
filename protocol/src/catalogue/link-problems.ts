/** Checks a table's person, key and links (ADR 0133). Each problem says what to write. */
import { nearestName } from '../core/nearest-name.ts';
import type { CanonicalAttribute, Catalogue, Domain, Link, QueryAttribute } from './catalogue.ts';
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
 * Whether the column is coarser than its stored values. A link compares those, and would show them.
 */
const hidesValues = ({ derivation: { kind }, granularity, groupable, crossDomain }: QueryAttribute): boolean =>
  ['bucket', 'boolean', 'threshold', 'hash'].includes(kind) ||
  (!groupable && ['values', 'listedNumbers', 'nullableBoolean', 'text'].includes(kind)) ||
  (granularity.minimumDays ?? 0) > (kind === 'timestamp' ? 0 : 1) ||
  (granularity.minimumBuckets ?? 1) > 1 ||
  crossDomain !== undefined;

const columnProblems = function* (catalogue: Catalogue, domain: Domain, names: readonly string[]): Problems {
  if (new Set(names).size < names.length) yield `${names.join(', ')} names a column twice`;
  for (const name of names) {
    const rule = servedColumn(catalogue, domain.name, name)?.derivation;
    if (name === SUBJECT ? !namesItsPerson(domain) : !rule) yield `it has no column ${name}; list it under columns`;
    if (rule?.kind === 'number' && rule.range)
      yield `a range would make different keys equal; write ${name} without a range`;
  }
};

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
    const areKeys = [column, servedColumn(catalogue, target.name, key)].map((one) => one?.derivation.kind === 'key');
    if (ownForm === targetForm && areKeys[0] !== areKeys[1] && !isWithoutPeople(target))
      yield `give the type key to both ${name} and ${key} of ${target.name}`;
    if (column && hidesValues(column))
      yield `a link shows the exact values of ${name}; write it without groups, bands, finest or groupable`;
    if (column?.derivation.kind === 'key' && isWithoutPeople(target)) yield `people share ${name}, and ${SHARED_KEY}`;
  }
};

const linkProblems = function* (catalogue: Catalogue, domain: Domain, link: Link): Problems {
  const { columns, table, owner } = link;
  const named = columns.join(', ');
  const target = domainNamed(catalogue, table);
  const key = keyOf(target);
  yield* columnProblems(catalogue, domain, columns);
  if (!target) {
    const known = catalogue.domains.map(({ name }) => name);
    const nearest = known.find((name) => name.endsWith(`.${table}`)) ?? nearestName(table, known);
    yield `${named} links to ${table}, which there is not; ${nearest ? `did you mean ${nearest}?` : 'describe it too'}`;
  } else if (isWithoutPeople(domain) && !isWithoutPeople(target))
    yield `${named} leads to people, so its rows are theirs; write subject: { through: ${named} } in place of rows`;
  else if (owner && isWithoutPeople(target)) yield `${table} has no people, so ${named} leads to nobody`;
  else if (key.length === 0) yield `${named} links to ${table}, which has no key; give that table one, as in key: id`;
  else if (key.length !== columns.length)
    yield `the key of ${table} is ${key.join(', ')}; name one column for each, with commas between`;
  else yield* pairProblems(catalogue, domain, link, target);
  if (link.maxMatches && !isWithoutPeople(domain))
    yield `only a table without people needs maxMatches; write ${named}: ${table}`;
  if (domain.links?.find((other) => other.columns.join() === columns.join()) !== link)
    yield `${named} has two links; keep one`;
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
  key: [...columnProblems(catalogue, domain, domain.key ?? [])],
  links: (domain.links ?? []).flatMap((link) => [...linkProblems(catalogue, domain, link)]),
});
