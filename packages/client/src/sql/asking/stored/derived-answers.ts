/**
 * Answers a roll-up or a filter from a finer table that is stored. That is post-processing, so it
 * costs nothing. It covers counts, sums and means outside of joins.
 */
import { isDeepStrictEqual } from 'node:util';
import {
  cellCount,
  tablesIn,
  type Expression,
  type Relation,
  type SqlPlan,
  type SumsStatement,
} from '@scs/protocol/sql';
import { hasBiasedCell } from '@scs/statistics/answer';
import { Z95 } from '@scs/statistics/numbers';
import { asDeclared, partIn, uncentredPart, withoutWeights } from '@scs/planner/formats';
import {
  assemble,
  columnsIn,
  conjunctsOf,
  hasOneRowPerSubject,
  isMeasured,
  isOfPlainSums,
  keyOf,
  sumKey,
  sumsStatement,
  type PersonRelation,
  type PrivateAggregate,
  type RelationTree,
} from '@scs/planner';
import { estimatesIn, shownCells } from '../budget/expected-error.ts';
import { cellMembers, type Tabulation } from './cell-mapping.ts';
import { storedTables } from './earlier-results.ts';
import { isLookedUp, type History, type ReleasedAnswer } from './reuse.ts';

/** The half width that intervals may have: in the unit of each sum, or as a share of its cells. */
type Accuracy = { readonly within: number } | { readonly error: number };

/** Says how a new question follows from a stored table. */
interface Derivation {
  /** For each wanted sum, the index of the stored sum. */
  readonly sums: readonly number[];
  /** For each wanted cell, the indices of the stored cells that add up to it. */
  readonly members: readonly (readonly number[])[];
}

export const conditionsOf = (operator: Relation | RelationTree['operator']): Expression[] =>
  operator.op === 'filter' ? conjunctsOf(operator.where) : [];

/** Whether the question would ask for the stored sums, if it had the stored WHERE and GROUP BY. */
const hasSameRows = (wanted: PrivateAggregate, plan: SqlPlan, stored: SumsStatement): boolean => {
  const { operator, inputs } = wanted.relation;
  const unfiltered = operator.op === 'filter' ? inputs[0]! : wanted.relation;
  const top = plan.relations[stored.input]!;
  const relation: RelationTree =
    top.op === 'filter' ? { operator: { op: 'filter', where: top.where }, inputs: [unfiltered] } : unfiltered;
  const widened = assemble(plan.domain, [sumsStatement({ ...wanted, relation, dimensions: stored.dimensions })]);
  return wanted.sums.every(({ of }) => sumKey(widened, widened.statements[0]!, of) === sumKey(plan, stored, of));
};

/**
 * Whether `indices` take all or none of the sums that share a factor. Sums that were scaled by one
 * factor can be restored only together.
 */
const keepsFactors = (indices: readonly number[], { sums }: SumsStatement): boolean =>
  sums.every(
    ({ sharedFactor }, index) =>
      indices.includes(index) ||
      sharedFactor === undefined ||
      indices.every((taken) => sums[taken]!.sharedFactor !== sharedFactor),
  );

/**
 * Whether the sum's cells can be added up. Distinct things can be in several cells, unless each
 * person has one row.
 */
const isAdditive = (wanted: PrivateAggregate, index: number): boolean =>
  ['count', 'sum'].includes(wanted.sums[index]!.of.fn) || hasOneRowPerSubject(wanted.relation as PersonRelation);

/** For each wanted sum, the index of the stored one. Undefined unless all can be taken. */
const matchingSums = (wanted: PrivateAggregate, stored: SumsStatement): number[] | undefined => {
  // A stored sum may be centred, weighted or narrowed. All that is undone for the comparison.
  const unweighted = stored.sums.map(({ of }) => withoutWeights(uncentredPart(of, stored.sums), stored.dimensions).of);
  const indices = wanted.sums.map(({ of, hasWideRange }) =>
    unweighted.findIndex((one) => isDeepStrictEqual(hasWideRange ? asDeclared(one) : one, of)),
  );
  if (indices.includes(-1) || !keepsFactors(indices, stored)) return undefined;
  const wholes = indices.flatMap((index) => partIn(stored.sums[index]!.of, stored.sums)?.whole ?? []);
  return wholes.every((whole) => indices.includes(whole)) ? indices : undefined;
};

/** A cheap first test. A condition on a column that no stored dimension reads must be in both. */
const keepsStoredConditions = (stored: Tabulation, wanted: Tabulation): boolean => {
  const groupedColumns = stored.dimensions.flatMap(({ value }) => columnsIn(value));
  const wantedKeys = wanted.conditions.map(keyOf);
  const dropped = stored.conditions.filter((condition) => !wantedKeys.includes(keyOf(condition)));
  return dropped.flatMap(columnsIn).every((name) => groupedColumns.includes(name));
};

/** Finds how the wanted aggregate follows from a stored statement, if it does. */
const derivationOf = (wanted: PrivateAggregate, plan: SqlPlan, stored: SumsStatement): Derivation | undefined => {
  const sums = matchingSums(wanted, stored);
  if (!sums) return undefined;
  const storedTable = { conditions: conditionsOf(plan.relations[stored.input]!), dimensions: stored.dimensions };
  const wantedTable = { conditions: conditionsOf(wanted.relation.operator), dimensions: wanted.dimensions };
  if (!keepsStoredConditions(storedTable, wantedTable) || !hasSameRows(wanted, plan, stored)) return undefined;
  const members = cellMembers(storedTable, wantedTable, (wanted.relation as PersonRelation).facts);
  if (!members) return undefined;
  const addsCells = members.some((cells) => cells.length > 1);
  const canAdd = wanted.sums.every((_, index) => !isMeasured(wanted, index) || isAdditive(wanted, index));
  return !addsCells || canAdd ? { sums, members } : undefined;
};

/** Picks the wanted sums from a stored answer, and notes in `rollUp` which cells to add. */
const rolledUp = (wanted: PrivateAggregate, stored: ReleasedAnswer, derivation: Derivation): ReleasedAnswer => {
  const taken = <Item>(items: readonly Item[]): Item[] => derivation.sums.map((index) => items[index]!);
  const { planned, release } = stored;
  // A suppressed cell may hide this many people. The first sum is their noised count.
  const hiddenPeople = release.threshold + Z95 * stored.sums[0]!.deviation;
  const isInManyCells = !hasOneRowPerSubject(wanted.relation as PersonRelation);
  // A person who is counted once in each of n cells has the norm sqrt(n).
  const maxNorms = wanted.sums.map(({ of, maxNorm }) =>
    of.fn === 'people' && isInManyCells ? Math.sqrt(cellCount(planned)) : maxNorm,
  );
  return {
    ...stored,
    planned: { ...planned, dimensions: [...wanted.dimensions], sums: taken(planned.sums) },
    sums: taken(stored.sums),
    weights: stored.weights && taken(stored.weights),
    centredLosses: stored.centredLosses && taken(stored.centredLosses),
    bounds: taken(stored.bounds),
    histograms: stored.histograms && taken(stored.histograms),
    rollUp: { members: derivation.members, maxNorms, dimensions: planned.dimensions, hiddenPeople },
  };
};

/**
 * Whether every shown sum reaches the accuracy. A sum falls short also if it may be biased, or it
 * has no cell to show.
 */
const isAccurate = (wanted: PrivateAggregate, answer: ReleasedAnswer, accuracy: Accuracy): boolean => {
  const estimated = estimatesIn(wanted, answer);
  const measured = [...estimated.keys()].filter((index) => isMeasured(wanted, index));
  if (measured.length === 0 || estimated[0]!.noised.values.every((people) => people === null)) return false;
  return measured.every((index) => {
    if (estimated[index]!.noEstimate || hasBiasedCell(estimated[index]!)) return false;
    const { values, halfWidths } = shownCells(wanted, estimated, index);
    if ('within' in accuracy) return Math.max(...halfWidths) <= accuracy.within;
    return Math.hypot(...halfWidths) <= accuracy.error * Math.hypot(...values);
  });
};

/** The answer from the newest stored table that gives it accurately enough. */
export const derivedAnswer = async (
  history: History,
  wanted: PrivateAggregate,
  accuracy: Accuracy,
): Promise<ReleasedAnswer | undefined> => {
  const { report, tasks } = history;
  if (isLookedUp(history)) return undefined;
  if (wanted.isJoined || wanted.clipped || !wanted.block.measures.every(isOfPlainSums)) return undefined;
  for (const { plan, statement, open } of storedTables(tasks)) {
    if (!report.tables.some(({ name }) => tablesIn(plan).includes(name))) continue;
    const derivation = derivationOf(wanted, plan, statement);
    if (!derivation) continue;
    const stored = await open();
    if (!stored) continue;
    const answer = rolledUp(wanted, stored, derivation);
    if (!isAccurate(wanted, answer, accuracy)) continue;
    // `scaledDown` counts the clipped people of all stored sums, and has just shown that the data
    // did not outgrow their bounds. It is dropped if the question takes only some of those sums.
    if (answer.sums.length === stored.sums.length) return answer;
    return { ...answer, scaledDown: undefined, scaledDownUnderFound: undefined };
  }
  return undefined;
};
