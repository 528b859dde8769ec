/** Draws an expression of a type from the grammar, over the columns of a scope. */
import type { Random } from '../purchases.ts';
import { differing, isDifference, WITHIN_A_PERSON } from './differences.ts';
import { COLUMN_TESTS, CONSTANTS, DECLARED_TESTS, PRODUCTIONS, UNTYPED } from './grammar.ts';
import { ofKind, sql, textsOf, type Part, type Sql } from './sql.ts';
import type { Type } from './world.ts';

export interface Column {
  readonly sql: Sql;
  readonly type: Type;
  /** Some values that it has. */
  readonly values?: readonly string[] | undefined;
}

export interface Scope {
  readonly random: Random;
  readonly columns: readonly Column[];
  /** Draws a subquery, an aggregate or a window, where the place allows one. */
  readonly nested?: ((type: Type, depth: number) => Sql | undefined) | undefined;
  /** The chance of `nested` at each level. */
  readonly nesting?: number;
  /** Set after the aggregation across people, where PostgreSQL itself computes. */
  readonly isPublic?: boolean;
}

/** The other types whose values a type includes. */
const INCLUDED: Readonly<Partial<Record<Type, readonly Type[]>>> = {
  integer: ['small', 'link'],
  decimal: ['integer'],
  approximate: ['decimal'],
  text: ['label'],
};
const KINDS: Readonly<Partial<Record<Type, Type>>> = { small: 'integer', label: 'text', approximate: 'decimal' };

export const VALUE_TYPES: readonly Type[] = [
  'boolean',
  'boolean',
  'small',
  'small',
  'integer',
  'integer',
  'decimal',
  'label',
  'label',
  'text',
  'date',
  'timestamp',
  'interval',
];

/** Splits a production into its texts and its outermost holes. A brace within quotes is text. */
const piecesOf = (production: string): string[] => {
  const pieces = [''];
  let depth = 0;
  for (const [token] of production.matchAll(/'[^']*'|[{}]|[^'{}]+/g)) {
    if (token === '{' && depth++ === 0) pieces.push('');
    pieces[pieces.length - 1] += token;
    if (token === '}' && --depth === 0) pieces.push('');
  }
  return pieces;
};

/** Fills a production's holes. `fill` gives the part for a hole that has a name. */
export const expanded = (production: string, scope: Scope, fill: (name: string) => Part): Sql => ({
  parts: piecesOf(production).map((piece) => {
    if (!piece.startsWith('{')) return piece;
    const hole = piece.slice(1, -1);
    const [, difference = '', inner = ''] = /^(\w+):(.*)$/.exec(hole) ?? [];
    if (!isDifference(difference)) return hole.includes('|') ? scope.random.pick(hole.split('|')) : fill(hole);
    const written = expanded(inner, scope, fill);
    return scope.isPublic && WITHIN_A_PERSON.has(difference) ? written : differing(difference, written);
  }),
});

export const literal = (value: string, type: Type): string =>
  /^(boolean|integer|small|decimal|link)$/.test(type)
    ? value.replace(/^-.*/, '($&)')
    : `'${value.slice(0, 100).replaceAll("'", "''")}'`;

export const constant = (type: Type, { pick, chance }: Random): string =>
  chance(0.03) ? pick(['NULL', UNTYPED[type] ?? 'NULL']) : pick(CONSTANTS[type] ?? ['NULL']);

/** Prefers the columns of subqueries and lookups, which would otherwise be lost among those of the tables. */
const favoured = (columns: readonly Column[], { random }: Scope): Column => {
  const computed = columns.filter(({ values }) => !values);
  return random.pick(computed.length > 0 && random.chance(0.5) ? computed : columns);
};

const columnTest = (scope: Scope): Sql | undefined => {
  const { pick, chance } = scope.random;
  const candidates = scope.columns.filter(({ type }) => !/^(key|person|approximate)$/.test(type));
  if (candidates.length === 0) return undefined;
  const column = favoured(candidates, scope);
  const value = (): string =>
    column.values ? literal(pick(column.values), column.type) : constant(column.type, scope.random);
  const form = pick(column.type === 'declared' && chance(0.5) ? DECLARED_TESTS : COLUMN_TESTS);
  return expanded(form, scope, (name) => (name === 'column' ? column.sql : value()));
};

const leaf = (type: Type, scope: Scope): Part => {
  const { pick, chance } = scope.random;
  const tested = type === 'boolean' && chance(0.7) && columnTest(scope);
  if (tested) return tested;
  const identities = scope.columns.filter((column) => column.type === 'person' || column.type === 'key');
  if (type === 'boolean' && identities.length > 0 && chance(0.2))
    return sql`(${pick(identities).sql} IS ${pick(['NULL', 'NOT NULL'])})`;
  const own = scope.columns.filter((column) => column.type === type);
  const included = scope.columns.filter((column) => INCLUDED[type]?.includes(column.type));
  const fitting = [...own, ...own, ...included];
  return fitting.length > 0 && chance(0.85) ? favoured(fitting, scope).sql : constant(type, scope.random);
};

const drawn = (type: Type, scope: Scope, depth: number): Part => {
  const { pick, chance } = scope.random;
  const nested = chance(scope.nesting ?? 0) && scope.nested?.(type, depth - 1);
  if (nested) return nested;
  // People make mistakes in types, too.
  if (chance(0.002)) return leaf(pick(VALUE_TYPES), scope);
  const productions = PRODUCTIONS[type];
  if (depth <= 0 || !productions || chance(0.25)) return leaf(type, scope);
  const narrower = INCLUDED[type]?.[0];
  if (narrower && chance(0.15)) return drawn(narrower, scope, depth);
  return expanded(pick(productions), scope, (name) => expression(name as Type, scope, depth - 1));
};

export const expression = (type: Type, scope: Scope, depth: number): Sql =>
  ofKind(KINDS[type] ?? type, drawn(type, scope, depth));

/** A column of the scope, a bare constant, or an expression of one of these types. */
export const someValue = (scope: Scope, depth: number, types = VALUE_TYPES): Column => {
  const { pick, chance } = scope.random;
  const columns = scope.columns.filter(({ type }) => types.includes(type));
  if (columns.length > 0 && chance(0.5)) return favoured(columns, scope);
  const type = pick(types.filter((one) => PRODUCTIONS[one]));
  const value = chance(0.15) ? sql`${constant(type, scope.random)}` : expression(type, scope, depth);
  return { type: /^'[^']*'$/.test(textsOf(value).scs) ? 'label' : type, sql: value };
};

export const readsColumn = (part: Sql): boolean => /\b[a-z]\d+\.[a-z]/.test(textsOf(part).scs);

/** GROUP BY and ORDER BY take no bare constant. */
const asKey = (key: Sql): Sql =>
  /^(\(?-?[\d.e]+\)?|'[^:]*'|NULL|true|false)$/.test(textsOf(key).scs) ? sql`coalesce(${key})` : key;

export const someKey = (scope: Scope, depth: number, types = VALUE_TYPES): Column => {
  const value = someValue(scope, depth, types);
  return { ...value, sql: asKey(value.sql) };
};
