/** S3, C5: tasks on a Vault's own attribute, judged by its own manifest. */
import { beforeEach, expect, test } from 'vitest';
import { OwnAttribute } from '@scs/protocol/catalogue';
import type { VaultSpec } from '@scs/protocol/resources';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { TaskFollower } from './follower.ts';
import type { ReleaseContext } from './release.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aGroup, manifestOf, OURS } from '../testing/a-group.ts';
import { bought, fill, granted } from '../testing/a-store.ts';
import { aStore } from '../testing/store-for-test.ts';

const attribute = (more: object = {}) =>
  OwnAttribute.parse({
    name: 'is_big',
    domain: 'retail.purchase',
    local: 'STORE_ID',
    type: 'string',
    kind: 'boolean',
    values: ['1'],
    groupable: true,
    ...more,
  });
let store: VaultStore;
let masters: WorldMasters;
let context: ReleaseContext & { readonly masters: WorldMasters };
beforeEach(async () => {
  ({ store } = await aStore({ vault: OURS, attributes: [attribute()] }));
  await fill(store, ['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted));
  ({ masters, context } = aGroup(store));
  const { world } = masters;
  const { publicKey, noiseKeyCommitment } = store.keys;
  world.block(
    registerCommand(world, anOffer(OURS, { publicKey, noiseKeyCommitment, revision: 1, attributes: [attribute()] })),
  );
  world.advance(world.genesis.policy.epoch.lengthMs);
  world.observe();
});
const answered = async (manifest: VaultSpec): Promise<unknown> => {
  const { world } = masters;
  const uid = world.submit(
    aTask()
      .asking({ groupBy: `${OURS}/is_big` })
      .quorum(1),
  );
  await new TaskFollower({ ...context, manifest, log: silent }).reconcile(world.task(uid));
  return world.task(uid).parts;
};

test('its own resolution, by its manifest alone, is what the masters certified', async () => {
  expect(await answered(manifestOf({ attributes: [attribute()] }))).toMatchObject([{ vault: OURS, state: 'reserved' }]);
});
test('S7: retired in the manifest, it is for the masters to say from which epoch on', async () => {
  expect(await answered(manifestOf({ attributes: [attribute({ state: 'retired' })] }))).toMatchObject([
    { state: 'reserved' },
  ]);
});
test('C5: taken from the manifest, or with another meaning there: refused at once', async () => {
  expect(await answered(manifestOf())).toMatchObject([{ state: 'refused', refusal: { code: 'AttributeNotOffered' } }]);
  const another = manifestOf({ attributes: [attribute({ values: ['2'] })] });
  expect(await answered(another)).toMatchObject([{ state: 'refused', refusal: { code: 'PlanMismatch' } }]);
});
