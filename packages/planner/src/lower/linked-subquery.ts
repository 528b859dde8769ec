/**
 * Subqueries over tables without people, such as `product IN (SELECT id FROM product WHERE ...)`.
 * Each row follows its link, a declared foreign key, and sees only the rows that it leads to.
 */
import type { SelectStmt, SubLink } from 'libpg-query';
import { forEachMatch } from './bridges.ts';
import { selectedRows } from './linked-tables.ts';
import { compare } from './operators.ts';
import { Refusal } from '../refusal.ts';
import { translate, type Context, type Scope } from '../bind/scope.ts';
import { and, booleanValue, call, isNotNull, onlyIf, or, TRUE, type Value } from '../algebra/value.ts';
import { checkWidth, testedNodes } from './subquery-joins.ts';
import { asksOnlyIfTrue } from './two-valued.ts';

const NULL_LINKS =
  'For a NULL link, this depends on rows that no link leads to. Write NOT EXISTS (SELECT FROM ... WHERE key = link) for NOT IN, and EXISTS for IN. Add AND link IS NOT NULL to leave such rows out.';

const SEVERAL_MATCHES = 'A bridge table gives several rows where one value is needed. Use IN or EXISTS, or JOIN it.';

/** Translates a subquery over tables without people, by following a link. */
export const ofLinkedTables = (subquery: SubLink, select: SelectStmt, scope: Scope, context: Context): Value => {
  const table = selectedRows(select, context);
  checkWidth(subquery, table.bindings.length);
  const tested = testedNodes(subquery).map((node) => translate(node, scope));
  // First try the subquery's own conditions as the link. Failing that, IN supplies the key.
  const correlatedMatches = forEachMatch((choose) => table.follow(scope, [], choose), subquery);
  const isCorrelated = correlatedMatches.length > 0;
  const keys = tested.map((value, i) => ({ binding: table.bindings[i], value }));
  const matches = isCorrelated
    ? correlatedMatches
    : forEachMatch((choose) => table.follow(scope, keys, choose), subquery);
  const [first, second] = matches;
  if (!first) throw table.refusal;
  if (subquery.subLinkType === 'EXPR_SUBLINK') {
    if (second) throw new Refusal('SqlUnsupported', SEVERAL_MATCHES, subquery);
    return onlyIf(first.matched, first.values[0]!);
  }
  const outcomes = matches.map(({ matched, values, used }) => {
    // `matched` includes the equalities of the `used` keys. Unless those are all of IN's, the
    // values are compared here.
    const compared = used.length === tested.length ? [] : tested;
    return and(
      call('same', matched, TRUE),
      ...compared.map((value, i) => compare('=', value, values[i]!, scope, subquery)),
    );
  });
  if (!isCorrelated && !asksOnlyIfTrue(subquery, context)) throw new Refusal('SqlUnsupported', NULL_LINKS, subquery);
  const found = booleanValue(or(...outcomes));
  return isCorrelated ? found : onlyIf(and(...tested.map(({ expression }) => isNotNull(expression))), found);
};
