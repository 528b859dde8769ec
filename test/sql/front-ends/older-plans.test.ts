/**
 * Approvals and running questions keep the plans of the last release. `../next-planner.long.test.ts` runs this too, under
 * a planner whose plans differ.
 */
import { hash } from 'node:crypto';
import { afterAll, expect, test } from 'vitest';
import { plannedForApproval } from '@scs/client/internal/permissions/whole-plan.ts';
import { sqlCheck } from '@scs/client/internal/sql/text-check.ts';
import { plannerOf } from '@scs/client/internal/task/annotation.ts';
import { loadPostgres } from '@scs/client/postgres';
import { OLDEST_PLANNER, PLANNER_VERSION } from '@scs/planner';
import { sealRuleNote } from '@scs/proto';
import type { Task } from '@scs/protocol/resources';
import { isCovered, partsOf, questionOf, type Pattern } from '@scs/protocol/rules';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aManifest, aSlot, CATALOGUE, SettlingGroup, type Published } from './settling-group.ts';
import { signerSteps } from './signer-steps.ts';

const postgres = await loadPostgres();
const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());

const RATE = 'SELECT count(*), count(*) FILTER (WHERE left_us) FROM person';
const MEDIAN = 'SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY binned(age - 20)) FROM person';

const approvalOf = (text: string, planner?: number): Pattern => {
  const { sqlPlan } = plannedForApproval({ text, name: 'it', planner }, {}, CATALOGUE, postgres)!;
  const request = { sqlPlan, usage: 'analytics' as const, partners: [], parameters: [] };
  return { ...request, state: 'approved', parts: partsOf(request) };
};
const covers = (approval: Pattern, { spec }: Task): boolean => isCovered(questionOf(spec, ''), [approval]);

/** Each Vault takes only approved statements, and has one of these approvals. */
const approving = async (...approvals: readonly (Pattern | Pattern[])[]): Promise<Published> => {
  const { address, publicKey } = actorKey('roastery');
  const slots = await Promise.all(
    vaultNames.map(async (vault, i) => {
      const statements = approvals.length > 0 ? [approvals[i % approvals.length]!].flat() : [];
      const sealed = await sealRuleNote(publicKey, vault, { rule: { statements: 'approved' }, statements });
      return aSlot(vault, { rules: [{ actor: address, sealed: sealed! }] });
    }),
  );
  return { slots: () => slots };
};

const asked = async (text: string, published: Published): Promise<Task> => {
  group.reset(published);
  const { err } = await group.run(['sql', text, '--budget', '5%']);
  expect(group.created, err).toHaveLength(1);
  return group.created[0]!;
};

test.each([RATE, MEDIAN])('one older approval decides the plan of %s, which a manifest keeps', async (text) => {
  const approvals = [approvalOf(text), approvalOf(text, OLDEST_PLANNER)];
  const task = await asked(text, await approving(...approvals));
  expect(approvals.map((one) => covers(one, task))).toEqual([true, true]);
  expect(await sqlCheck(task, CATALOGUE)).toMatchObject({ problem: undefined });

  group.published = {};
  const { sql, sqlPlan } = task.spec;
  await group.run(['submit', '-f', '-'], { input: JSON.stringify(aManifest({ sql, sqlPlan })) });
  expect(group.created[1]!.spec.sqlPlan).toBe(sqlPlan);
});

test.each([RATE, MEDIAN])('renewed approvals get the newer plan of %s', async (text) => {
  const task = await asked(text, await approving(approvalOf(text)));
  expect([covers(approvalOf(text), task), plannerOf(task)]).toEqual([true, PLANNER_VERSION]);
  expect(await sqlCheck(task, CATALOGUE)).toMatchObject({ problem: undefined });
  await group.run(['sql', text, '--budget', '5%']);
  expect(group.created).toHaveLength(1);
});

test("an older approval outweighs two other Vaults' waiting requests for the newer plan", async () => {
  const older = approvalOf(RATE, OLDEST_PLANNER);
  const question = questionOf((await asked(RATE, {})).spec, '');
  const request = { ...question, parameters: [] };
  const waiting: Pattern = { ...request, state: 'waiting', parts: partsOf(request) };
  expect(covers(older, await asked(RATE, await approving(older, waiting, waiting)))).toBe(true);
});

test('a report with a preliminary Task gets the newest planner under approvals too', async () => {
  const text = `SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY binned(age * (SELECT count(*) FROM person)))
    FROM person`;
  const approval = approvalOf(text);
  group.reset(await approving(approval));
  const { err } = await group.run(['sql', text, '--budget', '5%']);
  expect(group.created.map(plannerOf), err).toEqual([PLANNER_VERSION, PLANNER_VERSION]);
  expect(covers(approval, group.created[0]!)).toBe(true);
});

test('a parameter that leads to other bins stays approved', async () => {
  const until = (day: string): string => `SELECT since, percentile_cont(0.5) WITHIN GROUP (ORDER BY 3 * age) FROM person
    WHERE since BETWEEN '2026-01-01' AND '${day}' GROUP BY 1`;
  const request = { ...approvalOf(until('2026-01-07')), parameters: [{ column: 'since' }] };
  const approval = { ...request, parts: partsOf(request) };
  group.reset(await approving(approval));
  const { sqlPlan } = JSON.parse((await signerSteps(group, { sql: until('2026-03-31') }))[0]!.unsent!).spec;
  expect(isCovered({ usage: 'analytics', partners: [], sqlPlan }, [approval])).toBe(true);
});

test('the approval of a rate covers its part alone', async () =>
  expect(covers(approvalOf(RATE), await asked(RATE.replace('count(*), ', ''), {}))).toBe(true));

test("an older approval serves though the Vault's note has no room for it", async () => {
  const other = approvalOf(MEDIAN);
  const later = Array.from({ length: 100 }, (_, i) => ({ ...other, title: hash('sha512', String(i)) }));
  const approval = approvalOf(RATE, OLDEST_PLANNER);
  expect(covers(approval, await asked(RATE, await approving([...later, approval])))).toBe(true);
});

test('the signer finishes a question with the plans that its first Task had', async () => {
  const sql =
    'SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY binned(cents)) FROM sale WHERE cents BETWEEN -50 AND 900';
  const older = approvalOf(sql, OLDEST_PLANNER);
  const renewed = await approving(approvalOf(sql));
  group.reset(await approving(older));
  group.settles = () => {
    group.published = renewed;
    return true;
  };
  const steps = await signerSteps(group, { sql });
  expect(steps.map(({ unsent }) => covers(older, JSON.parse(unsent!) as Task))).toEqual([true, true]);
  expect(steps[1]!.planner).toBe(steps[0]!.planner);
});

test.each([
  [{}, /has the older method/],
  [{ method: 'weighted' }, /does not measure each term's bias/],
])('a stored fit with %j stays free, and says what it lacks', async (method, note) => {
  const args = ['fit', 'linear', 'SELECT subject, age, left_us FROM person', '--label', 'age', '--budget', '5%'];
  group.reset();
  await group.run(args);
  const { fit } = group.created[0]!.spec;
  Object.assign(fit!, { method: undefined, revision: undefined }, method);
  const { out, err } = await group.run(args);
  expect([group.created.length, out + err]).toEqual([1, expect.stringMatching(note)]);
  await group.run([...args, '--fresh']);
  expect(group.created[1]!.spec.fit).toMatchObject({ method: 'weighted', revision: 2 });
});

test('a fee limit below the price refuses a regression, and the price that it names gets the weighted method', async () => {
  const args = ['fit', 'linear', 'SELECT subject, age, left_us FROM person', '--label', 'age', '--budget', '5%'];
  group.reset();
  const { err } = await group.run([...args, '--max-fee', '1']);
  expect([group.created, err]).toEqual([[], expect.stringContaining('FeeAboveMaximum')]);
  const price = Math.max(...[...err.matchAll(/([\d.]+) SYM/g)].map(([, amount]) => Number(amount)));
  await group.run([...args, '--max-fee', `${price}`]);
  expect(group.created).toMatchObject([{ spec: { fit: { method: 'weighted' } } }]);
});
