/**
 * Reduces a plan to a normal form that holds only what the plan asks. An owner's approval thus stays valid when a later
 * planner writes the same statement differently (docs/design/governance.md, "Rules and approved statements").
 *
 * Each relation and each value becomes a term, which has a digest of its meaning. Generated names,
 * projections, the order of relations, and the order and nesting of conditions do not enter the
 * digest. Neither do cells, bounds and a parameter's constants, which `template.ts` compares.
 *
 * Two terms must be equal only if they mean the same. So a field that is unknown here enters the
 * digest as it is. Clients of every release look for these digests in a Vault's note on its rule.
 *
 * This file reduces the statements. It builds on `normal-relations.ts` and `normal-values.ts`. In a
 * statement, a sum's `of` is one person's contribution, and `length` is the bound on its L2 norm.
 * `scaledDown` counts the people who exceed a bound. A statement of kind `lengths` has histograms
 * of those norms in place of sums.
 */
import type { SignedPlan } from '../../sql/encoding.ts';
import { isJoin } from '../../sql/join/plan.ts';
import { isTied } from '../../sql/join/sensitivity.ts';
import { isKeyBits, searchesKeys } from '../../sql/key-search.ts';
import { cellCount } from '../../sql/layout.ts';
import type { Constant, Expression } from '../../sql/plan-expressions.ts';
import type { Contribution, Dimension, Statement, Sum, SumsStatement } from '../../sql/plan.ts';
import { givesRows } from '../../sql/rows-plan.ts';
import { RelationReducer, rowsAt, sourceOf, termOfRows } from './normal-relations.ts';
import { ValueReducer, type IsParameter, type Rows } from './normal-values.ts';
import { byText, sorted, termOf, type Term } from './term.ts';

export interface ReleasedSum extends Pick<Sum, 'of' | 'sharedFactor' | 'limitedBy' | 'sharedBound'> {
  readonly term: Term;
  /** The summed value, or its two factors if it is a product. */
  readonly factors: readonly Term[];
  /** The edges of a percentile's bins. */
  readonly bins: readonly string[];
  /** The bounds above which people are counted. */
  readonly counted: readonly number[];
  /** Set if the amount that clipping took from each cell is released too. */
  readonly hasLoss?: boolean;
}

export interface ReleasedDimension {
  readonly term: Term;
  readonly cells: ReadonlySet<Constant>;
}

/** Numbers that depend on each other: a statement of sums, or one histogram of norms. */
export interface Release {
  readonly kind: Statement['kind'];
  /** The rows and their dimensions. */
  readonly groups: Term;
  readonly dimensions: readonly ReleasedDimension[];
  readonly cells: number;
  readonly sums: readonly ReleasedSum[];
  /** The rows whose people the statement's `clipped` counts, if the statement has that count. */
  readonly clipped?: Term | undefined;
}

/**
 * The unit that an approval covers, such as a column that is read or a statement of sums. A Task is
 * allowed if each of its pieces fits some approval.
 */
export interface Piece {
  readonly parts: readonly Term[];
  readonly release?: Release;
  /** The free texts whose values it may search for. */
  readonly searched?: readonly Term[];
}

interface NormalForm {
  readonly pieces: Piece[];
  /** A term for each statement, or for the rows that are handed over. */
  readonly outputs: Term[];
  /** The columns that each comparison reads. */
  readonly compared: (readonly string[])[];
}

/** The context in which one statement is reduced. */
interface Scope {
  readonly relations: readonly Rows[];
  /** The relation that the statement reads. */
  readonly rows: Rows;
  /** The term of `rows`. */
  readonly input: Term;
  readonly values: ValueReducer;
}

/** A free text, and those of its values that a search found (docs/design/plans.md, "Free text"). */
interface FoundKeys {
  readonly text: Term;
  readonly keys: readonly Constant[];
}

const OTHER_KEYS = '(other)';
/** The fields of a statement that this file handles by name. Any other field enters the digest as it is. */
const STATEMENT_FIELDS = new Set([
  'kind',
  'input',
  'dimensions',
  'sums',
  'scaledDown',
  'losses',
  'clipped',
  'histograms',
]);

const isEverybody = (of: Contribution): boolean => of.fn === 'people' && !of.filter;

/** A term for each two sums that are released together. */
const pairsOf = (sums: readonly Term[]): Term[] =>
  sums.flatMap((one, i) =>
    sums.slice(0, i).map((other) => (one.id === other.id ? one : termOf('together', sorted([one, other])))),
  );

/**
 * Whether a search for keys has only unfiltered sums with the bound 1. Any other bound, factor or
 * count would show who has two of the texts.
 */
const isPlainSearch = ({ sums, scaledDown, losses, clipped }: SumsStatement): boolean =>
  !clipped &&
  !losses &&
  scaledDown.length === 0 &&
  sums.every(
    ({ of, length, sharedFactor }, i) =>
      (i === 0 || isKeyBits(of)) && !of.filter && length === '1' && sharedFactor === undefined,
  );

/**
 * Recognises a dimension that groups by found keys. It has exactly this form:
 *
 *   CASE WHEN text IS NULL THEN NULL ELSE coalesce(lookup(text: a -> a, b -> b), '(other)') END
 */
const foundKeysOf = (dimension: Expression, { rows, values }: Scope): FoundKeys | undefined => {
  if (dimension.op !== 'case' || dimension.args.length !== 3) return undefined;
  const [condition, result, otherwise] = dimension.args;
  if (otherwise?.op !== 'coalesce' || otherwise.args.length !== 2) return undefined;
  const [lookup, fallback] = otherwise.args;
  if (lookup?.op !== 'lookup' || fallback?.op !== 'constant') return undefined;
  const actual = termOf(condition, result, lookup.from);
  const expected = termOf(
    { op: 'isNull', args: [lookup.value] },
    { op: 'constant', type: 'text', value: null },
    lookup.to,
  );
  if (actual.id !== expected.id || fallback.value !== OTHER_KEYS) return undefined;
  return { text: values.reduce(lookup.value, rows), keys: lookup.from };
};

/**
 * Returns a dimension's cells without the found keys, which may differ from task to task. If a key
 * has no cell of its own, the result is instead a single digest of all keys and cells.
 */
const cellsBesideKeys = (cells: readonly Constant[], keys: readonly Constant[]): Set<Constant> => {
  const remaining = new Set(cells);
  for (const key of keys) {
    const hasOwnCell = key !== OTHER_KEYS && key !== null && remaining.has(key);
    if (!hasOwnCell) return new Set([termOf(keys, cells).id]);
    remaining.delete(key);
  }
  return remaining;
};

const reduceDimension = ({ value, cells }: Dimension, scope: Scope): ReleasedDimension => {
  const found = foundKeysOf(value, scope);
  if (!found) return { term: scope.values.reduce(value, scope.rows), cells: new Set(cells) };
  return { term: sourceOf('found', found.text), cells: cellsBesideKeys(cells, found.keys) };
};

/**
 * Takes away the weights of cells (`packages/planner/src/formats/cell-weights.ts`):
 *
 *   sum(amount * coalesce(lookup(dimension)))   becomes   sum(amount)
 *   sum(coalesce(lookup(dimension)))            becomes   count(*)
 */
const withoutCellWeights = (of: Contribution, groupKeys: readonly Term[], { rows, values }: Scope): Contribution => {
  if (of.fn !== 'sum') return of;
  const { value, ...rest } = of;
  const amount = value.op === 'multiply' ? value.args[0] : undefined;
  const weight = value.op === 'multiply' ? value.args[1] : value;
  if (weight?.op !== 'coalesce' || weight.args.length !== 1) return of;
  const [lookup] = weight.args;
  if (lookup?.op !== 'lookup') return of;
  const looksUpDimension = groupKeys.some(({ id }) => id === values.reduce(lookup.value, rows).id);
  if (!looksUpDimension) return of;
  return amount ? { ...rest, value: amount } : { ...rest, fn: 'count' };
};

/** Leaves out a percentile's bins, which `template.ts` compares. */
const describeContribution = (of: Contribution, { rows, values }: Scope): object => ({
  ...values.describe(of, rows),
  edges: undefined,
});

const factorsOf = (of: Contribution): readonly Expression[] => {
  const value = 'value' in of ? of.value : undefined;
  if (!value) return [];
  return value.op === 'multiply' ? value.args : [value];
};

/** The planner writes a histogram of `x + 0` for some bins. A parameter can lead to such bins, or away from them. */
const withoutMark = (of: Contribution): Contribution => {
  if (of.fn !== 'histogram' || of.value.op !== 'add') return of;
  const [value, added] = of.value.args;
  return value && added?.op === 'constant' && added.value === '0' ? { ...of, value } : of;
};

const reduceSum = (
  { of: written, weight: _share, ...otherFields }: Pick<Sum, 'of' | 'weight'>,
  countedBounds: readonly string[],
  scope: Scope,
): ReleasedSum => {
  const of = withoutMark(written);
  return {
    of,
    term: termOf(describeContribution(of, scope), otherFields),
    factors: factorsOf(of).map((factor) => scope.values.reduce(factor, scope.rows)),
    bins: of.fn === 'histogram' ? of.edges : [],
    counted: countedBounds.map(Number),
  };
};

/**
 * Reduces a statement's sums, and notes for each the bounds above which people are counted. Sums
 * with the same `sharedFactor` are clipped together. So a count of the people clipped in one of
 * them applies to the bounds of all of them.
 */
const reduceSums = (statement: Statement, scope: Scope): ReleasedSum[] => {
  if (statement.kind === 'lengths')
    return statement.histograms.map(({ edges, ...sum }) => reduceSum(sum, edges, scope));
  const { sums, scaledDown, losses = [] } = statement;
  // A sum that shares no factor gets a negative number of its own.
  const clippingGroupOf = (index: number): number => sums[index]?.sharedFactor ?? -1 - index;
  const countedGroups = new Set(scaledDown.flatMap((count) => count.sums).map(clippingGroupOf));
  return sums.map(({ length: bound, sharedFactor, limitedBy, sharedBound, ...sum }, i) => {
    // Under a bound below 1, a count would mark everybody who has a row.
    const isCounted = countedGroups.has(clippingGroupOf(i)) || (sum.of.fn !== 'sum' && Number(bound) < 1);
    const hasLoss = losses.some((loss) => loss.sum === i);
    return {
      ...reduceSum(sum, isCounted ? [bound] : [], scope),
      hasLoss,
      ...(sharedFactor !== undefined && { sharedFactor }),
      ...(limitedBy !== undefined && { limitedBy }),
      ...(sharedBound !== undefined && { sharedBound }),
    };
  });
};

const otherFieldsOf = (statement: Statement): unknown[] =>
  Object.entries(statement).filter(([field]) => !STATEMENT_FIELDS.has(field));

const reduceGrouping = (statement: Statement, scope: Scope): Omit<Release, 'sums' | 'clipped'> => {
  const dimensions = statement.dimensions
    .map((dimension) => reduceDimension(dimension, scope))
    .toSorted((a, b) => byText(a.term.id, b.term.id));
  const groupKeys = dimensions.map(({ term }) => term);
  const groups = termOf(scope.input, groupKeys, otherFieldsOf(statement));
  return { kind: statement.kind, groups, dimensions, cells: cellCount(statement) };
};

const searchPiece = (searched: readonly Term[], { input }: Scope): Piece => ({
  parts: searched.map((text) => termOf('keys', input, text)),
  searched,
});

/** The part that stands for one sum over the release's rows and groups. */
const sumPart = ({ of }: ReleasedSum, { dimensions }: Release, scope: Scope): Term => {
  const groupKeys = dimensions.map(({ term }) => term);
  const unweighted = withoutCellWeights(of, groupKeys, scope);
  return termOf('sum', scope.input, groupKeys, describeContribution(unweighted, scope));
};

const sumsPiece = (release: Release, scope: Scope): Piece => {
  const { sums, clipped } = release;
  const people = sums.filter(({ of }) => isEverybody(of)).map((sum) => sumPart(sum, release, scope));
  const others = sums.filter(({ of }) => !isEverybody(of)).map((sum) => sumPart(sum, release, scope));
  const losses = sums.filter(({ hasLoss }) => hasLoss).map((sum) => termOf('loss', sumPart(sum, release, scope)));
  // A submitter sees only the parts, and would otherwise take an approval without ties for one with them.
  const ties = sums.filter(isTied).map((sum) => termOf('tie', sumPart(sum, release, scope)));
  const parts = [...people, ...others, ...pairsOf(others), ...losses, ...ties];
  if (clipped) parts.push(clipped);
  return { parts, release };
};

/** Returns one piece for a search or a statement of sums, and one for each histogram of norms. */
const releasedPieces = (statement: Statement, release: Release, scope: Scope): Piece[] => {
  if (statement.kind === 'lengths')
    return release.sums.map((sum) => ({ parts: [sumPart(sum, release, scope)], release: { ...release, sums: [sum] } }));
  const hasOnlySums = release.dimensions.length === 0 && otherFieldsOf(statement).length === 0;
  if (searchesKeys(statement) && hasOnlySums && isPlainSearch(statement)) {
    const searched = release.sums.flatMap(({ factors }) => factors);
    return [searchPiece(searched, scope)];
  }
  const clippedRows = statement.clipped && rowsAt(scope.relations, statement.clipped.input);
  const clipped = clippedRows && termOf('clipped', termOfRows(clippedRows));
  return [sumsPiece({ ...release, clipped }, scope)];
};

const addStatement = (form: NormalForm, statement: Statement, scope: Scope): void => {
  const grouping = reduceGrouping(statement, scope);
  const groupedTexts = statement.dimensions.flatMap(({ value }) => foundKeysOf(value, scope)?.text ?? []);
  const sums = reduceSums(statement, scope);
  form.outputs.push(termOf(grouping.groups, ...sums.map(({ term }) => term)));
  form.pieces.push(searchPiece(groupedTexts, scope), ...releasedPieces(statement, { ...grouping, sums }, scope));
};

/**
 * Adds the rows that a model or an audience takes. Rows and their use are one part, so that two
 * approvals don't add up to a third.
 */
const addHandedRows = (form: NormalForm, columns: readonly Expression[], use: unknown, scope: Scope): void => {
  const columnTerms = columns.map((column) => scope.values.reduce(column, scope.rows));
  const output = termOf('rows', scope.input, columnTerms, use);
  form.outputs.push(output);
  form.pieces.push({ parts: [output] });
};

const scopeAt = (index: number, relations: readonly Rows[], values: ValueReducer): Scope => {
  const rows = rowsAt(relations, index);
  return { relations, rows, input: termOfRows(rows), values };
};

/**
 * Returns what the plan reads and releases. The number and order of the pieces depend only on the
 * plan. `use` is the section of the spec that takes a plan's rows, such as `audience`.
 */
export const normalFormOf = (plan: SignedPlan, isParameter: IsParameter, use?: unknown): NormalForm => {
  const values = new ValueReducer(isParameter);
  const reducer = new RelationReducer(values);
  const relations = isJoin(plan) ? reducer.inJoiner(plan) : reducer.inVault(plan);
  const form: NormalForm = {
    pieces: reducer.reads.map((read) => ({ parts: [read] })),
    outputs: [],
    compared: values.compared,
  };
  if (givesRows(plan)) {
    addHandedRows(form, plan.rows.columns, use, scopeAt(plan.rows.input, relations, values));
    return form;
  }
  for (const statement of plan.statements) addStatement(form, statement, scopeAt(statement.input, relations, values));
  return form;
};
