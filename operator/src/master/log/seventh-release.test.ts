/** A master opens the seventh release's volume in `testing/seventh-release` (X1, T9). */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { committeeOf } from '@scs/protocol/log';
import { roundCommand } from '@scs/protocol/testing/rounds.ts';
import { returnCommand } from '@scs/protocol/testing/statements.ts';
import { fakeClock } from '@scs/runtime/testing/fake-clock.ts';
import { ClusterRegister } from './cluster-register/cluster-register.ts';
import type { Slots } from './cluster-register/slots.ts';
import { SimulatedSlots } from './testing/simulated-slots.ts';
import { testReleasedVolume } from './testing/released-volume.ts';

const { world, log } = testReleasedVolume({
  name: 'seventh-release',
  height: 296n,
  root: 'ec23bed28905d5b08e44b0869a0d09472dffe8cffff0153a31a65ca6526fc10d',
  uids: {
    filed: '2b0208da837911c49151e97c3ffb3c15',
    unfiled: '1a72c87b6fcd242988eb37951a12c517',
    kept: 'dfb73396eb602f0355600e2e12b2e822',
    running: '013cae443851f938cd951c4f376324a8',
  },
});
const { height, block } = log.state().must('meta');

test.each([0, 1, 2])("N2: master %i reads the volume's last block from the register", async (index) => {
  const configMap = new SimulatedSlots();
  configMap.slots = JSON.parse(
    readFileSync(new URL('testing/seventh-release/register.json', import.meta.url), 'utf8'),
  ) as Slots;
  const register = new ClusterRegister({
    store: configMap.storeOf(index),
    genesis: world.genesisDigest,
    committee: committeeOf(world.genesis),
    index,
    clock: fakeClock(0),
  });
  expect((await register.read()).head).toMatchObject({ height, block });
});

test('I2: a fit repeats its interrupted round once the Vault is back', () => {
  world.state = log.state();
  log.decideNext(returnCommand(world, 'birch/shoppers'));
  world.state = log.state();
  const round = roundCommand(world, 'fa36873a4bcabefa58d23ebb3a9ee299');
  log.decideNext(round);
  log.decideNext({ type: 'task.resolve', uid: round.uid });
  expect(log.state().must('task', round.uid)).toMatchObject({ name: 'hazards-round-02-000001', state: 'resolving' });
});
