import { expect, test } from 'vitest';
import type { Expression } from '../../sql/plan-expressions.ts';
import type { Relation } from '../../sql/plan.ts';
import { aCatalogue, aGenesis } from '../../testing/genesis.ts';
import { call, column, planOf, project, scan, sqlCatalogue, sum } from '../../testing/sql/sql.ts';
import { aTask } from '../../testing/task.ts';
import { World } from '../../testing/world.ts';

const catalogue = { ...sqlCatalogue(7), domains: aCatalogue().domains };
const computing = (value: Expression): Relation => project(0, { value });
const frame = { start: null, end: null, peers: false };

test.each<[string, Relation]>([
  ['a window', { op: 'window', input: 0, partition: [], order: [], functions: [{ name: 'value', fn: 'rank', frame }] }],
  ['a logarithm', computing(call('ln', column('spend')))],
  [
    'a lookup by number',
    computing({ op: 'lookup', value: column('spend'), keys: 'integer', from: ['1'], to: ['2'], type: 'integer' }),
  ],
])('S6: the masters answer %s', (_, relation) => {
  const plan = planOf([scan('spend'), relation], [], [sum({ fn: 'sum', value: column('value') })]);
  const world = World.ready(aGenesis({ catalogue }));
  expect(world.runTo(world.submit(aTask().sql(plan).with({ maxFee: '100' })), 'completed').state).toBe('completed');
});
