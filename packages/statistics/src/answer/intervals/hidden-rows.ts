/**
 * Finds what the suppressed cells do to the shown rows. The post-processing, the SQL over the
 * noised cells, reads them as absent. Each may also hold a few people, with any possible values.
 *
 * A filling is one such possibility. The post-processing runs on several extreme fillings, and each
 * shown value must either cover all that they give, or be withheld.
 */
import type { Cell } from '../estimate/cells.ts';
import { exactly } from '../estimate/statistics.ts';
import type { Interval } from '../../numbers/gaussian.ts';
import type { PrintableBlock, PrintableMeasure } from '../printable.ts';
import { amongMoreRows } from './same-rows.ts';
import { changed, follower, textToRerun, type CellsByBlock, type Evaluation, type Followed } from './simulation.ts';

type Ends = (measure: PrintableMeasure) => keyof Interval;
type Chooser = (cell: Cell, block: PrintableBlock) => boolean;

const LOW: Ends = () => 'low';
const HIGH: Ends = () => 'high';
const ALL: Chooser = () => true;

const filled = (cells: CellsByBlock, size: 'fewest' | 'most', endOf: Ends, isChosen = ALL): CellsByBlock => {
  const taken = new Set<Cell['oneOf']>();
  return changed(cells, (cell, block) => {
    if (cell.sharesWith && isChosen(cell.sharesWith, block)) return cell.ifSuppressed(size, endOf).map(exactly);
    if (cell.values ?? (!isChosen(cell, block) || taken.has(cell.oneOf))) return cell.values;
    // A key's people count once, under whichever label.
    if (cell.oneOf && size === 'most') taken.add(cell.oneOf);
    return cell.ifSuppressed(size, endOf).map(exactly);
  });
};

/** A ratio or a difference is extreme if one measure is at the other end than the rest. */
const cornersOf = (measures: readonly PrintableMeasure[]): Ends[] => {
  const alone = measures.flatMap((one): Ends[] => [
    (measure) => (measure === one ? 'high' : 'low'),
    (measure) => (measure === one ? 'low' : 'high'),
  ]);
  return measures.length > 1 ? [LOW, HIGH, ...alone] : [LOW, HIGH];
};

/** Each part costs four runs, so further values of a key share these. */
const MAX_PARTS = 12;

/**
 * Splits the suppressed cells by block, and by the values of each key. In one region's share or in
 * the difference of two years, cells that are all filled alike would cancel.
 */
const partsOf = (cells: CellsByBlock): Chooser[] => {
  const parts: Chooser[] = [];
  for (const [block, own] of cells) {
    const suppressed = own.filter(({ values }) => !values);
    if (suppressed.length > 0 && cells.size > 1) parts.push((_, other) => other === block);
    for (let key = 0; key < block.keyCount; key++) {
      const byValue = [...Map.groupBy(suppressed, ({ keys }) => keys[key]).values()];
      if (byValue.length < 2) continue;
      for (const groups of Map.groupBy(byValue, (_, i) => i % MAX_PARTS).values()) {
        const members = new Set(groups.flat());
        parts.push((cell) => members.has(cell));
      }
    }
  }
  return parts;
};

/** Each part is filled alone, and then all but that part. */
const partlyFilled = (cells: CellsByBlock): CellsByBlock[] =>
  partsOf(cells)
    .flatMap((isIn): Chooser[] => [isIn, (cell, block) => !isIn(cell, block)])
    .flatMap((isChosen) => [LOW, HIGH].map((endOf) => filled(cells, 'most', endOf, isChosen)));

type Text = string | null;

export interface HiddenRows {
  /** A shown value under each filling in which it was found. */
  readonly textsAt: (row: number, column: number) => Text[];
  /** The same where each suppressed cell has one person. */
  readonly textsBesideOnePerson: (row: number, column: number) => Text[];
  /** Whether the value reads other rows, and its own can't be found among the filled cells. */
  readonly isLost: (row: number, column: number) => boolean;
  /** Whether a filter drops the row under some filling. */
  readonly mayDrop: (row: number) => boolean;
}

const textsIn = (runs: readonly Followed[], row: number, column: number): Text[] =>
  runs.map(({ textAt }) => textAt(row, column)).filter((text) => text !== undefined);

/** Undefined if no suppressed cell can change a shown row. Results up to release 5 ignore them. */
export const hiddenRowsOf = (evaluation: Evaluation): HiddenRows | undefined => {
  const { statement, columns, cells, clauses } = evaluation;
  const all = [...cells.values()].flat();
  const hasHiddenRows = all.length > 1 && all.some(({ values }) => !values);
  const mayChange = clauses.combinesRows || all.some(({ sharesWith }) => sharesWith);
  if (!hasHiddenRows || !mayChange || !statement.allowsForSelection) return undefined;
  const follow = follower(evaluation, textToRerun(evaluation).sql, amongMoreRows);
  const runsOver = (fillings: readonly CellsByBlock[]): Followed[] =>
    fillings.map((filling) => follow({ cells: filling })).filter(({ hasFailed }) => !hasFailed);
  const corners = cornersOf(statement.blocks.flatMap(({ measures }) => measures));
  const fewest = runsOver(corners.map((endOf) => filled(cells, 'fewest', endOf)));
  const whole = [...fewest, ...runsOver(corners.map((endOf) => filled(cells, 'most', endOf)))];
  const runs = [...whole, ...runsOver(partlyFilled(cells))];
  return {
    textsAt: (row, column) => textsIn(runs, row, column),
    textsBesideOnePerson: (row, column) => textsIn(fewest, row, column),
    isLost: (row, column) => {
      const { name, direct } = columns[column]!;
      return !direct && clauses.readsOtherRows(name) && textsIn(whole, row, column).length === 0;
    },
    mayDrop: (row) => runs.some(({ hasRow }) => !hasRow(row)),
  };
};
