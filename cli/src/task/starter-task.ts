/** Generates commented starter manifests that use a catalogue's attributes. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { API_VERSION } from '@scs/protocol/resources';
import { printYaml } from '@scs/client/core';
import {
  attributeComments,
  domainIn,
  exampleValues,
  placeholderValues,
  type TemplateValues,
} from './starter-values.ts';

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
}

const LIMITS = { epsilon: 0.5, maxFee: '10' };

const FIELD_WIDTH = 34;
/** Pads an indented line before its trailing comment, so that the comments line up. */
const alignComment = (line: string): string =>
  line.replace(/^( .*?) # /, (_all, field: string) => `${field.padEnd(FIELD_WIDTH)} # `);

/**
 * Returns the manifest's text. Throws ScsError if the catalogue lacks an attribute that this kind
 * of task needs.
 */
export const starterTask = (given: Starter): string => {
  const { kind, name, namespace, domain: wanted, catalogue, minimum, maxEpsilon = 1 } = given;
  const starter = starters[kind];
  const domain = catalogue && domainIn(catalogue, wanted);
  const values = domain ? exampleValues(domain) : placeholderValues(wanted);
  const { epsilon, maxFee } = LIMITS;
  const lines = [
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
  ];
  if (domain) lines.push('', ...attributeComments(domain));
  return lines.map(alignComment).join('\n');
};
