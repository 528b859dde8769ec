import { expect, test } from 'vitest';
import { actorKey } from '@scs/protocol/testing/keys.ts';
import { vaultNames } from '@scs/protocol/testing/genesis.ts';
import { SettlingGroup } from './settling-group.ts';

test("status and a quote agree on the budget that is left, and status keeps it out of the tasks' list", async () => {
  await using group = await SettlingGroup.start();
  const actors = [{ actor: actorKey('roastery').address, taken: '100000' }];
  const odometer = {
    usage: 'analytics',
    limit: '1000000',
    actorShare: '500000',
    reserved: '0',
    spent: '100000',
    actors,
  } as const;
  group.reset({ odometers: vaultNames.map((vault) => ({ vault, ...odometer })) });
  const quoted = await group.run(['sql', '--explain', 'SELECT count(DISTINCT subject) FROM sale']);
  expect(quoted.out).toContain("of this period's budget; 80% is left");
  expect(await group.run(['status'])).toMatchObject({
    out: '',
    err: expect.stringContaining("Left of this period's budget: 80% for analytics. It is renewed"),
  });
});
