/**
 * Phase 5, assemble: puts groupings together as one plan, in which equal relations are shared and
 * unused columns are gone. For example, take the tree of lower/expression.ts, the cells and sums of
 * split/query.ts, and a bound of 5000 for the sum. They give:
 *
 *   #0 scan basket, category, spend
 *   #1 of #0: filter category in ('COFFEE', 'BEER')
 *   #2 of #1: aggregate by (person) _aggregate1_0 = countDistinct(basket),
 *                                   _aggregate1_1 = sum(spend)
 *   sums of #2
 *     cells least(_aggregate1_0, 3): 0, 1, 2, 3
 *     people(), bound 1, weight 200000
 *     sum(_aggregate1_1), bound 5000, weight 1000000
 *     people() where not(isNull(_aggregate1_1)), bound 1, weight 1000000
 *     people scaled down in sums (1), weight 60000
 *
 * The scan has lost six columns. The weights split the Task's budget among the sums.
 */
import { hash } from 'node:crypto';
import {
  encodeSqlPlan,
  isJoin,
  type Contribution,
  type JoinerRelation,
  type JoinPlan,
  type Relation,
  type ReportPlan,
  type SidePlan,
  type SqlPlan,
  type Statement,
  type SumsStatement,
} from '@scs/protocol/sql';
import { withoutWeights } from '../../cell-weights.ts';
import { narrowedTo, readerOf, RelationList } from './graph.ts';
import type { RelationTree } from '../algebra/relation.ts';
import { origins, withOrigin } from '../algebra/value.ts';

type WithoutInput<S> = S extends Statement ? Omit<S, 'input' | 'clipped'> : never;

export interface DraftStatement {
  readonly relation: RelationTree;
  readonly statement: WithoutInput<Statement>;
  readonly clipped?: { readonly relation: RelationTree; readonly weight: number } | undefined;
}

/** The identifier of a join, and the domains whose Vaults take part. */
export interface JoinedDomains {
  readonly identifier: string;
  readonly domains: readonly string[];
}

const clippedOf = (statement: Statement): SumsStatement['clipped'] =>
  statement.kind === 'sums' ? statement.clipped : undefined;

const listed = (drafts: readonly DraftStatement[], list: { indexOf(tree: RelationTree): number }): Statement[] =>
  drafts.map(({ relation, statement, clipped }) =>
    withOrigin(
      {
        ...statement,
        input: list.indexOf(relation),
        ...(clipped && { clipped: { input: list.indexOf(clipped.relation), weight: clipped.weight } }),
      },
      origins.get(statement),
    ),
  );

const renumbered = (statements: readonly Statement[], indexOf: (former: number) => number): Statement[] =>
  statements.map((statement) => {
    const clipped = clippedOf(statement);
    const inputs = {
      input: indexOf(statement.input),
      ...(clipped && { clipped: { ...clipped, input: indexOf(clipped.input) } }),
    };
    return withOrigin({ ...statement, ...inputs }, origins.get(statement));
  });

const reducedReport = ({ domain, relations, statements }: SqlPlan): SqlPlan => {
  const narrowed = narrowedTo(relations, statements.map(readerOf));
  return { domain, relations: narrowed.relations, statements: renumbered(statements, narrowed.indexOf) };
};

/** A Task asks all Vaults of its report, so a table that it does not read gets the least side. */
const idleSide = (domain: string): SidePlan => ({
  domain,
  relations: [
    { op: 'scan', columns: [] },
    { op: 'aggregate', input: 0, keys: [], aggregates: [] },
  ],
  carries: [{ input: 1, limit: 1 }],
});

const reducedJoin = (plan: JoinPlan, required: readonly string[]): JoinPlan => {
  const clipped = plan.statements.flatMap((statement) => clippedOf(statement) ?? []);
  const joiner = narrowedTo(plan.relations, [
    ...plan.statements.map(readerOf),
    ...clipped.map(({ input }) => ({ input, reads: [] })),
  ]);
  const carried = joiner.relations.flatMap((relation, i) =>
    relation.op === 'carried'
      ? [{ ...relation, domain: plan.sides[relation.side]!.domain, reads: joiner.wanted[i]! }]
      : [],
  );
  const domains = [...new Set([...required, ...carried.map(({ domain }) => domain)])].toSorted();
  const carriesOf = (domain: string): number[] => [
    ...new Set(carried.filter((one) => one.domain === domain).map(({ carry }) => carry)),
  ];
  const sides = domains.map((domain): SidePlan => {
    const own = carried.filter((one) => one.domain === domain);
    if (own.length === 0) return idleSide(domain);
    const { relations, carries } = plan.sides[own[0]!.side]!;
    const narrowed = narrowedTo(
      relations,
      own.map(({ carry, reads }) => ({ input: carries[carry]!.input, reads })),
    );
    const kept = carriesOf(domain).map((carry) => ({
      ...carries[carry]!,
      input: narrowed.indexOf(carries[carry]!.input),
    }));
    return { domain, relations: narrowed.relations, carries: kept };
  });
  const relations = joiner.relations.map((relation) => {
    if (relation.op !== 'carried') return relation;
    const { domain } = plan.sides[relation.side]!;
    return { ...relation, side: domains.indexOf(domain), carry: carriesOf(domain).indexOf(relation.carry) };
  });
  return { identifier: plan.identifier, sides, relations, statements: renumbered(plan.statements, joiner.indexOf) };
};

const assembleJoin = ({ identifier, domains }: JoinedDomains, drafts: readonly DraftStatement[]): JoinPlan => {
  const sides: { domain: string; list: RelationList<Relation>; carries: SidePlan['carries'] }[] = [];
  const joiner = new RelationList<JoinerRelation>(({ operator, partial }) => {
    if (!partial) return operator;
    const { domain, limit } = partial;
    if (!sides.some((side) => side.domain === domain)) sides.push({ domain, list: new RelationList(), carries: [] });
    const side = sides.findIndex((one) => one.domain === domain);
    const { list, carries } = sides[side]!;
    const input = list.indexOf(partial.relation);
    const known = carries.findIndex((one) => one.input === input && one.limit === limit);
    return { ...operator, side, carry: known >= 0 ? known : carries.push({ input, limit }) - 1 };
  });
  const statements = listed(drafts, joiner);
  const whole = sides.map(({ domain, list, carries }) => ({ domain, relations: list.relations, carries }));
  return reducedJoin({ identifier, sides: whole, relations: joiner.relations, statements }, domains);
};

/** `over` is the domain of a report that joins nothing. */
export function assemble(over: string, drafts: readonly DraftStatement[]): SqlPlan;
export function assemble(over: string | JoinedDomains, drafts: readonly DraftStatement[]): ReportPlan;
export function assemble(over: string | JoinedDomains, drafts: readonly DraftStatement[]): ReportPlan {
  if (typeof over !== 'string') return assembleJoin(over, drafts);
  const list = new RelationList<Relation>();
  const statements = listed(drafts, list);
  return reducedReport({ domain: over, relations: list.relations, statements });
}

const planOf = (plan: ReportPlan, statement: Statement): ReportPlan => {
  const statements = [statement];
  return isJoin(plan) ? reducedJoin({ ...plan, statements }, []) : reducedReport({ ...plan, statements });
};

const digestOf = (plan: ReportPlan, statement: Statement): string =>
  hash('sha256', encodeSqlPlan(planOf(plan, statement)));

/** Equal for two statements that ask the same, whatever their bounds, budgets and weights. */
export const statementKey = (plan: ReportPlan, statement: Statement): string => {
  if (statement.kind !== 'sums') return digestOf(plan, statement);
  const sums = statement.sums.map((sum) => ({
    ...sum,
    of: withoutWeights(sum.of, statement.dimensions).of,
    length: '1',
    weight: 1,
  }));
  const clipped = statement.clipped && { clipped: { ...statement.clipped, weight: 1 } };
  return digestOf(plan, { ...statement, sums, scaledDown: [], ...clipped });
};

/** A plan that holds only the values, conditions and cells of one sum. */
export const sumPlan = (plan: ReportPlan, { input, dimensions }: Statement, of: Contribution): ReportPlan =>
  planOf(plan, {
    kind: 'lengths',
    input,
    dimensions,
    histograms: [{ of: withoutWeights(of, dimensions).of, edges: [], weight: 1 }],
  });

/** Equal for two sums with the same values, conditions and cells. They need the same bound. */
export const sumKey = (plan: ReportPlan, statement: Statement, of: Contribution): string =>
  hash('sha256', encodeSqlPlan(sumPlan(plan, statement, of)));
