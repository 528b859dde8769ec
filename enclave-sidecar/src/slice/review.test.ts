import { setImmediate } from 'node:timers/promises';
import { expect, test, vi } from 'vitest';
import type { Plan } from '@scs/protocol/plan';
import { challenge } from '@scs/protocol/testing/challenges.ts';
import { chipOf, MEASUREMENT, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { enact } from '@scs/protocol/testing/governance/proposals.ts';
import { simulatedTee } from '../attestation/tee.ts';
import { TestGroup } from '../testing/group.ts';
import { aJoin, anEnclave, failing, LoneSlice, OTHER, VAULT } from '../testing/lone-slice.ts';
import { rangesOf, refusing } from '../testing/scripted-vault.ts';
import { produce } from './produce.ts';
import { runReview } from './review.ts';

const releases = { same: MEASUREMENT, next: 'ab'.repeat(48) };

/** The slice has released an output, which is now challenged. Its executor starts afresh. */
const challenged = async (plan: Partial<Plan> = {}): Promise<LoneSlice> => {
  const slice = await LoneSlice.start(plan);
  await produce(slice.link(), slice.enclave.proof.attestation);
  slice.vault.changes = { released: slice.vault.releases[0]!.evidence };
  slice.runs.length = 0;
  slice.showRelease();
  slice.showReview();
  slice.masters.after = ({ type }) =>
    slice.showReview(
      type === 'enclave.ready' ? { enclave: slice.enclave.proof, formerEnclaves: [OTHER] } : { stage: 'ended' },
    );
  return slice;
};
const reviewed = ({ session }: LoneSlice) => runReview({ ...session, role: 'review' });
const findingsOf = ({ masters }: LoneSlice): string[] =>
  masters.submitted.flatMap((command) => (command.type === 'review.replayed' ? command.statement.finding : []));
const gone = refusing('InputsGone: erased');

test.each<[string, (slice: LoneSlice) => unknown]>([
  ['refuses to open', ({ vault }) => vault.port.openSlice.mockImplementation(gone)],
  ['refuses a range', ({ vault }) => vault.port.readRange.mockImplementationOnce(gone)],
  ['shows no evidence', ({ vault }) => (vault.changes = {})],
  ['shows other evidence than it released', (slice) => slice.showRelease({ evidence: OTHER })],
  ['shows another snapshot', ({ vault }) => (vault.ranges = rangesOf(2))],
  ['shows another list', ({ vault }) => (vault.eligible = [1])],
  [
    'shows only its stored output',
    ({ vault }) =>
      vault.port.openSlice.mockReturnValue(
        vault.send({ kind: 'stored', envelope: vault.input.envelope, vault: VAULT, ...vault.releases[0]! }),
      ),
  ],
])('H3: a Vault that %s withholds its inputs', async (_, prepare) => {
  const slice = await challenged();
  prepare(slice);
  expect(await reviewed(slice)).toBe('TaskEnded');
  expect(findingsOf(slice)).toEqual(['InputsWithheld']);
  expect(slice.runs).toEqual([]);
});

test.each([
  [[0], 'ReplayMatches'],
  [[1, 1], 'ReplayDiffers'],
  [[1, 0], 'ReplayUnstable'],
  [[1], 'InputsWithheld'],
])('H3: the audience 0 is replayed as %j before the records are gone: %s', async (audiences, finding) => {
  const slice = await challenged({ audience: { expiresSeconds: 60 } });
  slice.execute = (honest) => {
    if (slice.runs.length === audiences.length) slice.vault.port.readRange.mockImplementation(gone);
    return { ...honest, audience: Uint8Array.of(audiences[slice.runs.length - 1]!) };
  };
  await reviewed(slice);
  expect(findingsOf(slice)).toEqual([finding]);
  expect(slice.infos).toContainEqual({ finding });
  expect(slice.vault.releases).toHaveLength(1);
  expect(await slice.session.desk.getWork(slice.session.signal)).toMatchObject({ released: true });
});

test('B4: a replay of 100 ms tells nothing for 28 more, and nothing at all if it is stopped then', async () => {
  const slice = await challenged();
  slice.execute = (honest) => {
    slice.now += 100;
    return honest;
  };
  vi.spyOn(slice.session.clock, 'sleep').mockImplementation(async (ms) => (ms === 28 ? slice.stop() : setImmediate()));
  expect(await reviewed(slice)).toBe('Stopped');
  expect(slice.phases.at(-1)).toBe('running');
});

test("H3: the failure of a review's own executor is no finding", async () => {
  const slice = await challenged();
  slice.execute = failing;
  await expect(reviewed(slice)).rejects.toMatchObject({ code: 'MemoryExceeded' });
  expect(findingsOf(slice)).toEqual([]);
});

test('H3: a reviewer that is replaced while it counts ends without a finding', async () => {
  const slice = await challenged();
  const ended = reviewed(slice);
  await slice.entered('running', 2);
  slice.showReview({ formerEnclaves: [slice.enclave.keys.sealKey] });
  expect(await ended).toBe('TaskEnded');
  expect(findingsOf(slice)).toEqual([]);
});

test('H3: a reviewer whose keys come too late counts nothing', async () => {
  const slice = await challenged();
  vi.spyOn(slice.masters, 'submit').mockResolvedValue({ ok: false, code: 'TooLate', message: '' });
  expect(await reviewed(slice)).toBe('TaskEnded');
  expect(slice.runs).toEqual([]);
});

test('H3: a reviewer waits until its own review runs', async () => {
  const slice = await LoneSlice.start();
  const ended = reviewed(slice);
  slice.showReview({ stage: 'waiting' });
  await setImmediate();
  slice.stop();
  expect(await ended).toBe('Stopped');
  expect(slice.phases).toEqual([]);
});

test.each([
  ['a count ends', {}, 'TaskEnded'],
  ['a join stays to hand on its rows', aJoin(), 'Stopped'],
])('N1, J4: statements are repeated until they are certified, and then the reviewer of %s', async (_, plan, ending) => {
  const slice = await challenged(plan);
  const enclave = slice.enclave.proof;
  const shown = [
    {},
    { enclave: (await anEnclave()).proof },
    { enclave },
    { enclave },
    { enclave, finding: 'ReplayMatches' as const },
  ];
  slice.masters.after = () => {
    slice.showReview(shown.shift());
    if (shown.length === 0) void setImmediate().then(() => slice.stop());
  };
  expect(await reviewed(slice)).toBe(ending);
  expect(findingsOf(slice)).toEqual(['ReplayMatches', 'ReplayMatches']);
});

test.each([
  ['same', 101n, 'ReplayDiffers', 'rejected', 'returned'],
  ['next', 101n, 'ReleaseDiffers', 'awaiting_settlement', 'returned'],
  ['next', 100n, 'ReplayMatches', 'awaiting_settlement', 'forfeited'],
] as const)(
  'H3: the %s release has two periods to replay 100, counts %i, and finds %s',
  async (release, counted, finding, state, bond) => {
    await using group = await TestGroup.start();
    const { world, uid } = group;
    const slices = await Promise.all(vaultNames.map((vault) => group.slice(vault)));
    await Promise.all([...slices, await group.aggregator()].map(({ ended }) => ended));
    enact(world, { kind: 'policy', allow: [{ measurement: releases.next }] });
    const id = challenge(world, uid, { target: 'slice', vault: VAULT });
    const limits = new Set<number>();
    const { ended } = await group.slice(VAULT, {
      role: 'review',
      tee: simulatedTee(world.genesis, chipOf('birch'), releases[release]),
      cells: (_, timeoutMs) => {
        limits.add(timeoutMs);
        return [counted, 50n, 3n];
      },
    });
    await ended;
    expect(world.task(uid)).toMatchObject({ state, reviews: [{ finding }] });
    expect(world.state.must('challenge', id).bond?.state).toBe(bond);
    expect([...limits]).toEqual([2 * world.genesis.policy.windows.executionMs]);
  },
);
