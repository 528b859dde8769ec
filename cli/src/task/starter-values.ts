/**
 * Chooses the attributes that a starter manifest uses as examples. A domain is a table of the
 * catalogue, and an attribute's groups are the values that a query may select or group by.
 */
import { groupNames, isWithoutPeople, lineageOf, type Catalogue, type QueryAttribute } from '@scs/protocol/catalogue';
import { printYaml, ScsError } from '@scs/client/core';

const SHOWN_GROUPS = 8;

interface Domain {
  readonly name: string;
  readonly attributes: readonly QueryAttribute[];
}

/** The values for the templates. Without a catalogue, they are placeholders in capitals. */
export interface TemplateValues {
  readonly domain: string;
  readonly groupBy: string | undefined;
  /** These two functions throw ScsError if the domain has no suitable attribute. */
  readonly condition: () => string;
  readonly number: () => string;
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
const yamlItems = (groups: readonly string[]): string =>
  groups.map((group) => (/^\w+$/.test(group) ? printYaml(group) : JSON.stringify(group))).join(', ');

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
const groupCondition = (domain: Domain, groupBy: QueryAttribute | undefined): string => {
  const independent = domain.attributes.find(
    (attribute) =>
      hasGroups(attribute) &&
      attribute.domain === domain.name &&
      attribute.derivation.from !== groupBy?.derivation.from,
  );
  const chosen = independent ?? groupBy ?? requireAttribute(domain, 'attribute with groups', hasGroups);
  const groups = groupsOf(chosen).slice(0, chosen.granularity.minimumBuckets ?? 1);
  return `{ attribute: ${chosen.name}, in: [${yamlItems(groups)}] }`;
};

export const placeholderValues = (domainName: string | undefined): TemplateValues => ({
  domain: domainName ?? 'DOMAIN',
  groupBy: 'ATTRIBUTE',
  condition: () => '{ attribute: ATTRIBUTE, in: [GROUP] }',
  number: () => 'NUMBER',
});

export const exampleValues = (domain: Domain): TemplateValues => {
  const groupBy = domain.attributes.find((attribute) => attribute.groupable && hasGroups(attribute));
  return {
    domain: domain.name,
    groupBy: groupBy?.name,
    condition: () => groupCondition(domain, groupBy),
    number: () => requireAttribute(domain, 'number to measure', ({ measure }) => measure !== undefined).name,
  };
};

const usageHint = (attribute: QueryAttribute): string => {
  if (isDay(attribute)) return `from and until, at least ${attribute.granularity.minimumDays ?? 1} days apart`;
  if (attribute.measure) return `a number to measure, from ${attribute.measure.low} to ${attribute.measure.high}`;
  const groups = groupsOf(attribute);
  if (groups.length === 0) return 'for SQL alone';
  const ellipsis = groups.length > SHOWN_GROUPS ? ', ...' : '';
  const selection = `in: [${yamlItems(groups.slice(0, SHOWN_GROUPS))}${ellipsis}]`;
  return attribute.groupable ? `${selection}, or groupBy` : selection;
};

/** Returns YAML comments that list the domain's attributes, and how a query may use each. */
export const attributeComments = ({ name, attributes }: Domain): string[] => [
  `# The attributes of ${name}:`,
  ...attributes.flatMap((attribute) => [
    `#   ${attribute.name}: ${attribute.description.replaceAll(/\s+/g, ' ')}`,
    `#     ${usageHint(attribute)}`,
  ]),
];
