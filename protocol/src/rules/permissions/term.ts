/**
 * The nodes of a plan's normal form (`normal-form.ts`). They form a hash tree: a term's digest
 * covers its content, in which each nested term stands as its own digest. A parameter's constants
 * enter no digest, so terms with one digest differ only in those comparisons.
 */
import { hex, utf8 } from '../../core/encoding/bytes.ts';
import { taggedHash } from '../../core/encoding/hash.ts';
import type { Constant } from '../../sql/plan-expressions.ts';

/** A parameter's column, compared with constants that no digest holds. */
export interface Comparison {
  readonly column: string;
  /** As if the column stood on the left. */
  readonly op: string;
  readonly constants: readonly Constant[];
}

export const byText = (a: Constant, b: Constant): number => {
  if (String(a) === String(b)) return 0;
  return String(a) < String(b) ? -1 : 1;
};

const withSortedKeys = (value: unknown): unknown => {
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => byText(a, b)));
};

export class Term {
  /** The digest in hex, or "parameter" for a hole. */
  id: string;
  readonly children: Term[] = [];
  /** The children whose conditions select rows. Conditions in the other children exclude rows. */
  selecting: readonly Term[] = this.children;
  /** Set on a hole, which is the placeholder for a parameter's constants. */
  comparison?: Comparison;
  /** Whether the comparison begins or ends a span of time. */
  isPeriod?: boolean;
  /** Whether the term is the `paired` column of a many-to-many left join (`product` in a plan). */
  isPaired?: boolean;
  /** The name of a table's column, if the term has that column's values unchanged. */
  column?: string | undefined;
  /** The tables' columns that it is computed from. */
  reads: readonly string[];
  /** For an AND, all its conditions, with nested ANDs flattened. */
  all?: readonly Term[];

  constructor(content: readonly unknown[]) {
    const text = JSON.stringify(content, (_key, value: unknown) => {
      if (!(value instanceof Term)) return withSortedKeys(value);
      this.children.push(value);
      return value.id;
    });
    this.id = hex(taggedHash('SCS::statement', utf8(text)));
    this.reads = [...new Set(this.children.flatMap(({ reads }) => reads))];
  }

  /** Sets these fields in place. The digest is not computed again. */
  with(facts: Partial<Term>): this {
    return Object.assign(this, facts);
  }
}

export const termOf = (...content: unknown[]): Term => new Term(content);

export const sorted = (terms: readonly Term[]): Term[] => terms.toSorted((a, b) => byText(a.id, b.id));

/** Returns the roots and all their descendants, each once. */
export const termsUnder = (roots: readonly Term[], along: 'children' | 'selecting' = 'children'): Term[] => {
  const reached = new Set(roots);
  // The loop also visits the terms that it adds.
  for (const term of reached) for (const child of term[along]) reached.add(child);
  return [...reached];
};

/** Pairs the comparisons at the same places of two terms, which must have the same digest. */
export const pairedComparisons = (one: Term, other: Term): (readonly [Comparison, Comparison])[] => {
  const comparisons: (readonly [Comparison, Comparison])[] = [];
  // Terms share their children, so one pair can be reached on many paths.
  const visitedPartners = new Map<Term, Set<Term>>();
  const queue = [{ left: one, right: other }];
  for (const { left, right } of queue) {
    if (left.comparison) comparisons.push([left.comparison, right.comparison!]);
    const partners = visitedPartners.get(left) ?? new Set<Term>();
    if (partners.has(right)) continue;
    partners.add(right);
    visitedPartners.set(left, partners);
    for (const [i, child] of left.children.entries()) queue.push({ left: child, right: right.children[i]! });
  }
  return comparisons;
};
