import { expect, onTestFinished, test } from 'vitest';
import { nextStanding, STARTING } from './standing.ts';
import { SimulatedMasters } from './testing/simulated-masters.ts';
import { toyCommand } from './testing/toy-rules.ts';

test.each([
  [[undefined], false],
  [[1], false],
  [[0], true],
  [[0, 1], true],
  [[0, 2], false],
  [[0, 2, 1], false],
  [[0, undefined], false],
])('after lags of %j blocks, a master is current: %s', (lags, isCurrent) => {
  let standing = STARTING;
  for (const lag of lags) standing = nextStanding(standing, { lag, codes: [], nowMs: 0 });
  expect(standing.isCurrent).toBe(isCurrent);
});

test.each([
  [['', ''], false],
  [['ChainAway', '', 'ClockWrong'], false],
  [['GasUsedUp', ''], false],
  [['GasUsedUp', 'GasUsedUp', 'DiskFull'], true],
  [['', 'RegisterAway', 'MasterBehind'], true],
  [[''], true],
])('masters with the conditions %j are read-only after ten seconds: %s', (codes, isReadOnly) => {
  const first = nextStanding(STARTING, { lag: 0, codes, nowMs: 1_000 });
  const at = (nowMs: number) => nextStanding(first, { lag: 0, codes, nowMs }).isReadOnly;
  expect([at(10_999), at(11_000)]).toEqual([false, isReadOnly]);
});

const aGroup = () => {
  const group = new SimulatedMasters(1);
  onTestFinished(() => group.close());
  for (const master of [0, 1, 2]) group.start(master);
  const until = async (holds: () => boolean): Promise<void> => {
    for (let step = 0; step < 20_000 && !holds(); step += 1) await group.step(0);
    expect(holds()).toBe(true);
  };
  return { group, until };
};

test('N7: a master on a new volume is current only with the last block', async () => {
  const { group, until } = aGroup();
  for (const height of [1n, 2n, 3n]) {
    void group.log(0)!.propose(toyCommand(`command ${height}`));
    await until(() => group.log(0)!.height() === height);
  }
  group.crash(2);
  group.loseDisk(2);
  group.start(2);
  await until(() => group.log(2)!.isCurrent());
  expect(group.log(2)!.height()).toBe(3n);
});

test('N7: a healthy master learns that the two others have lost the chain, and that one is back', async () => {
  const { group, until } = aGroup();
  for (const node of group.nodes.slice(1)) node.away = true;
  await until(() => group.log(0)!.isReadOnly());
  group.nodes[1]!.away = false;
  await until(() => [0, 1, 2].every((master) => !group.log(master)!.isReadOnly()));
});
