/** Tells the owner how much of a table lies beyond its `maxRows`. No row is dropped for it. */
import { domainNamed, type Catalogue } from '@scs/protocol/catalogue';
import { importNote, type ImportNote } from '../../import-note.ts';
import type { Sql } from '../database/sql.ts';

/** `rows` is the SQL of the records that have a person. */
export const rowLimitNotes = async (
  sql: Pick<Sql, 'rows'>,
  catalogue: Catalogue,
  domain: string,
  rows: string,
): Promise<ImportNote[]> => {
  const limit = domainNamed(catalogue, domain)?.maxRows;
  if (limit === undefined) return [];
  const [counted] = await sql.rows(
    `SELECT count(*) FILTER (n > ${limit}) AS people, sum(greatest(n - ${limit}, 0)) AS beyond, sum(n) AS total
       FROM (SELECT count(*) AS n FROM ${rows} GROUP BY subject)`,
  );
  const [people = 0, beyond = 0, total = 0] = ['people', 'beyond', 'total'].map((name) => Number(counted?.[name]));
  if (people === 0) return [];
  const percent = Number(((100 * beyond) / total).toPrecision(2));
  const who = { text: people === 1 ? '1 person has' : `${people} people have`, logged: 'people have' };
  const share = { text: `${beyond} of ${total} rows (${percent} %)`, logged: 'rows' };
  return [
    importNote(
      'beyond-max-rows',
    )`${who} more rows than maxRows: ${String(limit)}, so ${share} lie beyond it; all are kept, but answers scale such people down`,
  ];
};
