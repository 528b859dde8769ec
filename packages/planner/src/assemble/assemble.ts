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
 *
 * The plan of a join across Vaults has a side for each table, and a joiner. A side lists the
 * partial aggregates that it sends as `carries`, and the joiner reads them as `carried` relations.
 * A domain is a table's name. A plan or a side names one table as `domain`, and others as `tables`.
 */
import { hash } from 'node:crypto';
import {
  encodeSqlPlan,
  isJoin,
  type Contribution,
  type Expression,
  type JoinerRelation,
  type JoinPlan,
  type Relation,
  type ReportPlan,
  type RowsPlan,
  type SidePlan,
  type SqlPlan,
  type Statement,
  type SumsStatement,
} from '@scs/protocol/sql';
import { withoutWeights } from '../formats/cell-weights.ts';
import { asDeclared } from '../formats/centring.ts';
import { narrowedTo, readerOf, RelationList, type Reader } from './graph.ts';
import type { PartialAggregate, RelationTree } from '../algebra/relation.ts';
import { withConstantSubject } from '../algebra/tables-read.ts';
import { columnsIn, origins, withOrigin } from '../algebra/value.ts';
import { uncentredPart } from '../formats/centred-parts.ts';

type WithoutInput<S> = S extends Statement ? Omit<S, 'input' | 'clipped'> : never;

export interface DraftStatement {
  readonly relation: RelationTree;
  readonly statement: WithoutInput<Statement>;
  /** Counts the people whose rows a join's limit may have cut. `relation` has a row for each. */
  readonly clipped?: { readonly relation: RelationTree; readonly weight: number } | undefined;
}

/** The identifier of a join, and the domains whose Vaults take part. */
export interface JoinedDomains {
  readonly identifier: string;
  readonly domains: readonly string[];
  /** By the domain of a side, its further tables, sorted. */
  readonly further?: ReadonlyMap<string, readonly string[]>;
}

/** The table or the tables of a report, or the sides of a join. */
export type Over = string | readonly string[] | JoinedDomains;

export const isOverJoin = (over: Over): over is JoinedDomains => typeof over !== 'string' && 'identifier' in over;

const tablesField = (tables: readonly string[] = []): { tables?: string[] } =>
  tables.length > 0 ? { tables: [...tables] } : {};

/**
 * Rewrites scans for a new `domain`. A scan names its table unless that is the plan's domain, which
 * was `former` until now.
 */
const withScansFor = (relations: readonly Relation[], former: string, domain: string): Relation[] =>
  relations.map((relation) => {
    if (relation.op !== 'scan') return relation;
    const { table = former, ...scan } = relation;
    return table === domain ? scan : { ...scan, table };
  });

const clippedOf = (statement: Statement): SumsStatement['clipped'] =>
  statement.kind === 'sums' ? statement.clipped : undefined;

/** Adds the drafts' relations to the list, and returns statements that refer to them by index. */
const listedStatements = (
  drafts: readonly DraftStatement[],
  list: { indexOf(tree: RelationTree): number },
): Statement[] =>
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

const readersOf = (statements: readonly Statement[]): Reader[] => [
  ...statements.map(readerOf),
  ...statements.flatMap((statement) => clippedOf(statement) ?? []).map(({ input }) => ({ input, reads: [] })),
];

/**
 * Drops the relations and columns that no statement reads. Each Task of a report goes to the same
 * Vaults, so it names the `required` tables in any case.
 */
const reducedReport = (plan: SqlPlan, required: readonly string[]): SqlPlan => {
  const narrowed = narrowedTo(plan.relations, readersOf(plan.statements));
  const scanned = narrowed.relations.flatMap((one) => (one.op === 'scan' ? [one.table ?? plan.domain] : []));
  const [domain = plan.domain, ...tables] = [...new Set([...required, ...scanned])].toSorted();
  return {
    domain,
    ...tablesField(tables),
    relations: withScansFor(narrowed.relations, plan.domain, domain),
    statements: renumbered(plan.statements, narrowed.indexOf),
  };
};

/**
 * The smallest side, for a table that a Task does not read. It still asks all the report's Vaults.
 */
const idleSide = (domain: string, tables: readonly string[] | undefined): SidePlan => ({
  domain,
  ...tablesField(tables),
  relations: [
    { op: 'scan', columns: [] },
    { op: 'aggregate', input: 0, keys: [], aggregates: [] },
  ],
  carries: [{ input: 1, limit: 1 }],
});

/** A place where the joiner reads these columns of a side's partial aggregate. */
interface CarryUse {
  readonly side: SidePlan;
  readonly carry: number;
  readonly reads: ReadonlySet<string>;
}

/** The former indices of the carries that stay, in their new order. */
const usedCarries = (uses: readonly CarryUse[]): number[] => [...new Set(uses.map(({ carry }) => carry))];

const reducedSide = ({ domain, tables, relations, carries }: SidePlan, uses: readonly CarryUse[]): SidePlan => {
  const readers = uses.map(({ carry, reads }) => ({ input: carries[carry]!.input, reads }));
  const narrowed = narrowedTo(relations, readers);
  const kept = usedCarries(uses).map((index) => carries[index]!);
  return {
    domain,
    ...tablesField(tables),
    relations: withScansFor(narrowed.relations, domain, domain),
    carries: kept.map((carry) => ({ ...carry, input: narrowed.indexOf(carry.input) })),
  };
};

/** Drops what no statement reads: first in the joiner, and then in each side. */
const reducedJoin = (plan: JoinPlan, { domains: required, further }: Omit<JoinedDomains, 'identifier'>): JoinPlan => {
  const joiner = narrowedTo(plan.relations, readersOf(plan.statements));
  const allUses = joiner.relations.flatMap((relation, i): CarryUse[] => {
    if (relation.op !== 'carried') return [];
    return [{ side: plan.sides[relation.side]!, carry: relation.carry, reads: joiner.wanted[i]! }];
  });
  const usesByDomain = Map.groupBy(allUses, ({ side }) => side.domain);
  const domains = [...new Set([...required, ...usesByDomain.keys()])].toSorted();
  const sides = domains.map((domain) => {
    const uses = usesByDomain.get(domain);
    return uses ? reducedSide(uses[0]!.side, uses) : idleSide(domain, further?.get(domain));
  });
  const relations = joiner.relations.map((relation) => {
    if (relation.op !== 'carried') return relation;
    const { domain } = plan.sides[relation.side]!;
    const carry = usedCarries(usesByDomain.get(domain)!).indexOf(relation.carry);
    return { ...relation, side: domains.indexOf(domain), carry };
  });
  return { identifier: plan.identifier, sides, relations, statements: renumbered(plan.statements, joiner.indexOf) };
};

/** Collects the sides of a join, as the joiner's relations ask for their partial aggregates. */
class SideList {
  readonly #sides: { domain: string; list: RelationList<Relation>; carries: SidePlan['carries'] }[] = [];
  readonly #further: ReadonlyMap<string, readonly string[]>;

  constructor({ further }: JoinedDomains) {
    this.#further = further ?? new Map<string, string[]>();
  }

  /** Adds the partial aggregate unless its side has an equal one, and returns where it is. */
  add({ domain, relation, limit }: PartialAggregate): { side: number; carry: number } {
    const side = this.#sideIndex(this.#sideDomainOf(domain));
    const { list, carries } = this.#sides[side]!;
    const input = list.indexOf(withConstantSubject(relation));
    const known = carries.findIndex((one) => one.input === input && one.limit === limit);
    if (known >= 0) return { side, carry: known };
    carries.push({ input, limit });
    return { side, carry: carries.length - 1 };
  }

  plans(): SidePlan[] {
    return this.#sides.map(({ domain, list, carries }) => ({
      domain,
      ...tablesField(this.#further.get(domain)),
      relations: list.relations,
      carries,
    }));
  }

  #sideDomainOf(table: string): string {
    for (const [domain, tables] of this.#further) if (tables.includes(table)) return domain;
    return table;
  }

  #sideIndex(domain: string): number {
    const known = this.#sides.findIndex((side) => side.domain === domain);
    if (known >= 0) return known;
    this.#sides.push({ domain, list: new RelationList(), carries: [] });
    return this.#sides.length - 1;
  }
}

const assembleJoin = (over: JoinedDomains, drafts: readonly DraftStatement[]): JoinPlan => {
  const sides = new SideList(over);
  const joiner = new RelationList<JoinerRelation>(({ operator, partial }) =>
    partial ? { ...operator, ...sides.add(partial) } : operator,
  );
  const statements = listedStatements(drafts, joiner);
  const whole = { identifier: over.identifier, sides: sides.plans(), relations: joiner.relations, statements };
  return reducedJoin(whole, over);
};

export function assemble(over: string | readonly string[], drafts: readonly DraftStatement[]): SqlPlan;
export function assemble(over: Over, drafts: readonly DraftStatement[]): ReportPlan;
export function assemble(over: Over, drafts: readonly DraftStatement[]): ReportPlan {
  if (isOverJoin(over)) return assembleJoin(over, drafts);
  const list = new RelationList<Relation>();
  const statements = listedStatements(drafts, list);
  const tables = [over].flat();
  return reducedReport({ domain: tables[0] ?? '', relations: list.relations, statements }, tables);
}

/** Builds the plan of one row per person. The relation must be grouped by the subject alone. */
export const assembleRows = (
  over: readonly string[],
  relation: RelationTree,
  columns: readonly Expression[],
): RowsPlan => {
  const list = new RelationList<Relation>();
  const input = list.indexOf(relation);
  const narrowed = narrowedTo(list.relations, [{ input, reads: columns.flatMap(columnsIn) }]);
  const [domain = '', ...tables] = over.toSorted();
  return {
    domain,
    ...tablesField(tables),
    relations: withScansFor(narrowed.relations, domain, domain),
    rows: { input: narrowed.indexOf(input), columns: [...columns] },
  };
};

/** The smallest plan with only this statement. */
const planOf = (plan: ReportPlan, statement: Statement): ReportPlan => {
  const statements = [statement];
  return isJoin(plan)
    ? reducedJoin({ ...plan, statements }, { domains: [] })
    : reducedReport({ ...plan, statements }, []);
};

/** A plan that holds only what a statement asks, without its bounds, budgets and centring. */
export const statementPlan = (plan: ReportPlan, statement: Statement): ReportPlan => {
  if (statement.kind !== 'sums') return planOf(plan, statement);
  const sums = statement.sums.map(({ limitedBy: _count, sharedBound: _shared, ...sum }) => ({
    ...sum,
    of: asDeclared(withoutWeights(uncentredPart(sum.of, statement.sums), statement.dimensions).of),
    length: '1',
    weight: 1,
  }));
  const clipped = statement.clipped && { clipped: { ...statement.clipped, weight: 1 } };
  const { losses: _measured, ...asked } = statement;
  return planOf(plan, { ...asked, sums, scaledDown: [], ...clipped });
};

/** Equal for two statements that ask the same. */
export const statementKey = (plan: ReportPlan, statement: Statement): string =>
  hash('sha256', encodeSqlPlan(statementPlan(plan, statement)));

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
