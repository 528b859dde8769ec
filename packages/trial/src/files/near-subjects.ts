/** Finds subjects that the tables of one Vault spell differently, so that their rows don't join. */
import { noteOf, prefixedNote, quoteLiteral, type Note } from '@scs/protocol/core';
import { MIN_PAIRS, nameFormNotes } from '@scs/ingest/staging';
import type { Scratch } from './scratch.ts';

/** `tables` has the Parquet file of each table, with the subjects' names. */
export const nearSubjectNotes = async ({ sql }: Scratch, tables: Readonly<Record<string, string>>): Promise<Note[]> => {
  const names = Object.entries(tables).map(
    ([table, path]) =>
      `SELECT DISTINCT subject::VARCHAR AS name, ${quoteLiteral(table)} AS place FROM read_parquet(${quoteLiteral(path)})`,
  );
  const [found] = await sql.rows(
    `SELECT count(*) OVER () AS people, min(name || ' in ' || place) AS one, max(name || ' in ' || place) AS other
     FROM (${names.join(' UNION ALL ')}) GROUP BY regexp_replace(lower(name), '^(?:[a-z]+/)?(\\D*)0*(.*?)(?:\\.0)?$', '\\1\\2')
     HAVING min(name) < max(name) ORDER BY one LIMIT 1`,
  );
  if (!found) {
    const notes = await nameFormNotes(sql, `(SELECT name FROM (${names.join(' UNION ALL ')}))`);
    return notes.map((note) => prefixedNote(`In ${Object.keys(tables).join(' and ')}, `, note));
  }
  const [people, one, other] = Object.values(found).map(String);
  return [
    noteOf(
      Number(people) < MIN_PAIRS ? 'names-alike' : 'similar-names',
      `The names of ${people} ${people === '1' ? 'subject' : 'subjects'} differ only in zeros, letter case or a prefix, as ${one} and ${other}. Each counts as two people, whose rows don't join; export them alike.`,
    ),
  ];
};
