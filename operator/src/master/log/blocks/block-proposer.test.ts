/** Tests when a proposer delays its block. */
import { expect, test } from 'vitest';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { BlockProposer, type BlockProposerOptions } from './block-proposer.ts';

test.each([
  { commands: 4, sinceMs: 0, dueMs: 0, lingers: false },
  { commands: 6, sinceMs: 99, dueMs: 0, lingers: true },
  { commands: 6, sinceMs: 100, dueMs: 0, lingers: false },
  { commands: 500, sinceMs: 399, dueMs: 0, lingers: true },
  { commands: 500, sinceMs: 400, dueMs: 0, lingers: false },
  { commands: 500, sinceMs: -300, dueMs: 400, lingers: false },
  { commands: 500, sinceMs: -60_000, dueMs: 0, lingers: false },
])(
  '$sinceMs ms after a block of $commands commands, with work due for $dueMs ms: $lingers',
  ({ commands, sinceMs, dueMs, lingers }) => {
    const proposing = new BlockProposer({
      replica: {
        onDecided: (tell: (decided: object) => void) =>
          tell({ touched: [], block: { commands: Array.from({ length: commands }) } }),
        time: () => 100_000,
        state: () => undefined,
      },
      clock: { now: () => 100_000 + sinceMs },
      rules: { awaitsMore: () => false },
      commands: { all: () => [] },
    } as unknown as BlockProposerOptions);
    expect(proposing.shouldLinger([], dueMs)).toBe(lingers);
  },
);

test.each([
  [3, 'dispatched', 0, 0],
  [5, 'resolving', 0, 200],
  [50, 'dispatched', 4_999, 800],
  [50, 'dispatched', 5_000, 0],
  [50, 'completed', 0, 0],
])('%i tasks that are %s and moved %i ms ago keep blocks %i ms apart', (count, state, agoMs, apartMs) => {
  const clock = fakeClock();
  const touched = Array.from({ length: count }, (_, i) => `task/${i}`);
  const decided = { touched, state: { head: () => ({ state }) }, block: { commands: [] } };
  const proposing = new BlockProposer({
    replica: { onDecided: (tell: (one: object) => void) => tell(decided), time: () => clock.now(), state: () => {} },
    clock,
    rules: { awaitsMore: () => false },
    commands: { all: () => [] },
  } as unknown as BlockProposerOptions);
  clock.advance(agoMs);
  expect([apartMs - 1, apartMs].map((dueMs) => proposing.shouldLinger([], dueMs))).toEqual([apartMs > 0, false]);
});
