/** Rows in a journal entry, with spaces between their cells and commas between the rows. SQL writes them quicker than JSON. */
import type { Sql } from '../database/database.ts';

/** An entry then has less than 64 KB, if a row has at most 64 characters. */
const ROWS_PER_ENTRY = 1000;
const ROWS_PER_READ = 100 * ROWS_PER_ENTRY;

/** Yields the `cells` of a temporary table's rows, as one text for each entry. The first cell is the account's ID. */
export const listedRows = async function* (sql: Sql, table: string, cells: string): AsyncGenerator<string, void> {
  for (let from = 0; ; from += ROWS_PER_READ) {
    const page = `(SELECT concat_ws(' ', ${cells}) AS listed FROM ${table} LIMIT ${ROWS_PER_READ} OFFSET ${from})`;
    const texts = await sql.texts(
      `SELECT string_agg(listed, ',' ORDER BY place) FROM (SELECT listed, row_number() OVER () - 1 AS place FROM ${page})
         GROUP BY place // ${ROWS_PER_ENTRY} ORDER BY min(place)`,
    );
    yield* texts;
    if (texts.length * ROWS_PER_ENTRY < ROWS_PER_READ) return;
  }
};

/** Returns the groups of `row` for each row. Throws if one does not match. */
export const parseListed = (text: string, row: RegExp): string[][] =>
  text.split(',').map((listed) => {
    const match = row.exec(listed);
    if (!match) throw new RangeError('malformed row');
    return match.slice(1);
  });

export const accountsListedIn = (text: string): bigint[] => parseListed(text, /^(\d+) /).map(([id]) => BigInt(id!));
