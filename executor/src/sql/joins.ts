/**
 * Joins within one person (docs/design/plans.md, "Several tables"). The right side is sorted by the join's keys, and
 * each row of the left side searches it. Rows are paired whether they are live or not (rule B4).
 *
 * An index counts the rows of a side, a position the sorted right rows, and a place the output.
 *
 * A row `exists` unless it is unused room, and is `live` if it has also passed all filters. Its
 * `ties` are the values that break a later window's ties. A `Join` gives a left row one partner at
 * most, and a `Product` several. For a left join, a product names a boolean column in `paired`.
 * Each left row then appears once more beside NULLs, with that column false.
 */
import { MAX_SUBJECT_PAIRS, type Aggregate, type Relation } from '@scs/protocol/sql';
import { word, type Person, type Size, type Word } from '../kernel/for-operators.ts';
import { unify } from './expressions.ts';
import { ONE_ROW, rowArray, stored, type Frame, type Row } from './frames.ts';
import { identityOf } from './free-text.ts';
import { isFolded, mostCombinations } from './groups/aggregate.ts';
import { groupedTotals, MAX_FOLDED_COLUMNS } from './groups/grouped-totals.ts';
import type { SearchedGroups } from './groups/searched-groups.ts';
import { flagKey, orderKeys, sortRows, type Sorted } from './sorting.ts';
import { boolean, sameKind, type Value } from './values.ts';
import {
  all,
  any,
  choose,
  flag,
  literal,
  masked,
  minus,
  not,
  spanning,
  whole,
  wordOf,
  ZERO,
  type Whole,
} from './whole.ts';

type Join = Extract<Relation, { op: 'join' }>;
type Product = Extract<Relation, { op: 'product' }>;
export interface Sides {
  readonly left: Frame;
  readonly right: Frame;
}

/** Gives the keys that order right rows whose join keys are equal. */
type RowOrder = (row: Row) => readonly Whole[];

/** A left row's partners are neighbours in `sorted`. These results say nothing unless it `canMatch`. */
interface RightIndex {
  readonly sorted: Sorted;
  /** The position of a left row's first partner, and that behind its last. */
  readonly startOf: (row: Row) => Word;
  readonly endOf: (row: Row) => Word;
  /** 1 if the right row at this position is a partner of the left row. */
  readonly isPartner: (position: Word, row: Row) => Word;
}

const LEFT = 0;
const RIGHT = 1;

/** A NULL matches only with `orNull`, and never in a column of the type `key`, such as a visit's number. */
const matchesNull = ({ left, orNull }: Join['on'][number], { columns }: Row): boolean =>
  Boolean(orNull) && columns.get(left)!.type !== 'key';

/** Returns 1 if a left row's values of `on` can match. */
const canMatch = (on: Join['on'], row: Row): Word =>
  all(...on.map((pair) => (matchesNull(pair, row) ? 1 : row.columns.get(pair.left)!.known)));

/**
 * Sorts the right side by the keys of `on`. Among equal keys, the rows that can be partners come
 * first, by `orderOf`. A search for the first one thus compares the keys alone, which for one key
 * of 64 bits is a single word.
 */
const indexRightSide = (person: Person, on: Join['on'], { left, right }: Sides, orderOf: RowOrder): RightIndex => {
  // Both sides need keys of one type and range, so the other side gives row 0 as a sample.
  const keysOf = (side: typeof LEFT | typeof RIGHT, a: Row, b: Row): Whole[] =>
    on.flatMap((pair) => {
      const given = [a.columns.get(pair.left)!, b.columns.get(pair.right)!];
      // Two free texts compare as they are. Unifying their pointers would observe the order.
      const values = given.every(({ open }) => open) ? given : unify(given);
      const numbers = values.map((value) => masked(identityOf(value), value.known));
      const number = whole(numbers[side]!.words, spanning(...numbers));
      return matchesNull(pair, a) ? [flag(values[side]!.known), number] : [number];
    });
  const neverNull = on.filter((pair) => !matchesNull(pair, left.at(0)));
  const sorted = sortRows(person, right.rows, (index) => {
    const row = right.at(index);
    const canBePartner = all(row.exists, ...neverNull.map((pair) => row.columns.get(pair.right)!.known));
    return [...keysOf(RIGHT, left.at(0), row), flag(not(canBePartner)), ...orderOf(row)];
  });
  const soughtBy = (row: Row): Whole[] => keysOf(LEFT, row, right.at(0));
  return {
    sorted,
    startOf: (row) => sorted.search(soughtBy(row), 'start'),
    endOf: (row) => sorted.search([...soughtBy(row), flag(0)], 'end'),
    isPartner: (position, row) => sorted.hasKeys(position, [...soughtBy(row), flag(0)]),
  };
};

/** A value of the right side. It is NULL unless `isShown`. */
const rightValue = (value: Value, exists: Word, isShown: Word): Value =>
  sameKind(value, choose(exists, value, literal(value.low)), all(isShown, value.known));

/** The row at an index, which does not exist if the index is -1. */
const rowOrNone = (frame: Frame, index: Word): Row => {
  const row = frame.at(index);
  const exists = word.isLess(-1, index);
  return { ...row, exists, live: all(exists, row.live) };
};

/** The columns that a partner takes from all right rows with the same sort keys. */
interface Copied {
  /** Those rows must agree in these columns. */
  readonly common: readonly string[];
  readonly aggregates?: readonly Aggregate[];
}

/** Random keys miss the cache to add to a total, to flag it as known, and to look it up. */
const MISSES_PER_AGGREGATE = 3;

/** Merges the rows with equal sort keys, at the first sorted position that has those keys. */
const byRank = (person: Person, frame: Frame, sorted: Sorted, { common, aggregates = [] }: Copied): Frame => {
  const rankOf = sorted.ranks();
  const placeOf = (row: Word): Whole => {
    const rank = rankOf(row);
    let place = wordOf(rank);
    for (let miss = 0; miss < MISSES_PER_AGGREGATE * aggregates.length; miss++) place = word.uncached(place);
    return whole([place], rank);
  };
  const rowAt = groupedTotals(person, frame, { count: frame.rows, of: placeOf }, common, aggregates);
  const copy = rowArray(person, frame.rows, rowAt(0));
  person.loop(frame.rows, (position) => copy.set(position, rowAt(position)));
  return copy;
};

/**
 * Gives each left row the first right row with its keys, so a second match can't add a row.
 *
 * The kernel sorts a person's records first if the code could observe their order. This function
 * never causes that sort for the left side. With `copied` it avoids it for the right side too.
 * Partners then have only those columns. The keys and `orderOf` must cover the common ones.
 */
const firstPartners = (
  person: Person,
  on: Join['on'],
  sides: Sides,
  orderOf: RowOrder,
  copied?: Copied,
): ((index: Word) => Row) => {
  const { left, right } = sides;
  if (on.length === 0 && right.rows === ONE_ROW) return () => right.at(0);
  const { sorted, startOf, isPartner } = indexRightSide(person, on, sides, orderOf);
  const partners = copied ? byRank(person, right, sorted, copied) : right;
  const partnerAt = person.computed(left.rows, (index) => {
    const row = left.at(index);
    const position = startOf(row);
    const isFound = all(canMatch(on, row), isPartner(position, row));
    return word.select(isFound, copied ? position : sorted.rowAt(position), -1);
  });
  return (index) => rowOrNone(partners, partnerAt(index));
};

/** Gives each left row a partner without columns, if a live right row has its keys. */
const anyPartners = (person: Person, on: Join['on'], { left, right }: Sides): ((index: Word) => Row) => {
  const liveRows: Frame = { ...right, at: (index) => ({ ...right.at(index), exists: right.at(index).live }) };
  const { startOf, isPartner } = indexRightSide(person, on, { left, right: liveRows }, () => []);
  const isFound = person.computed(left.rows, (index) => {
    const row = left.at(index);
    return all(canMatch(on, row), isPartner(startOf(row), row));
  });
  return (index) => ({ columns: new Map(), ties: [], exists: isFound(index), live: isFound(index) });
};

const besidePartners = (left: Frame, partnerOf: (index: Word) => Row, matched: string): Frame => ({
  ...left,
  at: (index) => {
    const row = left.at(index);
    const { columns, exists, live } = partnerOf(index);
    const joined = Array.from(columns, ([name, value]) => [name, rightValue(value, exists, live)] as const);
    return { ...row, columns: new Map([...row.columns, ...joined, [matched, boolean(live)]]) };
  },
});

/** Compiles a join in which each left row has one partner at most. */
export const compileJoin = (person: Person, { on, matched }: Join, sides: Sides): Frame => {
  const partnerOf = firstPartners(person, on, sides, ({ live }) => [flagKey(not(live))]);
  return besidePartners(sides.left, partnerOf, matched);
};

/**
 * Compiles a grouping and the join with it, in one sort. `sides.right` has the ungrouped rows.
 * Returns undefined, and emits no code, if they should be grouped first.
 */
export const compileGroupJoin = (
  person: Person,
  { matched }: Join,
  { grouping, on, aggregates }: SearchedGroups,
  sides: Sides,
): Frame | undefined => {
  const { left, right } = sides;
  // A search among few groups takes fewer probes than one among all rows.
  if (mostCombinations(right, grouping.keys) < MAX_SUBJECT_PAIRS) return undefined;
  if (aggregates.length === 0) return besidePartners(left, anyPartners(person, on, sides), matched);
  // Decimals saturate, so a conversion could merge two groups.
  const converts = on.some(
    (pair) => left.at(0).columns.get(pair.left)!.type !== right.at(0).columns.get(pair.right)!.type,
  );
  if (converts || !isFolded(right, { keys: grouping.keys, aggregates })) return undefined;
  const partnerOf = firstPartners(person, on, sides, () => [], { common: [], aggregates });
  return besidePartners(left, partnerOf, matched);
};

/**
 * The order in which a limit keeps rows: the live ones first, and then the greatest, with dates
 * compared first. Rows that tie agree in all that is read, so each run keeps the same (rule X3).
 */
const keptFirst = ({ live, columns, ties }: Row, isRead: (name: string) => boolean): readonly Whole[] => {
  const keysOf = (value: Value): readonly Whole[] =>
    value.isAttribute || value.open
      ? orderKeys(value, { descending: true, nullsFirst: false })
      : [minus(ZERO, value), flagKey(not(value.known))];
  const dates: Whole[] = [];
  const others: Whole[] = [];
  for (const [name, value] of columns) {
    if (!isRead(name)) continue;
    const keys = keysOf(value);
    if (value.type !== 'date') {
      others.push(...keys);
    } else if (value.isAttribute) {
      dates.push(...keys);
    } else {
      // A computed date's number is compared with the dates, and its NULL flag with the others.
      dates.push(keys[0]!);
      others.push(...keys.slice(1));
    }
  }
  return [flagKey(not(live)), ...dates, ...others, ...ties.flatMap(keysOf)];
};

/** Combines two rows. With a `paired` column, a row whose `isPair` is 0 has NULLs on the right. */
const pairOf = (left: Row, right: Row, paired: string | undefined, isPair: Word, exists: Word): Row => {
  const beside = (value: Value): Value => {
    if (paired === undefined) return value;
    if (!value.isAttribute) return rightValue(value, isPair, isPair);
    return { ...value, ...masked(value, isPair), known: all(value.known, isPair) };
  };
  const columns = new Map([
    ...left.columns,
    ...Array.from(right.columns, ([name, value]) => [name, beside(value)] as const),
  ]);
  const ties = [...left.ties, ...right.ties.map(beside)];
  if (paired !== undefined) {
    columns.set(paired, boolean(isPair));
    ties.push(boolean(isPair));
  }
  return { columns, ties, exists, live: all(exists, left.live, any(right.live, not(isPair))) };
};

/** A left row has one place for its pair, and with `paired` a second one for itself alone. */
const productWithOne = (left: Frame, partnerOf: (index: Word) => Row, paired: string | undefined): Frame => ({
  rows: paired === undefined ? left.rows : left.rows.times(2),
  isFoldable: paired === undefined && left.isFoldable,
  at: (place) => {
    const index = paired === undefined ? place : word.shiftRight(place, 1);
    const isPair = paired === undefined ? 1 : word.and(place, 1);
    const row = left.at(index);
    const partner = partnerOf(index);
    return pairOf(row, partner, paired, isPair, all(row.exists, any(partner.exists, not(isPair))));
  },
});

/** The most pairs for each left row. A person with very many rows on the left gets fewer. */
const pairsPerRow = (person: Person, left: Frame, limit: number): Word => {
  const count = person.variable(0);
  person.loop(left.rows, (index) => count.set(word.add(count.get(), left.at(index).exists)));
  return word.least(limit, word.divide(MAX_SUBJECT_PAIRS, count.get()));
};

type NumberArray = ReturnType<Person['array']>;

/** The room for a product's output. */
interface OutputSize {
  readonly rows: Size;
  readonly maxPairsPerRow: Word;
  /** 1 if a left row has a place for itself alone before its pairs, and else 0. */
  readonly unpairedPlaces: number;
}

const outputSizeOf = (person: Person, { limit, paired }: Product, { left, right }: Sides): OutputSize => {
  const maxPairsPerRow = limit === undefined ? right.rows.word : pairsPerRow(person, left, limit);
  const pairs = limit === undefined ? right.rows : left.rows.times(right.rows.atMost(limit)).atMost(MAX_SUBJECT_PAIRS);
  const unpairedPlaces = Number(paired !== undefined);
  return { rows: pairs.plus(left.rows.times(unpairedPlaces)), maxPairsPerRow, unpairedPlaces };
};

/** Each left row's run of output places. */
interface Runs {
  /** The left row at each place. Until `fillRuns`, only a run's first place has it. */
  readonly leftRows: NumberArray;
  /** For each left row, its first place and the position of its first partner. */
  readonly firstPlaces: NumberArray;
  readonly firstPositions: NumberArray;
  readonly usedPlaces: () => Word;
}

/**
 * Gives each left row a run of output places, and marks the first of them. The mark of a row
 * without any places is overwritten by the next.
 */
const reserveRuns = (person: Person, on: Join['on'], left: Frame, rightIndex: RightIndex, size: OutputSize): Runs => {
  const { startOf, endOf } = rightIndex;
  const { rows, maxPairsPerRow, unpairedPlaces } = size;
  const leftRows = person.array(rows.plus(1), 4);
  const firstPlaces = person.array(left.rows, 4);
  const firstPositions = person.array(left.rows, 4);
  const filled = person.variable(0);
  person.loop(left.rows, (index) => {
    const row = left.at(index);
    const start = startOf(row);
    const matches = word.select(canMatch(on, row), word.subtract(endOf(row), start), 0);
    const places = word.select(row.exists, word.add(word.least(matches, maxPairsPerRow), unpairedPlaces), 0);
    const place = filled.get();
    leftRows.set(place, index);
    firstPlaces.set(index, place);
    firstPositions.set(index, start);
    filled.set(word.least(word.add(place, places), rows.word));
  });
  return { leftRows, firstPlaces, firstPositions, usedPlaces: filled.get };
};

/** Carries each mark forward through its run. Returns each place's right row, or -1 for none. */
const fillRuns = (person: Person, runs: Runs, sorted: Sorted, { rows, unpairedPlaces }: OutputSize): NumberArray => {
  const { leftRows, firstPlaces, firstPositions } = runs;
  const rightRows = person.array(rows, 4);
  const current = person.variable(0);
  person.loop(rows, (place) => {
    const index = word.greatest(current.get(), leftRows.get(place));
    const match = word.subtract(word.subtract(place, firstPlaces.at(index)), unpairedPlaces);
    current.set(index);
    leftRows.set(place, index);
    const partner = sorted.rowAt(word.add(firstPositions.at(index), match));
    rightRows.set(place, word.select(word.isLess(match, 0), -1, partner));
  });
  return rightRows;
};

const productWithMany = (person: Person, product: Product, sides: Sides, orderOf: RowOrder): Frame => {
  const { on, paired } = product;
  const left = stored(person, sides.left);
  const right = stored(person, sides.right);
  const rightIndex = indexRightSide(person, on, { left, right }, orderOf);
  const size = outputSizeOf(person, product, { left, right });
  const runs = reserveRuns(person, on, left, rightIndex, size);
  const rightRows = fillRuns(person, runs, rightIndex.sorted, size);
  const count = runs.usedPlaces();
  return {
    rows: size.rows,
    at: (place) => {
      const isPair = paired === undefined ? 1 : word.isLess(-1, rightRows.at(place));
      const leftRow = left.at(runs.leftRows.at(place));
      const rightRow = right.at(rightRows.at(place));
      return pairOf(leftRow, rightRow, paired, isPair, word.isLess(place, count));
    },
  };
};

/** The order in which the product's limit keeps right rows such as this sample. */
const partnerOrder = ({ on, limit }: Product, { columns, ties }: Row, needed: ReadonlySet<string>): RowOrder => {
  if (limit === undefined) return () => [];
  const isCompared = (name: string): boolean => {
    const value = columns.get(name)!;
    // A key or a date that breaks a later window's ties counts as read.
    const isRead = needed.has(name) || (ties.includes(value) && ['key', 'date'].includes(value.type));
    return isRead && !on.some((pair) => pair.right === name);
  };
  return (row) => keptFirst(row, isCompared);
};

/** The needed columns of a right row, or undefined if `firstPartners` should not copy them. */
const columnsToCopy = ({ columns, ties }: Row, needed: ReadonlySet<string>): Copied | undefined => {
  const read = [...columns.keys()].filter((name) => needed.has(name));
  // A free text or a key points to its record, so copying one would observe the order too.
  const isPlain = ties.length === 0 && !read.some((name) => columns.get(name)!.open);
  return isPlain && read.length <= MAX_FOLDED_COLUMNS ? { common: read } : undefined;
};

/**
 * Compiles a join in which a left row can have several partners, `limit` at most. `needed` has the
 * columns that are read after the product.
 */
export const compileProduct = (person: Person, product: Product, sides: Sides, needed: ReadonlySet<string>): Frame => {
  const rightSample = sides.right.at(0);
  const orderOf = partnerOrder(product, rightSample, needed);
  if (product.limit !== 1) return productWithMany(person, product, sides, orderOf);
  const copied = sides.right.isFoldable ? columnsToCopy(rightSample, needed) : undefined;
  return productWithOne(sides.left, firstPartners(person, product.on, sides, orderOf, copied), product.paired);
};
