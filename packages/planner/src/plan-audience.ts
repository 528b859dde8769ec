/**
 * Plans an audience: the people of a SELECT, or the first of them by its ORDER BY
 * (docs/design/models.md, "One row for each person").
 */
import type { Node, SelectStmt } from 'libpg-query';
import { ifSettable, mention, msg } from '@scs/protocol/core';
import type { Catalogue } from '@scs/protocol/catalogue';
import { MAX_AUDIENCE_SCORE, type Audience } from '@scs/protocol/resources';
import { encodeSqlPlan, type Expression, type RowsPlan } from '@scs/protocol/sql';
import type { Postgres } from './postgres/postgres.ts';
import { as, outputName, targetsOf } from './postgres/syntax-tree.ts';
import { call, constant, integer, isDay, isNumber } from './algebra/value.ts';
import { namedTarget } from './bind/scope.ts';
import { planRows, type PlannedRows, type RowColumn } from './plan-rows.ts';
import { Refusal, SqlError, type SqlSource } from './refusal.ts';

export interface PlannedAudience extends Pick<
  PlannedRows,
  'source' | 'today' | 'tables' | 'vaults' | 'warnings' | 'relation'
> {
  readonly plan: RowsPlan;
  readonly sqlPlan: string;
}

/** The key of ORDER BY becomes a column under one of these names. */
const ASCENDING = '_ascending';
const DESCENDING = '_descending';

const BEST_OPTION = msg`${ifSettable(msg`${mention('best', '10%')}, or `)}best: "0.1" in spec.audience`;
const NEEDS_ONE_KEY = 'The best part is chosen by one number or date, with NULL last, as in ORDER BY sum(spend) DESC.';

const hasDistinctOn = ({ distinctClause = [] }: SelectStmt): boolean =>
  distinctClause.some((node) => Object.keys(node).length > 0);

/** Moves the one key of ORDER BY into the select list. */
const withOrderSelected = (select: SelectStmt): SelectStmt => {
  const { sortClause = [], distinctClause: _merged, ...unordered } = select;
  const [key, second] = sortClause.map((node) => as('SortBy', node));
  if (!key?.node || second || key.useOp || key.sortby_nulls === 'SORTBY_NULLS_FIRST')
    throw new Refusal('SqlInvalid', NEEDS_ONE_KEY, second ?? key);
  const targets = targetsOf(select).map((target) => ({ name: outputName(target), node: target.val! }));
  const hasStar = targets.some(({ node }) => as('ColumnRef', node)?.fields?.some((field) => 'A_Star' in field));
  if (select.larg || hasDistinctOn(select) || hasStar)
    throw new Refusal(
      'SqlUnsupported',
      'Make this a subquery, and write SELECT subject FROM (...) ORDER BY around it.',
      key,
    );
  const val = structuredClone(namedTarget(key.node, targets)?.node ?? key.node);
  const order: Node = { ResTarget: { name: key.sortby_dir === 'SORTBY_DESC' ? DESCENDING : ASCENDING, val } };
  return { ...unordered, targetList: [...(select.targetList ?? []), order] };
};

const rewritten = (select: SelectStmt, takesBest: boolean): SelectStmt => {
  const limit = select.limitCount ?? select.limitOffset;
  if (limit) {
    const message = msg`With LIMIT, one person would push another out. Leave it out, and ask for a share by ORDER BY with ${BEST_OPTION}.`;
    throw new Refusal('SqlMixesPeople', message, limit);
  }
  if (takesBest) return withOrderSelected(select);
  if (!select.sortClause || hasDistinctOn(select)) return select;
  throw new Refusal(
    'SqlInvalid',
    msg`All of these people would be selected. Leave out ORDER BY, or add ${BEST_OPTION}.`,
    select.sortClause,
  );
};

/** Numbers far below 1 / FINEST have a linear scale. */
const FINEST = 1_000;
/**
 * The score's steps for each factor of e. A plan's largest number, 10^18, then moves a score by
 * less than half of MAX_AUDIENCE_SCORE.
 */
const STEPS_PER_E = 10_000_000;

/**
 * Maps the key x of ORDER BY to a whole score, which is highest for the people who sort first:
 *
 * MAX_AUDIENCE_SCORE / 2 ± round(sign(x) * ln(1 + FINEST * |x|) * STEPS_PER_E)
 *
 * With the logarithm, the key needs no range, and keeps about seven digits. The expression avoids
 * comparisons, which could cut a date more finely than the catalogue allows (rule S2).
 */
const scoreOf = ({ name, type, expression, refusal }: RowColumn): Expression => {
  if (!isNumber(type) && !isDay(type)) throw refusal('SqlInvalid', NEEDS_ONE_KEY);
  const key = isDay(type) ? call('subtract', expression, constant('date', '2000-01-01')) : expression;
  // |x| + x is twice the positive part of x, and |x| - x twice its negative part.
  const logarithm = (twice: Expression) =>
    call('ln', call('add', integer(1), call('multiply', twice, integer(FINEST / 2))));
  const ofPositive = logarithm(call('add', call('abs', key), key));
  const ofNegative = logarithm(call('subtract', call('abs', key), key));
  const steps = call('round', call('multiply', call('subtract', ofPositive, ofNegative), integer(STEPS_PER_E)));
  return call(name === DESCENDING ? 'add' : 'subtract', integer(MAX_AUDIENCE_SCORE / 2), steps);
};

/**
 * An audience ignores repeated rows. So a join that could leave out matches is tried again with DISTINCT, under which
 * its tables are first reduced to their distinct rows.
 */
const asWrittenOrDistinct = (rowsOf: (form: (select: SelectStmt) => SelectStmt) => PlannedRows): PlannedRows => {
  try {
    return rowsOf((select) => select);
  } catch (error) {
    if (!(error instanceof SqlError) || error.code !== 'SqlTooLarge') throw error;
    try {
      // The parser gives a plain DISTINCT as a list with one empty node.
      return rowsOf((select) => (select.larg ? select : { distinctClause: [{} as Node], ...select }));
    } catch (again) {
      throw again instanceof SqlError ? error : again;
    }
  }
};

/** Plans an audience. A person with several rows is ranked by the best one. Throws SqlError. */
export const planAudience = (
  given: SqlSource,
  { best }: Pick<Audience, 'best'>,
  catalogue: Catalogue,
  postgres: Postgres,
  today?: string,
): PlannedAudience => {
  const takesBest = best !== undefined;
  const rowsOf = (form: (select: SelectStmt) => SelectStmt): PlannedRows =>
    planRows(given, catalogue, postgres, today, {
      mergesRows: true,
      rewrite: (one) => form(rewritten(one, takesBest)),
    });
  const { columns, plan, refusal, ...rows } = asWrittenOrDistinct(rowsOf);
  const key = columns.findLast(({ name }) => name === ASCENDING || name === DESCENDING);
  if (takesBest && !key) throw refusal('SqlInvalid', NEEDS_ONE_KEY);
  const planned = plan([takesBest && key ? scoreOf(key) : integer(1)]);
  return { ...rows, plan: planned, sqlPlan: encodeSqlPlan(planned) };
};
