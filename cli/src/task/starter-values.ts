/**
 * Chooses the attributes that a starter manifest uses as examples. A domain is a table of the
 * catalogue, and an attribute's groups are the values that a query may select or group by.
 */
import { groupNames, isWithoutPeople, lineageOf, type Catalogue, type QueryAttribute } from '@scs/protocol/catalogue';
import { quoteLiteral } from '@scs/protocol/core';
import { ScsError } from '@scs/client/core';

const SHOWN_GROUPS = 8;

interface Domain {
  readonly name: string;
  readonly attributes: readonly QueryAttribute[];
}

export type Quoter = (name: string) => string;

/** A numeric column, with the catalogue's bounds for a person's total. */
export interface Measure {
  readonly column: string;
  readonly low: number | string;
  readonly high: number | string;
}

/** Pieces of SQL for the templates. Without a catalogue, they are placeholders in capitals. */
export interface TemplateValues {
  readonly table: string;
  /** `oneOfPerson` is an aggregate that picks one of a person's values. */
  readonly groupBy: { readonly column: string; readonly oneOfPerson: string } | undefined;
  /** These two functions throw ScsError if the domain has no suitable attribute. */
  readonly condition: () => string;
  readonly measure: () => Measure;
}

/** Returns the wanted domain with its active attributes, or else the domain with the most. */
export const domainIn = (catalogue: Catalogue, wanted: string | undefined): Domain => {
  const askable = catalogue.queryAttributes.filter(({ state, crossDomain }) => state === 'active' && !crossDomain);
  const leafDomains = catalogue.domains
    .filter((domain) => !isWithoutPeople(domain))
    .filter(({ name }) => !catalogue.domains.some(({ parent }) => parent === name))
    .map(({ name }) => ({
      name,
      attributes: askable.filter(({ domain }) => lineageOf(catalogue, name).includes(domain)),
    }))
    .toSorted((a, b) => b.attributes.length - a.attributes.length);
  const found = leafDomains.find(({ name }) => wanted === undefined || name === wanted);
  if (!found)
    throw new ScsError('UnknownDomain', `--table takes one of ${leafDomains.map(({ name }) => name).join(', ')}.`);
  return found;
};

const groupsOf = ({ derivation }: QueryAttribute): readonly string[] => groupNames(derivation);
const hasGroups = (attribute: QueryAttribute): boolean => groupsOf(attribute).length > 0;
const isDay = ({ derivation }: QueryAttribute): boolean => derivation.kind === 'aggregate' && derivation.unit === 'day';
const sqlList = (groups: readonly string[]): string => groups.map(quoteLiteral).join(', ');

const requireAttribute = (
  domain: Domain,
  description: string,
  fits: (attribute: QueryAttribute) => boolean,
): QueryAttribute => {
  const found = domain.attributes.find(fits);
  if (found) return found;
  throw new ScsError('UnknownAttribute', `Domain ${domain.name} has no ${description}. Choose another with --table.`);
};

/**
 * Returns an example condition that selects an attribute's first groups, as few as the catalogue
 * allows. It prefers an attribute that is derived from another field than `groupBy` is.
 */
const groupCondition = (domain: Domain, groupBy: QueryAttribute | undefined, quoted: Quoter): string => {
  const independent = domain.attributes.find(
    (attribute) =>
      hasGroups(attribute) &&
      attribute.domain === domain.name &&
      attribute.derivation.from !== groupBy?.derivation.from,
  );
  const chosen = independent ?? groupBy ?? requireAttribute(domain, 'attribute with groups', hasGroups);
  const groups = groupsOf(chosen).slice(0, chosen.granularity.minimumBuckets ?? 1);
  return `${quoted(chosen.name)} IN (${sqlList(groups)})`;
};

export const placeholderValues = (domainName: string | undefined): TemplateValues => ({
  table: domainName ?? 'TABLE_NAME',
  groupBy: { column: 'ATTRIBUTE', oneOfPerson: 'max(ATTRIBUTE)' },
  condition: () => "ATTRIBUTE IN ('VALUE')",
  measure: () => ({ column: 'NUMBER', low: 0, high: 'LIMIT' }),
});

const groupingBy = ({ name, derivation }: QueryAttribute, quoted: Quoter): TemplateValues['groupBy'] => {
  const column = quoted(name);
  // PostgreSQL has no max of booleans.
  return { column, oneOfPerson: `${derivation.kind === 'boolean' ? 'bool_or' : 'max'}(${column})` };
};

export const exampleValues = (domain: Domain, quoted: Quoter): TemplateValues => {
  const groupBy = domain.attributes.find((attribute) => attribute.groupable && hasGroups(attribute));
  return {
    table: quoted(domain.name),
    groupBy: groupBy && groupingBy(groupBy, quoted),
    condition: () => groupCondition(domain, groupBy, quoted),
    measure: () => {
      const { name, measure } = requireAttribute(domain, 'number to measure', (one) => one.measure !== undefined);
      return { column: quoted(name), low: measure!.low, high: measure!.high };
    },
  };
};

const usageHint = (attribute: QueryAttribute): string[] => {
  if (isDay(attribute)) return [`a date, in ranges of at least ${attribute.granularity.minimumDays ?? 1} days`];
  if (attribute.measure) return [`a number, with totals from ${attribute.measure.low} to ${attribute.measure.high}`];
  const groups = groupsOf(attribute);
  if (groups.length === 0) return [];
  const ellipsis = groups.length > SHOWN_GROUPS ? ', ...' : '';
  const selection = `IN (${sqlList(groups.slice(0, SHOWN_GROUPS))}${ellipsis})`;
  return [attribute.groupable ? `${selection}, or GROUP BY` : selection];
};

const oneLine = (text: string): string => text.replaceAll(/\s+/g, ' ');

/** Returns YAML comments that list the domain's attributes, and how a query may use each. */
export const attributeComments = ({ name, attributes }: Domain): string[] => [
  `# The attributes of ${name}:`,
  ...attributes.flatMap((attribute) => [
    `#   ${attribute.name}: ${oneLine(attribute.description)}`,
    ...usageHint(attribute).map((hint) => `#     ${oneLine(hint)}`),
  ]),
];
