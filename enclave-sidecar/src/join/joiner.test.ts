/** A join from the slices' start to its replay, over real gRPC, sealing and rules. */
import { expect, test } from 'vitest';
import { outputSize, readCapped, unitsOf } from '@scs/protocol/sql';
import { JOIN, joinedCommitment, joinSetOf, runningReview } from '@scs/protocol/task';
import { challenge } from '@scs/protocol/testing/challenges.ts';
import { enterprises, MEASUREMENT, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { LONG_RUN } from '@scs/protocol/testing/long-run.ts';
import { liftPlan, resolvedJoin } from '@scs/protocol/testing/sql/sql-join.ts';
import type { TestGroup } from '../testing/group.ts';
import { joinedVaults, liftSubjects, liftTruth, openJoin, startJoin, startSide } from '../testing/join-group.ts';
import { rowsOf } from '../testing/join-rows.ts';

const [alder, birch] = vaultNames as [string, string];
const plan = liftPlan(2);

const taskOf = (group: TestGroup) => group.world.task(group.uid);
const startSides = (group: TestGroup, all = liftSubjects, role?: 'review') =>
  Promise.all(all.map((own, member) => startSide(group, plan, member, own, role)));
const hasHead = (group: TestGroup, vault: string): boolean =>
  group.masters.blobs.has(`slice/${vault}/${joinSetOf(taskOf(group))?.mailbox}/0`);

/** Challenges the result, and returns the finding of each step. */
const replayed = async (group: TestGroup, all = liftSubjects): Promise<Record<string, string | undefined>> => {
  challenge(group.world, group.uid);
  group.masters.changed();
  const address = runningReview(taskOf(group), JOIN)!.host!;
  const name = enterprises.find((each) => group.world.address(each) === address)!;
  const reviewers = [
    ...(await startSides(group, all, 'review')),
    await group.aggregator({ role: 'review' }, { address, name }),
  ];
  await Promise.all(reviewers.map(({ ended }) => ended));
  return Object.fromEntries(taskOf(group).reviews!.map(({ step, finding }) => [step, finding]));
};

test('J3, J4, C2: a join leaves out who revoked meanwhile, and its replay matches', async () => {
  await using group = await startJoin(plan);
  // The brand's last two members revoke, and both have bought.
  group.vaults.get(alder)!.replies.push({ code: 'ConsentChanged' }, { code: 'ConsentChanged' });
  const slices = await startSides(group);
  expect(await (await group.aggregator()).ended).toBe('TaskEnded');
  expect(await Promise.all(slices.map(({ executor }) => executor))).toEqual(['Released', 'Released', 'Released']);
  const { result, exact } = await openJoin(group);
  expect(exact).toEqual(liftTruth(998, 598, 6980));
  expect(taskOf(group)).toMatchObject({ state: 'awaiting_settlement', joined: joinedCommitment(result) });
  expect(group.vaults.get(alder)!.reads).toBe(1);

  const left = liftSubjects.with(0, liftSubjects[0]!.slice(0, -2));
  const sent = group.masters.put.length;
  expect(Object.values(await replayed(group, left))).toEqual(Array.from({ length: 4 }, () => 'ReplayMatches'));
  expect(group.masters.put.slice(sent).filter((name) => name.startsWith('result/'))).toEqual([]);
});

test('B4, C2: a join counts the capped people, but not those who revoked meanwhile', async () => {
  await using group = await startJoin(plan);
  const brand = group.vaults.get(alder)!;
  brand.files = { snapshot: Uint8Array.of(1), eligible: liftSubjects[0]!.map((_, i) => i + 1) };
  brand.replies.push({ code: 'ConsentChanged' });
  // The first run counts everybody, and the second those who revoked.
  const counts = [900n, 400n];
  await group.slice(alder, {
    cells: () => [...Array.from({ length: outputSize(plan) }, () => 0n), counts.shift()! * unitsOf('1').bound],
    features: rowsOf(resolvedJoin(plan), joinedVaults[0]!.domain, liftSubjects[0]!),
  });
  for (const member of [1, 2]) await startSide(group, plan, member, liftSubjects[member]!);
  expect(await (await group.aggregator()).ended).toBe('TaskEnded');
  const { result } = await openJoin(group);
  const { values, deviation } = readCapped({ ...plan, recordCap: taskOf(group).plan!.recordCap }, result)!;
  expect(Math.abs(values[0]! - 500)).toBeLessThan(6 * deviation);
});

test('J4: a replay finds out a joiner that committed to another result', async () => {
  await using group = await startJoin(plan);
  await startSides(group);
  await (
    await group.aggregator()
  ).ended;
  group.world.state = group.world.state.put('task', group.uid, { ...taskOf(group), joined: '0'.repeat(64) });
  expect((await replayed(group))[JOIN]).toBe('ReplayDiffers');
});

if (LONG_RUN)
  test('J3, B6: a slice and a joiner that die are replaced, and neither a master nor a Vault can alter rows', async () => {
    await using group = await startJoin(plan);
    const [first] = await startSides(group);
    group.masters.tamper = (name, blob) => Promise.resolve(name.endsWith('/1') ? blob.with(9, blob[9]! ^ 1) : blob);
    const joiner = await group.aggregator();
    await group.until(() => vaultNames.every((vault) => hasHead(group, vault)));
    const { stored } = group.vaults.get(alder)!;
    await Promise.all([first!.stop(), joiner.stop()]);
    expect(taskOf(group).state).toBe('dispatched');

    group.masters.tamper = (_, blob) => Promise.resolve(blob);
    const altered = await startSide(group, plan, 0, liftSubjects[0]!.toReversed());
    await expect(altered.ended).rejects.toMatchObject({ code: 'VaultFaulty' });
    await startSide(group, plan, 0, liftSubjects[0]!);
    expect(await (await group.aggregator()).ended).toBe('TaskEnded');
    expect((await openJoin(group)).exact).toEqual(liftTruth(1000, 600, 7000));
    expect(group.vaults.get(alder)!.stored).toBe(stored);
  });

test("C5: a joiner gets no rows unless its measurement is in the Vault's own list", async () => {
  await using group = await startJoin(plan);
  group.vaults.get(alder)!.joinerMeasurements = [MEASUREMENT];
  group.vaults.get(birch)!.joinerMeasurements = ['ab'.repeat(48)];
  const [, second] = await startSides(group);
  await group.aggregator();
  await expect(second!.ended).rejects.toMatchObject({ code: 'AttestationInvalid' });
  await group.until(() => group.masters.put.some((name) => name.startsWith(`slice/${alder}/`)));
  expect(group.masters.put.filter((name) => name.startsWith(`slice/${birch}/`))).toEqual([]);
});
