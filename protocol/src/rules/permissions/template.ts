/**
 * An approval is a plan with holes (C5, ADR 0119). A Task fits if it releases some of the plan's
 * sums, and differs in nothing but these:
 *
 *   constant   a parameter's constants in one comparison, within the owner's limits
 *   cells      the groups of a value that follows a parameter, and with them a percentile's bins
 *   keys       the values of a free text that are searched for, and that become groups
 *   bound      a sum's bound and its share of the budget. People are counted on a grid only
 */
import type { SignedPlan } from '../../sql/encoding.ts';
import { isJoin } from '../../sql/join/plan.ts';
import type { Constant } from '../../sql/plan-expressions.ts';
import { tablesIn } from '../../sql/plan-tables.ts';
import type { Table } from '../../sql/tables.ts';
import { boundOnGrid, isRoundEdge, isWrittenFor } from './bound-grid.ts';
import { normalFormOf, type Piece, type Release, type ReleasedSum } from './normal-form.ts';
import type { Parameter } from '../../resources/vault-approvals.ts';
import { allows } from './parameter.ts';
import { pairedComparisons, termsUnder, type Comparison, type Term } from './term.ts';

const keyOf = (comparison: Comparison): string => JSON.stringify(comparison);
const comparisonsIn = (terms: readonly Term[]): Comparison[] => terms.flatMap(({ comparison }) => comparison ?? []);

/**
 * The keys of the comparisons that only exclude rows from this output. A span of time is none of
 * them, because it moves with the report's date, even in NOT EXISTS.
 */
const exclusionsIn = (output: Term): string[] => {
  const terms = termsUnder([output]);
  const selecting = [...termsUnder([output], 'selecting'), ...terms.filter(({ isPeriod }) => isPeriod)];
  const selections = new Set(comparisonsIn(selecting).map(keyOf));
  return comparisonsIn(terms)
    .map(keyOf)
    .filter((key) => !selections.has(key));
};

const sharesFactor = (one: ReleasedSum, other: ReleasedSum): boolean =>
  one.sharedFactor !== undefined && one.sharedFactor === other.sharedFactor;

/** The bounds off the grid above which people are counted. */
export const oddBounds = ({ of, counted }: ReleasedSum, { cells }: Release): number[] =>
  counted.filter((bound) => !isWrittenFor(bound, boundOnGrid(bound, of, cells)));

export class Template {
  readonly pieces: readonly Piece[];
  /** The comparisons whose constants may change. */
  readonly open: readonly Comparison[];
  /** The exclusions on a parameter's column, which stay as they are. */
  readonly fixed: readonly Comparison[];
  /** The columns whose groups follow from a parameter. */
  readonly openGroups: readonly string[];
  readonly #parameters: readonly Parameter[];
  readonly #following: ReadonlySet<string>;
  readonly #openKeys: ReadonlySet<string>;
  readonly #tables: readonly string[];
  readonly #isOfText: boolean;

  /** `use` is the section of the spec that takes a plan's rows. */
  constructor(plan: SignedPlan, use: unknown, parameters: readonly Parameter[], isOfText: boolean) {
    const isParameter = (name: string): boolean => parameters.some(({ column }) => column === name);
    const { pieces, outputs, compared } = normalFormOf(plan, isParameter, use);
    const comparisons = [...new Map(comparisonsIn(termsUnder(outputs)).map((one) => [keyOf(one), one])).values()];
    const exclusions = new Set(outputs.flatMap(exclusionsIn));
    // Where a column has only exclusions, its parameter can mean nothing else.
    const selected = new Set(comparisons.filter((one) => !exclusions.has(keyOf(one))).map(({ column }) => column));
    this.fixed = comparisons.filter((one) => selected.has(one.column) && exclusions.has(keyOf(one)));
    this.open = comparisons.filter((one) => !this.fixed.includes(one));
    this.pieces = pieces;
    this.#parameters = parameters;
    this.#openKeys = new Set(this.open.map(keyOf));
    this.#following = new Set(compared.filter((columns) => columns.some(isParameter)).flat());
    this.#tables = (isJoin(plan) ? plan.sides : [plan]).flatMap(tablesIn);
    this.#isOfText = isOfText;
    const grouped = pieces.flatMap(({ release }) => release?.dimensions ?? []).flatMap(({ term }) => term.reads);
    this.openGroups = [...new Set(grouped)].filter((column) => this.#following.has(column));
  }

  /**
   * Whether the approval covers a piece, which must be in normal form under the same parameters.
   */
  allows({ parts, release }: Piece, tables: readonly Table[]): boolean {
    if (release)
      return this.pieces.some((approved) => approved.release && this.#releases(approved.release, release, tables));
    return parts.every((part) =>
      this.pieces.some((approved) => approved.parts.some((one) => this.#fills(one, part, new Map()))),
    );
  }

  /** Whether the parameters allow the constants that one of its own pieces has. */
  isWithinLimits({ parts }: Piece): boolean {
    return comparisonsIn(termsUnder(parts)).every((one) => this.#takes(one, one));
  }

  /**
   * Says which edges a Task may give this sum's bins. The planner chooses a percentile's bins by
   * the range of its value and the number of cells.
   */
  binsOf({ of, factors }: ReleasedSum): 'fixed' | 'round' | 'any' {
    if (of.fn !== 'histogram') return 'fixed';
    if (factors.some((factor) => this.#follows(factor))) return 'any';
    return this.openGroups.length > 0 ? 'round' : 'fixed';
  }

  /** Whether the term reads a parameter's column, or a column that is compared with one. */
  #follows({ reads }: Term): boolean {
    return reads.some((column) => this.#following.has(column));
  }

  /** Whether the asked comparison may stand in the place of the approved one. */
  #takes(approved: Comparison, asked: Comparison): boolean {
    if (!this.#openKeys.has(keyOf(approved))) return keyOf(approved) === keyOf(asked);
    if (keyOf(approved) === keyOf(asked) && approved.constants.every((value) => value === null)) return true;
    return this.#parameters.some((parameter) => allows(parameter, asked));
  }

  /**
   * Whether `asked` is the approved term with allowed constants in its holes. A hole has one value
   * in a statement. `filled` has the values so far, and grows if the term fits.
   */
  #fills(approved: Term | undefined, asked: Term, filled: Map<string, string>): boolean {
    if (approved?.id !== asked.id) return false;
    const next = new Map(filled);
    for (const [hole, value] of pairedComparisons(approved, asked)) {
      if (!this.#takes(hole, value) || (next.get(keyOf(hole)) ?? keyOf(value)) !== keyOf(value)) return false;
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
  #hasCells({ term, cells }: Release['dimensions'][number], asked: ReadonlySet<Constant>): boolean {
    const hasAll = [...cells].every((cell) => asked.has(cell));
    return this.#follows(term) || (hasAll && (this.#isOfText || asked.size === cells.size));
  }

  #hasBins(approved: ReleasedSum, { bins }: ReleasedSum): boolean {
    if (this.binsOf(approved) === 'fixed') return bins.join() === approved.bins.join();
    const width = Number(approved.bins.at(-1)) - Number(approved.bins[0]);
    return (
      this.binsOf(approved) === 'any' ||
      bins.every((one) => approved.bins.includes(one) || isRoundEdge(Number(one), width))
    );
  }

  /** The most that one row adds by the declared ranges. It is not a number if one is missing. */
  #mostOfRow({ factors }: ReleasedSum, tables: readonly Table[]): number {
    const columns = tables.filter(({ name }) => this.#tables.includes(name)).flatMap((table) => table.columns);
    const ranges = factors.map(({ column }) => columns.find(({ name }) => name === column)?.range);
    return ranges.reduce((most, range) => most * Math.max(-Number(range?.low), Number(range?.high)), 1);
  }

  /**
   * Whether each asked bound is on the grid, is approved, or follows from a range or from another
   * sum's bound.
   */
  #hasBounds(approved: ReleasedSum, asked: ReleasedSum, release: Release, tables: readonly Table[]): boolean {
    const most = this.#mostOfRow(approved, tables);
    const leaders = release.sums.filter((sum) => oddBounds(sum, release).length === 0);
    const derived = leaders.flatMap((leader) => {
      if (leader.of.fn === 'count' && sharesFactor(leader, asked)) return leader.counted.map((rows) => rows * most);
      return leader.of.fn === 'sum' ? leader.counted.map((bound) => bound ** 2) : [];
    });
    const known = [...approved.counted, ...(approved.of.fn === 'sum' ? [most, ...derived] : [])];
    return oddBounds(asked, release).every((bound) => known.some((one) => isWrittenFor(bound, one)));
  }

  /**
   * Whether the approved release covers the asked one: its groups, its sums, and their clipping.
   */
  #releases(approved: Release, asked: Release, tables: readonly Table[]): boolean {
    const filled = new Map<string, string>();
    if (approved.kind === 'lengths' && asked.kind === 'sums') return false;
    if (!this.#fills(approved.groups, asked.groups, filled)) return false;
    if (asked.clipped && !this.#fills(approved.clipped, asked.clipped, filled)) return false;
    if (!approved.dimensions.every((one, i) => this.#hasCells(one, asked.dimensions[i]!.cells))) return false;
    const matches: ReleasedSum[] = [];
    for (const sum of asked.sums) {
      const match = approved.sums.find((one) => !matches.includes(one) && this.#fills(one.term, sum.term, filled));
      if (!match || !this.#hasBins(match, sum) || !this.#hasBounds(match, sum, asked, tables)) return false;
      matches.push(match);
    }
    // A sum that is clipped with another shows its value among the people who add little to that.
    // In two cells a count of people is never clipped, so such a plan does not say how it would be.
    const isUnstated = ({ of }: ReleasedSum): boolean =>
      of.fn === 'people' && approved.cells <= 2 && approved.dimensions.some(({ term }) => this.#follows(term));
    const mayShare = (a: ReleasedSum, b: ReleasedSum): boolean =>
      a === b || sharesFactor(a, b) || [a, b].some(isUnstated);
    return asked.sums.every((a, i) =>
      asked.sums.every((b, j) => !sharesFactor(a, b) || mayShare(matches[i]!, matches[j]!)),
    );
  }
}
