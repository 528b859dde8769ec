/** The masters roll expired roots over, and agree on how far that has come (rule K6). */
import { expect, test } from 'vitest';
import { economyIn, initialState } from '@scs/protocol/rules';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { economyChanges, economyQueryOf, economyReadingProblem } from './economy-reading.ts';
import { rollOvers } from './lanes.ts';

const genesis = aGenesis();
const first = initialState(genesis);
const landed = { ...economyIn(first).landed, dividends: 5n };
const state = first.put('economy', '', { ...economyIn(first), landed, rolledOver: { from: 2n, to: 3n } });

test('landed roots are tried in order, and one that has not expired waits an epoch', async () => {
  let expired = 3n;
  const lane = rollOvers({ rollOver: (number) => Promise.resolve(number <= expired) });
  const triedIn = async (epoch: number): Promise<string[]> => {
    const then = state.put('meta', '', { ...state.must('meta'), epoch });
    const tried = [];
    for (let work = lane.next(then); work; work = lane.next(then)) {
      tried.push(work.what);
      await work.run();
    }
    return tried;
  };
  expect(await triedIn(0)).toEqual(['expiry-check/3', 'expiry-check/4']);
  expired = 9n;
  expect([await triedIn(0), await triedIn(1)]).toEqual([[], ['expiry-check/4', 'expiry-check/5']]);
});

test('a roll-over is reported, and believed only by a master that reads it too', () => {
  const question = economyQueryOf(genesis, state);
  const before = { minted: 0n, unpromised: 0n, bonded: {}, landed };
  const after = { ...before, rolledOverTo: 4n };
  const reading = economyChanges(question, after, state)!;
  expect([question.nextToRollOver, economyChanges(question, before, state), reading.rolledOverTo]).toEqual([
    3n,
    undefined,
    4n,
  ]);
  expect([after, before].map((own) => economyReadingProblem(reading, question, own, state))).toEqual([
    undefined,
    expect.any(String),
  ]);
});
