/**
 * `heaviest: 8%` declares that a table's heaviest 1 % of people hold at most 8 % of a total. Noise hides them from an
 * analyst, so confidence intervals rely on it (docs/design/intervals.md, "Hidden people"). No slice reads it.
 */
import * as z from 'zod';

export const HEAVIEST = {
  /** The declaration is about no smaller group than this share of the people, and so many of them. */
  smallestGroup: { share: 0.01, people: 10 },
  /** A larger group holds more by this power of its size: 16 times the people hold at most 8 times as much. */
  power: 0.75,
};

/** In percent. By that power, less than 4 would leave all people less than the whole. */
export const Heaviest = z.int().min(4).max(100);

/** The share of a total that the heaviest `group` among so many `people` may hold. It is no limit from 1 on. */
export const heldAtMost = (heaviest: number, group: number, people: number): number =>
  (heaviest / 100) * (group / people / HEAVIEST.smallestGroup.share) ** HEAVIEST.power;
