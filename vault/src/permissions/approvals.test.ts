/** C5: the Vault enforces a submitter's rule, whatever the masters certify. */
import { describe, expect, test } from 'vitest';
import type { SubmitterRule } from '@scs/protocol/resources';
import { cataloguePin, patternsOf, standingOf } from '@scs/protocol/rules';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { aJoin, ALDER, joiningWorld, matchingOf } from '@scs/protocol/testing/joins.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { BRAND } from '@scs/protocol/testing/sql/sql-join.ts';
import { call, column, filter, planOf, scan, text } from '@scs/protocol/testing/sql/sql.ts';
import { answerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask, type TaskBuilder } from '@scs/protocol/testing/task.ts';
import { openRuleNote } from '@scs/proto';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { journalAfter } from '../store/journaling/table.ts';
import { TaskFollower } from '../tasks/follower.ts';
import { taskRefusal } from './task-checks.ts';
import { aGroup, manifestOf, OURS, ROASTERY } from '../testing/a-group.ts';
import { bought, CATALOGUE, DOMAIN, granted } from '../testing/a-store.ts';
import { aFilledStore } from '../testing/store-for-test.ts';
import { Approvals } from './approvals.ts';
import { RuleNotes } from './rule-notes.ts';

const DAY_MS = 86_400_000;
const catalogue = cataloguePin(CATALOGUE, [], [DOMAIN]);
const ruled = (rule: Partial<SubmitterRule>, more: object = {}) =>
  manifestOf({ actors: [], rules: [{ actor: ROASTERY, ...rule }], ...more });

test.each([
  [{}, undefined],
  [{ tables: [{ name: BRAND, columns: ['email'] }], usages: ['marketing' as const], until: '2999-01-01' }, undefined],
  [{ tables: [{ name: BRAND, columns: [] }] }, 'RuleForbids'],
  [{ tables: [{ name: DOMAIN }] }, 'RuleForbids'],
  [{ usages: ['analytics' as const] }, 'RuleForbids'],
  [{ until: '2026-01-01' }, 'RuleEnded'],
  [{ statements: 'approved' as const }, 'StatementNotApproved'],
  [{ actor: actorKey('stranger').address }, 'ActorNotPermitted'],
])('under %j, its side of a join gets %s', (rule, code) => {
  const world = joiningWorld();
  const domains = [{ name: BRAND, usages: ['marketing'], classes: ['query'] }];
  const { genesis, genesisDigest } = world;
  const context = {
    genesis,
    genesisDigest,
    manifest: ruled(rule, { domains, matching: matchingOf() }),
    store: { vault: ALDER },
  };
  expect(taskRefusal(world.task(world.submit(aJoin())), context)?.code).toBe(code);
});

const aVault = async (rule: Partial<SubmitterRule>) => {
  const { store } = await aFilledStore(['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted), OURS);
  const { masters, context } = aGroup(store, undefined, ruled(rule));
  const { world } = masters;
  const clock = { now: Date.now() };
  const open = () => Approvals.open(store, context.manifest, () => clock.now);
  const approvals = await open();
  const reconcile = (uid: string) =>
    new TaskFollower({ ...context, approvals, log: silent }).reconcile(world.task(uid));
  /** Returns the Vault's refusal, or else the state of its part. */
  const answerTo = async (task: TaskBuilder): Promise<string> => {
    const uid = world.submit(task.quorum(1).choosing(OURS));
    await reconcile(uid);
    const [part] = world.task(uid).parts;
    return part?.refusal ? `${part.refusal.code}: ${part.refusal.message}` : String(part?.state);
  };
  return { store, world, context, clock, open, approvals, reconcile, answerTo };
};

test('a share of the budget is used up, and returns with the budget', async () => {
  const { store, answerTo } = await aVault({ budgetPercent: 30 });
  const first = aTask().asking();
  expect(await answerTo(first)).toBe('reserved');
  await store.commit(first.uid, 125_000n, undefined);
  expect(await answerTo(aTask().asking())).toMatch(/^ShareExhausted: /);
  await store.replenish('marketing', 1);
  expect(await answerTo(aTask().asking())).toBe('reserved');
});

describe('with approved statements only', () => {
  const coffee = () => aTask().asking().query('coffee').epsilon('0.1');

  test('a statement waits once and for free, is approved, and is withdrawn', async () => {
    const { store, approvals, answerTo } = await aVault({ statements: 'approved' });
    expect(await answerTo(coffee())).toMatch(/^ApprovalPending: /);
    expect(await answerTo(coffee().epsilon('0.2'))).toMatch(/^ApprovalPending: /);
    expect(await store.unfinished()).toEqual([]);
    expect(approvals.requests).toMatchObject([
      {
        number: 1,
        state: 'waiting',
        reads: [{ column: 'product_group' }, { column: 'age_group' }],
        // The task costs 2.15 SYM. An operator gets 40 %, and one of two executors 12.5 %.
        cost: { microRho: '5000', limit: '500000', earnings: '1.12875' },
      },
    ]);
    await approvals.decide({ kind: 'approve', number: 1, parameters: [] });
    expect(await answerTo(coffee())).toBe('reserved');
    expect(await answerTo(coffee().usage('analytics'))).toMatch(/^ApprovalPending: /);
    await approvals.decide({ kind: 'decline', number: 1, reason: 'The contract has ended.' });
    expect(await answerTo(coffee())).toMatch(/^ApprovalDeclined: .*: The contract has ended\.$/);
  });

  test('approving again without parameters allows only the constants that were asked for', async () => {
    const { approvals, answerTo } = await aVault({ statements: 'approved' });
    const aged = (group: string) =>
      coffee().sql(planOf([scan('age_group'), filter(0, call('eq', column('age_group'), text(group)))]));
    await answerTo(aged('under_45'));
    await approvals.decide({ kind: 'approve', number: 1, parameters: [{ column: 'age_group' }] });
    expect(await answerTo(aged('45_and_over'))).toBe('reserved');
    await approvals.decide({ kind: 'approve', number: 1, parameters: [] });
    expect(await answerTo(aged('45_and_over'))).toMatch(/^ApprovalPending: /);
    expect(await answerTo(aged('under_45'))).toBe('reserved');
  });

  test("the cells' losses need an approval of their own, and a decline holds with or without them", async () => {
    const { approvals, answerTo } = await aVault({ statements: 'approved' });
    const byAge = [{ value: column('age_group'), cells: ['under_45', '45_and_over'] }];
    const counting = (weight?: number) =>
      coffee().sql(planOf([scan('age_group')], byAge, [], weight ? { losses: [{ sum: 0, weight }] } : {}));
    await answerTo(counting());
    await approvals.decide({ kind: 'approve', number: 1, parameters: [] });
    expect(await answerTo(counting(1))).toMatch(/^ApprovalPending: /);
    await approvals.decide({ kind: 'approve', number: 2, parameters: [] });
    expect(await answerTo(counting(2))).toBe('reserved');
    await approvals.decide({ kind: 'decline', number: 2, reason: 'No.' });
    expect(await answerTo(counting())).toMatch(/^ApprovalDeclined: /);
    const [plain, measuring] = approvals.requests;
    expect(standingOf(measuring!, patternsOf(plain!), 0).state).toBe('declined');
  });

  test('a request outlasts a restart, is in the journal, and expires', async () => {
    const { store, approvals, answerTo, open, clock } = await aVault({ statements: 'approved', waitDays: 2 });
    await answerTo(coffee());
    expect((await open()).requests).toEqual(approvals.requests);
    const journal = await store.database.read((sql) => journalAfter(sql, 0n));
    expect(Buffer.from(journal.at(-1)!.entry).toString()).toContain('"kind":"request"');
    clock.now += 2 * DAY_MS;
    expect(approvals.waiting).toBe(0);
    await answerTo(coffee());
    expect([approvals.waiting, approvals.requests.length]).toEqual([1, 2]);
  });

  test("it is asked too where another Vault's request has ended the task", async () => {
    const { world, approvals, reconcile } = await aVault({ statements: 'approved' });
    const uid = world.submit(coffee().quorum(3));
    world.block(answerCommand(world, world.task(uid), 'birch/shoppers', 1n, { code: 'ApprovalPending', message: '' }));
    expect(world.task(uid).state).toBe('rejected');
    await reconcile(uid);
    expect(approvals.waiting).toBe(1);
  });

  test('a request that another approval covers waits no longer, and lapses with that one', async () => {
    const { approvals, answerTo } = await aVault({ statements: 'approved' });
    const plan = planOf([scan('age_group')]);
    await answerTo(coffee().sql(plan));
    const planned = { sql: 'SELECT', sqlPlan: encodeSqlPlan(plan), catalogue };
    await approvals.decide({ kind: 'add', submitter: ROASTERY, usage: 'marketing', parameters: [], planned });
    expect([approvals.waiting, await answerTo(coffee().sql(plan))]).toEqual([0, 'reserved']);
    await approvals.decide({ kind: 'decline', number: 2, reason: 'No more.' });
    expect(await answerTo(coffee().sql(plan))).toMatch(/^ApprovalDeclined: /);
  });

  test('a decision that does not fit is refused, and a Vault that takes no requests keeps none', async () => {
    const { approvals, answerTo } = await aVault({ statements: 'approved', waitDays: 0 });
    expect(await answerTo(coffee())).toMatch(/^StatementNotApproved: /);
    const planned = { sql: 'SELECT', sqlPlan: encodeSqlPlan(planOf([scan('age_group')])), catalogue };
    const added = { kind: 'add', submitter: ROASTERY, usage: 'marketing', parameters: [], planned } as const;
    const refusalOf = (changes: object) => approvals.decide({ ...added, parameters: [], ...changes }).catch(String);
    expect(await refusalOf({ kind: 'approve', number: 1 })).toMatch(/no request 1/);
    expect(await refusalOf({ submitter: actorKey('stranger').address })).toMatch(/add to spec.rules/);
    expect(await refusalOf({ parameters: [{ column: 'day' }] })).toMatch(/compares day with no constant/);
    expect(approvals.requests).toEqual([]);
  });

  test('only its submitter can open the note on a rule, which changes only with its content', async () => {
    const { context, approvals, answerTo } = await aVault({ statements: 'approved', budgetPercent: 50 });
    const quotas = [{ tasksPerDay: 9 }, { actor: actorKey('stranger').address, tasksPerDay: 1 }];
    const notes = new RuleNotes({ ...context, manifest: { ...context.manifest, quotas }, approvals });
    const sealedNow = async (): Promise<string> => {
      await notes.refresh();
      return notes.report!.rules[0]!.sealed;
    };
    await answerTo(coffee());
    const sealed = await sealedNow();
    expect(await sealedNow()).toBe(sealed);
    expect(await openRuleNote(actorKey('roastery').seed, OURS, sealed)).toMatchObject({
      rule: { budgetPercent: 50 },
      quotas: [{ tasksPerDay: 9 }],
      statements: [{ state: 'waiting' }],
    });
    expect(await openRuleNote(actorKey('stranger').seed, OURS, sealed)).toBeUndefined();
    expect(await openRuleNote(actorKey('roastery').seed, 'birch/shoppers', sealed)).toBeUndefined();
  });
});

test("an accepted key takes over the old one's requests", async () => {
  const { store, clock, answerTo } = await aVault({ statements: 'approved' });
  await answerTo(aTask().asking());
  const to = actorKey('stranger').address;
  const renewed = await Approvals.open(
    store,
    ruled({ actor: to }, { keyChanges: [{ from: ROASTERY, to }] }),
    () => clock.now,
  );
  expect([renewed.of(to).length, renewed.of(ROASTERY), renewed.unruled]).toEqual([1, [], []]);
});

describe('with an approved study', () => {
  const planFor = (group: string) =>
    planOf([scan('age_group'), filter(0, call('eq', column('age_group'), text(group)))]);
  /** It costs 5,000 micro-rho. */
  const asking = (group: string) => aTask().epsilon('0.1').sql(planFor(group));
  const common = { submitter: ROASTERY, usage: 'marketing' } as const;
  const aStudy = (name: string, microRho: number, ...groups: string[]) => {
    const steps = groups.map((group) => ({ name: group, sqlPlan: encodeSqlPlan(planFor(group)) }));
    return {
      ...common,
      kind: 'study' as const,
      study: { name, microRho: String(microRho), page: [], steps, catalogue },
    };
  };

  test('its steps share one total, which only a released reservation or the owners raise', async () => {
    const { store, approvals, answerTo, open } = await aVault({ statements: 'approved' });
    await approvals.decide(aStudy('ages', 10_000, 'under_45', '45_and_over'));
    const spent = asking('under_45');
    const released = asking('45_and_over');
    expect([await answerTo(spent), await answerTo(released)]).toEqual(['reserved', 'reserved']);
    await store.commit(spent.uid, 5000n, undefined);
    await store.replenish('marketing', 1);
    expect(await answerTo(asking('under_45'))).toMatch(/^StudyExhausted: .*nothing is left/);
    await store.release(released.uid);
    expect(await answerTo(asking('under_45'))).toBe('reserved');

    await approvals.decide({ kind: 'decline', number: 1, reason: 'The board objects.' });
    expect(await answerTo(asking('under_45'))).toMatch(/^ApprovalDeclined: /);
    await approvals.decide({ ...aStudy('ages', 15_000, 'under_45'), seen: approvals.requests });
    expect(await answerTo(asking('under_45'))).toBe('reserved');
    expect(await answerTo(asking('under_45'))).toMatch(/^StudyExhausted: /);
    expect(await (await open()).listed()).toMatchObject([{ number: 1, study: { taken: '15000' } }]);
    expect(await answerTo(asking('45_and_over'))).toMatch(/^ApprovalPending: /);
  });

  test("a task's name chooses only among the studies that cover it, and a plain approval has no total", async () => {
    const { approvals } = await aVault({ statements: 'approved' });
    await approvals.decide(aStudy('first', 1, 'under_45'));
    await approvals.decide(aStudy('second', 2, 'under_45'));
    await approvals.decide(aStudy('other', 3, '45_and_over'));
    const sqlPlan = encodeSqlPlan(planFor('under_45'));
    const totalFor = (task: string) => approvals.totalFor(ROASTERY, { ...common, partners: [], sqlPlan }, task);
    expect(['first-a', 'second-a', 'other-a'].map(totalFor)).toMatchObject([
      { request: 1 },
      { request: 2 },
      { request: 2 },
    ]);
    await approvals.decide({ ...common, kind: 'add', parameters: [], planned: { sql: '', sqlPlan, catalogue } });
    expect(totalFor('first-a')).toBeUndefined();
  });
});
