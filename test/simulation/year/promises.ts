/** The promises that must hold after every event of a simulated year. */
import { expect } from 'vitest';
import type { PlainAnswer } from '@scs/client';
import type { TaskRecord } from '@scs/protocol/task';
import type { SubjectUse } from '@scs/vault/internal/store/subjects/subject-view.ts';
import { nameOf, TABLE } from './patients.ts';
import type { Pilot } from './pilot.ts';
import type { Site } from './site.ts';

const COUNT = `SELECT count(*) AS patients FROM ${TABLE}`;
export const QUESTION = ['sql', COUNT, '--fresh', '-o', 'json'];
export const OF_ANY_SITE = ['--quorum', '1', '--budget', '0.2%', '-o', 'json'];
/** This patient never revokes, and so is charged for every task. */
export const FAITHFUL = 0;

/** The executor counts in fixed point. */
const ONE_PERSON = 2 ** 24;

const sum = (amounts: readonly bigint[]): bigint => amounts.reduce((all, one) => all + one, 0n);

/** Noise exceeds one and a half widths of a 95 % interval once in 200 million answers. */
export const expectNear = (printed: string, truth: number): PlainAnswer => {
  const answer = JSON.parse(printed) as PlainAnswer;
  const { value, low, high } = answer.statements[0]!.rows[0]!['patients'] as Record<'value' | 'low' | 'high', number>;
  expect(Math.abs(value - truth)).toBeLessThan(1.5 * (high - low));
  return answer;
};

/** Noise would hide one revoked person, so the model judges each site's exact count. */
const expectAsDeclared = ({ masters, sites }: Pilot, printed: string): TaskRecord => {
  const { name, coverage } = (JSON.parse(printed) as PlainAnswer).tasks.at(-1)!;
  const task = masters.tasks.find((one) => one.name === name)!;
  const counts = sites.flatMap(({ vault, computed, declared }) =>
    (computed.get(task.uid) ?? []).map(([exact]) => ({ vault, declared, count: Number(exact) / ONE_PERSON })),
  );
  for (const { vault, declared, count } of counts) {
    const breach = declared.breachBy(task.spec.submitter, count);
    if (breach) throw new Error(`${vault}: ${breach}`);
  }
  expect(counts.map(({ vault }) => vault)).toEqual(task.survivors);
  expect(coverage?.complete).toBe(counts.length === sites.length);
  expectNear(
    printed,
    counts.reduce((all, { count }) => all + count, 0),
  );
  return task;
};

export const expectAnswer = async (pilot: Pilot): Promise<void> => {
  const { survivors } = expectAsDeclared(pilot, await pilot.must(...QUESTION));
  expect(survivors).toEqual(pilot.sites.map(({ vault }) => vault));
};

/** Asks during a fault. A site may stay away, but one that answers must do so as declared. */
export const askWhoeverAnswers = async (pilot: Pilot, statement = COUNT): Promise<TaskRecord> =>
  expectAsDeclared(pilot, await pilot.must('sql', statement, '--fresh', ...OF_ANY_SITE));

/** Each task that saw records is in the Vault's own ledger, and no year is overspent. */
export const expectBudgetKept = async ({ world }: Pilot, site: Site): Promise<void> => {
  const computed = [...site.computed.keys()].map((uid) => world.task(uid));
  const { subjectLimitMicroRho, vaultsPerPerson = 1 } = world.genesis.policy.privacy;
  const years = Map.groupBy(computed, ({ history }) => new Date(history[0]!.time).getUTCFullYear());
  for (const tasks of years.values())
    expect(sum(tasks.map(({ plan }) => plan!.microRho))).toBeLessThanOrEqual(
      subjectLimitMicroRho.analytics / BigInt(vaultsPerPerson),
    );
  const uses = (await site.must('subject', { subject: nameOf(FAITHFUL) }))['uses'] as SubjectUse[];
  const charges = new Map(
    uses.filter(({ state }) => state !== 'released').map(({ task, microRho }) => [task, BigInt(microRho)]),
  );
  expect(computed.map(({ uid }) => charges.get(uid))).toEqual(computed.map(({ plan }) => plan!.microRho));
};

export const expectErasuresKept = async (site: Site): Promise<void> => {
  for (const patient of site.declared.erased)
    expect(await site.command('subject', { subject: nameOf(patient) })).toMatchObject({ code: 'SubjectUnknown' });
};
