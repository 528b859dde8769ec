/** For tests and benchmarks: lines that link to items, which link to other items. */
import { join } from 'node:path';
import { withRecordCap, type Plan } from '@scs/protocol/plan';
import {
  hopFiles,
  linkedField,
  rowField,
  valueFile,
  type ColumnSource,
  type LinkPath,
  type SqlPlan,
} from '@scs/protocol/sql';
import { call, column, filter, planOf, scan, sum, text } from '@scs/protocol/testing/sql/sql.ts';
import { segmentFormat } from '@scs/proto';
import type { PlanInputs } from '../execution-context.ts';
import { ROW } from '../scan/links/files.ts';
import { aReportPlan } from './join-plans.ts';
import { writeQuery } from './parquet.ts';

const TO_ITEM = { table: 'item', fields: ['line.item'], key: ['item.id'] };
const TO_PARENT = { ...TO_ITEM, fields: ['item.parent'] };
const NAME = { steps: [TO_ITEM], field: 'item.name' };
const PRICE = { steps: [TO_ITEM, TO_PARENT], field: 'item.price' };
const FOUND = { steps: [TO_ITEM, TO_PARENT] };

const source = (name: string, kind: 'text' | 'number' | 'nullableBoolean', linked: LinkPath): ColumnSource => ({
  name,
  derivation: { kind, from: linkedField(linked) },
  linked,
});
const SOURCES: ColumnSource[] = [
  source('name', 'text', NAME),
  { name: 'listed', derivation: { kind: 'values', from: linkedField(NAME), values: ['a', 'b'] }, linked: NAME },
  source('price', 'number', PRICE),
  source('found', 'nullableBoolean', FOUND),
];
const report = (plan: SqlPlan): Plan => withRecordCap(aReportPlan({ ...plan, sources: SOURCES }));
/** The bound clips nobody, so every record shows in the result. */
const wide = (contribution: Parameters<typeof sum>[0]) => ({ ...sum(contribution), length: '1024' });
const COUNT = [wide({ fn: 'count' })];
const isLike = (name: string) => call('like', call('lower', column(name)), text('%1_2%'));

export const LINKED_PLANS = {
  'a match': report(planOf([scan('found'), filter(0, column('found'))], [], COUNT)),
  'a number': report(planOf([scan('price')], [], [wide({ fn: 'sum', value: column('price') })])),
  'a missing text': report(planOf([scan('name')], [], [wide({ fn: 'count', value: column('name') })])),
  'a listed text': report(planOf([scan('listed')], [], [wide({ fn: 'count', value: column('listed') })])),
  'a pattern': report(planOf([scan('name'), filter(0, isLike('name'))], [], COUNT)),
  'distinct texts': report(planOf([scan('name')], [], [wide({ fn: 'countDistinct', value: column('name') })])),
  'the least text': report(
    planOf([
      scan('name'),
      { op: 'aggregate', input: 0, keys: [], aggregates: [{ name: 'least', fn: 'min', value: column('name') }] },
      filter(1, isLike('least')),
    ]),
  ),
};

export interface LinkedRange {
  readonly records: number;
  readonly items: number;
  /** SQL for the item's row number of the line `i`. */
  readonly item: string;
  /** Every name but a few listed ones begins with so many characters of four bytes. */
  readonly prefix: number;
}

const itemsSql = ({ items, prefix }: LinkedRange): string =>
  `(SELECT i AS id, nullif(hash(i) % ${items}, 0)::BIGINT AS parent, nullif(i * i % 199, 4) AS price,
     CASE WHEN i % 7 = 0 THEN NULL WHEN i % 100 = 2 THEN 'b' ELSE repeat('𐐀', ${prefix}) || hash(i, 1) END AS name
     FROM range(1, ${items + 1}) t(i))`;
const linesSql = ({ records, item }: LinkedRange): string =>
  `(SELECT i // 5 AS subject, (${item})::BIGINT AS item FROM range(${records}) t(i))`;

/** Every tenth person is not eligible. */
export const numberedRange = async (folder: string, range: LinkedRange): Promise<PlanInputs> => {
  const file = async (name: string, field: string) => {
    const rows = `SELECT 0::BIGINT AS ${ROW}, NULL AS value UNION ALL SELECT id, ${field} FROM ${itemsSql(range)}`;
    return { name, path: await writeQuery(join(folder, field), rows, `${segmentFormat()}, DICTIONARY_SIZE_LIMIT 0`) };
  };
  const lines = linesSql(range);
  return {
    snapshot: await writeQuery(join(folder, 'lines'), `SELECT subject, item AS "${rowField(TO_ITEM)}" FROM ${lines}`),
    eligible: await writeQuery(
      join(folder, 'eligible'),
      `SELECT DISTINCT subject FROM ${lines} WHERE subject % 10 > 0 ORDER BY 1`,
    ),
    linked: [
      await file(valueFile(NAME)!.name, 'name'),
      await file(valueFile(PRICE)!.name, 'price'),
      await file(hopFiles(PRICE)[0]!.name, 'parent'),
    ],
  };
};

/** The same lines, with the linked columns joined in by DuckDB. */
export const joinedSegment = (folder: string, range: LinkedRange): Promise<string> =>
  writeQuery(
    join(folder, 'joined'),
    `SELECT subject, a.name AS "${linkedField(NAME)}", b.price AS "${linkedField(PRICE)}", (b.id NOT NULL)::BIGINT AS "${linkedField(FOUND)}"
       FROM ${linesSql(range)} LEFT JOIN ${itemsSql(range)} a ON a.id = item LEFT JOIN ${itemsSql(range)} b ON b.id = a.parent`,
  );
