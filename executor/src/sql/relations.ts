/** Compiles the relations of a checked plan, for one person (rule B4, ADR 0131). */
import type { ColumnSource, Relation } from '@scs/protocol/sql';
import type { Person } from '../kernel/for-operators.ts';
import { compileAggregate } from './groups/aggregate.ts';
import { compileCondition, compileExpression } from './expressions.ts';
import { ONE_ROW, type Frame, type Row } from './frames.ts';
import { compileJoin, compileProduct } from './joins.ts';
import { neededAggregates, needsOf, TIES, type Reader } from './needs.ts';
import { sourceValue } from './records.ts';
import { all } from './whole.ts';
import { compileWindow } from './windows.ts';

export interface PersonPart {
  /** The tables beside the plan's domain. */
  readonly tables?: readonly string[];
  readonly sources: readonly ColumnSource[];
  readonly relations: readonly Relation[];
  /** Set if groups and joins may take more memory to spare the kernel's sort of the records. */
  readonly hasRoom?: boolean;
}

const compileScan = (person: Person, part: PersonPart, scan: Extract<Relation, { op: 'scan' }>): Frame => {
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
  const built = new Map<unknown, Row>();
  const narrow = (row: Row): Row => {
    const ties = needed.has(TIES) ? row.ties : [];
    return {
      ...row,
      ties,
      columns: new Map([...row.columns].filter(([name, value]) => needed.has(name) || ties.includes(value))),
    };
  };
  return { rows, isFoldable, at: (index) => built.get(index) ?? built.set(index, narrow(at(index))).get(index)! };
};

/** The relation with the index `output`, with the columns that the readers need. */
export const compileRelation = (
  person: Person,
  part: PersonPart,
  output: number,
  readers: readonly Reader[],
): Frame => {
  const frames: Frame[] = [];
  const compile = (relation: Relation, needed: ReadonlySet<string>): Frame => {
    if (relation.op === 'scan') return compileScan(person, part, relation);
    if (relation.op === 'anybody')
      return { rows: ONE_ROW, at: () => ({ columns: new Map(), ties: [], exists: 1, live: 1 }) };
    if ('left' in relation) {
      const sides = { left: frames[relation.left]!, right: frames[relation.right]! };
      return relation.op === 'join'
        ? compileJoin(person, relation, sides)
        : compileProduct(person, relation, sides, needed);
    }
    const input = frames[relation.input]!;
    switch (relation.op) {
      case 'filter':
        return mapRows(input, ({ columns, live }) => ({
          live: all(live, compileCondition(columns, relation.where)),
        }));
      case 'project':
        return mapRows(input, ({ columns }) => {
          const kept = relation.columns.filter(({ name, value }) =>
            value.op === 'column' ? columns.has(value.name) : needed.has(name),
          );
          return { columns: new Map(kept.map(({ name, value }) => [name, compileExpression(columns, value)])) };
        });
      case 'aggregate': {
        const { keys } = relation;
        const kept = keys.filter((name) => needed.has(name) || needed.has(TIES));
        return compileAggregate(
          person,
          input,
          { keys, aggregates: neededAggregates(relation.aggregates, needed) },
          kept,
        );
      }
      case 'window':
        return compileWindow(person, relation, input);
    }
  };
  const needs = needsOf(part.relations, output, readers);
  for (const [index, relation] of part.relations.entries()) {
    const needed = needs.get(index);
    if (needed) frames[index] = narrowed(compile(relation, needed), needed);
  }
  return frames[output]!;
};
