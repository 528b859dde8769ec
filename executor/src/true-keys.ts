/**
 * Counts the people who have each value of a free text, without noise. These are the true counts
 * behind a search for keys (private partition selection), so no slice calls this. Compiled plans
 * handle only numbers, so people are counted by the text's hash. DuckDB then looks up the texts.
 */
import { isKeyBits, MAX_SUBJECT_PAIRS, tablesIn, type ResolvedSql, type Statement } from '@scs/protocol/sql';
import type { ExecutionContext, Job } from './execution-context.ts';
import { Program } from './kernel/program.ts';
import { addRows } from './kernel/rows.ts';
import { contributionsOf } from './kernel/statements.ts';
import { select, type Word } from './kernel/words.ts';
import { linkedValuesSql } from './scan/links/files.ts';
import { ColumnSql, withSteps } from './scan/column-sql.ts';
import { segmentPaths } from './scan/files.ts';
import { argumentIn } from './sql/frames.ts';
import { viewOf } from './sql/free-text.ts';
import { compileRelation } from './sql/relations.ts';
import type { TextOrigin } from './sql/values.ts';
import { wordOf } from './sql/whole.ts';

/** Only a Vault's most common values are kept. The rest are assumed to be rare in all Vaults. */
const MAX_VALUES = 10_000;
const HASH = { kind: 'hash' } as const;
const NO_TEXT = -1;
const HASH_RANGE = { low: NO_TEXT, high: 2 ** 53 };

const commonestFirst = <Key>(counts: Iterable<readonly [Key, number]>): (readonly [Key, number])[] =>
  [...counts].toSorted(([, a], [, b]) => b - a);

const listParameter = (sql: ColumnSql, values: readonly string[]): string => `${sql.parameters.add(values)}::VARCHAR[]`;

/** Selects all texts of one origin: a list in the plan, a linked file, or a snapshot's column. */
const textsSql = (sql: ColumnSql, { plan, files }: ExecutionContext, { of, steps }: TextOrigin): string => {
  if ('texts' in of)
    return `SELECT ${withSteps('text', steps)} AS text FROM unnest(${listParameter(sql, of.texts)}) r(text)`;
  const text = sql.textOf(of.from, steps);
  const linkedRows = linkedValuesSql({ plan, files }, of.from, (path) => sql.parameters.add(path));
  const rows = linkedRows ?? `FROM read_parquet(${listParameter(sql, segmentPaths(files))}, union_by_name = true)`;
  return `SELECT ${text} AS text FROM (${rows}) r`;
};

/** Replaces the commonest hashes by their texts. */
const withTexts = async (
  execution: ExecutionContext,
  origins: readonly TextOrigin[],
  peopleByHash: ReadonlyMap<number, number>,
): Promise<Map<string, number>> => {
  const commonest = commonestFirst(peopleByHash)
    .slice(0, MAX_VALUES)
    .map(([hash]) => String(hash));
  const sql = new ColumnSql('');
  const texts = origins.map((origin) => textsSql(sql, execution, origin));
  const hashes = listParameter(sql, commonest);
  const rows = await execution.database.rows({
    sql: `SELECT DISTINCT text, ${sql.view('text', HASH)} AS hash FROM (${texts.join(' UNION ALL ')})
      WHERE hash IN (SELECT unnest(${hashes}::BIGINT[])) ORDER BY text`,
    parameters: sql.parameters.list,
  });
  const peopleByText = rows.map(([text, hash]) => [String(text), peopleByHash.get(Number(hash))!] as const);
  return new Map(commonestFirst(peopleByText));
};

/** Compiles a job that counts the people who have each text. The statement must search keys. */
export const peopleByKeyJob = (plan: ResolvedSql, statement: Statement): Job<Promise<Map<string, number>>> => {
  const program = new Program(tablesIn(plan));
  const searched = contributionsOf(statement).find(isKeyBits)!;
  // `addRows` compiles the operators at once, which tells where the text comes from.
  let origins: readonly TextOrigin[] = [];
  const rowsIn = addRows(program, [HASH_RANGE], 2 * MAX_SUBJECT_PAIRS, (person) => {
    // For each of the person's rows, output the hash of the searched text, or `NO_TEXT` for NULL.
    const { rows, at } = compileRelation(person, plan, statement.input, [searched]);
    const valuesAt = (index: Word): Word[] => {
      const text = argumentIn(at(index), searched);
      origins = text.open!.origins;
      return [select(text.known, wordOf(viewOf(text, HASH)), NO_TEXT)];
    };
    return { rows, valuesAt };
  });
  const collect: Job<Promise<Map<string, number>>>['collect'] = (memory, execution) => {
    const countAndHashes = rowsIn(memory);
    const peopleByHash = new Map<number, number>();
    const afterPerson = (_: number, isCapped: boolean): void => {
      if (isCapped) return;
      const count = countAndHashes[0]!;
      const distinctHashes = new Set(countAndHashes.subarray(1, 1 + count));
      for (const hash of distinctHashes) {
        if (hash !== NO_TEXT) peopleByHash.set(hash, (peopleByHash.get(hash) ?? 0) + 1);
      }
    };
    return { afterPerson, result: () => withTexts(execution, origins, peopleByHash) };
  };
  return { program, collect };
};
