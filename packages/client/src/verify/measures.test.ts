/** Tests how `verify` checks the sums, means and quantiles of a sealed result (B7, S5). */
import { measuresOf } from '@scs/protocol/plan';
import { beforeAll, expect, test } from 'vitest';
import type { TaskResult } from '@scs/protocol/task';
import { aCatalogueOfNumbers, aGenesis } from '@scs/protocol/testing/genesis.ts';
import { aTask } from '@scs/protocol/testing/task.ts';
import { decodeBundle } from './bundle.ts';
import { settledTask, type SettledTask } from '../testing/settled-task.ts';
import { failedChecks } from './check.ts';
import { verifyTask } from './verify-task.ts';

let settled: SettledTask;
beforeAll(async () => {
  const genesis = aGenesis({ catalogue: aCatalogueOfNumbers() });
  const measures = [
    { kind: 'mean', attribute: 'spend' },
    { kind: 'quantile', attribute: 'spend', rank: '0.5' },
  ] as const;
  settled = await settledTask({
    genesis,
    alter: (result) => ({
      ...result,
      cells: result.cells.map((cell) => (cell.count === undefined ? cell : { ...cell, values: [123_456n, 2_500n] })),
    }),
    admit: aTask()
      .asking({ measures: [...measures] })
      .signed(genesis),
  });
});

const failing = (changes: Partial<TaskResult>): string[] => {
  const { task, genesis, files, chain, record } = settled;
  const result = { ...settled.result, measures: measuresOf(record.plan)!, ...changes };
  const input = { task, genesis, bundle: decodeBundle(files), opening: { kind: 'opened', result }, chain } as const;
  return failedChecks(verifyTask(input)).map(({ name }) => name);
};
const cells = (values: bigint[] | undefined, label: string, count: bigint | undefined): TaskResult['cells'] =>
  settled.result.cells.map((cell) =>
    cell.label === label ? { label, ...(count !== undefined && { count }), ...(values && { values }) } : cell,
  );

test('values of the plan, from its grid: every line holds', () => expect(failing({})).toEqual([]));

test.each<[string, () => Partial<TaskResult>]>([
  ['a quantile that is not of the grid', () => ({ cells: cells([123_456n, 2_501n], 'under_45', 412n) })],
  ['a value too few', () => ({ cells: cells([123_456n], 'under_45', 412n) })],
  [
    'other bounds',
    () => ({ measures: measuresOf(settled.record.plan)!.map((m) => (m.kind === 'quantile' ? m : { ...m, high: 1 })) }),
  ],
])('%s: the line of the opening fails', (_, changes) => expect(failing(changes())).toEqual(['opening']));

test.each<[string, () => TaskResult['cells'], string[]]>([
  ['another sum', () => cells([123_457n, 2_500n], 'under_45', 412n), ['numbers']],
  ['no values', () => cells(undefined, 'under_45', 412n), ['opening', 'numbers']],
  ['values of a suppressed cell', () => cells([1n, 0n], 'unknown', undefined), ['opening', 'numbers']],
])('M3: %s: the result does not open the commitment', (_, changed, lines) =>
  expect(failing({ cells: changed() })).toEqual(lines),
);
