/** C5: the figures that an owner sees beside a statement. */
import { expect, test } from 'vitest';
import { aTask } from '@scs/protocol/testing/task.ts';
import { World } from '@scs/protocol/testing/world.ts';
import { manifestOf, OURS, ROASTERY } from '../testing/a-group.ts';
import { newRequest } from './new-request.ts';

const world = World.ready();
const task = world.task(world.submit(aTask().named('coffee')));
const { genesis, genesisDigest } = world;
const policy = { ...genesis.policy, privacy: { ...genesis.policy.privacy, actorShareBasisPoints: 5_000 } };
const hold = { needed: 1, hasWaited: false, vaults: 4, price: 100_000_000n, vaultPart: 1_000n };

test.each([
  // The fee is 5.25 SYM. A Vault gets a third of 40 % and a quarter of 25 %.
  { budgetPercent: undefined, record: task, share: '250000', limit: '500000', earnings: '1.028125' },
  { budgetPercent: 30, record: { ...task, hold }, share: '300', limit: '1000', earnings: '0.15' },
  { budgetPercent: 70, record: { ...task, hold: { ...hold, price: 0n } }, share: '500', limit: '1000', earnings: '0' },
])(
  'a rule of $budgetPercent % under a policy of 50 % gives $share of $limit',
  ({ budgetPercent, record, share, ...cost }) => {
    const manifest = manifestOf(budgetPercent ? { actors: [], rules: [{ actor: ROASTERY, budgetPercent }] } : {});
    expect(
      newRequest(record, task.plan!, policy, { genesis, genesisDigest, manifest, store: { vault: OURS } }),
    ).toMatchObject({
      task: 'roastery/coffee',
      tables: ['retail.purchase'],
      share,
      cost: { epsilon: '0.5', microRho: '125000', ...cost },
    });
  },
);
