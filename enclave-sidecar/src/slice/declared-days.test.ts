import { expect, test } from 'vitest';
import { aCatalogueOfNumbers } from '@scs/protocol/testing/genesis.ts';
import { digestOf } from '@scs/protocol/testing/keys.ts';
import { planOf, scan } from '@scs/protocol/testing/sql.ts';
import { anOffer, registerCommand } from '@scs/protocol/testing/statements.ts';
import type { Work } from '@scs/proto';
import { eagerClock, startEnclave, type Executor } from '../testing/enclave.ts';
import { TestGroup } from '../testing/group.ts';

test("B4: the executor learns the Vault's declared days, and its overrun is counted", async () => {
  const period = { first: '2017-01-01', last: '2017-12-31' };
  await using group = await TestGroup.start(
    (task, world) => {
      world.block(registerCommand(world, anOffer('alder/shoppers', { revision: 1, period })));
      return task.sql(planOf([scan()]));
    },
    (genesis) => ({ ...genesis, catalogue: aCatalogueOfNumbers() }),
  );
  const { world, uid } = group;
  const workOf = async (vault: string): Promise<Work> => {
    const [given, counted] = [Promise.withResolvers<Work>(), Promise.withResolvers<void>()];
    const executor: Executor = async (sidecar, signal) => {
      const work = await sidecar.getWork({ readsLaterSegments: true }, { signal });
      given.resolve(work);
      const answer = { cells: ['0'], program: digestOf('executor'), round: work.round, overran: true };
      return sidecar.finish(answer, { signal }).then(({ code }) => code, String);
    };
    await using slice = await startEnclave(group, {
      task: uid,
      role: 'slice',
      vault: group.vaults.get(vault)!,
      executor,
      clock: { ...eagerClock, now: () => world.time },
      tamper: (session) => ({ ...session, countOverrun: counted.resolve }),
    });
    await Promise.race([counted.promise, slice.failed]);
    return given.promise;
  };
  const declared = await workOf('alder/shoppers');
  expect(declared.days).toBe(365);
  expect((await workOf('birch/shoppers')).days).toBe(0);
});
