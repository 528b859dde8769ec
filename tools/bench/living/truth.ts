/** The benchmark's question in plain SQL: its true answer, and the bare engine's time. */
import { mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { decodeSliceOutput } from '@scs/protocol/task';
import { openSegment } from '@scs/proto';
import { recordsTable } from '@scs/vault/internal/store/database/schema.ts';
import type { VaultStore } from '@scs/vault/internal/store/vault-store.ts';
import { sealedBytes } from '@scs/vault/internal/tasks/ranges/opened-ranges.ts';
import { DOMAIN } from '@scs/vault/testing/a-store.ts';
import { BareDuckDb } from '../vault/data.ts';
import { bestOf, type Timing } from '../vault/measure.ts';
import type { Asked } from './real-group.ts';
import { THREADS, type Shop } from './shop.ts';

/** Twenty standard deviations of the question's noise. */
const MAX_ERROR = 60n;
/**
 * The question counts the households that bought coffee within 90 days, by age. This gives a
 * record's cell: 0 for under 45, 1 for older, and NULL if the record does not count.
 */
const CELL = `CASE WHEN "purchase.day" >= DATE '2017-10-04' AND "purchase.day" < DATE '2018-01-02' AND "purchase.commodity" = 'COFFEE'
  THEN ("household.age" NOT IN ('19-24', '25-34', '35-44'))::INTEGER END`;

/**
 * Throws unless the task's noised counts are close to the true ones. The truth is each cell's
 * number of distinct households, among those whose privacy budget the task reserved. No record may
 * have changed since the task ran.
 */
export const check = async (store: VaultStore, { task, shift }: Asked): Promise<void> => {
  const { id } = (await store.reservation(task))!;
  const truth = await store.database.read((sql) =>
    sql.rows(`SELECT cell, count(*) AS n FROM (FROM (SELECT DISTINCT subject AS id, ${CELL} AS cell FROM ${recordsTable(DOMAIN)}) WHERE cell NOT NULL)
      SEMI JOIN (FROM reservation_subjects WHERE reservation = ${id}) USING (id) GROUP BY cell ORDER BY cell`),
  );
  const { cells } = decodeSliceOutput((await store.output(task))!.output);
  const errors = truth.map(({ n }, i) => (cells[i]! >> BigInt(shift)) - (n as bigint));
  if (errors.length !== 2 || errors.some((error) => error > MAX_ERROR || -error > MAX_ERROR))
    throw new Error(`the answer is off by ${errors.join(' and ')}`);
};

/** Times bare DuckDB on the plain files of the task's segments. */
export const groupBare = async ({ store, folder }: Shop, { task }: Asked, runs: number): Promise<Timing> => {
  const plain = join(folder, 'plain');
  await mkdir(plain);
  const { ranges } = await store.snapshot((await store.reservation(task))!.snapshot);
  for (const segment of ranges.flatMap(({ segments }) => segments))
    await writeFile(join(plain, `${segment.id}.parquet`), openSegment(sealedBytes(store, segment), segment));
  const bare = await BareDuckDb.open(':memory:', THREADS);
  await bare.run(`SET temp_directory = '${join(plain, 'spill')}'`);
  const timing = await bestOf(runs, () =>
    bare.run(
      `SELECT cell, count(*), sum(n) FROM (SELECT subject, ${CELL} AS cell, count(*) AS n FROM '${plain}/*.parquet' GROUP BY ALL) GROUP BY cell`,
    ),
  );
  bare.close();
  await rm(plain, { recursive: true });
  return timing;
};
