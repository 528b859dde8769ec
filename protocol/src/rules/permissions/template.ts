/**
 * An approval is a plan with holes (C5; docs/design/governance.md, "Rules and approved statements"). A Task fits if it
 * releases some of the plan's sums, and differs in nothing but these:
 *
 *   constant   a parameter's constants in one comparison, within the owner's limits
 *   cells      the groups of a value that follows a parameter, and with them a percentile's bins
 *   keys       the values of a free text that are searched for, and that become groups
 *   bound      a sum's bound and its share of the budget. People are counted on a grid only
 *
 * For example, with `region` as a parameter, an approved sum WHERE region = 'north' also covers
 * that sum WHERE region = 'south'. A value follows a parameter if it reads the parameter's column,
 * or a column that is compared with it.
 *
 * A task can count the people who exceed a sum's bound. A sum's `counted` lists such bounds, and
 * "the grid" is the set of bounds that are always allowed for this (`bound-grid.ts`).
 */
import type { SignedPlan } from '../../sql/encoding.ts';
import { isJoin } from '../../sql/join/plan.ts';
import type { Constant } from '../../sql/plan-expressions.ts';
import { tablesIn } from '../../sql/plan-tables.ts';
import type { Table } from '../../sql/tables.ts';
import { boundOnGrid, isRoundEdge, isWrittenFor } from './bound-grid.ts';
import { normalFormOf, type Piece, type Release, type ReleasedDimension, type ReleasedSum } from './normal-form.ts';
import type { Parameter } from '../../resources/vault-approvals.ts';
import { allows } from './parameter.ts';
import { pairedComparisons, termsUnder, type Comparison, type Term } from './term.ts';

/** The asked comparison that fills each hole of a statement. Both are written by `keyOf`. */
type FilledHoles = Map<string, string>;

interface MatchedSum {
  readonly asked: ReleasedSum;
  readonly approved: ReleasedSum;
}

const keyOf = (comparison: Comparison): string => JSON.stringify(comparison);
const comparisonsIn = (terms: readonly Term[]): Comparison[] => terms.flatMap(({ comparison }) => comparison ?? []);

/**
 * Returns the keys of the comparisons that only exclude rows from this output. A comparison that is
 * marked as bounding a span of time (`isPeriod`) does not count as an exclusion, even in NOT
 * EXISTS, because the span moves with the report's date.
 */
const exclusionsIn = (output: Term): string[] => {
  const terms = termsUnder([output]);
  const selecting = [...termsUnder([output], 'selecting'), ...terms.filter(({ isPeriod }) => isPeriod)];
  const selections = new Set(comparisonsIn(selecting).map(keyOf));
  return comparisonsIn(terms)
    .map(keyOf)
    .filter((key) => !selections.has(key));
};

/** Divides the distinct comparisons on parameters into those that may change and the others. */
const classifyComparisons = (outputs: readonly Term[]): { open: Comparison[]; fixed: Comparison[] } => {
  const byKey = new Map(comparisonsIn(termsUnder(outputs)).map((one) => [keyOf(one), one]));
  const comparisons = [...byKey.values()];
  const exclusions = new Set(outputs.flatMap(exclusionsIn));
  const selections = comparisons.filter((one) => !exclusions.has(keyOf(one)));
  const selectedColumns = new Set(selections.map(({ column }) => column));
  // Where a column has only exclusions, its parameter can mean nothing else, so they stay open.
  const fixed = comparisons.filter((one) => selectedColumns.has(one.column) && exclusions.has(keyOf(one)));
  return { open: comparisons.filter((one) => !fixed.includes(one)), fixed };
};

/** Whether the two sums are clipped together, by the same factor for each person. */
const sharesFactor = (one: ReleasedSum, other: ReleasedSum): boolean =>
  one.sharedFactor !== undefined && one.sharedFactor === other.sharedFactor;

/** Whether the asked sums are tied only as the approved ones are. A tie shows one sum among the people of another. */
const allowsTies = ({ sums }: Release, matches: readonly MatchedSum[]): boolean =>
  matches.every(({ asked: { limitedBy, sharedBound }, approved }) => {
    const count = limitedBy === undefined ? undefined : matches[limitedBy]?.approved;
    const sharing = matches.filter(({ asked }) => sharedBound !== undefined && asked.sharedBound === sharedBound);
    const isApproved = ({ approved: other }: MatchedSum): boolean =>
      other.sharedBound !== undefined && other.sharedBound === approved.sharedBound;
    return (!count || sums.indexOf(count) === approved.limitedBy) && sharing.every(isApproved);
  });

/** Returns the sum's counted bounds that are not on the grid. */
export const oddBounds = ({ of, counted }: ReleasedSum, { cells }: Release): number[] =>
  counted.filter((bound) => !isWrittenFor(bound, boundOnGrid(bound, of, cells)));

/**
 * The bounds of `sum` that follow from the release's bounds on the grid: the square of a sum's
 * bound, or `maxPerRow` times the bound of a count that `sum` is clipped with.
 */
const derivedBounds = (sum: ReleasedSum, release: Release, maxPerRow: number): number[] => {
  const sumsOnGrid = release.sums.filter((other) => oddBounds(other, release).length === 0);
  return sumsOnGrid.flatMap((other) => {
    if (other.of.fn === 'count' && sharesFactor(other, sum)) return other.counted.map((rows) => rows * maxPerRow);
    return other.of.fn === 'sum' ? other.counted.map((bound) => bound ** 2) : [];
  });
};

export class Template {
  readonly pieces: readonly Piece[];
  /** The comparisons whose constants may change. */
  readonly open: readonly Comparison[];
  /** The exclusions on a parameter's column, which stay as they are. */
  readonly fixed: readonly Comparison[];
  /** The columns whose groups follow from a parameter. */
  readonly openGroups: readonly string[];
  readonly #parameters: readonly Parameter[];
  readonly #followingColumns: ReadonlySet<string>;
  readonly #openKeys: ReadonlySet<string>;
  readonly #tables: readonly string[];
  readonly #approvesSqlText: boolean;

  /** `use` is the section of the spec that takes a plan's rows. */
  constructor(plan: SignedPlan, use: unknown, parameters: readonly Parameter[], approvesSqlText: boolean) {
    const isParameter = (name: string): boolean => parameters.some(({ column }) => column === name);
    const { pieces, outputs, compared } = normalFormOf(plan, isParameter, use);
    const { open, fixed } = classifyComparisons(outputs);
    this.fixed = fixed;
    this.open = open;
    this.pieces = pieces;
    this.#parameters = parameters;
    this.#openKeys = new Set(this.open.map(keyOf));
    this.#followingColumns = new Set(compared.filter((columns) => columns.some(isParameter)).flat());
    this.#tables = (isJoin(plan) ? plan.sides : [plan]).flatMap(tablesIn);
    this.#approvesSqlText = approvesSqlText;
    const grouped = pieces.flatMap(({ release }) => release?.dimensions ?? []).flatMap(({ term }) => term.reads);
    this.openGroups = [...new Set(grouped)].filter((column) => this.#followingColumns.has(column));
  }

  /**
   * Whether the approval covers a piece, which must be in normal form under the same parameters.
   */
  allows({ parts, release }: Piece, tables: readonly Table[]): boolean {
    if (release)
      return this.pieces.some((approved) => approved.release && this.#allowsRelease(approved.release, release, tables));
    return parts.every((part) =>
      this.pieces.some((approved) => approved.parts.some((one) => this.#fillsHoles(one, part, new Map()))),
    );
  }

  /** Whether the constants in a piece of this template lie within the parameters' limits. */
  isWithinLimits({ parts }: Piece): boolean {
    return comparisonsIn(termsUnder(parts)).every((one) => this.#allowsComparison(one, one));
  }

  /**
   * Says which edges a Task may give this sum's bins. The planner chooses a percentile's bins by
   * the range of its value and the number of cells.
   */
  binsOf({ of, factors }: ReleasedSum): 'fixed' | 'round' | 'any' {
    if (of.fn !== 'histogram') return 'fixed';
    if (factors.some((factor) => this.#followsParameter(factor))) return 'any';
    return this.openGroups.length > 0 ? 'round' : 'fixed';
  }

  /** Whether the term reads a parameter's column, or a column that is compared with one. */
  #followsParameter({ reads }: Term): boolean {
    return reads.some((column) => this.#followingColumns.has(column));
  }

  /** Whether the asked comparison may stand in the place of the approved one. */
  #allowsComparison(approved: Comparison, asked: Comparison): boolean {
    if (!this.#openKeys.has(keyOf(approved))) return keyOf(approved) === keyOf(asked);
    if (keyOf(approved) === keyOf(asked) && approved.constants.every((value) => value === null)) return true;
    return this.#parameters.some((parameter) => allows(parameter, asked));
  }

  /**
   * Whether `asked` is the approved term with allowed constants in its holes. A hole has one value
   * in a statement. `filled` has the values so far, and grows if the term fits.
   */
  #fillsHoles(approved: Term | undefined, asked: Term, filled: FilledHoles): boolean {
    if (approved?.id !== asked.id) return false;
    const next = new Map(filled);
    for (const [hole, value] of pairedComparisons(approved, asked)) {
      if (!this.#allowsComparison(hole, value)) return false;
      const earlierValue = next.get(keyOf(hole));
      if (earlierValue !== undefined && earlierValue !== keyOf(value)) return false;
      next.set(keyOf(hole), keyOf(value));
    }
    for (const [hole, value] of next) filled.set(hole, value);
    return true;
  }

  /**
   * Whether the asked cells are allowed. Unless they follow a parameter, none may be missing,
   * because norms over two chosen cells show who is in both. An approval of a SQL text also covers
   * values that were listed later.
   */
  #allowsCells({ term, cells }: ReleasedDimension, asked: ReadonlySet<Constant>): boolean {
    const hasAll = [...cells].every((cell) => asked.has(cell));
    return this.#followsParameter(term) || (hasAll && (this.#approvesSqlText || asked.size === cells.size));
  }

  #allowsBins(approved: ReleasedSum, { bins }: ReleasedSum): boolean {
    const allowed = this.binsOf(approved);
    if (allowed === 'any') return true;
    if (allowed === 'fixed') return bins.join() === approved.bins.join();
    const width = Number(approved.bins.at(-1)) - Number(approved.bins[0]);
    return bins.every((edge) => approved.bins.includes(edge) || isRoundEdge(Number(edge), width));
  }

  /** Returns the most that one row adds by the declared ranges, or NaN if a range is missing. */
  #maxPerRow({ factors }: ReleasedSum, tables: readonly Table[]): number {
    const columns = tables.filter(({ name }) => this.#tables.includes(name)).flatMap((table) => table.columns);
    const ranges = factors.map(({ column }) => columns.find(({ name }) => name === column)?.range);
    return ranges.reduce((most, range) => most * Math.max(-Number(range?.low), Number(range?.high)), 1);
  }

  /**
   * Whether each asked bound is on the grid, is approved, or follows from a range or from another
   * sum's bound.
   */
  #allowsBounds(approved: ReleasedSum, asked: ReleasedSum, release: Release, tables: readonly Table[]): boolean {
    const known = [...approved.counted];
    if (approved.of.fn === 'sum') {
      const maxPerRow = this.#maxPerRow(approved, tables);
      known.push(maxPerRow, ...derivedBounds(asked, release, maxPerRow));
    }
    return oddBounds(asked, release).every((bound) => known.some((one) => isWrittenFor(bound, one)));
  }

  /**
   * Whether the approved release covers the asked one: its groups, its sums, and their clipping.
   */
  #allowsRelease(approved: Release, asked: Release, tables: readonly Table[]): boolean {
    const filled: FilledHoles = new Map();
    if (approved.kind === 'lengths' && asked.kind === 'sums') return false;
    if (!this.#fillsHoles(approved.groups, asked.groups, filled)) return false;
    if (asked.clipped && !this.#fillsHoles(approved.clipped, asked.clipped, filled)) return false;
    if (!approved.dimensions.every((one, i) => this.#allowsCells(one, asked.dimensions[i]!.cells))) return false;
    const matches: MatchedSum[] = [];
    const unmatched = new Set(approved.sums);
    for (const sum of asked.sums) {
      const match = approved.sums.find((one) => unmatched.has(one) && this.#fillsHoles(one.term, sum.term, filled));
      if (!match || !this.#allowsBins(match, sum) || !this.#allowsBounds(match, sum, asked, tables)) return false;
      if (sum.hasLoss && !match.hasLoss) return false;
      unmatched.delete(match);
      matches.push({ asked: sum, approved: match });
    }
    return this.#allowsSharedClipping(approved, matches) && allowsTies(approved, matches);
  }

  /**
   * Whether the asked sums are clipped together only where the approved sums are. If sum A is
   * clipped with sum B, it reveals the value of A among the people who add little to B.
   */
  #allowsSharedClipping(approved: Release, matches: readonly MatchedSum[]): boolean {
    // A count of people over at most two cells is never clipped. So the approved plan does not say
    // how the count is clipped when a parameter gives it more cells.
    const isUnstated = ({ of }: ReleasedSum): boolean =>
      of.fn === 'people' && approved.cells <= 2 && approved.dimensions.some(({ term }) => this.#followsParameter(term));
    for (const one of matches) {
      for (const other of matches) {
        if (one === other || !sharesFactor(one.asked, other.asked)) continue;
        if (isUnstated(one.approved) || isUnstated(other.approved)) continue;
        if (!sharesFactor(one.approved, other.approved)) return false;
      }
    }
    return true;
  }
}
