/**
 * S1, S6, C5: a catalogue that governance changed reaches the Vault with the first task admitted
 * under it.
 */
import { beforeEach, expect, test } from 'vitest';
import { semanticVersion, type CatalogueChange } from '@scs/protocol/catalogue';
import { aCatalogueChange } from '@scs/protocol/testing/governance/catalogue-change.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import type { WorldMasters } from '@scs/proto/testing/world-masters.ts';
import { silent } from '@scs/runtime/testing/loggers.ts';
import { Catalogues } from './catalogues.ts';
import { TaskFollower } from '../tasks/follower.ts';
import type { ReleaseContext } from '../tasks/release.ts';
import { columnsOf } from '../store/database/schema.ts';
import type { VaultStore } from '../store/vault-store.ts';
import { aGroup, OURS } from '../testing/a-group.ts';
import { bought, DOMAIN, granted } from '../testing/a-store.ts';
import { aFilledStore } from '../testing/store-for-test.ts';

let store: VaultStore;
let masters: WorldMasters;
let context: ReleaseContext & { readonly masters: WorldMasters };
beforeEach(async () => {
  ({ store } = await aFilledStore(['ann', 'bob'].map(bought), ['ann', 'bob'].map(granted), OURS));
  ({ masters, context } = aGroup(store));
});

const active = (layer: 'canonical' | 'query', name: string): CatalogueChange[] =>
  (['registered', 'active'] as const).map((to) => ({ kind: 'move', layer, name, to }));
/** A canonical attribute that no Vault has a column for yet, and a query attribute on it. */
const changes: CatalogueChange[] = [
  {
    kind: 'addCanonical',
    attribute: {
      name: 'purchase.store',
      domain: DOMAIN,
      type: 'string',
      state: 'proposed',
      directlyQueryable: false,
      description: '',
    },
  },
  ...active('canonical', 'purchase.store'),
  {
    kind: 'addQuery',
    attribute: {
      name: 'is_flagship',
      domain: DOMAIN,
      state: 'proposed',
      derivation: { kind: 'boolean', from: 'purchase.store', values: ['S1'] },
      granularity: {},
      groupable: true,
      description: '',
    },
  },
  ...active('query', 'is_flagship'),
];
const changeCatalogue = (): void => {
  const { world } = masters;
  world.block(aCatalogueChange(world, changes));
  world.advance(world.genesis.policy.epoch.lengthMs);
  world.observe();
};
const answerOf = async (catalogues?: Catalogues): Promise<unknown> => {
  const { world } = masters;
  const uid = world.submit(aTask().asking({ groupBy: 'is_flagship' }));
  await new TaskFollower({ ...context, ...(catalogues && { catalogues }), log: silent }).reconcile(world.task(uid));
  const command = masters.submitted.at(-1);
  return command?.type === 'vault.answer' ? command.statement.answer : command;
};

test('it resolves by the catalogue of the admission, and its table has the new column', async () => {
  changeCatalogue();
  expect(columnsOf(store.catalogue, DOMAIN).map(({ name }) => name)).not.toContain('purchase.store');
  const catalogues = new Catalogues(context.genesis, masters, (catalogue) => store.learn(catalogue));
  expect(await answerOf(catalogues)).toMatchObject({ kind: 'reserved' });
  expect(columnsOf(store.catalogue, DOMAIN).map(({ name }) => name)).toContain('purchase.store');
});
test('a catalogue whose digest is another is none: the task is refused', async () => {
  changeCatalogue();
  const old = semanticVersion(context.genesis.catalogue);
  const liars = { getLeaf: () => Promise.resolve(masters.leaf(`catalogue/${old}`)) };
  const catalogues = new Catalogues(context.genesis, liars, (catalogue) => store.learn(catalogue));
  expect(await answerOf(catalogues)).toMatchObject({ kind: 'refused', code: 'CatalogueUnknown' });
});

test('the catalogue in force is learnt without any task, for imports', async () => {
  changeCatalogue();
  const catalogues = new Catalogues(context.genesis, masters, (catalogue) => store.learn(catalogue));
  await catalogues.learnInForce();
  expect(columnsOf(store.catalogue, DOMAIN).map(({ name }) => name)).toContain('purchase.store');
  expect(catalogues.of(masters.world.state.must('meta').semanticVersion)).toBeDefined();
});

test('B1: a raised bound is learnt, and the Vault answers by the share that follows from it', async () => {
  const { world } = masters;
  const overlapBound = world.state.must('domain', DOMAIN).overlapBound + 1;
  world.block(aCatalogueChange(world, [{ kind: 'raiseBound', domain: DOMAIN, overlapBound }]));
  world.advance(world.genesis.policy.epoch.lengthMs);
  world.observe();
  const catalogues = new Catalogues(context.genesis, masters, (catalogue) => store.learn(catalogue));
  const uid = world.submit(aTask());
  await new TaskFollower({ ...context, catalogues, log: silent }).reconcile(world.task(uid));
  expect(masters.submitted.at(-1)).toMatchObject({ statement: { answer: { kind: 'reserved' } } });
  expect(catalogues.overlapBoundOf(DOMAIN)).toBe(overlapBound);
});
