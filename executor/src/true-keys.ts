/** The people who have each value of a free text, without noise. No slice calls it. */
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

/** The values that one Vault has beyond its commonest so many are taken to be rare in all. */
const MAX_VALUES = 10_000;
const HASH = { kind: 'hash' } as const;
const NO_TEXT = -1;

/** Replaces the commonest hashes by their texts, which DuckDB looks up. Operators hold no text. */
const withTexts = async (
  { database, plan, files }: ExecutionContext,
  origins: readonly TextOrigin[],
  people: ReadonlyMap<number, number>,
): Promise<Map<string, number>> => {
  const commonest = [...people].toSorted(([, a], [, b]) => b - a).slice(0, MAX_VALUES);
  const sql = new ColumnSql('');
  const list = (values: readonly string[]): string => `${sql.parameters.add(values)}::VARCHAR[]`;
  const rowsWith = (from: string): string =>
    linkedValuesSql({ plan, files }, from, (path) => sql.parameters.add(path)) ??
    `FROM read_parquet(${list(segmentPaths(files))}, union_by_name = true)`;
  const texts = origins.map(({ of, steps }) =>
    'texts' in of
      ? `SELECT ${withSteps('text', steps)} AS text FROM unnest(${list(of.texts)}) r(text)`
      : `SELECT ${sql.textOf(of.from, steps)} AS text FROM (${rowsWith(of.from)}) r`,
  );
  const hashes = list(commonest.map(([hash]) => String(hash)));
  const rows = await database.rows({
    sql: `SELECT DISTINCT text, ${sql.view('text', HASH)} AS hash FROM (${texts.join(' UNION ALL ')})
      WHERE hash IN (SELECT unnest(${hashes}::BIGINT[])) ORDER BY text`,
    parameters: sql.parameters.list,
  });
  return new Map(
    rows.map(([text, hash]) => [String(text), people.get(Number(hash))!] as const).toSorted(([, a], [, b]) => b - a),
  );
};

/** Compiles a job that counts the people who have each text. The statement must search keys. */
export const peopleByKeyJob = (plan: ResolvedSql, statement: Statement): Job<Promise<Map<string, number>>> => {
  const program = new Program(tablesIn(plan));
  const searched = contributionsOf(statement).find(isKeyBits)!;
  let origins: readonly TextOrigin[] = [];
  const rowsIn = addRows(program, [{ low: NO_TEXT, high: 2 ** 53 }], 2 * MAX_SUBJECT_PAIRS, (person) => {
    const { rows, at } = compileRelation(person, plan, statement.input, [searched]);
    const valuesAt = (index: Word): Word[] => {
      const text = argumentIn(at(index), searched);
      origins = text.open!.origins;
      return [select(text.known, wordOf(viewOf(text, HASH)), NO_TEXT)];
    };
    return { rows, valuesAt };
  });
  return {
    program,
    collect: (memory, execution) => {
      const rows = rowsIn(memory);
      const people = new Map<number, number>();
      return {
        afterPerson: (_, isCapped) => {
          for (const hash of new Set(isCapped ? [] : rows.subarray(1, 1 + rows[0]!)))
            if (hash !== NO_TEXT) people.set(hash, (people.get(hash) ?? 0) + 1);
        },
        result: () => withTexts(execution, origins, people),
      };
    },
  };
};
