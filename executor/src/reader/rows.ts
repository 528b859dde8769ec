/** Joins lines that are side by side into rows, even if the paper is skewed or bent. */
import type { TextLine } from './lines.ts';
import { sumOf } from './picture.ts';

export interface TextRow {
  /** The text of its lines, separated by two spaces. */
  readonly text: string;
  readonly confidence: number;
  readonly y: number;
  readonly height: number;
}

/** At a distance of this many line heights, a line's weight in `slopeAt` drops to a quarter. */
const SLOPE_REACH = 4;
/** Lines of one row lie less than so many line heights above one another. */
const MAX_ROW_DISTANCE = 0.55;
/** They also overlap by less than this share of the narrower one's width. */
const MAX_OVERLAP = 0.6;

/** Rotates the page by the mean angle of its lines, in which wide lines count more. */
const rotateUpright = (lines: readonly TextLine[]): readonly TextLine[] => {
  const pageAngle = Math.atan2(
    sumOf(lines, (l) => Math.sin(l.angle) * l.width),
    sumOf(lines, (l) => Math.cos(l.angle) * l.width),
  );
  const cos = Math.cos(pageAngle);
  const sin = Math.sin(pageAngle);
  return lines.map((l) => ({
    ...l,
    x: l.x * cos + l.y * sin,
    y: l.y * cos - l.x * sin,
    angle: l.angle - pageAngle,
  }));
};

/** The paper's slope at a line: the mean of all slopes, weighted toward long and near lines. */
const slopeAt = (line: TextLine, lines: readonly TextLine[]): number => {
  const weight = (other: TextLine): number => {
    const length = other.width / other.height;
    const distance = (other.y - line.y) / (SLOPE_REACH * line.height);
    return length ** 2 / (1 + distance ** 2) ** 2;
  };
  return sumOf(lines, (other) => Math.tan(other.angle) * weight(other)) / sumOf(lines, weight);
};

/** Rotates the page upright, and projects each line's `y` along its slope to the page's middle. */
const deskewLines = (lines: readonly TextLine[]): readonly TextLine[] => {
  const upright = rotateUpright(lines);
  const middle = sumOf(upright, ({ x }) => x) / upright.length;
  return upright.map((line) => ({ ...line, y: line.y - slopeAt(line, upright) * (line.x - middle) }));
};

/** Returns the vertical distance in line heights. */
const verticalDistance = (a: TextLine, b: TextLine): number => (2 * Math.abs(a.y - b.y)) / (a.height + b.height);

const areSideBySide = (a: TextLine, b: TextLine): boolean => {
  const overlap = (a.width + b.width) / 2 - Math.abs(a.x - b.x);
  return verticalDistance(a, b) < MAX_ROW_DISTANCE && overlap < MAX_OVERLAP * Math.min(a.width, b.width);
};

/** Joins the most closely aligned lines first. Lines above one another never share a row. */
const groupIntoRows = (lines: readonly TextLine[]): TextLine[][] => {
  const rowOf = new Map(lines.map((line) => [line, [line]]));
  const pairs = lines.flatMap((a, i) =>
    lines.filter((b, j) => j > i && areSideBySide(a, b)).map((b) => [a, b] as const),
  );
  for (const [a, b] of pairs.toSorted((p, q) => verticalDistance(...p) - verticalDistance(...q))) {
    const one = rowOf.get(a)!;
    const other = rowOf.get(b)!;
    if (one === other || !one.every((mine) => other.every((theirs) => areSideBySide(mine, theirs)))) continue;
    one.push(...other);
    for (const line of other) rowOf.set(line, one);
  }
  return [...new Set(rowOf.values())];
};

const mergeLines = (lines: readonly TextLine[]): TextRow => {
  const leftToRight = lines.toSorted((a, b) => a.x - b.x);
  return {
    text: leftToRight.map(({ text }) => text).join('  '),
    confidence: sumOf(lines, (line) => line.confidence * line.width) / sumOf(lines, (line) => line.width),
    y: sumOf(lines, ({ y }) => y) / lines.length,
    height: sumOf(lines, ({ height }) => height) / lines.length,
  };
};

/** Returns the rows from top to bottom. */
export const rowsOf = (page: readonly TextLine[]): readonly TextRow[] =>
  groupIntoRows(deskewLines(page))
    .map(mergeLines)
    .toSorted((a, b) => a.y - b.y);

export interface ReadField<T> {
  readonly value: T;
  /** In percent. */
  readonly confidence: number;
}
/** Pairs a value with its confidence. `share` is from 0 to 1, and gives at most 99 percent. */
export const field = <T>(value: T, share: number): ReadField<T> => ({
  value,
  confidence: Math.round(100 * Math.min(0.99, Math.max(0, share))),
});
export const best = <T extends { readonly score: number }>(candidates: readonly T[]): T | undefined =>
  candidates.toSorted((a, b) => b.score - a.score)[0];
