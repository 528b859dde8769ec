/** A training as a submitter would write it, and its rounds as masters present them. For tests. */
import type { Catalogue } from '../catalogue/catalogue.ts';
import type { VaultOffer } from '../log/commands.ts';
import type { Genesis } from '../governance/genesis.ts';
import type { FitSpec } from '../plan/fits/spec.ts';
import type { ModelSpec } from '../plan/models/spec.ts';
import { nextRound } from '../rules/execution/training.ts';
import type { RowsPlan } from '../sql/rows-plan.ts';
import { aCatalogue, vaultNames } from './genesis.ts';
import { digestOf } from './keys.ts';
import { call, column, DOMAIN, integer, scan, text } from './sql/sql.ts';
import { anOffer, registerCommand } from './statements.ts';
import { aTask, type AdmitCommand, type TaskBuilder } from './task.ts';
import { World } from './world.ts';

export const FOR_TRAINING: VaultOffer['domains'] = [
  { name: 'retail.purchase', usages: ['training'], classes: ['query', 'train'] },
];

const trainTask = (model: Partial<ModelSpec>): TaskBuilder =>
  aTask()
    .with({ class: 'train', query: undefined, train: { domain: DOMAIN, model } })
    .usage('training')
    .maxFee('30');

/** Adds a third product group, because recommendations need as many. */
export const aCatalogueOfItems = (): Catalogue => {
  const catalogue = aCatalogue();
  const { derivation } = catalogue.queryAttributes.find(({ name }) => name === 'product_group')!;
  if (derivation.kind === 'bucket') derivation.buckets.push({ name: 'bread', values: ['BREAD'] });
  return catalogue;
};

/** Learns in two rounds which product groups go together. It needs a catalogue such as `aCatalogueOfItems()`. */
export const aRecommendationTask = (model: Partial<ModelSpec> = {}): TaskBuilder =>
  trainTask({ kind: 'items', items: 'product_group', ...model });

const bought = (group: string) => [{ attribute: 'product_group', in: [group] }];
/** Only the frozen versions admit it. It has three rounds. */
export const aRemovedTrainTask = (kind: 'logistic' | 'trees' = 'logistic'): TaskBuilder => {
  const features = ['coffee', 'other'].map((name) => ({ name, kind: 'count' as const, where: bought(name), most: 8 }));
  return trainTask({ kind, features, label: { where: bought('tea') }, rounds: 3 });
};

const GROUPS = ['coffee', 'tea'];
/** A predictor's row has 1 for the first listed value, and 2 for the second. */
const hasBought = (group: string) =>
  call('case', call('eq', column('product_group'), text(group)), integer(2), integer(1));
const BUYERS: RowsPlan = {
  domain: DOMAIN,
  relations: [
    scan('product_group'),
    {
      op: 'aggregate',
      input: 0,
      keys: [],
      aggregates: GROUPS.map((name) => ({ name, fn: 'max', value: hasBought(name) })),
    },
  ],
  rows: { input: 1, columns: GROUPS.map((name) => column(name)) },
};

/** Learns in four rounds whether those who buy coffee buy tea. */
export const aTrainTask = (changes: Partial<FitSpec> = {}): TaskBuilder => {
  const columns = GROUPS.map((name) => ({ name, type: 'boolean', values: ['false', 'true'] }));
  const fit = { kind: 'predictor', label: 'tea', rounds: 4, columns, ...changes };
  return aTask().sql(BUYERS).with({ class: 'train', fit }).usage('training').maxFee('30');
};

export const aWorldForTraining = (genesis?: Genesis): World => {
  const world = World.ready(genesis);
  world.block(
    ...vaultNames.map((vault) => registerCommand(world, anOffer(vault, { domains: FOR_TRAINING, revision: 1 }))),
  );
  return world;
};

/** Throws unless the training is waiting for a round. */
export const roundCommand = (world: World, parent: string): AdmitCommand => {
  const round = nextRound(world.task(parent));
  if (!round)
    throw new Error(
      `task ${parent} waits for no round: it is ${world.task(parent).rejection?.code ?? world.task(parent).state}`,
    );
  return { type: 'task.admit', ...round, uid: digestOf(`uid ${round.name}`).slice(0, 32), user: 'master' };
};
