/** Draws the statement of a seed: a report in one company or across two, an audience, or the rows of a fit. */
import type { FitSpec } from '@scs/protocol/plan';
import { seededRandom } from '../purchases.ts';
import type { Draw, Purpose } from './draw.ts';
import { expanded, expression, readsColumn, someValue, type Scope } from './expressions.ts';
import { queryOfPeople, someBody, someQuery } from './queries.ts';
import { someReport } from './reports.ts';
import { someRows } from './rows.ts';
import { list, optional, sql, type Sql } from './sql.ts';
import type { Type, World } from './world.ts';

export interface Statement {
  readonly purpose: Purpose;
  readonly tree: Sql;
  /** The model, if it selects the rows of a fit. */
  readonly fit: FitSpec;
}

const PURPOSES: readonly Purpose[] = ['report', 'report', 'report', 'report', 'join', 'audience', 'audience', 'fit'];

const audience = (draw: Draw, depth: number): Sql => {
  if (draw.random.chance(0.4)) return draw.query(depth).select;
  const { rows, scope, rest } = someBody(draw, depth);
  if (draw.random.chance(0.3)) {
    const key = someValue(scope, 2, ['integer', 'decimal', 'date', 'small']).sql;
    return sql`SELECT ${rows.person} AS subject, ${key} AS best${rest} ORDER BY best${draw.random.pick(['', ' DESC NULLS LAST'])}`;
  }
  return sql`SELECT ${draw.random.pick(['', 'DISTINCT '])}${rows.person} AS subject${rest}`;
};

/** A number needs a range, which the statement gives it. */
const clamped = (number: string): string => `least(greatest(${number}, -10), 90)`;
const NUMBER = [clamped('{column}'), clamped('{column}'), clamped('{column} + {decimal}'), '({column} > {0|1|2.5})'];

const FEATURES: Readonly<Partial<Record<Type, readonly string[]>>> = {
  boolean: ['{column}', '{column}', 'coalesce({column}, false)'],
  small: ['{column}', ...NUMBER],
  integer: NUMBER,
  decimal: NUMBER,
  label: ['{column}', "coalesce({column}, 'none')"],
  text: ["({column} < 'f')", clamped('length({column})')],
  date: [clamped("{column} - DATE '2020-01-01'")],
  timestamp: [clamped('extract(hour FROM {column})')],
  interval: [clamped('extract(epoch FROM {column}) / 86400')],
};

const labelsOf = (draw: Draw): string => {
  const { name, subject } = draw.table();
  return `(SELECT ${subject} AS subject, count(*) AS n FROM ${name} GROUP BY 1) labels`;
};

const FITS: readonly FitSpec[] = [
  { kind: 'linear', label: 'y' },
  { kind: 'logistic', label: 'y' },
  { kind: 'poisson', label: 'y' },
  { kind: 'predictor', label: 'y' },
  { kind: 'predictor', label: 'y' },
  { kind: 'cox', time: 't', event: 'y' },
  { kind: 'linear', formula: 'y ~ x0 * t' },
  { kind: 'logistic', formula: 'y ~ (x0 + C(t, ref = 2))' },
  { kind: 'cox', formula: 'Surv(t, y) ~ x0' },
];

/** The features are `x0` and `x1`. A person's number of rows in some table gives the time `t` and the label `y`. */
const fitRows = (draw: Draw, depth: number, { kind, formula, time }: FitSpec): Sql => {
  const { random } = draw;
  const { select, columns } = queryOfPeople(draw, depth);
  const scope: Scope = { random, columns: columns.map((one) => ({ ...one, sql: sql`people.${one.name}` })) };
  // A fit refuses a feature that has one value for everybody.
  const varying = scope.columns.filter((_, i) => i === 0 || readsColumn(columns[i]!.sql));
  const features = varying.slice(-2).map((column, i) => {
    const isRaw = kind === 'predictor' && !/^(decimal|key|link|declared)$/.test(column.type);
    const form = isRaw ? '{column}' : random.pick(FEATURES[column.type] ?? ['({column} IS NULL)']);
    const feature = expanded(form, scope, (name) => (name === 'column' ? column.sql : expression('decimal', scope, 1)));
    return sql`${feature} AS x${String(i)}`;
  });
  const label = /linear|poisson/.test(kind) || (kind === 'predictor' && random.chance(0.5)) ? 'least(n, 9)' : 'n > 1';
  const outcomes = `${(formula ?? time) ? 'least(n, 3) AS t, ' : ''}${label} AS y`;
  return sql`SELECT subject, ${list(features)}, ${outcomes} FROM (${select}) people JOIN ${labelsOf(draw)} USING (subject)`;
};

const DRAWN: Readonly<Record<Purpose, (draw: Draw, depth: number, fit: FitSpec) => Sql>> = {
  report: someReport,
  join: someReport,
  audience,
  fit: fitRows,
};

export const statementOf = (world: World, seed: number): Statement => {
  const random = seededRandom(seed);
  const purpose = random.pick(PURPOSES);
  const ofPeople = world.tables.filter(({ subject }) => subject);
  const [shop, ads] = ['shop', 'ads'].map((family) => ofPeople.filter(({ name }) => name.startsWith(family)));
  // A join takes its tables from each company in turn, and mostly one table of each.
  const sides = (random.chance(0.5) ? [shop!, ads!] : [ads!, shop!]).map((own) => {
    const usual = random.pick(own);
    return () => (random.chance(0.85) ? usual : random.pick(own));
  });
  let tables = 0;
  let names = 0;
  const draw: Draw = {
    random,
    world,
    purpose,
    vault: (purpose === 'report' || purpose === 'join') && random.chance(0.06) ? world.vaults[0] : undefined,
    personName: purpose === 'join' ? 'email' : 'subject',
    table: () => (purpose === 'join' ? sides[tables++ % 2]!() : random.pick(shop!)),
    withItems: [],
    name: (prefix) => `${prefix}${++names}`,
    rows: (depth) => someRows(draw, depth),
    query: (depth) => someQuery(draw, depth),
  };
  const fit = random.pick(FITS);
  const select = DRAWN[purpose](draw, random.pick(purpose === 'join' ? [1, 1, 1, 2] : [0, 1, 1, 1, 2, 2]), fit);
  const items = list(draw.withItems.map(({ name, select: item }) => sql`${name} AS (${item})`));
  return { purpose, fit, tree: sql`${optional(sql`WITH ${items} `)}${select}` };
};
