/** GROUP BY vault in a group, whose real rules settle each Task with made-up sums. */
import { afterAll, beforeEach, expect, test } from 'vitest';
import { plannedForApproval, reviewRequest } from '@scs/client/internal/permissions/whole-plan.ts';
import { sqlCheck } from '@scs/client/internal/sql/text-check.ts';
import { loadPostgres } from '@scs/client/postgres';
import { send } from '@scs/operator/internal/signer/masters/group.ts';
import { mastersOf } from '@scs/operator/internal/signer/masters/masters.ts';
import { nextStep } from '@scs/operator/internal/signer/masters/next-step.ts';
import type { Step } from '@scs/operator/internal/signer/records.ts';
import { sealRuleNote } from '@scs/proto';
import { parseEpsilon, rhoOfEpsilon } from '@scs/protocol/core';
import type { Task } from '@scs/protocol/resources';
import { isCovered, partsOf, questionOf, type StatementRequest } from '@scs/protocol/rules';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aManifest, aSlot, CATALOGUE, SettlingGroup } from '../front-ends/settling-group.ts';
import { signerIn, signerSteps } from '../front-ends/signer-steps.ts';

const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());
beforeEach(() => {
  group.reset();
  group.settles = () => true;
});

const BY_SITE = 'SELECT vault, count(*) FROM person GROUP BY 1';
const WITH_TOTAL = 'SELECT vault, sum(cents) FROM sale GROUP BY ROLLUP (vault)';

interface Printed {
  readonly statements: { rows: { vault: string | null }[]; suppressed: string[][] }[];
  readonly allNotes: { code: string; text: string }[];
}
const sitesIn = ({ statements }: Printed): string[] =>
  [...statements[0]!.rows.flatMap(({ vault }) => vault ?? []), ...statements[0]!.suppressed.flat()].toSorted();
const asked = async (...args: string[]): Promise<Printed> => {
  const { out, err } = await group.run([...args, '-o', 'json']);
  if (out === '') throw new Error(err);
  return JSON.parse(out) as Printed;
};
const siteOf = ({ spec }: Task): string | undefined => spec.coordination.vaults?.names?.join();
const microRhoOf = ({ spec }: Task): number => Number(rhoOfEpsilon(parseEpsilon(spec.privacy.epsilon)));
const spentIn = (vault: string): number =>
  group.created.reduce((sum, task) => sum + ((siteOf(task) ?? vault) === vault ? microRhoOf(task) : 0), 0);

test('each Vault gets a Task of its own with the whole budget, and asking again is free', async () => {
  const explained = await group.run(['sql', BY_SITE, '--epsilon', '0.3', '--explain', '-o', 'json']);
  expect(JSON.parse(explained.out)).toMatchObject({
    tasks: vaultNames.map((vault) => ({ purpose: 'answer', epsilon: '0.3', vaults: [vault] })),
    budget: { rho: 0.045 },
  });
  const first = await asked('sql', BY_SITE, '--epsilon', '0.3');
  expect(sitesIn(first)).toEqual(vaultNames);
  expect(group.created.map((task) => `${siteOf(task)} ${task.spec.coordination.quorum}`).toSorted()).toEqual(
    vaultNames.map((vault) => `${vault} 1`),
  );
  const again = await asked('sql', BY_SITE, '--epsilon', '0.3');
  expect(again.statements[0]!.rows).toEqual(first.statements[0]!.rows);
  expect(group.created).toHaveLength(3);

  const one = group.created[0]!;
  const part = await asked('result', one.metadata.name);
  expect(sitesIn(part)).toEqual([siteOf(one)]);
  expect(part.allNotes.map(({ text }) => text).join()).toContain('only a part of the answer');
});

test('a total shares the budget, and every Task follows from the text and from one approval of it', async () => {
  await asked('sql', WITH_TOTAL, '--epsilon', '0.3');
  expect(new Set(group.created.map(siteOf))).toEqual(new Set([...vaultNames, undefined]));
  for (const vault of vaultNames) {
    expect(spentIn(vault)).toBeLessThanOrEqual(45_000);
    expect(spentIn(vault)).toBeGreaterThan(44_900);
  }
  const { sqlPlan } = plannedForApproval({ text: WITH_TOTAL, name: 'it' }, {}, CATALOGUE, await loadPostgres())!;
  const request = { sqlPlan, usage: 'analytics' as const, partners: [], parameters: [] };
  const approval = { ...request, state: 'approved' as const, parts: partsOf(request) };
  for (const task of group.created)
    expect(await sqlCheck(task, CATALOGUE)).toEqual(expect.not.objectContaining({ problem: expect.any(String) }));

  const { address, publicKey } = actorKey('roastery');
  const slots = await Promise.all(
    vaultNames.map(async (vault) => {
      const sealed = await sealRuleNote(publicKey, vault, { rule: { statements: 'approved' }, statements: [approval] });
      return aSlot(vault, { rules: [{ actor: address, sealed: sealed! }] });
    }),
  );
  group.reset({ slots: () => slots });
  await asked('sql', WITH_TOTAL, '--epsilon', '0.3');
  for (const { spec } of group.created) {
    expect(isCovered(questionOf(spec, ''), [approval])).toBe(true);
    const shown = {
      ...questionOf(spec, ''),
      sql: spec.sql,
      parameters: [],
      state: 'waiting',
    } as Partial<StatementRequest>;
    expect((await reviewRequest(shown as StatementRequest, CATALOGUE)).statement).toContain('ROLLUP (vault)');
  }
});

test('verify refuses a row by vault that several Vaults have added up', async () => {
  await asked('sql', BY_SITE, '--epsilon', '0.3');
  const { metadata, spec } = group.created[0]!;
  const { sqlPlan, sql } = spec;
  const { annotations: _, ...bare } = metadata;
  const pooled = { metadata: bare, spec: { ...spec, sqlPlan, sql, coordination: { quorum: 3 } } };
  expect((await sqlCheck({ metadata: bare, spec }, CATALOGUE)).problem).toBeUndefined();
  expect((await sqlCheck(pooled, CATALOGUE)).problem).toBeDefined();
});

test('a Vault that does not offer the table is named as missing', async () => {
  group.reset({ slots: () => vaultNames.map((vault, i) => aSlot(vault, i === 1 ? { usages: [] } : {})) });
  const answer = await asked('sql', BY_SITE, '--epsilon', '0.3');
  expect(sitesIn(answer)).toEqual(vaultNames.toSpliced(1, 1));
  expect(answer.allNotes.find(({ code }) => code === 'incomplete-result')?.text).toContain(vaultNames[1]);
});

test("a Vault that rejects its Task ends the question, and the advised quorum shows the others' rows for free", async () => {
  group.rejects = (task) => siteOf(task) === vaultNames[0];
  const { err } = await group.run(['sql', BY_SITE, '--epsilon', '0.3']);
  const [, option, quorum] = /set (\S+) to (\d)/.exec(err)!;
  const answer = await asked('sql', BY_SITE, '--epsilon', '0.3', option!, quorum!);
  group.rejects = () => false;
  expect(sitesIn(answer)).toEqual(vaultNames.slice(1));
  expect(answer.allNotes.find(({ code }) => code === 'incomplete-result')?.text).toContain('2 of 3 Vaults');
  expect(group.created.map(siteOf).filter((site) => site !== vaultNames[0])).toHaveLength(2);
});

test('submit takes one Task, and names the ways that work', async () => {
  const { err } = await group.run(['submit', '-f', '-'], { input: JSON.stringify(aManifest({ sql: BY_SITE })) });
  expect(err).toContain('Ask it with kubectl symphony sql');
  expect(group.created).toEqual([]);
});

test.each([BY_SITE, `SELECT count(*) FROM person; ${WITH_TOTAL}`])('the signer answers %s', async (sql) => {
  const steps = await signerSteps(group, { sql });
  const [last, signer] = [steps.at(-1)!, await signerIn(group)];
  await send(signer, last, last.unsent!);
  const counted = steps.reduce((sum, { microRho }) => sum + microRho!, 0);
  expect(counted).toBe(Math.max(...vaultNames.map(spentIn)));
  expect(counted).toBeLessThanOrEqual(45_000);

  const { answer, coverage } = await mastersOf(signer).answer(last);
  const printed = JSON.parse(answer.files['result.json']!) as Printed;
  expect(printed.statements).toHaveLength(sql.split(';').length);
  expect(sitesIn({ ...printed, statements: printed.statements.slice(-1) })).toEqual(vaultNames);
  expect(coverage).toMatchObject({ complete: true, answered: 3, total: 3 });
  expect(answer.warnings.map(({ text }) => text).join()).not.toContain('only a part');
});

test('under a lower quorum, the signer does without a Vault whose step has failed', async () => {
  const [applied, signer] = [aManifest({ sql: BY_SITE, coordination: { quorum: 2 } }), await signerIn(group)];
  const steps: Step[] = [];
  const retried: Step[] = [];
  while (!steps.at(-1)?.answers) {
    const record = { version: 1 as const, generation: 1, id: 'a'.repeat(20), ...applied.metadata, steps, retried };
    const step = await nextStep(signer, applied, { ...record, attempt: retried.length + 1 });
    const failure = { reason: 'QuorumUnreachable', message: '', isFree: true, isPassing: true, mayPass: true, atMs: 0 };
    if (step.only?.[0] === vaultNames[1]) retried.push({ ...step, failure });
    else steps.push(step);
    if (steps.at(-1) === step) await send(signer, step, step.unsent!);
    expect(retried.length).toBeLessThan(2);
  }
  const { answer, coverage } = await mastersOf(signer).answer(steps.at(-1)!);
  expect(sitesIn(JSON.parse(answer.files['result.json']!) as Printed)).toEqual(vaultNames.toSpliced(1, 1));
  expect(coverage).toMatchObject({ complete: false, missing: [{ vault: vaultNames[1] }] });
  expect(answer.warnings.map(({ code }) => code)).toContain('incomplete-result');
});
