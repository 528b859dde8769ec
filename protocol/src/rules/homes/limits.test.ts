/** N12: the size and the rate of each limit, and whose commands it counts. `homes.test.ts` floods whole groups. */
import { expect, test } from 'vitest';
import { NEWEST_PROTOCOL } from '../../core/protocol-version.ts';
import type { Command } from '../../log/commands.ts';
import { challengeId } from '../../task/challenge.ts';
import { challengeCommand } from '../../testing/challenges.ts';
import { aGenesis, vaultNames } from '../../testing/genesis.ts';
import { admissionAt, anOpenWorld, vouchedBy, withHomes } from '../../testing/governance/homes.ts';
import { anAmendment, aRegistration } from '../../testing/governance/joining.ts';
import { aJoin } from '../../testing/joins.ts';
import { anOffer, appointCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { Draft } from '../common/draft.ts';
import { homeLimitFault, limitOffers, returnTaskUnits, taskUnitsLeft, taskUnitsOf } from './limits.ts';

const world = anOpenWorld(withHomes(aGenesis({ protocolVersion: NEWEST_PROTOCOL })));
const uid = world.submit(admissionAt(world, 0, aTask()));
const { genesis, genesisDigest, state, time } = world;
const oneCluster = state.drop('homes', '');

type Take = (draft: Draft, now: number) => string | undefined;
const counting =
  (command: Command): Take =>
  (draft, now) =>
    homeLimitFault(draft, command, { genesis, genesisDigest, state: draft, time: now, height: 1n })?.code;
const offering = (vault: number, change: 'terms' | 'notes'): Take => {
  const offer = anOffer(vaultNames[vault]!);
  return (draft, now) => limitOffers(draft, offer, change, now)?.code;
};
const admitting = (master: number): Take => counting(admissionAt(world, master, aTask()));
const amending = (master: number): Take => counting(vouchedBy(world, master, anAmendment(world, [])));
const announcing = (master: number): Take =>
  counting({ type: 'version.announce', statement: { master, newest: 99, sequence: 1 }, signature: '' });
const appointing = (enterprise: string): Take => counting(appointCommand(world, enterprise, '00'.repeat(32), 1));

const passing = (take: Take, draft: Draft, now: number, most = 1_100): number => {
  let count = 0;
  while (count < most && take(draft, now) === undefined) count += 1;
  return count;
};

test.each<[string, Take, number, number, Take[]]>([
  ["a namespace's Tasks", admitting(1), 256, 30_000, [admitting(2)]],
  ["a master's amendments", amending(1), 60, 60_000, [amending(2), announcing(1)]],
  ["a master's announcements", announcing(1), 60, 60_000, [announcing(2), amending(1)]],
  ["an enterprise's appointments", appointing('alder'), 60, 60_000, [appointing('birch')]],
  ["an enterprise's offers", offering(0, 'terms'), 1_024, 10_000, [offering(1, 'terms'), offering(0, 'notes')]],
])('%s have a bucket of their own', (_, take, atOnce, everyMs, others) => {
  const draft = new Draft(state);
  // The commands that built the world have drained by then.
  const start = time + 60_000;
  expect([0, everyMs - 1, everyMs].map((ms) => passing(take, draft, start + ms))).toEqual([atOnce, 0, 1]);
  expect(take(draft, start + everyMs)).toBe('HomeRateLimited');
  for (const other of others) expect(other(draft, start + everyMs)).toBeUndefined();
});

test('a group in one cluster limits statements too, and leaves Tasks to its masters', () => {
  const draft = new Draft(oneCluster);
  const { voucher: _, ...admission } = admissionAt(world, 0, aTask());
  const takes = [counting(anAmendment(world, [])), announcing(0), appointing('alder'), offering(0, 'terms')];
  expect(takes.map((take) => passing(take, draft, time + 60_000))).toEqual([60, 60, 60, 1_024]);
  expect([passing(counting(admission), draft, time), taskUnitsLeft(draft, 'north', time)]).toEqual([1_100, Infinity]);
});

test.each([
  ['a question', aTask(), 0, 1],
  ['a question', aTask(), 14_000, 1],
  ['a question', aTask(), 16_384, 2],
  ['a join', aJoin(), 0, 8],
  ['a join', aJoin(), 8 * 16_384, 9],
])('%s takes a unit for each 16 KiB (%#)', (_, task, bytes, units) => {
  const { spec } = admissionAt(world, 0, task);
  expect(taskUnitsOf({ spec: { ...spec, submitter: 'x'.repeat(bytes) } })).toBe(units);
});

test('a Task gives back the units that it took, and a cancellation takes none', () => {
  const draft = new Draft(state);
  const left = (): number[] => ['north', 'south'].map((namespace) => taskUnitsLeft(draft, namespace, time));
  counting(admissionAt(world, 0, aJoin()))(draft, time);
  expect(passing(counting(vouchedBy(world, 0, { type: 'task.cancel', uid })), draft, time, 300)).toBe(300);
  expect(left()).toEqual([247, 256]);
  const { rateUnits: _, ...beforeHomes } = world.task(uid);
  returnTaskUnits(draft, beforeHomes);
  expect(left()).toEqual([247, 256]);
  returnTaskUnits(draft, { ...beforeHomes, rateUnits: 8 });
  expect(left()).toEqual([255, 256]);
});

test('a master brings 3,000 registrations in all', () => {
  const registering = (master: number): Take => counting(vouchedBy(world, master, aRegistration(world, 'mill')));
  const draft = new Draft(state);
  expect(passing(registering(1), draft, time, 3_001)).toBe(3_000);
  expect([1, 2].map((master) => registering(master)(draft, time + 1e9))).toEqual(['RegistrationInvalid', undefined]);
});

test('a challenge with a bond passes after any number of refused ones', () => {
  const challenge = vouchedBy(world, 0, challengeCommand(world, uid));
  const opened = world.try(challenge);
  if (!opened.ok) throw new Error(opened.fault.message);
  const draft = new Draft(opened.state);
  expect(passing(counting(challenge), draft, time)).toBe(59);
  const id = challengeId(challenge);
  const bond = { account: world.address('roastery'), amount: 1n, state: 'locked' } as const;
  draft.put('challenge', id, { ...draft.must('challenge', id), bond });
  expect(counting(challenge)(draft, time)).toBeUndefined();
});
