import { expect, test } from 'vitest';
import { aGenesis } from '@scs/protocol/testing/genesis.ts';
import { decodeBundle } from './bundle.ts';
import { settledTask, type SettleOptions } from '../testing/settled-task.ts';
import { failedChecks, passedChecks } from './check.ts';
import { verifyTask } from './verify-task.ts';

const counting =
  (...counts: bigint[]): NonNullable<SettleOptions['alter']> =>
  (result) => ({ ...result, cells: result.cells.map(({ label }, i) => ({ label, count: counts[i] })) });

test.each<[string, SettleOptions, string[]]>([
  [
    'M3, K10: a sum without a Vault that was dropped',
    { dropped: ['birch/shoppers'], alter: counting(411n, 387n) },
    ['masks', 'sum', 'numbers'],
  ],
  ['S5: a result that is suppressed whole', { alter: counting() }, ['masks', 'sum']],
  ['X4: a task of the second version', { genesis: aGenesis({ protocolVersion: 2 }) }, []],
])('%s verifies', async (_, options, lines) => {
  const { task, genesis, files, result, chain } = await settledTask(options);
  const checks = verifyTask({ task, genesis, bundle: decodeBundle(files), opening: { kind: 'opened', result }, chain });
  expect(failedChecks(checks)).toEqual([]);
  expect(
    passedChecks(checks).flatMap(({ name }) => (['masks', 'sum', 'numbers'].includes(name) ? [name] : [])),
  ).toEqual(lines);
});
