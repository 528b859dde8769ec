/** Windows and DISTINCT ON over the rows of one person (docs/design/plans.md, "Windows, functions and lookups"). */
import type { FuncCall, Node, SelectStmt, WindowDef } from 'libpg-query';
import { msg, noteOf, type Message } from '@scs/protocol/core';
import { MAX_WINDOW_OFFSET, type Expression, type WindowFunction } from '@scs/protocol/sql';
import { as, directionOf, findOwn, functionName, locationOf } from '../postgres/syntax-tree.ts';
import { unify } from './operators.ts';
import { decompose, dividesGroups, joinAggregates, separatesPeople } from './per-person-aggregates.ts';
import { Refusal, SUBJECT } from '../refusal.ts';
import { filter, VAULT, type Ordering, type PersonRelation } from '../algebra/relation.ts';
import { relationsIn, tablesUnder } from '../algebra/tables-read.ts';
import { hasOneSubjectEach } from '../bind/join-identifier.ts';
import { windowed, type Sorting } from '../algebra/window.ts';
import { namedTarget, translate, type Scope, type Target } from '../bind/scope.ts';
import {
  call,
  column,
  constantIn,
  identifies,
  integer,
  isWhole,
  keyOf,
  misusedIdentity,
  TRUE,
  withKnownType,
  type Value,
} from '../algebra/value.ts';
import { meetsFault } from '../known-faults.ts';
import { valuesOf } from '../algebra/facts.ts';

type Frame = WindowFunction['frame'];
type Part = Omit<WindowFunction, 'name'>;
const ALL_ROWS: Frame = { start: null, end: null, peers: false };

/** The bits of a window's options in PostgreSQL's parser. */
export const FRAME = {
  explicit: 0x1,
  rows: 0x4,
  startsUnbounded: 0x20,
  endsUnbounded: 0x100,
  endsHere: 0x400,
  startsBefore: 0x800,
  endsBefore: 0x1000,
  excludes: 0x38000,
};

const offsetOf = (node: Node, scope: Scope): number => {
  const { expression, type } = translate(node, scope);
  const offset = isWhole(type) ? Number(constantIn(expression) ?? Number.NaN) : Number.NaN;
  if (Math.abs(offset) <= MAX_WINDOW_OFFSET) return offset;
  throw new Refusal('SqlUnsupported', `Write a fixed whole number of rows here, up to ${MAX_WINDOW_OFFSET}.`, node);
};

/** Rows before the current one have negative offsets. Adding 0 turns -0 into 0. */
const signedOffset = (rows: number, isBefore: boolean): number => 0 + (isBefore ? -rows : rows);

const frameOf = (
  { frameOptions = 0, startOffset, endOffset, orderClause }: WindowDef,
  scope: Scope,
  at: FuncCall,
): Frame => {
  const hasOption = (bits: number): boolean => (frameOptions & bits) !== 0;
  // RANGE and GROUPS include the current row's peers, the rows that tie with it.
  const peers = !hasOption(FRAME.rows);
  if (hasOption(FRAME.excludes) || (peers && (startOffset ?? endOffset))) {
    const message =
      'Within a person, a frame has no EXCLUDE, and only ROWS takes an offset. Write ROWS BETWEEN 3 PRECEDING AND 1 PRECEDING, or compare the day with lag(day, 3).';
    throw new Refusal('SqlUnsupported', message, at);
  }
  if (peers && !orderClause) return ALL_ROWS;
  const boundOf = (offset: Node | undefined, unbounded: number, before: number): number | null => {
    if (hasOption(unbounded)) return null;
    return offset ? signedOffset(offsetOf(offset, scope), hasOption(before)) : 0;
  };
  const start = boundOf(startOffset, FRAME.startsUnbounded, FRAME.startsBefore);
  const end = boundOf(endOffset, FRAME.endsUnbounded, FRAME.endsBefore);
  return start === null && end === null ? ALL_ROWS : { start, end, peers };
};

/** How far a partition reaches in a join. A slice sees only the rows of one subject in its own Vault. */
const reachOf = (keys: readonly Value[], { context, relation }: Scope): Sorting['reach'] => {
  const { matching } = context.report;
  if (!matching) return undefined;
  if (keys.some(({ isVault }) => isVault)) return 'vault';
  if (keys.some(({ type }) => type === 'key')) return undefined;
  if (relation.facts.get(keyOf(column(VAULT)))?.points?.length === 1) return undefined;
  const tables = context.tables.filter(({ name }) => tablesUnder([relation]).includes(name));
  const areSubjects = tables.every((table) => hasOneSubjectEach(table, matching.identifier, matching.placement));
  if (!areSubjects) return 'person';
  for (const { name } of tables) matching.inOneVault.add(name);
  return undefined;
};

/** The joiner never sees a key. Ties then go to the same group each time, which the statement did not ask for. */
const warnOfKeyOrder = (key: Node, { context }: Scope): void => {
  const text = `${context.postgres.deparse(key)} is a key, whose order SCS does not know. Among rows that tie without it, another may come first than in your database, and that can favour one group. If ties are common, order by a time or another column too.`;
  context.warnings.push(noteOf('key-has-no-order', text));
};

/** Whether the rows of a partition may differ in this column with a Vault's name. */
const maySpanVaults = (vault: Value, keys: readonly Value[], scope: Scope): boolean => {
  const { context, relation } = scope;
  if (!context.report.matching || valuesOf(vault.expression, relation.facts).points?.length === 1) return false;
  const reach = reachOf(keys, scope);
  const isPaired = relationsIn([relation]).some(({ operator }) => ['pairing', 'union'].includes(operator.op));
  return reach === 'person' || (reach !== 'vault' && isPaired);
};

/** `resolved` gives the expression that an item of ORDER BY stands for. */
const sortingOf = (
  keys: readonly Value[],
  sortClause: readonly Node[],
  scope: Scope,
  resolved = (node: Node) => node,
): Sorting => {
  const varies = (value: Value): boolean =>
    !value.isVault &&
    value.expression.op !== 'constant' &&
    !(value.type === 'subject' && separatesPeople(value, scope));
  const partition = keys.filter(varies).map(({ expression }) => expression);
  const order = sortClause.flatMap((item): Ordering[] => {
    const { node, sortby_dir: direction } = as('SortBy', item)!;
    if (direction === 'SORTBY_USING') throw new Refusal('SqlUnsupported', 'Write ASC or DESC in place of USING.', item);
    const value = translate(resolved(node!), scope);
    if (value.isVault && maySpanVaults(value, keys, scope)) {
      meetsFault('ignoredClauses');
      const message =
        "A person's rows can't be ordered by vault. Leave it out, or choose one Vault with vaults => in FROM.";
      throw new Refusal('SqlUnsupported', message, item);
    }
    if (!varies(value) || partition.map(keyOf).includes(keyOf(value.expression))) return [];
    if (value.type === 'subject') throw misusedIdentity(value, item);
    if (value.type === 'key' && scope.context.report.matching) warnOfKeyOrder(node!, scope);
    return [{ value: value.expression, ...directionOf(as('SortBy', item)!) }];
  });
  return { partition, order, reach: reachOf(keys, scope) };
};

export const comparesPeople = (functionCall: FuncCall): Message => {
  const instead = /^(ntile|percent_rank|cume_dist)$/.test(functionName(functionCall))
    ? 'Ask for the limits with percentile_cont first, and then make the bands with CASE.'
    : msg`Write PARTITION BY ${SUBJECT}, or aggregate first and put the window over the result, as in sum(sum(spend)) OVER (ORDER BY month).`;
  return msg`A window over rows would compare people with each other. ${instead}`;
};

const checkedPartition = (functionCall: FuncCall, { partitionClause = [] }: WindowDef, scope: Scope): Value[] => {
  const partition = partitionClause.map((node) => translate(node, scope));
  if (partition.some((value) => separatesPeople(value, scope))) return partition;
  throw new Refusal('SqlMixesPeople', comparesPeople(functionCall), functionCall);
};

/** A call as functions of the plan, and how to compute it from their columns. */
interface Lowered {
  readonly sorting: Sorting;
  readonly parts: readonly Part[];
  readonly combine: (columns: readonly Expression[]) => Value;
}

interface Arity {
  readonly least: number;
  readonly most: number;
  readonly text: string;
}
const NO_ARGUMENT: Arity = { least: 0, most: 0, text: 'no argument' };
const ONE_ARGUMENT: Arity = { least: 1, most: 1, text: 'one argument' };
const LAG_ARGUMENTS: Arity = { least: 1, most: 3, text: 'a value, a number of rows and a default' };

const checkedArguments = (functionCall: FuncCall, { least, most, text }: Arity): readonly Node[] => {
  const { args = [], agg_filter: where } = functionCall;
  if (args.length >= least && args.length <= most && !where) return args;
  throw new Refusal('SqlInvalid', `${functionName(functionCall)}() takes ${text}, and no FILTER.`, functionCall);
};

const pickedValue = (node: Node, scope: Scope): Value => {
  const value = translate(node, scope);
  if (identifies(value)) throw misusedIdentity(value, node);
  return { ...withKnownType(value), wasLiteral: undefined };
};

const lagOrLead = (functionCall: FuncCall, sorting: Sorting, scope: Scope): Lowered => {
  const [node, distance, otherwise] = checkedArguments(functionCall, LAG_ARGUMENTS);
  const value = pickedValue(node!, scope);
  const rows = distance ? offsetOf(distance, scope) : 1;
  const offset = signedOffset(rows, functionName(functionCall) === 'lag');
  const atOffset = (expression: Expression): Part => ({
    fn: 'first',
    value: expression,
    frame: { start: offset, end: offset, peers: false },
  });
  if (!otherwise)
    return { sorting, parts: [atOffset(value.expression)], combine: ([found]) => ({ ...value, expression: found! }) };
  const [widened, fallback] = unify([value, translate(otherwise, scope)], scope, otherwise) as [Value, Value];
  if (value.type === 'interval' && widened.type !== value.type) meetsFault('intervalUnits');
  return {
    sorting,
    parts: [atOffset(widened.expression), atOffset(TRUE)],
    combine: ([found, exists]) => ({
      expression: call('case', exists!, found!, fallback.expression),
      type: fallback.type,
      unit: value.unit,
    }),
  };
};

const firstOrLastValue = (functionCall: FuncCall, sorting: Sorting, frame: Frame, scope: Scope): Lowered => {
  const value = pickedValue(checkedArguments(functionCall, ONE_ARGUMENT)[0]!, scope);
  const fn = functionName(functionCall) === 'first_value' ? 'first' : 'last';
  // If the wanted end of the frame is CURRENT ROW under RANGE or GROUPS, the value comes from the
  // rows that tie with the current row. So the keys of ORDER BY join the partition.
  const endsWithPeers = frame.peers && frame[fn === 'first' ? 'start' : 'end'] === 0;
  const ofPeers = {
    ...sorting,
    partition: [...sorting.partition, ...sorting.order.map((key) => key.value)],
    order: [],
  };
  return {
    sorting: endsWithPeers ? ofPeers : sorting,
    parts: [{ fn, value: value.expression, frame: frame.peers ? ALL_ROWS : frame }],
    combine: ([found]) => ({ ...value, expression: found! }),
  };
};

const RANKINGS = new Map<string, Part['fn']>([
  ['row_number', 'rowNumber'],
  ['rank', 'rank'],
  ['dense_rank', 'denseRank'],
]);

const lowered = (functionCall: FuncCall, window: WindowDef, scope: Scope): Lowered => {
  const name = functionName(functionCall);
  const sorting = sortingOf(checkedPartition(functionCall, window, scope), window.orderClause ?? [], scope);
  const ranking = RANKINGS.get(name);
  if (ranking) {
    checkedArguments(functionCall, NO_ARGUMENT);
    return {
      sorting,
      parts: [{ fn: ranking, frame: ALL_ROWS }],
      combine: ([place]) => ({ expression: place!, type: 'bigint' }),
    };
  }
  if (name === 'lag' || name === 'lead') return lagOrLead(functionCall, sorting, scope);
  const frame = frameOf(window, scope, functionCall);
  if (name === 'first_value' || name === 'last_value') return firstOrLastValue(functionCall, sorting, frame, scope);
  if (scope.context.postgres.functions.get(name) !== 'aggregate') {
    const message = `${name}() can't be computed within a person. Use row_number, rank, dense_rank, lag, lead, first_value, last_value or an aggregate.`;
    throw new Refusal('SqlUnsupported', message, functionCall);
  }
  if (functionCall.agg_distinct)
    throw new Refusal(
      'SqlUnsupported',
      'This window takes no DISTINCT. Use dense_rank, or GROUP BY the column first.',
      functionCall,
    );
  const { parts, combine } = decompose(functionCall, scope);
  return {
    sorting,
    combine,
    parts: parts.map((part) => ({ ...part, fn: part.fn === 'countDistinct' ? 'count' : part.fn, frame })),
  };
};

/** An aggregate of all of a person's rows needs no sort. It is grouped, and joined to the rows. */
const isOfAllRows = (functionCall: FuncCall, window: WindowDef, scope: Scope): boolean =>
  scope.context.postgres.functions.get(functionName(functionCall)) === 'aggregate' &&
  !window.orderClause &&
  !((window.frameOptions ?? 0) & FRAME.explicit) &&
  checkedPartition(functionCall, window, { ...scope }).every(
    (key) => key.type === 'subject' && !dividesGroups(key, [], scope),
  );

/** Translates a window that `withWindows` has left. Only an aggregate of all rows is accepted. */
export const translateWindow = (functionCall: FuncCall, scope: Scope): Value => {
  if (isOfAllRows(functionCall, functionCall.over!, scope))
    return joinAggregates(scope, { ...scope }, [], [functionCall])[0]!;
  checkedPartition(functionCall, functionCall.over!, scope);
  const message = "A window can't stand here. Put it into the select list of a subquery, and use its column.";
  throw new Refusal('SqlInvalid', message, functionCall);
};

/**
 * Resolves a window against the WINDOW clause. `name` is the w of `OVER w`, which is taken as it
 * is. `refname` is the w of `OVER (w ORDER BY ...)`, which the window extends.
 */
const definitionOf = (window: WindowDef, name: string | undefined, named: readonly WindowDef[]): WindowDef => {
  const wanted = name ?? window.refname;
  if (wanted === undefined) return window;
  const index = named.findIndex((other) => other.name === wanted);
  if (index < 0)
    throw new Refusal(
      'SqlUnknownName',
      msg`There is no window ${wanted}. Add WINDOW ${wanted} AS (PARTITION BY ${SUBJECT} ...).`,
      window,
    );
  const base = definitionOf(named[index]!, undefined, named.slice(0, index));
  return name === undefined ? { ...base, ...window } : base;
};

/** The windows of the select list, and of DISTINCT's order, each with its whole definition. */
export const windowsOf = (select: SelectStmt, targets: readonly Target[]): [FuncCall, WindowDef][] => {
  const named = (select.windowClause ?? []).flatMap((node) => as('WindowDef', node) ?? []);
  const ordering = select.distinctClause ? [select.distinctClause, select.sortClause] : [];
  return findOwn('FuncCall', [targets.map(({ node }) => node), ordering]).flatMap((one): [FuncCall, WindowDef][] =>
    one.over ? [[one, definitionOf(one.over, one.over.name, named)]] : [],
  );
};

/** The windows whose partitions hold the rows of several people. */
export const windowsAcrossPeople = (
  select: SelectStmt,
  rows: Scope,
  targets: readonly Target[],
): Map<FuncCall, WindowDef> =>
  new Map(
    windowsOf(select, targets).filter(([, { partitionClause = [] }]) => {
      const scope = { ...rows };
      return !partitionClause.some((node) => separatesPeople(translate(node, scope), scope));
    }),
  );

interface SortedCall extends Lowered {
  readonly functionCall: FuncCall;
}

/** Adds one window for calls with the same sorting to the scope, and their results to `values`. */
const addWindow = (scope: Scope, calls: readonly SortedCall[], values: Map<FuncCall | undefined, Value>): void => {
  const first = calls[0]!;
  const allParts = calls.flatMap(({ parts }) => parts);
  const { relation, columns } = windowed(scope.relation, first.sorting, allParts, first.functionCall.location);
  scope.relation = relation;
  for (const { functionCall, parts, combine } of calls) {
    const ownColumns = columns.splice(0, parts.length);
    values.set(functionCall, combine(ownColumns));
  }
};

/**
 * The scope in which the select list's windows are computed, or the same scope if none needs that.
 * Calls with the same partition and order share one sort, and so agree on the order of ties.
 */
export const withWindows = (select: SelectStmt, rows: Scope, targets: readonly Target[]): Scope => {
  const values = new Map<FuncCall | undefined, Value>();
  const scope: Scope = { ...rows, computed: (node) => values.get(as('FuncCall', node)) ?? rows.computed?.(node) };
  const sorted: SortedCall[] = [];
  for (const [functionCall, window] of windowsOf(select, targets)) {
    if (!isOfAllRows(functionCall, window, scope)) {
      sorted.push({ functionCall, ...lowered(functionCall, window, scope) });
    } else if (window !== functionCall.over) {
      // Other aggregates of all rows can wait, but only this step knows the names of WINDOW.
      values.set(functionCall, translateWindow({ ...functionCall, over: window }, scope));
    }
  }
  const callsBySorting = Map.groupBy(sorted, ({ sorting }) => JSON.stringify(sorting));
  for (const calls of callsBySorting.values()) addWindow(scope, calls, values);
  return values.size > 0 ? scope : rows;
};

/** The first row for each value of `distinctOn`, or of the whole select list if that is empty. */
export const firstRows = (
  select: SelectStmt,
  distinctOn: readonly Node[],
  scope: Scope,
  targets: readonly Target[],
): PersonRelation => {
  const resolved = (node: Node): Node => namedTarget(node, targets)?.node ?? node;
  const nodes = distinctOn.length > 0 ? distinctOn.map(resolved) : targets.map(({ node }) => node);
  const keys = nodes.map((node) => translate(node, scope));
  const at = distinctOn.length > 0 ? distinctOn : nodes;
  if (!keys.some((value) => separatesPeople(value, scope))) {
    const message = msg`This DISTINCT would choose among people's rows. Add ${SUBJECT} to its columns, as in DISTINCT ON (${SUBJECT}).`;
    throw new Refusal('SqlMixesPeople', message, at);
  }
  const sorting = sortingOf(keys, select.sortClause ?? [], scope, resolved);
  const { relation, columns } = windowed(
    scope.relation,
    sorting,
    [{ fn: 'rowNumber', frame: ALL_ROWS }],
    locationOf(at),
  );
  return filter(relation, call('eq', columns[0]!, integer(1)));
};
