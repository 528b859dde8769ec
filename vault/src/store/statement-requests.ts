/**
 * Keeps the requests for approval and the owners' decisions (rule C5;
 * docs/design/governance.md, "Rules and approved statements").
 */
import { utf8 } from '@scs/protocol/core';
import { StatementRequest } from '@scs/protocol/rules';
import type { Sql } from './database/database.ts';

const PREFIX = 'request/';

/** Returns all requests in the order of their numbers. */
export const readRequests = async (sql: Sql): Promise<StatementRequest[]> => {
  const texts = await sql.texts('SELECT decode(value) FROM meta WHERE starts_with(key, $prefix)', { prefix: PREFIX });
  return texts.map((json) => StatementRequest.parse(JSON.parse(json))).toSorted((a, b) => a.number - b.number);
};

/** A request as the journal has it. The JSON of a submitter's text is always valid Unicode. */
export interface RequestEntry {
  readonly number: number;
  readonly json: string;
}

export const recordRequest = (sql: Sql, { number, json }: RequestEntry): Promise<void> =>
  sql.run('INSERT OR REPLACE INTO meta VALUES ($key, $value)', { key: `${PREFIX}${number}`, value: utf8(json) });
