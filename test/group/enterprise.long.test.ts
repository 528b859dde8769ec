import { join } from 'node:path';
import { expect, test } from 'vitest';
import { aGenesis, enterprises, vaultNames } from '@scs/protocol/testing/genesis.ts';
import { anOffer } from '@scs/protocol/testing/statements.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { generateSealKey } from '@scs/proto';
import { WorldGroup } from '@scs/proto/testing/group.ts';
import { certify } from '@scs/proto/testing/parties.ts';
import { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { aFolder, bought, fill, granted, openStore } from '@scs/vault/testing/a-store.ts';
import { serveEnterprise, type ServingOptions } from './enterprise.ts';

test('real enterprises answer a task of fake masters, although a slice dies', async () => {
  await using ending = new AsyncDisposableStack();
  const { folder, remove } = await aFolder();
  ending.defer(remove);
  const parties = await certify(aGenesis());
  const world = new World(parties.genesis);
  const group = ending.use(await new WorldGroup(parties, new WorldMasters(world)).serve());
  const fault = Promise.withResolvers<never>();
  const doomed = new Set(['birch/shoppers']);
  const tamper: ServingOptions['tamper'] = (session, crash) => ({
    ...session,
    enter: (phase) => void (phase === 'opening' && doomed.delete(session.subject) && crash()),
  });
  for (const name of enterprises) {
    const store = await openStore(join(folder, name), { vault: `${name}/shoppers` });
    ending.defer(() => store.close());
    await fill(store, [bought('ann')], [granted('ann')]);
    ending.defer(await serveEnterprise(group, store, anOffer(store.vault).domains, fault.reject, { tamper }));
  }

  world.fund('roastery', '100');
  world.observe();
  const uid = world.submit(
    aTask()
      .asking()
      .with({ resultKey: (await generateSealKey()).publicKey }),
  );
  group.masters.changed();
  await Promise.race([fault.promise, group.until(() => world.task(uid).sealedResult !== undefined)]);

  expect(world.task(uid).survivors).toEqual(vaultNames);
  expect(doomed.size).toBe(0);
});
