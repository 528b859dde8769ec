/** C5: a task waits for the owners who must approve it, and holds nothing meanwhile. */
import { expect, test } from 'vitest';
import { formatSym } from '../../core/amounts.ts';
import type { VaultAnswer } from '../../log/commands.ts';
import { challenge, slashesOf } from '../../testing/challenges.ts';
import { anAmendment } from '../../testing/governance/joining.ts';
import { aTrainTask, aWorldForTraining } from '../../testing/rounds.ts';
import { registerCommand, signedAnswer } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import { REPAIR_TIME_MS } from '../challenges/verdicts.ts';
import { slotTime } from '../common/due-index.ts';
import { chainOf } from '../../governance/chain.ts';
import { draftOf } from '../../testing/draft.ts';
import { heldTask } from './hold.ts';

const ALDER = 'alder/shoppers';
const BIRCH = 'birch/shoppers';
const SLICE = { target: 'slice', vault: 'cedar/shoppers' } as const;
const HOUR_MS = 3_600_000;
const WILLING = { kind: 'willing' } as const;
const DECLINED = { kind: 'refused', code: 'ApprovalDeclined', message: 'no' } as const;

/** Alder and birch have a rule for the submitter, and cedar has none. */
const aHeldTask = (task = aTask().quorum(3)) => {
  const world = task.spec().fit ? aWorldForTraining() : World.ready();
  const actor = world.address('roastery');
  for (const vault of [ALDER, BIRCH]) {
    const { registeredAt: _, ...offer } = world.state.must('vault', vault);
    world.block(registerCommand(world, { ...offer, revision: offer.revision + 1, rules: [{ actor, sealed: '' }] }));
  }
  const admission = task.signed(world.genesis);
  const uid = world.submit(admission);
  const answerOf = (vault: string, answer: VaultAnswer['answer']) => signedAnswer(world, { task: uid, vault, answer });
  const say = (vault: string, answer: VaultAnswer['answer']): void => {
    world.block(answerOf(vault, answer));
    world.followUp();
  };
  const wait = (vault: string) => say(vault, { kind: 'waiting', until: world.time + 3 * HOUR_MS });
  return { world, uid, admission, answerOf, say, wait, locked: () => world.state.must('escrow', actor).locked };
};

test.each([
  [1, []],
  [2, [BIRCH]],
  [3, [ALDER, BIRCH]],
])('with the quorum %i, a task is resolved once %j are willing', (quorum, vaults) => {
  const { world, uid, say } = aHeldTask(aTask().quorum(quorum));
  for (const vault of vaults) {
    expect(world.task(uid).state).toBe('accepted');
    say(vault, WILLING);
  }
  expect(world.vaultsIn(uid, 'asked')).toHaveLength(3);
  expect(world.runTo(uid, 'completed').state).toBe('completed');
});

test('it outlasts its signature and its own deadline, holds nothing, and completes', () => {
  const { world, uid, admission, say, wait, locked } = aHeldTask(aTask().quorum(3).expiring('2026-01-01T01:00:00Z'));
  const odometers = () => [...world.state.map.keys()].filter((key) => key.startsWith('odometer'));
  wait(ALDER);
  say(BIRCH, WILLING);
  world.advance(2 * HOUR_MS);
  expect(Date.parse(admission.spec.authorization!.expiry)).toBeLessThan(world.time);
  expect([world.task(uid).state, locked(), odometers()]).toEqual(['accepted', 0n, []]);
  expect(world.propose(admission, { type: 'task.resolve', uid })).toEqual(['AlreadyDecided', 'AlreadyDecided']);
  say(ALDER, WILLING);
  world.observe();
  expect(world.faultOf({ ...admission, spec: { ...admission.spec, maxFee: '99' } })).toBe('Conflicts');
  world.submit(admission);
  expect([locked(), world.task(uid).epoch]).toEqual([world.task(uid).maxFee, world.state.must('meta').epoch]);
  expect(odometers()).not.toEqual([]);
  expect(world.faultOf(admission)).toBe('AlreadyDecided');
  expect([world.runTo(uid, 'completed').state, locked()]).toEqual(['completed', 0n]);
});

test('a training waits before its first round', () => {
  const { world, uid, admission, say, wait } = aHeldTask(aTrainTask().quorum(2));
  wait(ALDER);
  say(ALDER, WILLING);
  world.submit(admission);
  expect(world.task(uid)).toMatchObject({ state: 'dispatched', parts: [], training: { rounds: [] } });
});

type Held = ReturnType<typeof aHeldTask>;
const approve = ({ say }: Held): void => {
  say(ALDER, WILLING);
  say(BIRCH, WILLING);
};
const refusedAs = (code: string) => ({ code: 'VaultRefused', vaults: [{ code }] });

test.each<[string, (held: Held) => unknown, object]>([
  ['another owner declines', ({ say }) => say(BIRCH, DECLINED), refusedAs('ApprovalDeclined')],
  ['nobody decides', ({ world }) => world.advance(4 * HOUR_MS), refusedAs('ApprovalExpired')],
  ['it is deleted', ({ world, uid }) => world.block({ type: 'task.cancel', uid }), { code: 'Cancelled' }],
  [
    'another Vault stays silent',
    ({ world, say }) => {
      say(ALDER, WILLING);
      world.advance(4 * HOUR_MS);
    },
    { code: 'DeadlineExceeded', waitingFor: `answers of ${BIRCH}` },
  ],
  [
    'its escrow is gone when it is approved',
    (held) => {
      approve(held);
      const { world, admission } = held;
      const { balance } = world.state.must('escrow', admission.spec.submitter);
      world.submit(aTask().quorum(1).maxFee(formatSym(balance)));
      world.submit(admission);
    },
    { code: 'EscrowInsufficient' },
  ],
])('a waiting task ends for free if %s', (_, happen, rejection) => {
  const held = aHeldTask();
  held.wait(ALDER);
  happen(held);
  expect(held.world.task(held.uid)).toMatchObject({ state: 'rejected', rejection, charge: 0n, locked: 0n });
});

test('only its Vault answers for a part, and it sets a deadline once, within 90 days', () => {
  const { world, uid, answerOf } = aHeldTask();
  const forged = { ...answerOf(ALDER, WILLING), signature: answerOf(BIRCH, WILLING).signature };
  const endless = answerOf(ALDER, { kind: 'waiting', until: Number.MAX_SAFE_INTEGER });
  const willing = answerOf(BIRCH, WILLING);
  expect(world.propose(forged, endless, endless, willing, willing)).toEqual([
    'SignatureInvalid',
    'AlreadyDecided',
    'AlreadyDecided',
  ]);
  expect(Math.round((world.task(uid).deadline - world.time) / HOUR_MS)).toBe(90 * 24);
});

const challengeAnother = (world: World): void => {
  const uid = world.submit(aTask().named('another').quorum(1).epsilon('0.1'));
  world.runTo(uid, 'awaiting_settlement');
  challenge(world, uid, SLICE);
};
/** Returns the time of the second admission. */
const runApproved = (held: Held): number => {
  const { world, uid, admission } = held;
  approve(held);
  world.observe();
  world.submit(admission);
  return world.runTo(uid, 'awaiting_settlement').resumedAt!;
};

test('K2: the wait for owners does not shorten the time that a review may queue', () => {
  const held = aHeldTask();
  const { world, uid } = held;
  held.wait(ALDER);
  world.advance(2 * HOUR_MS);
  const lockedAt = runApproved(held);
  challengeAnother(world);
  challenge(world, uid, SLICE);
  const { policy } = world.genesis;
  const chain = chainOf(world.genesis);
  const ripe = lockedAt + Number(chain.escrowDelaySeconds) * 1000;
  const deadline = slotTime(ripe - policy.settlement.maxDelayMs - 3 * policy.windows.executionMs);
  expect(world.task(uid).reviews).toMatchObject([{ stage: 'waiting', deadline }]);
});

test('H5: a penalty during the wait does not cover a review that is missed after it', () => {
  const held = aHeldTask();
  const { world, uid } = held;
  const missReview = () => world.advance(2 * world.genesis.policy.windows.executionMs + 1000);
  held.say(ALDER, { kind: 'waiting', until: world.time + 2 * REPAIR_TIME_MS });
  challengeAnother(world);
  missReview();
  expect(slashesOf(world)).toHaveLength(1);
  world.advance(REPAIR_TIME_MS);
  runApproved(held);
  challenge(world, uid, SLICE);
  missReview();
  expect(slashesOf(world)).toHaveLength(2);
});

test('N5: a task is rejected if its presenter was removed while it waited', () => {
  const { world, uid, admission, say, wait } = aHeldTask();
  say(BIRCH, WILLING);
  wait(ALDER);
  world.block(anAmendment(world, ['ann']));
  say(ALDER, WILLING);
  world.submit(admission);
  expect(world.task(uid).rejection?.code).toBe('PresenterNotAllowed');
});

test('a task is held by 64 Vaults at most, and only under rules for its submitter', () => {
  const { world, uid } = aHeldTask();
  const task = world.task(uid);
  const neededOf = (count: number, actors: string[]) => {
    const { draft } = draftOf(world);
    const rules = actors.map((name) => ({ actor: world.address(name), sealed: '' }));
    draft.put('vault', ALDER, { ...draft.must('vault', ALDER), rules });
    const asked = Array.from({ length: count }, () => task.parts[0]!);
    return heldTask(draft, task, asked, { price: 1n, vaultPart: 1n })?.hold.needed;
  };
  expect(neededOf(64, ['stranger', 'roastery'])).toBe(3);
  expect(neededOf(65, ['roastery'])).toBeUndefined();
  expect(neededOf(3, ['stranger'])).toBeUndefined();
});

test('I1: a round does not wait for owners', () => {
  const { world, uid } = aHeldTask();
  const task = world.task(uid);
  const round = { ...task, spec: { ...task.spec, round: { of: 'ab', number: 1 } } };
  const held = [task, round].map((one) => heldTask(world.state, one, task.parts, { price: 1n, vaultPart: 1n }));
  expect(held.map((one) => one?.hold.needed)).toEqual([3, undefined]);
});

test('a refusal is final, and ends no task that can do without that Vault', () => {
  const { world, uid, say, answerOf } = aHeldTask(aTask().quorum(2));
  say(ALDER, DECLINED);
  expect(world.faultOf(answerOf(ALDER, WILLING))).toBe('AlreadyDecided');
  world.advance(HOUR_MS);
  expect(world.task(uid).rejection).toEqual({ code: 'DeadlineExceeded', waitingFor: `answers of ${BIRCH}` });
});

test('no Vault reserves for a held task', () => {
  const { world, answerOf } = aHeldTask();
  const head = 'ab'.repeat(32);
  const reserved = { microRho: 1n, snapshotCommitment: head, consentCommitment: head, journal: { sequence: 1n, head } };
  expect(world.faultOf(answerOf(ALDER, { kind: 'reserved', ...reserved }))).toBe('TaskNotInState');
});

test('a task that is approved at the last moment has a minute to be admitted again', () => {
  const held = aHeldTask();
  const { world, uid } = held;
  held.wait(ALDER);
  expect(world.task(uid).parts.map(({ refusal }) => refusal?.code)).toEqual(['ApprovalPending', undefined]);
  world.advance(3 * HOUR_MS - 1_000);
  approve(held);
  world.advance(59_999);
  expect(world.task(uid)).toMatchObject({ state: 'accepted', parts: [] });
  world.advance(1);
  expect(world.task(uid).rejection).toMatchObject({ waitingFor: 'its admission after the approval' });
});
