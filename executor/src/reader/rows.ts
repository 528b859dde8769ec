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

/**
 * Rotates the page upright. Each line's height is then projected to the page's middle, along the
 * slope of the long lines near it.
 */
const deskewLines = (lines: readonly TextLine[]): readonly TextLine[] => {
  const pageAngle = Math.atan2(
    sumOf(lines, (l) => Math.sin(l.angle) * l.width),
    sumOf(lines, (l) => Math.cos(l.angle) * l.width),
  );
  const cos = Math.cos(pageAngle);
  const sin = Math.sin(pageAngle);
  const upright = lines.map((l) => ({
    ...l,
    x: l.x * cos + l.y * sin,
    y: l.y * cos - l.x * sin,
    angle: l.angle - pageAngle,
  }));
  const middle = sumOf(upright, ({ x }) => x) / upright.length;
  return upright.map((line) => {
    const weight = (other: TextLine): number =>
      (other.width / other.height) ** 2 / (1 + ((other.y - line.y) / (4 * line.height)) ** 2) ** 2;
    const slope = sumOf(upright, (other) => Math.tan(other.angle) * weight(other)) / sumOf(upright, weight);
    return { ...line, y: line.y - slope * (line.x - middle) };
  });
};

/** Returns the vertical distance in line heights. */
const verticalDistance = (a: TextLine, b: TextLine): number => (2 * Math.abs(a.y - b.y)) / (a.height + b.height);
const areSideBySide = (a: TextLine, b: TextLine): boolean =>
  verticalDistance(a, b) < 0.55 && (a.width + b.width) / 2 - Math.abs(a.x - b.x) < 0.6 * Math.min(a.width, b.width);

/**
 * Returns the rows from top to bottom. The most closely aligned lines are joined first, and lines
 * that are above one another never share a row.
 */
export const rowsOf = (page: readonly TextLine[]): readonly TextRow[] => {
  const lines = deskewLines(page);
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
  return [...new Set(rowOf.values())]
    .map((parts) => ({
      text: parts
        .toSorted((a, b) => a.x - b.x)
        .map(({ text }) => text)
        .join('  '),
      confidence: sumOf(parts, (part) => part.confidence * part.width) / sumOf(parts, (part) => part.width),
      y: sumOf(parts, ({ y }) => y) / parts.length,
      height: sumOf(parts, ({ height }) => height) / parts.length,
    }))
    .toSorted((a, b) => a.y - b.y);
};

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
