/** An evaluation whose post-processing is a function, so that hundreds of runs take no time. */
import type { Postgres } from '@scs/planner/postgres';
import { total } from '../../numbers/total.ts';
import { cellsJson, type Cell } from '../estimate/cells.ts';
import type { Clauses } from '../intervals/clauses.ts';
import type { Evaluation } from '../intervals/simulation.ts';
import type { PrintableAggregate, PrintableMeasure, PrintableStatement } from '../printable.ts';
import { aMeasure, anAggregate, aSum } from './made-up.ts';

export interface CellRow {
  readonly key0: string;
  readonly value0: number;
  readonly value1: number;
  readonly shown0: number;
}

interface Changes {
  readonly statement?: Partial<PrintableStatement>;
  readonly clauses?: Partial<Clauses>;
  readonly measures?: readonly PrintableMeasure[];
  readonly aggregate?: Partial<PrintableAggregate>;
}

/** Its rows have a key and one computed number. A suppressed cell is likely to hold 0 to 20. */
export const anEvaluation = (
  byKey: Readonly<Record<string, Cell['values']>>,
  compute: (rows: CellRow[], sql: string) => (readonly [string, number | null])[],
  { measures = [aMeasure('count', [1])], ...changes }: Changes = {},
): Evaluation => {
  const aggregate = anAggregate([aSum('people')], measures, changes.aggregate);
  const { block } = aggregate;
  const ifSuppressed: Cell['ifSuppressed'] = (_, endOf) => measures.map((one) => (endOf(one) === 'low' ? 0 : 20));
  const cells = Object.entries(byKey).map(([key, values]) => ({
    keys: [key],
    values,
    ifSuppressed,
  }));
  const columns = [
    { name: 'key', direct: true, measures: [] },
    { name: 'number', direct: false, measures: measures.map((measure) => ({ block, measure })) },
  ];
  const query = (sql: string, [json]: readonly string[]) => ({
    rows: compute(JSON.parse(json!), sql).map(([key, number]) => [key, number === null ? null : String(number)]),
  });
  return {
    statement: {
      text: '',
      title: undefined,
      notes: [],
      blocks: [block],
      aggregates: [aggregate],
      columns,
      postProcessing: { sql: 'limited' },
      unlimitedPostProcessing: { sql: 'unlimited' },
      aggregatesChosenRows: false,
      allowsForSelection: true,
      ...changes.statement,
    },
    columns,
    cells: new Map([[block, cells]]),
    clauses: {
      isRank: () => false,
      hasRanks: false,
      isPlace: () => false,
      isSummary: () => false,
      isTotal: () => false,
      bucketQueries: () => [],
      changesSign: () => true,
      addsCells: false,
      isTopList: false,
      combinesRows: true,
      readsOtherRows: () => false,
      mayReadOtherRows: () => false,
      readsNeighbours: () => false,
      isFiltered: false,
      unfiltered: () => [],
      comparisons: (sql) => ({ count: 0, marginQueries: () => [], withOutcomes: () => sql }),
      ...changes.clauses,
    },
    postgres: { query } as unknown as Postgres,
    shown: query('limited', [cellsJson(block, cells)]).rows,
  };
};

export const eachCell = (formula: (row: CellRow, sql: string) => number | null) => (rows: CellRow[], sql: string) =>
  rows.map((row) => [row.key0, formula(row, sql)] as const);

export const allCells = (rows: CellRow[]) => [['all', total(rows.map(({ value0 }) => value0))] as const];
