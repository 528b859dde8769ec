/** A question buys the loss of each cell wherever the owners allow it, also before the vote for version 11. */
import { afterAll, expect, test } from 'vitest';
import { plannedForApproval, wholePlan } from '@scs/client/internal/permissions/whole-plan.ts';
import { loadPostgres } from '@scs/client/postgres';
import { signManifest } from '@scs/client/submit';
import { planReport } from '@scs/planner';
import { sealRuleNote } from '@scs/proto';
import type { Task } from '@scs/protocol/resources';
import { isCovered, partsOf, questionOf, type Pattern } from '@scs/protocol/rules';
import { decodeReportPlan, encodeSqlPlan } from '@scs/protocol/sql';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { aManifest, aSlot, CATALOGUE, SettlingGroup, TWO_SIDES, type Published } from './settling-group.ts';
import { signerIn } from './signer-steps.ts';

const postgres = await loadPostgres();
const group = await SettlingGroup.start({ protocolVersion: 10 });
afterAll(() => group[Symbol.asyncDispose]());

const BY_KIND = 'SELECT kind, avg(cents) FROM sale GROUP BY 1';

const approvalOf = (sqlPlan: string): Pattern => {
  const request = { sqlPlan, usage: 'analytics' as const, partners: [], parameters: [] };
  return { ...request, state: 'approved', parts: partsOf(request) };
};
const source = { text: BY_KIND, name: 'it' };
/** Approvals of release 9 and earlier have no losses. */
const OLDER = approvalOf(encodeSqlPlan(wholePlan(planReport(source, CATALOGUE, postgres))!));
const NEWER = approvalOf(plannedForApproval(source, {}, CATALOGUE, postgres)!.sqlPlan);

/** Each Vault takes only approved statements, and has one of these lists. */
const approving = async (...lists: readonly Pattern[][]): Promise<Published> => {
  const { address, publicKey } = actorKey('roastery');
  const slots = vaultNames.map(async (vault, i) => {
    const note = { rule: { statements: 'approved' as const }, statements: lists[i % lists.length]! };
    return aSlot(vault, { rules: [{ actor: address, sealed: (await sealRuleNote(publicKey, vault, note))! }] });
  });
  const published = await Promise.all(slots);
  return { slots: () => published };
};

const hasLosses = (sqlPlan = ''): boolean => decodeReportPlan(sqlPlan).statements.some((one) => 'losses' in one);
const covers = (approval: Pattern, { spec }: Task): boolean => isCovered(questionOf(spec, ''), [approval]);

test.each<[string, Pattern[][], boolean]>([
  ['new approvals', [[NEWER]], true],
  ['one older approval', [[NEWER], [OLDER]], false],
  ['approvals that are still to come', [[]], true],
])('with %s', async (_, lists, isBought) => {
  group.reset(await approving(...lists));
  const { err } = await group.run(['sql', BY_KIND, '--budget', '5%']);
  const answer = group.created[1]!;
  expect(hasLosses(answer?.spec.sqlPlan), err).toBe(isBought);
  expect([covers(NEWER, answer), covers(OLDER, answer)]).toEqual([true, !isBought]);

  group.published = await approving([NEWER]);
  await group.run(['sql', BY_KIND, '--budget', '5%']);
  expect(group.created).toHaveLength(2);
});

test('a new approval also holds the statement without losses', () => {
  const { statements } = decodeReportPlan(NEWER.sqlPlan!);
  expect(statements.slice(0, -1)).toEqual(decodeReportPlan(OLDER.sqlPlan!).statements);
});

/** The group runs no join, so the plan gets stand-ins for its bounds. */
const isSignedWithLosses = async (published: Published, sql: string): Promise<boolean> => {
  group.reset(published);
  const { settings, genesis } = await signerIn(group);
  const yaml = JSON.stringify(aManifest({ sql, coordination: undefined }));
  const { task } = await signManifest(
    settings,
    { yaml, file: 'it', validSeconds: 3600, missingBounds: 'stand-in' },
    genesis,
  );
  return hasLosses(task.spec.sqlPlan);
};

test('a join buys losses', async () => {
  const sql = 'SELECT kind, sum(cents) FROM sale JOIN contact USING (email) GROUP BY 1';
  expect(await isSignedWithLosses(TWO_SIDES, sql)).toBe(true);
});

test.each([
  ['sum(cents)', true],
  ['sum(cents), count(*), count(code), count(cents), sum(cents % 7)', false],
])('a report of over a thousand cells with %s buys losses if its Task has room', async (columns, hasRoom) => {
  const sql = `SELECT day, kind, ${columns} FROM sale WHERE day BETWEEN '2025-01-01' AND '2025-12-31' GROUP BY 1, 2`;
  expect(await isSignedWithLosses({}, sql)).toBe(hasRoom);
});
