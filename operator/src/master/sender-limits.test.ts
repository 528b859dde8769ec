/** N12: Tasks without a result are limited for each sender, also in a group without homes. */
import { expect, test } from 'vitest';
import type { Command } from '@scs/protocol/log';
import { SUBMITTED_BY } from '@scs/protocol/resources';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { CandidateCollector } from './candidate-collector.ts';
import { SenderLimits } from './sender-limits.ts';

const genesis = aGenesis();
const TEN_MINUTES = 600_000;
const honest = aTask().signed(genesis);
const PIPELINE = { namespace: honest.namespace, user: 'pipeline' };
const copyOf = (n: number) => ({ ...honest, ...PIPELINE, uid: String(n).padStart(32, '0'), name: `copy-${n}` });

const aMaster = () => {
  const world = World.ready(genesis);
  const clock = fakeClock(world.time);
  const collector = new CandidateCollector({
    maxEscrowAgeMs: () => Infinity,
    state: () => world.state,
    tasks: () => ({ byUid: () => undefined, read: async () => undefined }),
    reader: () => undefined,
    mayAdmit: () => true,
    roomIn: () => Infinity,
    mayBeForgotten: () => false,
    wake: () => {},
    clock,
    logger: silent,
  });
  const change = (type: 'added' | 'deleted', { uid, namespace, name, user, spec }: typeof honest): void => {
    const object = { metadata: { uid, namespace, name, annotations: { [SUBMITTED_BY]: user } }, spec };
    collector.changed(type === 'added' ? { type, object } : { type, object, old: object });
  };
  /** Decides a block if anything is due, and returns its commands. */
  const decide = (afterMs = 0): readonly Command[] => {
    world.time += afterMs;
    clock.advance(world.time - clock.now());
    const commands = collector.take(world.state, clock.now());
    if (commands.length === 0) return commands;
    world.block(...commands);
    collector.decided(commands);
    return commands;
  };
  return { world, collector, change, decide };
};

test("a pipeline's copies of a signed Task stop causing blocks, and hold up nobody else in its namespace", () => {
  const { world, collector, change, decide } = aMaster();
  for (let n = 0; n < 400; n++) change('added', copyOf(n));
  expect([decide().length, decide().length]).toEqual([128, 0]);
  expect([collector.whyQueued(PIPELINE)?.reason, collector.longestWaitMs()]).toEqual(['SenderRateLimited', 0]);

  change('added', honest);
  expect(collector.whyQueued(honest)).toBeUndefined();
  expect(decide()).toMatchObject([{ uid: honest.uid }]);
  expect(world.task(honest.uid).state).toBe('accepted');
  expect([decide(TEN_MINUTES).length, decide().length]).toEqual([1, 0]);

  for (let n = 0; n < 400; n++) change('deleted', copyOf(n));
  change('added', copyOf(400));
  expect(decide(TEN_MINUTES)).toMatchObject([{ name: 'copy-400' }]);
});

test("a limited sender's next place goes to a Task that has not expired", () => {
  const { world, change, decide } = aMaster();
  const { spec } = aTask()
    .expiring(new Date(world.time + 60_000).toISOString())
    .signed(genesis);
  for (let n = 0; n < 130; n++) change('added', { ...copyOf(n), spec });
  decide();
  change('added', copyOf(130));
  expect(decide(TEN_MINUTES)).toMatchObject([{ name: 'copy-130' }]);
});

test('a result gives its place back, so paid work has no rate', () => {
  const world = World.ready(genesis);
  const limits = new SenderLimits();
  const uid = world.submit(honest);
  limits.decided([honest], world.state);
  expect(limits.left(honest, world.time)).toBe(127);
  world.runTo(uid, 'verifying');
  limits.decided([], world.state);
  expect(limits.left(honest, world.time)).toBe(128);
});

test('a flood in older blocks costs its sender ten minutes at most', () => {
  const { state } = World.ready(genesis);
  const { time } = state.must('meta');
  const limits = new SenderLimits();
  limits.decided(
    Array.from({ length: 1_800 }, (_, n) => copyOf(n)),
    state,
  );
  expect([0, TEN_MINUTES].map((ms) => limits.left(PIPELINE, time + ms))).toEqual([0, 1]);
});
