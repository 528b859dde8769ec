/**
 * Builds the SQL that selects the records of the eligible subjects, so that nothing of a plan is
 * computed on anybody else's (rule A2). It tests a bit mask if the subjects' IDs are numbers that
 * lie close together, and otherwise joins the list of eligible subjects.
 *
 * A subject's place is their index among the eligible subjects. The query gives each record a
 * number, which `placeOfNumber` maps to that place. After a join, the number is the place itself.
 * With a mask, it is the index of the subject's bit. For example, the subjects 10, 11 and 14 have
 * the mask 11001, the numbers 0, 1 and 4, and the places 0, 1 and 2.
 */
import { rangeRowsSql } from '@scs/proto';
import type { ExecutionContext } from '../execution-context.ts';
import type { SqlParameters } from '../statement.ts';
import { segmentsOf } from './files.ts';
import type { Places } from './reader.ts';
import { numbersOf } from './vectors.ts';

export interface People {
  /** A query of these subjects' records. Its column `NUMBER` leads to their place. */
  readonly recordsSql: (places: Places, parameters: SqlParameters) => string;
  readonly placeOfNumber: Int32Array;
}

/** The name of the column that numbers the subjects. No column of a snapshot has it. */
export const NUMBER = '"subject/number"';
/** Subjects that lie further apart are joined instead. */
const MAX_MASK_BITS = 2n ** 23n;
const DIGIT_ZERO = '0'.charCodeAt(0);
const DIGIT_ONE = '1'.charCodeAt(0);

const peopleByJoin = ({ files, sizes }: ExecutionContext): People => ({
  placeOfNumber: new Int32Array(sizes.subjects).map((_, place) => place),
  recordsSql: ({ first, end, skipped }, parameters) => {
    const text = (value: string): string => parameters.add(value);
    const numbered = `SELECT subject, CAST(row_number() OVER (ORDER BY subject) - 1 AS INTEGER) AS ${NUMBER}
      FROM (SELECT DISTINCT subject FROM read_parquet(${text(files.eligible)}))`;
    // The -1 keeps the list of NOT IN from being empty.
    return `SELECT * FROM (${rangeRowsSql(segmentsOf(files), text)}) JOIN (${numbered}) USING (subject)
      WHERE ${NUMBER} >= ${first} AND ${NUMBER} < ${end} AND ${NUMBER} NOT IN (${[-1, ...skipped].join()})`;
  },
});

/** Maps a mask's indices to places and back. A number that is not eligible has the next place. */
const indexMask = (digits: Buffer, subjects: number): { placeOfNumber: Int32Array; numberOfPlace: Int32Array } => {
  const placeOfNumber = new Int32Array(digits.length);
  const numberOfPlace = new Int32Array(subjects + 1).fill(digits.length);
  let place = 0;
  for (let number = 0; number < digits.length; number++) {
    placeOfNumber[number] = place;
    numberOfPlace[place] = number;
    place += digits[number]! - DIGIT_ZERO;
  }
  return { placeOfNumber, numberOfPlace };
};

/** The condition that a subject has a 1 in `bits`, whose first digit is that of subject `from`. */
const isInMaskSql = (bits: Buffer, from: bigint, parameters: SqlParameters): string => {
  const isInRange = `subject BETWEEN ${from} AND ${from + BigInt(bits.length - 1)}`;
  if (!bits.includes(DIGIT_ZERO)) return isInRange;
  const mask = parameters.add(bits.toString('latin1'));
  const index = `CAST(least(greatest(subject - ${from}, 0), ${bits.length - 1}) AS INTEGER)`;
  return `${isInRange} AND get_bit(CAST(${mask} AS BIT), ${index}) = 1`;
};

/**
 * Selects the eligible subjects by a bit for each of the `span` IDs from `least` on. DuckDB tests a
 * string of bits much faster than it joins, and skips the row groups of others.
 */
const peopleByBitMask = async (
  { database, files, sizes }: ExecutionContext,
  least: bigint,
  span: number,
): Promise<People> => {
  const digits = Buffer.alloc(span, DIGIT_ZERO);
  await database.scan(
    {
      selected: [`CAST(subject - ${least} AS INTEGER)`],
      from: 'read_parquet($1) WHERE subject IS NOT NULL',
      parameters: [files.eligible],
    },
    ([vector]) =>
      numbersOf(vector!, 1).forEach((number) => {
        digits[number] = DIGIT_ONE;
      }),
  );
  const { placeOfNumber, numberOfPlace } = indexMask(digits, sizes.subjects);
  const recordsSql: People['recordsSql'] = ({ first, end, skipped }, parameters) => {
    const text = (value: string): string => parameters.add(value);
    const start = numberOfPlace[first]!;
    const bits = Buffer.from(digits.subarray(start, numberOfPlace[end]));
    for (const place of skipped) bits[numberOfPlace[place]! - start] = DIGIT_ZERO;
    const isWanted = isInMaskSql(bits, least + BigInt(start), parameters);
    // The condition goes into each file's own SELECT. DuckDB pushes a condition that could fail
    // down into a scan only if it stands right beside that scan.
    const rows = rangeRowsSql(segmentsOf(files), text, isWanted);
    return `SELECT *, CAST(subject - ${least} AS INTEGER) AS ${NUMBER} FROM (${rows})`;
  };
  return { placeOfNumber, recordsSql };
};

export const peopleOf = async (execution: ExecutionContext): Promise<People> => {
  const { database, files, columns } = execution;
  if (columns.get('subject') !== 'BIGINT') return peopleByJoin(execution);
  const [[least, greatest] = []] = await database.rows({
    sql: 'SELECT min(subject), max(subject) FROM read_parquet($1)',
    parameters: [files.eligible],
  });
  if (typeof least !== 'bigint' || typeof greatest !== 'bigint') return peopleByJoin(execution);
  const fitsMask = least >= 0n && greatest - least < MAX_MASK_BITS;
  return fitsMask ? peopleByBitMask(execution, least, Number(greatest - least) + 1) : peopleByJoin(execution);
};
