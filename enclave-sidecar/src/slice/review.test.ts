import { expect, test } from 'vitest';
import { challenge } from '@scs/protocol/testing/challenges.ts';
import { chipOf, MEASUREMENT, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { enact } from '@scs/protocol/testing/governance/proposals.ts';
import { simulatedTee } from '../attestation/tee.ts';
import { TestGroup } from '../testing/group.ts';

const VAULT = 'alder/shoppers';
const releases = { same: MEASUREMENT, next: 'ab'.repeat(48) };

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
      tee: simulatedTee(world.genesis, chipOf('alder'), releases[release]),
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
