/** C5: the Vault tells the masters when a held task may go on. */
import { expect, test } from 'vitest';
import { useChecker } from '@scs/protocol/rules';
import { aTrainTask } from '@scs/protocol/testing/rounds.ts';
import { registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { awaitsReadmission } from '@scs/protocol/task';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { aGroupForAllClasses, genesisFor, OURS, ROASTERY } from '../testing/a-group.ts';
import { aStore } from '../testing/store-for-test.ts';
import { UseLog } from '../uses/use-log.ts';
import { Approvals } from './approvals.ts';
import { DeclaredAccess } from './declared-access.ts';
import { HeldTasks, MAX_WAITING_TASKS } from './held-tasks.ts';

const APPROVAL = { kind: 'approve' as const, number: 1, parameters: [] };

const aVault = async () => {
  const { store } = await aStore({ vault: OURS });
  const rules = [{ actor: ROASTERY, statements: 'approved' }];
  const { context, masters } = aGroupForAllClasses(store, genesisFor(4), { actors: [], rules });
  const { world } = masters;
  const { registeredAt: _, ...offer } = world.state.must('vault', OURS);
  world.block(registerCommand(world, { ...offer, revision: 2, rules: [{ actor: ROASTERY, sealed: '' }] }));
  const start = async (manifest = context.manifest) => {
    const approvals = await Approvals.open(store, manifest, () => world.time);
    await new DeclaredAccess({ store, masters, manifest, approvals }).apply();
    return { approvals, held: new HeldTasks({ ...context, manifest, approvals, log }) };
  };
  const { approvals, held } = await start();
  const submit = async (task = aTask()): Promise<string> => {
    const uid = world.submit(task.quorum(3));
    await held.follow(world.task(uid));
    // The stream brings the record again with the Vault's own answer.
    await held.follow(world.task(uid));
    return uid;
  };
  const outcomeOf = (uid: string) => `${world.task(uid).state} ${world.task(uid).parts[0]?.refusal?.code}`;
  return { world, context, approvals, held, start, submit, outcomeOf };
};

test.each([
  ['query', aTask],
  ['training', aTrainTask],
])('a %s waits through a restart, and goes on once it is approved', async (_, task) => {
  const { world, context, start, submit, outcomeOf } = await aVault();
  const uid = await submit(task());
  const { approvals, held } = await start();
  await held.follow(world.task(uid));
  expect([outcomeOf(uid), approvals.waiting, await context.store.unfinished()]).toEqual([
    'accepted ApprovalPending',
    1,
    [],
  ]);
  await approvals.decide(APPROVAL);
  await held.review();
  expect(awaitsReadmission(world.task(uid))).toBe(true);
});

test('a declined task ends with the reason, and has a verified line in the log', async () => {
  const { world, context, approvals, held, submit, outcomeOf } = await aVault();
  const uid = await submit();
  await approvals.decide({ kind: 'decline', number: 1, reason: 'Not agreed.' });
  await held.review();
  expect(outcomeOf(uid)).toBe('rejected ApprovalDeclined');
  const { lines } = await new UseLog({ ...context, log }).read({ table: 'retail.purchase', verify: 'journal' });
  expect(lines).toMatchObject([{ outcome: 'declined', reason: expect.stringContaining('Not agreed.'), microRho: '0' }]);
  expect(useChecker(OURS, world.genesis, [world.genesis.policy])(lines[0]!, lines[0]!.proof!)).toBeUndefined();
});

test('a task whose request expires leaves no second request', async () => {
  const { world, approvals, held, submit, outcomeOf } = await aVault();
  const uid = await submit();
  world.time = approvals.requests[0]!.deadline!;
  await held.review();
  expect([outcomeOf(uid), approvals.requests.length]).toEqual(['rejected ApprovalExpired', 1]);
});

test('a removed rule ends its waiting tasks, and its approvals do not come back with it', async () => {
  const { world, context, approvals, start, submit, outcomeOf } = await aVault();
  await submit();
  await approvals.decide(APPROVAL);
  const uid = await submit(aTrainTask());
  const unruled = await start({ ...context.manifest, rules: undefined });
  await unruled.held.follow(world.task(uid));
  expect(outcomeOf(uid)).toBe('rejected ActorNotPermitted');
  await expect(unruled.approvals.decide(APPROVAL)).rejects.toThrow('add to spec.rules');
  expect((await start()).approvals.of(ROASTERY)).toEqual([]);
});

test('B8: an older copy of the volume files no request', async () => {
  const { world, approvals, submit } = await aVault();
  world.state = world.state.put('journal', OURS, { sequence: 99n, head: 'ee'.repeat(32) });
  await submit();
  expect(approvals.requests).toEqual([]);
});

test('only so many tasks of a submitter wait', async () => {
  const { submit, outcomeOf } = await aVault();
  for (let i = 0; i < MAX_WAITING_TASKS; i++) expect(outcomeOf(await submit())).toBe('accepted ApprovalPending');
  expect(outcomeOf(await submit())).toBe('rejected ApprovalPending');
});

test('the masters hear each answer once, and none for a task that has ended or is not ours to answer', async () => {
  const { world, context, approvals, held, submit } = await aVault();
  const waiting = world.task(await submit());
  const ended = world.task(await submit());
  await held.follow({ ...ended, state: 'rejected' });
  await held.follow({ ...waiting, uid: 'aa', parts: [] });
  await held.follow({ ...waiting, uid: 'bb', parts: [{ ...waiting.parts[0]!, state: 'refused' }] });
  await approvals.decide(APPROVAL);
  await held.review();
  await held.review();
  expect(context.masters.submitted).toMatchObject(
    ['waiting', 'waiting', 'willing'].map((kind) => ({ statement: { answer: { kind } } })),
  );
});

test('an answer that is lost is sent again when the stream brings the task', async () => {
  const { world, context, held, submit, outcomeOf } = await aVault();
  context.masters.before = (call) => {
    if (call.startsWith('submit')) throw new Error('unreachable');
  };
  const uid = await submit();
  context.masters.before = () => undefined;
  await held.follow(world.task(uid));
  expect(outcomeOf(uid)).toBe('accepted ApprovalPending');
});

test("a task that the Vault can't resolve is left to the later checks, and troubles no owner", async () => {
  const { world, approvals, held } = await aVault();
  const uid = world.submit(aTask().quorum(3));
  await held.follow({ ...world.task(uid), policyVersion: 9 });
  expect([world.task(uid).state, approvals.requests]).toEqual(['resolving', []]);
});

test('a rule that has ended refuses a task whose request still waits', async () => {
  const { world, context, start, submit, outcomeOf } = await aVault();
  const uid = await submit();
  const { held } = await start({
    ...context.manifest,
    rules: [{ actor: ROASTERY, statements: 'approved', until: '2020-01-01' }],
  });
  await held.follow(world.task(uid));
  expect(outcomeOf(uid)).toBe('rejected RuleEnded');
});

test('B8: an older copy of the volume takes no request, and ends none', async () => {
  const { world, context, approvals, start, submit, outcomeOf } = await aVault();
  await approvals.ask(
    { submitter: ROASTERY, class: 'query', usage: 'marketing', partners: [], tables: [], reads: [] },
    { actor: ROASTERY },
  );
  world.state = world.state.put('journal', OURS, { sequence: 99n, head: 'ee'.repeat(32) });
  expect(outcomeOf(await submit())).toBe('rejected JournalBehind');
  const unruled = await start({ ...context.manifest, rules: undefined });
  expect(unruled.approvals.waiting).toBe(1);
});
