import { expect, test } from 'vitest';
import { aCatalogue, aGenesis, vaultNames } from '../../testing/genesis.ts';
import { onHardware } from '../../testing/enclaves/hardware.ts';
import { anOffer, registerCommand } from '../../testing/statements.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';

const withChipsOf = (...bytes: number[]) =>
  onHardware(
    ['a root'],
    bytes.map((length) => 'c1'.repeat(length)),
  );
const catalogue = { ...aCatalogue(), domains: aCatalogue().domains.map((domain) => ({ ...domain, overlapBound: 61 })) };
const groups = {
  TDX: withChipsOf(16),
  'TDX or Milan': withChipsOf(16, 64),
  Milan: withChipsOf(64),
  Turin: withChipsOf(8),
  'Milan under version 2': { ...withChipsOf(64), protocolVersion: 2 },
  'simulated enclaves': aGenesis({ protocolVersion: 3 }),
};

test.each([
  [20, 'TDX', 'resolving'],
  [21, 'TDX', 'rejected'],
  [21, 'TDX or Milan', 'rejected'],
  [60, 'Milan', 'resolving'],
  [61, 'Milan', 'rejected'],
  [21, 'Turin', 'resolving'],
  [61, 'Milan under version 2', 'resolving'],
  [61, 'simulated enclaves', 'resolving'],
] as const)('A5: a task over %i Vaults on %s is %s', (count, group, state) => {
  const world = World.ready({ ...groups[group], catalogue });
  world.block(
    ...Array.from({ length: count - vaultNames.length }, (_, i) => registerCommand(world, anOffer(`alder/more-${i}`))),
  );
  world.fund('roastery', '1000');
  world.observe();
  const task = world.task(world.submit(aTask().epsilon('0.1').with({ maxFee: '1000' })));
  expect([task.state, task.rejection?.code, task.parts.length]).toEqual(
    state === 'rejected' ? [state, 'SpecInvalid', 0] : [state, undefined, count],
  );
});
