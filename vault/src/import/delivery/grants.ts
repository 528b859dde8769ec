/**
 * Grants consent for all subjects of a file at once, on a ground that the owner states with `import
 * --grant --basis` (rule C4). Such a grant is dated `GROUND_TIME`, before any decision. So every
 * revocation wins over it, even one that is imported later.
 */
import type { ConsentKind } from '@scs/protocol/resources';
import { importNote, type ImportNote } from '@scs/ingest';
import type { UnmatchedCount } from '@scs/ingest/staging';
import { addConsents, addedConsents, GROUND_TIME, LATEST_CONSENT_SQL } from '../../store/subjects/consents.ts';
import { enrol } from '../../store/subjects/people.ts';
import { carryRevocations } from './consents.ts';
import type { ImportStep, Loaded } from './import-request.ts';
import { leaveOut } from './staged-people.ts';

export interface Ground {
  readonly usages: readonly ConsentKind[];
  /** The owner's words, which each subject is shown. */
  readonly basis: string;
  /** The time of the statement, as Unix time in milliseconds. */
  readonly time: number;
}

/** Says who got no grant: the subjects who have revoked, and those who were erased. */
const withheldNotes = (revoked: bigint, erased: readonly UnmatchedCount[]): ImportNote[] => {
  const note = importNote('grants-withheld');
  const notes: ImportNote[] = [];
  if (revoked > 0n) notes.push(note`${revoked} subjects have revoked, and stay so`);
  for (const { rows } of erased) notes.push(note`${Number(rows)} rows are of erased subjects, who get no grant`);
  return notes;
};

/** Grants the usages to the file's known subjects who never decided on them, nor were erased. */
export const loadGrants = async ({ sql, staged, subjectKey }: ImportStep, ground: Ground): Promise<Loaded> => {
  const { basis } = ground;
  const time = BigInt(ground.time);
  await sql.run('DELETE FROM people WHERE id IS NULL');
  const unmatched = await leaveOut(sql, staged, 'id IN (SELECT id FROM erasures)', 'Erased');
  const accounts = await enrol(sql, subjectKey, staged.subjects);

  // `people` has the file's subjects. Each gets a grant for each usage without a decision.
  const asked = `(SELECT DISTINCT id, usage FROM people, unnest(['${ground.usages.join("', '")}']) u(usage))`;
  await sql.run(
    `CREATE OR REPLACE TEMP TABLE entries AS SELECT id, usage, true AS granted, ${GROUND_TIME}::BIGINT AS time
       FROM ${asked} ANTI JOIN consents USING (id, usage)`,
  );
  await addConsents(sql, 'entries');
  await sql.run('INSERT INTO grounds SELECT id, usage, $basis, $time::BIGINT FROM entries', { basis, time });
  const rows = await sql.countRows('entries');

  // A subject may have revoked under another spelling of their name.
  const carried = await carryRevocations(sql, subjectKey);
  const revoked = await sql.countRows(
    `(SELECT DISTINCT id FROM consents SEMI JOIN ${asked} USING (id, usage) GROUP BY id, usage HAVING NOT ${LATEST_CONSENT_SQL})`,
  );
  const journaled = async function* (): AsyncGenerator<object, void> {
    for await (const part of addedConsents(sql, 'entries', accounts)) yield { ...part, ground: { basis, time } };
  };
  return {
    rows,
    duplicates: 0n,
    replaced: 0n,
    deleted: 0n,
    unmatched,
    notes: [
      importNote('ground-recorded')`${ground.usages.join(' and ')}: ${rows} grants on the ground "${basis}"`,
      ...withheldNotes(revoked, unmatched),
      ...carried,
    ],
    journaled: journaled(),
  };
};
