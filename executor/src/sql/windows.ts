/**
 * Compiles SQL's window functions for one person (rules B4, X3;
 * docs/design/plans.md, "Windows, functions and lookups"). Rows that a filter has rejected are not `live`. They are
 * sorted too, in partitions of their own. Only indistinguishable rows tie in the sort, so no result depends on the
 * order of the files.
 *
 * Each function takes the same steps for a window frame of any width. The type `Frame` is no window
 * frame: it holds all of the person's rows of a relation.
 */
import type { Relation, WindowFunction } from '@scs/protocol/sql';
import { word, type Person, type Size, type Word } from '../kernel/for-operators.ts';
import { accumulator, counting } from './groups/aggregate.ts';
import { compileExpression, extreme } from './expressions.ts';
import { argumentIn, stored, valueArray, type Frame, type Row } from './frames.ts';
import { flagKey, groupKeys, orderKeys, sortRows } from './sorting.ts';
import { sameKind, saturated, type Value } from './values.ts';
import { all, choose, isLess, literal, minus, not, totalRange, whole, wordOf, ZERO, type Whole } from './whole.ts';

type Window = Extract<Relation, { op: 'window' }>;
/** The bounds of a window's frame, as offsets from the current row. Null means unbounded. */
type FrameBounds = WindowFunction['frame'];
/** Gives something of the row at a position of the sorted order. */
type At<T> = (position: Word) => T;

/** The positions from `start` up to, but without, `end`. */
interface Span {
  readonly start: Word;
  readonly end: Word;
}

interface SortedRows {
  readonly person: Person;
  readonly rows: Size;
  readonly rowAt: At<Row>;
  readonly partitionAt: At<Span>;
  /** The rows that tie in the window's order. */
  readonly peersAt: At<Span>;
}

const before = (position: Word): Word => word.subtract(position, 1);
const after = (position: Word): Word => word.add(position, 1);
const fromEnd = (rows: Size, turn: Word): Word => word.subtract(before(rows.word), turn);

/** The run of rows around each position. */
const runsOf = (person: Person, rows: Size, startsRun: At<Word>): At<Span> => {
  const starts = person.array(rows, 4);
  const ends = person.array(rows, 4);
  const start = person.variable(0);
  const end = person.variable(rows.word);
  person.loop(rows, (position) => {
    start.set(word.select(startsRun(position), position, start.get()));
    starts.set(position, start.get());
  });
  person.loop(rows, (turn) => {
    const position = fromEnd(rows, turn);
    ends.set(position, end.get());
    end.set(word.select(word.isEqual(starts.at(position), position), position, end.get()));
  });
  return (position) => ({ start: starts.at(position), end: ends.at(position) });
};

const frameAt = (sorted: SortedRows, { start, end, peers }: FrameBounds, position: Word): Span => {
  const partition = sorted.partitionAt(position);
  const current = peers ? sorted.peersAt(position) : { start: position, end: after(position) };
  const within = (place: Word): Word => word.greatest(partition.start, word.least(partition.end, place));
  return {
    start: start === null ? partition.start : within(word.add(current.start, start)),
    end: end === null ? partition.end : within(word.add(current.end, end)),
  };
};

/** Returns a function that sums a span, as the difference of two running totals. */
const sumsOf = ({ person, rows }: SortedRows, valueAt: At<Value>): ((span: Span) => Whole) => {
  const running = accumulator(person, 'sum', valueAt(0));
  const totals = valueArray(person, rows.plus(1), { ...running.result(), known: 1 });
  person.loop(rows, (position) => {
    running.add(valueAt(position), 1);
    totals.set(after(position), running.result());
  });
  return ({ start, end }) => whole(minus(totals.at(end), totals.at(start)).words, totals.at(0));
};

/** The start of a position's block. An unbounded frame has the whole partition as its block. */
const blockStartAt = ({ partitionAt, peersAt }: SortedRows, frame: FrameBounds, position: Word): Word => {
  const { start } = partitionAt(position);
  if (frame.start === null || frame.end === null) return start;
  if (frame.peers) return peersAt(position).start;
  const width = frame.end - frame.start + 1;
  const block = word.divide(word.subtract(position, start), width);
  return word.add(start, word.multiply(block, width));
};

/**
 * Returns a function that gives a frame's minimum or maximum. The rows are cut into blocks as wide
 * as a frame, and running extremes are computed from both ends of each block. A frame is then the
 * tail of one block and the head of the next. For example, with blocks 0-2 and 3-5, the frame 1-3
 * combines `tailFrom(1)` and `headTo(3)`.
 */
const extremesOf = (
  sorted: SortedRows,
  fn: 'min' | 'max',
  frame: FrameBounds,
  valueAt: At<Value>,
): ((span: Span) => Value) => {
  const { person, rows } = sorted;
  const runningFrom = (side: 'head' | 'tail'): At<Value> => {
    const running = accumulator(person, fn, valueAt(0));
    const results = valueArray(person, rows, running.result());
    person.loop(rows, (turn) => {
      const position = side === 'head' ? turn : fromEnd(rows, turn);
      const border = side === 'head' ? position : after(position);
      const value = valueAt(position);
      const entersBlock = word.isEqual(blockStartAt(sorted, frame, border), border);
      running.add(value, not(entersBlock));
      results.set(position, running.result());
    });
    return results.at;
  };
  const headTo = runningFrom('head');
  const tailFrom = runningFrom('tail');
  return ({ start, end }: Span): Value => {
    const lastBlock = blockStartAt(sorted, frame, before(end));
    const nullIf = (isLeftOut: Word, value: Value): Value => ({
      ...value,
      known: all(value.known, word.isLess(start, end), not(isLeftOut)),
    });
    const head = nullIf(word.isLess(lastBlock, start), headTo(before(end)));
    const tail = nullIf(word.isEqual(lastBlock, start), tailFrom(start));
    return extreme(fn, [head, tail]);
  };
};

const asCount = (number: Word): Value => saturated('integer', whole([number], totalRange(literal(1n))), 1);
const rowNumberAt = ({ partitionAt }: SortedRows, position: Word): Value =>
  asCount(word.subtract(after(position), partitionAt(position).start));

const compileFunction = (sorted: SortedRows, call: WindowFunction): At<Value> => {
  const { fn, frame } = call;
  const { rowAt, partitionAt, peersAt } = sorted;
  const valueAt: At<Value> = (position) => argumentIn({ ...rowAt(position), live: 1 }, call);
  const overFrame =
    (resultOf: (span: Span) => Value): At<Value> =>
    (position) =>
      resultOf(frameAt(sorted, frame, position));
  const counted = () => sumsOf(sorted, (position) => counting(valueAt(position).known));
  switch (fn) {
    case 'rowNumber':
      // A product may rely on one row for each number, so the rows that are not live get none.
      return (position) => ({ ...rowNumberAt(sorted, position), known: rowAt(position).live });
    case 'rank':
      return (position) => rowNumberAt(sorted, peersAt(position).start);
    case 'denseRank': {
      const runsIn = sumsOf(sorted, (position) => counting(word.isEqual(peersAt(position).start, position)));
      return (position) => asCount(wordOf(runsIn({ start: partitionAt(position).start, end: after(position) })));
    }
    case 'first':
    case 'last':
      return overFrame(({ start, end }) => {
        const value = valueAt(fn === 'first' ? start : before(end));
        const hasRows = word.isLess(start, end);
        return sameKind(value, choose(hasRows, value, literal(value.low)), all(hasRows, value.known));
      });
    case 'count': {
      const countOf = counted();
      return overFrame((span) => asCount(wordOf(countOf(span))));
    }
    case 'sum': {
      const countOf = counted();
      const sumOf = sumsOf(sorted, valueAt);
      return overFrame((span) => saturated(valueAt(0).type, sumOf(span), isLess(ZERO, countOf(span))));
    }
    case 'min':
    case 'max':
      return overFrame(extremesOf(sorted, fn, frame, valueAt));
  }
};

/** Sorts the rows by partition, order and ties, and finds each one's partition and peers. */
const sortForWindow = (person: Person, { partition, order }: Window, input: Frame): SortedRows => {
  const { rows } = input;
  const partitionKeys = ({ columns, exists, live }: Row): Whole[] => [
    flagKey(not(exists)),
    flagKey(live),
    ...partition.flatMap((value) => groupKeys(compileExpression(columns, value))),
  ];
  const peerKeys = (row: Row): Whole[] => [
    ...partitionKeys(row),
    ...order.flatMap((key) => orderKeys(compileExpression(row.columns, key.value), key)),
  ];
  const { rowAt, startsRun } = sortRows(person, rows, (index) => {
    const row = input.at(index);
    return [...peerKeys(row), ...row.ties.flatMap((tie) => orderKeys(tie))];
  });
  const runsBy = (keysOf: typeof peerKeys): At<Span> =>
    runsOf(person, rows, (position) => startsRun(position, keysOf(input.at(0)).length));
  return {
    person,
    rows,
    rowAt: (position) => input.at(rowAt(position)),
    partitionAt: runsBy(partitionKeys),
    peersAt: runsBy(peerKeys),
  };
};

export const compileWindow = (person: Person, relation: Window, input: Frame): Frame => {
  const { functions } = relation;
  if (functions.length === 0) return input;
  const sorted = sortForWindow(person, relation, stored(person, input));
  const results = functions.map((call) => ({ name: call.name, resultAt: compileFunction(sorted, call) }));
  return {
    rows: sorted.rows,
    at: (position) => {
      const row = sorted.rowAt(position);
      const added = results.map(({ name, resultAt }) => [name, resultAt(position)] as const);
      // Equal records differ from here on, and a later window tells them apart by their places.
      return {
        ...row,
        columns: new Map([...row.columns, ...added]),
        ties: [...row.ties, rowNumberAt(sorted, position)],
      };
    },
  };
};
