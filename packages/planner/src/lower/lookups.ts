/**
 * Joins of private rows with a public table, such as VALUES (docs/design/plans.md, "Windows, functions and lookups").
 * PostgreSQL computes the table here. Each of its columns then becomes a `lookup` of the private key, so the plan has
 * no join, and a row never multiplies.
 */
import type { Node, SelectStmt } from 'libpg-query';
import { quoteLiteral } from '@scs/protocol/core';
import { MAX_LIST_LENGTH, type Constant, type Expression, type ValueType } from '@scs/protocol/sql';
import {
  allOf,
  as,
  binaryOperation,
  columnNode,
  conjuncts,
  findOwn,
  functionName,
  integerNode,
  locationOf,
} from '../postgres/syntax-tree.ts';
import { isOnlyOver, usedColumn } from './equalities.ts';
import { columnType, columnValues } from './evaluate.ts';
import { besideOuter, isPlainSelect } from './federated-joins.ts';
import { listedItems } from './listed-values.ts';
import { checkIntervalKeys, condition, unify } from './operators.ts';
import { timed } from './timestamps.ts';
import { Refusal } from '../refusal.ts';
import { valuesOf } from '../algebra/facts.ts';
import { bindsAny, findBinding, selectList, translate, type Binding, type Context, type Scope } from '../bind/scope.ts';
import { constantRows, planSource } from '../bind/sources.ts';
import {
  and,
  booleanValue,
  call,
  constantIn,
  DURATION,
  INSTANT,
  integer,
  isNotNull,
  isNumber,
  literal,
  onlyIf,
  planType,
  TRUE,
  withOrigin,
  type SqlType,
  type Value,
} from '../algebra/value.ts';
import { meetsFault } from '../known-faults.ts';

/** A public item of FROM. */
export interface PublicTable {
  readonly item: Node;
  readonly context: Context;
  /** The table's columns, with the values of its first row. */
  readonly bindings: readonly Binding[];
  readonly rowCount: number;
}

const STAR: Node = { ColumnRef: { fields: [{ A_Star: {} }] } };

/** The columns of `SELECT *, further FROM item WHERE conditions`, each with its values. */
const columnsOf = (
  { item, context }: Pick<PublicTable, 'item' | 'context'>,
  further: readonly Node[] = [],
  conditions: readonly Node[] = [],
): { name: string; type: SqlType; values: Value[] }[] => {
  const source = planSource(item, context)?.query;
  const select: SelectStmt = {
    targetList: [STAR, ...further].map((val) => ({ ResTarget: { val } })),
    fromClause: [item],
    ...(conditions.length > 0 && { whereClause: allOf(conditions) }),
    limitOption: 'LIMIT_OPTION_DEFAULT',
    op: 'SETOP_NONE',
  };
  const isWholeTable = further.length === 0 && conditions.length === 0;
  const query = source?.kind === 'public' && isWholeTable ? source : context.planQuery(select, context);
  if (query.kind !== 'public') throw new Refusal('SqlUnsupported', 'Write this with IN or EXISTS.', item);
  const rows = constantRows(query, context, item);
  if (rows.rows.length > MAX_LIST_LENGTH) {
    const message = `This lookup has ${rows.rows.length} rows, and may have ${MAX_LIST_LENGTH}. Keep the rows that you need, or look up a shorter key, such as left(code, 3).`;
    throw new Refusal('SqlTooLarge', message, item);
  }
  return rows.fields.map(({ name }, i) => ({
    name: query === source ? (source.columns[i]?.name ?? name) : name,
    type: columnType(rows, i, item),
    values: columnValues(rows, i, context.postgres, item),
  }));
};

export const publicTable = (item: Node, context: Context): PublicTable => {
  const { alias, functions = [] } = as('RangeFunction', item) ?? {};
  const [generator] = findOwn('FuncCall', functions);
  const table = planSource(item, context)?.table ?? alias?.aliasname ?? (generator && functionName(generator));
  const columns = columnsOf({ item, context });
  const bindings = columns.map(({ name, type, values }) => ({
    name,
    table,
    value: values[0] ?? literal(null, type, item),
  }));
  const [counted] = columns.length > 0 ? columns : columnsOf({ item, context }, [integerNode(1)]);
  const rowCount = counted!.values.length;
  if (columns.length === 0 && rowCount !== 1) meetsFault('ignoredClauses');
  return { item, context, bindings, rowCount };
};

/**
 * Refuses to compare a text with a lookup's numbers. A file's codes are read as numbers if all of
 * them look like numbers. The usual advice, to put the value in quotes, would not help there.
 */
export const checkKeyTypes = (tested: Value, [key]: readonly Value[], at: object): void => {
  if (tested.type !== 'text' || !key || !isNumber(key.type)) return;
  const message = `${tested.source?.name ?? 'This'} is text, and the lookup has numbers. Cast the lookup's column, as in code::text.`;
  throw new Refusal('SqlInvalid', message, at);
};

/** A private value, and the constant that it must equal for each row. NULL matches nothing. */
interface Key {
  readonly value: Expression;
  readonly type: Exclude<ValueType, 'boolean'>;
  readonly constants: readonly Constant[];
}

const isFraction = ({ expression }: Value): boolean => expression.op === 'constant' && expression.type === 'decimal';

const timestampKey = (tested: Value, given: readonly Value[], scope: Scope, at: object): Key => {
  const constants = given.map((item) => {
    const [, time] = unify([timed(tested), item], scope, at);
    return constantIn(time!.expression) ?? null;
  });
  return { value: timed(tested).expression, type: 'timestamp', constants };
};

/** Pairs a private value with the table's column `given`. Throws Refusal if their types clash. */
const keyFrom = (tested: Value, given: readonly Value[], scope: Scope, at: object): Key => {
  checkKeyTypes(tested, given, at);
  unify([tested, ...given.slice(0, 1)], scope, at);
  checkIntervalKeys([tested, ...given.filter(({ expression }) => constantIn(expression) !== null)], at);
  if ([tested, ...given].some(({ type }) => type === INSTANT)) return timestampKey(tested, given, scope, at);
  const { type } = valuesOf(tested.expression, scope.relation.facts);
  if (type === 'boolean' || type === 'key')
    throw new Refusal(
      'SqlUnsupported',
      "A lookup's key is a text, a number or a date. Cast both sides with ::int.",
      at,
    );
  const listed = new Set(listedItems(tested, given, scope, [at]));
  const constants = given.map((item) => {
    if (!listed.has(item) || (isFraction(item) && type === 'integer')) return null;
    return constantIn(item.expression) ?? null;
  });
  return { value: tested.expression, type, constants };
};

/** Maps each row's key to `results[row]`. Of rows with one key, the last counts. */
const lookUp = ({ value, type: keys, constants }: Key, results: readonly Constant[], type: ValueType): Expression => {
  const entries = new Map<NonNullable<Constant>, Constant>();
  for (const [row, key] of constants.entries()) if (key !== null) entries.set(key, results[row] ?? null);
  return {
    op: 'lookup',
    value,
    from: [...entries.keys()],
    to: [...entries.values()],
    type,
    ...(keys !== 'text' && { keys }),
  };
};

/** Numbers a key's values. Each row gets the index of the last row with the same value. */
const valueNumbers = ({ constants }: Key): Constant[] => {
  const lastRows = new Map(constants.map((key, row) => [key, String(row)]));
  return constants.map((key) => (key === null ? null : lastRows.get(key)!));
};

/** Makes one key of two. Their values' numbers are its two digits: high * rowCount + low. */
const combined = (first: Key, second: Key): Key => {
  const high = valueNumbers(first);
  const low = valueNumbers(second);
  const rowCount = high.length;
  const highPart = call('multiply', lookUp(first, high, 'integer'), integer(rowCount));
  const constants = high.map((digit, row) => {
    if (digit === null || low[row] === null) return null;
    return String(Number(digit) * rowCount + Number(low[row]));
  });
  return { value: call('add', highPart, lookUp(second, low, 'integer')), type: 'integer', constants };
};

const isAmong = (key: Key): Expression => {
  const { value, type, constants } = key;
  if (type !== 'text') return isNotNull(lookUp(key, Array<boolean>(constants.length).fill(true), 'boolean'));
  return and(isNotNull(value), { op: 'in', value, list: [...new Set(constants)].filter((text) => text !== null) });
};

const checkUnique = (keys: readonly (readonly Value[])[], at: object): void => {
  const seen = new Set<string>();
  for (const row of keys[0]!.keys()) {
    const parts = keys.map((values) => constantIn(values[row]!.expression) ?? null);
    if (parts.includes(null)) continue;
    const text = parts.map((part) => quoteLiteral(String(part))).join(', ');
    if (seen.has(text)) {
      const message = `The lookup has the key ${text} more than once, so rows would multiply. Keep one row for each key, narrow the lookup in ON, or write IN or EXISTS.`;
      throw new Refusal('SqlUnsupported', message, at);
    }
    seen.add(text);
  }
};

const isInDays = ({ type, expression }: Value): boolean => type === 'interval' && Number(constantIn(expression)) !== 0;

const columnFor = (key: Key, given: readonly Value[], declared: SqlType, at: object): Value => {
  // A midnight is read as a day, and one column needs one type.
  const values = given.some(({ type }) => type === INSTANT) ? given.map(timed) : given;
  const type = values[0]?.type;
  if (!type) return literal(null, declared, at);
  const mixesUnits = type === DURATION && values.some((one) => one.months || isInDays(one));
  if (mixesUnits) meetsFault('intervalUnits');
  if (type === 'interval' || mixesUnits)
    throw new Refusal('SqlUnsupported', 'A lookup holds no intervals. Write numbers of days.', at);
  const hasFractions = values.some(isFraction);
  const results = values.map(({ expression }) => constantIn(expression) ?? null);
  return {
    expression: withOrigin(lookUp(key, results, hasFractions ? 'decimal' : planType(type)), locationOf(at)),
    type,
  };
};

export interface LookupRequest {
  readonly using: readonly string[];
  readonly conditions: readonly Node[];
  readonly at: object;
  /** In a subquery, the table's names hide those around it. */
  readonly isSubquery?: boolean;
  /** Set if nothing reads the table's columns, so that a key may repeat. */
  readonly onlyTests?: boolean;
}

export interface LookedUp {
  /** Whether the table has the row's key. It is never NULL. */
  readonly matched: Expression;
  /** The table's columns. They are NULL where it lacks the key. */
  readonly bindings: readonly Binding[];
  /** The conditions that are still to be applied. */
  readonly others: readonly Node[];
}

/** A private value, and the expression over the public table that it must equal. */
interface KeyEquality {
  readonly tested: Value;
  readonly key: Node;
  readonly at: object;
}

interface SortedConditions {
  readonly equalities: readonly KeyEquality[];
  /** The conditions on the public table alone. */
  readonly tableFilters: readonly Node[];
  readonly others: readonly Node[];
}

const sortConditions = (scope: Scope, table: PublicTable, request: LookupRequest): SortedConditions => {
  const { using, conditions, at, isSubquery } = request;
  const isPublic = (node: Node): boolean => isOnlyOver(node, table.bindings, isSubquery ? [] : scope.bindings);
  const equalities = using.map((name): KeyEquality => {
    // This throws if the table lacks the column.
    usedColumn(name, table.bindings, at);
    return { tested: usedColumn(name, scope.bindings, at).value, key: columnNode(name), at };
  });
  const others: Node[] = [];
  for (const node of conditions) {
    const { operator, left = node, right = node } = binaryOperation(node) ?? {};
    const [key, tested] = isPublic(left) ? [left, right] : [right, left];
    const joinsSides = operator === '=' && isPublic(key) && isOnlyOver(tested, scope.bindings, table.bindings);
    if (joinsSides) equalities.push({ tested: translate(tested, scope), key, at: node });
    else if (!isPublic(node)) others.push(node);
  }
  return { equalities, tableFilters: conditions.filter(isPublic), others };
};

/** Joins the scope's rows to a public table by the equalities in the request. Throws Refusal. */
export const lookUpRows = (scope: Scope, table: PublicTable, request: LookupRequest): LookedUp => {
  const { at, onlyTests } = request;
  const { equalities, tableFilters, others } = sortConditions(scope, table, request);
  if (equalities.length === 0) {
    const message =
      'A lookup is joined by equal keys, as in ON c.code = d.code. For ranges write CASE, and for prefixes ON c.prefix = left(d.code, 3). Or aggregate first, and join the result.';
    throw new Refusal('SqlUnsupported', message, at);
  }
  const keyNodes = equalities.map(({ key }) => key);
  const columns = columnsOf(table, keyNodes, tableFilters).map(({ values }) => values);
  const keyColumns = columns.slice(table.bindings.length);
  const keys = equalities.map((equality, i) => keyFrom(equality.tested, keyColumns[i]!, scope, equality.at));
  if (!onlyTests || others.length > 0) checkUnique(keyColumns, at);
  const key = keys.reduce(combined);
  const partsAreFound = keys.length > 1 ? keys.map(isAmong) : [];
  return {
    matched: withOrigin(and(...partsAreFound, isAmong(key)), locationOf(at)),
    bindings: table.bindings.map((binding, i) => ({
      ...binding,
      value: columnFor(key, columns[i]!, binding.value.type, at),
    })),
    others,
  };
};

/**
 * EXISTS or a single value from a public table, by a key of the outer row. Undefined if the
 * subquery is none of these.
 */
export const lookUpInSubquery = (
  select: SelectStmt,
  isExists: boolean,
  scope: Scope,
  context: Context,
): Value | undefined => {
  const [item, second] = select.fromClause ?? [];
  if (!item || second || 'JoinExpr' in item) return undefined;
  if (select.limitCount || select.limitOffset || !isPlainSelect(select, context)) return undefined;
  const conditions = conjuncts(select.whereClause);
  const references = findOwn('ColumnRef', conditions).filter((reference) => findBinding(reference, scope.bindings));
  if (references.length === 0) return undefined;
  const table = publicTable(item, context);
  if (references.every((reference) => findBinding(reference, table.bindings))) return undefined;
  const request = { using: [], conditions, at: conditions, isSubquery: true, onlyTests: isExists };
  const { matched, bindings, others } = lookUpRows(scope, table, request);
  // An expression of the outer GROUP BY may be spelled like one over the table's own columns.
  const computed = (node: Node): Value | undefined => {
    const value = scope.computed?.(node);
    if (!value || !bindsAny(node, bindings)) return value;
    meetsFault('hiddenNames');
    return undefined;
  };
  const both: Scope = { ...scope, bindings: besideOuter(bindings, scope), computed };
  const exists = and(matched, ...others.map((node) => call('same', condition(node, both), TRUE)));
  const [target, surplus] = isExists ? [] : selectList(select, bindings);
  if (surplus) throw new Refusal('SqlInvalid', 'The subquery must select one column.', surplus.node);
  const value = target ? onlyIf(exists, translate(target.node, both)) : booleanValue(exists);
  scope.relation = both.relation;
  return value;
};
