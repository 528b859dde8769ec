/** Finds the tables in which a person must be to count in a join. */
import type { Expression, JoinerRelation, JoinPlan, Relation, SidePlan } from '@scs/protocol/sql';
import { conjunctsOf } from '@scs/planner';

export interface Presence {
  readonly tables: ReadonlySet<string>;
  /** Whether everybody in all these tables counts. It is false wherever that is in doubt. */
  readonly isEverybody: boolean;
  /** By the column that says whether an outer join found a match: the people for whom it is true. */
  readonly matches: ReadonlyMap<string, Presence>;
}

const UNKNOWN: Presence = { tables: new Set(), isEverybody: false, matches: new Map() };

const both = (a: Presence, b: Presence): Presence => ({
  tables: a.tables.union(b.tables),
  isEverybody: a.isEverybody && b.isEverybody,
  matches: new Map([...a.matches, ...b.matches]),
});

const isTrue = (expression: Expression | undefined): boolean =>
  expression?.op === 'constant' && expression.value === true;

/** The column that alone makes a condition true. count(DISTINCT b.email) wraps it in a CASE. */
const flagIn = (condition: Expression): string | undefined => {
  if (condition.op === 'column') return condition.name;
  if (condition.op !== 'case') return undefined;
  const [when, then, otherwise] = condition.args;
  return when && isTrue(then) && otherwise?.op === 'constant' && !otherwise.value ? flagIn(when) : undefined;
};

export const presenceWhere = (presence: Presence, condition: Expression | undefined): Presence =>
  (condition ? conjunctsOf(condition) : [])
    .filter((conjunct) => !isTrue(conjunct))
    .map((conjunct) => presence.matches.get(flagIn(conjunct) ?? '') ?? UNKNOWN)
    .reduce(both, presence);

const withMatch = (left: Presence, matched: string, right: Presence): Presence => ({
  ...left,
  matches: new Map([...left.matches, [matched, right]]),
});

const presenceOf = (
  relation: Relation | JoinerRelation,
  inputAt: (index: number) => Presence,
  leafOf: (leaf: Extract<Relation | JoinerRelation, { op: 'scan' | 'carried' }>) => Presence,
): Presence => {
  switch (relation.op) {
    case 'scan':
    case 'carried':
      return leafOf(relation);
    case 'project':
    case 'aggregate':
    case 'window':
      return inputAt(relation.input);
    case 'filter':
      return presenceWhere(inputAt(relation.input), relation.where);
    case 'pair': {
      const right = presenceWhere(inputAt(relation.right), relation.on);
      const left = inputAt(relation.left);
      return relation.kind === 'inner' ? both(left, right) : withMatch(left, relation.matched, right);
    }
    case 'join':
      return withMatch(inputAt(relation.left), relation.matched, both(inputAt(relation.right), UNKNOWN));
    case 'product':
      return both(inputAt(relation.left), UNKNOWN);
    default:
      return UNKNOWN;
  }
};

const presenceInSide = (side: SidePlan, index: number): Presence =>
  presenceOf(
    side.relations[index]!,
    (input) => presenceInSide(side, input),
    (leaf) => ({
      tables: new Set([(leaf.op === 'scan' && leaf.table) || side.domain]),
      isEverybody: true,
      matches: new Map(),
    }),
  );

/** The people who have a row in the joiner's relation at `index`. */
export const presenceIn = (plan: JoinPlan, index: number): Presence =>
  presenceOf(
    plan.relations[index]!,
    (input) => presenceIn(plan, input),
    (leaf) => {
      if (leaf.op !== 'carried') return UNKNOWN;
      const side = plan.sides[leaf.side]!;
      // A side's columns have names of their own.
      return { ...presenceInSide(side, side.carries[leaf.carry]!.input), matches: new Map() };
    },
  );
