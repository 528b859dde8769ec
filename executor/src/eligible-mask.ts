/**
 * Turns the eligible subjects into a string of bits. DuckDB tests such a constant once for each
 * subject of a segment's dictionary, whereas a join takes as long as a simple question.
 */
import type { LockedDatabase } from './locked-database.ts';
import { chunksOf } from './sql/person-rows.ts';
import type { Input } from './sql/records.ts';
import type { Columns } from './statement.ts';

/** Subjects that lie further apart are joined instead. */
const MAX_MASK_BITS = 2n ** 22n;
const ONE = '1'.charCodeAt(0);

const setOnes = (bits: Uint8Array, places: Int32Array): void => {
  for (let i = 0; i < places.length; i++) bits[places[i]!] = ONE;
};

export const eligibleMask = async (
  database: LockedDatabase,
  eligible: string,
  columns: Columns,
): Promise<Input['mask']> => {
  if (columns.get('subject') !== 'BIGINT') return undefined;
  const parameters = [{ type: 'text', value: eligible }] as const;
  const [ends] = await database.rows({ sql: 'SELECT min(subject), max(subject) FROM read_parquet($1)', parameters });
  const [first, last] = ends!;
  if (typeof first !== 'bigint' || typeof last !== 'bigint' || first < 0n || last - first > MAX_MASK_BITS)
    return undefined;
  const from = first - 1n;
  const bits = Buffer.alloc(Number(last - from) + 2, '0');
  const sql = `SELECT CAST(subject - (${from}) AS INTEGER) FROM read_parquet($1) WHERE subject IS NOT NULL`;
  for (const [places] of chunksOf(await database.result({ sql, parameters }))) setOnes(bits, places!.words);
  return { from, bits: bits.toString('latin1') };
};
