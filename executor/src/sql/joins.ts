/**
 * Joins within one person (ADR 0110). The right side is sorted by the join's keys, and each row of
 * the left side searches it. Rows are paired whether they are live or not (rule B4).
 */
import { MAX_SUBJECT_PAIRS, type Relation } from '@scs/protocol/sql';
import { word, type Person, type Word } from '../kernel/for-operators.ts';
import { unify } from './expressions.ts';
import { ONE_ROW, rowArray, stored, type Frame, type Row } from './frames.ts';
import { identityOf } from './free-text.ts';
import { groupedTotals, MAX_FOLDED_COLUMNS } from './groups/grouped-totals.ts';
import { flagKey, orderKeys, sortRows, type Sorted } from './sorting.ts';
import { boolean, sameKind, type Value } from './values.ts';
import { all, any, choose, flag, literal, masked, minus, not, spanning, whole, ZERO, type Whole } from './whole.ts';

type Join = Extract<Relation, { op: 'join' }>;
type Product = Extract<Relation, { op: 'product' }>;
export interface Sides {
  readonly left: Frame;
  readonly right: Frame;
}

/** Sorts the right side by the keys of `on`, and rows with equal keys by `orderOf`. */
const indexRightSide = (
  person: Person,
  on: Join['on'],
  { left, right }: Sides,
  orderOf: (row: Row) => readonly Whole[],
) => {
  const keysOf = (side: 0 | 1, a: Row, b: Row): Whole[] =>
    on.flatMap((pair) => {
      const values = unify([a.columns.get(pair.left)!, b.columns.get(pair.right)!]);
      const numbers = values.map((value) => masked(identityOf(value), value.known));
      return [flag(values[side]!.known), whole(numbers[side]!.words, spanning(...numbers))];
    });
  const sorted = sortRows(person, right.rows, (index) => {
    const row = right.at(index);
    return [flag(not(row.exists)), ...keysOf(1, left.at(0), row), ...orderOf(row)];
  });
  return { sorted, soughtBy: (row: Row): Whole[] => [flag(0), ...keysOf(0, row, right.at(0))] };
};

/**
 * 1 if the row's values of the join's keys can match. A NULL matches nothing, unless the join says
 * so. A key that is NULL never does.
 */
const canMatch = (on: Join['on'], { columns }: Row): Word =>
  all(
    ...on.map(({ left, orNull }) => {
      const { type, known } = columns.get(left)!;
      return orNull && type !== 'key' ? 1 : known;
    }),
  );

/** A value of the right side. It is NULL unless `isShown`. */
const rightValue = (value: Value, exists: Word, isShown: Word): Value =>
  sameKind(value, choose(exists, value, literal(value.low)), all(isShown, value.known));

/** The row at an index, which does not exist if the index is -1. */
const rowOrNone = (frame: Frame, index: Word): Row => {
  const row = frame.at(index);
  const exists = word.isLess(-1, index);
  return { ...row, exists, live: all(exists, row.live) };
};

/** Each row at the first position that has its keys. Tied rows must agree in these columns. */
const byRank = (person: Person, frame: Frame, sorted: Sorted, names: readonly string[]): Frame => {
  const rowAt = groupedTotals(person, frame, { count: frame.rows, of: sorted.ranks() }, names);
  const copy = rowArray(person, frame.rows, rowAt(0));
  person.loop(frame.rows, (position) => copy.set(position, rowAt(position)));
  return copy;
};

/**
 * Gives each left row the first right row with its keys, so a second match can't add a row. It
 * observes no order of the left side. With `copied`, it brings only those columns, which the keys
 * and `orderOf` must cover, and observes no order of the right side either.
 */
const firstPartners = (
  person: Person,
  on: Join['on'],
  sides: Sides,
  orderOf: (row: Row) => readonly Whole[],
  copied?: readonly string[],
): ((index: Word) => Row) => {
  const { left, right } = sides;
  if (on.length === 0 && right.rows === ONE_ROW) return () => right.at(0);
  const { sorted, soughtBy } = indexRightSide(person, on, sides, orderOf);
  const partners = copied ? byRank(person, right, sorted, copied) : right;
  const partnerAt = person.computed(left.rows, (index) => {
    const row = left.at(index);
    const position = sorted.search(soughtBy(row), 'start');
    const isFound = all(canMatch(on, row), sorted.hasKeys(position, soughtBy(row)));
    return word.select(isFound, copied ? position : sorted.rowAt(position), -1);
  });
  return (index) => rowOrNone(partners, partnerAt(index));
};

/** Compiles a join in which each left row has one partner at most. */
export const compileJoin = (person: Person, { on, matched }: Join, sides: Sides): Frame => {
  const partnerOf = firstPartners(person, on, sides, ({ live }) => [flagKey(not(live))]);
  return {
    rows: sides.left.rows,
    isFoldable: sides.left.isFoldable,
    at: (index) => {
      const row = sides.left.at(index);
      const { columns, exists, live } = partnerOf(index);
      const joined = Array.from(columns, ([name, value]) => [name, rightValue(value, exists, live)] as const);
      return { ...row, columns: new Map([...row.columns, ...joined, [matched, boolean(live)]]) };
    },
  };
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
  for (const [, value] of [...columns].filter(([name]) => isRead(name))) {
    const keys = keysOf(value);
    // A computed date is compared by its number first, and only in its turn by being NULL.
    const early = value.type !== 'date' ? 0 : value.isAttribute ? keys.length : 1;
    dates.push(...keys.slice(0, early));
    others.push(...keys.slice(early));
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

/**
 * Compiles a join in which a left row can have several partners, `limit` at most. `needed` has the
 * columns that are read after the product.
 */
export const compileProduct = (
  person: Person,
  { on, limit, paired }: Product,
  sides: Sides,
  needed: ReadonlySet<string>,
): Frame => {
  const { columns, ties } = sides.right.at(0);
  const isCompared = (name: string): boolean => {
    const value = columns.get(name)!;
    // A key or a date that breaks a later window's ties counts as read.
    const isRead = needed.has(name) || (ties.includes(value) && ['key', 'date'].includes(value.type));
    return isRead && !on.some((pair) => pair.right === name);
  };
  const orderOf = (row: Row): readonly Whole[] => (limit === undefined ? [] : keptFirst(row, isCompared));
  if (limit === 1) {
    const read = [...columns.keys()].filter((name) => needed.has(name));
    // A free text or a key points to its record, so copying one would observe the order too.
    const isPlain = ties.length === 0 && !read.some((name) => columns.get(name)!.open);
    const isCopied = sides.right.isFoldable && isPlain && read.length <= MAX_FOLDED_COLUMNS;
    return productWithOne(sides.left, firstPartners(person, on, sides, orderOf, isCopied ? read : undefined), paired);
  }

  // Sort the right side, and size the output.
  const left = stored(person, sides.left);
  const right = stored(person, sides.right);
  const { sorted, soughtBy } = indexRightSide(person, on, { left, right }, orderOf);
  const maxPairsPerRow = limit === undefined ? right.rows.word : pairsPerRow(person, left, limit);
  const pairs = limit === undefined ? right.rows : left.rows.times(right.rows.atMost(limit)).atMost(MAX_SUBJECT_PAIRS);
  const unpairedPlaces = Number(paired !== undefined);
  const rows = pairs.plus(left.rows.times(unpairedPlaces));

  // Give each left row a run of output places, and mark the first of them. The mark of a row
  // without any places is overwritten by the next.
  const leftRows = person.array(rows.plus(1), 4);
  const firstPlaces = person.array(left.rows, 4);
  const firstPositions = person.array(left.rows, 4);
  const filled = person.variable(0);
  person.loop(left.rows, (index) => {
    const row = left.at(index);
    const start = sorted.search(soughtBy(row), 'start');
    const matches = word.select(canMatch(on, row), word.subtract(sorted.search(soughtBy(row), 'end'), start), 0);
    const places = word.select(row.exists, word.add(word.least(matches, maxPairsPerRow), unpairedPlaces), 0);
    const place = filled.get();
    leftRows.set(place, index);
    firstPlaces.set(index, place);
    firstPositions.set(index, start);
    filled.set(word.least(word.add(place, places), rows.word));
  });

  // Carry each mark forward through its run, and find each place's right row (-1 for none).
  const rightRows = person.array(rows, 4);
  const current = person.variable(0);
  person.loop(rows, (place) => {
    const index = word.greatest(current.get(), leftRows.get(place));
    const match = word.subtract(word.subtract(place, firstPlaces.at(index)), unpairedPlaces);
    current.set(index);
    leftRows.set(place, index);
    rightRows.set(
      place,
      word.select(word.isLess(match, 0), -1, sorted.rowAt(word.add(firstPositions.at(index), match))),
    );
  });
  const count = filled.get();
  return {
    rows,
    at: (place) => {
      const isPair = paired === undefined ? 1 : word.isLess(-1, rightRows.at(place));
      return pairOf(
        left.at(leftRows.at(place)),
        right.at(rightRows.at(place)),
        paired,
        isPair,
        word.isLess(place, count),
      );
    },
  };
};
