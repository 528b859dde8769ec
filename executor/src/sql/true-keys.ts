/** The people who have each value of an open text, without noise. No slice calls it. */
import { isKeyBits, type ResolvedSql } from '@scs/protocol/sql';
import type { ExecutionContext } from '../execution-context.ts';
import { contributionsOf } from './contributions.ts';
import { opened } from './open-text.ts';
import { Compiler } from './relations.ts';

/** The values that one Vault has beyond its commonest so many are taken to be rare in all. */
const MAX_VALUES = 10_000;

/** For each statement of a plan that searches keys, the people by the text. */
export const peopleByKey = async (
  { database, columns, files }: ExecutionContext,
  plan: ResolvedSql,
): Promise<Map<string, number>[]> => {
  const found: Map<string, number>[] = [];
  for (const statement of plan.statements) {
    const compiler = new Compiler(plan);
    const input = compiler.relation(statement.input);
    const { value, filter } = contributionsOf(statement).find(isKeyBits)!;
    const text = opened(compiler.terms, compiler.value(input, value));
    const selected = ['subject', `${text.sql} AS text`, `${compiler.counted(input, filter, text)} AS counts`];
    const query = `SELECT text, count(DISTINCT subject) FROM (${compiler.terms.select(input, selected)})
      WHERE counts = 1 GROUP BY 1 ORDER BY 2 DESC, 1 LIMIT ${MAX_VALUES}`;
    const rows = await database.rows(compiler.statement(query, columns, files));
    found.push(new Map(rows.map(([key, people]) => [String(key), Number(people)])));
  }
  return found;
};
