/** Generates commented starter manifests that use a catalogue's attributes. */
import { groupNames, isWithoutPeople, lineageOf, type Catalogue, type QueryAttribute } from '@scs/protocol/catalogue';
import { DAY_MS } from '@scs/protocol/core';
import { API_VERSION } from '@scs/protocol/resources';
import { printYaml, ScsError } from '@scs/client/core';

const SHOWN_GROUPS = 8;

/** The values for the templates. Without a catalogue, they are placeholders in capitals. */
interface TemplateValues {
  readonly domain: string;
  readonly groupBy: string | undefined;
  /** These three functions throw ScsError if the domain has no suitable attribute. */
  readonly condition: () => string;
  readonly number: () => string;
  /** Returns a condition on the period that ended `ago` periods ago. */
  readonly period: (ago: number) => string;
}

const groupsOf = ({ derivation }: QueryAttribute): readonly string[] => groupNames(derivation);
const isDay = ({ derivation }: QueryAttribute): boolean => derivation.kind === 'aggregate' && derivation.unit === 'day';
const yamlItems = (groups: readonly string[]): string =>
  groups.map((group) => (/^\w+$/.test(group) ? printYaml(group) : JSON.stringify(group))).join(', ');

const usageHint = (attribute: QueryAttribute): string => {
  if (isDay(attribute)) return `from and until, at least ${attribute.granularity.minimumDays ?? 1} days apart`;
  if (attribute.measure) return `a number to measure, from ${attribute.measure.low} to ${attribute.measure.high}`;
  const groups = groupsOf(attribute);
  if (groups.length === 0) return 'for SQL alone';
  return `in: [${yamlItems(groups.slice(0, SHOWN_GROUPS))}${groups.length > SHOWN_GROUPS ? ', ...' : ''}]${attribute.groupable ? ', or groupBy' : ''}`;
};

const templateValuesOf = (
  domain: string,
  attributes: readonly QueryAttribute[] | undefined,
  now: Date,
): TemplateValues => {
  const find = (what: string, fits: (attribute: QueryAttribute) => boolean): QueryAttribute | undefined => {
    const found = attributes?.find(fits);
    if (attributes && !found)
      throw new ScsError('UnknownAttribute', `Domain ${domain} has no ${what}. Choose another with --table.`);
    return found;
  };
  const groupBy = attributes?.find((attribute) => attribute.groupable && groupsOf(attribute).length > 0);
  // The condition prefers an attribute that has another source than the grouping.
  const independent = attributes?.find(
    (attribute) =>
      groupsOf(attribute).length > 0 &&
      attribute.domain === domain &&
      attribute.derivation.from !== groupBy?.derivation.from,
  );
  const dayAgo = (days: number): string => new Date(now.getTime() - days * DAY_MS).toISOString().slice(0, 10);
  return {
    domain,
    groupBy: attributes ? groupBy?.name : 'ATTRIBUTE',
    condition: () => {
      const filtered =
        independent ?? groupBy ?? find('attribute with groups', (attribute) => groupsOf(attribute).length > 0);
      const groups = filtered
        ? yamlItems(groupsOf(filtered).slice(0, filtered.granularity.minimumBuckets ?? 1))
        : 'GROUP';
      return `{ attribute: ${filtered?.name ?? 'ATTRIBUTE'}, in: [${groups}] }`;
    },
    number: () => find('number to measure', ({ measure }) => measure !== undefined)?.name ?? 'NUMBER',
    period: (ago) => {
      const day = find('date', isDay);
      const days = Math.max(90, day?.granularity.minimumDays ?? 0);
      return `{ attribute: ${day?.name ?? 'DAY'}, from: "${dayAgo((ago + 1) * days)}", until: "${dayAgo(ago * days)}" }`;
    },
  };
};

const selection = ({ condition }: TemplateValues): string[] => [
  'where: # all of these must hold',
  `  - ${condition()}`,
];
const query = (values: TemplateValues): string[] => [
  ...selection(values),
  ...(values.groupBy === undefined
    ? []
    : [`groupBy: ${values.groupBy} # one cell for each group; leave it out for one number`]),
];
const AUDIENCE = 'audience: { expiresSeconds: 604800 } # each Vault keeps who they are for a week';

export const starters = {
  count: { asks: 'How many people match?', class: 'query', usage: 'analytics', body: query },
  mean: {
    asks: 'How much does a person who matches have on average?',
    class: 'query',
    usage: 'analytics',
    body: (values: TemplateValues) => [
      ...query(values),
      'measures: # mean, sum or quantile; a low clipAt lowers the noise',
      `  - { kind: mean, attribute: ${values.number()} }`,
    ],
  },
  audience: {
    asks: 'Who should get an offer? You learn how many, and the Vaults keep who.',
    class: 'query',
    usage: 'marketing',
    body: (values: TemplateValues) => [...query(values), AUDIENCE],
  },
  eligibility: {
    asks: 'Who meets a rule over all of their records?',
    class: 'compute',
    usage: 'marketing',
    body: (values: TemplateValues) => [
      ...selection(values),
      'features: # numbers computed for each person, cut off at "most"',
      '  - { name: records, kind: count, most: 50 }',
      'rule: # all of these must hold',
      '  - { feature: records, atLeast: 5 }',
      'output:',
      `  ${AUDIENCE}`,
    ],
  },
  propensity: {
    asks: 'Who is likely to do something? A model learns it from an earlier period.',
    class: 'train',
    usage: 'training',
    body: ({ condition, period }: TemplateValues) => [
      'model:',
      '  kind: logistic',
      '  features: # what the model knows; choose days that the data have',
      '    - name: active_days',
      '      kind: days',
      `      where: [&earlier ${period(1)}]`,
      '      most: 90',
      '    - { name: days_away, kind: recency, where: [*earlier], most: 90 }',
      '  label: # what it predicts: a matching record in a later period',
      '    where:',
      `      - ${condition()}`,
      `      - ${period(0)}`,
    ],
  },
} as const;

export interface Starter {
  readonly kind: keyof typeof starters;
  readonly name: string;
  readonly namespace: string | undefined;
  /** The default is the domain with the most query attributes. */
  readonly domain: string | undefined;
  readonly catalogue: Catalogue | undefined;
  readonly minimum: number;
  readonly isFree?: boolean;
  readonly maxEpsilon?: number | undefined;
  readonly now: Date;
}

/** Returns the wanted domain with its active attributes, or else the domain with the most. */
const domainIn = (catalogue: Catalogue, wanted: string | undefined) => {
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

const alignComment = (line: string): string =>
  line.replace(/^( .*?) # /, (_all, field: string) => `${field.padEnd(34)} # `);

/**
 * Returns the manifest's text. Throws ScsError if the catalogue lacks an attribute that this kind
 * of task needs.
 */
export const starterTask = (given: Starter): string => {
  const { kind, name, namespace, domain: wanted, catalogue, minimum, maxEpsilon = 1, now } = given;
  const starter = starters[kind];
  const domain = catalogue && domainIn(catalogue, wanted);
  const values = templateValuesOf(domain?.name ?? wanted ?? 'DOMAIN', domain?.attributes, now);
  const [epsilon, maxFee] = starter.class === 'train' ? [1, '30'] : [0.5, '10'];
  return [
    `# ${starter.asks}`,
    '#   kubectl symphony resolve -f FILE         shows cost, error and privacy loss, and spends nothing',
    '#   kubectl symphony submit -f FILE --wait   signs the task and follows it',
    `apiVersion: ${API_VERSION}`,
    'kind: Task',
    printYaml({ metadata: { name, namespace } }),
    'spec:',
    `  class: ${starter.class}`,
    `  usage: ${starter.usage} # only people who consented to this take part`,
    `  ${starter.class}:`,
    `    domain: ${values.domain}`,
    ...starter.body(values).map((line) => `    ${line}`),
    '  privacy:',
    `    epsilon: "${Math.min(epsilon, maxEpsilon)}" # in each Vault; a larger one gives less noise, and spends more budget`,
    `    minimumResultCardinality: ${minimum} # cells with fewer people are left out`,
    '  coordination:',
    '    quorum: all # or a number, to accept a result that lacks some Vaults',
    given.isFree ? '  maxFee: "0"' : `  maxFee: "${maxFee}" # the most that you pay, in SYM`,
    ...(domain ? ['', `# The attributes of ${domain.name}:`] : []),
    ...(domain?.attributes ?? []).flatMap((attribute) => [
      `#   ${attribute.name}: ${attribute.description.replaceAll(/\s+/g, ' ')}`,
      `#     ${usageHint(attribute)}`,
    ]),
  ]
    .map(alignComment)
    .join('\n');
};
