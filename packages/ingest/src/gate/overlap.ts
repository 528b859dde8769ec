/** Tells an export that overlaps an earlier one from people who buy the same thing twice. */
import { importNote, type ImportNote } from '../import-note.ts';
import { isMoreThanFew } from './few.ts';

/** Counts over the groups of equal rows in several deliveries. */
export interface Overlap {
  /** The rows of each delivery, the earliest first. */
  readonly sizes: readonly number[];
  /** The rows that repeat one of another delivery. Each of those counts once. */
  readonly repeated: number;
  /** The pairs of equal rows across two deliveries, and within one. */
  readonly across: number;
  readonly within: number;
}

const NEARLY_ALL = 0.9;
const TIMES_CHANCE = 3;

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);

/**
 * Selects the counts of an `Overlap`. `rows` has a row's `digest`, and its `delivery`. Most digests occur once, and are
 * dropped before the second grouping.
 */
export const overlapSql = (rows: string): string =>
  `SELECT coalesce(sum(total - most), 0) AS repeated, coalesce(sum(total * total - squares) / 2, 0) AS across,
       coalesce(sum(squares - total) / 2, 0) AS within
     FROM (SELECT sum(n) AS total, max(n) AS most, sum(n * n) AS squares FROM (
       SELECT digest, count(*)::DOUBLE AS n FROM ${rows} SEMI JOIN (SELECT digest FROM ${rows} GROUP BY 1 HAVING count(*) > 1) USING (digest)
       GROUP BY digest, delivery) GROUP BY digest)`;

/**
 * Equal rows within a delivery show how often they arise by themselves. An overlap has far more across deliveries, or
 * repeats nearly all earlier rows.
 */
const isOverlap = ({ sizes, repeated, across, within }: Overlap): boolean => {
  const latest = sizes.at(-1)!;
  const squares = sum(sizes.map((size) => size ** 2));
  const byChance = (within * (sum(sizes) ** 2 - squares)) / squares;
  const isSystematic = repeated >= NEARLY_ALL * (sum(sizes) - latest) || across > TIMES_CHANCE * byChance;
  return isSystematic && isMoreThanFew(repeated, sum(sizes.slice(1)));
};

/** `earlier` names the rows that are repeated. */
export const overlapNotes = (overlap: Overlap, earlier: string): ImportNote[] => {
  const { repeated } = overlap;
  if (repeated === 0) return [];
  if (!isOverlap(overlap))
    return [importNote('few-repeats')`${repeated} rows equal ${earlier}, and count as further ones`];
  const note = importNote('records-repeated');
  return [
    note`${repeated} rows repeat ${earlier}, and would count twice; to count only the new rows, give the mapping cumulative: true; if a column names each record, give the mapping key: COLUMN`,
  ];
};
