import { expect, test } from 'vitest';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { ChainError, type GasReading } from './chain.ts';
import { GasWatch } from './gas-watch.ts';

test('P4: too little gas is told at each look, until somebody funds the account; twenty of the most expensive transactions must be left; a chain that is away changes nothing', async () => {
  const clock = fakeClock();
  const told: string[] = [];
  const answers: (readonly [balance: bigint, highestCost: bigint] | undefined)[] = [
    [500_000_000n, 0n],
    [99_999_999n, 0n],
    undefined,
    [99_999_999n, 0n],
    [100_000_000n, 5_000_000n],
    [100_000_000n, 5_000_001n],
  ];
  const gas = async (): Promise<GasReading> => {
    const answer = answers.shift();
    if (answer === undefined) throw new ChainError({ code: 'ChainUnavailable', detail: 'away' });
    return { balance: answer[0], highestCost: answer[1] };
  };
  const watch = new GasWatch({ chain: { gas }, clock, logger: silent, onLow: ({ reason }) => told.push(reason) });
  expect(watch.low()).toBeUndefined();
  const over = new AbortController();
  const running = watch.run(over.signal);
  const seen = [];
  for (let i = 0; i < 6; i += 1) {
    await clock.untilSleeping();
    seen.push([watch.balance(), watch.low()?.reason, told.length]);
    clock.advance(60_000);
  }
  over.abort();
  await running;
  expect(seen).toEqual([
    [500_000_000n, undefined, 0],
    [99_999_999n, 'GasLow', 1],
    [99_999_999n, 'GasLow', 1],
    [99_999_999n, 'GasLow', 2],
    [100_000_000n, undefined, 2],
    [100_000_000n, 'GasLow', 3],
  ]);
});
