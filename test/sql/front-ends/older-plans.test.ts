/** Approvals, stored answers and running questions keep the plans of release 8. */
import { hash } from 'node:crypto';
import { afterAll, expect, test } from 'vitest';
import { parse } from 'yaml';
import { plannedForApproval } from '@scs/client/internal/permissions/whole-plan.ts';
import { sqlCheck } from '@scs/client/internal/sql/text-check.ts';
import { plannerOf, PRESENTATION } from '@scs/client/internal/task/annotation.ts';
import { loadPostgres } from '@scs/client/postgres';
import { PLANNER_VERSION } from '@scs/planner';
import { sealRuleNote } from '@scs/proto';
import type { Task } from '@scs/protocol/resources';
import { isCovered, partsOf, questionOf, type Pattern } from '@scs/protocol/rules';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { symphony } from '@scs/cli/testing/cli.ts';
import { aManifest, aSlot, CATALOGUE, SettlingGroup, type Published } from './settling-group.ts';
import { signerSteps } from './signer-steps.ts';

const postgres = await loadPostgres();
const group = await SettlingGroup.start();
afterAll(() => group[Symbol.asyncDispose]());

const PLANNER_OF_RELEASE_8 = 6;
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

const asked = async (text: string, published: Published, within = group): Promise<Task> => {
  within.reset(published);
  const { err } = await within.run(['sql', text, '--budget', '5%']);
  expect(within.created, err).toHaveLength(1);
  return within.created[0]!;
};

test.each([RATE, MEDIAN])('one older approval decides the plan of %s, whose answer stays free', async (text) => {
  const approvals = [approvalOf(text), approvalOf(text, PLANNER_OF_RELEASE_8)];
  const task = await asked(text, await approving(...approvals));
  expect(approvals.map((one) => covers(one, task))).toEqual([true, true]);
  expect(await sqlCheck(task, CATALOGUE)).toMatchObject({ problem: undefined });

  group.published = {};
  expect(await group.run(['sql', text, '--budget', '5%'])).toMatchObject({ code: 0 });
  expect(group.created).toHaveLength(1);

  const { sql, sqlPlan } = task.spec;
  await group.run(['submit', '-f', '-'], { input: JSON.stringify(aManifest({ sql, sqlPlan })) });
  expect(group.created[1]!.spec.sqlPlan).toBe(sqlPlan);
});

test.each([RATE, MEDIAN])('renewed approvals get the newer plan of %s, which release 8 does not open', async (text) => {
  const task = await asked(text, await approving(approvalOf(text)));
  expect([covers(approvalOf(text), task), covers(approvalOf(text, PLANNER_OF_RELEASE_8), task)]).toEqual([true, false]);
  expect(await sqlCheck(task, CATALOGUE)).toMatchObject({ problem: undefined });
  expect(JSON.parse(task.metadata.annotations![PRESENTATION]!).format).toBeGreaterThan(4);
  await group.run(['sql', text, '--budget', '5%']);
  expect(group.created).toHaveLength(1);
});

test("an older approval outweighs two other Vaults' waiting requests for the newer plan", async () => {
  const older = approvalOf(RATE, PLANNER_OF_RELEASE_8);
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

test('an older approval keeps its bins where only the number of possible cells has changed', async () => {
  const text = `SELECT band, upper(band), percentile_cont(0.5) WITHIN GROUP (ORDER BY age)
    FROM (SELECT age, 'band ' || age / 20 AS band FROM person) banded GROUP BY 1, 2`;
  const approval = approvalOf(text, PLANNER_OF_RELEASE_8);
  expect(approvalOf(text).sqlPlan).not.toBe(approval.sqlPlan);
  expect(covers(approval, await asked(text, await approving(approval)))).toBe(true);
});

test('an approval that names its planner gets the newer bins, though its digests are the same', async () => {
  const text = `SELECT band, upper(band), percentile_cont(0.5) WITHIN GROUP (ORDER BY age)
    FROM (SELECT age, 'band ' || age / 20 AS band FROM person) banded GROUP BY 1, 2`;
  const { planner } = plannedForApproval({ text, name: 'it' }, {}, CATALOGUE, postgres)!;
  const task = await asked(text, await approving({ ...approvalOf(text), planner }));
  expect([plannerOf(task), covers(approvalOf(text), task)]).toEqual([PLANNER_VERSION, true]);
  expect(await sqlCheck(task, CATALOGUE)).toMatchObject({ problem: undefined });
  for (const change of [{}, { planner, parameters: [{ column: 'age' }] }])
    expect(plannerOf(await asked(text, await approving({ ...approvalOf(text), ...change })))).toBe(6);
});

test('an older approval keeps its bins beside a newer approval that states others', async () => {
  const text = `SELECT band, upper(band), percentile_cont(0.5) WITHIN GROUP (ORDER BY age)
    FROM (SELECT age, 'band ' || age / 20 AS band FROM person) banded GROUP BY 1, 2`;
  const older = approvalOf(text, PLANNER_OF_RELEASE_8);
  const other = { ...approvalOf(text.replace('BY age', 'BY binned(age, 40, 60)')), planner: PLANNER_VERSION };
  expect(covers(older, await asked(text, await approving([other, older])))).toBe(true);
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

test('below protocol version 9, a new request has the plan that an older owner can review', async () => {
  await using older = await SettlingGroup.start({ protocolVersion: 8 });
  const approval = approvalOf(RATE, PLANNER_OF_RELEASE_8);
  expect(covers(approval, await asked(RATE, await approving(), older))).toBe(true);
  expect(covers(approval, await asked(RATE, await approving()))).toBe(false);
});

test.each([8, 9])('a rate that is signed without seeing the rules, in a group begun at %i', async (protocolVersion) => {
  await using unseen = await SettlingGroup.start({ protocolVersion });
  const flags = ['--genesis', unseen.files.genesis, '--keys', unseen.files.keys];
  const { out, err } = await symphony(['sign', '-f', '-', ...flags], {
    input: JSON.stringify(aManifest({ sql: RATE })),
  });
  expect(out, err).toContain('sqlPlan');
  expect(covers(approvalOf(RATE, PLANNER_OF_RELEASE_8), parse(out) as Task)).toBe(protocolVersion === 8);
});

test("an older approval serves though the Vault's note has no room for it", async () => {
  const other = approvalOf(MEDIAN);
  const later = Array.from({ length: 100 }, (_, i) => ({ ...other, title: hash('sha512', String(i)) }));
  const approval = approvalOf(RATE, PLANNER_OF_RELEASE_8);
  expect(covers(approval, await asked(RATE, await approving([...later, approval])))).toBe(true);
});

test('the signer finishes a question with the plans that its first Task had', async () => {
  const sql =
    'SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY binned(cents)) FROM sale WHERE cents BETWEEN -50 AND 900';
  const older = approvalOf(sql, PLANNER_OF_RELEASE_8);
  const renewed = await approving(approvalOf(sql));
  group.reset(await approving(older));
  group.settles = () => {
    group.published = renewed;
    return true;
  };
  const steps = await signerSteps(group, { sql });
  expect(steps.map(({ unsent }) => covers(older, JSON.parse(unsent!) as Task))).toEqual([true, true]);
  expect(steps.map(({ planner }) => planner)).toEqual([6, 6]);
});

test('the signer keeps the newer plans that it has paid for, though the rules now call for older ones', async () => {
  const sql = `SELECT percentile_cont(0.5) WITHIN GROUP (ORDER BY binned(cents * (SELECT count(*) FROM person)))
    FROM sale WHERE cents BETWEEN 0 AND 100`;
  // Release 9 gave this text the newer plans under approvals too.
  const ruled = await approving();
  group.reset();
  group.settles = () => {
    if (group.created.length === 2) group.published = ruled;
    return true;
  };
  const planners = (await signerSteps(group, { sql })).map(({ planner }) => planner);
  expect(planners).toEqual([PLANNER_VERSION, PLANNER_VERSION, PLANNER_VERSION]);
});
