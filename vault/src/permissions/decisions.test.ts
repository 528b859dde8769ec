/** C5: what each decision of the owners does to their requests, and what the submitter is told. */
import { expect, test } from 'vitest';
import { cataloguePin, seenOf, type Decision } from '@scs/protocol/rules';
import { encodeSqlPlan } from '@scs/protocol/sql';
import { aRegistration } from '@scs/protocol/testing/governance/joining.ts';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { overlapPlan } from '@scs/protocol/testing/sql/sql-join.ts';
import { call, column, DOMAIN, filter, planOf, scan, text } from '@scs/protocol/testing/sql/sql.ts';
import { openRuleNote } from '@scs/proto';
import { aGroup, manifestOf, OURS, ROASTERY } from '../testing/a-group.ts';
import { CATALOGUE } from '../testing/a-store.ts';
import { aStore } from '../testing/store-for-test.ts';
import { Approvals } from './approvals.ts';
import { RuleNotes } from './rule-notes.ts';

const ANALYST = actorKey('analyst').address;
const TRUSTED = actorKey('stranger').address;
const RULE = { actor: ROASTERY, statements: 'approved' } as const;
const manifest = manifestOf({
  domains: [DOMAIN, 'retail.visit'].map((name) => ({ name, usages: ['marketing'], classes: ['query'] })),
  actors: [],
  rules: [RULE, { ...RULE, actor: ANALYST }, { actor: TRUSTED }],
});

const aged = (age: string, ...more: string[]): string =>
  encodeSqlPlan(planOf([scan('age', ...more), filter(0, call('eq', column('age'), text(age)))]));
const OLD = aged('old');
const ELSEWHERE = encodeSqlPlan({ ...planOf([scan()]), domain: 'bank.account' });
const catalogue = cataloguePin(CATALOGUE, [OLD, ELSEWHERE, encodeSqlPlan(overlapPlan())]);
const common = { submitter: ROASTERY, usage: 'marketing' } as const;
const question = (sqlPlan: string) => ({ ...common, partners: [], sqlPlan });
const reading = (...columns: string[]) => ({
  tables: [DOMAIN],
  reads: columns.map((name) => ({ table: DOMAIN, column: name })),
});
const add = (sqlPlan: string, sql = 'SELECT') => ({
  ...common,
  kind: 'add' as const,
  parameters: [],
  planned: { sql, sqlPlan, catalogue },
});
const approve = (number: number) => ({ kind: 'approve' as const, number, parameters: [] });
const decline = (number: number): Decision => ({ kind: 'decline', number, reason: 'No.' });
const study = (name: string, ...plans: string[]) => ({
  ...common,
  kind: 'study' as const,
  study: { name, microRho: '9', page: [], catalogue, steps: plans.map((sqlPlan) => ({ name: 'step', sqlPlan })) },
});

const aVault = async () => {
  const { store } = await aStore({ vault: OURS });
  const clock = { now: 1 };
  const open = (spec = manifest) => Approvals.open(store, spec, () => clock.now);
  const approvals = await open();
  const ask = (sqlPlan: string, submitter = ROASTERY) =>
    approvals.ask({ ...question(sqlPlan), ...reading(), submitter, class: 'query', sql: 'claimed' }, RULE);
  const decide = async (...decisions: Decision[]): Promise<void> => {
    for (const decision of decisions) await approvals.decide(decision);
  };
  return { store, clock, open, approvals, ask, decide };
};

test('a decision that does not fit changes nothing, and wakes no task', async () => {
  const { approvals, ask, decide } = await aVault();
  let decisions = 0;
  approvals.onDecision = () => void decisions++;
  await ask(OLD);
  await decide(approve(1), add(aged('young')), decline(2), add(aged('unknown')));
  const before = approvals.requests;
  const day = [{ column: 'day' }];
  const unfit: [Decision, RegExp][] = [
    [add(ELSEWHERE), /statement reads no table/],
    [study('ages', ELSEWHERE), /study reads no table/],
    [add('{}'), /plan/],
    [{ ...add(OLD), submitter: TRUSTED }, /no effect/],
    [{ ...study('ages', OLD), submitter: TRUSTED }, /no effect/],
    [{ ...approve(1), parameters: day }, /can be parameters: age$/],
    [{ ...add(encodeSqlPlan(planOf([scan()]))), parameters: day }, /takes no parameter/],
    [{ ...approve(1), planned: add(aged('young')).planned }, /more than that text/],
    [{ kind: 'renew', number: 1, sqlPlan: OLD, catalogue }, /no approved text/],
    [{ kind: 'renew', number: 2, sqlPlan: OLD, catalogue }, /no approved text/],
    [{ kind: 'renew', number: 3, sqlPlan: ELSEWHERE, catalogue }, /reads no table/],
  ];
  for (const [decision, problem] of unfit)
    await expect(decide(decision)).rejects.toMatchObject({
      code: 'DecisionInvalid',
      message: expect.stringMatching(problem),
    });
  await expect(decide(approve(4))).rejects.toMatchObject({ code: 'RequestUnknown' });
  expect([await approvals.listed(), decisions]).toEqual([before, 4]);
});

test('a decision fails once its request has changed, also if it has changed back', async () => {
  const { approvals, ask, decide, clock } = await aVault();
  await ask(OLD);
  const seen = () => ({ seen: approvals.requests.map(seenOf) });
  const [waiting, none] = [seen(), { seen: [] }];
  await decide({ ...approve(1), ...waiting }, study('ages', aged('young')));
  const approved = seen();
  clock.now++;
  await decide(decline(1));
  await decide({ ...approve(1), ...seen() });
  const before = approvals.requests;
  for (const stale of [
    { ...approve(1), ...waiting },
    { ...decline(1), ...approved },
    { ...study('ages', OLD), ...none },
  ])
    await expect(decide(stale)).rejects.toMatchObject({ code: 'DecisionStale' });
  expect(approvals.requests).toEqual(before);
});

const ANY_AGE = [{ column: 'age' }];
test.each<[string, Decision, Decision, boolean]>([
  ['its number', add(OLD), approve(2), true],
  ['its file', add(OLD), add(OLD), true],
  ["another request's parameter", add(OLD), { ...approve(1), parameters: ANY_AGE }, true],
  ['one value of its parameter', { ...add(OLD), parameters: ANY_AGE }, add(aged('young')), true],
  ["a study's step", add(OLD), study('ages', OLD), true],
  ['an edited study', study('ages', OLD), study('ages', aged('young')), true],
  ['a renamed study', study('ages', OLD), study('years', OLD), true],
  ['another statement', add(OLD), approve(1), false],
  ["another submitter's file", add(OLD), { ...add(OLD), submitter: ANALYST }, false],
])('no decline is overturned unseen by %s', async (_, withdrawn, approval, overturns) => {
  const { approvals, ask, decide } = await aVault();
  await ask(aged('middle'));
  await decide(withdrawn, decline(2));
  if (overturns) await expect(decide(approval)).rejects.toThrow(/Request 2 was declined .*: No\.$/);
  await decide(overturns ? { ...approval, seen: approvals.requests.map(seenOf) } : approval);
  // A script may repeat its approval.
  expect(await approvals.decide(approval)).toMatchObject({ state: 'approved' });
});

test("the owner's plan replaces the submitter's, and a renewal replaces that", async () => {
  const { approvals, ask } = await aVault();
  await ask(OLD);
  const { planned } = add(aged('old', 'day'));
  expect(await approvals.decide({ ...approve(1), planned })).toMatchObject({
    sql: planned.sql,
    sqlPlan: planned.sqlPlan,
    ...reading('age', 'day'),
  });
  expect(await approvals.decide({ kind: 'renew', number: 1, sqlPlan: aged('young'), catalogue })).toMatchObject(
    reading('age'),
  );
  const codes = [OLD, aged('young')].map((plan) => approvals.refusalOf(ROASTERY, question(plan))?.code);
  expect(codes).toEqual(['StatementNotApproved', undefined]);
});

test("an approval lists this Vault's columns once each, with a join's identifier", async () => {
  const { decide, open } = await aVault();
  await decide(add(encodeSqlPlan(overlapPlan())), study('ages', OLD, ELSEWHERE, aged('young', 'day')));
  expect((await open()).requests).toMatchObject([
    { class: 'query', partners: [], ...reading('age', 'email') },
    { class: 'query', partners: [], ...reading('age', 'day') },
  ]);
});

test('sixteen statements of each submitter wait, for a week', async () => {
  const { approvals, ask, decide } = await aVault();
  for (let age = 0; age < 16; age++)
    expect((await ask(aged(String(age))))?.message).toMatch(/until 1970-01-08T00:00Z$/);
  expect((await ask(OLD))?.code).toBe('StatementNotApproved');
  expect((await ask(aged('0')))?.code).toBe('ApprovalPending');
  expect((await ask(OLD, ANALYST))?.code).toBe('ApprovalPending');
  await decide(approve(1));
  expect((await ask(OLD))?.code).toBe('ApprovalPending');
  expect([approvals.waiting, approvals.requests[0]?.deadline]).toEqual([17, 604_800_001]);
});

test('the last changed request comes first, and a removed rule ends all but the declined', async () => {
  const { approvals, ask, decide, clock, open } = await aVault();
  for (const age of ['a', 'b', 'c', 'd']) await ask(aged(age));
  for (const decision of [approve(3), decline(1)]) {
    clock.now++;
    await decide(decision);
  }
  expect(approvals.of(ROASTERY).map(({ number }) => number)).toEqual([1, 3, 4, 2]);
  expect((await open(manifestOf())).unruled.map(({ number }) => number)).toEqual([2, 3, 4]);
});

test('a task counts towards an approved study of its submitter, by the longest name that begins its own', async () => {
  const { approvals, decide, open } = await aVault();
  const totalFor = (task: string, of = approvals) => of.totalFor(ROASTERY, question(OLD), task);
  await decide(add(aged('young')));
  expect(totalFor('a-b-step')).toBeUndefined();
  await decide(study('a-b', OLD), study('a', OLD), { ...study('a', OLD), submitter: ANALYST });
  expect([totalFor('a-b-step'), totalFor('a-bc')]).toEqual([2, 3].map((request) => ({ request, microRho: 9n })));
  for (const rules of [undefined, [{ actor: ROASTERY }]])
    expect(totalFor('a-step', await open({ ...manifest, rules }))).toBeUndefined();
  await decide(decline(2), decline(3));
  expect(totalFor('a-step')).toMatchObject({ code: 'StatementNotApproved' });
});

test('a note has titles only for texts that an owner has checked, and waits for its submitter to register', async () => {
  const { store, approvals, ask, decide } = await aVault();
  const { context, masters } = aGroup(store, undefined, manifest);
  const notes = new RuleNotes({ ...context, approvals });
  await notes.refresh();
  expect(notes.report?.rules.map(({ actor }) => actor)).toEqual([ROASTERY, TRUSTED]);

  const long = 'x'.repeat(400);
  await ask(OLD);
  await decide(approve(1), add(OLD), decline(2));
  await decide(
    { ...add(OLD, long), seen: approvals.requests.map(seenOf) },
    add(OLD, `${long}y`),
    study('ages', OLD, OLD),
  );
  masters.world.block(aRegistration(masters.world, 'analyst'));
  await notes.refresh();
  const { rules } = notes.report!;
  const { statements } = (await openRuleNote(actorKey('roastery').seed, OURS, rules[0]!.sealed))!;
  expect(statements.map(({ title }) => title)).toEqual([
    'the study ages',
    undefined,
    `${long}...`,
    long,
    undefined,
    undefined,
  ]);
  expect([statements[0]?.study, statements[0]?.parts[0]?.length]).toEqual([{ name: 'ages', microRho: '9' }, 10]);
  const later = await openRuleNote(actorKey('analyst').seed, OURS, rules[2]!.sealed);
  expect([later?.statements, later?.quotas]).toEqual([[], undefined]);
});

test("an approval keeps the planner of its latest plan, and the submitter's note names it", async () => {
  const { store, approvals, ask, decide } = await aVault();
  const planned = { ...add(OLD).planned, planner: 7 };
  await ask(OLD);
  await decide(
    { ...approve(1), planned },
    { ...add(OLD), planned },
    { ...add(OLD), planned },
    { ...add(OLD), planned },
  );
  // Release 9's plugin names no planner.
  await decide({ kind: 'renew', number: 3, sqlPlan: OLD, catalogue });
  await decide(
    { kind: 'renew', number: 4, sqlPlan: OLD, catalogue, planner: 8 },
    { ...study('ages', OLD), planner: 9 },
  );
  const notes = new RuleNotes({ ...aGroup(store).context, manifest, approvals });
  await notes.refresh();
  const { statements } = (await openRuleNote(actorKey('roastery').seed, OURS, notes.report!.rules[0]!.sealed))!;
  expect(statements.map(({ planner }) => planner)).toEqual([9, 8, undefined, 7, 7]);
});

test('a Vault without rules reports none', async () => {
  const { store, approvals } = await aVault();
  const notes = new RuleNotes({ ...aGroup(store).context, approvals });
  await notes.refresh();
  expect(notes.report).toBeUndefined();
});
