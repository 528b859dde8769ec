/**
 * Compiles the relations of a checked plan, for one person (rule B4; docs/design/side-channels.md, "The kernel").
 *
 * Each relation becomes a `Frame`, whose `at` builds the expressions of the row at an index. A
 * filter drops no row, and only clears its flag `live`. A row's `ties` break the ties of a window's
 * order. The name `TIES` among the needed columns asks for them.
 */
import type { ColumnSource, Relation } from '@scs/protocol/sql';
import type { Person, Word } from '../kernel/for-operators.ts';
import { compileAggregate } from './groups/aggregate.ts';
import { compileCondition, compileExpression } from './expressions.ts';
import { ONE_ROW, type Frame, type Row } from './frames.ts';
import { searchedGroups } from './groups/searched-groups.ts';
import { compileGroupJoin, compileJoin, compileProduct } from './joins.ts';
import { neededAggregates, needsOf, TIES, type Reader } from './needs.ts';
import { sourceValue } from './records.ts';
import { all } from './whole.ts';
import { compileWindow } from './windows.ts';

/** The part of a plan that runs on each person's records. */
export interface PersonPart {
  /** The tables beside the plan's domain. */
  readonly tables?: readonly string[];
  readonly sources: readonly ColumnSource[];
  readonly relations: readonly Relation[];
  /** Set if groups and joins may take more memory to spare the kernel's sort of the records. */
  readonly hasRoom?: boolean;
}

const compileScan = (person: Person, part: PersonPart, scan: Extract<Relation, { op: 'scan' }>): Frame => {
  // A scan without a table reads the plan's domain, which is table 0.
  const table = [undefined, ...(part.tables ?? [])].indexOf(scan.table);
  const sources = part.sources.filter((source) => source.table === scan.table && scan.columns.includes(source.name));
  return {
    rows: person.records(table),
    isFoldable: part.hasRoom,
    at: (index) => {
      const columns = new Map(
        sources.map((source) => [source.name, { ...sourceValue(person, source, table, index), isAttribute: true }]),
      );
      const ties = [...columns.keys()].toSorted().map((name) => columns.get(name)!);
      return { columns, ties, exists: 1, live: 1 };
    },
  };
};

const mapRows = ({ rows, isFoldable, at }: Frame, changesOf: (row: Row) => Partial<Row>): Frame => ({
  rows,
  isFoldable,
  at: (index) => {
    const row = at(index);
    return { ...row, ...changesOf(row) };
  },
});

/** Keeps only what is needed, and builds the expressions of a row once. */
const narrowed = ({ rows, isFoldable, at }: Frame, needed: ReadonlySet<string>): Frame => {
  const built = new Map<Word, Row>();
  const narrow = (row: Row): Row => {
    const ties = needed.has(TIES) ? row.ties : [];
    return {
      ...row,
      ties,
      columns: new Map([...row.columns].filter(([name, value]) => needed.has(name) || ties.includes(value))),
    };
  };
  const cachedAt = (index: Word): Row => {
    if (!built.has(index)) built.set(index, narrow(at(index)));
    return built.get(index)!;
  };
  return { rows, isFoldable, at: cachedAt };
};

const compileProjection = (
  projection: Extract<Relation, { op: 'project' }>,
  input: Frame,
  needed: ReadonlySet<string>,
): Frame =>
  mapRows(input, ({ columns }) => {
    const kept = projection.columns.filter(({ name, value }) =>
      value.op === 'column' ? columns.has(value.name) : needed.has(name),
    );
    return { columns: new Map(kept.map(({ name, value }) => [name, compileExpression(columns, value)])) };
  });

/** The relations by their indices. Each is compiled when it is first asked for. */
interface Frames {
  readonly of: (index: number) => Frame;
  readonly isCompiled: (index: number) => boolean;
}

/** Compiles a join together with the grouping of its right side, where that spares a sort. */
const compileLookup = (
  person: Person,
  { relations }: PersonPart,
  join: Extract<Relation, { op: 'join' }>,
  frames: Frames,
  needed: ReadonlySet<string>,
): Frame => {
  const left = frames.of(join.left);
  const groups = searchedGroups(relations, join, needed);
  if (groups && !frames.isCompiled(groups.index)) {
    const joined = compileGroupJoin(person, join, groups, { left, right: frames.of(groups.grouping.input) });
    if (joined) return joined;
  }
  return compileJoin(person, join, { left, right: frames.of(join.right) });
};

const compileOperator = (
  person: Person,
  part: PersonPart,
  relation: Relation,
  frames: Frames,
  needed: ReadonlySet<string>,
): Frame => {
  switch (relation.op) {
    case 'scan':
      return compileScan(person, part, relation);
    case 'anybody':
      // One row without columns for each person. A full join begins with it.
      return { rows: ONE_ROW, at: () => ({ columns: new Map(), ties: [], exists: 1, live: 1 }) };
    case 'join':
      return compileLookup(person, part, relation, frames, needed);
    case 'product':
      return compileProduct(
        person,
        relation,
        { left: frames.of(relation.left), right: frames.of(relation.right) },
        needed,
      );
    case 'filter':
      return mapRows(frames.of(relation.input), ({ columns, live }) => ({
        live: all(live, compileCondition(columns, relation.where)),
      }));
    case 'project':
      return compileProjection(relation, frames.of(relation.input), needed);
    case 'aggregate': {
      const { keys } = relation;
      const keptKeys = keys.filter((name) => needed.has(name) || needed.has(TIES));
      const aggregates = neededAggregates(relation.aggregates, needed);
      return compileAggregate(person, frames.of(relation.input), { keys, aggregates }, keptKeys);
    }
    case 'window':
      return compileWindow(person, relation, frames.of(relation.input));
  }
};

/** The relation with the index `output`, with the columns that the readers need. */
export const compileRelation = (
  person: Person,
  part: PersonPart,
  output: number,
  readers: readonly Reader[],
): Frame => {
  const needs = needsOf(part.relations, output, readers);
  const compiled: Frame[] = [];
  const compile = (index: number): Frame => {
    const needed = needs.get(index)!;
    return narrowed(compileOperator(person, part, part.relations[index]!, frames, needed), needed);
  };
  const frames: Frames = {
    of: (index) => (compiled[index] ??= compile(index)),
    isCompiled: (index) => index in compiled,
  };
  return frames.of(output);
};
