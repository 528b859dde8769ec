import { expect, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { silent as log } from '@scs/runtime/testing/loggers.ts';
import { noteLostImport } from '../../store/imports/lost-imports.ts';
import { aGroup, OURS } from '../../testing/a-group.ts';
import { bought, DOMAIN, granted } from '../../testing/a-store.ts';
import { aFilledStore } from '../../testing/store-for-test.ts';
import { TaskFollower } from '../follower.ts';

test.each([
  [DOMAIN, 'RecordsMissing'],
  ['retail.other', 'reserved'],
])('B8: with a lost import of %s, the answer is %s', async (domain, answer) => {
  const { store } = await aFilledStore([bought('ann')], [granted('ann')], OURS);
  await store.database.write((sql) => noteLostImport(sql, { domain, digest: 'ab' }, 100n, undefined));
  const { masters, context } = aGroup(store, aGenesis());
  const uid = masters.world.submit(aTask());
  await new TaskFollower({ ...context, log }).reconcile(masters.world.task(uid));
  const [part] = masters.world.task(uid).parts;
  expect(part?.refusal?.code ?? part?.state).toBe(answer);
});
