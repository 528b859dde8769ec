import { describe, expect, test } from 'vitest';
import { explain } from '../../core/rejection.ts';
import { aGenesis, vaultNames } from '../../testing/genesis.ts';
import { actorKey } from '../../testing/keys.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { aTask, type TaskBuilder } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';
import type { VaultOffer } from '../../log/commands.ts';
import type { Genesis } from '../../governance/genesis.ts';

const [alder, birch, cedar] = vaultNames as [string, string, string];
/** The Vaults with these changes to their offers; those not named are not registered. */
const worldWith = (offers: Record<string, Partial<VaultOffer>>, genesis: Genesis = aGenesis()): World => {
  const world = new World(genesis);
  world.fund('roastery', '100');
  world.fund('stranger', '100');
  world.observe();
  world.block(...Object.entries(offers).map(([vault, changes]) => registerCommand(world, anOffer(vault, changes))));
  return world;
};
const all = { [alder]: {}, [birch]: {}, [cedar]: {} };
const analyticsOnly = {
  domains: [{ name: 'retail.purchase', usages: ['analytics' as const], classes: ['query' as const] }],
};
const parseOnly = {
  domains: [{ name: 'retail.purchase', usages: ['marketing' as const], classes: ['parse' as const] }],
};
const resolved = (world: World, task: TaskBuilder) => world.task(world.submit(task));

describe('C1: which Vaults are asked', () => {
  test('all that can serve, in order', () => {
    const task = resolved(worldWith(all), aTask());
    expect(task.parts.map(({ vault, state }) => [vault, state])).toEqual(vaultNames.map((vault) => [vault, 'asked']));
  });
  test('one that denies the actor, offers another usage or another class is left out when the quorum holds', () => {
    const world = worldWith({ [alder]: {}, [birch]: {}, [cedar]: { actors: [] } });
    expect(resolved(world, aTask()).parts.map(({ vault }) => vault)).toEqual([alder, birch]);
    const other = worldWith({ [alder]: {}, [birch]: analyticsOnly, [cedar]: {} });
    expect(resolved(other, aTask()).parts.map(({ vault }) => vault)).toEqual([alder, cedar]);
    const third = worldWith({ [alder]: parseOnly, [birch]: {}, [cedar]: {} });
    expect(resolved(third, aTask()).parts.map(({ vault }) => vault)).toEqual([birch, cedar]);
  });
});

const inactive = aGenesis({
  actors: aGenesis().actors.map((a) => (a.name === 'cedar' ? { ...a, state: 'active' } : a)),
});

describe('T6: each reason why too few Vaults can serve', () => {
  test.each`
    code                   | world                                             | task
    ${'UsageNotOffered'}   | ${worldWith(all)}                                 | ${aTask().usage('training')}
    ${'UsageNotOffered'}   | ${worldWith({})}                                  | ${aTask()}
    ${'QuorumUnreachable'} | ${worldWith({ [alder]: {} })}                     | ${aTask()}
    ${'QuorumUnreachable'} | ${worldWith(all, inactive)}                       | ${aTask().quorum(4)}
    ${'ActorNotPermitted'} | ${worldWith(all)}                                 | ${aTask().by('stranger')}
    ${'ActorNotPermitted'} | ${worldWith({ ...all, [birch]: { actors: [] } })} | ${aTask().quorum(3)}
    ${'BudgetExhausted'}   | ${worldWith(all)}                                 | ${aTask().epsilon('1').maxFee('50').quorum(3)}
    ${'FeeAboveMaximum'}   | ${worldWith(all)}                                 | ${aTask().maxFee('2')}
  `('$code', ({ code, world, task }: { code: string; world: World; task: TaskBuilder }) => {
    if (code === 'BudgetExhausted') world.submit(aTask().epsilon('0.5'));
    const record = resolved(world, task);
    expect(record.rejection?.code).toBe(code);
    expect(record).toMatchObject({ state: 'rejected', charge: 0n, locked: 0n });
    expect(explain(record.rejection!)).toMatch(/\.$/);
    const locked = world.state.must('escrow', task.spec().submitter).locked;
    expect(locked).toBe(code === 'BudgetExhausted' ? 1_000_000_000n : 0n);
  });

  test('T6: the actor that is denied learns by which Vaults', () =>
    expect(resolved(worldWith({ ...all, [birch]: { actors: [] } }), aTask().quorum(3)).rejection).toEqual({
      code: 'ActorNotPermitted',
      submitter: actorKey('roastery').address,
      vaults: [birch],
    }));
  test('UsageNotOffered names what is offered', () =>
    expect(resolved(worldWith(all), aTask().usage('personal')).rejection).toMatchObject({
      offered: ['analytics', 'marketing'],
    }));
});

describe('B1, B4: the odometer', () => {
  test('B1: each Vault holds the limit divided by the overlap bound: four tasks of epsilon 0.5, not five', () => {
    const world = worldWith(all);
    for (let i = 0; i < 4; i++) expect(resolved(world, aTask().maxFee('6')).state).toBe('resolving');
    expect(resolved(world, aTask().maxFee('6')).rejection).toEqual({
      code: 'BudgetExhausted',
      vault: alder,
      usage: 'marketing',
      limit: 500_000n,
      asked: 125_000n,
      left: 0n,
    });
    expect(resolved(world, aTask().usage('analytics').maxFee('6')).state).toBe('resolving');
  });

  test('B2: a task that ends before execution gives its reservation back', () => {
    const world = worldWith(all);
    const uid = world.submit(aTask());
    const odometer = () => world.state.must('odometer', `${alder}/marketing/retail.purchase`);
    expect(odometer().reserved).toBe(125_000n);
    world.block({ type: 'task.cancel', uid });
    expect(odometer()).toMatchObject({ reserved: 0n, spent: 0n, byActor: { [world.address('roastery')]: 0n } });
  });
});

test('K1, K2: the upper quote over all Vaults asked must fit maxFee', () =>
  expect(resolved(worldWith(all), aTask().maxFee('5.24')).rejection).toEqual({
    code: 'FeeAboveMaximum',
    quote: 525_000_000n,
    maximum: 524_000_000n,
  }));

test('N3: Vaults of an enterprise that is not active are not asked', () => {
  const genesis = aGenesis();
  const world = worldWith(all);
  const cedarActor = genesis.actors.find(({ name }) => name === 'cedar')!;
  world.state = world.state.put('actor', cedarActor.address, { ...cedarActor, state: 'suspended' });
  expect(resolved(world, aTask()).parts.map(({ vault }) => vault)).toEqual([alder, birch]);
  expect(resolved(world, aTask().quorum(3)).rejection).toEqual({ code: 'EnterpriseNotActive', vault: cedar });
});

describe('C1: the submitter chooses Vaults', () => {
  const labelled = {
    [alder]: { labels: ['region=north', 'kind=grocer'], sizeBand: 1 },
    [birch]: { labels: ['region=south', 'kind=grocer'], sizeBand: 2 },
    [cedar]: { labels: ['region=north', 'kind=baker'], sizeBand: 2 },
  };
  const gone = 'dogwood/shoppers';

  test.each`
    choice                                       | asked             | leftOut
    ${`${cedar}, ${alder}`}                      | ${[alder, cedar]} | ${[]}
    ${`${alder}, ${gone}`}                       | ${[alder]}        | ${[gone]}
    ${'region=north'}                            | ${[alder, cedar]} | ${[]}
    ${'region=north, kind=grocer'}               | ${[alder]}        | ${[]}
    ${'region=north, region=south, kind=grocer'} | ${[alder, birch]} | ${[]}
    ${'largest 1'}                               | ${[birch]}        | ${[]}
    ${'region=north, largest 1'}                 | ${[cedar]}        | ${[]}
    ${'largest 9'}                               | ${vaultNames}     | ${[]}
  `('$choice', ({ choice, asked, leftOut }: { choice: string; asked: string[]; leftOut: string[] }) => {
    const task = resolved(worldWith(labelled), aTask().choosing(choice).quorum(1));
    expect(task.parts.map(({ vault }) => vault)).toEqual(asked);
    expect((task.leftOut ?? []).map(({ vault }) => vault)).toEqual(leftOut);
  });

  test('the largest are those that take the task, and a chosen Vault that does not is missing', () => {
    const world = worldWith({ ...labelled, [cedar]: { ...labelled[cedar], actors: [] } });
    const largest = resolved(world, aTask().choosing('largest 2'));
    expect([largest.parts.map(({ vault }) => vault), largest.leftOut]).toEqual([[alder, birch], undefined]);
    expect(resolved(world, aTask().choosing('region=north').quorum(1)).leftOut).toEqual([
      { vault: cedar, reason: 'ActorNotPermitted' },
    ]);
  });

  test('a choice of fewer than the quorum is rejected with its text', () => {
    expect(explain(resolved(worldWith(labelled), aTask().choosing('kind=baker')).rejection!)).toBe(
      'Only 1 Vaults can deliver, the quorum is 2: no more Vaults of retail.purchase fit the choice "kind=baker".',
    );
  });

  test('a Vault that is not asked spends no budget, and is not paid for', () => {
    const world = worldWith(labelled);
    const task = world.runTo(world.submit(aTask().choosing('region=north')), 'verifying');
    const spent = vaultNames.map((vault) => world.state.get('odometer', `${vault}/marketing/retail.purchase`)?.spent);
    expect(spent).toEqual([125_000n, undefined, 125_000n]);
    // The base, two Vaults, their size bands, and epsilon.
    expect(task.charge).toBe(100_000_000n + 100_000_000n + 75_000_000n + 200_000_000n);
  });
});
