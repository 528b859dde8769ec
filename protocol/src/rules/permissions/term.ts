/** The nodes of a plan's normal form. Terms with one digest differ only in their comparisons. */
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

export class Term {
  id: string;
  readonly children: Term[] = [];
  /** The children whose conditions select rows for this term. The others' exclude rows. */
  selecting: readonly Term[] = this.children;
  comparison?: Comparison;
  /** Whether the comparison begins or ends a span of time. */
  isPeriod?: boolean;
  /** Whether it is the marker of a left product. */
  isPaired?: boolean;
  /** The table's column whose values it has. */
  column?: string | undefined;
  /** The tables' columns that it is computed from. */
  reads: readonly string[];
  /** The conditions that it is the conjunction of. */
  all?: readonly Term[];

  constructor(content: readonly unknown[]) {
    // Sorts each object's keys, and writes each nested term as its digest while noting it as a
    // child.
    const text = JSON.stringify(content, (_key, value: unknown) => {
      if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
      if (!(value instanceof Term))
        return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => byText(a, b)));
      this.children.push(value);
      return value.id;
    });
    this.id = hex(taggedHash('SCS::statement', utf8(text)));
    this.reads = [...new Set(this.children.flatMap(({ reads }) => reads))];
  }

  with(facts: Partial<Term>): this {
    return Object.assign(this, facts);
  }
}

export const termOf = (...content: unknown[]): Term => new Term(content);
export const byText = (a: Constant, b: Constant): number =>
  Number(String(a) > String(b)) - Number(String(a) < String(b));
export const sorted = (terms: readonly Term[]): Term[] => terms.toSorted((a, b) => byText(a.id, b.id));

/** Returns the roots and all their descendants, each once. */
export const termsUnder = (roots: readonly Term[], along: 'children' | 'selecting' = 'children'): Term[] => {
  const reached = new Set(roots);
  for (const term of reached) for (const child of term[along]) reached.add(child);
  return [...reached];
};

/** Pairs the comparisons at the same places of two terms, which must have the same digest. */
export const pairedComparisons = (one: Term, other: Term): (readonly [Comparison, Comparison])[] => {
  const met = new Map<Term, Set<Term>>();
  const pairs = [[one, other] as const];
  for (const [a, b] of pairs) {
    const partners = met.get(a) ?? new Set();
    if (partners.has(b)) continue;
    met.set(a, partners.add(b));
    for (const [i, child] of a.children.entries()) pairs.push([child, b.children[i]!]);
  }
  return pairs.flatMap(([a, b]) => (a.comparison ? [[a.comparison, b.comparison!] as const] : []));
};
