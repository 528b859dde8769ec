/**
 * Without noise and bounds, generated statements over generated tables give what PostgreSQL gives.
 * SCS_TEST_STATEMENTS=5000 tries that many, and SCS_SEED others.
 */
import { expect, test } from 'vitest';
import { aPolicy } from '@scs/protocol/testing/genesis.ts';
import { soak } from '@scs/protocol/testing/long-run.ts';
import { planReport } from '@scs/planner/internal/plan-report.ts';
import { SqlError } from '@scs/planner/internal/refusal.ts';
import { loadPostgres } from '@scs/planner/internal/postgres/postgres.ts';
import { LocalGroup } from '@scs/trial';
import { referenceWith } from '../purchases.ts';
import { expectSameResult } from '../same-result.ts';
import { statementOver } from './generate.ts';
import { numberedSnapshot } from './numbered.ts';
import { catalogueOf, creationOf, generatedTables, snapshotOfTables } from './schemas.ts';

const STATEMENTS = Number(process.env['SCS_TEST_STATEMENTS'] ?? soak({ short: 40, long: 600 }));
const FOR_EACH_SCHEMA = 20;
const FIRST = Number(process.env['SCS_SEED'] ?? 1) * 1_000_000;

/** A refusal for any other reason fails the test. */
const STATED_LIMITS = new RegExp(
  [
    'Within one person, only columns and calendar periods',
    'groupings and joins, above',
    // Counting the people who lose pairs in a join takes further steps.
    'more than 32 steps in a row',
    'No value of this meets the conditions',
    "A lookup's key is a text, a number or a date",
    // A window knows the subject of a FULL JOIN by USING, and not as a coalesce of both sides.
    'would compare people with each other',
    // DISTINCT ON (subject, key) over a join on that key.
    'visit is a key, which can only be grouped by',
  ].join('|'),
);

test('generated statements over generated tables', { timeout: 60_000 + STATEMENTS * 1000 }, async () => {
  const seeds = Array.from({ length: Math.ceil(STATEMENTS / FOR_EACH_SCHEMA) }, (_, i) => FIRST + i * FOR_EACH_SCHEMA);
  const postgres = await loadPostgres();
  await using reference = await referenceWith(async (database) => {
    for (const table of seeds.flatMap(generatedTables)) {
      await database.exec(creationOf(table));
      const insert = `INSERT INTO ${table.name} SELECT * FROM json_populate_recordset(NULL::${table.name}, $1)`;
      await database.query(insert, [table.rows]);
      if (table.subject !== 'subject')
        await database.exec(`ALTER TABLE ${table.name} RENAME subject TO ${table.subject ?? 'unused'}`);
    }
  });
  let refused = 0;
  let withRows = 0;
  for (const [index, first] of seeds.entries()) {
    const tables = generatedTables(first, index);
    const catalogue = catalogueOf(tables);
    using snapshot = await snapshotOfTables(tables);
    const [domain = '', ...others] = tables.map(({ name }) => name);
    using closing = new DisposableStack();
    const hasLinks = tables.some(({ subject }) => !subject);
    const [group, numbered] = [snapshot, ...(hasLinks ? [await numberedSnapshot(tables, closing)] : [])].map((form) => {
      const vaults = [{ vault: 'north/main', domain, tables: others, snapshot: form }];
      return new LocalGroup({ catalogue, policy: aPolicy(), vaults });
    });
    for (let seed = first; seed < first + FOR_EACH_SCHEMA; seed++) {
      const text = statementOver(tables, seed);
      try {
        const report = planReport({ text, name: 'statement' }, catalogue, postgres);
        const [result] = await group!.truth(report, postgres);
        const [byRowNumbers] = numbered ? await numbered.truth(report, postgres) : [result];
        expect(byRowNumbers!.rows, text).toEqual(result!.rows);
        expectSameResult(text, result!, await reference.rows(text));
        withRows += Number(result!.rows.some((row) => row.some((cell) => cell.text !== null)));
      } catch (error) {
        if (!(error instanceof SqlError)) throw error;
        expect(error.message, text).toMatch(STATED_LIMITS);
        refused++;
      }
    }
  }
  expect(refused).toBeLessThanOrEqual(0.1 * STATEMENTS);
  expect(withRows).toBeGreaterThan(0.7 * STATEMENTS);
});
