/** Generates commented starter manifests, whose SQL uses a catalogue's attributes. */
import type { Catalogue } from '@scs/protocol/catalogue';
import { API_VERSION } from '@scs/protocol/resources';
import { printYaml } from '@scs/client/core';
import {
  attributeComments,
  domainIn,
  exampleValues,
  placeholderValues,
  type Measure,
  type Quoter,
  type TemplateValues,
} from './starter-values.ts';

const clippedTotal = ({ column, low, high }: Measure): string =>
  `least(greatest(sum(${column}), ${low}), ${high}) AS total`;

/**
 * Builds a report over one row for each person. A person is then in one cell, so the planner knows
 * the contribution bounds, and the report takes one Task.
 */
const report = (values: TemplateValues, measure?: Measure): string[] => {
  const { table, groupBy, condition } = values;
  const ofPerson = [
    'subject',
    groupBy && `${groupBy.oneOfPerson} AS ${groupBy.column}`,
    measure && clippedTotal(measure),
  ];
  const ofCell = [groupBy?.column, 'count(*) AS people', measure && 'avg(total) AS mean'];
  return [
    `-- ${measure ? `Mean ${measure.column} of a person` : 'People'}${groupBy ? ` by ${groupBy.column}` : ''}`,
    'WITH person AS (',
    ...(groupBy ? [`  -- A person with several values of ${groupBy.column} counts under one of them.`] : []),
    ...(measure ? ["  -- A tight limit on a person's total lowers the noise."] : []),
    `  SELECT ${ofPerson.filter(Boolean).join(', ')}`,
    `  FROM ${table}`,
    `  WHERE ${condition()}${measure ? ` AND ${measure.column} IS NOT NULL` : ''}`,
    '  GROUP BY subject)',
    `SELECT ${ofCell.filter(Boolean).join(', ')} FROM person${groupBy ? ' GROUP BY 1' : ''}`,
  ];
};

const REPORT = { class: 'query', usage: 'analytics' } as const;
const AUDIENCE = { class: 'compute', usage: 'marketing' } as const;

export const starters = {
  count: { asks: 'How many people match?', ...REPORT, sql: (values: TemplateValues) => report(values) },
  mean: {
    asks: 'How much does a person who matches have on average?',
    ...REPORT,
    sql: (values: TemplateValues) => report(values, values.measure()),
  },
  audience: {
    asks: 'Who should get an offer? You learn how many, and the Vaults keep who.',
    ...AUDIENCE,
    sql: ({ table, condition }: TemplateValues) => [`SELECT subject FROM ${table}`, `WHERE ${condition()}`],
  },
  eligibility: {
    asks: 'Who meets a rule over all of their records?',
    ...AUDIENCE,
    sql: ({ table, condition }: TemplateValues) => [
      'WITH person AS (',
      '  -- These are the features of each person. The last line is the rule.',
      `  SELECT subject, count(*) FILTER (WHERE ${condition()}) AS records`,
      `  FROM ${table} GROUP BY subject)`,
      'SELECT subject FROM person',
      'WHERE records >= 5',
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
  readonly quoted: Quoter;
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
  const { kind, name, namespace, domain: wanted, catalogue, minimum, maxEpsilon = 1, quoted } = given;
  const starter = starters[kind];
  const domain = catalogue && domainIn(catalogue, wanted);
  const values = domain ? exampleValues(domain, quoted) : placeholderValues(wanted);
  const { epsilon, maxFee } = LIMITS;
  const isAudience = starter.class === 'compute';
  const terms = [
    ...(isAudience ? ['  audience:', '    expiresSeconds: 604800 # each Vault keeps who they are for a week'] : []),
    `  class: ${starter.class} # only Vaults that offer this class take part`,
    `  usage: ${starter.usage} # only people who consented to this take part`,
    '  privacy:',
    `    epsilon: "${Math.min(epsilon, maxEpsilon)}" # in each Vault; a larger one gives less noise, and spends more budget`,
    `    minimumResultCardinality: ${minimum} # cells with fewer people are left out`,
    '  coordination:',
    '    quorum: all # or a number, to accept a result that lacks some Vaults',
    given.isFree ? '  maxFee: "0"' : `  maxFee: "${maxFee}" # the most that you pay, in SYM`,
  ];
  // A value of the catalogue may have a line break, and each of its lines must stay in the block.
  const sql = starter.sql(values).join('\n').replaceAll(/^/gm, '    ');
  return [
    `# ${starter.asks}`,
    '#   kubectl symphony resolve -f FILE         shows cost, error and privacy loss, and spends nothing',
    '#   kubectl symphony submit -f FILE --wait   signs the task and follows it',
    `apiVersion: ${API_VERSION}`,
    'kind: Task',
    printYaml({ metadata: { name, namespace } }),
    'spec:',
    '  sql: |',
    sql,
    ...terms.map(alignComment),
    ...(domain ? ['', ...attributeComments(domain)] : []),
  ].join('\n');
};
