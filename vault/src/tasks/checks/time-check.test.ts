/** A report that can't end in time is refused before it costs any budget (rules B2, B4). */
import { expect, test } from 'vitest';
import { demandsOf } from '@scs/executor/demands';
import { aCatalogueOfNumbers } from '@scs/protocol/testing/genesis.ts';
import { ofKind } from '@scs/protocol/testing/plans.ts';
import { planOf, scan } from '@scs/protocol/testing/sql/sql.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { aGroup, genesisFor, OURS } from '../../testing/a-group.ts';
import { bought, granted } from '../../testing/a-store.ts';
import { aFilledStore } from '../../testing/store-for-test.ts';
import { TaskFollower } from '../follower.ts';
import { partOf } from '../../masters/duty.ts';
import { timeProblem } from './time-check.ts';

const PEOPLE = ['ann', 'bob', 'cem'];

test('B4: a report that the window is too short for reserves nothing, and is told what works', async () => {
  const { store } = await aFilledStore(PEOPLE.map(bought), PEOPLE.map(granted), OURS);
  const { masters, context } = aGroup(store, { ...genesisFor(4), catalogue: aCatalogueOfNumbers() });
  const { world } = masters;
  const { policy } = context.genesis;
  const answered = async (name: string, executionMs: number) => {
    const task = aTask().asking().named(name);
    const uid = world.submit(task.sql(planOf([scan()])));
    const genesis = { ...context.genesis, policy: { ...policy, windows: { ...policy.windows, executionMs } } };
    await new TaskFollower({ ...context, genesis, log: silent }).reconcile(world.task(uid));
    return { record: world.task(uid), reservation: await store.reservation(uid) };
  };

  const refused = await answered('refused', 1);
  expect(refused.reservation).toBeUndefined();
  expect(partOf(refused.record, OURS)!.state).toBe('refused');
  expect(JSON.stringify(partOf(refused.record, OURS))).toMatch(/ReportTooSlow.*split it/);

  const { record, reservation } = await answered('served', policy.windows.executionMs);
  expect(reservation?.state).toBe('reserved');
  const problemWith = (records: number, plan = record.plan!) =>
    timeProblem({ record: { ...record, plan }, vault: OURS, policy, size: { records, ranges: 1 } });
  expect(problemWith(2 ** 24)).toBeUndefined();
  const { recordCap: _, ...uncapped } = record.plan!;
  expect(problemWith(2 ** 27, uncapped)).toMatch(/memory.*split the report/);
  expect(problemWith(2 ** 27)).toBeUndefined();
  expect(problemWith(2 ** 34)).toMatch(/outlast/);
});

test('B4: a free refusal goes by no finer size than a power of two', async () => {
  const { store } = await aFilledStore(PEOPLE.map(bought), PEOPLE.map(granted), OURS);
  const asked = { task: 't', submitter: 'x', nonce: 'n', domain: 'retail.purchase', ask: 1n, limit: 9n };
  expect(await store.reserve({ ...asked, usage: 'marketing', timeProblem: JSON.stringify })).toMatchObject({
    message: '{"records":4,"ranges":1}',
  });
});

test("B4: a report, and no other task, needs a window of more than twice the executor's time", () => {
  const world = World.ready();
  const { policy } = world.genesis;
  const report = world.task(world.submit(aTask().sql(planOf([scan()]))));
  const problemIn = (executionMs: number, record = report) =>
    timeProblem({
      record,
      vault: OURS,
      policy: { ...policy, windows: { ...policy.windows, executionMs } },
      size: { records: 2 ** 24, ranges: 1 },
    });
  // A Vault of size band 1 has 2^14 subjects at most.
  const ms = demandsOf(report.plan!).workMs({ records: 2 ** 24, subjects: 2 ** 14 });
  expect(problemIn(2 * ms)).toMatch(/outlast/);
  expect(problemIn(2 * ms + 1)).toBeUndefined();
  expect(problemIn(ms, world.task(world.submit(aTask().asking())))).toBeUndefined();
  const plan = ofKind('report', report.plan);
  const broken = { ...plan, sql: { ...plan.sql, relations: [] } };
  expect(problemIn(Infinity, { ...report, plan: broken })).toMatch(/can't be compiled/);
});
