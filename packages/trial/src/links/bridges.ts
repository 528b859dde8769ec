/** Finds the bridge tables: those without people that link to others, and that none links to. */
import { MAX_MATCHES } from '@scs/protocol/catalogue';
import { mostMatchesSql } from '@scs/ingest/staging';
import type { Scratch } from '../files/scratch.ts';
import { namesSql, VAULT } from './candidates.ts';
import type { FoundTable } from './schema.ts';

/**
 * Sets `maxMatches` on each bridge's link that has few enough matches. That number is not personal.
 */
export const limitMatches = async (scratch: Scratch, tables: readonly FoundTable[]): Promise<void> => {
  const targets = new Set(tables.flatMap(({ links }) => links.map(({ target }) => target)));
  for (const { links, rows } of tables.filter((table) => !table.owned && !targets.has(table))) {
    for (const link of links) {
      const [found] = await scratch.sql.rows(mostMatchesSql([VAULT, ...namesSql(link.columns)], rows));
      const most = Number(found?.['most']);
      if (most > 0 && most <= MAX_MATCHES) link.maxMatches = most;
    }
  }
};
