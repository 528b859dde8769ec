/**
 * Grants consent for all subjects of a file at once, on a ground that the owner states with `import
 * --grant --basis` (rule C4). Such a grant is dated `GROUND_TIME`, before any
 * decision. So every revocation wins over it, even one that is imported later.
 */
import type { ConsentKind } from '@scs/protocol/resources';
import { importNote } from '@scs/ingest';
import { addConsents, addedConsents, GROUND_TIME, objectionsSql } from '../../store/subjects/consents.ts';
import { enrol } from '../../store/subjects/people.ts';
import { everErasedSql, mayHaveNoSql, wishesSql } from '../../store/subjects/wishes.ts';
import type { ImportStep, Loaded } from './import-request.ts';
import { leaveOut } from './staged-people.ts';
import type { Sql } from '../../store/database/database.ts';
import type { AccountRange } from '../../store/subjects/accounts.ts';

export interface Ground {
  readonly usages: readonly ConsentKind[];
  /** The owner's words, which each subject is shown. */
  readonly basis: string;
  /** The time of the statement, as Unix time in milliseconds. */
  readonly time: number;
}

const askedSql = (people: string, usages: Ground['usages']): string =>
  `(SELECT DISTINCT id, usage FROM ${people}, unnest(['${usages.join("', '")}']) u(usage))`;
/** Selects (id, usage): the usages on which these people have no decision. */
const undecidedSql = (people: string, usages: Ground['usages']): string =>
  `${askedSql(people, usages)} ANTI JOIN ${wishesSql('true')} USING (id, usage)`;
const MAY_OBJECT = `id IN ${mayHaveNoSql('true')}`;

/** Grants the usages to those in the temporary table `people` who never decided on them. */
const grantToUndecided = async (sql: Sql, ground: Ground, accounts: AccountRange): Promise<Loaded> => {
  const { basis, usages } = ground;
  const time = BigInt(ground.time);
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE entries AS SELECT id, usage, true AS granted, ${GROUND_TIME}::BIGINT AS time
       FROM ${undecidedSql('people', usages)}`,
  );
  const objecting = `entries WHERE id IN (SELECT id FROM ${objectionsSql(MAY_OBJECT)})`;
  const objectors = await sql.countRows(`(SELECT DISTINCT id FROM ${objecting})`);
  await addConsents(sql, 'entries');
  await sql.run('INSERT INTO grounds SELECT id, usage, $basis, $time::BIGINT FROM entries', { basis, time });
  const rows = await sql.countRows('entries');

  const revoked = await sql.countRows(
    `(SELECT DISTINCT id FROM ${wishesSql(MAY_OBJECT)} SEMI JOIN ${askedSql('people', usages)} USING (id, usage) GROUP BY id, usage HAVING max(moment) % 2 = 1)`,
  );
  const journaled = async function* (): AsyncGenerator<object, void> {
    for await (const part of addedConsents(sql, 'entries', accounts)) yield { ...part, ground: { basis, time } };
  };
  return {
    rows,
    duplicates: 0n,
    replaced: 0n,
    deleted: 0n,
    unmatched: [],
    notes: [
      importNote('ground-recorded')`${ground.usages.join(' and ')}: ${rows} grants on the ground "${basis}"`,
      ...(revoked > 0n ? [importNote('grants-withheld')`${revoked} subjects have revoked, and stay so`] : []),
      ...(objectors > 0n
        ? [importNote('grants-withheld')`${objectors} subjects object to another usage, and don't count while they do`]
        : []),
    ],
    journaled: journaled(),
  };
};

/** Grants the usages to the file's known subjects who never decided on them, nor were erased. */
export const loadGrants = async ({ sql, staged, subjectKey }: ImportStep, ground: Ground): Promise<Loaded> => {
  await sql.run('DELETE FROM people WHERE id IS NULL');
  const unmatched = await leaveOut(sql, staged, `id IN ${everErasedSql('true')}`, 'Erased');
  const granted = await grantToUndecided(sql, ground, await enrol(sql, subjectKey, staged.subjects));
  const note = importNote('grants-withheld');
  const erased = unmatched.map(({ rows }) => note`${Number(rows)} rows are of erased subjects, who get no grant`);
  return { ...granted, unmatched, notes: [...granted.notes, ...erased] };
};
