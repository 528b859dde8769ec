import { describe, expect, test } from 'vitest';
import { honestVaults } from '../plan/shared-noise.ts';
import { sharedNoiseProblem } from '../rules/resolution/shared-noise.ts';
import { aGenesis } from '../testing/genesis.ts';
import { aJoin, ALDER, joiningWorld, matchingOf, offer } from '../testing/joins.ts';
import { actorKey } from '../testing/keys.ts';
import { aRemovedTrainTask, aTrainTask, roundCommand } from '../testing/rounds.ts';
import { aWorldOfShops, vaultsOfShops } from '../testing/privacy/shared-noise.ts';
import { aTask } from '../testing/task.ts';
import { World } from '../testing/world.ts';
import type { Genesis } from './genesis.ts';

/** The roastery belongs to `parent`. */
const affiliated = ({ actors }: Genesis, parent: string, protocolVersion: number) => ({
  protocolVersion,
  actors: actors.map((one) => (one.name === 'roastery' ? { ...one, affiliation: actorKey(parent).address } : one)),
});
const NOBODY_COLLUDES = { vaultsPerPerson: 1, colludingEnterprises: 0 };

describe('B9: honest Vaults', () => {
  const shops = (counts: number[], version: number) =>
    aWorldOfShops(vaultsOfShops(counts), NOBODY_COLLUDES, undefined, (base) => affiliated(base, 'shop-0', version));

  test.each([
    [4, { honest: 5 }],
    [11, undefined],
  ])("version %i: asking four of one's parent's Vaults and one other gives %j", (version, sharedNoise) => {
    const world = shops([4, 1], version);
    const record = world.task(world.submit(aTask().maxFee('100').epsilon('0.1').quorum(5)));
    expect([record.state, record.plan?.sharedNoise]).toEqual(['resolving', sharedNoise]);
    expect(sharedNoiseProblem(record, world.genesis.policy, world.genesis)).toBeUndefined();
  });

  test.each([
    [4, [1, 4, 1], { honest: 6 }],
    [11, [1, 4, 1], undefined],
    [11, [1, 2, 1, 1, 1], { honest: 3 }],
  ])('version %i: the operators of %j Vaults observe a training, which gives %j', (version, counts, sharedNoise) => {
    const world = shops(counts, version);
    const parent = world.submit((version === 4 ? aRemovedTrainTask() : aTrainTask()).quorum(6).maxFee('1000'));
    const round = world.task(world.submit(roundCommand(world, parent)));
    expect([round.state, round.plan?.sharedNoise]).toEqual(['resolving', sharedNoise]);
    expect(sharedNoiseProblem(round, world.genesis.policy, world.genesis)).toBeUndefined();
  });

  test('C5: masters that leave the parent out of the record are found out', () => {
    const world = shops([2, 1, 1, 1], 5);
    const { affiliation: _, ...record } = world.task(world.submit(aTask().maxFee('100').epsilon('0.1').quorum(5)));
    const forged = { ...record, plan: { ...record.plan!, sharedNoise: { honest: 5 } } };
    expect(sharedNoiseProblem(forged, world.genesis.policy, world.genesis)).toContain('and the policy on 3');
  });

  test.each([[[1, 1, 1, 1, 1, 1]], [[3, 2, 1, 1, 1]], [[1, 4, 2, 1]], [[2, 2, 2, 2]]])(
    'with %j Vaults, h is the least that any quorum and coalition leave',
    (counts) => {
      const subsets = <T>(all: readonly T[]): T[][] =>
        all.reduce<T[][]>((sofar, one) => [...sofar, ...sofar.map((set) => [...set, one])], [[]]);
      const shopNames = counts.map((_, shop) => String(shop));
      const vaults = shopNames.flatMap((enterprise, i) => Array.from({ length: counts[i]! }, () => ({ enterprise })));
      const quorums = Map.groupBy(subsets(vaults).slice(1), ({ length }) => length);
      for (const [submitter, affiliation] of [['0'], ['none'], ['none', '1'], ['0', '1']])
        for (const t of [0, 1, 2])
          for (const [quorum, sets] of quorums) {
            const left = subsets(shopNames)
              .filter(({ length }) => length <= t)
              .map((coalition) => [...coalition, submitter, affiliation])
              .flatMap((bad) => sets.map((set) => set.filter(({ enterprise }) => !bad.includes(enterprise)).length));
            expect(Math.max(0, honestVaults({ vaults, quorum, submitter, affiliation }, t))).toBe(Math.min(...left));
          }
    },
  );
});

test.each([
  [4, ['alder', 'birch', 'cedar']],
  [11, ['birch', 'cedar']],
])("M2, J2: under version %i, a task of alder's submitter ends at %j", (version, names) => {
  const changes = affiliated(aGenesis(), 'alder', version);
  const sums = World.ready(aGenesis(changes));
  const joins = joiningWorld(changes);
  const sum = sums.runTo(sums.submit(aTask()), 'dispatched');
  const join = joins.runTo(joins.submit(aJoin()), 'dispatched');
  const addresses = names.map((name) => actorKey(name).address).toSorted();
  expect([sum.aggregators?.toSorted(), join.aggregators?.toSorted(), join.joinHosts]).toEqual([
    addresses,
    addresses,
    names,
  ]);
});

test("J2: a join whose only host is the submitter's enterprise is refused", () => {
  const world = joiningWorld(affiliated(aGenesis(), 'alder', 5));
  offer(world, ALDER, { matching: matchingOf({ hosts: ['alder'] }) });
  expect(world.task(world.submit(aJoin())).rejection?.code).toBe('NoJoinHost');
});
