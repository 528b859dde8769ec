/**
 * A join gives one answer (J6). The brand tries to get a second one without its last member, who
 * bought at a retailer: the difference would say so without noise.
 */
import { describe, expect, test } from 'vitest';
import { JOIN, joinSetOf, runningReview, type TaskRecord } from '@scs/protocol/task';
import { challenge, slashesOf } from '@scs/protocol/testing/challenges.ts';
import { aPolicy, enterprises, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { BRAND, liftPlan, resolvedJoin } from '@scs/protocol/testing/sql/sql-join.ts';
import { brokenSide } from '../testing/broken-side.ts';
import type { TestEnclave } from '../testing/enclave.ts';
import type { TestGroup } from '../testing/group.ts';
import { liftSubjects, liftTruth, openJoin, startJoin, startSide } from '../testing/join-group.ts';
import { rowsOf } from '../testing/join-rows.ts';

const [alder, birch] = vaultNames as [string, string];
const plan = liftPlan(2);
const members = liftSubjects[0]!;
const fewer = liftSubjects[0]!.slice(0, -1);
const [allRows, fewerRows] = [members, fewer].map((some) => rowsOf(resolvedJoin(plan), BRAND, some));
const REFUSED = 'nothing is joined';

const taskOf = (group: TestGroup) => group.world.task(group.uid);
const startSides = (group: TestGroup, sides: number[], role?: 'review') =>
  Promise.all(sides.map((member) => startSide(group, plan, member, liftSubjects[member]!, role)));
const breakBrand = (group: TestGroup, claimed: Uint8Array, role: 'slice' | 'review') =>
  group.slice(alder, { role, idle: true, run: brokenSide(group.vaults.get(alder)!, claimed, fewerRows!) });
const results = (group: TestGroup) => [...new Set(group.masters.put)].filter((name) => name.startsWith('result/'));
/** Resolves when the enclave has refused, or the joiner has come to an end. */
const outcome = (refusing: TestEnclave, joiner: TestEnclave) =>
  Promise.race([refusing.says(REFUSED).then(() => 'refused'), joiner.ended.then(() => 'answered')]);

/** Runs the join to its result. Lying masters can certify the record from before it again. */
const answered = async (group: TestGroup): Promise<TaskRecord> => {
  await startSides(group, [0, 1, 2]);
  await group.until(() => taskOf(group).survivors !== undefined);
  const released = taskOf(group);
  await (
    await group.aggregator()
  ).ended;
  expect((await openJoin(group)).exact).toEqual(liftTruth(1000, 600, 7000));
  return released;
};
const certify = (group: TestGroup, record: TaskRecord): void => {
  group.world.state = group.world.state.put('task', group.uid, record);
  group.world.block();
  group.masters.changed();
};

if (LONG_RUN)
  describe.each([
    { says: 'the digest of the rows that it sends', claimed: fewerRows!, refuses: 'slice' },
    { says: 'the digest of its first rows', claimed: allRows!, refuses: 'joiner' },
  ])('a broken slice leaves one person out, and names $says', ({ claimed, refuses }) => {
    test('after a restart, no second result comes about', async () => {
      await using group = await startJoin(plan);
      certify(group, await answered(group));
      const [retailer] = await startSides(group, [1, 2]);
      await breakBrand(group, claimed, 'slice');
      const joiner = await group.aggregator();
      expect(await outcome(refuses === 'joiner' ? joiner : retailer!, joiner)).toBe('refused');
      expect(results(group)).toHaveLength(1);
    });

    test('a challenge has no finding on the joiner, and costs nobody stake', async () => {
      await using group = await startJoin(plan);
      await answered(group);
      challenge(group.world, group.uid);
      group.masters.changed();
      const address = runningReview(taskOf(group), JOIN)!.host!;
      const name = enterprises.find((each) => group.world.address(each) === address)!;
      const [retailer] = await startSides(group, [1, 2], 'review');
      await breakBrand(group, claimed, 'review');
      const joiner = await group.aggregator({ role: 'review' }, { address, name });
      expect(await outcome(refuses === 'joiner' ? joiner : retailer!, joiner)).toBe('refused');
      group.world.advance(2 * aPolicy().windows.executionMs + 10_000);
      expect(taskOf(group).reviews!.map(({ finding }) => finding)).toEqual([
        'ReviewLapsed',
        ...vaultNames.map(() => 'ReplayMatches'),
      ]);
      expect(slashesOf(group.world)).toEqual([]);
    });
  });

test("two lying masters certify a partner's second release, and no second result comes about", async () => {
  await using group = await startJoin(plan);
  const { survivors: _, maskSet: _set, parts, ...released } = await answered(group);
  const { release: _release, ...part } = parts[0]!;
  certify(group, { ...released, parts: parts.with(0, { ...part, state: 'ready' }) });
  Object.assign(group.vaults.get(alder)!, { stored: undefined, binding: undefined, files: undefined });
  const [retailer] = await startSides(group, [1, 2]);
  await startSide(group, plan, 0, fewer);
  expect(await outcome(retailer!, await group.aggregator())).toBe('refused');
  expect([
    results(group).length,
    group.masters.blobs.has(`slice/${birch}/${joinSetOf(taskOf(group))!.mailbox}/0`),
  ]).toEqual([1, false]);
});

test('two lying masters certify another plan under the same envelope, and no result comes about', async () => {
  await using group = await startJoin(plan);
  await startSides(group, [0, 1, 2]);
  await group.until(() => taskOf(group).survivors !== undefined);
  certify(group, { ...taskOf(group), plan: { ...taskOf(group).plan!, minimumResultCardinality: 1 } });
  const joiner = await group.aggregator();
  expect([await outcome(joiner, joiner), results(group)]).toEqual(['refused', []]);
});
